package io.moorage.mover.importing;

import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.Entry;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.NullMarked;

/** The stored versions that a listing of the source has not shown so far. It remembers as many as fit, and counts the others. Not thread-safe. */
@NullMarked
final class UnlistedVersions {
    private static final long MAX_BYTES = 16 << 20;
    private static final int BYTES_OF_RECORD = 200;

    /** As for a replica: a bucket counts as emptied if it has shrunk tenfold, and has lost many versions or a few old ones. */
    private static final int SHRINK_FACTOR = 10;

    private static final int MANY = 1000;
    private static final int FEW = 10;
    private static final Duration OLD = Duration.ofDays(7);

    /** @param key of the entry */
    record Unlisted(String key, String id, boolean isHeld, long modifiedMs) {}

    /** By the key of the object. */
    private final SequencedMap<String, List<Unlisted>> remembered = new LinkedHashMap<>();

    private long bytes;
    private long forgotten;

    /** Replaces what is remembered for a key. */
    void put(String key, List<Entry> versions) {
        List<Unlisted> former = remembered.remove(key);
        bytes -= former == null ? 0 : bytesOf(key, former.size());
        List<Unlisted> fitting = versions.stream()
                .limit(Math.max(0, MAX_BYTES - bytes) / bytesOf(key, 1))
                .map(entry -> new Unlisted(
                        entry.getKey(), VersionIds.of(entry), entry.getLock().getLegalHold(), entry.getModifiedAtMs()))
                .toList();
        forgotten += versions.size() - fitting.size();
        if (!fitting.isEmpty()) {
            remembered.put(key, fitting);
            bytes += bytesOf(key, fitting.size());
        }
    }

    /** Takes back a key that was passed over, because the source lists it later than its bytes say. */
    void found(String key, int versions) {
        forgotten = Math.max(
                0,
                forgotten - versions + remembered.getOrDefault(key, List.of()).size());
        put(key, List.of());
    }

    private static long bytesOf(String key, int versions) {
        return (BYTES_OF_RECORD + 2L * key.length()) * versions;
    }

    long count() {
        return forgotten + remembered.values().stream().mapToLong(List::size).sum();
    }

    boolean hasForgotten() {
        return forgotten > 0;
    }

    /** Whether the deletions look like a slip or a loss at the source, which has so many versions left. */
    boolean isMassDeletion(long listed, long nowMs) {
        long old = remembered.values().stream()
                .flatMap(List::stream)
                .filter(version -> version.modifiedMs < nowMs - OLD.toMillis())
                .count();
        return listed * SHRINK_FACTOR < listed + count() && (count() >= MANY || old >= FEW);
    }

    /** Returns the first keys. {@link #put} removes them. */
    List<Map.Entry<String, List<Unlisted>>> first(int limit) {
        return remembered.entrySet().stream()
                .limit(limit)
                .map(Map.Entry::copyOf)
                .toList();
    }
}
