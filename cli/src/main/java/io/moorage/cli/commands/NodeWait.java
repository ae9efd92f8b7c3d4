package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Session;
import io.moorage.cli.Units;
import io.moorage.cli.commands.ProgressWait.State;
import io.moorage.cli.rest.ApiClient;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Waits until the operator has added, drained or removed a storage node. The methods take the answer that accepted the change. */
@NullMarked
final class NodeWait {
    /** A node shows no progress while its pod is scheduled, or while one of its replicas is copied elsewhere. */
    private static final Duration PATIENCE = Duration.ofMinutes(15);

    private final Session session;
    private final ApiClient client;
    private final String name;

    NodeWait(Session session, String name) throws IOException {
        this.session = session;
        this.client = session.client();
        this.name = name;
    }

    JsonNode untilReady(JsonNode accepted) {
        return await(
                "ready",
                accepted,
                node -> node.path("state").asText().equals("Ready"),
                node -> "waiting for " + name + " to start");
    }

    JsonNode untilDrained(JsonNode accepted) {
        return await(
                "drained", accepted, node -> node.path("maintenance").asText().equals("drained"), this::describeDrain);
    }

    void untilRemoved(JsonNode accepted) {
        await("removed", accepted, JsonNode::isMissingNode, this::describeDrain);
    }

    private String describeDrain(JsonNode node) {
        return name + " has " + Units.count(node.path("replicas").size(), "replica", "replicas") + " left";
    }

    private JsonNode await(
            String goal, JsonNode accepted, Predicate<JsonNode> isDone, Function<JsonNode, String> describe) {
        return ProgressWait.await(
                session,
                name + " is not " + goal + " yet",
                "; see `" + session.moorage() + " status`",
                accepted,
                this::read,
                node -> new State(isDone.test(node), describe.apply(node), PATIENCE, ExitCode.UNAVAILABLE));
    }

    private JsonNode read() {
        try {
            return client.get("/storage/nodes/" + PercentCoding.encodePath(name));
        } catch (Failure e) {
            if (e.exitCode() == ExitCode.NOT_FOUND) {
                return MissingNode.getInstance();
            }
            throw e;
        }
    }
}
