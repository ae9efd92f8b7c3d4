package io.moorage.cli.files;

import com.google.common.base.Splitter;
import com.google.common.base.Suppliers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The mount points that the listing of a local tree has met. Thread-safe. */
@NullMarked
final class MountPoints {
    /** The copy of a mount point has this metadata, so that a later sync from any machine or account knows of the disk. */
    static final String MARK = "mount-point";

    private static final String IDENTITY = "unix:dev,ino";

    private final Path top;
    private final Supplier<Set<String>> ofKernel = Suppliers.memoize(MountPoints::readTable);
    private final Supplier<Set<String>> configured;
    /** The device and the inode of each mount point, by its path in the tree. */
    private final Map<String, Map<String, Object>> found = new ConcurrentHashMap<>();

    private volatile Map<String, Object> identityOfTop = Map.of();

    MountPoints(Path top, Path fstab) {
        this.top = top;
        this.configured =
                Suppliers.memoize(() -> readFstab(fstab, top.toString().replaceFirst("/*$", "/")));
    }

    /** Returns the paths in the tree at which disks belong. See fstab(5). */
    private static Set<String> readFstab(Path fstab, String top) {
        try {
            return new String(Files.readAllBytes(fstab), StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> Splitter.onPattern("\\s+").omitEmptyStrings().splitToList(line))
                    .filter(fields -> fields.size() > 1 && !fields.get(0).startsWith("#"))
                    .map(MountPoints::directoryOf)
                    .filter(directory -> directory.startsWith(top))
                    .map(directory -> directory.substring(top.length()))
                    .collect(Collectors.toSet());
        } catch (IOException e) {
            // Many containers have no such file.
            return Set.of();
        }
    }

    private static String directoryOf(List<String> fields) {
        return fields.get(1).replace("\\040", " ").replaceFirst("/*$", "/");
    }

    /** Whether the machine's configuration names a directory as a mount point, which it need not be now. */
    boolean isConfigured(String directory) {
        return configured.get().contains(directory);
    }

    /** Only this table shows a bind mount inside one file system. See proc_pid_mountinfo(5). */
    private static Set<String> readTable() {
        try {
            return new String(Files.readAllBytes(Path.of("/proc/self/mountinfo")), StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> Splitter.on(' ').splitToList(line).get(4).replace("\\040", " "))
                    .collect(Collectors.toSet());
        } catch (IOException e) {
            // Only Linux has the table.
            return Set.of();
        }
    }

    /** Examines a listed directory. */
    void note(String directory) throws IOException {
        Path path = top.resolve(directory);
        Path parent = path.getParent();
        if (directory.isEmpty()) {
            identityOfTop = Files.readAttributes(path, IDENTITY);
        }
        if (parent == null
                || ofKernel.get().contains(path.toString())
                || !Files.getAttribute(path, "unix:dev").equals(Files.getAttribute(parent, "unix:dev"))) {
            found.put(directory, Files.readAttributes(path, IDENTITY));
        }
    }

    boolean contains(String directory) {
        return found.containsKey(directory);
    }

    /** Whether the top and the mount points above a path are still the directories that were listed. */
    boolean areInPlaceAbove(String path) {
        return hasIdentity("", identityOfTop)
                && found.entrySet().stream()
                        .allMatch(
                                each -> !path.startsWith(each.getKey()) || hasIdentity(each.getKey(), each.getValue()));
    }

    private boolean hasIdentity(String directory, Map<String, Object> identity) {
        try {
            return Files.readAttributes(top.resolve(directory), IDENTITY).equals(identity);
        } catch (IOException e) {
            return false;
        }
    }
}
