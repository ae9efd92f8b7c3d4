package io.moorage.cli.commands;

import io.moorage.cli.cluster.ClusterDirectory;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "down",
        description = "Stops the cluster on this machine. Its data stays, unless --delete-data is given.")
public final class DownCommand extends CliCommand {
    @Option(
            names = "--delete-data",
            description = "also delete the cluster with everything that is stored in it; backup.key stays, as do"
                    + " logs outside of its directory")
    private boolean deleteData;

    @Option(
            names = "--signal",
            defaultValue = "TERM",
            description = "how processes are ended: TERM lets them finish, KILL does not, as a power failure"
                    + " (default: ${DEFAULT-VALUE})")
    private String signal;

    private record Result(String data, boolean stopped, boolean deleted) {}

    @Override
    protected ExitCode run() throws IOException {
        String checked = NodeCommands.signal(signal, List.of("TERM", "KILL"));
        LocalCluster cluster = session.cluster();
        boolean wasRunning = cluster.isAnythingRunning();
        if (cluster.isOneProcess()) {
            // It has the lock while it runs.
            cluster.stop(checked, session::warn);
        }
        try (Closeable lock = ClusterDirectory.lock(cluster.directory())) {
            cluster.stop(checked, session::warn);
            if (deleteData) {
                ClusterDirectory.delete(cluster.directory());
                Path key = cluster.directory().resolve(ClusterDirectory.BACKUP_KEY);
                if (Files.exists(key)) {
                    session.info(key + " is kept: without it, the backups cannot be decrypted");
                }
            }
        }
        session.printAnswer(
                new Result(cluster.directory().toString(), wasRunning, deleteData),
                "The cluster " + (wasRunning ? "is stopped" : "was not running")
                        + (deleteData ? ", and its data is deleted." : "; its data stays in " + cluster.directory()));
        return ExitCode.DONE;
    }
}
