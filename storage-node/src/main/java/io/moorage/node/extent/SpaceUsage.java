package io.moorage.node.extent;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Counts how much of each extent file is live: what {@link ExtentIndex} stores, and the extents that are being written. Thread-safe. */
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

    /** The bytes of a file that the index stores: those of its finished extents, and those that wait for a hole. */
    record Counts(long live, long garbage) {
        static final Counts NONE = new Counts(0, 0);

        Counts plus(long moreLive, long moreGarbage) {
            return new Counts(live + moreLive, garbage + moreGarbage);
        }
    }

    private static final class Bytes {
        Counts stored = Counts.NONE;
        long reserved;
    }

    private final Map<FileId, Bytes> files = new HashMap<>();

    /** Counts space that is reserved for a new extent, until its writer ends. */
    synchronized void reserve(FileId file, long bytes) {
        files.computeIfAbsent(file, id -> new Bytes()).reserved += bytes;
    }

    synchronized void endReservation(FileId file, long bytes) {
        Bytes counts = files.get(file);
        if (counts != null) {
            counts.reserved -= bytes;
        }
    }

    synchronized boolean contains(FileId file) {
        return files.containsKey(file);
    }

    synchronized Counts stored(FileId file) {
        Bytes counts = files.get(file);
        return counts == null ? Counts.NONE : counts.stored;
    }

    synchronized void setStored(FileId file, Counts counts) {
        files.computeIfAbsent(file, id -> new Bytes()).stored = counts;
    }

    synchronized void removeFile(FileId file) {
        files.remove(file);
    }

    synchronized void removeVolume(long volume) {
        files.keySet().removeIf(id -> id.volume == volume);
    }

    synchronized void clear() {
        files.clear();
    }

    synchronized List<FileUsage> files() {
        List<FileUsage> usages = new ArrayList<>(files.size());
        files.forEach((id, bytes) -> {
            long live = bytes.stored.live() + bytes.reserved;
            usages.add(new FileUsage(id.volume, id.file, live + bytes.stored.garbage(), live));
        });
        return usages;
    }
}
