package io.moorage.node.store.extents;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.HistoryRecord;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.ClaimChunks;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentForm;
import io.moorage.protocol.v1.KnownChunks;
import io.moorage.protocol.v1.Pin;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the extents of a deduplicated volume by the hash of their content. Such an extent, a chunk, is shared like the extents of a copied
 * file: {@link ExtentReferences} counts its references, and removes it from this index with the last one.
 *
 * <p>An upload does not keep the bytes of chunks that the volume has, so these must stay until it commits. A claim is a history record
 * under a hidden key that refers to them, and that only the upload's pin retains. Sweeps and checks treat it as any history record.
 */
public final class ChunkIndex {
    private final ExtentContext context;
    private final ExtentReferences references;

    ChunkIndex(ExtentContext context, ExtentReferences references) {
        this.context = context;
        this.references = references;
    }

    /** Returns the extent as entries name it, or null. */
    Extent find(VolumeState volume, ByteString hash) {
        byte[] value = context.transaction().get(Family.META, Keys.chunk(volume.id, hash));
        return value == null ? null : parse(value);
    }

    public static Extent parse(byte[] value) {
        return Invariant.parse("a chunk", Extent.parser(), value);
    }

    void put(VolumeState volume, ByteString hash, Extent extent) {
        context.transaction().put(Family.META, Keys.chunk(volume.id, hash), extent.toByteArray());
    }

    /** Forgets an extent that has lost its last reference. @param hash empty if it is no chunk */
    void remove(VolumeState volume, ByteString hash, Extent extent) {
        Extent indexed = hash.isEmpty() ? null : find(volume, hash);
        if (indexed != null && indexed.getIdHigh() == extent.getIdHigh() && indexed.getIdLow() == extent.getIdLow()) {
            context.transaction().delete(Family.META, Keys.chunk(volume.id, hash));
        }
    }

    /** Hashes only length and CRC32C, which is cheap for the apply thread. The caller must compare the bytes. */
    static ByteString hashOfInline(VolumeState volume, Extent extent) {
        byte[] hash = Hashing.hmacSha256(volume.spec.getForm().getChunkKey().toByteArray())
                .newHasher()
                .putByte((byte) 1)
                .putInt(extent.getStoredLength())
                .putInt(extent.getCrc32C())
                .hash()
                .asBytes();
        return ByteString.copyFrom(hash, 0, StoreLimits.CHUNK_HASH_BYTES);
    }

    /** @throws Refusal unless every chunk that is named only by its hash exists, and equal hashes stand for equal checksums */
    public void check(VolumeState volume, List<Extent> extents) {
        Map<ByteString, Extent> added = new HashMap<>();
        for (Extent extent : extents) {
            if (!ExtentForms.isChunk(extent)) {
                continue;
            }
            ByteString hash = extent.getForm().getChunkHash();
            Extent known = added.containsKey(hash) ? added.get(hash) : find(volume, hash);
            if (known == null) {
                if (ExtentForms.isChunkReference(extent)) {
                    throw interrupted(volume);
                }
                added.put(hash, extent);
            } else if (known.getStoredLength() != extent.getStoredLength() || known.getCrc32C() != extent.getCrc32C()) {
                throw Refusal.invalid("a chunk has the hash of another one, but not its length and checksum");
            }
        }
    }

    public KnownChunks claim(VolumeState volume, ClaimChunks claim) {
        Pin pin = volume.pins.get(claim.getPin());
        if (!claim.getPin().isEmpty() && (pin == null || !VolumeState.isLive(pin, context.leaseMs()))) {
            throw interrupted(volume);
        }
        KnownChunks.Builder known = KnownChunks.newBuilder();
        Entry.Builder claimed = Entry.newBuilder().setKind(EntryKind.ENTRY_KIND_FILE);
        for (ByteString hash : claim.getHashesList()) {
            Extent extent = find(volume, hash);
            if (extent != null && claim.getForget()) {
                remove(volume, hash, extent);
            } else if (extent != null) {
                claimed.addExtents(extent);
            }
        }
        for (Extent extent : ExtentReferences.locate(context.transaction(), volume.id, claimed.build())
                .getExtentsList()) {
            known.addExtents(extent.toBuilder()
                    .setForm(ExtentForm.newBuilder()
                            .setChunkHash(extent.getForm().getChunkHash())));
        }
        if (pin != null && claimed.getExtentsCount() > 0) {
            Entry entry = claimed.setVersion(pin.getVersion()).build();
            references.addAll(volume, entry);
            context.transaction()
                    .put(
                            Family.HISTORY,
                            Keys.version(volume.id, Keys.utf8("\u0001claims/" + context.version()), pin.getVersion()),
                            new HistoryRecord(pin.getVersion() + 1, entry).toBytes());
            volume.historyEntries++;
            volume.dirty = true;
        }
        return known.build();
    }

    private static Refusal interrupted(VolumeState volume) {
        return Refusal.of(
                ErrorCode.ERROR_CODE_UPLOAD_EXPIRED,
                "the upload to volume '" + volume.spec.getName()
                        + "' was interrupted for so long that it lost its claim on deduplicated data; send it again");
    }
}
