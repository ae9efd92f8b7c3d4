package io.moorage.operator.cluster.outside;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.moorage.crds.ApiSpec.ApiGateway;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.ApiStatus;
import io.moorage.operator.cluster.outside.GatewayDocuments.Answer;
import io.moorage.operator.cluster.outside.OutsideObjects.Piece;
import io.moorage.operator.cluster.resources.Applier;
import io.moorage.operator.cluster.resources.Applier.ApplyAction;
import io.moorage.operator.cluster.resources.ClusterResources.HashedObject;
import io.moorage.operator.cluster.resources.ServerSideApply;
import io.moorage.operator.cluster.resources.UnappliableException;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.Names;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the routes that spec.api.gateway asks for, their Service and TLS policy, and Traefik's transport. Thread-safe.
 *
 * <p>Kubernetes may lack these types, so they are not watched: each round reads the objects that its cluster needs. The operator looks for
 * each needless object only once, so a cluster without outside access costs no further requests.
 *
 * <p>Routes have their own Service, because a service mesh applies a TLS policy to every client of its Service, and would wrap their TLS in
 * its own. A stored policy that names the Service of the clients stays as it is, because the user's own routes may rely on it.
 */
@NullMarked
public final class OutsideAccess {
    /** How long the Gateway's controller may take to answer a change, before that is a finding. */
    static final Duration PATIENCE = Duration.ofMinutes(1);

    /**
     * The result of a round.
     *
     * @param restUrl present if the Gateway serves REST
     * @param s3Url present if the Gateway serves S3
     * @param hasTransport whether the operator's transport for Traefik exists
     * @param pending what the Gateway has yet to answer
     */
    public record Outcome(
            Optional<String> restUrl,
            Optional<String> s3Url,
            boolean hasTransport,
            List<String> pending,
            List<Explanation> problems) {
        /** For a round that changes nothing, as that of a paused cluster. The addresses stay in the status. */
        public static Outcome unchanged(StorageCluster cluster) {
            Optional<ApiStatus> api = Optional.ofNullable(cluster.getStatus())
                    .filter(status -> cluster.getSpec().api().gateway() != null)
                    .map(StorageClusterStatus::api);
            return new Outcome(
                    api.map(ApiStatus::externalEndpoint),
                    api.map(ApiStatus::externalS3Endpoint),
                    false,
                    List.of(),
                    List.of());
        }
    }

    /** Only the rounds of its cluster use it, one at a time. */
    private static final class Memory {
        final Set<Piece> knownAbsent = EnumSet.noneOf(Piece.class);
        final Set<Piece> knownPresent = EnumSet.noneOf(Piece.class);
        Instant lastChange = Instant.EPOCH;
    }

    private final Applier applier = new Applier(Set.of());
    private final ClusterMemories.Part<Memory> memories;

    public OutsideAccess(ClusterMemories memories) {
        this.memories = memories.newPart();
    }

    /**
     * Creates, changes and removes the objects of a cluster. Failures become problems of the outcome.
     *
     * @param configMaps those of the cluster
     */
    public Outcome reconcile(
            StorageCluster cluster,
            ApiExposure exposure,
            Collection<ConfigMap> configMaps,
            Context<?> context,
            Instant now) {
        boolean hasPublicCa = configMaps.stream()
                .filter(map -> map.getMetadata().getName().equals(Names.authority(cluster)))
                .anyMatch(map -> map.getData().getOrDefault("ca.crt", "").isBlank());
        return new Round(cluster, new OutsideObjects(cluster, hasPublicCa), context, now).run(exposure);
    }

    /** One round for one cluster. */
    private final class Round {
        private final StorageCluster cluster;
        private final OutsideObjects objects;
        private final Context<?> context;
        private final KubernetesClient kubernetes;
        private final Instant now;
        private final Memory memory;
        private final Set<Piece> needless = EnumSet.allOf(Piece.class);
        private final Map<Piece, Optional<HasMetadata>> stored = new EnumMap<>(Piece.class);
        private final List<String> pending = new ArrayList<>();
        private final List<Explanation> problems = new ArrayList<>();
        private Optional<String> restUrl = Optional.empty();
        private Optional<String> s3Url = Optional.empty();

        Round(StorageCluster cluster, OutsideObjects objects, Context<?> context, Instant now) {
            this.cluster = cluster;
            this.objects = objects;
            this.context = context;
            this.kubernetes = context.getClient();
            this.now = now;
            this.memory = memories.get(cluster, Memory::new);
        }

        Outcome run(ApiExposure exposure) {
            ApiGateway named = cluster.getSpec().api().gateway();
            if (named != null) {
                try {
                    if (exposure.hasService()) {
                        keepRoutes(named);
                    } else {
                        keepGatewayObjects(named);
                    }
                } catch (KubernetesClientException | UnappliableException e) {
                    keepGatewayObjects(named);
                    restUrl = Optional.empty();
                    s3Url = Optional.empty();
                    report(
                            Reason.ROUTE_NOT_ACCEPTED,
                            "spec.api.gateway: " + describe(e)
                                    + "; if the operator lacks a right, upgrade the chart, or copy its rights into your roles");
                }
            }
            boolean hasTransport = exposure.needsTransport() && keepTransport(exposure);
            if (exposure.namesTransport()) {
                // The Service drops its reference first.
                needless.remove(Piece.TRANSPORT);
            }
            removeNeedless();
            return new Outcome(restUrl, s3Url, hasTransport, List.copyOf(pending), List.copyOf(problems));
        }

        /** A round that cannot decide removes only the route of a host that the spec no longer has. */
        private void keepGatewayObjects(ApiGateway named) {
            needless.removeAll(Set.of(Piece.POLICY, Piece.SERVICE));
            if (named.host() != null) {
                needless.remove(Piece.REST_ROUTE);
            }
            if (named.s3Host() != null) {
                needless.remove(Piece.S3_ROUTE);
            }
        }

        private void keepRoutes(ApiGateway named) {
            if (!isKnown(Piece.POLICY) || !isKnown(Piece.REST_ROUTE)) {
                report(
                        Reason.GATEWAY_API_MISSING,
                        "spec.api.gateway needs HTTPRoute and BackendTLSPolicy of " + Piece.POLICY.apiVersion
                                + "; install the definitions of the Gateway API 1.4 or newer, or remove the field");
                return;
            }
            GenericKubernetesResource found =
                    kubernetes.resource(objects.gateway(named)).get();
            if (found == null) {
                report(
                        Reason.ROUTE_NOT_ACCEPTED,
                        "spec.api.gateway: " + title(named)
                                + " does not exist; create it, or correct name and namespace");
                // The user's own routes rely on such a policy when the Gateway returns.
                if (GatewayDocuments.services(read(Piece.POLICY)).contains(Names.apiService(cluster))) {
                    needless.remove(Piece.POLICY);
                }
                return;
            }
            JsonNode gateway = json(found);
            List<String> present = GatewayDocuments.services(read(Piece.POLICY));
            List<String> targets =
                    present.contains(Names.apiService(cluster)) ? present : List.of(Names.routesService(cluster));
            if (targets.contains(Names.routesService(cluster))) {
                keep(Piece.SERVICE, Map.of());
            }
            // Without the policy, the proxy would send the requests of a route as plain text.
            JsonNode policy = keep(Piece.POLICY, objects.policySpec(targets));
            // A user may have added other Services to the policy.
            String service = targets.contains(Names.routesService(cluster))
                    ? Names.routesService(cluster)
                    : Names.apiService(cluster);
            if (named.host() != null) {
                int port = cluster.getSpec().api().service().port();
                restUrl = keepRoute(Piece.REST_ROUTE, named, gateway, List.of(named.host()), service, port);
            }
            if (named.s3Host() != null) {
                List<String> hosts = List.of(named.s3Host(), "*." + named.s3Host());
                s3Url = keepRoute(Piece.S3_ROUTE, named, gateway, hosts, service, Names.S3_PORT);
            }
            // A controller judges a policy only for the routes that it has accepted.
            if ((restUrl.isPresent() || s3Url.isPresent())
                    && !isAccepted(Piece.POLICY, GatewayDocuments.answer(policy, gateway, any -> true), title(named))) {
                restUrl = Optional.empty();
                s3Url = Optional.empty();
            }
        }

        private String title(ApiGateway named) {
            return "Gateway " + objects.namespace(named) + "/" + named.name();
        }

        /** Returns the URL of the first host if the listener that gets its requests has accepted the route. */
        private Optional<String> keepRoute(
                Piece route, ApiGateway named, JsonNode gateway, List<String> hosts, String service, int port) {
            String host = hosts.get(0);
            List<String> listeners = GatewayDocuments.listeners(gateway, named.sectionName(), hosts);
            List<String> receivers = GatewayDocuments.receivers(gateway, listeners, host, named.port());
            if (receivers.isEmpty()) {
                report(
                        Reason.ROUTE_NOT_ACCEPTED,
                        "spec.api.gateway: " + title(named) + " has no "
                                + (named.sectionName() == null ? "HTTPS listener" : "listener " + named.sectionName())
                                + " for " + host + "; add one, or correct the host or sectionName");
                return Optional.empty();
            }
            JsonNode kept = keep(route, objects.routeSpec(named, listeners, hosts, service, port));
            Optional<String> rival = GatewayDocuments.findRival(gateway, receivers, host);
            if (rival.isPresent()) {
                report(
                        Reason.ROUTE_NOT_ACCEPTED,
                        "spec.api.gateway: listener " + rival.get() + " of " + title(named) + " gets the requests for "
                                + host + "; name it as sectionName, or remove that field");
                return Optional.empty();
            }
            return isAccepted(route, GatewayDocuments.answer(kept, gateway, receivers::contains), title(named))
                    ? Optional.of("https://" + host + (named.port() == 443 ? "" : ":" + named.port()))
                    : Optional.empty();
        }

        private boolean isAccepted(Piece piece, Answer answer, String gateway) {
            String object = piece.kind + " " + piece.objectName(cluster);
            if (answer.refusal().isPresent()) {
                report(
                        Reason.ROUTE_NOT_ACCEPTED,
                        gateway + " refuses " + object + " (" + answer.refusal().get()
                                + "); check the listener's allowedRoutes and certificate");
            } else if (!answer.isAccepted() && now.isBefore(memory.lastChange.plus(PATIENCE))) {
                pending.add("waiting for " + gateway + " to accept " + object);
            } else if (!answer.isAccepted()) {
                report(
                        Reason.ROUTE_NOT_ACCEPTED,
                        gateway + " has not answered " + object + "; check that its controller runs, watches namespace "
                                + cluster.getMetadata().getNamespace() + ", and supports " + piece.kind);
            }
            return answer.isAccepted();
        }

        private boolean keepTransport(ApiExposure exposure) {
            String cause = "Kubernetes lacks that type";
            try {
                if (isKnown(Piece.TRANSPORT)) {
                    keep(Piece.TRANSPORT, objects.transportSpec());
                    return true;
                }
            } catch (KubernetesClientException | UnappliableException e) {
                needless.remove(Piece.TRANSPORT);
                if (exposure.namesTransport()) {
                    reportRefusal("keeping", Piece.TRANSPORT, e);
                    return true;
                }
                cause = describe(e);
            }
            report(
                    Reason.TRANSPORT_MISSING,
                    "Traefik needs a ServersTransport to verify the API servers, but " + cause
                            + "; it needs the definitions of Traefik 3.4 or newer, and the chart's rights. Or name your own transport as "
                            + ApiExposure.TRAEFIK_TRANSPORT + " in spec.api.service.annotations");
            return false;
        }

        /** Applies an object, and returns it as it is stored. Returns a missing node if it has changed, because no answer counts then. */
        private JsonNode keep(Piece piece, Map<String, Object> spec) {
            needless.remove(piece);
            memory.knownAbsent.remove(piece);
            ApplyAction action = applier.apply(HashedObject.of(piece.object(cluster, spec)), find(piece), context)
                    .action();
            memory.knownPresent.add(piece);
            if (action == ApplyAction.UNCHANGED) {
                return read(piece);
            }
            if (action != ApplyAction.WAITING) {
                memory.lastChange = now;
            }
            return MissingNode.getInstance();
        }

        /** Asks Kubernetes once in a round. */
        private Optional<HasMetadata> find(Piece piece) {
            return stored.computeIfAbsent(
                    piece,
                    any -> Optional.ofNullable(
                            kubernetes.resource(piece.object(cluster, Map.of())).get()));
        }

        private JsonNode read(Piece piece) {
            return find(piece).map(this::json).orElse(MissingNode.getInstance());
        }

        private void removeNeedless() {
            needless.removeAll(memory.knownAbsent);
            boolean hasRoute = false;
            for (Piece piece : needless) {
                if (hasRoute && (piece == Piece.POLICY || piece == Piece.SERVICE)) {
                    continue;
                }
                if (remove(piece)) {
                    memory.knownAbsent.add(piece);
                    memory.knownPresent.remove(piece);
                } else {
                    hasRoute |= piece.isRoute();
                }
            }
        }

        /** Returns whether the cluster is rid of the object. If it is not, the outcome says why. */
        private boolean remove(Piece piece) {
            try {
                if (!isKnown(piece) || !isOwn(find(piece))) {
                    return true;
                }
                memory.knownPresent.add(piece);
                if (applier.remove(piece.object(cluster, Map.of()), context).action() == ApplyAction.REMOVED) {
                    memory.lastChange = now;
                }
                stored.remove(piece);
                find(piece).ifPresent(left -> reportFinalizers(piece, left));
                return find(piece).isEmpty();
            } catch (KubernetesClientException | UnappliableException e) {
                // Roles that an administrator wrote for an earlier release lack these types.
                if (isForbidden(e) && !memory.knownPresent.contains(piece) && !(piece.isRoute() && hasPolicy())) {
                    return true;
                }
                reportRefusal("removing", piece, e);
                return false;
            }
        }

        private void reportFinalizers(Piece piece, HasMetadata object) {
            String wait = "the deletion of " + piece.kind + " " + piece.objectName(cluster)
                    + " waits for its finalizers " + object.getFinalizers();
            if (now.isBefore(memory.lastChange.plus(PATIENCE))) {
                pending.add(wait);
            } else {
                report(Reason.REJECTED_BY_KUBERNETES, wait + "; check that their controllers run");
            }
        }

        /** A policy shows that routes may exist, although they cannot be read. */
        private boolean hasPolicy() {
            try {
                return isKnown(Piece.POLICY) && isOwn(find(Piece.POLICY));
            } catch (KubernetesClientException e) {
                return !isForbidden(e);
            }
        }

        private boolean isOwn(Optional<HasMetadata> object) {
            return object.filter(found -> found.hasOwnerReferenceFor(cluster)).isPresent();
        }

        /** A failure that is no refusal may end by itself. */
        private void reportRefusal(String action, Piece piece, RuntimeException failure) {
            String step = action + " " + piece.kind + " " + piece.objectName(cluster) + ": " + describe(failure);
            if (failure instanceof UnappliableException refusal) {
                report(refusal.reason(), Reasons.of(refusal));
            } else if (isForbidden(failure)) {
                report(Reason.REJECTED_BY_KUBERNETES, step + "; upgrade the chart, or copy its rights into your roles");
            } else {
                pending.add(step);
            }
        }

        private boolean isKnown(Piece piece) {
            return piece == Piece.SERVICE || kubernetes.supports(piece.apiVersion, piece.kind);
        }

        private JsonNode json(HasMetadata object) {
            return kubernetes.getKubernetesSerialization().convertValue(object, JsonNode.class);
        }

        private void report(Reason reason, String message) {
            problems.add(new Explanation(reason, message));
        }
    }

    private static boolean isForbidden(RuntimeException failure) {
        return failure instanceof KubernetesClientException refusal
                && refusal.getCode() == HttpURLConnection.HTTP_FORBIDDEN;
    }

    private static String describe(RuntimeException failure) {
        return failure instanceof KubernetesClientException refusal
                ? ServerSideApply.describe(refusal)
                : Reasons.of(failure);
    }
}
