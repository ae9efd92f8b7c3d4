package io.moorage.operator.cluster.resources;

import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.AffinityBuilder;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.PodAffinityTerm;
import io.fabric8.kubernetes.api.model.PodAffinityTermBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodSpecBuilder;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.PodTemplateSpecBuilder;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraintBuilder;
import io.fabric8.kubernetes.api.model.Volume;
import io.moorage.crds.PodTemplate;
import io.moorage.crds.PodTemplate.TemplateSpec;
import io.moorage.crds.StorageClusterSpec.AntiAffinity;
import io.moorage.crds.StorageClusterSpec.Placement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Applies what a StorageCluster says about the pods of a component: {@code placement} and {@code podTemplate}.
 *
 * <p>Maps and lists of the pod template are added to those of the operator. A security context replaces the operator's,
 * so that {@code {}} can remove the fixed user id. The first container remains that of Moorage. The custom resource
 * definition refuses additions that would replace anything of the operator.
 */
final class PodCustomization {
    private static final int MAX_WEIGHT = 100;
    private static final String ISTIO_SIDECAR = "sidecar.istio.io/inject";

    private PodCustomization() {}

    /**
     * @param pods of the operator, with one container
     * @param given additions; may be null
     * @param selector selects these pods
     */
    static PodTemplateSpec apply(
            PodTemplateSpec pods, Placement placement, PodTemplate given, Map<String, String> selector) {
        PodTemplateSpec placed = new PodTemplateSpecBuilder(pods)
                .withSpec(place(pods.getSpec(), placement, new LabelSelector(null, selector)))
                .build();
        return given == null ? withPlatformDefaults(placed, pods.getSpec()) : add(placed, given);
    }

    /** Adds a pod template of the spec to the pods of the operator. */
    static PodTemplateSpec add(PodTemplateSpec pods, PodTemplate given) {
        PodTemplateSpec added = new PodTemplateSpecBuilder(pods)
                .editMetadata()
                .withLabels(union(given.metadata().labels(), pods.getMetadata().getLabels()))
                .withAnnotations(
                        union(given.metadata().annotations(), pods.getMetadata().getAnnotations()))
                .endMetadata()
                .withSpec(add(pods.getSpec(), given.spec()))
                .build();
        return withPlatformDefaults(added, pods.getSpec());
    }

    /**
     * Keeps pods out of service meshes, whose ports our NetworkPolicies block, and tells the cluster autoscaler that the operator's emptyDir
     * volumes need not keep a machine. The user's own values count.
     *
     * @param own the pod without the user's volumes
     */
    private static PodTemplateSpec withPlatformDefaults(PodTemplateSpec pods, PodSpec own) {
        Map<String, String> annotations = pods.getMetadata().getAnnotations();
        String scratch = own.getVolumes().stream()
                .filter(volume -> volume.getEmptyDir() != null)
                .map(Volume::getName)
                .collect(Collectors.joining(","));
        // Istio also reads an annotation of this name, which the label would override.
        Map<String, String> defaultLabels = Map.of(
                ISTIO_SIDECAR, annotations.getOrDefault(ISTIO_SIDECAR, "false"), "istio.io/dataplane-mode", "none");
        Map<String, String> defaultAnnotations = Map.of(
                "linkerd.io/inject",
                "disabled",
                "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes",
                scratch);
        return new PodTemplateSpecBuilder(pods)
                .editMetadata()
                .withLabels(union(defaultLabels, pods.getMetadata().getLabels()))
                .withAnnotations(union(defaultAnnotations, annotations))
                .endMetadata()
                .build();
    }

    /** The operator's value counts if both have a key. */
    static Map<String, String> union(Map<String, String> given, Map<String, String> operators) {
        Map<String, String> all = new TreeMap<>(given);
        all.putAll(operators);
        return all;
    }

    private static PodSpec add(PodSpec pod, TemplateSpec given) {
        Container ours = pod.getContainers().get(0);
        List<Container> containers = new ArrayList<>(List.of(ours));
        for (Container container : given.containers()) {
            if (container.getName().equals(ours.getName())) {
                containers.set(0, add(ours, container));
            } else {
                containers.add(container);
            }
        }
        return new PodSpecBuilder(pod)
                .withPriorityClassName(given.priorityClassName())
                .withSecurityContext(
                        given.securityContext() == null ? pod.getSecurityContext() : given.securityContext())
                .withSchedulerName(given.schedulerName())
                .withRuntimeClassName(given.runtimeClassName())
                .withHostAliases(given.hostAliases())
                .withDnsConfig(given.dnsConfig())
                .addAllToVolumes(given.volumes())
                .withInitContainers(given.initContainers())
                .withContainers(containers)
                .build();
    }

    private static Container add(Container ours, Container given) {
        return new ContainerBuilder(ours)
                .addAllToEnv(given.getEnv())
                .withEnvFrom(given.getEnvFrom())
                .addAllToVolumeMounts(given.getVolumeMounts())
                .withSecurityContext(
                        given.getSecurityContext() == null ? ours.getSecurityContext() : given.getSecurityContext())
                .build();
    }

    private static PodSpec place(PodSpec pod, Placement placement, LabelSelector pods) {
        return new PodSpecBuilder(pod)
                .withNodeSelector(placement.nodeSelector().isEmpty() ? null : placement.nodeSelector())
                .withTolerations(placement.tolerations())
                .withAffinity(affinity(placement.affinity(), placement.antiAffinity(), pods))
                .withTopologySpreadConstraints(spread(placement, pods))
                .build();
    }

    private static List<TopologySpreadConstraint> spread(Placement placement, LabelSelector pods) {
        if (placement.topologySpreadConstraints().isEmpty()) {
            return List.of(new TopologySpreadConstraintBuilder()
                    .withMaxSkew(1)
                    .withTopologyKey(placement.zoneKey())
                    .withWhenUnsatisfiable("ScheduleAnyway")
                    .withLabelSelector(pods)
                    .build());
        }
        return placement.topologySpreadConstraints().stream()
                .map(constraint -> constraint.getLabelSelector() != null
                        ? constraint
                        : new TopologySpreadConstraintBuilder(constraint)
                                .withLabelSelector(pods)
                                .build())
                .toList();
    }

    /**
     * Keeps pods on different machines.
     *
     * @param given affinity of the spec, which stays as it is; may be null
     * @param pods selects the pods that avoid each other
     */
    static Affinity affinity(Affinity given, AntiAffinity antiAffinity, LabelSelector pods) {
        PodAffinityTerm term = new PodAffinityTermBuilder()
                .withTopologyKey("kubernetes.io/hostname")
                .withLabelSelector(pods)
                .build();
        AffinityBuilder affinity = given == null ? new AffinityBuilder() : new AffinityBuilder(given);
        return switch (antiAffinity) {
            case NONE -> given;
            case REQUIRED ->
                affinity.editOrNewPodAntiAffinity()
                        .addToRequiredDuringSchedulingIgnoredDuringExecution(term)
                        .endPodAntiAffinity()
                        .build();
            case PREFERRED ->
                affinity.editOrNewPodAntiAffinity()
                        .addNewPreferredDuringSchedulingIgnoredDuringExecution()
                        .withWeight(MAX_WEIGHT)
                        .withPodAffinityTerm(term)
                        .endPreferredDuringSchedulingIgnoredDuringExecution()
                        .endPodAntiAffinity()
                        .build();
        };
    }
}
