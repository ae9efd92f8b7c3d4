package io.moorage.node.replica;

import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.trees.FileTree.NameChange;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.NameLease;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.Result;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Knows which mounts may use the names of a directory without asking, and how long the answer to a change must wait for them. The
 * change itself takes effect at once. So a call that begins after that answer finds the new names on every mount. Thread-safe.
 *
 * <p>A directory that one writer has changed lately is leased to no other, so a busy writer waits only once. Leases are only in memory:
 * after an election, a restore's start or a volume's arrival, any directory may have one that is not known here.
 */
@NullMarked
public final class NameLeases {
    private static final int LEASE_MS = 200;

    /** Longer than a lease, because the clocks of two machines may differ in their rates. */
    private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** For this long after a majority has confirmed it, a leader answers for names without asking again. */
    private static final long CONFIRMED_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** Covers the leases that a former leader may give during that time. */
    private static final long UNKNOWN_NANOS = 2 * WAIT_NANOS;

    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int MAX_DIRECTORIES = 20_000;
    private static final long NO_HOLDER = 0;
    private static final long NEVER = Long.MIN_VALUE;

    private record Key(long volumeId, long directoryId) {}

    /** The deadlines of several holders, in constant space. Each new deadline is the latest. */
    private static final class Deadlines {
        private long lastHolder = NO_HOLDER;
        private long ofLast = NEVER;
        private long ofOthers = NEVER;

        void add(long holder, long deadline) {
            if (holder != lastHolder) {
                ofOthers = ofLast;
            }
            lastHolder = holder;
            ofLast = deadline;
        }

        long latestExcept(long holder) {
            return holder == lastHolder && holder != NO_HOLDER ? ofOthers : ofLast;
        }
    }

    private static final class Directory {
        final Deadlines changes = new Deadlines();
        Deadlines leases = new Deadlines();
        long leaseId;
        long usedAt;

        /** Until then a mount may use a name that is gone. */
        long outdatedUntil = NEVER;
    }

    private final LongSupplier nanoTime;

    /** The one that was leased longest ago comes first. */
    private final Map<Key, Directory> directories = new LinkedHashMap<>();

    /** When commands may be answered, by their versions. A repeated command has the version of its first attempt. */
    private final Map<Long, Long> answersDue = new LinkedHashMap<>();

    private long lastLeaseId;
    private long term = -1;
    private long confirmedUntil = NEVER;
    private long unknownLeasesUntil = NEVER;

    /** The seed must be random, because the ids of two leaders must differ. */
    public NameLeases(LongSupplier nanoTime, long seed) {
        this.nanoTime = nanoTime;
        this.lastLeaseId = seed;
    }

    /** Notes that a majority has confirmed this leader after a time, and that its state is current. */
    public synchronized void confirmed(long sinceNanos) {
        confirmedUntil = Math.max(confirmedUntil, sinceNanos + CONFIRMED_NANOS);
    }

    /** Whether this replica can answer a request for names by itself, because no later leader has acknowledged a change of a name yet. */
    public synchronized boolean isConfirmedFor(MountRequest call) {
        return call.getNameHolder() != NO_HOLDER
                && (call.hasList() || (call.hasLookup() && call.getLookup().getMaxBytes() == 0))
                && nanoTime.getAsLong() < confirmedUntil;
    }

    /** Must come before the state is read, so that each change either is in the answer or waits for the lease. */
    public Optional<NameLease> grant(ReadTreeRequest request) {
        MountRequest call = request.getCall();
        long directoryId = call.hasLookup()
                ? call.getLookup().getDirectory().getId()
                : call.getList().getDirectory().getId();
        return call.getNameHolder() == NO_HOLDER
                        || directoryId == 0
                        || request.getConcern().getConsistency() != Consistency.CONSISTENCY_STRONG
                ? Optional.empty()
                : grant(new Key(request.getVolumeId(), directoryId), call.getNameHolder());
    }

    private synchronized Optional<NameLease> grant(Key key, long holder) {
        long now = nanoTime.getAsLong();
        removeFirst(directories, old -> old.usedAt + QUIET_NANOS <= now);
        Directory directory = directories.remove(key);
        if (directory == null) {
            if (directories.size() >= MAX_DIRECTORIES) {
                return Optional.empty();
            }
            directory = new Directory();
            directory.leaseId = ++lastLeaseId;
        }
        directories.put(key, directory);
        directory.usedAt = now;
        if (directory.changes.latestExcept(holder) > now) {
            return Optional.empty();
        }
        directory.leases.add(holder, now + WAIT_NANOS);
        return Optional.of(NameLease.newBuilder()
                .setId(directory.leaseId)
                .setDurationMs(LEASE_MS)
                .build());
    }

    /** Must follow each log entry, once its changes can be read. */
    public synchronized void applied(long entryTerm, CommandBatch batch, ApplyOutcome outcome) {
        long now = nanoTime.getAsLong();
        if (entryTerm != term) {
            term = entryTerm;
            forgetAll(now);
        }
        removeFirst(answersDue, due -> due <= now);
        for (int i = 0; i < outcome.results().size(); i++) {
            Command command = batch.getCommands(i);
            if (command.getImportRecords().hasActivation() || command.hasStartRestore()) {
                forgetAll(now);
            }
            if (command.hasStartRestore()) {
                answersDue.put(outcome.results().get(i).getVersion(), unknownLeasesUntil);
            }
        }
        for (NameChange change : outcome.changedNames()) {
            long holder =
                    batch.getCommands(change.command()).getMount().getCall().getNameHolder();
            long due = Math.max(unknownLeasesUntil, end(change, holder, now));
            if (due > now) {
                answersDue.merge(outcome.results().get(change.command()).getVersion(), due, Math::max);
            }
        }
    }

    /** Returns until when a mount other than the writer may use outdated names of the directory. */
    private long end(NameChange change, long writer, long now) {
        Directory directory = directories.get(new Key(change.volumeId(), change.directoryId()));
        if (directory == null) {
            return NEVER;
        }
        if (change.isRemoval()) {
            directory.changes.add(writer, now + QUIET_NANOS);
            Deadlines ended = directory.leases;
            if (ended.latestExcept(writer) != NEVER) {
                directory.outdatedUntil = Math.max(directory.outdatedUntil, ended.latestExcept(writer));
                directory.leaseId = ++lastLeaseId;
                directory.leases = new Deadlines();
                if (writer != NO_HOLDER) {
                    // The writer keeps using a lease that it has.
                    directory.leases.add(writer, ended.ofLast);
                }
            }
        }
        return directory.outdatedUntil;
    }

    /** For a state that was replaced without its log entries. */
    synchronized void forgetAll() {
        forgetAll(nanoTime.getAsLong());
    }

    private void forgetAll(long now) {
        directories.clear();
        unknownLeasesUntil = now + UNKNOWN_NANOS;
    }

    /** Returns how long the answer to a command must wait. */
    public synchronized long nanosUntilAnswer(Result result) {
        long due = Math.max(
                answersDue.getOrDefault(result.getVersion(), NEVER), result.getReplayed() ? unknownLeasesUntil : NEVER);
        long now = nanoTime.getAsLong();
        return due > now ? due - now : 0;
    }

    private static <V> void removeFirst(Map<?, V> map, Predicate<V> isOver) {
        Iterator<V> values = map.values().iterator();
        while (values.hasNext() && isOver.test(values.next())) {
            values.remove();
        }
    }
}
