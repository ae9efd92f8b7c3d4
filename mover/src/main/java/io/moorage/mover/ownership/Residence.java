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
import java.nio.file.attribute.BasicFileAttributes;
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
 * @param disks digests of the names of the disks, which can change without a copy; empty if the data has no fixed disks
 * @param sinceMs when the data came here at the latest
 */
@NullMarked
public record Residence(String id, List<String> disks, long sinceMs) {
    /** File systems that may give a file another inode number at each mount. */
    private static final Pattern UNSTABLE_INODES =
            Pattern.compile("fuse.*|virtiofs|fakeowner|9p|drvfs|vboxsf|cifs|smb.*|vfat|exfat|msdos");

    /** Files below a block device in sysfs that name it, by preference. A copy of the blocks shares the first two. */
    private static final List<String> DEVICE_NAMES =
            List.of("dm/uuid", "md/uuid", "loop/backing_file", "wwid", "device/wwid", "serial", "image_id");

    /** Pods change their machines and devices, but copied disks need another StorageCluster. */
    public static Residence of(ClusterResource resource) {
        return new Residence(
                resource.getUid(), List.of(), resource.getCreatedAtMs() - StoreLimits.MAX_CLOCK_SKEW.toMillis());
    }

    /** A copy of the files has another inode, and a copy of the blocks has another device or machine. A rename changes none of them. */
    public static Residence of(Path directory) throws IOException {
        Path real = directory.toRealPath();
        if (!real.getFileSystem().supportedFileAttributeViews().contains("unix")) {
            return new Residence(SoleOwnership.digest(real.toString()), List.of(), 0);
        }
        FileStore disk = Files.getFileStore(real);
        Path top = topOfFileSystem(real);
        String file = UNSTABLE_INODES.matcher(disk.type()).matches()
                ? real + " " + mountedDirectory(top)
                : Files.getAttribute(real, "unix:ino").toString();
        Path block = blockDevice(real);
        // Snapshots of Btrfs share the device and the inode numbers. A name such as /dev/vdb can change at each boot.
        String device = disk.type().equals("btrfs")
                ? top + " " + mountedDirectory(top)
                : deviceName(block).orElse((disk.name().startsWith("/dev/") ? "" : disk.name()) + " " + top);
        String machine = read(Path.of("/etc/machine-id"));
        return new Residence(
                SoleOwnership.digest(file + "\n" + device + "\n" + machine),
                disksBelow(block).map(SoleOwnership::digest).sorted().toList(),
                earliestArrivalMs(real));
    }

    /** Names the disks below LVM, RAID and encryption. A disk without a serial number has the name that the kernel gave it. */
    static Stream<String> disksBelow(Path device) {
        List<Path> lower = children(wholeOf(device).resolve("slaves")).toList();
        return lower.isEmpty()
                ? deviceName(device)
                        .or(() -> read(device.resolve("uevent"))
                                .lines()
                                .filter(line -> line.startsWith("DEVNAME="))
                                .findFirst())
                        .stream()
                : lower.stream().flatMap(Residence::disksBelow);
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
    private static Path blockDevice(Path file) throws IOException {
        long number = deviceNumber(file);
        return Path.of(
                "/sys/dev/block", ((number >> 8) & 0xfff) + ":" + ((number & 0xff) | ((number >> 12) & 0xfff00)));
    }

    private static Path wholeOf(Path device) {
        return Files.exists(device.resolve("partition")) ? device.resolve("..") : device;
    }

    private static Optional<String> deviceName(Path device) {
        String partition = read(device.resolve("partition"));
        Path whole = wholeOf(device);
        return DEVICE_NAMES.stream()
                .map(name -> read(whole.resolve(name)))
                .filter(name -> !name.isEmpty())
                .findFirst()
                .map(name -> name + " " + partition);
    }

    private static long earliestArrivalMs(Path directory) throws IOException {
        // The clock of a network file system may be ahead of ours.
        long earliest = ManagementFactory.getRuntimeMXBean().getStartTime();
        for (Path node : children(directory)
                .flatMap(child -> Stream.concat(Stream.of(child), children(child)))
                .toList()) {
            Path file = node.resolve("node.json");
            if (Files.exists(file)) {
                earliest = Math.min(earliest, arrivalMs(node, file));
            }
        }
        return earliest;
    }

    /**
     * No copy keeps the ctime of a node's identity file, but chown changes it too. On Linux, no copy keeps birth times either. That of the
     * directory reveals a copy with hard links.
     */
    private static long arrivalMs(Path node, Path identity) throws IOException {
        BasicFileAttributes directory = Files.readAttributes(node, BasicFileAttributes.class);
        // In place of an unknown birth time, Java reports 0 or the modification time.
        boolean hasBirthTimes = "Linux".equals(System.getProperty("os.name"))
                && directory.creationTime().toMillis() > 0
                && !directory.creationTime().equals(directory.lastModifiedTime());
        return hasBirthTimes
                ? Math.max(
                        directory.creationTime().toMillis(),
                        ((FileTime) Files.getAttribute(identity, "creationTime")).toMillis())
                : ((FileTime) Files.getAttribute(identity, "unix:ctime")).toMillis();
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
