package io.moorage.mover.ownership;

import com.google.common.base.Splitter;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.ClusterResource;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Where the data of a cluster is, in terms that a restart keeps and a copy does not.
 *
 * @param id is stored, so its derivation must never change
 * @param sinceMs when the data came here at the latest
 */
@NullMarked
public record Residence(String id, long sinceMs) {
    /** File systems that may give a file another inode number at each mount. */
    private static final Pattern UNSTABLE_INODES =
            Pattern.compile("fuse.*|virtiofs|fakeowner|9p|drvfs|vboxsf|cifs|smb.*|vfat|exfat|msdos");

    /** Files below a block device in sysfs that name it independently of its content, by preference. */
    private static final List<String> DEVICE_NAMES =
            List.of("dm/uuid", "md/uuid", "loop/backing_file", "wwid", "device/wwid", "serial", "image_id");

    /** Pods change their machines and devices, but copied disks need another StorageCluster. */
    public static Residence of(ClusterResource resource) {
        return new Residence(resource.getUid(), resource.getCreatedAtMs() - StoreLimits.MAX_CLOCK_SKEW.toMillis());
    }

    /** A copy of the files has another inode, and a copy of the blocks has another device or machine. A rename changes none of them. */
    public static Residence of(Path directory) throws IOException {
        Path real = directory.toRealPath();
        if (!real.getFileSystem().supportedFileAttributeViews().contains("unix")) {
            return new Residence(SoleOwnership.digest(real.toString()), 0);
        }
        FileStore disk = Files.getFileStore(real);
        Path top = topOfFileSystem(real);
        String file = UNSTABLE_INODES.matcher(disk.type()).matches()
                ? real + " " + mountedDirectory(top)
                : Files.getAttribute(real, "unix:ino").toString();
        // Snapshots of Btrfs share the device and the inode numbers.
        String device = disk.type().equals("btrfs")
                ? top + " " + mountedDirectory(top)
                : deviceName(real).orElse(disk.name() + " " + top);
        String machine = read(Path.of("/etc/machine-id"));
        return new Residence(SoleOwnership.digest(file + "\n" + device + "\n" + machine), earliestChangeMs(real));
    }

    private static Path topOfFileSystem(Path directory) throws IOException {
        Path parent = directory.getParent();
        return parent != null && deviceNumber(parent) == deviceNumber(directory) ? topOfFileSystem(parent) : directory;
    }

    private static long deviceNumber(Path file) throws IOException {
        return (Long) Files.getAttribute(file, "unix:dev");
    }

    /** Returns which directory of its file system a mount point shows; see proc_pid_mountinfo(5). */
    private static String mountedDirectory(Path mountPoint) {
        return read(Path.of("/proc/self/mountinfo"))
                .lines()
                .map(Splitter.on(' ')::splitToList)
                .filter(fields -> fields.size() > 4 && fields.get(4).equals(mountPoint.toString()))
                .map(fields -> fields.get(3))
                .reduce("", (covered, upper) -> upper);
    }

    /** The number of a device can change at each boot, so it serves only to look the device up. */
    private static Optional<String> deviceName(Path file) throws IOException {
        long number = deviceNumber(file);
        Path device = Path.of(
                "/sys/dev/block", ((number >> 8) & 0xfff) + ":" + ((number & 0xff) | ((number >> 12) & 0xfff00)));
        String partition = read(device.resolve("partition"));
        Path whole = partition.isEmpty() ? device : device.resolve("..");
        return DEVICE_NAMES.stream()
                .map(name -> read(whole.resolve(name)))
                .filter(name -> !name.isEmpty())
                .findFirst()
                .map(name -> name + " " + partition);
    }

    /** No program that copies files can keep their ctime, and a node never changes its identity file. */
    private static long earliestChangeMs(Path directory) throws IOException {
        // The clock of a network file system may be ahead of ours.
        long earliest = ManagementFactory.getRuntimeMXBean().getStartTime();
        for (Path node : children(directory)
                .flatMap(child -> Stream.concat(Stream.of(child), children(child)))
                .toList()) {
            Path file = node.resolve("node.json");
            if (Files.exists(file)) {
                earliest = Math.min(earliest, ((FileTime) Files.getAttribute(file, "unix:ctime")).toMillis());
            }
        }
        return earliest;
    }

    /** Returns none for a directory that cannot be read, such as lost+found. */
    private static Stream<Path> children(Path directory) {
        return Stream.ofNullable(directory.toFile().list()).flatMap(Stream::of).map(directory::resolve);
    }

    /** Returns "" if this system lacks the file. */
    private static String read(Path file) {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1).strip();
        } catch (IOException e) {
            return "";
        }
    }
}
