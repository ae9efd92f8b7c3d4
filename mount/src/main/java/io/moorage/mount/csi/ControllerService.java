package io.moorage.mount.csi;

import com.google.protobuf.Timestamp;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.Snapshot;
import io.moorage.crds.Volume;
import io.moorage.mount.csi.v1.ControllerExpandVolumeRequest;
import io.moorage.mount.csi.v1.ControllerExpandVolumeResponse;
import io.moorage.mount.csi.v1.ControllerGetCapabilitiesResponse;
import io.moorage.mount.csi.v1.ControllerGrpc;
import io.moorage.mount.csi.v1.ControllerServiceCapability.RPC;
import io.moorage.mount.csi.v1.CreateSnapshotRequest;
import io.moorage.mount.csi.v1.CreateSnapshotResponse;
import io.moorage.mount.csi.v1.CreateVolumeRequest;
import io.moorage.mount.csi.v1.CreateVolumeResponse;
import io.moorage.mount.csi.v1.DeleteSnapshotRequest;
import io.moorage.mount.csi.v1.DeleteVolumeRequest;
import io.moorage.mount.csi.v1.Nothing;
import io.moorage.mount.csi.v1.ValidateVolumeCapabilitiesRequest;
import io.moorage.mount.csi.v1.ValidateVolumeCapabilitiesResponse;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The controller of the CSI, which the sidecars call. It writes custom resources and waits for the operator; it keeps no state. */
@NullMarked
final class ControllerService extends ControllerGrpc.ControllerImplBase {
    private static final List<RPC.Type> CAPABILITIES = List.of(
            RPC.Type.CREATE_DELETE_VOLUME,
            RPC.Type.CREATE_DELETE_SNAPSHOT,
            RPC.Type.CLONE_VOLUME,
            RPC.Type.EXPAND_VOLUME,
            RPC.Type.SINGLE_NODE_MULTI_WRITER);

    private final DriverResources resources;
    private final ClaimVolumes volumes;

    ControllerService(DriverResources resources) {
        this.resources = resources;
        this.volumes = new ClaimVolumes(resources);
    }

    @Override
    public void controllerGetCapabilities(Nothing request, StreamObserver<ControllerGetCapabilitiesResponse> response) {
        var capabilities = ControllerGetCapabilitiesResponse.newBuilder();
        CAPABILITIES.forEach(
                type -> capabilities.addCapabilitiesBuilder().getRpcBuilder().setType(type));
        CsiCalls.answer(response, capabilities::build);
    }

    @Override
    public void createVolume(CreateVolumeRequest request, StreamObserver<CreateVolumeResponse> response) {
        CsiCalls.answer(response, () -> {
            String name = CsiCalls.required("name", request.getName());
            AccessModes.check(request.getVolumeCapabilitiesList());
            ClassParameters.refuseUnknown("VolumeAttributesClass", request.getModifiableParametersMap(), List.of());
            ClassParameters parameters = ClassParameters.parse(request.getParametersMap());
            var created = CreateVolumeResponse.newBuilder();
            if (parameters.isExclusive()) {
                request.getVolumeCapabilitiesList().forEach(AccessModes::checkOneWritingMachine);
                created.getVolumeBuilder().putVolumeContext(ClassParameters.EXCLUSIVE, "true");
            }
            Volume volume =
                    volumes.create(name, request.getCapacityRange(), parameters, request.getVolumeContentSource());
            created.getVolumeBuilder()
                    .setVolumeId(ResourceHandle.of(volume).toString())
                    .setCapacityBytes(PromisedSpace.bytes(volume.getSpec().size()));
            if (request.hasVolumeContentSource()) {
                created.getVolumeBuilder().setContentSource(request.getVolumeContentSource());
            }
            return created.build();
        });
    }

    @Override
    public void deleteVolume(DeleteVolumeRequest request, StreamObserver<Nothing> response) {
        CsiCalls.answer(response, () -> {
            volumes.delete(CsiCalls.required("volume_id", request.getVolumeId()));
            return Nothing.getDefaultInstance();
        });
    }

    @Override
    public void controllerExpandVolume(
            ControllerExpandVolumeRequest request, StreamObserver<ControllerExpandVolumeResponse> response) {
        CsiCalls.answer(response, () -> {
            String id = CsiCalls.required("volume_id", request.getVolumeId());
            if (!request.hasCapacityRange()) {
                throw CsiCalls.invalid("capacity_range is missing");
            }
            return ControllerExpandVolumeResponse.newBuilder()
                    .setCapacityBytes(volumes.expand(id, request.getCapacityRange()))
                    .build();
        });
    }

    @Override
    public void validateVolumeCapabilities(
            ValidateVolumeCapabilitiesRequest request, StreamObserver<ValidateVolumeCapabilitiesResponse> response) {
        CsiCalls.answer(response, () -> {
            String id = CsiCalls.required("volume_id", request.getVolumeId());
            Optional<String> obstacle = AccessModes.obstacle(request.getVolumeCapabilitiesList());
            resources.get(Volume.class, id);
            var result = ValidateVolumeCapabilitiesResponse.newBuilder();
            obstacle.ifPresentOrElse(
                    result::setMessage,
                    () -> result.getConfirmedBuilder().addAllVolumeCapabilities(request.getVolumeCapabilitiesList()));
            return result.build();
        });
    }

    @Override
    public void createSnapshot(CreateSnapshotRequest request, StreamObserver<CreateSnapshotResponse> response) {
        CsiCalls.answer(response, () -> {
            String name = CsiCalls.required("name", request.getName());
            String sourceId = CsiCalls.required("source_volume_id", request.getSourceVolumeId());
            ClassParameters.refuseUnknown("VolumeSnapshotClass", request.getParametersMap(), List.of());
            Snapshot snapshot = takeSnapshot(name, ResourceHandle.of(resources.get(Volume.class, sourceId)));
            Instant time = Instant.parse(snapshot.getStatus().creationTime());
            var created = CreateSnapshotResponse.newBuilder();
            created.getSnapshotBuilder()
                    .setSnapshotId(ResourceHandle.of(snapshot).toString())
                    .setSourceVolumeId(sourceId)
                    .setSizeBytes(PromisedSpace.bytes(snapshot.getStatus().restoreSize()))
                    .setCreationTime(Timestamp.newBuilder()
                            .setSeconds(time.getEpochSecond())
                            .setNanos(time.getNano()))
                    .setReadyToUse(true);
            return created.build();
        });
    }

    private Snapshot takeSnapshot(String name, ResourceHandle volume) {
        ResourceHandle handle = ResourceHandle.forName(volume.namespace(), name);
        Reference source = new Reference(volume.name());
        Snapshot snapshot = resources.getOrCreate(Snapshot.class, handle, () -> {
            Snapshot desired = new Snapshot();
            desired.setMetadata(resources.metadata(handle).build());
            desired.setSpec(new Snapshot.SnapshotSpec(source, null, null));
            return desired;
        });
        if (!source.equals(snapshot.getSpec().volumeRef())) {
            throw CsiCalls.failure(Status.ALREADY_EXISTS, "Snapshot " + handle + " exists, and is of another volume");
        }
        return resources.await(
                Snapshot.class,
                handle,
                now -> DriverResources.unlessReady(
                        now.getStatus() == null ? null : now.getStatus().conditions()));
    }

    @Override
    public void deleteSnapshot(DeleteSnapshotRequest request, StreamObserver<Nothing> response) {
        CsiCalls.answer(response, () -> {
            resources
                    .find(Snapshot.class, CsiCalls.required("snapshot_id", request.getSnapshotId()))
                    .ifPresent(snapshot -> resources
                            .at(Snapshot.class, ResourceHandle.of(snapshot))
                            .delete());
            return Nothing.getDefaultInstance();
        });
    }
}
