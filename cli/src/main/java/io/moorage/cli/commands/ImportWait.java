package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.crds.Moorage;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.text.Plurals;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Waits until an Import has reached its stage, and prints its plan, its progress and its report. */
@NullMarked
final class ImportWait {
    static final List<Reason> FAILURES =
            List.of(Reason.BLOCKED, Reason.SOURCE_CHANGING, Reason.COPY_FAILED, Reason.INCOMPLETE, Reason.REFUSED);

    private final Session session;
    private final LocalClusterClient cluster;
    private final ObjectNode resource;
    private final ObjectNode secret;

    /** The command that continues the import. */
    private final String again;

    private final Set<String> said = new HashSet<>();

    ImportWait(Session session, LocalClusterClient cluster, ObjectNode resource, ObjectNode secret, String again) {
        this.session = session;
        this.cluster = cluster;
        this.resource = resource;
        this.secret = secret;
        this.again = again;
    }

    /** @param isNew whether this command has begun the import */
    ExitCode await(boolean isNew) throws IOException {
        session.interruption().leaves(() -> "the import continues; `" + again + " --cancel` stops it");
        JsonNode outcome;
        try (ProgressLine line = new ProgressLine(session)) {
            outcome = cluster.awaitOutcome(resource, FAILURES, ImportWait::isCurrent, present -> show(present, line));
        }
        JsonNode status = outcome.path("status");
        announce(status);
        print("skipped", status.path("skipped"), status.path("skippedCount"));
        print("obstacle", status.path("obstacles"), status.path("obstacleCount"));
        session.console().out().flush();
        if (session.json()) {
            session.printJson(status);
        }
        if (status.has("completionTime")) {
            cluster.delete(secret);
        }
        Reason reason = LocalClusterClient.reason(outcome, Moorage.READY);
        String message = LocalClusterClient.message(outcome, Moorage.READY);
        if (isNew && reason == Reason.COPY_FAILED && status.path("volumes").isEmpty() && !status.has("contents")) {
            // The URL or the key may be wrong, and the cluster must not go on trying them.
            cluster.delete(resource);
            cluster.delete(secret);
            throw Failure.of(ExitCode.FAILED, message);
        }
        if (FAILURES.contains(reason)) {
            throw failure(outcome, reason, message);
        }
        session.info(message);
        if (reason == Reason.PLANNED) {
            session.info("the import copies nothing until you run `" + again + "`");
        } else if (reason == Reason.CAUGHT_UP) {
            session.info(
                    "the import is not finished: the volumes are read-only and follow the source, and the users do not exist yet");
            session.info("stop the applications that write to the source, and run `" + again + " --finish`");
        }
        return ExitCode.DONE;
    }

    private static boolean isCurrent(JsonNode present) {
        return present.at("/status/observedGeneration").asLong()
                == present.at("/metadata/generation").asLong();
    }

    private void show(JsonNode present, ProgressLine line) {
        JsonNode status = present.path("status");
        if (isCurrent(present)) {
            announce(status);
            String message = LocalClusterClient.message(present, Moorage.READY);
            int figures = message.lastIndexOf(": ");
            boolean hasFigures = figures > 0 && Character.isDigit(message.charAt(figures + 2));
            line.show(
                    hasFigures ? message.substring(0, figures) : message,
                    hasFigures ? message.substring(figures + 2) : "");
        }
    }

    /** Prints the plan once, as soon as it is known. */
    private void announce(JsonNode status) {
        JsonNode contents = status.path("contents");
        if (!contents.isMissingNode() && said.add("contents")) {
            session.info(
                    "the source has " + Plurals.count(contents.path("buckets").asLong(), "bucket") + ", "
                            + Plurals.count(contents.path("objects").asLong(), "object") + ", "
                            + ByteSize.format(contents.path("bytes").asLong()) + " and "
                            + Plurals.count(contents.path("users").asLong(), "user"));
            if (!status.path("volumes").isEmpty()) {
                session.info("their volumes are: "
                        + String.join(
                                ", ",
                                status.path("volumes")
                                        .valueStream()
                                        .map(JsonNode::asText)
                                        .toList()));
            }
        }
        long expiring = contents.path("expiringVersions").asLong();
        if (expiring > 0 && said.add("expiring " + expiring)) {
            session.warn("once the import is finished, the lifecycle rules of the buckets expire "
                    + Plurals.count(expiring, "version") + " with "
                    + ByteSize.format(contents.path("expiringBytes").asLong()));
        }
        status.path("notes")
                .valueStream()
                .map(JsonNode::asText)
                .filter(said::add)
                .forEach(note -> session.info("note: " + note));
    }

    private void print(String kind, JsonNode obstacles, JsonNode count) {
        if (!session.json()) {
            obstacles.forEach(obstacle -> session.print("%-8s  %s: %s"
                    .formatted(
                            kind,
                            obstacle.path("id").asText(),
                            obstacle.path("reason").asText())));
            if (count.asLong() > obstacles.size()) {
                session.print("%-8s  and %d more".formatted(kind, count.asLong() - obstacles.size()));
            }
        }
    }

    private Failure failure(JsonNode outcome, Reason reason, String message) throws IOException {
        JsonNode status = outcome.path("status");
        boolean wasFinishing = outcome.at("/spec/stage").asText().equals("Finish");
        long obstacles = status.path("obstacleCount").asLong();
        List<String> lines = new ArrayList<>(List.of(
                reason == Reason.BLOCKED && obstacles > 0
                        ? "the import waits for " + Plurals.count(obstacles, "obstacle")
                                + "; remove each at the source, or add --skip ID, --rename OLD=NEW or --allow-mass-deletion"
                        : message));
        if (!status.has("completionTime")) {
            lines.add("the import is not finished; continue it with `" + again
                    + (wasFinishing
                            ? " --finish"
                            : outcome.at("/spec/stage").asText().equals("Plan") ? " --plan" : "")
                    + "`, or stop it with --cancel");
        }
        if (wasFinishing && !status.has("verificationTime")) {
            // It must not finish unattended, when applications may write again.
            resource.withObject("/spec").put("stage", "Copy");
            cluster.apply(resource);
        }
        return Failure.ofLines(reason == Reason.BLOCKED ? ExitCode.CONFLICT : ExitCode.FAILED, lines, null);
    }

    /** The Secret stays until a command has shown the report. */
    ExitCode afterVerification(JsonNode status, boolean asksToFinish) throws IOException {
        if (asksToFinish && cluster.find(secret).isPresent()) {
            return await(false);
        }
        throw Failure.of(
                ExitCode.CONFLICT,
                "the import made its last pass at "
                        + status.path("verificationTime").asText() + ", and never changes its volumes again; "
                        + (status.has("completionTime")
                                ? "to import other buckets, add --bucket and another --name"
                                : "complete it with --finish"));
    }

    ExitCode cancel(Optional<JsonNode> former) throws IOException {
        if (former.isEmpty()) {
            throw Failure.of(
                    ExitCode.NOT_FOUND,
                    "there is no import " + resource.at("/metadata/name").asText() + " to cancel");
        }
        cluster.delete(resource);
        if (cluster.find(secret).isPresent()) {
            cluster.delete(secret);
        }
        session.info("the import is stopped; `" + again + "` with its former options continues it, and `"
                + session.moorage() + " volume rm NAME --force` deletes one of its volumes");
        return ExitCode.DONE;
    }
}
