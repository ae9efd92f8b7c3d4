package io.moorage.operator.cluster.resources;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodSpecBuilder;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.PodTemplateSpecBuilder;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.ProbeBuilder;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.PodTemplate;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.StorageSpec;
import io.moorage.operator.cluster.resources.ClusterResources.ResourceInputs;
import io.moorage.operator.common.Names;
import java.util.Map;

/**
 * The StatefulSet of a cluster's storage nodes.
 *
 * <p>It starts all pods in parallel, because nodes become ready only together. Its update strategy is OnDelete: which
 * pod may restart next depends on the Raft groups on it, so the operator deletes the pods ({@code RollingUpdate}).
 * PersistentVolumeClaims have no owner but the StatefulSet, as spec.storage says, so that data survives the deletion of
 * the StorageCluster by default.
 */
final class StorageNodeStatefulSet {
    /** Pod annotation with the hash of the configuration file: a storage node reads the file only when it starts. */
    static final String CONFIG_HASH = "moorage.io/config-hash";

    private static final String CONFIG_VOLUME = "config";
    private static final String DATA_VOLUME = "data";
    private static final long GRACE_SECONDS = 60;

    private static final String DEFAULT_CPU = "250m";
    private static final String DEFAULT_MEMORY = "1Gi";
    /** The rest is for RocksDB's caches and write buffers (128 MiB by default), Netty's buffers, and code. */
    private static final int HEAP_PERCENT = 40;

    private static final int DIRECT_MEMORY_PERCENT = 20;
    /** Every second: a node has 20 minutes to recover its state before Kubernetes restarts it. */
    private static final int STARTUP_PROBES = 1200;

    private StorageNodeStatefulSet() {}

    /** @throws UnappliableException spec.config cannot be written as a file */
    static StatefulSet of(StorageCluster cluster, ResourceInputs inputs) {
        StorageSpec storage = cluster.getSpec().storage();
        PodTemplateSpec pods = pods(cluster, inputs);
        return new StatefulSetBuilder()
                .withMetadata(ClusterResources.metadata(cluster, Names.STORAGE_NODE, Names.nodes(cluster)))
                .editMetadata()
                .addToAnnotations(HeldPods.TEMPLATE_HASH, HeldPods.hash(pods))
                .endMetadata()
                .withNewSpec()
                .withReplicas(inputs.nodes())
                .withServiceName(Names.nodesService(cluster))
                .withPodManagementPolicy("Parallel")
                .withNewUpdateStrategy()
                .withType("OnDelete")
                .endUpdateStrategy()
                .withNewPersistentVolumeClaimRetentionPolicy()
                .withWhenDeleted(retentionPolicy(storage.whenDeleted()))
                .withWhenScaled(retentionPolicy(storage.whenScaled()))
                .endPersistentVolumeClaimRetentionPolicy()
                .withNewSelector()
                .withMatchLabels(Names.selector(cluster, Names.STORAGE_NODE))
                .endSelector()
                .withTemplate(pods)
                .withVolumeClaimTemplates(claim(storage))
                .endSpec()
                .build();
    }

    private static PodTemplateSpec pods(StorageCluster cluster, ResourceInputs inputs) {
        PodTemplateSpec pods = new PodTemplateSpecBuilder()
                .withNewMetadata()
                .withLabels(Names.labels(cluster, Names.STORAGE_NODE))
                .withAnnotations(Map.of(CONFIG_HASH, PodTemplates.hash(StorageNodeResources.configFile(cluster))))
                .endMetadata()
                .withSpec(pod(cluster, inputs))
                .build();
        return PodCustomization.apply(
                pods,
                cluster.getSpec().placement(),
                cluster.getSpec().podTemplate(),
                Names.selector(cluster, Names.STORAGE_NODE));
    }

    private static PodSpec pod(StorageCluster cluster, ResourceInputs inputs) {
        PodSpec pod = new PodSpecBuilder()
                .withContainers(container(cluster, inputs))
                .withAutomountServiceAccountToken(false)
                .withTerminationGracePeriodSeconds(GRACE_SECONDS)
                .withImagePullSecrets(cluster.getSpec().imagePullSecrets())
                .addNewVolume()
                .withName(CONFIG_VOLUME)
                .withNewConfigMap()
                .withName(Names.nodesService(cluster))
                .endConfigMap()
                .endVolume()
                .addToVolumes(PodTemplates.secretVolume(Names.TLS_VOLUME, Names.nodeCertificate(cluster)))
                .build();
        return PodTemplates.hardenedPod(pod, inputs.platform().assignsUsers());
    }

    private static Container container(StorageCluster cluster, ResourceInputs inputs) {
        ResourceRequirements resources =
                PodTemplates.resources(cluster.getSpec().resources(), DEFAULT_CPU, DEFAULT_MEMORY);
        String image = cluster.getSpec().image();
        return PodTemplates.hardenedContainer(new ContainerBuilder()
                .withName(PodTemplate.STORAGE_NODE)
                .withImage(image == null ? inputs.defaultImage() : image)
                .withImagePullPolicy(PodTemplates.pullPolicy(cluster.getSpec().imagePullPolicy()))
                .withArgs(PodTemplates.arguments(PodTemplates.STORAGE_NODE_MAIN, StorageNodeResources.CONFIG_FILE))
                .withEnv(
                        field("MOORAGE_NODE_NAME", "metadata.name"),
                        // Kubernetes 1.35 and later copies the machine's zone label to its pods; "" on older versions.
                        field(
                                "MOORAGE_NODE_ZONE",
                                "metadata.labels['"
                                        + cluster.getSpec().placement().zoneKey() + "']"),
                        field("MOORAGE_MACHINE", "spec.nodeName"),
                        value("MOORAGE_NETWORK_HOST", Names.host(cluster, "$(MOORAGE_NODE_NAME)")),
                        // Not in the file: an earlier release refuses unknown keys, but ignores variables of unknown
                        // sections.
                        value("MOORAGE_UPGRADE_AWAIT_OPERATOR", "true"),
                        value(
                                PodTemplates.JAVA_OPTIONS,
                                PodTemplates.javaOptions(HEAP_PERCENT, DIRECT_MEMORY_PERCENT, resources)))
                .withPorts(
                        PodTemplates.port(StorageNodeResources.GRPC, Names.SERVICE_PORT),
                        PodTemplates.port(StorageNodeResources.RAFT, Names.RAFT_PORT),
                        PodTemplates.port(StorageNodeResources.METRICS, Names.METRICS_PORT),
                        PodTemplates.port(PodTemplates.HEALTH, Names.HEALTH_PORT))
                .withResources(resources)
                .withStartupProbe(probe(1, 5, STARTUP_PROBES))
                .withReadinessProbe(probe(5, 3, 2))
                // 6 failures, about 1 minute: a restart cures neither slow disks nor long pauses.
                .withLivenessProbe(probe(10, 5, 6))
                .addNewVolumeMount()
                .withName(DATA_VOLUME)
                .withMountPath(StorageNodeResources.DATA_DIRECTORY)
                .endVolumeMount()
                .addToVolumeMounts(
                        PodTemplates.readOnlyMount(CONFIG_VOLUME, PodTemplates.CONFIG_DIRECTORY),
                        PodTemplates.readOnlyMount(Names.TLS_VOLUME, PodTemplates.TLS_DIRECTORY))
                .build());
    }

    private static Probe probe(int periodSeconds, int timeoutSeconds, int failures) {
        return new ProbeBuilder()
                .withNewGrpc()
                .withPort(Names.HEALTH_PORT)
                .endGrpc()
                .withPeriodSeconds(periodSeconds)
                .withTimeoutSeconds(timeoutSeconds)
                .withFailureThreshold(failures)
                .build();
    }

    private static EnvVar value(String name, String value) {
        return new EnvVarBuilder().withName(name).withValue(value).build();
    }

    private static EnvVar field(String name, String path) {
        return new EnvVarBuilder()
                .withName(name)
                .withNewValueFrom()
                .withNewFieldRef("v1", path)
                .endValueFrom()
                .build();
    }

    /** The template has no labels, because Kubernetes never lets a template of claims change. */
    private static PersistentVolumeClaim claim(StorageSpec storage) {
        return new PersistentVolumeClaimBuilder()
                .withNewMetadata()
                .withName(DATA_VOLUME)
                .endMetadata()
                .withNewSpec()
                .withAccessModes("ReadWriteOnce")
                .withStorageClassName(storage.storageClassName())
                .withNewResources()
                .addToRequests(StatefulSetUpdate.STORAGE, storage.size())
                .endResources()
                .endSpec()
                .build();
    }

    private static String retentionPolicy(DeletionPolicy policy) {
        return switch (policy) {
            case RETAIN -> "Retain";
            case DELETE -> "Delete";
        };
    }
}
