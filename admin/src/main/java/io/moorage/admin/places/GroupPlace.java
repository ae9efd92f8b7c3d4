package io.moorage.admin.places;

import com.google.common.io.ByteSource;
import com.google.protobuf.ByteString;
import io.moorage.admin.places.Place.Presence;
import io.moorage.admin.places.Place.ReleaseStep;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.transfer.ExtentRanges;
import io.moorage.client.transfer.StoredReader;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReleaseExtents;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The disks of a group's members. */
@NullMarked
record GroupPlace(MoorageClient client, ClusterSnapshot cluster, GroupId group) implements Place {
    private static final int READ_BYTES = 2 << 20;

    @Override
    public ByteString id() {
        return group.toBytes();
    }

    @Override
    public boolean isOnNodes() {
        return true;
    }

    @Override
    public InputStream read(VolumeRef volume, StoredExtent extent) throws IOException {
        Extent whole = Places.located(extent);
        StoredReader reader = client.storedReader(volume);
        List<ByteSource> requests = new ArrayList<>();
        for (int at = 0; at < whole.getStoredLength(); at += READ_BYTES) {
            Extent range = ExtentRanges.part(whole, at, Math.min(READ_BYTES, whole.getStoredLength() - at));
            requests.add(new ByteSource() {
                @Override
                public InputStream openStream() throws IOException {
                    ByteString.Output bytes = ByteString.newOutput(range.getLength());
                    reader.read(List.of(range), bytes);
                    return bytes.toByteString().newInput();
                }
            });
        }
        return ByteSource.concat(requests).openStream();
    }

    @Override
    public ExtentCopy copyFrom(Place source, GroupId home, Volume volume) {
        return source instanceof GroupPlace other
                ? new NodeCopy(client, home, volume, other.led(), led())
                : new UploadedCopy(client, home, volume, source, led().id());
    }

    private GroupSnapshot led() {
        return cluster.group(group)
                .filter(found -> found.leader().isPresent())
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_UNAVAILABLE,
                        "group " + group + " has no leader; see status.groups of the StorageCluster"));
    }

    @Override
    public Listing list(long owner, int depth, int shard) {
        ListExtentsResponse all = client.extents().listShard(group, owner, 0, depth, shard);
        return new Listing(
                all.getExtentsList().stream()
                        .map(held -> new Held(held.getExtent(), held.getHeldAtMs(), Integer.MAX_VALUE))
                        .toList(),
                all.getNowMs());
    }

    /** Bytes on a disk do not count if the group has released them: they are freed within minutes. */
    @Override
    public Presence find(long owner, Extent copy) {
        List<Member> members = cluster.group(group).map(GroupSnapshot::members).orElse(List.of());
        long having = members.stream()
                .filter(member -> client.extents()
                        .missing(member, id(), owner, List.of(ExtentCalls.id(copy)))
                        .isEmpty())
                .count();
        if (having < ErasureCode.of(group).map(ErasureCode::data).orElse(1)
                || client.extents()
                        .withHighHalf(group, owner, copy, 0)
                        .noneMatch(held -> held.getExtent().getIdLow() == copy.getIdLow())) {
            return Presence.NONE;
        }
        return having == members.size() ? Presence.ALL : Presence.SOME;
    }

    @Override
    public boolean isWhole(Held copy, Extent extent) {
        return true;
    }

    @Override
    public boolean isCopyOf(long owner, Held copy, Extent extent) {
        return copy.extent().getStoredLength() == extent.getStoredLength()
                && copy.extent().getCrc32C() == extent.getCrc32C();
    }

    @Override
    public boolean holdAgain(ExtentOwner owner, List<Extent> copies) {
        HoldExtents.Builder hold =
                HoldExtents.newBuilder().setOwner(owner).setReferenced(true).addAllExtents(copies);
        client.submit(group, Command.newBuilder().setHoldExtents(hold).build(), CallOptions.DEFAULT);
        return true;
    }

    @Override
    public Optional<ReleaseStep> release(ReleaseExtents release) {
        if (cluster.group(group).isEmpty() && cluster.isComplete()) {
            // A group is removed only when it stores nothing for others.
            return Optional.of(List::of);
        }
        if (!cluster.hasLeader(group)) {
            return Optional.empty();
        }
        return Optional.of(() -> {
            client.calls()
                    .submit(
                            group,
                            Command.newBuilder().setReleaseExtents(release).build(),
                            CallOptions.DEFAULT);
            return List.of();
        });
    }

    @Override
    public Duration graceForReaders() {
        return Duration.ZERO;
    }
}
