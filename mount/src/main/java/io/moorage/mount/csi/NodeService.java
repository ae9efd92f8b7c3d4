package io.moorage.mount.csi;

import io.grpc.stub.StreamObserver;
import io.moorage.mount.control.MountSettings;
import io.moorage.mount.csi.v1.NodeGetCapabilitiesResponse;
import io.moorage.mount.csi.v1.NodeGetInfoResponse;
import io.moorage.mount.csi.v1.NodeGetVolumeStatsRequest;
import io.moorage.mount.csi.v1.NodeGetVolumeStatsResponse;
import io.moorage.mount.csi.v1.NodeGrpc;
import io.moorage.mount.csi.v1.NodePublishVolumeRequest;
import io.moorage.mount.csi.v1.NodeServiceCapability.RPC;
import io.moorage.mount.csi.v1.NodeUnpublishVolumeRequest;
import io.moorage.mount.csi.v1.Nothing;
import io.moorage.mount.csi.v1.VolumeUsage;
import io.moorage.protocol.v1.MountInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The node service of the CSI, which the kubelet calls. It has no staging: the kubelet would stage a volume once for all PersistentVolumes
 * with its handle, with the credentials of the first, and never again after the mount was lost.
 */
@NullMarked
final class NodeService extends NodeGrpc.NodeImplBase {
    private static final List<RPC.Type> CAPABILITIES =
            List.of(RPC.Type.GET_VOLUME_STATS, RPC.Type.SINGLE_NODE_MULTI_WRITER, RPC.Type.VOLUME_MOUNT_GROUP);

    private final String machine;
    private final PodMounts mounts;

    NodeService(String machine, PodMounts mounts) {
        this.machine = machine;
        this.mounts = mounts;
    }

    @Override
    public void nodeGetInfo(Nothing request, StreamObserver<NodeGetInfoResponse> response) {
        CsiCalls.answer(
                response,
                () -> NodeGetInfoResponse.newBuilder().setNodeId(machine).build());
    }

    @Override
    public void nodeGetCapabilities(Nothing request, StreamObserver<NodeGetCapabilitiesResponse> response) {
        var capabilities = NodeGetCapabilitiesResponse.newBuilder();
        CAPABILITIES.forEach(
                type -> capabilities.addCapabilitiesBuilder().getRpcBuilder().setType(type));
        CsiCalls.answer(response, capabilities::build);
    }

    @Override
    public void nodePublishVolume(NodePublishVolumeRequest request, StreamObserver<Nothing> response) {
        CsiCalls.answer(response, () -> {
            Path target = path("target_path", request.getTargetPath());
            MountSettings settings = PublishSettings.read(request, mounts.directory(), machine);
            mounts.publish(
                    settings,
                    target,
                    AccessModes.isForOnePod(request.getVolumeCapability()),
                    FsGroups.of(request.getVolumeCapability()));
            return Nothing.getDefaultInstance();
        });
    }

    @Override
    public void nodeUnpublishVolume(NodeUnpublishVolumeRequest request, StreamObserver<Nothing> response) {
        CsiCalls.answer(response, () -> {
            CsiCalls.required("volume_id", request.getVolumeId());
            mounts.unpublish(path("target_path", request.getTargetPath()));
            return Nothing.getDefaultInstance();
        });
    }

    @Override
    public void nodeGetVolumeStats(
            NodeGetVolumeStatsRequest request, StreamObserver<NodeGetVolumeStatsResponse> response) {
        CsiCalls.answer(response, () -> {
            CsiCalls.required("volume_id", request.getVolumeId());
            MountInfo info = mounts.describe(path("volume_path", request.getVolumePath()));
            return NodeGetVolumeStatsResponse.newBuilder()
                    .addUsage(usage(VolumeUsage.Unit.BYTES, info.getCapacityBytes(), info.getUsedBytes()))
                    .addUsage(usage(VolumeUsage.Unit.INODES, info.getCapacityEntries(), info.getUsedEntries()))
                    .build();
        });
    }

    private static VolumeUsage usage(VolumeUsage.Unit unit, long total, long used) {
        return VolumeUsage.newBuilder()
                .setUnit(unit)
                .setTotal(total)
                .setUsed(used)
                .setAvailable(Math.max(0, total - used))
                .build();
    }

    /** Returns a path as the mount table has it. Only its parent is examined, because the path itself may be a lost mount. */
    private static Path path(String field, String value) throws IOException {
        Path path = Path.of(CsiCalls.required(field, value)).toAbsolutePath().normalize();
        Path parent = path.getParent();
        return parent != null && Files.isDirectory(parent) ? parent.toRealPath().resolve(path.getFileName()) : path;
    }
}
