package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.EnvFromSource;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.HostAlias;
import io.fabric8.kubernetes.api.model.PodDNSConfig;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.Toleration;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.moorage.crds.PodTemplate.TemplateMetadata;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The pod that runs the jobs of a cluster. It has single fields instead of a {@link PodTemplate}, whose schema would not fit into the
 * definition a third time (docs/development/design/upgrades.md).
 */
@NullMarked
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record MoverSpec(
        @JsonPropertyDescription(
                "Container image. If omitted, the image that belongs to the operator's version, whatever spec.image says.")
        @Size(min = 1, max = 512)
        @Pattern("^[!-~]+$")
        @Nullable
        String image,

        @JsonPropertyDescription(
                "CPU and memory, as resources of a container. If omitted, it requests 100m CPU and 768Mi memory, with a limit of 768Mi memory.")
        @Nullable
        ResourceRequirements resources,

        @JsonPropertyDescription("Machines on which the mover runs.") @Nullable
        MoverPlacement placement,

        @JsonPropertyDescription(
                "Annotations of the mover's ServiceAccount, such as eks.amazonaws.com/role-arn for a workload identity.")
        @Size(max = 64)
        Map<String, String> serviceAccountAnnotations,

        @JsonPropertyDescription("Labels and annotations of the pod, as in spec.podTemplate.metadata.") @Nullable
        TemplateMetadata podMetadata,

        @JsonPropertyDescription("PriorityClass of the pod.") @Size(min = 1, max = 253) @Nullable
        String priorityClassName,

        @JsonPropertyDescription(
                "Replaces the security context of the pod, as a whole. {} leaves user and groups to the platform.")
        @Nullable
        PodSecurityContext securityContext,

        @JsonPropertyDescription("Additional entries of the pod's /etc/hosts.") @Size(max = 64)
        List<HostAlias> hostAliases,

        @JsonPropertyDescription("DNS servers and options in addition to those of Kubernetes.") @Nullable
        PodDNSConfig dnsConfig,

        @JsonPropertyDescription("Environment variables, as env of a container.")
        @ValidationRule(
                value = "self.all(e, !(e.name.startsWith('MOORAGE_') || e.name == 'JAVA_TOOL_OPTIONS'))",
                message = "leave out JAVA_TOOL_OPTIONS and MOORAGE_*: use JDK_JAVA_OPTIONS for options of Java")
        List<EnvVar> env,

        @JsonPropertyDescription("Sources of environment variables, as envFrom of a container.") @Size(max = 16)
        List<EnvFromSource> envFrom,

        @JsonPropertyDescription("Volumes for volumeMounts, as volumes of a pod.")
        @Size(max = 32)
        @ValidationRule(
                value = "self.all(v, !(v.name in ['config', 'tls', 'tmp']))",
                message = "rename the volume: config, tls and tmp are volumes of the operator")
        List<Volume> volumes,

        @JsonPropertyDescription("Mounts, as volumeMounts of a container.")
        @ValidationRule(
                value =
                        "self.all(m, !(m.mountPath in ['/', '/tmp'] || m.mountPath.startsWith('/app') || m.mountPath.startsWith('/etc/moorage')))",
                message = "mount the volume elsewhere: /, /tmp, /app and /etc/moorage* hold files of Moorage")
        List<VolumeMount> volumeMounts) {
    public MoverSpec {
        serviceAccountAnnotations = sorted(serviceAccountAnnotations);
        hostAliases = hostAliases == null ? List.of() : List.copyOf(hostAliases);
        env = env == null ? List.of() : List.copyOf(env);
        envFrom = envFrom == null ? List.of() : List.copyOf(envFrom);
        volumes = volumes == null ? List.of() : List.copyOf(volumes);
        volumeMounts = volumeMounts == null ? List.of() : List.copyOf(volumeMounts);
    }

    private static Map<String, String> sorted(@Nullable Map<String, String> entries) {
        return entries == null ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(entries));
    }

    /** Machines on which the mover runs. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record MoverPlacement(
            @JsonPropertyDescription("Labels that a machine must have, as nodeSelector of a pod.") @Size(max = 64)
            Map<String, String> nodeSelector,

            @JsonPropertyDescription("Affinity, as affinity of a pod.") @Nullable
            Affinity affinity,

            @JsonPropertyDescription(
                    "Taints that the pod tolerates, as tolerations of a pod. It leaves a machine that is not ready or unreachable after 30 s, unless one of these tolerates that taint.")
            @Size(max = 64)
            List<Toleration> tolerations) {
        public MoverPlacement {
            nodeSelector = sorted(nodeSelector);
            tolerations = tolerations == null ? List.of() : List.copyOf(tolerations);
        }
    }

    /** Jackson filter that leaves out a spec in which nothing is set: it equals every such spec. */
    static final class Unset {
        @Override
        public boolean equals(@Nullable Object value) {
            return MoverSpecBuilder.builder().build().equals(value);
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }
}
