package io.moorage.operator.cluster.outside;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.protocol.errors.Reasons;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the listeners of a Gateway, and its controller's answers in the status of routes and policies (Gateway API 1.4). */
@NullMarked
final class GatewayDocuments {
    private GatewayDocuments() {}

    /**
     * Returns the names of the listeners that serve one of the hosts. Unless the user names a listener, it must speak HTTPS, because requests
     * carry credentials.
     *
     * @param hosts names, or wildcards such as *.example.org
     */
    static List<String> listeners(JsonNode gateway, @Nullable String sectionName, List<String> hosts) {
        return gateway.at("/spec/listeners")
                .valueStream()
                .filter(listener -> sectionName == null
                        ? listener.path("protocol").asText().equals("HTTPS")
                        : listener.path("name").asText().equals(sectionName))
                .filter(listener -> hosts.stream()
                        .anyMatch(host -> overlap(listener.path("hostname").asText("*"), host)))
                .map(listener -> listener.path("name").asText())
                .sorted()
                .toList();
    }

    /**
     * Returns those of the listeners that get the requests for a host: the ones with the most specific hostname. If some have the port that
     * clients use, the others do not count.
     */
    static List<String> receivers(JsonNode gateway, List<String> listeners, String host, int port) {
        List<JsonNode> matching = gateway.at("/spec/listeners")
                .valueStream()
                .filter(listener -> listeners.contains(listener.path("name").asText()))
                .filter(listener -> overlap(listener.path("hostname").asText("*"), host))
                .toList();
        Comparator<JsonNode> precedence = Comparator.<JsonNode, Boolean>comparing(
                        listener -> listener.path("port").asInt() == port)
                .thenComparing(listener -> listener.path("hostname").asText().equals(host))
                .thenComparingInt(listener -> listener.path("hostname").asText().length());
        return matching.stream()
                .filter(listener -> matching.stream().noneMatch(other -> precedence.compare(other, listener) > 0))
                .map(listener -> listener.path("name").asText())
                .toList();
    }

    /** Returns a listener that takes the requests for a host from the given ones: it has their port, and a more specific hostname. */
    static Optional<String> findRival(JsonNode gateway, List<String> receivers, String host) {
        List<JsonNode> all = gateway.at("/spec/listeners").valueStream().toList();
        int port = all.stream()
                .filter(listener -> receivers.contains(listener.path("name").asText()))
                .mapToInt(listener -> listener.path("port").asInt())
                .findFirst()
                .orElseThrow();
        List<String> onPort = all.stream()
                .filter(listener -> listener.path("port").asInt() == port)
                .map(listener -> listener.path("name").asText())
                .toList();
        List<String> winners = receivers(gateway, onPort, host, port);
        return winners.stream().anyMatch(receivers::contains)
                ? Optional.empty()
                : winners.stream().findFirst();
    }

    /** Returns the names of the Services that a route or a policy refers to. */
    static List<String> services(JsonNode object) {
        return Stream.of("/spec/targetRefs", "/spec/rules/0/backendRefs")
                .flatMap(references -> object.at(references).findValuesAsText("name").stream())
                .toList();
    }

    private static boolean overlap(String one, String other) {
        return one.equals(other) || covers(one, other) || covers(other, one);
    }

    private static boolean covers(String wildcard, String name) {
        return wildcard.startsWith("*") && name.endsWith(wildcard.substring(1));
    }

    /**
     * What the Gateway's controller says about the present generation of an object.
     *
     * @param refusal present if a listener has refused the object, and none has accepted it
     */
    record Answer(boolean isAccepted, Optional<String> refusal) {}

    /**
     * Reads the answer of one Gateway to an HTTPRoute or a BackendTLSPolicy. Other Gateways and service meshes write to the same status.
     *
     * @param counts whether the answer of a listener counts. An answer that names no listener always does
     */
    static Answer answer(JsonNode object, JsonNode gateway, Predicate<String> counts) {
        long generation = object.at("/metadata/generation").asLong();
        JsonNode status = object.path("status");
        Optional<String> refusal = Optional.empty();
        for (JsonNode parent : status.has("parents") ? status.path("parents") : status.path("ancestors")) {
            JsonNode reference = parent.has("parentRef") ? parent.path("parentRef") : parent.path("ancestorRef");
            if (!refersTo(
                            reference,
                            parent,
                            gateway,
                            object.at("/metadata/namespace").asText())
                    || (reference.has("sectionName")
                            && !counts.test(reference.path("sectionName").asText()))) {
                continue;
            }
            List<JsonNode> conditions = parent.path("conditions")
                    .valueStream()
                    .filter(each -> each.path("observedGeneration").asLong(generation) == generation)
                    .toList();
            Optional<JsonNode> failed =
                    find(conditions, "Accepted", "False").or(() -> find(conditions, "ResolvedRefs", "False"));
            if (failed.isEmpty() && find(conditions, "Accepted", "True").isPresent()) {
                return new Answer(true, Optional.empty());
            }
            refusal = refusal.or(() -> failed.map(GatewayDocuments::describe));
        }
        return new Answer(false, refusal);
    }

    private static boolean refersTo(JsonNode reference, JsonNode parent, JsonNode gateway, String ownNamespace) {
        String namespace = reference.path("namespace").asText(ownNamespace);
        // Traefik 3.7 writes the namespace of the policy in place of that of the Gateway.
        boolean isMislabelled = parent.has("ancestorRef")
                && parent.path("controllerName").asText().startsWith("traefik.io/")
                && namespace.equals(ownNamespace);
        return reference.path("kind").asText("Gateway").equals("Gateway")
                && reference.path("name").equals(gateway.at("/metadata/name"))
                && (isMislabelled
                        || namespace.equals(gateway.at("/metadata/namespace").asText()));
    }

    private static Optional<JsonNode> find(List<JsonNode> conditions, String type, String status) {
        return conditions.stream()
                .filter(each -> each.path("type").asText().equals(type)
                        && each.path("status").asText().equals(status))
                .findFirst();
    }

    private static String describe(JsonNode condition) {
        String text = condition.path("message").asText();
        return Reasons.foreign(condition.path("reason").asText() + (text.isEmpty() ? "" : ": " + text));
    }
}
