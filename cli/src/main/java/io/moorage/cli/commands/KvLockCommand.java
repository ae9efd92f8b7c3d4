package io.moorage.cli.commands;

import io.moorage.cli.files.RemotePath;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import io.moorage.sdk.HeldLock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.IExitCodeGenerator;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * A fair lock, as in Apache Curator: each process that wants the lock writes a key NAME/LEASE, which is deleted when
 * its lease expires. The lock belongs to the key with the lowest version, and that version is the fencing token.
 */
@Command(
        name = "lock",
        description = {
            "Runs a command while it holds a lock. Waiting processes get the lock in the order of their arrival.",
            "",
            "The environment variable MOORAGE_LOCK_TOKEN has the fencing token, which is larger for each next holder."
                    + " If the"
                    + " lock is lost, the command is stopped. Its exit code is that of the command.",
            "Example:",
            "  moorage kv lock jobs:nightly -- ./backup.sh"
        })
final class KvLockCommand extends CliCommand implements IExitCodeGenerator {

    @Parameters(index = "0", paramLabel = "VOLUME:NAME", description = "name of the lock")
    private String place;

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "COMMAND",
            description = "command with its arguments, after --")
    private List<String> command;

    @Option(
            names = "--ttl",
            paramLabel = "DURATION",
            defaultValue = "15s",
            description = "time after which the lock of a dead process is released (default: ${DEFAULT-VALUE})")
    private Duration ttl;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "1h",
            description = "maximum time to wait for the lock (default: ${DEFAULT-VALUE})")
    private Duration wait;

    private int exitCodeOfCommand;

    @Override
    protected ExitCode run() throws IOException {
        RemotePath lock = KvCommands.parseKey(place);
        warnUnlessCommandIsWhole();
        try (HeldLock held = lock.keys(session.client())
                .tryLock(lock.key(), ttl, wait)
                .orElseThrow(() -> Failure.of(
                        ExitCode.CONFLICT,
                        place + " is still locked by another process after " + Units.duration(wait)
                                + "; wait longer with --wait"))) {
            exitCodeOfCommand = runCommand(held);
            return ExitCode.DONE;
        }
    }

    /** Without "--", picocli takes options such as --data or --json out of the command, which would then run without them. */
    private void warnUnlessCommandIsWhole() {
        List<String> typed = spec.root().commandLine().getParseResult().originalArgs();
        if (!typed.subList(typed.size() - command.size(), typed.size()).equals(command)) {
            session.warn("moorage has taken options after '" + command.get(0)
                    + "' as its own; write those of moorage first, then --, then the command");
        }
    }

    @Override
    public int getExitCode() {
        return exitCodeOfCommand;
    }

    private int runCommand(HeldLock held) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.environment().put("MOORAGE_LOCK_TOKEN", Long.toString(held.token()));
        Process process = builder.start();
        try {
            while (!process.waitFor(100, TimeUnit.MILLISECONDS)) {
                if (!held.isHeld()) {
                    process.destroy();
                    throw Failure.of(
                            ExitCode.UNAVAILABLE,
                            "the lock " + place
                                    + " was lost because its lease could not be renewed or its key was deleted;"
                                    + " the command was stopped");
                }
            }
            return process.exitValue();
        } catch (InterruptedException e) {
            process.destroy();
            Thread.currentThread().interrupt();
            throw Failure.of(ExitCode.FAILED, "interrupted");
        }
    }
}
