package io.moorage.mover.lifecycle;

import io.moorage.admin.lifecycle.LifecycleEvaluation;
import io.moorage.admin.lifecycle.LifecycleEvaluation.Version;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.admin.lifecycle.UploadDirectory;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.lifecycle.ScanDeletions.Cause;
import io.moorage.mover.lifecycle.ScanDeletions.Kind;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ListVersionsResponse;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.SiteRole;
import io.moorage.protocol.v1.Volume;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One pass over a volume, page by page: first its incomplete uploads and restores, then the versions of its keys, newest first. Not thread-safe.
 *
 * <p>Each deletion names the version that was examined, and fails if the key has changed since. Locked versions stay.
 */
@NullMarked
final class LifecycleScan {
    /** Appended to a prefix, it sorts after every key with that prefix. */
    private static final String LAST = Character.toString(Character.MAX_CODE_POINT);

    private static final Cause UPLOAD_WITHOUT_RULE = new Cause(
            Kind.UPLOAD, "uploads expire after " + LifecycleEvaluation.DAYS_OF_UPLOADS_WITHOUT_RULE + " days");

    /** What the versions of a key that were examined so far mean for its older ones, which may be on the next page. */
    private static final class OpenKey {
        final String key;

        /** The newest version, if it is a delete marker. It can expire only when no other version is left. */
        @Nullable
        Entry marker;

        /** Versions other than that marker that stay. */
        int kept;

        int keptNoncurrent;

        OpenKey(String key) {
            this.key = key;
        }
    }

    private final VolumeStore store;
    private final boolean listsVersions;
    private final int pageSize;
    private final ScanDeletions deletions;

    /** A standby applies the rules only to its noncurrent versions. Its current entries follow those of the primary. */
    private boolean isStandby;

    private boolean listsUploads = true;
    private String uploadsAfter = "";
    private String keyMarker = "";
    private long versionMarker;
    private String finishedKey = "";
    private @Nullable OpenKey open;

    /** The last refusal of a deletion for an exclusive mount; "" if there was none. */
    private String mountRefusal = "";

    /** @param listsVersions false if only uploads can expire */
    LifecycleScan(VolumeStore store, boolean listsVersions, int pageSize, ScanDeletions deletions) {
        this.store = store;
        this.listsVersions = listsVersions;
        this.pageSize = pageSize;
        this.deletions = deletions;
    }

    /** Applies the rules to the next page, and returns whether another follows. Call {@link #rewindKey} after a failure. */
    boolean advance(LifecycleEvaluation rules, Instant now) {
        deletions.flushIfDue(now);
        Volume volume = store.replication().read();
        if (volume.getSpec().getImportFence() != 0) {
            return false;
        }
        isStandby = volume.getReplication().getRole() == SiteRole.SITE_ROLE_STANDBY;
        if (isStandby) {
            return listsVersions && expireVersions(rules, now);
        }
        if (listsUploads) {
            listsUploads = abortUploads(rules, now);
            if (!listsUploads) {
                AbandonedRestores.deleteParts(store, now);
            }
            return listsUploads || listsVersions;
        }
        return expireVersions(rules, now);
    }

    /** Logs the remaining deletions. Call it whenever the scan ends or pauses. */
    void flushLog() {
        deletions.flush();
    }

    String mountRefusal() {
        return mountRefusal;
    }

    /** Continues with the newest version of the unfinished key. Its count of versions is wrong after a failure, and stale after a pause. */
    void rewindKey() {
        open = null;
        keyMarker = finishedKey;
        versionMarker = 0;
    }

    private boolean abortUploads(LifecycleEvaluation rules, Instant now) {
        ListResponse page = store.hidden().list(UploadDirectory.ROOT, "", uploadsAfter, pageSize, CallOptions.DEFAULT);
        List<UploadDirectory> uploads = page.getEntriesList().stream()
                .flatMap(entry -> UploadDirectory.containing(entry.getKey()).stream())
                .distinct()
                .toList();
        for (UploadDirectory upload : uploads) {
            if (rules.isUploadExpired(upload.key(), upload.initiated(), now)) {
                upload.delete(store, CallOptions.DEFAULT);
                Cause cause = rules.abortion(upload.key(), upload.initiated())
                        .map(expiry -> Cause.byRule(Kind.UPLOAD, expiry.ruleId()))
                        .orElse(UPLOAD_WITHOUT_RULE);
                deletions.add(cause, upload.key());
            }
        }
        // Skips the remaining parts of the last upload.
        String next = page.getNextStartAfter();
        uploadsAfter = UploadDirectory.containing(next)
                .filter(uploads::contains)
                .map(last -> last.path() + LAST)
                .orElse(next);
        return page.getTruncated();
    }

    private boolean expireVersions(LifecycleEvaluation rules, Instant now) {
        VersionListing listing = new VersionListing("", "", keyMarker, versionMarker, pageSize);
        ListVersionsResponse page = store.versions().listVersions(listing, CallOptions.DEFAULT);
        for (EntryVersion version : page.getVersionsList()) {
            String key = version.getEntry().getKey();
            if (open == null || !open.key.equals(key)) {
                finishKey(rules, now);
                open = new OpenKey(key);
            }
            examine(open, version, rules, now);
        }
        keyMarker = page.getNextKeyMarker();
        versionMarker = page.getNextVersionMarker();
        if (!page.getTruncated()) {
            finishKey(rules, now);
        }
        return page.getTruncated();
    }

    private void examine(OpenKey key, EntryVersion listed, LifecycleEvaluation rules, Instant now) {
        Entry entry = listed.getEntry();
        Version version = Version.of(key.key, entry);
        // A restore that has ended early leaves keys without a latest version. If no later version stays,
        // deleting this marker would make the file below it current.
        boolean hasBecomeLatest = key.marker == null && key.kept == 0 && ObjectRecords.isDeleteMarker(entry);
        if (!listed.getLatest() && !hasBecomeLatest) {
            Optional<String> rule = rules.noncurrentExpiredBy(version, key.keptNoncurrent, now);
            if (rule.isEmpty() || !deleteVersion(entry, Cause.byRule(Kind.NONCURRENT_VERSION, rule.get()))) {
                key.kept++;
                rules.transition(version, false, key.keptNoncurrent++, ObjectRecords.storageClass(entry), now)
                        .ifPresent(due -> setClass(entry, due));
            }
        } else if (ObjectRecords.isDeleteMarker(entry)) {
            key.marker = entry;
        } else if (isStandby) {
            key.kept++;
        } else {
            key.kept++;
            Optional<String> rule = rules.expiredBy(version, now);
            if (rule.isPresent()) {
                deleteCurrent(entry, Cause.byRule(Kind.FILE, rule.get()));
            } else {
                rules.transition(version, true, 0, ObjectRecords.storageClass(entry), now)
                        .ifPresent(due -> setClass(entry, due));
            }
        }
    }

    private void finishKey(LifecycleEvaluation rules, Instant now) {
        if (open == null) {
            return;
        }
        Entry marker = open.marker;
        if (marker != null && open.kept == 0) {
            rules.markerExpiredBy(Version.of(open.key, marker), now)
                    .ifPresent(rule -> deleteVersion(marker, Cause.byRule(Kind.DELETE_MARKER, rule)));
        }
        finishedKey = open.key;
        open = null;
    }

    private void setClass(Entry entry, String storageClass) {
        if (entry.getKind() != EntryKind.ENTRY_KIND_FILE) {
            return;
        }
        MetadataItem attribute = MetadataItem.newBuilder()
                .setName(ColdPlaces.STORAGE_CLASS)
                .setValue(storageClass)
                .build();
        try {
            store.versions()
                    .setAttributes(
                            entry.getKey(),
                            VersionedStore.version(entry.getVersion()),
                            List.of(attribute),
                            List.of(),
                            Precondition.getDefaultInstance(),
                            CallOptions.DEFAULT);
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_NOT_FOUND) {
                throw e;
            }
        }
    }

    /** Deletes like a client without a version id: a versioned volume gets a delete marker. */
    private void deleteCurrent(Entry entry, Cause cause) {
        Precondition unchanged =
                Precondition.newBuilder().addVersionAnyOf(entry.getVersion()).build();
        attempt(entry.getKey(), cause, () -> {
            if (entry.getKey().endsWith("/")) {
                store.versions().deleteDirectoryMarker(entry.getKey(), unchanged, CallOptions.DEFAULT);
            } else {
                store.delete(entry.getKey(), unchanged, CallOptions.DEFAULT);
            }
        });
    }

    private boolean deleteVersion(Entry entry, Cause cause) {
        return attempt(
                entry.getKey(),
                cause,
                () -> store.versions()
                        .deleteVersion(
                                entry.getKey(),
                                VersionedStore.version(entry.getVersion()),
                                false,
                                CallOptions.DEFAULT));
    }

    /** Returns false if the version is locked or mounted exclusively, or was replaced in the meantime. */
    private boolean attempt(String key, Cause cause, Runnable deletion) {
        try {
            deletion.run();
            deletions.add(cause, key);
            return true;
        } catch (MoorageException e) {
            if (e.code() == ErrorCode.ERROR_CODE_MOUNTED_EXCLUSIVELY) {
                mountRefusal = Reasons.of(e);
                return false;
            }
            if (e.code() == ErrorCode.ERROR_CODE_LOCKED || e.code() == ErrorCode.ERROR_CODE_PRECONDITION_FAILED) {
                return false;
            }
            if (e.mayHaveTakenEffect()) {
                deletions.addUnknown(cause, key);
            }
            throw e;
        }
    }
}
