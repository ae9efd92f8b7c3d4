package io.moorage.node.extent;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Counts how much of each extent file is live. Thread-safe. */
final class SpaceUsage {
    /**
     * @param total bytes of all extents in the file, with headers and trailers. Punched holes do not count
     * @param live those of extents that exist or are being written; the others are garbage
     */
    record FileUsage(long volume, long file, long total, long live) {
        long garbage() {
            return total - live;
        }

        FileId id() {
            return new FileId(volume, file);
        }
    }

    record FileId(long volume, long file) {}

    private static final class Bytes {
        long total;
        long live;
    }

    private final Map<FileId, Bytes> files = new HashMap<>();

    /** Counts space that is reserved for a new extent. */
    synchronized void addReserved(long volume, long file, long bytes) {
        Bytes counts = files.computeIfAbsent(new FileId(volume, file), id -> new Bytes());
        counts.total += bytes;
        counts.live += bytes;
    }

    /** Counts a file that exists when the store is opened; {@link #addLive} follows for its extents. */
    synchronized void addFile(long volume, long file, long bytes) {
        files.computeIfAbsent(new FileId(volume, file), id -> new Bytes()).total = bytes;
    }

    synchronized void addLive(long volume, long file, long bytes) {
        files.computeIfAbsent(new FileId(volume, file), id -> new Bytes()).live += bytes;
    }

    synchronized void addGarbage(long volume, long file, long bytes) {
        Bytes counts = files.get(new FileId(volume, file));
        if (counts != null) {
            counts.live -= bytes;
        }
    }

    /** Counts garbage that was given back to the file system. */
    synchronized void removeGarbage(long volume, long file, long bytes) {
        Bytes counts = files.get(new FileId(volume, file));
        if (counts != null) {
            counts.total -= bytes;
        }
    }

    synchronized void removeFile(long volume, long file) {
        files.remove(new FileId(volume, file));
    }

    synchronized void removeVolume(long volume) {
        files.keySet().removeIf(id -> id.volume == volume);
    }

    synchronized List<FileUsage> files() {
        List<FileUsage> usages = new ArrayList<>(files.size());
        files.forEach((id, bytes) -> usages.add(new FileUsage(id.volume, id.file, bytes.total, bytes.live)));
        return usages;
    }
}
