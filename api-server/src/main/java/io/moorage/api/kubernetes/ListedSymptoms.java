package io.moorage.api.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.moorage.admin.findings.Symptom;
import io.moorage.crds.Backup;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Import;
import io.moorage.crds.MoorageResource;
import io.moorage.crds.Restore;
import io.moorage.crds.ScheduledBackup;
import io.moorage.crds.Snapshot;
import io.moorage.crds.StorageUser;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lists the resources that {@link ClusterWatch} does not watch, and keeps only their symptoms. Thread-safe. */
@NullMarked
final class ListedSymptoms {
    private final KubernetesConnection kubernetes;
    private final ClusterWatch watch;
    private final List<PacedListing<?>> kinds;

    ListedSymptoms(KubernetesConnection kubernetes, ClusterWatch watch) {
        this.kubernetes = kubernetes;
        this.watch = watch;
        kinds = List.of(
                listing(
                        ScheduledBackup.class,
                        schedule -> schedule.getSpec().volumes().isEmpty()
                                || schedule.getSpec().volumes().stream().anyMatch(this::mayBeOwnVolume)),
                listing(
                        Backup.class,
                        backup -> backup.getSpec().source() == null
                                || mayBeOwnVolume(backup.getSpec().source().volumeRef())),
                listing(
                        Restore.class,
                        restore -> mayBeOwnVolume(restore.getSpec().volumeRef())),
                listing(Import.class, task -> mayBeOwnCluster(task.getSpec().clusterRef())),
                listing(
                        Snapshot.class,
                        snapshot -> mayBeOwnVolume(snapshot.getSpec().volumeRef())
                                && mayBeOwnCluster(snapshot.getSpec().clusterRef())),
                listing(
                        StorageUser.class,
                        user -> mayBeOwnCluster(user.getSpec().clusterRef())));
    }

    /** A resource whose Volume or StorageCluster does not exist belongs to no cluster. All clusters of the namespace report it. */
    List<Symptom> list() {
        Optional<String> copiedPasswords = watch.cluster()
                .map(cluster -> cluster.getMetadata().getAnnotations())
                .map(annotations -> annotations.get(Backup.COPIED_PASSWORDS));
        return Stream.concat(
                        kinds.stream().map(PacedListing::symptoms),
                        watch.volumesWithoutCluster().stream()
                                .map(volume -> ResourceSymptoms.of(volume, Instant.now())))
                .flatMap(List::stream)
                .filter(PasswordSymptoms.unlessSafe(copiedPasswords, kubernetes.isOneProcess()))
                .distinct()
                .toList();
    }

    private boolean mayBeOwnVolume(@Nullable Reference volume) {
        return volume == null || !watch.isOfOtherCluster(volume.name());
    }

    private boolean mayBeOwnCluster(@Nullable Reference cluster) {
        return cluster == null || kubernetes.cluster().equals(cluster.name());
    }

    private <T extends MoorageResource<?, ?>> PacedListing<T> listing(Class<T> type, Predicate<T> isOwn) {
        return new PacedListing<>(
                HasMetadata.getPlural(type),
                options -> kubernetes
                        .client()
                        .resources(type)
                        .inNamespace(kubernetes.namespace())
                        .list(options),
                each -> each.unreadable().isPresent()
                                || each.getSpec() == null
                                || each.lacksCluster()
                                || isOwn.test(each)
                        ? Stream.concat(
                                        ResourceSymptoms.of(each, Instant.now()).stream(),
                                        PasswordSymptoms.of(each).stream())
                                .toList()
                        : List.of(),
                System::nanoTime);
    }
}
