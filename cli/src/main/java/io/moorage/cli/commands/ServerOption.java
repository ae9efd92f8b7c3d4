package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.backup.BackupServers;
import io.moorage.backup.BackupServers.Target;
import io.moorage.backup.BackupServers.Wanted;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.console.web.ShellLine;
import io.moorage.mover.ownership.Residence;
import io.moorage.sdk.MoorageApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;

/** Says whose backups a restore takes from a repository that several servers share. */
@NullMarked
final class ServerOption {
    static final String REMEDY = "name the server with --server";

    @Option(
            names = "--server",
            paramLabel = "ID",
            description =
                    "take the backups of this server, as `backup ls` shows it; can be repeated. Needed only if the repository has"
                            + " backups of several, and it is unclear which is meant")
    private List<String> named = List.of();

    /** Refuses ids that no backup has, so that a typing error does not select the backups of unknown servers. */
    void checkExists(Session session, List<StoredBackup> backups) {
        BackupServers servers = new BackupServers(backups, Optional.empty());
        for (String id : named) {
            if (backups.stream().map(servers::madeBy).noneMatch(id::equals)) {
                throw Failure.of(
                        ExitCode.NOT_FOUND,
                        "--server is '" + id + "', but no backup is of that server; `" + session.moorage()
                                + " backup ls` shows the server of each backup");
            }
        }
    }

    /**
     * Names each wanted volume that only other servers have saved. That is no failure, because those servers may only share the repository.
     *
     * @param volume empty for all volumes
     * @param repository the options that name the repository
     */
    void warnOfLeftOut(Session session, List<StoredBackup> backups, Optional<String> volume, String repository) {
        BackupServers servers = new BackupServers(backups, Optional.empty());
        for (StoredBackup backup : servers.findLeftOut(backups, Set.copyOf(named))) {
            String name = BackupCommands.volumeOf(backup);
            if (volume.orElse(name).equals(name)) {
                String other = servers.madeBy(backup);
                session.warn("volume '" + name
                        + "' is not restored, because --server names no server that has saved it. Server "
                        + other + " saved it last at " + backup.at() + "; to restore that backup, run `"
                        + ShellLine.of(
                                session.moorage() + " restore " + repository, "--volume", name, "--server", other)
                        + "`");
            }
        }
    }

    /** For a cluster that this command does not know. */
    Wanted forOtherCluster() {
        return new Wanted(Set.copyOf(named), Optional.empty(), Optional.empty());
    }

    Wanted forLocalCluster(Session session) throws IOException {
        return new Wanted(Set.copyOf(named), localServer(session), Optional.empty());
    }

    /** For a restore in place into a volume of the local cluster. */
    Wanted forLocalVolume(Session session, MoorageApi api, String name) throws IOException {
        Optional<JsonNode> found = session.clusterClient().find(RestorePlan.resource("Volume", name));
        if (found.isEmpty()) {
            return forLocalCluster(session);
        }
        JsonNode volume = found.get();
        // The status may be older than the volume's first write.
        boolean hasOwnData = !volume.path("spec").has("restoreFrom")
                && api.volumes().get(name).usage().entries() > 0;
        Target target = new Target(
                name,
                volume.at("/metadata/uid").asText(),
                volume.at("/status/group").asText() + "/"
                        + volume.at("/status/volumeId").asText(),
                hasOwnData);
        return new Wanted(Set.copyOf(named), localServer(session), Optional.of(target));
    }

    /** Derives the id as the cluster's mover does, from the directory of the storage nodes. */
    private static Optional<String> localServer(Session session) throws IOException {
        Path disks = session.dataDirectory().resolve("data");
        return Files.isDirectory(disks)
                ? Optional.of(BackupServers.idOf(Residence.of(disks).id()))
                : Optional.empty();
    }
}
