package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Session;
import io.moorage.cli.commands.ProgressWait.State;
import io.moorage.cli.rest.ApiClient;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Waits until all data of a volume is encrypted with the key that its spec names. */
@NullMarked
final class EncryptionWait {
    /** Reasons of the condition EncryptionReady that only the user can remove. */
    private static final Set<String> OBSTACLES = Set.of("KeyUnavailable", "SharesData", "SharesKey");

    /** The operator may not have seen a new Secret yet. */
    private static final Duration OBSTACLE_PATIENCE = Duration.ofSeconds(10);

    /** Replicas report no progress while they rewrite their files. */
    private static final Duration REWRITE_PATIENCE = Duration.ofMinutes(15);

    private final Session session;
    private final String name;
    private final Duration timeout;

    EncryptionWait(Session session, String name, Duration timeout) {
        this.timeout = timeout;
        this.session = session;
        this.name = name;
    }

    /** Returns the volume once its field "encryption" is ready and meets {@code isWanted}. */
    JsonNode await(JsonNode first, Predicate<JsonNode> isWanted) throws IOException {
        ApiClient client = session.client();
        return ProgressWait.await(
                session,
                "volume " + name + " is not encrypted as requested",
                VolumeCommands.checkAgain(session, name),
                first,
                () -> client.get(VolumeCommands.path(name)),
                volume -> assess(volume, isWanted));
    }

    private State assess(JsonNode volume, Predicate<JsonNode> isWanted) {
        JsonNode encryption = volume.path("encryption");
        boolean isDone = encryption.path("ready").asBoolean() && isWanted.test(encryption);
        String message = encryption.path("message").asText("the operator has not reported yet");
        String reason = encryption.path("reason").asText();
        if (OBSTACLES.contains(reason)) {
            return new State(isDone, message, Comparators.min(timeout, OBSTACLE_PATIENCE), ExitCode.CONFLICT);
        }
        String problem = VolumeCommands.reason(volume);
        boolean isWorking = !reason.isEmpty()
                && !volume.at("/status/replicas").findValuesAsText("state").contains("unreachable");
        return new State(
                isDone,
                problem.isEmpty() ? message : message + "; " + problem,
                isWorking ? Comparators.max(timeout, REWRITE_PATIENCE) : timeout,
                ExitCode.UNAVAILABLE);
    }
}
