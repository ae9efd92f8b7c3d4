package io.moorage.cli.commands;

import io.moorage.cli.commands.ProgressWait.State;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Units;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.NodeStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Waits until the operator has added, drained or removed a storage node. The methods take the answer that accepted the change. */
@NullMarked
final class NodeWait {
    /** A node shows no progress while its pod is scheduled, or while one of its replicas is copied elsewhere. */
    private static final Duration PATIENCE = Duration.ofMinutes(15);

    private final Session session;
    private final MoorageApi client;
    private final String name;

    NodeWait(Session session, String name) throws IOException {
        this.session = session;
        this.client = session.client();
        this.name = name;
    }

    NodeStatus untilReady(NodeStatus accepted) {
        return await(
                        "ready",
                        accepted,
                        node -> node.filter(found -> found.state().equals("Ready"))
                                .isPresent(),
                        node -> "waiting for " + name + " to start")
                .orElseThrow();
    }

    NodeStatus untilDrained(NodeStatus accepted) {
        return await(
                        "drained",
                        accepted,
                        node -> node.filter(found -> found.maintenance().equals("drained"))
                                .isPresent(),
                        this::describeDrain)
                .orElseThrow();
    }

    void untilRemoved(NodeStatus accepted) {
        await("removed", accepted, Optional::isEmpty, this::describeDrain);
    }

    private String describeDrain(Optional<NodeStatus> node) {
        return name + " has "
                + Units.count(node.map(found -> found.replicas().size()).orElse(0), "replica", "replicas") + " left";
    }

    private Optional<NodeStatus> await(
            String goal,
            NodeStatus accepted,
            Predicate<Optional<NodeStatus>> isDone,
            Function<Optional<NodeStatus>, String> describe) {
        return ProgressWait.await(
                session,
                name + " is not " + goal + " yet",
                "; see `" + session.moorage() + " status`",
                Optional.of(accepted),
                this::read,
                node -> new State(isDone.test(node), describe.apply(node), PATIENCE, ExitCode.UNAVAILABLE));
    }

    private Optional<NodeStatus> read() {
        try {
            return Optional.of(client.cluster().node(name));
        } catch (ApiException.NotFound e) {
            return Optional.empty();
        }
    }
}
