package io.moorage.node.store.entries;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.versions.NoncurrentVersions;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.VersioningState;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Adds up what one command does to the quota of entries, before its first change. That quota counts every record that a user can make a
 * volume keep: current entries, the directories that a write creates above them, noncurrent versions and delete markers. From store
 * format 16 on, it also counts the files that mounts hold open without a name.
 *
 * <p>Unfinished uploads have an allowance of their own, so that one can replace a file of a full volume.
 *
 * <p>Deleting a key that exists always fits, although it may leave a marker. Before store format 15 this class allows everything, and
 * {@link VolumeState#checkQuota} counts only the entries that a command names.
 */
@NullMarked
public final class EntryQuota {
    /** Bounds the time for which counting uploads occupies the apply thread. */
    private static final int MAX_COUNTED_UPLOADS = 10_000;

    private static final int SMALL_PART_BYTES = 1 << 20;

    /** Leaves room for the other hidden entries, such as open files without a name. */
    private static final int SPARE_PARTS = 20;

    private final EntryContext context;
    private final NoncurrentVersions noncurrent;
    private final KeptIds keptIds;
    private final VolumeState volume;
    private final boolean applies;

    /** Those that are counted already. Only looked up. */
    private final Set<String> newDirectories = new HashSet<>();

    private long more;

    EntryQuota(EntryContext context, NoncurrentVersions noncurrent, KeptIds keptIds, VolumeState volume) {
        this.keptIds = keptIds;
        this.context = context;
        this.noncurrent = noncurrent;
        this.volume = volume;
        this.applies = context.format() >= StoreFormat.RULES && volume.spec.getQuotaEntries() > 0;
    }

    /** Counts a new current entry for a key, and the directories that it needs. */
    public EntryQuota write(byte[] key, @Nullable Entry old) {
        if (applies && !Keys.isHidden(key)) {
            String name = Keys.text(key);
            boolean isCounted = old == null && TreePaths.isDirectory(name) && !newDirectories.add(name);
            more += retired(key, old) + (isCounted ? 0 : 1);
            parentsOf(name);
        }
        return this;
    }

    /** Counts the directories above a key that do not exist. */
    public EntryQuota parentsOf(String key) {
        if (applies && volume.tree != null && !key.isEmpty()) {
            String parent = TreePaths.parent(key);
            while (!parent.isEmpty()
                    && context.currentEntry(volume.id, Keys.utf8(parent)) == null
                    && newDirectories.add(parent)) {
                more++;
                parent = TreePaths.parent(parent);
            }
        }
        return this;
    }

    /** Counts the deletion of a key. */
    public EntryQuota delete(byte[] key, @Nullable Entry old) {
        if (applies && !Keys.isHidden(key)) {
            int change = retired(key, old) + (isVersioned() ? 1 : 0);
            more += old == null ? change : Math.min(0, change);
        }
        return this;
    }

    /** Counts the move of a file, or of a directory with so many entries. */
    public EntryQuota move(int entries, String to) {
        // With versioning, each source stays as a version below a delete marker.
        return parentsOf(to).add(isVersioned() ? 2L * entries : 0);
    }

    /** Counts the keys that a restore adds, changes and removes. */
    public EntryQuota restore(long added, long changed, long removed) {
        return add(isVersioned() ? added + changed + removed : added - removed);
    }

    public EntryQuota add(long entries) {
        more += entries;
        return this;
    }

    /** Refuses with QUOTA_EXCEEDED. A command that adds nothing is allowed even if the volume is over its quota. */
    public void check() {

        if (!fits()) {
            throw Refusal.because(
                    context.leases().unnamedFiles(context, volume) > 0
                            ? RefusalReason.REFUSAL_REASON_ENTRY_QUOTA_WITH_UNNAMED
                            : RefusalReason.REFUSAL_REASON_ENTRY_QUOTA,
                    volume.spec.getName(),
                    held(),
                    volume.spec.getQuotaEntries(),
                    more);
        }
    }

    public boolean fits() {
        return !applies || more <= Math.max(0, volume.spec.getQuotaEntries() - held());
    }

    private long held() {
        return volume.entries + volume.noncurrentVersions + context.leases().unnamedFiles(context, volume);
    }

    private boolean isVersioned() {
        return volume.spec.getVersioning() != VersioningState.VERSIONING_STATE_UNVERSIONED;
    }

    /** Returns 0, or minus the number of records that go when the current entry of a key is replaced. */
    private int retired(byte[] key, @Nullable Entry old) {
        VersioningState state = keptIds.versioning(volume, key);
        boolean dropsNullVersion =
                state == VersioningState.VERSIONING_STATE_SUSPENDED && noncurrent.nullVersion(volume, key) != null;
        return (old == null || VersionRecords.keeps(state, old) ? 0 : -1) + (dropsNullVersion ? -1 : 0);
    }

    /**
     * Checks a new record of an upload, which is a hidden directory with a record and its parts. Only the last part of an upload that can be
     * completed is small, and the quota of bytes limits the others.
     */
    void checkUpload(byte[] key, long size) {
        if (!applies || !Keys.isHidden(key) || !Keys.text(key).startsWith(StoreLimits.UPLOADS)) {
            return;
        }
        long quota = volume.spec.getQuotaEntries();
        if (Keys.text(key).endsWith("/" + StoreLimits.UPLOAD_RECORD)) {
            if (volume.hiddenEntries >= quota && countUploads() >= quota) {
                throw tooMany("unfinished uploads");
            }
        } else if (size < SMALL_PART_BYTES
                && (volume.hiddenEntries - SPARE_PARTS - volume.logicalBytes / SMALL_PART_BYTES) / 2 >= quota) {
            throw tooMany("small parts of unfinished uploads");
        }
    }

    private Refusal tooMany(String what) {
        return Refusal.of(
                ErrorCode.ERROR_CODE_QUOTA_EXCEEDED,
                "volume '" + volume.spec.getName() + "' has too many " + what + " for its quota of "
                        + volume.spec.getQuotaEntries()
                        + " entries: complete or abort uploads, or raise quota.entries");
    }

    /** Returns the number of unfinished uploads, or a greater one if they are very many. */
    private long countUploads() {
        byte[] from = Keys.entry(volume.id, Keys.utf8(StoreLimits.UPLOADS));
        try (Cursor cursor = context.transaction().range(Family.HEAD, from, Keys.after(from))) {
            int count = 0;
            for (; cursor.valid() && count < MAX_COUNTED_UPLOADS; count++) {
                String key = Keys.keyOfEntry(cursor.key());
                cursor.seek(Keys.after(Keys.entry(volume.id, Keys.utf8(key.substring(0, key.lastIndexOf('/') + 1)))));
            }
            return cursor.valid() ? volume.hiddenEntries : count;
        }
    }
}
