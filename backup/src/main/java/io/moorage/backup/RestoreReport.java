package io.moorage.backup;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Counts the keys of an {@link InPlaceRestore} by their outcome, and keeps the first of each. Thread-safe. */
public final class RestoreReport {
    /** Limits for each outcome, so that the report fits into the status of a resource. */
    private static final int MAX_KEYS = 1000;

    private static final int MAX_KEY_BYTES = 48 << 10;

    /** What a restore did with a key, or would do. */
    public enum Outcome {
        UNCHANGED,
        ADDED,
        OVERWRITTEN,
        DELETED,
        /** The key has a lease, or a client changed it during the restore. */
        SKIPPED,
        /** The file, or the directory {@code docs/*}, cannot be read from the repository. */
        DAMAGED,
        /** An object lock protects the entry in the volume. */
        LOCKED
    }

    private static final class Tally {
        private final List<String> keys = new ArrayList<>();
        private int keyBytes;
        private long count;
    }

    private final Map<Outcome, Tally> tallies = new EnumMap<>(Outcome.class);

    private long unread;
    private long keptVersions;
    private long leftOutVersions;

    RestoreReport() {
        for (Outcome outcome : Outcome.values()) {
            tallies.put(outcome, new Tally());
        }
    }

    synchronized void add(Outcome outcome, String key) {
        Tally tally = tallies.get(outcome);
        if (tally.count++ < MAX_KEYS) {
            tally.keyBytes += key.getBytes(StandardCharsets.UTF_8).length;
            if (tally.keyBytes <= MAX_KEY_BYTES) {
                tally.keys.add(key);
            }
        }
    }

    synchronized void addKeptVersion() {
        keptVersions++;
    }

    synchronized void addLeftOutVersion() {
        leftOutVersions++;
    }

    /** Returns how many of the backup's noncurrent versions and delete markers the volume has, or would get. */
    public synchronized long keptVersions() {
        return keptVersions;
    }

    /** Returns how many it lacks, because it has later versions of their keys or cannot keep ids. */
    public synchronized long leftOutVersions() {
        return leftOutVersions;
    }

    synchronized void addUnread() {
        unread++;
    }

    /** Returns how many of the unchanged files were not read, and so may have damage that the cluster has not found yet. */
    public synchronized long unread() {
        return unread;
    }

    public synchronized long count(Outcome outcome) {
        return tallies.get(outcome).count;
    }

    /** Returns up to 1000 keys of 48 KiB in all, sorted. */
    public synchronized List<String> keys(Outcome outcome) {
        return tallies.get(outcome).keys.stream().sorted().toList();
    }
}
