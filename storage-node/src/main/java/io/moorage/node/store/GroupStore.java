package io.moorage.node.store;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.Transaction;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.command.Versions.Position;
import io.moorage.node.store.entries.DefaultEncryption;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.extents.StoredRedundancy;
import io.moorage.node.store.history.LargeRestore;
import io.moorage.node.store.leases.Leases;
import io.moorage.node.store.mounts.MountOperations;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.requests.EntryResults;
import io.moorage.node.store.requests.KeptResults;
import io.moorage.node.store.requests.Sessions;
import io.moorage.node.store.state.GroupTime;
import io.moorage.node.store.state.Volumes;
import io.moorage.node.store.trees.FileTree.NameChange;
import io.moorage.node.store.volumes.Emigration;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.format.CommandTraits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.Redundancy;
import io.moorage.protocol.v1.Result;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * The replicated state machine of one Raft group. It holds the group's volumes and their entries, and {@link #apply} carries out
 * the commands of a log entry.
 *
 * <p><b>Deterministic.</b> All replicas apply the same log and must hold the same bytes afterwards. What a command does therefore
 * depends on the state and the log entry alone: no clock, no random number, no thread, no order of a hash table, no locale. The
 * leader puts its time into the log entry, and ids are versions, that is, positions in the log.
 *
 * <p><b>All or nothing.</b> An operation first checks everything that may forbid it and throws a {@link Refusal}; from its first
 * change on it cannot fail. The changes of all commands of a log entry, the applied position and the state hash are written as
 * one batch. So the state on disk is always that after some log entry, and a restart replays the log from there.
 *
 * <p><b>Once.</b> A request that a client sends again gets the result of its first attempt, see {@link Sessions}.
 *
 * <p><b>State hash.</b> Each log entry hashes the previous state hash, every record that it writes, and the outcome of every
 * command. From time to time the leader logs the hash that it had at an earlier index. A replica that had another one there has
 * diverged, through a bug or damaged memory. {@link ApplyOutcome#divergence} reports it, and the replica must stop.
 *
 * <p><b>Store format.</b> A number for the exact bytes that applying a log entry writes. Replicas that write different bytes
 * diverge, so every such change needs a new format; {@code StoreFormatTest} detects it. The format is replicated state: a build
 * writes the bytes of the present format, also if it supports newer ones, until a {@code RaiseFormat} in the log switches all
 * replicas at the same command. {@code FormatUpgrade} decides when the leader proposes that.
 *
 * <p><b>Failures.</b> Any exception other than a {@link Refusal} is a bug, a failed disk or damaged data. The replica must stop,
 * because skipping a log entry would make it diverge.
 *
 * <p><b>Threads.</b> One thread calls {@link #apply} and {@link #advance}, in log order. All other methods are thread-safe.
 */
public final class GroupStore implements AutoCloseable {
    /** What {@link #nextLeaseEndMs} returns if there are no leases. */
    public static final long NO_LEASES = Long.MAX_VALUE;

    /** Hashes of this many log entries are kept for comparison with the leader's. */
    private static final int MAX_RECENT_HASHES = 1024;

    private final KeyValueStore store;
    private final int pageFanOut;
    /** State hash by log index, oldest first. */
    private final Map<Long, Long> recentHashes = new LinkedHashMap<>();

    private volatile Volumes volumes;
    private Sessions sessions;
    private Leases leases;
    private volatile long nextLeaseEndMs;
    private volatile Position position;
    private volatile int format;
    private volatile Redundancy redundancy;
    private volatile boolean hasPeakTime;

    /**
     * What applying one log entry did.
     *
     * @param results one for each command, in order
     * @param referenced extents in extent files that got their first reference
     * @param released extents in extent files that lost their last reference
     * @param copies extents that replicas have to copy from another group
     * @param droppedVolumes ids of volumes that were deleted, with all their extents
     * @param changedVolumes ids of volumes with new records in their change feeds
     * @param changedNames the directories of mountable volumes in which names have changed
     * @param divergence how this replica's state differs from the leader's, after which it must stop; null if it does not
     */
    public record ApplyOutcome(
            List<Result> results,
            List<ExtentRef> referenced,
            List<ExtentRef> released,
            List<ExtentCopy> copies,
            List<Long> droppedVolumes,
            Set<Long> changedVolumes,
            Set<NameChange> changedNames,
            String divergence) {}

    /** The store has a format that this build does not support. It was not changed. */
    public static final class IncompatibleFormatException extends RuntimeException {
        private static final long serialVersionUID = 1;

        IncompatibleFormatException(int format) {
            super(
                    "the store has format " + format + ", and this build reads formats " + StoreFormat.FIRST + " to "
                            + StoreFormat.NEWEST + ": "
                            + (format > StoreFormat.NEWEST
                                    ? "run the release that raised it, or a later one"
                                    : "run the build that wrote it; to upgrade, copy the volumes out with that build and in with this one"));
        }
    }

    /**
     * Takes ownership of the store: {@link #close} closes it.
     *
     * @throws IncompatibleFormatException the store is closed then
     */
    public GroupStore(KeyValueStore store) {
        this(store, ExtentPages.FAN_OUT);
    }

    /** For tests, whose short files need a small fan-out to get {@link ExtentPages}. */
    GroupStore(KeyValueStore store, int pageFanOut) {
        this.store = store;
        this.pageFanOut = pageFanOut;
        try {
            checkFormat(store);
            load();
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }

    private static void checkFormat(KeyValueStore store) {
        byte[] value = store.get(Family.META, Keys.FORMAT);
        if (value == null && store.get(Family.META, Keys.APPLIED) == null) {
            store.write(
                    List.of(),
                    List.of(new KeyValueStore.Mutation(Family.META, Keys.FORMAT, formatRecord(StoreFormat.FIRST))));
            return;
        }
        // Format 1 did not write its number.
        int format = value == null ? 1 : ByteBuffer.wrap(value).getInt();
        if (format < StoreFormat.FIRST || format > StoreFormat.NEWEST) {
            throw new IncompatibleFormatException(format);
        }
    }

    static byte[] formatRecord(int format) {
        return ByteBuffer.allocate(4).putInt(format).array();
    }

    private void load() {
        position = Position.parse(store.get(Family.META, Keys.APPLIED));
        format = ByteBuffer.wrap(store.get(Family.META, Keys.FORMAT)).getInt();
        redundancy = StoredRedundancy.read(store);
        hasPeakTime = GroupTime.peakMs(store) != 0;
        volumes = Emigration.loadVolumes(store);
        sessions = Sessions.load(store);
        leases = Leases.load(store, volumes);
        nextLeaseEndMs = leases.first() == null ? NO_LEASES : leases.first().expiresAtMs();
    }

    public Position position() {
        return position;
    }

    /** Returns the store format after the log entry applied last. */
    public int format() {
        return format;
    }

    /** Whether the group's time was set back, and that correction is not final yet. */
    public boolean hasPeakTime() {
        return hasPeakTime;
    }

    /** Returns how the group keeps bytes; the default instance until it has stored that. */
    public Redundancy redundancy() {
        return redundancy;
    }

    /**
     * Applies a log entry. Ignores one that was applied before, as the replay after a restart brings them; the outcome is then
     * empty.
     *
     * @throws RuntimeException the state has not changed, and this replica must stop
     */
    public synchronized ApplyOutcome apply(long term, long index, CommandBatch batch) {
        Set<Integer> unreadable = new HashSet<>();
        while (true) {
            int known = unreadable.size();
            try {
                return apply(term, index, batch, unreadable);
            } catch (LostContent e) {
                // The command may have made changes before it met the marker, so the log entry begins again.
                if (unreadable.size() == known) {
                    throw e;
                }
            }
        }
    }

    /** @param unreadable ordinals of the commands that are refused because they need {@link LostContent}; gains the next such one */
    private ApplyOutcome apply(long term, long index, CommandBatch batch, Set<Integer> unreadable) {
        if (index <= position.index()) {
            return new ApplyOutcome(List.of(), List.of(), List.of(), List.of(), List.of(), Set.of(), Set.of(), null);
        }
        Invariant.check(
                batch.getCommandsCount() <= Versions.MAX_BATCH, "batch has %d commands", batch.getCommandsCount());
        Transaction transaction = new Transaction(store);
        long timeMs = Math.max(position.timeMs(), batch.getTimestampMs());
        long leaseMs = position.leaseMs() + Integer.toUnsignedLong(batch.getElapsedMs());
        Position next = new Position(term, index, timeMs, leaseMs, 0, position.indexOffset());
        ApplyContext context = new ApplyContext(transaction, volumes, leases, sessions, next, format, pageFanOut);
        try {
            EntryResults results = new EntryResults();
            String divergence = null;
            for (int i = 0; i < batch.getCommandsCount(); i++) {
                Command command = batch.getCommands(i);
                context.beginCommand(i);
                if (command.hasVerifyState()) {
                    divergence = divergence == null ? compareHashes(command) : divergence;
                }
                try {
                    results.add(
                            unreadable.contains(i)
                                    ? refused(
                                            context,
                                            transaction.changes(),
                                            Refusal.of(
                                                    ErrorCode.ERROR_CODE_CORRUPT, new LostContent(null).getMessage()))
                                    : applyOnce(context, command));
                } catch (LostContent e) {
                    unreadable.add(i);
                    throw e;
                }
            }
            context.changeFeed().finishLogEntry();
            context.outbox().finishLogEntry();
            context.emigration().writeJournals();
            volumes.writeDirty(transaction);
            volumes.unloadSealed(leases::unload);
            commit(context.position(), transaction, results.all());
            nextLeaseEndMs = leases.first() == null ? NO_LEASES : leases.first().expiresAtMs();
            format = context.format();
            if (context.hasNewRedundancy()) {
                redundancy = StoredRedundancy.read(store);
            }
            if (context.hasNewPeakTime()) {
                hasPeakTime = GroupTime.peakMs(store) != 0;
            }
            return new ApplyOutcome(
                    results.all(),
                    context.referenced(),
                    context.released(),
                    context.copies(),
                    context.droppedVolumes(),
                    context.changedVolumes(),
                    context.changedNames(),
                    divergence);
        } catch (RuntimeException e) {
            // Volumes, sessions and leases in memory may have half of the changes; the store has none.
            load();
            throw e;
        }
    }

    /** Records that a log entry without commands (Raft configuration or metadata) is applied. */
    public void advance(long term, long index) {
        if (index > position.index()) {
            Position next = new Position(
                    term, index, position.timeMs(), position.leaseMs(), position.hash(), position.indexOffset());
            store.write(List.of(), List.of(new KeyValueStore.Mutation(Family.META, Keys.APPLIED, next.toBytes())));
            moveTo(next);
        }
    }

    /**
     * Writes an inline extent again whose stored bytes cannot be read. The state stays the same as on all other members, so this needs no
     * log entry. The monitor keeps a log entry from freeing the extent meanwhile.
     *
     * @return false if the bytes are not those of the extent
     */
    public synchronized boolean mendInline(ExtentRef extent, ByteString bytes) {
        if (bytes.isEmpty() || Crc32c.of(bytes) != extent.crc32c()) {
            return false;
        }
        byte[] key = Keys.extent(extent.volumeId(), extent.idHigh(), extent.idLow());
        try {
            store.get(Family.DATA, key);
        } catch (KeyValueStore.StoreIoException e) {
            store.put(Family.DATA, key, bytes.toByteArray());
        }
        return true;
    }

    /** Returns the lease time at which the next lease ends, or {@link #NO_LEASES}. */
    public long nextLeaseEndMs() {
        return nextLeaseEndMs;
    }

    /** Returns the ids of the clones for which the leader has to propose {@code ContinueClone}. */
    public List<Long> copyingVolumes() {
        return List.copyOf(volumes.copying.keySet());
    }

    /** Returns the ids of the volumes for which the leader has to propose {@code BuildTree}. */
    public List<Long> buildingVolumes() {
        return List.copyOf(volumes.building.keySet());
    }

    /** Returns the ids of the volumes for which the leader has to propose {@code ContinueRestore}. */
    public List<Long> restoringVolumes() {
        return List.copyOf(volumes.restoring.keySet());
    }

    /**
     * Refuses a command that has to wait for a restore. If it went into the log, its refusal would be kept as the result of all its retries.
     *
     * @throws Refusal UNAVAILABLE
     */
    public void checkNotRestoring(Command command) {
        String name = volumes.restoring.get(command.getVolumeId());
        // A repeated StartRestore must get the result of its first attempt.
        if (name != null && CommandTraits.of(command).waitsForRestore() && !command.hasStartRestore()) {
            throw LargeRestore.running(name);
        }
    }

    /**
     * Keeps a command about a volume that has migrated away out of the log, which must not get its keys and values any more.
     *
     * @throws Refusal UNAVAILABLE with the group to ask
     */
    public void checkHasNotLeft(Command command) {
        if (!command.hasEmigrate()) {
            volumes.checkHasNotLeft(command.getVolumeId());
        }
    }

    /**
     * Keeps plain bytes for a volume with a default encryption out of the log, which is on the disks too.
     *
     * @throws Refusal as applying the command would
     */
    public void checkEncrypted(Command command) {
        String name = volumes.encrypting.get(command.getVolumeId());
        if (name != null && format >= StoreFormat.RULES) {
            DefaultEncryption.check(name, command);
        }
    }

    /** Opens a consistent snapshot for reading. Close it. */
    public StoreView view() {
        return new StoreView(store.view());
    }

    /** See {@link KeyValueStore#reclaim}. */
    public void reclaim(long freeBytes) throws IOException {
        store.reclaim(freeBytes);
    }

    /** Makes everything applied so far durable. */
    public void flush() {
        store.flush();
    }

    /** Copies the present state to a new directory, by hard links. */
    public void checkpoint(Path directory) throws IOException {
        store.checkpoint(directory);
    }

    @Override
    public void close() {
        store.close();
    }

    private Result applyOnce(ApplyContext context, Command command) {
        long changesBefore = context.transaction().changes();
        KeptResults firstResults = new KeptResults(context, sessions, command);
        try {
            if (!command.hasRequest()) {
                return context.apply(command).setVersion(context.version()).build();
            }
            Result replayed = sessions.replay(context.transaction(), command.getRequest());
            replayed = replayed == null ? firstResults.replay() : replayed;
            if (replayed != null) {
                return replayed;
            }
        } catch (Refusal refusal) {
            return refused(context, changesBefore, refusal);
        }
        Result result;
        try {
            result = context.apply(command).setVersion(context.version()).build();
        } catch (Refusal refusal) {
            result = refused(context, changesBefore, refusal);
        }
        // A redirect must not be replayed: the request may come back when this group serves the volume.
        if (!result.getFailure().hasAskGroupId() && !MountOperations.willBeRepeated(command, result)) {
            firstResults.keep(result);
            if (firstResults.replacesSession()) {
                return result;
            }
            Result kept = context.format() < StoreFormat.MIGRATION
                    ? result
                    : result.toBuilder().setVolumeId(command.getVolumeId()).build();
            sessions.remember(context.transaction(), command.getRequest(), kept, context.version(), context.format());
            if (context.format() >= StoreFormat.LARGE_SESSIONS) {
                sessions.limitLargeSessions(context.transaction(), command.getRequest());
            }
        }
        return result;
    }

    private static Result refused(ApplyContext context, long changesBefore, Refusal refusal) {
        Failure failure = context.format() >= StoreFormat.REASONS
                ? refusal.failure()
                : refusal.failure().toBuilder().clearRefusal().build();
        Invariant.check(
                context.transaction().changes() == changesBefore,
                "a command was refused (%s) after it had changed something",
                failure.getMessage());
        return Result.newBuilder()
                .setVersion(context.version())
                .setFailure(failure)
                .build();
    }

    /** Returns how this replica's state differed from the leader's, or null if it did not or the index is too old to tell. */
    private String compareHashes(Command command) {
        Long own = recentHashes.get(command.getVerifyState().getIndex());
        long leaders = command.getVerifyState().getHash();
        if (own == null || own == leaders) {
            return null;
        }
        return String.format(
                Locale.ROOT,
                "state after log index %d has hash %016x here and %016x at the leader",
                command.getVerifyState().getIndex(),
                own,
                leaders);
    }

    private void commit(Position at, Transaction transaction, List<Result> results) {
        List<KeyValueStore.Mutation> mutations = transaction.mutations();
        long hash = hash(position.hash(), transaction.rangeDeletes(), mutations, results);
        Position next = new Position(at.term(), at.index(), at.timeMs(), at.leaseMs(), hash, at.indexOffset());
        mutations.add(new KeyValueStore.Mutation(Family.META, Keys.APPLIED, next.toBytes()));
        store.write(transaction.rangeDeletes(), mutations);
        moveTo(next);
    }

    private static long hash(
            long previous,
            List<KeyValueStore.RangeDelete> deletes,
            List<KeyValueStore.Mutation> mutations,
            List<Result> results) {
        HashStream64 stream = Hashing.xxh3_64().hashStream();
        stream.putLong(previous);
        for (KeyValueStore.RangeDelete delete : deletes) {
            stream.putInt(delete.family().ordinal()).putByteArray(delete.from()).putByteArray(delete.to());
        }
        for (KeyValueStore.Mutation mutation : mutations) {
            stream.putInt(mutation.family().ordinal()).putByteArray(mutation.key());
            stream.putBoolean(mutation.value() != null);
            if (mutation.value() != null) {
                stream.putByteArray(mutation.value());
            }
        }
        for (Result result : results) {
            stream.putInt(result.getOutcomeCase().getNumber()).putLong(result.getVersion());
        }
        return stream.getAsLong();
    }

    private void moveTo(Position next) {
        position = next;
        recentHashes.put(next.index(), next.hash());
        if (recentHashes.size() > MAX_RECENT_HASHES) {
            recentHashes.remove(recentHashes.keySet().iterator().next());
        }
    }
}
