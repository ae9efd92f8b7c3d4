package io.moorage.backup.replication;

import com.google.common.collect.Maps;
import io.moorage.backup.FileAttempts;
import io.moorage.backup.replication.ChangedKeys.ChangedKey;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.StoreFailures;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.BucketScan;
import io.moorage.protocol.v1.BucketState;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ReplicationState;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.ObjectStorageClass;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * Compares a replica bucket with its volume, page by page, once a day and when {@code fsck} asks.
 *
 * <p>The listing proves that an object exists with its size. Its content is verified only if the store has written it since the last
 * comparison began, or before its entry was written. So apart from the listing, the work follows the changes. The first comparison
 * would read everything, so it judges cold files and objects older than a day by size, time and stored MD5.
 *
 * <p>An object that the store has archived, as in Glacier, cannot be downloaded. If its ETag does not prove its content, it is judged
 * by size and time, and counted as unverified. Later comparisons count it again, without a request, until it is replaced. They know only
 * between which times such objects were written, so they also count verified objects of that period that are archived.
 *
 * <p>A comparison only reads, and runs beside the rounds of replication. The next round sends the differing keys again, and stores the
 * position in the volume. So the bucket has one writer, and a restart forgets no difference. Objects without an entry may be somebody
 * else's only copy: they are reported, and stay. Thread-safe, with one caller of {@link #step} at a time.
 */
@NullMarked
public final class BucketComparison {
    private static final Duration INTERVAL = Duration.ofDays(1);
    private static final Duration STEP_TIME = Duration.ofSeconds(10);
    private static final int PAGE = 1000;

    /** A step ends at this many differing bytes or extra objects, so that mending them delays replication only briefly. */
    private static final long MAX_DIFFERING_BYTES = 64 << 20;

    private static final int MAX_EXTRA = 100;

    /** What a comparison knows about the object of an entry. */
    private enum Verdict {
        FINE,
        DIFFERENT,
        UNVERIFIED
    }

    /**
     * The result of a step, until a round of replication has recorded it in the volume.
     *
     * @param scan has the position after these keys; its counts of differing and foreign objects are out of date
     * @param extra objects that had no entry. Their deletion may have been on its way
     */
    record Findings(BucketScan scan, List<ChangedKey> differing, List<String> extra, boolean isLast) {
        private boolean needsRound() {
            return isLast || !differing.isEmpty() || !extra.isEmpty();
        }

        /** Whether a round should start for these findings even if no file has changed. */
        boolean isUrgent(BucketState recorded) {
            return needsRound()
                    || scan.getFailure().isEmpty()
                            != recorded.getRunning().getFailure().isEmpty();
        }

        /** Sends the differing keys after the changes of a round. Returns the state to record with the checkpoint of that round. */
        BucketState mend(BucketState recorded, RoundTransfer round, BucketMirror bucket)
                throws IOException, InterruptedException {
            round.resend(differing);
            List<String> foreign = extra.stream()
                    .filter(key ->
                            !round.accountsFor(key) && (!MirroredObjects.isPortable(key) || !bucket.isAbsent(key)))
                    .toList();
            BucketScan before = recorded.getRunning();
            BucketScan.Builder next = scan.toBuilder()
                    .setDiffering(before.getDiffering() + differing.size())
                    .setForeign(before.getForeign() + foreign.size())
                    .setFirstForeign(
                            before.getForeign() > 0 || foreign.isEmpty()
                                    ? before.getFirstForeign()
                                    : Reasons.foreign(foreign.get(0)));
            if (isLast && next.getForeign() == 0) {
                bucket.confirmOwnership(scan.getStoreTimeMs());
            }
            return (isLast
                            ? recorded.toBuilder().clearRunning().setLast(next.clearLastKey())
                            : recorded.toBuilder().setRunning(next))
                    .build();
        }
    }

    private final VolumeStore store;
    private final AtomicReference<@Nullable Findings> unrecorded = new AtomicReference<>();

    BucketComparison(VolumeStore store) {
        this.store = store;
    }

    Optional<Findings> findings() {
        return Optional.ofNullable(unrecorded.get());
    }

    void forget(Findings recorded) {
        unrecorded.compareAndSet(recorded, null);
    }

    /** Whether the next step must wait until a round has taken the findings. */
    public boolean awaitsRound() {
        return findings().filter(Findings::needsRound).isPresent();
    }

    /** Whether a comparison has begun, or should begin. */
    public boolean isDue(Instant now) {
        ReplicationState state = store.replication().read().getReplication();
        BucketState bucket = state.getBucket();
        return state.hasBucket()
                && state.hasBase()
                && RoleChanges.isSender(state)
                && (bucket.hasRunning()
                        || bucket.getRequests() > bucket.getLast().getRequest()
                        || Math.abs(now.toEpochMilli() - bucket.getLast().getStartedMs()) >= INTERVAL.toMillis());
    }

    /** Compares the next keys. Call it while the comparison {@link #isDue}, unless it {@link #awaitsRound}. */
    public void step(BucketReader bucket, InstantSource clock) throws IOException {
        // Read before the state, in which a round stores the findings before it forgets them.
        Optional<BucketScan> ahead = findings().map(Findings::scan);
        ReplicationState state = store.replication().read().getReplication();
        BucketScan.Builder scan =
                ahead.orElse(state.getBucket().getRunning()).toBuilder().clearFailure();
        try {
            if (scan.getLastKey().isEmpty()) {
                scan.setRequest(state.getBucket().getRequests())
                        .setStartedMs(clock.millis())
                        .setStoreTimeMs(bucket.recentTimeMs());
            }
            unrecorded.set(comparePage(state, scan.build(), bucket, clock));
        } catch (SdkException e) {
            String reason = Reasons.foreign(StoreFailures.describe(e));
            unrecorded.set(new Findings(scan.setFailure(reason).build(), List.of(), List.of(), false));
            throw new IOException(reason, e);
        }
    }

    private Findings comparePage(ReplicationState state, BucketScan scan, BucketReader bucket, InstantSource clock)
            throws IOException {
        NavigableMap<String, S3Object> objects = bucket.list(scan.getLastKey(), PAGE);
        ListResponse page = store.list("", "", scan.getLastKey(), PAGE, ChangedKeys.READ);
        Map<String, Entry> entries = Maps.uniqueIndex(page.getEntriesList(), Entry::getKey);
        NavigableSet<String> keys = new TreeSet<>(objects.navigableKeySet());
        keys.addAll(entries.keySet());
        // Both listings are complete only up to the earlier of their ends.
        Optional<String> end = Stream.of(
                        objects.size() < PAGE ? "" : objects.lastKey(),
                        page.getTruncated() ? page.getNextStartAfter() : "")
                .filter(key -> !key.isEmpty())
                .min(StoreLimits.KEY_ORDER);
        UnsentKeys unsent = new UnsentKeys(state.getBase().getUnsent());
        List<ChangedKey> differing = new ArrayList<>();
        List<String> extra = new ArrayList<>();
        BucketScan.Builder next = scan.toBuilder();
        long bytes = 0;
        Instant deadline = clock.instant().plus(STEP_TIME);
        for (String key : end.map(last -> keys.headSet(last, true)).orElse(keys)) {
            Entry entry = entries.get(key);
            if (entry == null || !KeyTransfer.isReplicated(entry)) {
                if (objects.containsKey(key) && !key.equals(BucketMirror.MARKER)) {
                    extra.add(key);
                }
            } else if (!unsent.isListed(key)) {
                S3Object object = objects.get(key);
                Verdict verdict = judge(entry, object, state, scan, bucket);
                if (verdict == Verdict.DIFFERENT) {
                    differing.add(ChangedKey.of(entry));
                    bytes += entry.getSize();
                } else if (verdict == Verdict.UNVERIFIED) {
                    countUnverified(next, Objects.requireNonNull(object));
                }
            }
            if (bytes >= MAX_DIFFERING_BYTES
                    || extra.size() >= MAX_EXTRA
                    || clock.instant().isAfter(deadline)) {
                end = Optional.of(key);
                break;
            }
        }
        return new Findings(next.setLastKey(end.orElse("")).build(), differing, extra, end.isEmpty());
    }

    private static void countUnverified(BucketScan.Builder scan, S3Object object) {
        long writtenMs = object.lastModified().toEpochMilli();
        scan.setOldestUnverifiedMs(
                        scan.getUnverified() == 0 ? writtenMs : Math.min(scan.getOldestUnverifiedMs(), writtenMs))
                .setNewestUnverifiedMs(Math.max(scan.getNewestUnverifiedMs(), writtenMs))
                .setUnverified(scan.getUnverified() + 1);
    }

    private static boolean wasUnverified(S3Object object, BucketScan last) {
        long writtenMs = object.lastModified().toEpochMilli();
        return last.getUnverified() > 0
                && writtenMs >= last.getOldestUnverifiedMs()
                && writtenMs <= last.getNewestUnverifiedMs()
                && object.storageClass() != ObjectStorageClass.STANDARD;
    }

    /** Entries that have changed since the base do not count, because a round sends them anyway. */
    private Verdict judge(
            Entry entry, @Nullable S3Object object, ReplicationState state, BucketScan scan, BucketReader bucket)
            throws IOException {
        Predicate<Entry> isSent =
                each -> KeyTransfer.changedAt(each) <= state.getBase().getVersion();
        if (!isSent.test(entry) || !MirroredObjects.canStore(entry)) {
            return Verdict.FINE;
        }
        if (object != null && isTrusted(object, entry, state.getBucket(), scan, bucket)) {
            return wasUnverified(object, state.getBucket().getLast()) ? Verdict.UNVERIFIED : Verdict.FINE;
        }
        try (EntryReader reader = store.open(entry.getKey(), ChangedKeys.READ).orElse(null)) {
            if (reader == null || bucket.has(reader)) {
                return Verdict.FINE;
            }
        } catch (InvalidObjectStateException e) {
            if (object != null && hasSizeAndTime(object, entry) && !bucket.hasOtherMd5(object, entry)) {
                return Verdict.UNVERIFIED;
            }
        } catch (MoorageException e) {
            // The object cannot be verified. The round lists the file as damaged, and leaves the object alone.
            FileAttempts.checkIsAboutFile(e, store, entry.getKey(), ChangedKeys.READ);
        }
        return store.stat(entry.getKey(), ChangedKeys.READ).filter(isSent).isPresent()
                ? Verdict.DIFFERENT
                : Verdict.FINE;
    }

    /** An object that is older than its entry may be an earlier version that has become current again. Stores round times to seconds. */
    private static boolean hasSizeAndTime(S3Object object, Entry entry) {
        return object.lastModified() != null
                && Objects.equals(object.size(), entry.getSize())
                && object.lastModified().plusSeconds(1).toEpochMilli() > entry.getModifiedAtMs();
    }

    private boolean isTrusted(S3Object object, Entry entry, BucketState recorded, BucketScan scan, BucketReader bucket)
            throws IOException {
        if (!hasSizeAndTime(object, entry)) {
            return false;
        }
        long writtenMs = object.lastModified().toEpochMilli();
        if (recorded.hasLast()) {
            return writtenMs < recorded.getLast().getStoreTimeMs();
        }
        return (writtenMs < scan.getStoreTimeMs() - INTERVAL.toMillis()
                        || store.stat(entry.getKey(), ChangedKeys.READ)
                                        .map(Entry::getColdBytes)
                                        .orElse(0L)
                                > 0)
                && !bucket.hasOtherMd5(object, entry);
    }
}
