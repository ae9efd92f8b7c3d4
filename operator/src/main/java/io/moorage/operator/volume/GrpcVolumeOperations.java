package io.moorage.operator.volume;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeHistory;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ContinueClone;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.ListVolumesResponse;
import io.moorage.protocol.v1.MoveTree;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RenewPin;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StartClone;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** {@link VolumeOperations} by gRPC calls to the storage nodes. */
public final class GrpcVolumeOperations implements VolumeOperations {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(2);
    private static final CallOptions OPTIONS = CallOptions.DEFAULT.withDeadline(Duration.ofMillis(2500));

    /** Keys and extents of one command. Writes to the group wait while it is applied. */
    private static final int CLONE_STEP = 2000;

    private final MoorageClient client;

    public GrpcVolumeOperations(MoorageClient client) {
        this.client = client;
    }

    @Override
    public List<NodeReport> describe() {
        return client.admin().describeAfterWarmUp(READ_TIMEOUT);
    }

    @Override
    public List<Volume> volumes(GroupId group, Consistency consistency) {
        return client.volumes(group, OPTIONS.withConsistency(consistency).withDeadline(READ_TIMEOUT));
    }

    @Override
    public ListVolumesResponse volumesWithSnapshots(GroupId group) {
        return client.calls()
                .listVolumes(
                        group,
                        ListVolumesRequest.newBuilder().setWithSnapshots(true),
                        OPTIONS.withConsistency(Consistency.CONSISTENCY_QUORUM).withDeadline(READ_TIMEOUT));
    }

    @Override
    public Volume create(GroupId group, VolumeSpec spec) {
        try {
            return submit(
                            group,
                            Command.newBuilder()
                                    .setCreateVolume(CreateVolume.newBuilder().setSpec(spec)))
                    .getVolume();
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_ALREADY_EXISTS) {
                throw e;
            }
            return volumes(group, Consistency.CONSISTENCY_STRONG).stream()
                    .filter(volume -> volume.getSpec().getName().equals(spec.getName()))
                    .findFirst()
                    .orElseThrow(() -> e);
        }
    }

    @Override
    public Volume startClone(VolumeRef source, CloneSource state, VolumeSpec spec) {
        VolumeHistory history = client.store(source).history();
        StartClone.Builder start = StartClone.newBuilder().setSpec(spec);
        if (state.snapshot() != null) {
            start.setVersion(
                    history.requireSnapshot(state.snapshot(), OPTIONS).pin().getVersion());
        } else if (state.at() != null) {
            start.setVersion(history.versionAt(Instant.parse(state.at()), OPTIONS));
        }
        return submit(
                        source.group(),
                        Command.newBuilder().setVolumeId(source.id()).setStartClone(start))
                .getVolume();
    }

    @Override
    public List<Lease> exclusiveMounts(VolumeRef volume) {
        return client.store(volume).mounts().exclusive().list();
    }

    @Override
    public void endMount(VolumeRef volume, long lease) {
        try {
            client.store(volume).mounts().exclusive().end(lease);
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_NOT_FOUND) {
                throw e;
            }
        }
    }

    @Override
    public Volume continueClone(GroupId group, long volume) {
        return submit(
                        group,
                        Command.newBuilder()
                                .setVolumeId(volume)
                                .setContinueClone(ContinueClone.newBuilder().setLimit(CLONE_STEP)))
                .getVolume();
    }

    @Override
    public Volume update(GroupId group, long volume, VolumeSpec spec, long expectedVersion) {
        return submit(
                        group,
                        Command.newBuilder()
                                .setVolumeId(volume)
                                .setUpdateVolume(
                                        UpdateVolume.newBuilder().setSpec(spec).setExpectedVersion(expectedVersion)))
                .getVolume();
    }

    @Override
    public void delete(GroupId group, long volume, boolean force) {
        submit(
                group,
                Command.newBuilder()
                        .setVolumeId(volume)
                        .setDeleteVolume(DeleteVolume.newBuilder().setForce(force)));
    }

    @Override
    public boolean moveTree(GroupId group, long volume, MoveTree move) {
        return submit(
                        group,
                        Command.newBuilder().setVolumeId(volume).setHidden(true).setMoveTree(move))
                .getTree()
                .getMore();
    }

    @Override
    public Pin pin(GroupId group, long volume, String name) {
        try {
            return submit(
                            group,
                            Command.newBuilder()
                                    .setVolumeId(volume)
                                    .setCreatePin(
                                            CreatePin.newBuilder().setName(name).setKind(PinKind.PIN_KIND_SNAPSHOT)))
                    .getPin()
                    .getPin();
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_ALREADY_EXISTS) {
                throw e;
            }
            // An earlier call created the pin, but its answer was lost. Renewing a pin that never expires
            // changes nothing and returns it.
            return renew(group, volume, name, Duration.ZERO);
        }
    }

    @Override
    public void releaseAfter(GroupId group, long volume, String name, Duration delay) {
        try {
            renew(group, volume, name, delay);
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_NOT_FOUND && e.code() != ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND) {
                throw e;
            }
        }
    }

    private Pin renew(GroupId group, long volume, String name, Duration ttl) {
        return submit(
                        group,
                        Command.newBuilder()
                                .setVolumeId(volume)
                                .setRenewPin(RenewPin.newBuilder().setName(name).setTtlMs(ttl.toMillis())))
                .getPin()
                .getPin();
    }

    @Override
    public void release(GroupId group, long volume, String name) {
        try {
            submit(
                    group,
                    Command.newBuilder()
                            .setVolumeId(volume)
                            .setReleasePin(ReleasePin.newBuilder().setName(name)));
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND) {
                throw e;
            }
        }
    }

    private Result submit(GroupId group, Command.Builder command) {
        return client.submit(group, command.build(), OPTIONS);
    }
}
