package io.moorage.admin.places;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.GroupShards;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentSource;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.ReleaseExtents;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.NullMarked;

/**
 * Copies from group to group. The target holds new extents and says where its replicas find the bytes, and they fetch and verify
 * them. The bytes do not pass through this process, except that it reads new shards back.
 */
@NullMarked
final class NodeCopy implements ExtentCopy {
    private final MoorageClient client;
    private final Volume volume;
    private final GroupSnapshot to;
    private final HoldExtents.Builder hold;
    private boolean mustRelease;

    NodeCopy(MoorageClient client, GroupId home, Volume volume, GroupSnapshot from, GroupSnapshot to) {
        if (to.isChangingMembers()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "group " + to.id() + " is changing its members; see status.groups of the StorageCluster");
        }
        if (to.code().isPresent() && !to.canStoreShards(to.code().get())) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "group " + to.id() + " cannot store all shards now; see status.groups of the StorageCluster");
        }
        this.client = client;
        this.volume = volume;
        this.to = to;
        this.hold = HoldExtents.newBuilder()
                .setOwner(ExtentCalls.ownerOf(home, volume))
                .setSource(ExtentSource.newBuilder()
                        .setGroupId(from.id().toBytes())
                        .addAllAddresses(from.shards()
                                .map(GroupShards::addresses)
                                .orElseGet(() -> from.members().stream()
                                        .map(Member::getServiceAddress)
                                        .toList())));
    }

    @Override
    public MovedExtent add(StoredExtent listed, long listedAtMs) {
        Extent extent = listed.getExtent();
        // The high half stays, because the audit compares extents in its order.
        long low = ThreadLocalRandom.current().nextLong() | StoreLimits.INLINE_IDS;
        Extent copy = extent.toBuilder().setIdLow(ErasureCode.extentIdLow(low)).build();
        hold.addExtents(copy)
                .getSourceBuilder()
                .addExtents(
                        listed.hasPlace()
                                ? listed.getPlace()
                                : extent.toBuilder()
                                        .setOwnerId(listed.hasLenderId() ? listed.getLenderId() : volume.getId())
                                        .build());
        return ExtentCalls.moved(
                volume, listed, copy.toBuilder().setGroupId(to.id().toBytes()).build());
    }

    @Override
    public void verify() throws IOException, InterruptedException {
        mustRelease = true;
        client.submit(to.id(), Command.newBuilder().setHoldExtents(hold).build(), CallOptions.DEFAULT);
        client.extents().awaitCopies(to, hold.getOwner(), hold.getExtentsList());
        Optional<GroupShards> shards = to.shards();
        if (shards.isEmpty()) {
            return;
        }
        ShardCheck check = new ShardCheck(client, shards.get(), volume.getOwnerId());
        for (Extent copy : hold.getExtentsList()) {
            if (!check.areRight(copy)) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_CORRUPT,
                        "the new shards of an extent of volume '"
                                + volume.getSpec().getName() + "' in group " + to.id()
                                + " do not give its checksum, so it stays where it is; check the memory of these nodes");
            }
        }
    }

    @Override
    public void keep() {
        mustRelease = false;
    }

    @Override
    public void close() {
        if (mustRelease) {
            ReleaseExtents.Builder release = ReleaseExtents.newBuilder().setOwnerId(volume.getOwnerId());
            hold.getExtentsList().forEach(copy -> release.addExtents(ExtentCalls.id(copy)));
            client.submit(
                    to.id(), Command.newBuilder().setReleaseExtents(release).build(), CallOptions.DEFAULT);
        }
    }
}
