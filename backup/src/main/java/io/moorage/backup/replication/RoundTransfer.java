package io.moorage.backup.replication;

import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.backup.replication.ChangedKeys.ChangedKey;
import io.moorage.backup.replication.ReplicationTarget.SharedPrefix;
import io.moorage.client.EntryReader;
import io.moorage.client.VolumeStore;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.ReplicationRound;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteCheckpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Sends the keys of one round in batches. The keys of a batch travel in parallel; then the target records the position. For one use. */
final class RoundTransfer {
    /** After this time, the next batch waits until other volumes have had their turn. */
    private static final Duration TIME_SLICE = Duration.ofMinutes(1);

    private static final int BATCH_KEYS = 1000;
    private static final long BATCH_BYTES = 32 << 20;
    /** Short files are limited by round trips. Long ones take up to 12 MiB of memory each. */
    private static final int SHORT_THREADS = 16;

    private static final int LONG_THREADS = 2;
    private static final int LONG_BYTES = 256 << 10;

    private final VolumeStore store;
    /** 0 in a full copy. */
    private final long baseVersion;

    private final long version;
    private final ReplicationTarget target;
    private final ReplicationState session;
    private final ReplicationRound.Builder round;

    RoundTransfer(VolumeStore store, ReplicationState sender, ReplicationTarget target, ReplicationState session) {
        this.store = store;
        this.baseVersion = sender.getBase().getVersion();
        this.version = sender.getPending().getVersion();
        this.target = target;
        this.session = session;
        this.round = session.getIncoming().toBuilder();
    }

    /** Leaves out directories without a marker, and keys with a lease: leases are not replicated, so these keys would never expire. */
    static boolean isReplicated(Entry entry) {
        return entry.getVersion() != 0 && entry.getLeaseId() == 0;
    }

    /**
     * Returns the checkpoint that the target has committed; empty if the time slice ended first.
     *
     * @param isResumed sends the first key alone. If it fails again and again, no other key fills the target with versions
     */
    Optional<SiteCheckpoint> run(ChangedKeys changes, boolean isResumed) throws IOException, InterruptedException {
        Iterator<ChangedKey> keys = baseVersion == 0
                ? changes.all(version, round.getLastKey())
                : changes.between(baseVersion, version, round.getLastKey());
        long start = System.nanoTime();
        for (int limit = isResumed ? 1 : BATCH_KEYS; keys.hasNext(); limit = BATCH_KEYS) {
            sendBatch(keys, limit);
            if (keys.hasNext()) {
                if (System.nanoTime() - start > TIME_SLICE.toNanos()) {
                    target.advance(session, round.build());
                    return Optional.empty();
                }
                target.passBatch(session, round.build());
            }
        }
        for (String key : target.keysToRepeat()) {
            repeat(key);
        }
        Optional<PosixFields> root = store.mounts().root(ChangedKeys.READ.withAsOfVersion(version));
        if (root.isPresent()) {
            target.putRoot(session, root.get());
        }
        target.commit(session, round.build());
        return Optional.of(round.getCheckpoint());
    }

    private void repeat(String key) throws IOException {
        try (EntryReader reader = open(key, version)) {
            if (replicated(reader).filter(target::canStore).isPresent()) {
                target.put(session, reader, SharedPrefix.NONE);
            } else {
                target.delete(session, key);
            }
        } catch (IOException e) {
            // Otherwise each further attempt would send the last batch again.
            target.advance(session, round.build());
            throw new IOException("cannot send '" + key + "': " + e.getMessage(), e);
        }
    }

    private void sendBatch(Iterator<ChangedKey> keys, int limit) throws IOException, InterruptedException {
        ExecutorService shortFiles =
                Executors.newFixedThreadPool(SHORT_THREADS, DaemonThreads.named("replicate-short"));
        ExecutorService longFiles = Executors.newFixedThreadPool(LONG_THREADS, DaemonThreads.named("replicate-long"));
        try {
            Map<String, Future<Integer>> sent = new LinkedHashMap<>();
            long bytes = 0;
            while (sent.size() < limit && bytes < BATCH_BYTES && keys.hasNext()) {
                ChangedKey key = keys.next();
                bytes += key.size();
                sent.put(key.key(), (key.size() < LONG_BYTES ? shortFiles : longFiles).submit(() -> send(key)));
            }
            for (Map.Entry<String, Future<Integer>> each : sent.entrySet()) {
                await(each.getKey(), each.getValue());
            }
        } finally {
            // A bucket has no fence, so no write of this batch may be left running when a later round begins.
            shortFiles.shutdownNow();
            longFiles.shutdownNow();
            Uninterruptibles.awaitTerminationUninterruptibly(shortFiles);
            Uninterruptibles.awaitTerminationUninterruptibly(longFiles);
        }
    }

    /** Moves the position past a key. If the key failed, records the position before it, so that the next attempt begins there. */
    private void await(String key, Future<Integer> sent) throws IOException, InterruptedException {
        try {
            long skipped = round.getCheckpoint().getSkippedEntries() + sent.get();
            round.setLastKey(key).getCheckpointBuilder().setSkippedEntries(skipped);
        } catch (ExecutionException e) {
            if (!round.getLastKey().equals(session.getIncoming().getLastKey())) {
                target.advance(session, round.build());
            }
            throw new IOException("cannot send '" + key + "': " + Reasons.of(e.getCause()), e.getCause());
        }
    }

    /** Returns by how much the number of skipped entries changes. */
    private int send(ChangedKey changed) throws IOException {
        Optional<Entry> before = inBase(changed.key());
        try (EntryReader reader = open(changed.key(), version)) {
            Optional<Entry> now = replicated(reader);
            if (now.filter(target::canStore).isPresent()) {
                Optional<Entry> origin = changed.origin().equals(changed.key()) ? before : inBase(changed.origin());
                target.put(
                        session,
                        reader,
                        origin.map(entry -> sharedPrefix(entry, now.get())).orElse(SharedPrefix.NONE));
            } else if (before.filter(target::canStore).isPresent()) {
                target.delete(session, changed.key());
            }
            return countSkipped(now) - countSkipped(before);
        }
    }

    private int countSkipped(Optional<Entry> entry) {
        return entry.isPresent() && !target.canStore(entry.get()) ? 1 : 0;
    }

    private Optional<Entry> inBase(String key) {
        try (EntryReader reader = baseVersion == 0 ? null : open(key, baseVersion)) {
            return replicated(reader);
        }
    }

    /** Returns null if the state lacks the key. */
    private EntryReader open(String key, long asOf) {
        return store.open(key, ChangedKeys.READ.withAsOfVersion(asOf)).orElse(null);
    }

    private static Optional<Entry> replicated(EntryReader reader) {
        return Optional.ofNullable(reader).map(EntryReader::entry).filter(RoundTransfer::isReplicated);
    }

    /** Extents never change, so equal ones prove equal bytes. Renames, copies, appends and changes of attributes keep them. */
    private static SharedPrefix sharedPrefix(Entry origin, Entry entry) {
        int extents = Math.min(origin.getExtentsCount(), entry.getExtentsCount());
        long length = 0;
        for (int i = 0; i < extents && origin.getExtents(i).equals(entry.getExtents(i)); i++) {
            length += entry.getExtents(i).getLength();
        }
        return new SharedPrefix(origin.getKey(), length);
    }
}
