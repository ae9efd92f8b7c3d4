package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.backup.BackupServers;
import io.moorage.backup.Maintenance;
import io.moorage.backup.MissingFiles;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.Repository.Access;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Table;
import io.moorage.cli.terminal.Units;
import io.moorage.crds.Moorage;
import io.moorage.operator.backup.BackupReconciler;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "backup",
        description = "Copies volumes of the local cluster to another place, and lists and verifies such copies.",
        subcommands = {
            BackupCommands.Create.class,
            BackupCommands.Ls.class,
            BackupCommands.Verify.class,
            PasswordCopies.Confirm.class
        })
public final class BackupCommands extends CliCommand.Group {
    /** Makes the names of Backups and Restores unique. */
    static final DateTimeFormatter NAME_SUFFIX =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss-SSS").withZone(ZoneOffset.UTC);

    @Command(
            name = "create",
            description = {
                "Copies a volume of the local cluster.",
                "",
                "Only what the repository does not have is copied. In other clusters, apply a Backup or a ScheduledBackup with"
                        + " kubectl."
            })
    static final class Create extends CliCommand {
        private static final List<Reason> FAILURES =
                List.of(Reason.COPY_FAILED, Reason.SOURCE_NOT_READY, Reason.DEADLINE_EXCEEDED);

        @Parameters(paramLabel = "VOLUME", converter = VolumeName.class, description = "name of the volume")
        private String volume;

        @Mixin
        private RepositoryOptions repository;

        @Option(
                names = "--new-repository",
                description = "create the repository if it is missing, although earlier backups went to this URL")
        private boolean newRepository;

        @Override
        protected ExitCode run() throws IOException {
            LocalClusterClient cluster = session.clusterClient();
            Optional<JsonNode> found = cluster.find(RestorePlan.resource("Volume", volume));
            if (found.isEmpty()) {
                throw Failure.of(
                        ExitCode.NOT_FOUND,
                        "there is no volume '" + volume + "'; see `" + session.moorage() + " volume ls`");
            }
            repository.createPassword(
                    session,
                    newRepository
                            ? ""
                            : found.get().at("/spec/restoreFrom/repository/url").asText());
            String name = volume + "-" + NAME_SUFFIX.format(Instant.now());
            ObjectNode resource = RestorePlan.resource("Backup", name);
            resource.withObject("/spec/source/volumeRef").put("name", volume);
            if (newRepository) {
                resource.withObject("/metadata/annotations").put(BackupReconciler.NEW_REPOSITORY, "true");
            }
            ObjectNode secret = repository.secret(session, "backup");
            resource.withObject("/spec").set("repository", repository.field("backup"));
            awaitEarlierBackups(cluster, resource);
            boolean hasCopy = new PasswordCopies(cluster).noteNext(session, secret, repository.keyFile(session));
            cluster.apply(secret);
            cluster.apply(resource);
            JsonNode backup = CopyWait.awaitOutcome(session, cluster, resource, FAILURES);
            if (!LocalClusterClient.isTrue(backup, Moorage.READY)) {
                cluster.delete(resource);
                repository.warnOfOtherPasswords(session);
                throw Failure.of(ExitCode.FAILED, LocalClusterClient.message(backup, Moorage.READY));
            }
            repository.keepPassword(session);
            if (!hasCopy) {
                session.warn("the password in " + repository.keyFile(session)
                        + " is on the disk that this backup protects;" + " copy it elsewhere, and show that copy to `"
                        + session.moorage() + " backup confirm-password`");
            }
            if (LocalClusterClient.isTrue(backup, Moorage.DEGRADED)) {
                nameMissing(backup.at("/status/backupId").asText());
                throw Failure.of(
                        ExitCode.FAILED,
                        "Backup " + name + " was stored, but " + LocalClusterClient.message(backup, Moorage.DEGRADED));
            }
            session.printAnswer(backup.path("status"), LocalClusterClient.message(backup, Moorage.READY));
            return ExitCode.DONE;
        }

        /** A Backup continues when its command is interrupted. A second one beside it would copy the same data again. */
        private void awaitEarlierBackups(LocalClusterClient cluster, JsonNode next) throws IOException {
            for (JsonNode earlier : cluster.listKind(next)) {
                if (!isCopyingTheSame(earlier, next)) {
                    continue;
                }
                session.info(
                        "waiting for Backup " + earlier.at("/metadata/name").asText()
                                + ", which is still copying this volume; the new backup then copies only the changes");
                try {
                    CopyWait.awaitOutcome(session, cluster, earlier, FAILURES);
                } catch (Failure e) {
                    // The earlier Backup may have been deleted.
                    if (e.exitCode() != ExitCode.NOT_FOUND) {
                        throw e;
                    }
                }
            }
        }

        private static boolean isCopyingTheSame(JsonNode earlier, JsonNode next) {
            JsonNode pause = earlier.at("/metadata/annotations").path(Moorage.PAUSE_ANNOTATION);
            return LocalClusterClient.reason(earlier, Moorage.READY) == Reason.COPYING
                    && !pause.asText().equals("true")
                    && Stream.of("/spec/source", "/spec/repository/url")
                            .allMatch(field -> earlier.at(field).equals(next.at(field)));
        }

        /** The status has only the first keys, so this reads them from the repository. */
        private void nameMissing(String id) {
            try (Repository opened = repository.open(session, Access.INSPECT)) {
                for (StoredBackup stored : opened.backups()) {
                    if (stored.id().equals(id)) {
                        MissingFiles.forEach(
                                opened,
                                stored,
                                "",
                                key -> session.warn("not in the backup: " + new RemotePath(volume, key)));
                    }
                }
            } catch (IOException | Failure e) {
                session.warn("cannot list the missing files: " + Reasons.of(e));
            }
        }
    }

    @Command(name = "ls", aliases = "list", description = "Lists the backups in a repository, oldest first.")
    static final class Ls extends CliCommand {
        @Mixin
        private RepositoryOptions options;

        @Override
        protected ExitCode run() throws IOException {
            try (Repository repository = options.open(session, Access.INSPECT)) {
                List<StoredBackup> backups = repository.backups();
                BackupServers servers = new BackupServers(backups, Optional.empty());
                if (session.json()) {
                    session.printJson(Map.of(
                            "items",
                            backups.stream()
                                    .map(backup -> Map.of(
                                            "id",
                                            backup.id(),
                                            "volume",
                                            volumeOf(backup),
                                            "time",
                                            backup.at().toString(),
                                            "cluster",
                                            String.valueOf(backup.hostname()),
                                            "server",
                                            servers.madeBy(backup)))
                                    .toList()));
                    return ExitCode.DONE;
                }
                Table table = new Table().row("VOLUME", "TIME", "CLUSTER", "ID", "SERVER");
                backups.forEach(backup -> table.row(
                        volumeOf(backup),
                        backup.at(),
                        backup.hostname(),
                        backup.id().substring(0, 8),
                        servers.madeBy(backup)));
                session.print(table);
                return ExitCode.DONE;
            }
        }
    }

    @Command(
            name = "verify",
            description = "Reads all data of a repository, and lists the files that cannot be restored.")
    static final class Verify extends CliCommand {
        @Mixin
        private RepositoryOptions options;

        @Option(
                names = "--repair",
                description = "mark damaged data as missing, so that the next backup stores it again")
        private boolean repair;

        @Override
        protected ExitCode run() throws IOException {
            try (Repository repository = options.open(session, repair ? Access.MAINTAIN : Access.READ)) {
                Optional<String> damage =
                        new Maintenance(repository).verify(repair, file -> session.warn("damaged: " + file));
                if (damage.isPresent()) {
                    throw Failure.of(
                            ExitCode.FAILED,
                            damage.get() + (repair ? ". Make" : ". Run this command with --repair, then make")
                                    + " a backup: it stores the lost data again if the volume still has it");
                }
                int backups = repository.backups().size();
                session.printAnswer(
                        Map.of("backups", backups), "found no damage in " + Units.count(backups, "backup", "backups"));
                return ExitCode.DONE;
            }
        }
    }

    static String volumeOf(StoredBackup backup) {
        return backup.tag(VolumeBackup.VOLUME).orElse("-");
    }
}
