package io.moorage.node.store.entries;

import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.versions.NoncurrentVersions;
import io.moorage.node.store.versions.ObjectLocks;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Original;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.VersioningState;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides which id a new version gets. No two versions of a key have the same id.
 *
 * <ul>
 *   <li>An ordinary version has its log position as its id. If a kept id of the key is that number already, it gets a suffix.
 *   <li>A copy brings the id of its {@link Original}, which holds only for the key that the command names. An id that is taken is refused.
 *   <li>A <em>follower</em> is a volume that replication makes equal to the other site. It refuses no id, because that would stop the
 *       replication. The version that has had the id is dropped if the new one {@linkplain #supersedes supersedes} it. Otherwise it
 *       stays, with a suffixed id.
 * </ul>
 */
@NullMarked
public final class KeptIds {
    private static final byte[] NO_KEY = {};

    private final CommandContext context;
    private final NoncurrentVersions noncurrent;

    /** The key whose next version keeps the id of {@link #original}; empty if there is none. */
    private byte[] target = NO_KEY;

    private Original original = Original.getDefaultInstance();

    KeptIds(CommandContext context, NoncurrentVersions noncurrent) {
        this.context = context;
        this.noncurrent = noncurrent;
    }

    public void beginCommand(Command command) {
        forget();
        switch (command.getOperationCase()) {
            case PUT -> expect(command.getPut().getKey(), command.getPut().getPrecondition());
            case COMPOSE ->
                expect(command.getCompose().getKey(), command.getCompose().getPrecondition());
            case MAKE_DIRECTORY ->
                expect(
                        command.getMakeDirectory().getKey(),
                        command.getMakeDirectory().getPrecondition());
            case DELETE ->
                expect(command.getDelete().getKey(), command.getDelete().getPrecondition());
            case COPY -> expect(command.getCopy());
            case COPY_AS_OF -> expect(command.getCopyAsOf().getCopy());
            default -> {}
        }
    }

    private void expect(Copy copy) {
        expect(copy.getTo(), copy.getTarget());
    }

    private void expect(String key, Precondition precondition) {
        if (!precondition.getOriginal().getVersionId().isEmpty()) {
            expect(Keys.utf8(key), precondition.getOriginal());
        }
    }

    private void expect(byte[] key, Original next) {
        if (context.format() >= StoreFormat.KEPT_IDS) {
            target = key;
            original = next;
        }
    }

    /** Gives the next version of a key the id of an earlier one, if the volume is a follower that rolls back. */
    public void expectRollback(VolumeState volume, byte[] key, Entry earlier) {
        if (isFollower(volume)) {
            expect(
                    key,
                    Original.newBuilder().setVersionId(VersionIds.of(earlier)).build());
        }
    }

    /** Ends the claim of the present command, once its version is written. */
    void forget() {
        target = NO_KEY;
    }

    private static boolean isFollower(VolumeState volume) {
        return volume.replication.getFence() != 0;
    }

    /** Refuses the present command with INVALID_ARGUMENT or ALREADY_EXISTS if the volume cannot keep its id. */
    public void check(VolumeState volume) {
        if (target.length == 0) {
            return;
        }
        String id = original.getVersionId();
        if (!VersionIds.isValid(id)) {
            throw Refusal.invalid("original.version_id is " + KeyRules.show(id)
                    + "; it must be 'null', a number, or 16 to 1024 letters, digits and characters of ._~+/=:-");
        }
        if (id.equals(VersionIds.NULL) || isFollower(volume)) {
            return;
        }
        String name = KeyRules.show(Keys.text(target));
        if (volume.versioning(target, context.format()) == VersioningState.VERSIONING_STATE_UNVERSIONED) {
            throw Refusal.invalid(name + " cannot keep the version id " + id + ", because volume '"
                    + volume.spec.getName() + "' has no versioning; enable it first");
        }
        if (noncurrent.select(volume, target, context.currentEntry(volume.id, target), VersionIds.selector(id))
                != null) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_ALREADY_EXISTS, name + " has a version with the id " + id + " already");
        }
    }

    /** Returns the id that the next version of a key keeps; "" if the volume's versioning decides. */
    String of(VolumeState volume, byte[] key) {
        return Arrays.equals(key, target)
                        && volume.versioning(key, context.format()) != VersioningState.VERSIONING_STATE_UNVERSIONED
                ? original.getVersionId()
                : "";
    }

    /** Whether the next version of a key is one that an import or a restore must not go without. */
    public boolean isRequired(VolumeState volume, byte[] key) {
        return !isFollower(volume) && !of(volume, key).isEmpty();
    }

    /** Returns the state of versioning by which the next write of a key keeps or replaces the other versions. */
    VersioningState versioning(VolumeState volume, byte[] key) {
        VersioningState own = volume.versioning(key, context.format());
        String id = of(volume, key);
        if (id.isEmpty()) {
            return own;
        }
        if (!id.equals(VersionIds.NULL)) {
            return VersioningState.VERSIONING_STATE_ENABLED;
        }
        // A follower with versioning keeps what the other site overwrites, also if that site has none.
        return isFollower(volume) ? own : VersioningState.VERSIONING_STATE_SUSPENDED;
    }

    /**
     * Returns the time at which the next write of a key replaces its current version. A follower also gets versions that are older than
     * the current one, and their times would make lifecycle rules delete that at once.
     */
    long replacedAtMs(VolumeState volume, byte[] key) {
        return isRequired(volume, key) && original.getModifiedAtMs() > 0
                ? original.getModifiedAtMs()
                : context.timeMs();
    }

    /** Returns the time since which the next version of a key is noncurrent; 0 if it becomes the current one. */
    long noncurrentSinceMs(VolumeState volume, byte[] key) {
        return isRequired(volume, key) ? original.getReplacedAtMs() : 0;
    }

    /** Gives the next delete marker of a key the times of its original, if it has one. */
    Entry withOriginalTimes(VolumeState volume, byte[] key, Entry marker) {
        Entry.Builder timed = marker.toBuilder();
        if (!of(volume, key).isEmpty()) {
            Originals.copyTimes(original, timed);
        }
        return timed.build();
    }

    /** Returns the id for an ordinary new version, once the key has no current one; "" stands for its position. */
    String unusedId(VolumeState volume, byte[] key, long position) {
        return position <= volume.greatestKeptId && holder(volume, key, Long.toString(position)) != null
                ? suffixedId(volume, key, position, "")
                : "";
    }

    /** Returns an id that no noncurrent version of a key has, and that is not the reserved one. */
    String suffixedId(VolumeState volume, byte[] key, long position, String reserved) {
        for (int suffix = 1; ; suffix++) {
            String id = position + "-" + suffix;
            if (!id.equals(reserved) && holder(volume, key, id) == null) {
                return id;
            }
        }
    }

    /** Returns the noncurrent version that must give up an id, which happens only in a follower. */
    @Nullable
    Entry displaced(VolumeState volume, byte[] key, String id) {
        return isFollower(volume) ? holder(volume, key, id) : null;
    }

    private @Nullable Entry holder(VolumeState volume, byte[] key, String id) {
        return noncurrent.select(volume, key, null, VersionIds.selector(id));
    }

    /**
     * Whether an entry is a former one that has arrived again, with other tags at most, or with a lock that is no weaker. The other site
     * must not be able to destroy a version here, and the digests are only its word. So only equal extents prove equal bytes.
     */
    boolean supersedes(Entry next, Entry former) {
        return next.getKind() == former.getKind()
                && next.getModifiedAtMs() == former.getModifiedAtMs()
                && next.getExtentsList().equals(former.getExtentsList())
                && next.getDigestsList().equals(former.getDigestsList())
                && next.getContentType().equals(former.getContentType())
                && next.getMetadataList().equals(former.getMetadataList())
                && attributesOfBytes(next).equals(attributesOfBytes(former))
                && ObjectLocks.covers(next.getLock(), former.getLock(), context.timeMs());
    }

    /** Returns the attributes that a reader needs to decrypt and verify the bytes. */
    private static List<MetadataItem> attributesOfBytes(Entry entry) {
        return entry.getAttributesList().stream()
                .filter(item -> item.getName().equals(EntryEncryption.ATTRIBUTE)
                        || item.getName().startsWith(StoreLimits.DIGEST_ATTRIBUTE_PREFIX))
                .toList();
    }
}
