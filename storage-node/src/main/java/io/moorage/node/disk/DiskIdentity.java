package io.moorage.node.disk;

import io.moorage.protocol.Hashes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;

/** Tells which nodes share a file system, as those of a local cluster do, and pods whose volumes are directories of one machine. */
@NullMarked
public final class DiskIdentity {
    /** The same in all containers of a machine. */
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

    private static final Path MOUNTS = Path.of("/proc/self/mounts");

    private DiskIdentity() {}

    /**
     * Returns the id of a directory's file system; "" if it is not known, or the directory may have a size of its own.
     *
     * @param host stands for the machine on other systems than Linux
     */
    public static String of(Path directory, String host) {
        try {
            if (hasProjectQuotas(directory)) {
                return "";
            }
            String machine = Files.isReadable(BOOT_ID) ? Files.readString(BOOT_ID) : host;
            return HexFormat.of()
                    .formatHex(Hashes.sha256(machine + " " + Files.getAttribute(directory, "unix:dev")), 0, 8);
        } catch (IOException | UnsupportedOperationException e) {
            return "";
        }
    }

    /** With them, XFS and ext4 report the quota of a directory as the size of the disk. */
    private static boolean hasProjectQuotas(Path directory) throws IOException {
        String device = Files.getFileStore(directory).name();
        return Files.isReadable(MOUNTS)
                && Files.readAllLines(MOUNTS, StandardCharsets.ISO_8859_1).stream()
                        .anyMatch(line -> line.startsWith(device + " ") && line.contains("prjquota"));
    }
}
