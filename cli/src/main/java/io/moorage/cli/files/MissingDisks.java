package io.moorage.cli.files;

import io.moorage.cli.files.SyncSide.Mount;
import io.moorage.cli.files.SyncSide.TreeItem;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the directories of a source that look like unmounted disks. Users empty ordinary directories every day, and of any size, so
 * emptiness alone proves nothing below the top. A directory counts if its copy has files that it lacks, and one of these holds:
 *
 * <ul>
 *   <li>It has no files, and is the top, is or was a mount point, or has a lost+found on either side. A mount point is empty if its
 *       disk was replaced, or if a container's host has not mounted the disk.
 *   <li>It is no longer a mount point. Programs may have written any number of files into the bare directory.
 * </ul>
 *
 * <p>Calls must come in the order of keys. Not thread-safe.
 */
@NullMarked
final class MissingDisks {
    /** With more, the whole source counts as missing. */
    private static final int MAX_FOUND = 1000;

    private static final String LOST_AND_FOUND = "lost+found/";

    private static final class OpenDirectory {
        final String path;
        Mount mount = Mount.NONE;
        boolean hasLostAndFound;
        boolean isInSource;
        boolean hasFiles;
        long lackedFiles;

        OpenDirectory(String path) {
            this.path = path;
        }

        boolean looksUnmounted() {
            boolean isTopOfDisk = path.isEmpty() || mount != Mount.NONE || (hasLostAndFound && isInSource);
            return lackedFiles > 0 && (mount == Mount.FORMER || (isTopOfDisk && !hasFiles));
        }
    }

    private final OpenDirectory top = new OpenDirectory("");
    private final Deque<OpenDirectory> open = new ArrayDeque<>(List.of(top));
    /** None is inside another one. */
    private final NavigableSet<String> found = new TreeSet<>();

    /** Adds a path that at least one side has. */
    void add(String path, @Nullable TreeItem from, @Nullable TreeItem to, Mount mount) {
        advanceTo(path);
        if (mount != Mount.NONE) {
            open.getFirst().mount = mount;
        }
        boolean isInSource = from != null && from.hasContent();
        boolean isInTarget = to != null && to.hasContent();
        for (OpenDirectory directory : open) {
            directory.hasLostAndFound |= path.startsWith(LOST_AND_FOUND, directory.path.length());
            directory.isInSource |= from != null;
            directory.hasFiles |= isInSource;
            directory.lackedFiles += !isInSource && isInTarget ? 1 : 0;
        }
    }

    private void advanceTo(String path) {
        while (!path.startsWith(open.getFirst().path)) {
            leave();
        }
        // A directory of a volume need not have an entry of its own.
        for (int slash = path.indexOf('/', open.getFirst().path.length());
                slash >= 0;
                slash = path.indexOf('/', slash + 1)) {
            open.push(new OpenDirectory(path.substring(0, slash + 1)));
        }
    }

    private void leave() {
        OpenDirectory left = open.pop();
        if (left.looksUnmounted() && !contains(left.path)) {
            String path = found.size() < MAX_FOUND ? left.path : "";
            found.removeIf(inner -> inner.startsWith(path));
            found.add(path);
        }
    }

    /** Ends the listing. The methods below need this. */
    void finish() {
        while (!open.isEmpty()) {
            leave();
        }
    }

    List<String> directories() {
        return List.copyOf(found);
    }

    /** Whether the source has no files at all, while its copy has some. */
    boolean isSourceEmpty() {
        return !top.hasFiles && top.lackedFiles > 0;
    }

    boolean isOne(String path) {
        return found.contains(path);
    }

    /** Whether a path is a found directory, lies in one, or is a directory above one. */
    boolean touches(String path) {
        String next = found.ceiling(path);
        return contains(path) || (path.endsWith("/") && next != null && next.startsWith(path));
    }

    /** Whether a path is a found directory, or lies in one. */
    boolean contains(String path) {
        String before = found.floor(path);
        return before != null && path.startsWith(before);
    }
}
