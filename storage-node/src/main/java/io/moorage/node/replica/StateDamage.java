package io.moorage.node.replica;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.tasks.ExponentialBackoff;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers, also across restarts, that records of a replica's state cannot be read. Such a replica is rebuilt when all other members are
 * healthy, and an only copy is salvaged. Until then it serves its other records, fetches unreadable small files from the other members,
 * and does not count as complete. Thread-safe.
 */
@NullMarked
public final class StateDamage {
    private static final Logger LOG = LoggerFactory.getLogger(StateDamage.class);

    /** A recheck reads the whole state, so the pause after it is this many times as long. */
    private static final int RECHECK_PAUSE_FACTOR = 20;

    private static final Duration MEND_TURN = Duration.ofSeconds(1);
    private static final ExponentialBackoff BACK_OFF = ExponentialBackoff.ofSeconds(2, 60);

    /** Findings only raise the level. A salvage, a new state or a recheck lowers it. */
    public enum Level {
        NONE,
        /** The state is sound, and has files whose content a salvage could not save. */
        LOST,
        /** The bytes of small files are unreadable. That alone is not worth the pause of a salvage. */
        CONTENTS,
        /** Other records are unreadable, or a scrub has found the damage. An only copy is salvaged at once. */
        RECORDS,
        /** The salvage lacks space or the owner's consent. The next start tries again. */
        POSTPONED,
        /** The replica has failed for the damage. An only copy does not open without a salvage. */
        FATAL
    }

    private final Path file;
    private volatile Level level = Level.NONE;
    private volatile Set<Long> volumes = Set.of();
    private final Queue<ExtentRef> unreadable = new ConcurrentLinkedQueue<>();
    private volatile long nextMendNanos = System.nanoTime();
    private long backOffMs;
    private volatile boolean isStranded;
    private volatile long firstUnanswered = Long.MAX_VALUE;
    private volatile String advice = "";
    private volatile long checkedVersion = -1;
    private volatile long nextCheckNanos = System.nanoTime();

    StateDamage(Path file) {
        this.file = file;
        if (Files.exists(file)) {
            try {
                level = Level.valueOf(Files.readString(file));
            } catch (IOException | IllegalArgumentException e) {
                // Earlier releases leave the file empty.
                level = Level.CONTENTS;
            }
        }
    }

    public Level level() {
        return level;
    }

    public boolean isKnown() {
        return level != Level.NONE;
    }

    public boolean isAtLeast(Level other) {
        return level.compareTo(other) >= 0;
    }

    /** Notes what the failure of a read says about the state. */
    public void note(RuntimeException failure) {
        if (failure instanceof LostContent) {
            raise(failure.getCause() == null ? Level.LOST : Level.CONTENTS);
        } else if (RocksKeyValueStore.isDamage(failure)) {
            raise(Level.RECORDS);
        }
    }

    /** Returns the ids of the volumes in which the last {@link #recheck} found unreadable files; empty if any volume may have some. */
    public Set<Long> volumes() {
        return isAtLeast(Level.RECORDS) ? Set.of() : volumes;
    }

    public synchronized void raise(Level found) {
        if (found != Level.LOST) {
            // This may be another file than those that are known.
            checkedVersion = -1;
        }
        if (!isAtLeast(found)) {
            set(found);
            LOG.error("{}: {}", file.getParent(), describe());
        }
    }

    /** Whether the replica stays in use because the other members are not healthy either. */
    public boolean isStranded() {
        return isStranded;
    }

    public void strand() {
        isStranded = true;
    }

    /**
     * Notes that the first attempt to apply a log entry has failed, so that no client has a result of it or of a later entry. That holds until
     * the replica opens again, which sets {@code Long.MAX_VALUE}.
     */
    public void setFirstUnanswered(long index) {
        firstUnanswered = index;
    }

    public long firstUnanswered() {
        return firstUnanswered;
    }

    /** Notes why the state was not salvaged, and what the owner can do. */
    public void postpone(String reason) {
        advice = reason;
        raise(Level.POSTPONED);
    }

    synchronized void set(Level next) {
        if (level != next) {
            level = next;
            isStranded = false;
            volumes = Set.of();
            unreadable.clear();
            checkedVersion = -1;
            try {
                if (next == Level.NONE) {
                    Files.deleteIfExists(file);
                } else {
                    DurableFiles.write(file, next.name());
                }
            } catch (IOException e) {
                LOG.warn("cannot change {}: {}", file, e.toString());
            }
        }
    }

    /** Explains the damage and its remedy in a clause. */
    String describe() {
        String remedy = "delete the files that `moorage fsck` names and run it again, or restore a backup";
        return switch (level) {
            case NONE, LOST -> "its state was salvaged, and some files are lost: " + remedy;
            case CONTENTS ->
                "its state is damaged, and is rebuilt when all other members are healthy. Without those, " + remedy;
            case RECORDS, POSTPONED, FATAL ->
                advice.isEmpty()
                        ? "its state is damaged, and is rebuilt when all other members are healthy, or salvaged if there are none"
                        : advice;
        };
    }

    /** Whether the unreadable files may have been mended, deleted or replaced since the last {@link #recheck}, whose pause has passed. */
    public boolean isRecheckDue(long version) {
        return isKnown() && version != checkedVersion && System.nanoTime() - nextCheckNanos >= 0;
    }

    /** Reads all records, and forgets the damage if no file is unreadable. The bytes of deleted files do not count. */
    public void recheck(StoreView view) {
        if (isAtLeast(Level.RECORDS)) {
            return;
        }
        long startNanos = System.nanoTime();
        try {
            for (Family family : Family.values()) {
                if (family != Family.DATA) {
                    view.scan(family, new byte[0], Long.MAX_VALUE);
                }
            }
            Set<Long> found = view.volumesWithDamagedContents();
            if (view.hasReadErrors()) {
                raise(Level.CONTENTS);
            }
            unreadable.clear();
            unreadable.addAll(view.unreadableInline());
            volumes = found;
            if (volumes.isEmpty()) {
                forgetContents();
            }
        } catch (StoreIoException e) {
            note(e);
        } finally {
            checkedVersion = view.version();
            nextCheckNanos = startNanos + RECHECK_PAUSE_FACTOR * (System.nanoTime() - startNanos);
        }
    }

    /**
     * Tries for about a second to mend the small contents that the last {@link #recheck} could not read. A member that does not answer
     * may have them, so later calls try the others again, with a back-off of 2 s, doubling to 1 min.
     *
     * @param mend returns whether it has stored the content again
     */
    public void mendContents(Predicate<ExtentRef> mend) {
        if (System.nanoTime() - nextMendNanos < 0) {
            return;
        }
        long endNanos = System.nanoTime() + MEND_TURN.toNanos();
        boolean hasFailed = false;
        for (int left = unreadable.size(); left > 0 && System.nanoTime() - endNanos < 0; left--) {
            ExtentRef extent = unreadable.poll();
            if (extent != null && mend.test(extent)) {
                checkedVersion = -1;
                backOffMs = 0;
            } else if (extent != null) {
                unreadable.add(extent);
                hasFailed = true;
            }
        }
        backOffMs = hasFailed ? BACK_OFF.nextMs(backOffMs) : 0;
        nextMendNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(backOffMs);
    }

    private synchronized void forgetContents() {
        if (!isAtLeast(Level.RECORDS)) {
            set(Level.NONE);
        }
    }
}
