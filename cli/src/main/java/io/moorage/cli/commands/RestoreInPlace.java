package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.crds.Moorage;
import io.moorage.protocol.errors.Reason;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** {@code moorage restore --in-place}: builds a Restore resource and its Secret, and runs them in the local cluster. */
final class RestoreInPlace {
    private static final List<Reason> FAILURES =
            List.of(Reason.COPY_FAILED, Reason.REFUSED, Reason.INCOMPLETE, Reason.DEADLINE_EXCEEDED);

    /** @param volume name of the volume to write to */
    record Request(StoredBackup backup, String volume, String prefix, boolean deletes, boolean isDryRun) {}

    private final Session session;
    private final Request request;
    private final String name = "restore-" + BackupCommands.NAME_SUFFIX.format(Instant.now());
    private final ObjectNode secret;
    private final ObjectNode restore = RestorePlan.resource("Restore", name);

    RestoreInPlace(Session session, RepositoryOptions repository, Request request) throws IOException {
        this.session = session;
        this.request = request;
        secret = repository.secret(session, name);
        ObjectNode spec = restore.withObject("/spec");
        spec.putObject("volumeRef").put("name", request.volume);
        ObjectNode source = spec.putObject("source")
                .put("volume", BackupCommands.volumeOf(request.backup))
                .put("at", request.backup.at().toString());
        source.set("repository", repository.field(name));
        if (!request.prefix.isEmpty()) {
            source.put("prefix", request.prefix);
        }
        spec.put("delete", request.deletes).put("dryRun", request.isDryRun);
    }

    List<JsonNode> manifests() {
        return List.of(secret, restore);
    }

    /** Waits for the outcome and prints it. Removes both resources afterwards, so that a failed restore is not retried unattended. */
    void run() throws IOException {
        LocalClusterClient cluster = session.clusterClient();
        if (cluster.find(RestorePlan.resource("Volume", request.volume)).isEmpty()) {
            throw Failure.of(
                    ExitCode.NOT_FOUND,
                    "volume '" + request.volume + "' does not exist; omit --in-place to create it from the backup");
        }
        cluster.apply(secret);
        cluster.apply(restore);
        if (!request.isDryRun) {
            session.info("restoring volume " + request.volume + " as Restore " + name
                    + ", which continues if this command is interrupted; `kubectl delete restores.moorage.io " + name
                    + "` stops it");
        }
        JsonNode outcome = CopyWait.awaitOutcome(session, cluster, restore, FAILURES);
        cluster.delete(restore);
        cluster.delete(secret);
        JsonNode status = outcome.path("status");
        if (request.isDryRun && !session.json()) {
            print("add", status.path("added"));
            print("overwrite", status.path("overwritten"));
            print("delete", status.path("deleted"));
        }
        if (!session.json()) {
            print("skip", status.path("skipped"));
            print("fail", status.path("failed"));
        }
        session.console().out().flush();
        List<String> lines = new ArrayList<>();
        if (!status.has("completionTime")) {
            lines.add(
                    "the restore was stopped; run this command again to restore the rest. That makes another snapshot, but only the first one undoes everything");
        }
        if (status.has("undoSnapshot")) {
            lines.add("the former state is snapshot " + request.volume + "@"
                    + status.path("undoSnapshot").asText());
        }
        // A result comes last, and the cause of a stop first.
        lines.add(status.has("completionTime") ? lines.size() : 0, LocalClusterClient.message(outcome, Moorage.READY));
        if (!LocalClusterClient.isTrue(outcome, Moorage.READY)) {
            throw Failure.ofLines(ExitCode.FAILED, lines, null);
        }
        if (session.json()) {
            session.printJson(status);
        }
        lines.forEach(session::info);
    }

    private void print(String verb, JsonNode changes) {
        changes.path("keys").forEach(key -> session.print("%-9s  %s".formatted(verb, key.asText())));
        long more = changes.path("count").asLong() - changes.path("keys").size();
        if (more > 0) {
            session.info("and " + more + " more (" + verb + "); a longer --prefix shows them");
        }
    }
}
