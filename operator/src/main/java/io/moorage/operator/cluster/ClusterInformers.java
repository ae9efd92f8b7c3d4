package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceAccount;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.autoscaling.v2.HorizontalPodAutoscaler;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.rbac.Role;
import io.fabric8.kubernetes.api.model.rbac.RoleBinding;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.moorage.crds.Snapshot;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeStatus;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.Names;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Watches the Kubernetes objects of storage clusters. A change starts a round of the object's cluster, and the rounds
 * read objects from the caches behind the watches. Thread-safe.
 */
final class ClusterInformers {
    /** Types whose objects carry the label of their cluster. */
    static final List<Class<? extends HasMetadata>> LABELLED_TYPES = List.of(
            ServiceAccount.class,
            Role.class,
            RoleBinding.class,
            ConfigMap.class,
            Service.class,
            NetworkPolicy.class,
            PodDisruptionBudget.class,
            StatefulSet.class,
            Deployment.class,
            HorizontalPodAutoscaler.class,
            Pod.class,
            PersistentVolumeClaim.class,
            Secret.class);

    private final Map<Class<?>, InformerEventSource<? extends HasMetadata, StorageCluster>> sources = new HashMap<>();

    private final Map<Class<?>, Function<HasMetadata, String>> clusterNames = new HashMap<>();

    private final List<Class<? extends HasMetadata>> labelledTypes;

    /** @param hasPods false for {@link io.moorage.operator.common.OneProcess}, whose only objects are those with certificates */
    ClusterInformers(boolean hasPods) {
        labelledTypes = hasPods ? LABELLED_TYPES : List.of(ConfigMap.class, Secret.class);
    }

    /** Creates the event sources of the controller. Call once. */
    List<EventSource<?, StorageCluster>> prepare(EventSourceContext<StorageCluster> context) {
        List<EventSource<?, StorageCluster>> all = new ArrayList<>();
        labelledTypes.forEach(type -> all.add(labelled(type, context)));
        all.add(referring(
                Volume.class,
                volume -> volume.getSpec().clusterRef().name(),
                // An encrypted volume waits for the keys of the group that its status names.
                volume -> Optional.ofNullable(volume.getSpec().encryption() == null ? null : volume.getStatus())
                        .map(VolumeStatus::group),
                context));
        all.add(referring(
                Snapshot.class,
                snapshot -> snapshot.getStatus() == null
                        ? null
                        : snapshot.getStatus().cluster(),
                snapshot -> Optional.empty(),
                context));
        all.add(referring(
                StorageUser.class, user -> user.getSpec().clusterRef().name(), Names::writtenSecret, context));
        return all;
    }

    private <T extends HasMetadata> EventSource<?, StorageCluster> labelled(
            Class<T> type, EventSourceContext<StorageCluster> context) {
        InformerEventSource<T, StorageCluster> source = new InformerEventSource<>(
                InformerEventSourceConfiguration.from(type, StorageCluster.class)
                        .withName(type.getSimpleName())
                        .withLabelSelector(
                                type == Secret.class
                                        // Only the Secrets with certificates, not those of StorageUsers.
                                        ? Names.CLUSTER_LABEL + "," + Names.COMPONENT_LABEL + "=" + Names.CERTIFICATES
                                        : Names.CLUSTER_LABEL)
                        .withNamespacesInheritedFromController()
                        .withSecondaryToPrimaryMapper(ClusterInformers::clusterOf)
                        .build(),
                context);
        sources.put(type, source);
        return source;
    }

    private static Set<ResourceID> clusterOf(HasMetadata object) {
        return Optional.ofNullable(CustomResources.labels(object).get(Names.CLUSTER_LABEL))
                .map(name -> Set.of(new ResourceID(name, object.getMetadata().getNamespace())))
                .orElse(Set.of());
    }

    /**
     * @param clusterName the cluster that an object names; null if it names none yet
     * @param status the part of an object's status that concerns the cluster
     */
    private <T extends HasMetadata> EventSource<?, StorageCluster> referring(
            Class<T> type,
            Function<T, String> clusterName,
            Function<T, Optional<String>> status,
            EventSourceContext<StorageCluster> context) {
        InformerEventSource<T, StorageCluster> source = new InformerEventSource<>(
                InformerEventSourceConfiguration.from(type, StorageCluster.class)
                        .withName(type.getSimpleName())
                        .withNamespacesInheritedFromController()
                        // The status changes often.
                        .withOnUpdateFilter((next, previous) -> next.isMarkedForDeletion()
                                || !status.apply(next).equals(status.apply(previous))
                                || !next.getMetadata()
                                        .getGeneration()
                                        .equals(previous.getMetadata().getGeneration()))
                        .withSecondaryToPrimaryMapper(object -> Optional.ofNullable(clusterName.apply(object))
                                .map(name -> Set.of(new ResourceID(
                                        name, object.getMetadata().getNamespace())))
                                .orElse(Set.of()))
                        .build(),
                context);
        sources.put(type, source);
        clusterNames.put(type, object -> clusterName.apply(type.cast(object)));
        return source;
    }

    /** The objects that belong to a cluster or name it in their spec. */
    <T extends HasMetadata> List<T> get(StorageCluster cluster, Class<T> type) {
        if (LABELLED_TYPES.contains(type) && !labelledTypes.contains(type)) {
            return List.of();
        }
        Function<HasMetadata, String> clusterName = clusterNames.get(type);
        // The SDK's set of secondary resources hashes every field of each, which is slow with hundreds of Volumes.
        Stream<? extends HasMetadata> objects = clusterName == null
                ? sources.get(type).getSecondaryResources(cluster).stream()
                : sources.get(type)
                        .list(
                                cluster.getMetadata().getNamespace(),
                                object -> cluster.getMetadata().getName().equals(clusterName.apply(object)));
        return objects.map(type::cast).toList();
    }
}
