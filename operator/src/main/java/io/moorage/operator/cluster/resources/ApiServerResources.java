package io.moorage.operator.cluster.resources;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceAccount;
import io.fabric8.kubernetes.api.model.ServiceAccountBuilder;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.autoscaling.v2.HorizontalPodAutoscaler;
import io.fabric8.kubernetes.api.model.autoscaling.v2.HorizontalPodAutoscalerBuilder;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetBuilder;
import io.fabric8.kubernetes.api.model.rbac.PolicyRule;
import io.fabric8.kubernetes.api.model.rbac.PolicyRuleBuilder;
import io.fabric8.kubernetes.api.model.rbac.Role;
import io.fabric8.kubernetes.api.model.rbac.RoleBinding;
import io.fabric8.kubernetes.api.model.rbac.RoleBindingBuilder;
import io.fabric8.kubernetes.api.model.rbac.RoleBuilder;
import io.moorage.crds.ApiSpec;
import io.moorage.crds.ApiSpec.ApiAutoscaling;
import io.moorage.crds.ApiSpec.OidcIssuer;
import io.moorage.crds.ApiSpec.ServiceType;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Moorage;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.common.Names;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The objects of a cluster's API servers other than their Deployment: configuration, network, permissions, scaling. */
public final class ApiServerResources {
    static final String CONFIG_FILE = "api.yaml";
    /** How long a stopping API server lets running requests finish. */
    static final int SHUTDOWN_SECONDS = 30;

    /** Mount point of the optional Secret with the cluster's keys for S3 server-side encryption. */
    static final String S3_ENCRYPTION_KEYS = "/etc/moorage-s3-encryption";

    /** Names of the ports, in the container and in the Service. */
    static final String HTTP = "http";

    static final String S3 = "s3";
    static final String ADMIN = "admin";

    /** Mount point of the certificate that spec.api.tls names. */
    static final String SERVER_TLS_DIRECTORY = "/etc/moorage-server-tls";

    /** Mount point of the volume for spec.api.cache.diskSize. */
    static final String CACHE_DIRECTORY = "/var/cache/moorage";

    /** Entry of the Secret with the API servers' certificate: the keys that sign session tokens. */
    public static final String SESSION_KEYS = "session-keys";

    private static final String CLUSTERS = "storageclusters";
    private static final String RBAC = "rbac.authorization.k8s.io";

    private ApiServerResources() {}

    private static ObjectMeta metadata(StorageCluster cluster) {
        return ClusterResources.metadata(cluster, Names.API_SERVER, Names.api(cluster));
    }

    static ConfigMap configMap(StorageCluster cluster) {
        return new ConfigMapBuilder()
                .withMetadata(metadata(cluster))
                .withData(Map.of(CONFIG_FILE, configFile(cluster)))
                .build();
    }

    static String configFile(StorageCluster cluster) {
        ApiSpec api = cluster.getSpec().api();
        Map<String, String> keys = new TreeMap<>();
        keys.put("server.port", String.valueOf(Names.API_PORT));
        keys.put("server.shutdown-seconds", String.valueOf(SHUTDOWN_SECONDS));
        keys.put("server.tls-directory", api.tls() == null ? PodTemplates.TLS_DIRECTORY : SERVER_TLS_DIRECTORY);
        keys.put("administration.port", String.valueOf(Names.ADMIN_PORT));
        keys.put("s3.port", String.valueOf(Names.S3_PORT));
        keys.put("s3.encryption-keys-file", S3_ENCRYPTION_KEYS + "/keys");
        keys.put("metrics.port", String.valueOf(Names.METRICS_PORT));
        keys.put("health.port", String.valueOf(Names.HEALTH_PORT));
        keys.put("tls.directory", PodTemplates.TLS_DIRECTORY);
        keys.put("sessions.keys-file", PodTemplates.TLS_DIRECTORY + "/" + SESSION_KEYS);
        keys.put("kubernetes.cluster", cluster.getMetadata().getName());
        keys.put("kubernetes.namespace", cluster.getMetadata().getNamespace());
        keys.putAll(specSettings(api));
        return PodTemplates.yaml(keys, "the API servers' configuration");
    }

    /** The keys of the configuration that follow from the spec alone. */
    static Map<String, String> specSettings(ApiSpec api) {
        Map<String, String> keys = new TreeMap<>();
        if (!api.trustedProxies().isEmpty()) {
            keys.put("server.trusted-proxies", String.join(",", api.trustedProxies()));
        }
        if (!api.webhookNetworks().isEmpty()) {
            keys.put("webhooks.allow", String.join(",", api.webhookNetworks()));
        }
        if (api.cache() != null) {
            addCacheKeys(api.cache(), keys);
        }
        if (api.s3() != null) {
            keys.put("s3.signature-v2", api.s3().signatureV2().toString());
            keys.put("s3.strict-buckets", api.s3().strictBuckets().toString());
            keys.put("s3.block-public-access", api.s3().blockPublicAccess().toString());
        }
        if (!api.s3Domains().isEmpty()) {
            keys.put("s3.domains", String.join(",", api.s3Domains()));
        }
        return keys;
    }

    private static void addCacheKeys(ApiSpec.ApiCache cache, Map<String, String> keys) {
        if (cache.memorySize() != null) {
            keys.put("cache.memory-size", String.valueOf(PromisedSpace.bytes(cache.memorySize())));
        }
        if (cache.diskSize() != null) {
            keys.put("cache.directory", CACHE_DIRECTORY);
            keys.put("cache.disk-size", String.valueOf(PromisedSpace.bytes(cache.diskSize())));
        }
        if (cache.ttl() != null) {
            keys.put("cache.ttl", cache.ttl());
        }
    }

    /**
     * The Service for users. It lacks the ports for administration and metrics, because a load balancer may expose it to
     * the Internet.
     */
    static Service service(StorageCluster cluster) {
        var service = cluster.getSpec().api().service();
        ObjectMeta metadata = ClusterResources.metadata(cluster, Names.API_SERVER, Names.apiService(cluster));
        metadata.setAnnotations(service.annotations());
        // For https, Azure's load balancer would probe the path /, which needs credentials, and take all servers for
        // dead.
        String protocol = service.type() == ServiceType.LOAD_BALANCER ? "tls" : "https";
        return new ServiceBuilder()
                .withMetadata(metadata)
                .withNewSpec()
                .withType(serviceType(service.type()))
                .withSelector(Names.selector(cluster, Names.API_SERVER))
                .withPorts(
                        StorageNodeResources.port(HTTP, service.port(), protocol),
                        StorageNodeResources.port(S3, Names.S3_PORT, protocol))
                .endSpec()
                .build();
    }

    /** The Service for the routes of a Gateway. */
    public static Service routesService(StorageCluster cluster) {
        return new ServiceBuilder()
                .withMetadata(ClusterResources.metadata(cluster, Names.API_SERVER, Names.routesService(cluster)))
                .withNewSpec()
                .withType("ClusterIP")
                .withSelector(Names.selector(cluster, Names.API_SERVER))
                .withPorts(
                        StorageNodeResources.port(
                                HTTP, cluster.getSpec().api().service().port(), "https"),
                        StorageNodeResources.port(S3, Names.S3_PORT, "https"))
                .endSpec()
                .build();
    }

    /** The Service for administrators, which is reachable only from within Kubernetes. */
    static Service adminService(StorageCluster cluster) {
        return new ServiceBuilder()
                .withMetadata(ClusterResources.metadata(cluster, Names.API_SERVER, Names.admin(cluster)))
                .withNewSpec()
                .withType("ClusterIP")
                .withSelector(Names.selector(cluster, Names.API_SERVER))
                .withPorts(StorageNodeResources.port(ADMIN, Names.ADMIN_PORT))
                .endSpec()
                .build();
    }

    private static String serviceType(ServiceType type) {
        return switch (type) {
            case CLUSTER_IP -> "ClusterIP";
            case NODE_PORT -> "NodePort";
            case LOAD_BALANCER -> "LoadBalancer";
        };
    }

    /** Lets Kubernetes evict one API server at a time. */
    static PodDisruptionBudget disruptionBudget(StorageCluster cluster) {
        return new PodDisruptionBudgetBuilder()
                .withMetadata(metadata(cluster))
                .withNewSpec()
                .withMaxUnavailable(new IntOrString(1))
                // An API server that is not ready holds no data, so it need not block the drain of a machine.
                .withUnhealthyPodEvictionPolicy("AlwaysAllow")
                .withNewSelector()
                .withMatchLabels(Names.selector(cluster, Names.API_SERVER))
                .endSelector()
                .endSpec()
                .build();
    }

    /** Scales the API servers by CPU use. @param cluster one with spec.api.autoscaling */
    static HorizontalPodAutoscaler autoscaler(StorageCluster cluster) {
        ApiAutoscaling bounds = cluster.getSpec().api().autoscaling();
        return new HorizontalPodAutoscalerBuilder()
                .withMetadata(metadata(cluster))
                .withNewSpec()
                .withNewScaleTargetRef()
                .withApiVersion("apps/v1")
                .withKind("Deployment")
                .withName(Names.api(cluster))
                .endScaleTargetRef()
                .withMinReplicas(bounds.minReplicas())
                .withMaxReplicas(bounds.maxReplicas())
                .addNewMetric()
                .withType("Resource")
                .withNewResource()
                .withName("cpu")
                .withNewTarget()
                .withType("Utilization")
                .withAverageUtilization(bounds.targetCpuPercent())
                .endTarget()
                .endResource()
                .endMetric()
                .endSpec()
                .build();
    }

    static ServiceAccount serviceAccount(StorageCluster cluster) {
        return new ServiceAccountBuilder()
                .withMetadata(metadata(cluster))
                .editMetadata()
                .addToAnnotations(cluster.getSpec().api().serviceAccountAnnotations())
                .endMetadata()
                // The Deployment asks for the token explicitly.
                .withAutomountServiceAccountToken(false)
                .build();
    }

    /**
     * What the API servers may do in Kubernetes, in their own namespace only: read StorageClusters, Volumes and
     * StorageUsers, list backups, change Volumes and their own StorageCluster, and read the Secrets of the cluster's users and cold stores and
     * the ConfigMaps and Secrets that spec.api.oidc names. They can change StorageUsers only with spec.api.manageUsers, because an attacker who controls
     * an API server can then keep access by a user of their own.
     *
     * <p>A Role cannot restrict which fields they change. The chart's admission policy does: only spec.nodes and
     * spec.maintenance of the StorageCluster.
     *
     * @param userSecrets names of the Secrets that they may read
     */
    public static Role role(StorageCluster cluster, List<String> userSecrets) {
        List<PolicyRule> rules = new ArrayList<>();
        rules.add(rule(Moorage.GROUP, List.of(CLUSTERS, "volumes", "storageusers"), "get", "list", "watch")
                .build());
        rules.add(
                rule(Moorage.GROUP, List.of("backups", "scheduledbackups", "restores", "imports", "snapshots"), "list")
                        .build());
        boolean managesUsers = Boolean.TRUE.equals(cluster.getSpec().api().manageUsers());
        rules.add(rule(
                        Moorage.GROUP,
                        managesUsers ? List.of("volumes", "storageusers") : List.of("volumes"),
                        "create",
                        "patch",
                        "delete")
                .build());
        rules.add(rule(Moorage.GROUP, List.of(CLUSTERS), "patch")
                .withResourceNames(cluster.getMetadata().getName())
                .build());
        Stream<String> clientSecrets = cluster.getSpec().api().oidc().stream()
                .map(OidcIssuer::clientSecretRef)
                .filter(Objects::nonNull)
                .map(Reference::name);
        addRead(
                rules,
                "secrets",
                Stream.concat(userSecrets.stream(), clientSecrets).distinct().toList());
        addRead(
                rules,
                "configmaps",
                cluster.getSpec().api().oidc().stream()
                        .map(OidcIssuer::caConfigMap)
                        .filter(Objects::nonNull)
                        .distinct()
                        .sorted()
                        .toList());
        return new RoleBuilder()
                .withMetadata(metadata(cluster))
                .withRules(rules)
                .build();
    }

    /** A rule without resource names would grant access to every object of the type. */
    private static void addRead(List<PolicyRule> rules, String resource, List<String> names) {
        if (!names.isEmpty()) {
            rules.add(
                    rule("", List.of(resource), "get").withResourceNames(names).build());
        }
    }

    static RoleBinding roleBinding(StorageCluster cluster) {
        return new RoleBindingBuilder()
                .withMetadata(metadata(cluster))
                .withNewRoleRef(RBAC, "Role", Names.api(cluster))
                .addNewSubject()
                .withKind("ServiceAccount")
                .withName(Names.api(cluster))
                .withNamespace(cluster.getMetadata().getNamespace())
                .endSubject()
                .build();
    }

    private static PolicyRuleBuilder rule(String group, List<String> resources, String... verbs) {
        return new PolicyRuleBuilder()
                .withApiGroups(group)
                .withResources(resources)
                .withVerbs(verbs);
    }
}
