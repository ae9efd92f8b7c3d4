package io.moorage.cli.files;

import io.moorage.cli.files.SyncSide.Mount;
import io.moorage.cli.files.SyncSide.TreeItem;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the directories of a source that look like unmounted disks. Users empty ordinary directories every day, and of any size, so
 * emptiness alone proves nothing below the top. A directory counts if its copy has files that it lacks, and one of these holds:
 *
 * <ul>
 *   <li>It is bare, and is the top, is a mount point, or has a lost+found. A mount point is bare if its disk was replaced, or if a
 *       container's host has not mounted the disk. A bare directory has no files, or a few stray ones, while its copy has a whole tree.
 *   <li>It is no longer a mount point, or is a local directory that has lost its lost+found. Programs may have written any number of files
 *       into the directory.
 * </ul>
 *
 * <p>Calls must come in the order of keys. Not thread-safe.
 */
@NullMarked
final class MissingDisks {
    /** With more, the whole source counts as missing. */
    private static final int MAX_FOUND = 1000;

    private static final String LOST_AND_FOUND = "lost+found/";

    private static final int MAX_STRAY_FILES = 3;

    /** A directory with stray files is bare only if it lacks this much. An emptied spool loses no directory, and a cleaned project often one. */
    private static final int MIN_LACKED_FILES = 10;

    private static final int MIN_LACKED_DIRECTORIES = 2;

    private static final class OpenDirectory {
        final String path;
        Mount mount = Mount.NONE;
        boolean hasLostAndFound;
        boolean hadLostAndFound;
        boolean isInSource;
        long files;
        long lackedFiles;
        boolean isLocal;
        long keptFiles;

        /** These count only the direct subdirectories. A lacked one has files in the copy. */
        long directories;

        long lackedDirectories;

        OpenDirectory(String path) {
            this.path = path;
        }

        boolean looksUnmounted() {
            boolean isTopOfDisk =
                    path.isEmpty() || mount != Mount.NONE || hasLostAndFound || (hadLostAndFound && isInSource);
            return lackedFiles > 0 && (wasTopOfDisk() || (isTopOfDisk && isBare()));
        }

        boolean wasTopOfDisk() {
            return mount == Mount.FORMER || (isLocal && hadLostAndFound && !hasLostAndFound);
        }

        private boolean isBare() {
            return files == 0
                    || (files <= MAX_STRAY_FILES
                            && isLocal
                            // Some files of a cleaned project remain.
                            && keptFiles == 0
                            && lackedFiles >= MIN_LACKED_FILES
                            && lackedDirectories >= Math.max(MIN_LACKED_DIRECTORIES, directories + 1));
        }
    }

    private final OpenDirectory top = new OpenDirectory("");
    private final Deque<OpenDirectory> open = new ArrayDeque<>(List.of(top));
    /** None is inside another one. */
    private final NavigableSet<String> found = new TreeSet<>();

    /** The found directories that count as bare although they have a few files. */
    private final Set<String> withStrayFiles = new HashSet<>();

    private boolean hasMarks;

    /** Adds a path that at least one side has. */
    void add(String path, @Nullable TreeItem from, @Nullable TreeItem to, Mount mount) {
        advanceTo(path);
        hasMarks |= to != null && to.isCopyOfMountPoint();
        if (mount != Mount.NONE) {
            open.getFirst().mount = mount;
        }
        for (OpenDirectory directory : open) {
            if (path.startsWith(LOST_AND_FOUND, directory.path.length())) {
                directory.hasLostAndFound |= from != null;
                directory.hadLostAndFound |= to != null;
            }
            directory.isInSource |= from != null;
            directory.isLocal |= from != null && from.remote() == null;
            if (from != null && from.hasContent()) {
                directory.files++;
                directory.keptFiles += to != null && to.hasContent() ? 1 : 0;
            } else if (to != null && to.hasContent()) {
                directory.lackedFiles++;
            }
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
        OpenDirectory parent = open.peek();
        if (parent != null) {
            parent.directories += left.isInSource ? 1 : 0;
            parent.lackedDirectories += !left.isInSource && left.lackedFiles > 0 ? 1 : 0;
        }
        if (left.looksUnmounted() && !contains(left.path)) {
            String path = found.size() < MAX_FOUND ? left.path : "";
            found.removeIf(inner -> inner.startsWith(path));
            found.add(path);
            if (left.files > 0 && !left.wasTopOfDisk() && withStrayFiles.size() < MAX_FOUND) {
                withStrayFiles.add(left.path);
            }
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
        return top.files == 0 && top.lackedFiles > 0;
    }

    /** Whether a file must not be copied, because the next run would take it for a file of the disk. */
    boolean isStray(String path) {
        return withStrayFiles.stream().anyMatch(path::startsWith);
    }

    /** Whether a directory of the copy is marked as that of a mount point. */
    boolean hasMarks() {
        return hasMarks;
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
