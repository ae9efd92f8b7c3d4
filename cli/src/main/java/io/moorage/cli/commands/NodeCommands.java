package io.moorage.cli.commands;

import io.moorage.cli.cluster.ClusterDirectory;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.cluster.SupervisorCheck;
import io.moorage.cli.process.ManagedProcess;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.ClusterClient;
import io.moorage.sdk.model.NodeStatus;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "node",
        description =
                "Stops and starts single processes of the local cluster; cordons, drains, adds and removes storage"
                        + " nodes.",
        subcommands = {
            NodeCommands.Stop.class,
            NodeCommands.Start.class,
            NodeCommands.Cordon.class,
            NodeCommands.Uncordon.class,
            NodeCommands.Drain.class,
            NodeCommands.Add.class,
            NodeCommands.Remove.class
        })
public final class NodeCommands extends CliCommand.Group {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);

    /** Parses an option such as KILL or SIGKILL. @throws Failure unless it is one of the allowed signals */
    static String signal(String option, List<String> allowed) {
        String normalized = option.toUpperCase(Locale.ROOT).replaceFirst("^SIG", "");
        if (!allowed.contains(normalized)) {
            int last = allowed.size() - 1;
            throw Failure.usage("--signal is '" + option + "'; it must be "
                    + String.join(", ", allowed.subList(0, last)) + " or " + allowed.get(last));
        }
        return normalized;
    }

    @Command(
            name = "stop",
            description = "Stops a process of the cluster on this machine, until `node start` or `up` starts it.")
    static final class Stop extends CliCommand {
        @Parameters(paramLabel = "NODE", description = "a storage node such as node-0, api, or supervisor")
        private String name;

        @Option(
                names = "--signal",
                defaultValue = "TERM",
                description = "TERM, INT or KILL (default: ${DEFAULT-VALUE})")
        private String signal;

        private record Result(String node, boolean stopped) {}

        @Override
        protected ExitCode run() throws IOException {
            String normalized = signal(signal, List.of("TERM", "INT", "KILL"));
            LocalCluster cluster = session.cluster();
            cluster.checkHasProcesses();
            ManagedProcess process = cluster.process(name);
            boolean wasRunning;
            try (Closeable lock = ClusterDirectory.lock(cluster.directory())) {
                wasRunning = process.isRunning();
                if (!process.name().equals(LocalCluster.SUPERVISOR)) {
                    cluster.preventStart(process);
                }
                process.signal(normalized);
                if (!process.awaitExit(STOP_TIMEOUT)) {
                    throw Failure.of(
                            ExitCode.FAILED,
                            process.name() + " did not stop within " + STOP_TIMEOUT.toSeconds()
                                    + " s; try --signal KILL");
                }
            }
            new SupervisorCheck(cluster, session.moorage(), session::warn).warnIfEnded();
            session.printAnswer(
                    new Result(process.name(), wasRunning),
                    process.name() + (wasRunning ? " is stopped" : " was not running"));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "start",
            description = "Starts a stopped process of the cluster on this machine, and waits until it is ready.")
    static final class Start extends CliCommand {
        @Parameters(paramLabel = "NODE", description = "a storage node such as node-0, api, or supervisor")
        private String name;

        private record Result(String node, boolean started) {}

        @Override
        protected ExitCode run() throws IOException {
            LocalCluster cluster = session.cluster();
            cluster.checkHasProcesses();
            ManagedProcess process = cluster.process(name);
            boolean isPod = !process.name().equals(LocalCluster.SUPERVISOR);
            boolean wasRunning = process.isRunning();
            try (Closeable lock = ClusterDirectory.lock(cluster.directory())) {
                if (isPod) {
                    cluster.requestStart(process);
                }
                if (!cluster.supervisor().isRunning()) {
                    cluster.startSupervisor();
                }
            }
            new Steps(session).run("waiting for " + process.name(), () -> {
                LocalClusterClient client = new LocalClusterClient(cluster);
                client.awaitKubernetes(READY_TIMEOUT);
                if (isPod) {
                    client.awaitPod(process.name(), READY_TIMEOUT);
                }
            });
            session.printAnswer(
                    new Result(process.name(), !wasRunning),
                    process.name() + (wasRunning ? " was running already" : " is running"));
            return ExitCode.DONE;
        }
    }

    /** An operation that the API server performs on a storage node. */
    abstract static class Operation extends CliCommand {
        private final BiFunction<ClusterClient, String, NodeStatus> operation;
        private final String done;

        @Parameters(paramLabel = "NODE", description = "name of a storage node, such as node-0")
        private String name;

        Operation(BiFunction<ClusterClient, String, NodeStatus> operation, String done) {
            this.operation = operation;
            this.done = done;
        }

        @Override
        protected ExitCode run() throws IOException {
            String node = session.nodeName(name);
            NodeStatus answer = operation.apply(session.client().cluster(), node);
            finish(node, answer);
            return ExitCode.DONE;
        }

        void finish(String node, NodeStatus answer) throws IOException {
            session.printAnswer(answer, node + " " + done);
        }
    }

    @Command(name = "cordon", description = "Places no new replicas on a storage node. Those that it has stay.")
    static final class Cordon extends Operation {
        Cordon() {
            super(ClusterClient::cordon, "is cordoned: it gets no new replicas");
        }
    }

    @Command(
            name = "uncordon",
            description = "Ends the cordon or drain of a storage node: it may get new replicas again.")
    static final class Uncordon extends Operation {
        Uncordon() {
            super(ClusterClient::uncordon, "may get new replicas again");
        }
    }

    @Command(
            name = "drain",
            description = "Moves all replicas of a storage node to other nodes, and waits until it has none.")
    static final class Drain extends Operation {
        @Mixin
        private WaitOption wait;

        Drain() {
            super(ClusterClient::drain, "is being drained; see `moorage status`");
        }

        @Override
        void finish(String node, NodeStatus answer) throws IOException {
            if (wait.isWanted()) {
                session.printAnswer(new NodeWait(session, node).untilDrained(answer), node + " is drained");
            } else {
                super.finish(node, answer);
            }
        }
    }

    @Command(name = "add", description = "Adds a storage node, and waits until it is ready.")
    static final class Add extends CliCommand {
        @Option(names = "--count", paramLabel = "N", description = "number of storage nodes that there will be")
        private Integer count;

        @Mixin
        private WaitOption wait;

        @Override
        protected ExitCode run() throws IOException {
            NodeStatus answer = session.client().cluster().scale(count);
            String last = answer.name();
            boolean shrinks = answer.maintenance().startsWith("drain");
            if (!wait.isWanted()) {
                session.printAnswer(
                        answer,
                        last + (shrinks ? " and those after it are being drained and removed" : " is being added")
                                + "; see `moorage status`");
            } else if (shrinks) {
                new NodeWait(session, last).untilRemoved(answer);
                session.printAnswer(answer, last + " and those after it are removed");
            } else {
                session.printAnswer(new NodeWait(session, last).untilReady(answer), last + " is ready");
            }
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "rm",
            aliases = "delete",
            description = "Drains the last storage node, and waits until it is removed.")
    static final class Remove extends CliCommand {
        @Parameters(paramLabel = "NODE", description = "name of the last storage node, such as node-3")
        private String name;

        @Mixin
        private WaitOption wait;

        @Override
        protected ExitCode run() throws IOException {
            String node = session.nodeName(name);
            NodeStatus answer = session.client().cluster().remove(node);
            if (wait.isWanted()) {
                new NodeWait(session, node).untilRemoved(answer);
            }
            session.printAnswer(
                    answer,
                    node + (wait.isWanted() ? " is removed" : " is being drained, then removed; see `moorage status`"));
            return ExitCode.DONE;
        }
    }
}
