package io.moorage.mover.relocation;

import io.moorage.admin.places.ExtentCopy;
import io.moorage.admin.places.Places;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.RangeInputStream;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.form.BodyBuffer;
import io.moorage.client.form.ExtentEncoder;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.transfer.ContentReader;
import io.moorage.client.transfer.ContentUpload;
import io.moorage.client.transfer.StoredReader;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentForm;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Copies into the form that the volume's policy asks for: each extent is read, encoded anew and uploaded. An extent that needs no new
 * bytes only gets the policy's revision.
 */
@NullMarked
final class EncodedCopy implements ExtentCopy {
    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(5);

    private final MoorageClient client;
    private final Places places;
    private final VolumeRef volume;
    private final Volume state;
    private final FormPolicy policy;
    private final StoredReader stored;
    private final ContentUpload upload;

    /** Deciding may read a sample of the extent. */
    private final Map<StoredExtent, Boolean> decisions = new HashMap<>();

    EncodedCopy(MoorageClient client, Places places, GroupId home, Volume state) {
        this.client = client;
        this.places = places;
        this.volume = VolumeRef.of(home, state);
        this.state = state;
        this.policy = state.getSpec().getForm();
        this.stored = client.storedReader(volume);
        this.upload = client.contentWriter().replacements(volume, state);
    }

    @Override
    public long bytesToCopy(StoredExtent extent) throws IOException {
        int length = locate(extent).getLength();
        return needsNewBytes(extent) ? length : Math.min(length, ExtentEncoder.PIECE_BYTES);
    }

    @Override
    public MovedExtent add(StoredExtent extent, long listedAtMs) throws IOException {
        MovedExtent.Builder moved = MovedExtent.newBuilder()
                .setExtent(ExtentCalls.id(extent.getExtent()))
                .setFrom(extent.getPlace());
        if (!needsNewBytes(extent)) {
            return moved.setForm(ExtentForm.newBuilder().setRevision(state.getFormRevision()))
                    .build();
        }
        Extent old = locate(extent);
        Extent copy = upload.write(
                        open(old, old.getLength()),
                        old.getLength(),
                        old.getForm().getKeyName(),
                        old.getIdHigh())
                .build();
        if (copy.getLength() != old.getLength() || copy.getCrc32C() != old.getCrc32C()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_CORRUPT,
                    "an extent of volume '" + volume.name()
                            + "' differs from its checksum and is left as it is; run `moorage fsck " + volume.name()
                            + "`");
        }
        return moved.setForm(copy.getForm())
                .setTo(ExtentCalls.id(copy).toBuilder()
                        .setGroupId(copy.getGroupId())
                        .setOwnerId(state.getOwnerId()))
                .build();
    }

    @Override
    public void verify() throws InterruptedException {
        upload.finishOnAllReplicas(client.extents(), this::checkCluster);
    }

    @Override
    public void keep() {
        upload.keep();
    }

    @Override
    public void close() {
        upload.close();
    }

    private boolean needsNewBytes(StoredExtent extent) throws IOException {
        Boolean decision = decisions.get(extent);
        if (decision == null) {
            decision = decideOnNewBytes(extent);
            decisions.put(extent, decision);
        }
        return decision;
    }

    private boolean decideOnNewBytes(StoredExtent listed) throws IOException {
        Extent extent = locate(listed);
        ExtentForm form = extent.getForm();
        if (ExtentForms.hasWrappedKey(extent)) {
            // The volume's keys do not concern it. And if its own is gone, it must not hold up their rotation for ever.
            if (!stored.hasKeyOf(extent)) {
                return false;
            }
        } else if (form.getKeyGeneration() != policy.getKeyGeneration()) {
            return true;
        }
        if (!places.of(volume.group(), listed).isOnNodes()) {
            // Only a new key is worth fetching it.
            return false;
        }
        if (form.getCodec() != Codec.CODEC_NONE) {
            return form.getCodec() != policy.getCodec() || form.getLevel() != policy.getLevel();
        }
        return policy.getCodec() != Codec.CODEC_NONE
                && extent.getLength() >= policy.getMinBytes()
                && isCompressible(extent);
    }

    private boolean isCompressible(Extent extent) throws IOException {
        BodyBuffer sample = open(extent, Math.min(extent.getLength(), ExtentEncoder.PIECE_BYTES));
        int length = sample.fill(ExtentEncoder.PIECE_BYTES);
        ExtentEncoder encoder =
                new ExtentEncoder(policy.toBuilder().clearKeyGeneration().build());
        encoder.begin(extent.getLength());
        encoder.write(sample.bytes(), sample.offset(), length, true, (bytes, offset, encoded, isLast) -> {});
        return encoder.isCompressed();
    }

    /** Describes a listed extent as readers get it: whole, with its place and form. */
    private static Extent locate(StoredExtent listed) {
        Extent.Builder extent = (listed.hasPlain() ? listed.getPlain() : listed.getExtent()).toBuilder();
        return extent.mergeFrom(listed.hasPlace() ? listed.getPlace() : ExtentCalls.id(listed.getExtent()))
                .setLength(extent.getStoredLength())
                .build();
    }

    private BodyBuffer open(Extent extent, int length) {
        Entry entry = Entry.newBuilder()
                .setSize(extent.getLength())
                .addExtents(extent)
                .build();
        EntryReader reader = new ContentReader(entry, List.of(), stored);
        return new BodyBuffer(new RangeInputStream(reader, 0, length), length);
    }

    /** Asks all nodes for their present state. Fails if a replica of the home group has dropped out */
    private ClusterSnapshot checkCluster() {
        ClusterSnapshot cluster = new ClusterSnapshot(client.admin().describe(NODE_TIMEOUT));
        if (cluster.group(volume.group())
                .filter(home -> home.areAll(ReplicaHealth.FOLLOWING))
                .isEmpty()) {
            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "its group lacks a replica");
        }
        return cluster;
    }
}
