package io.moorage.backup.replication;

import com.google.common.collect.Iterables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.backup.replication.ChangedKeys.ChangedKey;
import io.moorage.client.CallOptions;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.ReplicationRound;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.protocol.v1.UnsentKey;
import io.moorage.protocol.v1.UnsentList;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Sends the keys of one round in batches. The keys of a batch travel in parallel; then the target records the position. For one use. */
final class RoundTransfer {
    /** After this time, the next batch waits until other volumes have had their turn. */
    private static final Duration TIME_SLICE = Duration.ofMinutes(1);

    /** After this time, a round tries no more unsent keys. */
    private static final Duration RETRY_SLICE = Duration.ofSeconds(5);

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
    private final KeyTransfer transfer;
    private final long completeUntilMs;
    private final long formerEntries;

    RoundTransfer(
            VolumeStore store,
            ReplicationState sender,
            ReplicationTarget target,
            ReplicationState session,
            Set<String> renamed,
            boolean isStuck) {
        this.transfer = new KeyTransfer(store, sender, target, session, renamed, isStuck);
        this.completeUntilMs = (sender.hasBase() ? sender.getBase() : sender.getPending()).getTimeMs();
        this.formerEntries =
                Math.max(sender.getBase().getEntries(), session.getBase().getEntries());
        this.store = store;
        this.baseVersion = sender.getBase().getVersion();
        this.version = sender.getPending().getVersion();
        this.target = target;
        this.session = session;
        this.round = session.getIncoming().toBuilder();
    }

    /**
     * Sends the changed keys. Returns false if the time slice ended first.
     *
     * @param isResumed sends the first key alone. If it fails again and again, no other key fills the target with versions
     */
    boolean sendChanges(ChangedKeys changes, boolean isResumed) throws IOException, InterruptedException {
        Iterator<ChangedKey> keys = baseVersion == 0
                ? changes.all(version, round.getLastKey())
                : changes.between(baseVersion, version, round.getLastKey());
        long start = System.nanoTime();
        for (int limit = isResumed ? 1 : BATCH_KEYS; keys.hasNext(); limit = BATCH_KEYS) {
            sendBatch(keys, limit, true);
            if (keys.hasNext()) {
                if (System.nanoTime() - start > TIME_SLICE.toNanos()) {
                    target.advance(session, round.build());
                    return false;
                }
                target.passBatch(session, round.build());
            }
        }
        return true;
    }

    /** Tries the keys again that earlier rounds have listed, those with the oldest attempts first. */
    void retryListed() throws IOException {
        long start = System.nanoTime();
        List<UnsentKey> earlier =
                session.getIncoming().getCheckpoint().getUnsent().getKeysList();
        for (UnsentKey listed : transfer.unsent.toProto().getKeysList()) {
            if (UnsentKeys.isRetried(listed)
                    && earlier.contains(listed)
                    && System.nanoTime() - start < RETRY_SLICE.toNanos()) {
                try {
                    transfer.retry(listed);
                } catch (IOException e) {
                    throw failure(listed.getKey(), e);
                }
            }
        }
    }

    /** Sends the next files of the range of damaged files that the list had no room for. */
    void retryUnlisted() throws IOException, InterruptedException {
        CallOptions checkpoint = ChangedKeys.READ.withAsOfVersion(version);
        for (long start = System.nanoTime();
                transfer.unsent.canNarrowRange() && System.nanoTime() - start < RETRY_SLICE.toNanos(); ) {
            UnsentList range = transfer.unsent.toProto();
            ListResponse page = store.list("", "", range.getUnlistedFirst(), BATCH_KEYS, checkpoint);
            String next = page.getTruncated() ? page.getNextStartAfter() : "";
            List<ChangedKey> batch = new ArrayList<>();
            long bytes = 0;
            for (Entry entry : Iterables.concat(
                    transfer.find(range.getUnlistedFirst()).stream().toList(), page.getEntriesList())) {
                if (bytes >= BATCH_BYTES
                        || entry.getKey().equals(next)
                        || StoreLimits.KEY_ORDER.compare(entry.getKey(), range.getUnlistedLast()) > 0) {
                    next = entry.getKey();
                    break;
                }
                if (KeyTransfer.changedAt(entry) >= range.getUnlistedSince()
                        && KeyTransfer.changedAt(entry) <= range.getUnlistedUntil()) {
                    batch.add(ChangedKey.of(entry));
                    bytes += entry.getSize();
                }
            }
            transfer.unsent.narrowRange(next);
            resend(batch);
        }
    }

    /** Sends keys although they have not changed. */
    void resend(List<ChangedKey> keys) throws IOException, InterruptedException {
        for (Iterator<ChangedKey> rest = keys.iterator(); rest.hasNext(); ) {
            sendBatch(rest, BATCH_KEYS, false);
        }
    }

    /** Deletes the volume's own objects that have no entry, unless one of them may be the earlier copy of an unsent file. */
    void deleteLeftovers(BucketMirror bucket) throws IOException {
        noteUnsent();
        if (UnsentKeys.hasOnlyLeftovers(round.getCheckpoint())) {
            bucket.advance(session, round.build());
            for (Iterator<String> keys = bucket.ownKeys().iterator(); keys.hasNext(); ) {
                String key = keys.next();
                if (!accountsFor(key)) {
                    transfer.delete(key, "");
                }
            }
            transfer.unsent.clearLeftovers();
        }
    }

    /** Whether the target has a reason to have an object of this key. */
    boolean accountsFor(String key) {
        return transfer.unsent.isListed(key) || transfer.find(key).isPresent();
    }

    /** Returns the checkpoint that the target has committed. */
    SiteCheckpoint commit() throws IOException {
        noteUnsent();
        Optional<PosixFields> root = store.mounts().root(ChangedKeys.READ.withAsOfVersion(version));
        if (root.isPresent()) {
            target.putRoot(session, root.get());
        }
        target.commit(session, round.build());
        return round.getCheckpoint();
    }

    private void noteUnsent() {
        SiteCheckpoint.Builder checkpoint = round.getCheckpointBuilder().setUnsent(transfer.unsent.toProto());
        if (UnsentKeys.count(checkpoint.build()) == 0) {
            checkpoint.clearUnsent();
        } else if (checkpoint.getUnsent().getSinceMs() == 0) {
            checkpoint.getUnsentBuilder().setSinceMs(completeUntilMs);
        }
    }

    /** Changed keys move the position of the round. If one fails, the next attempt begins with it. */
    private void sendBatch(Iterator<ChangedKey> keys, int limit, boolean areChanged)
            throws IOException, InterruptedException {
        ExecutorService shortFiles =
                Executors.newFixedThreadPool(SHORT_THREADS, DaemonThreads.named("replicate-short"));
        ExecutorService longFiles = Executors.newFixedThreadPool(LONG_THREADS, DaemonThreads.named("replicate-long"));
        try {
            Map<String, Future<Integer>> sent = new LinkedHashMap<>();
            long bytes = 0;
            while (sent.size() < limit && bytes < BATCH_BYTES && keys.hasNext()) {
                ChangedKey key = keys.next();
                // The deletion of a former name may have to send the file first.
                long size = key.successor().isEmpty() || key.size() > 0
                        ? key.size()
                        : transfer.find(key.successor()).map(Entry::getSize).orElse(0L);
                bytes += size;
                sent.put(key.key(), (size < LONG_BYTES ? shortFiles : longFiles).submit(() -> send(key, areChanged)));
            }
            for (Map.Entry<String, Future<Integer>> each : sent.entrySet()) {
                long skipped = round.getCheckpoint().getSkippedEntries() + await(each.getKey(), each.getValue());
                if (transfer.takeOmitted(each.getKey())
                        && areChanged
                        && round.getCheckpoint().getEntries() > formerEntries) {
                    // The target never had the file, so its deletion must not count as emptying the target.
                    // But it may have the file under a former name, so the count never falls below that of the last
                    // round.
                    round.getCheckpointBuilder()
                            .setEntries(round.getCheckpoint().getEntries() - 1);
                }
                if (areChanged) {
                    round.setLastKey(each.getKey()).getCheckpointBuilder().setSkippedEntries(skipped);
                    noteUnsent();
                }
            }
        } finally {
            // A bucket has no fence, so no write of this batch may be left running when a later round begins.
            shortFiles.shutdownNow();
            longFiles.shutdownNow();
            Uninterruptibles.awaitTerminationUninterruptibly(shortFiles);
            Uninterruptibles.awaitTerminationUninterruptibly(longFiles);
        }
    }

    private int send(ChangedKey key, boolean isChanged) throws IOException {
        if (isChanged) {
            return transfer.send(key);
        }
        transfer.resend(key.key());
        return 0;
    }

    private int await(String key, Future<Integer> sent) throws IOException, InterruptedException {
        try {
            return sent.get();
        } catch (ExecutionException e) {
            throw failure(key, e.getCause());
        }
    }

    /** Records the position, because each further attempt would otherwise send the last batch again. */
    private IOException failure(String key, Throwable cause) throws IOException {
        if (!round.getLastKey().equals(session.getIncoming().getLastKey())) {
            target.advance(session, round.build());
        }
        return new IOException("cannot send '" + key + "': " + Reasons.of(cause), cause);
    }
}
