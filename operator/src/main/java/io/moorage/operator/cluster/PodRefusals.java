package io.moorage.operator.cluster;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.Names;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Quotes why Kubernetes does not create pods or their claims: a ResourceQuota, a LimitRange, Pod Security, a policy or a webhook. */
@NullMarked
final class PodRefusals {
    private static final Logger LOG = LoggerFactory.getLogger(PodRefusals.class);
    private static final String FAILED = "FailedCreate";
    private static final String RETRIED_AT = "moorage.io/retried-at";

    private PodRefusals() {}

    /** A StatefulSet has no conditions, so this reads its events, and only while it lacks a pod. */
    static Optional<String> ofStatefulSet(StatefulSet set, Collection<Pod> pods, KubernetesClient kubernetes) {
        Set<String> present =
                pods.stream().map(pod -> pod.getMetadata().getName()).collect(Collectors.toSet());
        List<String> missing = IntStream.range(0, set.getSpec().getReplicas())
                .mapToObj(ordinal -> set.getMetadata().getName() + "-" + ordinal)
                .filter(name -> !present.contains(name))
                .toList();
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        List<Event> events;
        try {
            events = kubernetes
                    .v1()
                    .events()
                    .inNamespace(set.getMetadata().getNamespace())
                    .withField("involvedObject.uid", set.getMetadata().getUid())
                    .list()
                    .getItems();
        } catch (KubernetesClientException e) {
            LOG.debug(
                    "Cannot list the events of StatefulSet {}",
                    set.getMetadata().getName(),
                    e);
            return Optional.empty();
        }
        return missing.stream()
                .flatMap(pod -> lastFailure(pod, events).stream())
                .findFirst();
    }

    /**
     * Makes Kubernetes try the pods of a StatefulSet again, at most once a minute. Its own back-off grows to 1,000 s, and would prolong an
     * outage after its cause is gone. Any change of the StatefulSet starts an attempt at once.
     */
    static void retry(StatefulSet set, KubernetesClient kubernetes, Instant now) {
        String minute = now.truncatedTo(ChronoUnit.MINUTES).toString();
        if (minute.equals(CustomResources.annotations(set).get(RETRIED_AT))) {
            return;
        }
        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        patch.withObject("/metadata/annotations").put(RETRIED_AT, minute);
        try {
            kubernetes.resource(set).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
        } catch (KubernetesClientException e) {
            LOG.debug("Cannot annotate StatefulSet {}", set.getMetadata().getName(), e);
        }
    }

    /** Returns the message of the last attempt to create a pod, unless that has succeeded. Times have whole seconds. */
    static Optional<String> lastFailure(String pod, List<Event> events) {
        Pattern attempt = Pattern.compile("(?i)create Pod " + Pattern.quote(pod) + " in ");
        return events.stream()
                .filter(event -> event.getMessage() != null && event.getLastTimestamp() != null)
                .filter(event -> attempt.matcher(event.getMessage()).find())
                .max(Comparator.comparing(Event::getLastTimestamp)
                        .thenComparing(event -> !FAILED.equals(event.getReason())))
                .filter(event -> FAILED.equals(event.getReason()))
                .map(Event::getMessage);
    }

    /** @param component of the Deployment, such as {@link Names#MOVER} */
    static Optional<String> ofDeployment(Collection<Deployment> deployments, String component) {
        return deployments.stream()
                .filter(deployment -> Names.isOf(deployment, component) && deployment.getStatus() != null)
                .flatMap(deployment -> deployment.getStatus().getConditions().stream())
                .filter(condition ->
                        "ReplicaFailure".equals(condition.getType()) && "True".equals(condition.getStatus()))
                .map(condition -> condition.getMessage())
                .findFirst();
    }
}
