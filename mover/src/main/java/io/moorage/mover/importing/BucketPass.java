package io.moorage.mover.importing;

import com.google.common.base.Utf8;
import io.moorage.admin.lifecycle.LifecycleEvaluation;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.importing.SourceListing.ListingPosition;
import io.moorage.mover.importing.SourceListing.SourcePage;
import io.moorage.mover.importing.UnlistedVersions.Unlisted;
import io.moorage.objectstore.S3Source;
import io.moorage.protocol.SnapshotNames;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ImportBucket;
import io.moorage.protocol.v1.ImportPass;
import io.moorage.protocol.v1.ImportStep;
import io.moorage.protocol.v1.ImportWork;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One pass over a bucket, or over a prefix of it that is renamed. Each step handles one page, and can be repeated after a failure. Not
 * thread-safe.
 *
 * <p>It walks the source's listing and the volume's side by side, and compares what they say. No clock decides whether a key has changed.
 * A version is deleted only after the whole listing has succeeded, and if the source then denies that it has this version.
 */
@NullMarked
final class BucketPass {
    private static final int DELETIONS_PER_STEP = 1000;

    /**
     * What the keys of one step share.
     *
     * @param isThorough whether tags, locks and headers are compared even if that takes a request for each version
     * @param isFinishing whether the applications have stopped, so that a listed version must be readable
     */
    record PassContext(
            ImportBucket bucket,
            SourceObjects objects,
            Pace pace,
            boolean isThorough,
            boolean isFinishing,
            long nowMs) {
        String idOf(String kind, String key) {
            return kind + ":" + bucket.getName() + "/" + key;
        }
    }

    /** The volume that a pass fills. */
    record PassTarget(VolumeStore store, VersionWriter writer) {}

    private final ImportWork work;
    private final ImportBucket bucket;
    private final SourceListing listing;
    private final String targetPrefix;
    private final @Nullable PassTarget target;
    private final boolean isThorough;
    private final LifecycleEvaluation rules;
    private final UnlistedVersions unlisted = new UnlistedVersions();
    private final BiConsumer<Object, Boolean> pages = S3Source.pageCounter();

    /** Null when the listing has ended. */
    private @Nullable ListingPosition position = ListingPosition.START;

    /** The greatest key of the volume that the finished steps have passed. */
    private String passed = "";

    private long listedVersions;
    private boolean hasCheckedRights;
    private boolean mayDelete;
    private @Nullable Future<SourcePage> nextPage;
    private @Nullable StoredKeys stored;

    /** Null unless this check is still to be done. */
    private @Nullable CurrentKeysCheck currentKeys;

    /**
     * @param prefix one of the bucket's renamed prefixes, or "" for all its other keys
     * @param target null for a plan
     */
    BucketPass(ImportWork work, ImportBucket bucket, String prefix, @Nullable PassTarget target, boolean isThorough) {
        this.work = work;
        this.bucket = bucket;
        this.listing = new SourceListing(bucket, prefix, work.getMinio());
        this.targetPrefix = bucket.getRenamedPrefixesOrDefault(prefix, "");
        this.target = target;
        this.isThorough = isThorough;
        this.rules = new LifecycleEvaluation(bucket.getLifecycleList(), Duration.ofDays(1));
        if (target != null && isThorough && bucket.getVersioned() && !work.getMinio()) {
            currentKeys = new CurrentKeysCheck(listing, target.store, this::storableKey);
        }
    }

    private Optional<String> storableKey(String sourceKey) {
        return Optional.of(targetPrefix + sourceKey.substring(listing.prefix().length()))
                .filter(key -> !isLeftToOtherPass(
                                sourceKey, bucket.getRenamedPrefixesMap().keySet())
                        && findObstacle(key, List.of()).isEmpty());
    }

    String bucketName() {
        return bucket.getName();
    }

    /** Returns whether more steps follow. */
    boolean step(S3Source source, ImportThreads threads, Pace pace, Instant now, PassTally total)
            throws IOException, InterruptedException {
        PassContext context = new PassContext(
                bucket,
                new SourceObjects(source, bucket),
                pace,
                isThorough,
                work.getStep() == ImportStep.IMPORT_STEP_FINISH,
                now.toEpochMilli());
        PassTally tally = total.newPart();
        boolean hasMore = true;
        try {
            if (position != null) {
                comparePage(source, position, context, threads, tally);
            } else if (currentKeys != null) {
                currentKeys = currentKeys.step(source, context, threads, tally) ? currentKeys : null;
            } else {
                hasMore = target != null && deleteSome(target, context, threads, tally);
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            nextPage = null;
            stored = null;
            throw e;
        }
        total.addAll(tally.result());
        return hasMore;
    }

    private void comparePage(
            S3Source source, ListingPosition from, PassContext context, ImportThreads threads, PassTally tally)
            throws IOException, InterruptedException {
        SourcePage page = nextPage == null ? listing.fetch(source, from) : ImportThreads.await(nextPage);
        nextPage = page.next()
                .map(next -> threads.submit(() -> listing.fetch(source, next)))
                .orElse(null);
        checkRights(page, context);
        if (stored == null && target != null) {
            stored = new StoredKeys(target.store, targetPrefix, passed);
        }
        String greatest = passed;
        List<Future<?>> tasks = new ArrayList<>();
        for (List<SourceVersion> versions : page.keys()) {
            String sourceKey = versions.getFirst().key();
            if (isLeftToOtherPass(sourceKey, bucket.getRenamedPrefixesMap().keySet())) {
                continue;
            }
            tally.countKey(versions);
            String key = targetPrefix + sourceKey.substring(listing.prefix().length());
            Optional<String> obstacle = findObstacle(key, versions);
            if (obstacle.isPresent()) {
                tally.add(context.idOf("object", sourceKey), obstacle.get());
                continue;
            }
            boolean isInOrder = StoreLimits.KEY_ORDER.compare(key, greatest) > 0;
            greatest = isInOrder ? key : greatest;
            List<Entry> entries = entriesOf(key, isInOrder);
            countExpiring(key, versions, entries, context, tally);
            KeyCopy copy = new KeyCopy(context, key, versions, entries, tally);
            unlisted.put(key, copy.unlisted());
            PassTarget into = target;
            if (into == null) {
                tasks.add(threads.run(copy::inspect));
            } else if (!copy.isEqual()) {
                tasks.add(threads.run(() -> copy.run(into.writer)));
            }
        }
        if (page.next().isEmpty()) {
            passOver(Optional.empty());
        }
        ImportThreads.awaitAll(tasks);
        endPage(page, tally.result(), context);
        passed = greatest;
    }

    private void endPage(SourcePage page, ImportPass found, PassContext context) throws IOException {
        if (found.getFailures() > 0) {
            // If the whole source is down, the page is repeated.
            context.objects().checkBucketExists();
        }
        try {
            page.next()
                    .ifPresent(next -> pages.accept(next.landmark(), page.keys().isEmpty()));
        } catch (IllegalStateException e) {
            throw new IOException("the listing of bucket " + bucket.getName() + " does not end: " + e.getMessage(), e);
        }
        listedVersions += found.getVersions();
        position = page.next().orElse(null);
    }

    private void checkRights(SourcePage page, PassContext context) throws IOException {
        Optional<SourceVersion> sample = page.keys().stream()
                .flatMap(List::stream)
                .filter(version -> !version.isMarker())
                .findFirst();
        if (!hasCheckedRights && sample.isPresent()) {
            context.objects().checkRights(sample.get());
            hasCheckedRights = true;
        }
    }

    private boolean isLeftToOtherPass(String key, Iterable<String> renamedPrefixes) {
        if (listing.prefix().isEmpty()) {
            for (String prefix : renamedPrefixes) {
                if (key.startsWith(prefix)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns why a key cannot be stored, as far as the listing tells. */
    private Optional<String> findObstacle(String key, List<SourceVersion> versions) {
        if (key.startsWith(SnapshotNames.DIRECTORY)) {
            return Optional.of("keys below " + SnapshotNames.DIRECTORY + " are reserved for snapshots; rename "
                    + bucket.getName() + "/" + SnapshotNames.DIRECTORY);
        }
        if (isLeftToOtherPass(key, bucket.getRenamedPrefixesMap().values())) {
            return Optional.of("the key has a prefix to which other keys are renamed; choose another one for those");
        }
        if (key.isEmpty()
                || key.contains("\0")
                || key.startsWith("\1")
                || !ObjectRecords.objectKey(key).equals(key)) {
            return Optional.of("the key has the character U+0000, or U+0001 where that is reserved");
        }
        if (Utf8.encodedLength(key) >= StoreLimits.MAX_KEY_BYTES) {
            return Optional.of("the key has " + StoreLimits.MAX_KEY_BYTES + " bytes or more");
        }
        if (versions.size() > ListingPages.MAX_VERSIONS) {
            return Optional.of(
                    "the key has more than " + ListingPages.MAX_VERSIONS + " versions; delete old ones at the source");
        }
        return versions.stream()
                .filter(version -> !version.isNull() && !VersionIds.isValid(version.id()))
                .findFirst()
                .map(version -> "the version id '" + version.id() + "' cannot be kept");
    }

    /** Some stores list a directory's keys together, and so not in the order of their bytes. */
    private List<Entry> entriesOf(String key, boolean isInOrder) {
        if (target == null || stored == null) {
            return List.of();
        }
        if (isInOrder) {
            passOver(Optional.of(key));
            return stored.take(key);
        }
        List<Entry> entries = StoredKeys.find(target.store, key);
        unlisted.found(key, entries.size());
        return entries;
    }

    /** Notes the volume's keys before one, or all that are left, as unlisted. */
    private void passOver(Optional<String> end) {
        for (StoredKeys keys = stored; keys != null && keys.peek().isPresent(); ) {
            String key = keys.peek().orElseThrow();
            if (end.isPresent() && StoreLimits.KEY_ORDER.compare(key, end.get()) >= 0) {
                return;
            }
            List<Entry> entries = keys.take(key);
            if (!isLeftToOtherPass(key, bucket.getRenamedPrefixesMap().values())) {
                unlisted.put(key, entries);
            }
        }
    }

    /** Where the listing has no tags, those of the copy count. */
    private void countExpiring(
            String key, List<SourceVersion> versions, List<Entry> entries, PassContext context, PassTally tally) {
        if (bucket.getLifecycleCount() > 0) {
            Map<String, Map<String, String>> storedTags = new HashMap<>();
            entries.forEach(entry -> storedTags.put(VersionIds.of(entry), ObjectRecords.tags(entry)));
            tally.countExpiring(
                    key,
                    versions,
                    version -> version.details()
                            .map(SourceVersion.ListedDetails::tags)
                            .orElseGet(() -> storedTags.getOrDefault(version.id(), Map.of())),
                    rules,
                    Instant.ofEpochMilli(context.nowMs()));
        }
    }

    /** Returns whether more are left. */
    private boolean deleteSome(PassTarget from, PassContext context, ImportThreads threads, PassTally tally)
            throws IOException, InterruptedException {
        if (!mayDelete && !work.getAllowsMassDeletion() && unlisted.isMassDeletion(listedVersions, context.nowMs())) {
            tally.add(
                    "deletion:" + bucket.getName(),
                    "the source now lists only " + listedVersions + " versions, and lacks " + unlisted.count()
                            + " that were copied; check that it has not lost them, and then allow the mass deletion");
            return false;
        }
        mayDelete = true;
        List<Map.Entry<String, List<Unlisted>>> keys = unlisted.first(DELETIONS_PER_STEP);
        if (keys.isEmpty()) {
            if (unlisted.hasForgotten()) {
                tally.markUnfinished();
            }
            return false;
        }
        context.objects().checkBucketExists();
        ImportThreads.awaitAll(keys.stream()
                .<Future<?>>map(
                        key -> threads.run(() -> delete(from.writer, key.getKey(), key.getValue(), context, tally)))
                .toList());
        keys.forEach(key -> unlisted.put(key.getKey(), List.of()));
        return true;
    }

    private void delete(VersionWriter writer, String key, List<Unlisted> versions, PassContext context, PassTally tally)
            throws IOException {
        String sourceKey = listing.prefix() + key.substring(targetPrefix.length());
        // After a new rename, the volume may have keys under the former prefix.
        boolean isRenamed =
                isLeftToOtherPass(sourceKey, bucket.getRenamedPrefixesMap().keySet());
        for (Unlisted version : versions) {
            if (!isRenamed && context.objects().exists(sourceKey, version.id())) {
                tally.add(
                        context.idOf(PassTally.UNREADABLE, sourceKey),
                        "the source has the object, but its listing lacks it and may lack others; skipping keeps the copy as it is");
                return;
            }
            try {
                writer.remove(version.key(), version.id(), version.isHeld());
                tally.countChange(true);
            } catch (MoorageException e) {
                if (e.code() != ErrorCode.ERROR_CODE_LOCKED) {
                    throw e;
                }
                tally.add(
                        context.idOf("object", sourceKey),
                        "the source has lost a version whose copy cannot be deleted: " + e.getMessage());
            }
        }
    }
}
