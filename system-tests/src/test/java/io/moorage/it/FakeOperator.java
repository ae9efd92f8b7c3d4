package io.moorage.it;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.ConditionBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.Moorage;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.crds.VolumeStatus;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.volume.GrpcVolumeOperations;
import io.moorage.operator.volume.VolumeRules;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.MockKubernetes;
import io.moorage.testkit.TestControlPlane;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Does with Volume resources what an API server can see of the operator: creates and updates the volumes. Can be paused.
 */
public final class FakeOperator implements AutoCloseable {
    private final MockKubernetes mock;
    private final KubernetesClient kubernetes;
    private final MoorageClient client;
    private final GroupId group;
    private boolean paused;

    /** The revision at the start of the last complete round. A shared cluster has too many volumes to list them in each round. */
    private long reconciled = -1;

    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();

    FakeOperator(MockKubernetes mock, MoorageClient client, GroupId group) {
        this.mock = mock;
        this.kubernetes = mock.client();
        this.client = client;
        this.group = group;
        executor.scheduleWithFixedDelay(this::round, 0, 50, TimeUnit.MILLISECONDS);
    }

    /** Returns when no round is running. */
    synchronized void setPaused(boolean value) {
        paused = value;
    }

    private synchronized void round() {
        long revision = mock.revision();
        if (paused || revision == reconciled) {
            return;
        }
        try {
            for (Volume volume :
                    kubernetes.resources(Volume.class).inAnyNamespace().list().getItems()) {
                if (volume.getSpec().clusterRef().name().equals("local")) {
                    reconcile(volume);
                }
            }
            reconciled = revision;
        } catch (KubernetesClientException | MoorageException e) {
            // Tests stop Kubernetes and change resources at the same time: the next round tries again.
        }
    }

    private void reconcile(Volume volume) {
        Long generation = volume.getMetadata().getGeneration();
        if (volume.getStatus() == null
                || !Objects.equals(generation, volume.getStatus().observedGeneration())) {
            io.moorage.protocol.v1.Volume created = createOrUpdate(volume);
            Condition ready = new ConditionBuilder()
                    .withType(Moorage.READY)
                    .withStatus("True")
                    .withReason("Ready")
                    .withMessage("")
                    .build();
            VolumeStatus status = VolumeStatusBuilder.builder()
                    .observedGeneration(generation)
                    .conditions(List.of(ready))
                    .group(group.toString())
                    .volumeId(created.getId())
                    .build();
            kubernetes.resource(volume).editStatus(v -> {
                v.setStatus(status);
                return v;
            });
        }
    }

    private io.moorage.protocol.v1.Volume createOrUpdate(Volume volume) {
        var consistency = switch (volume.getSpec().consistency()) {
            case STRONG -> io.moorage.protocol.v1.Consistency.CONSISTENCY_STRONG;
            case QUORUM -> io.moorage.protocol.v1.Consistency.CONSISTENCY_QUORUM;
            case EVENTUAL -> io.moorage.protocol.v1.Consistency.CONSISTENCY_EVENTUAL;
        };
        var versioning = switch (volume.getSpec().versioning()) {
            case DISABLED -> VersioningState.VERSIONING_STATE_UNVERSIONED;
            case ENABLED -> VersioningState.VERSIONING_STATE_ENABLED;
            case SUSPENDED -> VersioningState.VERSIONING_STATE_SUSPENDED;
        };
        VolumeSpec.Builder rules = VolumeSpec.newBuilder();
        VolumeRules.set(rules, volume.getSpec());
        VolumeSpec spec = rules.setName(volume.getMetadata().getName())
                .setConsistency(consistency)
                .setVersioning(versioning)
                .setMountable(Boolean.TRUE.equals(volume.getSpec().mountable()))
                .setHistoryWindowMs(GoDuration.parse(
                                Objects.requireNonNullElse(volume.getSpec().historyWindow(), "0s"))
                        .toMillis())
                .setQuotaBytes(
                        volume.getSpec().size() == null
                                ? 0
                                : volume.getSpec().size().getNumericalAmount().longValue())
                .setQuotaEntries(
                        volume.getSpec().maxEntries() == null
                                ? 0
                                : volume.getSpec().maxEntries())
                .build();
        return client.volumes(group, CallOptions.DEFAULT).stream()
                .filter(v -> v.getSpec().getName().equals(spec.getName()))
                .findFirst()
                .map(v -> submit(Command.newBuilder()
                        .setVolumeId(v.getId())
                        .setUpdateVolume(UpdateVolume.newBuilder().setSpec(spec))
                        .build()))
                .or(() ->
                        Optional.ofNullable(volume.getSpec().cloneFrom()).map(from -> createClone(client, from, spec)))
                .orElseGet(() -> submit(Command.newBuilder()
                        .setCreateVolume(CreateVolume.newBuilder().setSpec(spec))
                        .build()));
    }

    public static io.moorage.protocol.v1.Volume createClone(MoorageClient client, CloneSource from, VolumeSpec spec) {
        VolumeRef source = TestControlPlane.reference(
                TestControlPlane.findVolume(client, from.volume()).orElseThrow());
        GrpcVolumeOperations operations = new GrpcVolumeOperations(client);
        io.moorage.protocol.v1.Volume clone = operations.startClone(source, from, spec);
        // Tests check usage and references, which need all records.
        while (clone.hasCloning() || clone.hasCopying()) {
            clone = operations.continueClone(source.group(), clone.getId());
        }
        return clone;
    }

    private io.moorage.protocol.v1.Volume submit(Command command) {
        return client.submit(group, command, CallOptions.DEFAULT).getVolume();
    }

    @Override
    public void close() {
        executor.shutdownNow();
        try {
            executor.awaitTermination(10, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        kubernetes.close();
    }
}
