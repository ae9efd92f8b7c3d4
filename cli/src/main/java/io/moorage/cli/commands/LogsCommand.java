package io.moorage.cli.commands;

import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.SupervisorCheck;
import io.moorage.cli.process.ManagedProcess;
import io.moorage.cli.process.ProcessFiles;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.TerminalText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "logs", description = "Shows the log of a process of the cluster on this machine.")
public final class LogsCommand extends CliCommand {
    private static final int CHUNK_BYTES = 64 * 1024;
    private static final long POLL_INTERVAL_MS = 250;

    @Parameters(
            paramLabel = "NODE",
            description = "a storage node such as node-0, api, mover, or supervisor; for `moorage serve`: serve")
    private String name;

    @Option(
            names = "-n",
            paramLabel = "LINES",
            defaultValue = "100",
            description = "number of lines (default: ${DEFAULT-VALUE})")
    private int lines;

    @Option(names = "-f", description = "follow: print new lines as they are written")
    private boolean follow;

    @Override
    protected ExitCode run() throws IOException, InterruptedException {
        boolean isMover = name.matches("mover|.+-mover-0");
        ManagedProcess process = session.cluster().process(isMover ? LocalCluster.SUPERVISOR : name);
        if (isMover) {
            session.warn("the mover runs in the supervisor; this is the log of both");
        }
        new SupervisorCheck(session.cluster(), session.moorage(), session::warn).warnIfEnded();
        Path log = process.logFile();
        List<String> output = ProcessFiles.lastLines(process.outputFile(), lines);
        if (!Files.exists(log) && output.isEmpty()) {
            throw Failure.of(ExitCode.NOT_FOUND, process.name() + " has no log: it was never started");
        }
        long position = Files.exists(log) ? Files.size(log) : 0;
        ProcessFiles.lastLines(log, lines).forEach(this::print);
        // Standard output and error usually tell why a process could not start.
        output.forEach(this::print);
        if (follow) {
            follow(log, position);
        }
        return ExitCode.DONE;
    }

    private void print(String line) {
        session.printVerbatim(TerminalText.escapeControls(line));
    }

    /** Prints the lines that a chunk completes. The rest stays in {@code line}, unless it is longer than a chunk. */
    private void printLines(byte[] chunk, int length, ByteArrayOutputStream line) {
        for (int i = 0; i < length; i++) {
            if (chunk[i] != '\n') {
                line.write(chunk[i]);
            }
            if (chunk[i] == '\n' || line.size() > CHUNK_BYTES) {
                print(line.toString(StandardCharsets.UTF_8));
                line.reset();
            }
        }
    }

    private void follow(Path log, long start) throws IOException, InterruptedException {
        OutputStream out = session.console().bytes();
        out.flush();
        byte[] chunk = new byte[CHUNK_BYTES];
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        long position = start;
        while (true) {
            if (Files.exists(log)) {
                try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
                    if (file.length() < position) {
                        // The log was rotated.
                        position = 0;
                    }
                    file.seek(position);
                    for (int n = file.read(chunk); n > 0; n = file.read(chunk)) {
                        printLines(chunk, n, line);
                        position += n;
                    }
                }
                out.flush();
            }
            Thread.sleep(POLL_INTERVAL_MS);
        }
    }
}
