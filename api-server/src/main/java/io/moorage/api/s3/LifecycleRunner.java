package io.moorage.api.s3;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.BucketRegistry;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.lifecycle.LifecycleEvaluation;
import io.moorage.api.s3.lifecycle.LifecycleEvaluation.Expiry;
import io.moorage.api.s3.lifecycle.LifecycleEvaluation.Version;
import io.moorage.api.s3.multipart.MultipartUploads;
import io.moorage.api.s3.multipart.UploadLists;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListVersionsResponse;
import io.moorage.protocol.v1.Precondition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes what the lifecycle rules of buckets let expire, and changes storage classes by their transitions.
 *
 * <p>One thread scans all buckets 24 times a day (a configured shorter day has proportionally shorter pauses, at least
 * 0.5 s). In each bucket it aborts expired uploads and then goes through all versions, key by key, newest first.
 * Incomplete multipart uploads that no AbortIncompleteMultipartUpload rule covers are aborted after 30 days.
 *
 * <p>Every API server runs this without coordination. That is safe, because each deletion names the version that was
 * examined and fails if the key has changed since. Locked versions stay. Errors end the scan of the bucket until the
 * next round.
 */
final class LifecycleRunner implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LifecycleRunner.class);
    private static final int SCANS_PER_DAY = 24;
    private static final Duration MIN_PAUSE = Duration.ofMillis(500);
    private static final int DAYS_OF_UPLOADS_WITHOUT_RULE = 30;
    private static final int PAGE = 1000;
    /** Bounds memory. The oldest versions of a key with more are examined once newer ones are gone. */
    private static final int MAX_VERSIONS_PER_KEY = 10_000;

    private final BucketRegistry registry;
    private final Duration day;
    private final Duration pause;
    private final Counter removed;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("s3-lifecycle"));

    /** @param day length of a day for lifecycle rules */
    LifecycleRunner(BucketRegistry registry, Duration day, MeterRegistry metrics) {
        this.registry = registry;
        this.day = day;
        Duration interval = day.dividedBy(SCANS_PER_DAY);
        this.pause = interval.compareTo(MIN_PAUSE) < 0 ? MIN_PAUSE : interval;
        this.removed = metrics.counter("moorage.s3.lifecycle.removed");
    }

    /** Starts after a random delay of up to one pause, so that servers that start together scan at different times. */
    void start() {
        long jitter = ThreadLocalRandom.current().nextLong(pause.toMillis() + 1);
        timer.scheduleWithFixedDelay(this::scanAll, jitter, pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void scanAll() {
        try {
            for (Bucket bucket : registry.all()) {
                if (Thread.currentThread().isInterrupted()) {
                    return;
                }
                scan(bucket);
            }
        } catch (RuntimeException e) {
            LOG.debug("cannot list buckets; lifecycle rules are applied in the next round: {}", e.toString());
        }
    }

    private void scan(Bucket bucket) {
        try {
            new BucketScan(bucket, Instant.now()).run();
        } catch (MoorageException | S3Exception e) {
            LOG.debug(
                    "bucket {} is unavailable; its lifecycle rules are applied in the next round: {}",
                    bucket.name(),
                    e.getMessage());
        } catch (RuntimeException e) {
            LOG.warn("applying the lifecycle rules of bucket {} failed; retrying in the next round", bucket.name(), e);
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }

    /** Applies the rules to one bucket, once. */
    private final class BucketScan {
        private final Bucket bucket;
        private final Optional<LifecycleEvaluation> rules;
        private final Instant now;

        BucketScan(Bucket bucket, Instant now) {
            this.bucket = bucket;
            this.rules = bucket.lifecycle().map(configuration -> new LifecycleEvaluation(configuration, day));
            this.now = now;
        }

        void run() {
            abortUploads();
            rules.ifPresent(this::expireVersions);
        }

        private void abortUploads() {
            UploadLists.walk(bucket, "", "", "", "", upload -> {
                Instant expiry = rules.<Expiry>flatMap(
                                evaluation -> evaluation.abortion(upload.key(), upload.initiated()))
                        .map(Expiry::at)
                        .orElse(upload.initiated().plus(day.multipliedBy(DAYS_OF_UPLOADS_WITHOUT_RULE)));
                if (!now.isBefore(expiry)) {
                    MultipartUploads.abort(bucket, upload.key(), upload.id());
                    removed.increment();
                }
                return true;
            });
        }

        /** Collects the versions of each key, which are adjacent in the listing, and examines them together. */
        private void expireVersions(LifecycleEvaluation evaluation) {
            String keyMarker = "";
            long versionMarker = 0;
            List<EntryVersion> ofKey = new ArrayList<>();
            ListVersionsResponse page;
            do {
                VersionListing listing = new VersionListing("", "", keyMarker, versionMarker, PAGE);
                page = bucket.store().versions().listVersions(listing, CallOptions.DEFAULT);
                for (EntryVersion version : page.getVersionsList()) {
                    if (!ofKey.isEmpty()
                            && !ofKey.get(0)
                                    .getEntry()
                                    .getKey()
                                    .equals(version.getEntry().getKey())) {
                        expireKey(evaluation, ofKey);
                        ofKey.clear();
                    }
                    if (ofKey.size() < MAX_VERSIONS_PER_KEY) {
                        ofKey.add(version);
                    }
                }
                keyMarker = page.getNextKeyMarker();
                versionMarker = page.getNextVersionMarker();
            } while (page.getTruncated());
            if (!ofKey.isEmpty()) {
                expireKey(evaluation, ofKey);
            }
        }

        /** @param versions of one key, newest first */
        private void expireKey(LifecycleEvaluation evaluation, List<EntryVersion> versions) {
            int newerNoncurrent = 0;
            int left = versions.size();
            for (EntryVersion version : versions) {
                if (!version.getLatest()) {
                    if (evaluation.isNoncurrentExpired(forRules(version), newerNoncurrent, now)
                            && deleteVersion(version.getEntry())) {
                        left--;
                    } else {
                        newerNoncurrent++;
                        transition(evaluation, version);
                    }
                }
            }
            EntryVersion newest = versions.get(0);
            if (!newest.getLatest()) {
                return;
            }
            if (new StoredObject(newest.getEntry()).isDeleteMarker()) {
                if (left == 1 && evaluation.isMarkerExpired(forRules(newest), now)) {
                    deleteVersion(newest.getEntry());
                }
            } else if (evaluation.isExpired(forRules(newest), now)) {
                deleteCurrent(newest.getEntry());
            } else {
                transition(evaluation, newest);
            }
        }

        private void transition(LifecycleEvaluation evaluation, EntryVersion version) {
            Entry entry = version.getEntry();
            Optional<String> due = evaluation.transition(
                    forRules(version), version.getLatest(), new StoredObject(entry).storageClass(), now);
            if (due.isEmpty() || entry.getKind() != EntryKind.ENTRY_KIND_FILE) {
                return;
            }
            try {
                bucket.store()
                        .versions()
                        .setAttributes(
                                entry.getKey(),
                                VersionedStore.version(entry.getVersion()),
                                List.of(StoredObject.item(ColdPlaces.STORAGE_CLASS, due.get())),
                                List.of(),
                                Precondition.getDefaultInstance(),
                                CallOptions.DEFAULT);
            } catch (MoorageException e) {
                if (e.code() != ErrorCode.ERROR_CODE_NOT_FOUND) {
                    throw e;
                }
            }
        }

        private Version forRules(EntryVersion version) {
            return new StoredObject(version.getEntry())
                    .forLifecycle(version.getEntry().getKey());
        }

        /** Deletes like a client without a version id: a versioned bucket gets a delete marker. */
        private void deleteCurrent(Entry entry) {
            Precondition unchanged = Precondition.newBuilder()
                    .addVersionAnyOf(entry.getVersion())
                    .build();
            attempt(() -> {
                if (entry.getKey().endsWith("/")) {
                    bucket.store().versions().deleteDirectoryMarker(entry.getKey(), unchanged, CallOptions.DEFAULT);
                } else {
                    bucket.store().delete(entry.getKey(), unchanged, CallOptions.DEFAULT);
                }
            });
        }

        private boolean deleteVersion(Entry entry) {
            return attempt(() -> bucket.store()
                    .versions()
                    .deleteVersion(
                            entry.getKey(), VersionedStore.version(entry.getVersion()), false, CallOptions.DEFAULT));
        }

        /** @return false if the version is locked or was replaced in the meantime */
        private boolean attempt(Runnable deletion) {
            try {
                deletion.run();
                removed.increment();
                return true;
            } catch (MoorageException e) {
                if (e.code() == ErrorCode.ERROR_CODE_LOCKED || e.code() == ErrorCode.ERROR_CODE_PRECONDITION_FAILED) {
                    return false;
                }
                throw e;
            }
        }
    }
}
