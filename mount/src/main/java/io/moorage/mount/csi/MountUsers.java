package io.moorage.mount.csi;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Finds the file systems that running processes have in their containers, by proc(5). The plugin must see all processes of the machine. */
@NullMarked
final class MountUsers {
    /** The bit of the flags in /proc/PID/stat that Linux calls PF_EXITING. */
    private static final long EXITING = 0x4;

    private static final long SIGKILL_BIT = 1 << 8;

    /** The machine itself has each mount at these places, and so has every pod that sees the kubelet's directory. */
    private static final Pattern OF_KUBELET =
            Pattern.compile("/volumes/kubernetes\\.io~csi/|/volume-subpaths/|/plugins/[^/]+/mounts/");

    private MountUsers() {}

    /** Returns devices as MAJOR:MINOR. A process counts while one of its threads is neither exiting nor killed. */
    static Set<String> devicesInUse(Path proc) throws IOException {
        Set<String> devices = new HashSet<>();
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(proc, "[0-9]*")) {
            for (Path process : processes) {
                try (DirectoryStream<Path> threads = Files.newDirectoryStream(process.resolve("task"))) {
                    for (Path thread : threads) {
                        if (addDevices(thread, devices)) {
                            break;
                        }
                    }
                } catch (NoSuchFileException | DirectoryIteratorException ended) {
                    // The process has ended just now.
                }
            }
        }
        return devices;
    }

    /** Returns whether the thread runs. */
    private static boolean addDevices(Path thread, Set<String> devices) throws IOException {
        try {
            if (!isRunning(thread)) {
                return false;
            }
            read(thread.resolve("mountinfo"))
                    .lines()
                    .map(line -> line.split(" ", 6))
                    .filter(fields ->
                            fields.length == 6 && !OF_KUBELET.matcher(fields[4]).find())
                    .forEach(fields -> devices.add(fields[2]));
            return true;
        } catch (IOException e) {
            // A running thread that cannot be read might use any mount.
            if (Files.exists(thread) && isRunning(thread)) {
                throw e;
            }
            return false;
        }
    }

    private static boolean isRunning(Path thread) throws IOException {
        String stat = read(thread.resolve("stat"));
        // The name of the program comes before, and may have blanks and parentheses. These begin with field 3.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[6]) & EXITING) == 0 && (Long.parseUnsignedLong(fields[28]) & SIGKILL_BIT) == 0;
    }

    private static String read(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1);
    }
}
