package io.moorage.cli;

import io.moorage.cli.terminal.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.NullMarked;

/** Runs the usual commands against the cluster of {@link ClassArchiveWarmup}, so that a JVM can record the classes that they need. */
@NullMarked
public final class CommandWarmup {
    private static final String VOLUME = "warmup";
    private static final int FILES = 6;

    private final Map<String, String> environment;

    private CommandWarmup(Map<String, String> environment) {
        this.environment = environment;
    }

    /**
     * Creates a volume, and stores and reads some files.
     *
     * @param directory for local files
     * @param environment selects the cluster
     * @throws IOException at the first command that fails
     */
    public static void run(Path directory, Map<String, String> environment) throws IOException {
        Path tree = Files.createDirectories(directory.resolve("tree"));
        Random random = new Random(0);
        for (int i = 0; i < FILES; i++) {
            // Short files travel in the Raft log, long ones as extents.
            byte[] content = new byte[i % 2 == 0 ? 4 << 10 : 1 << 20];
            random.nextBytes(content);
            Files.write(tree.resolve("file-" + i), content);
        }
        CommandWarmup commands = new CommandWarmup(environment);
        commands.run("--help");
        commands.run("volume", "create", VOLUME);
        commands.run("volume", "ls");
        commands.run("put", "-r", tree + "/.", VOLUME + ":");
        commands.run("get", "-r", VOLUME + ":", directory.resolve("fetched").toString());
        commands.run("sync", tree.toString(), VOLUME + ":");
        Files.delete(tree.resolve("file-2"));
        Files.writeString(tree.resolve("file-4"), "changed");
        commands.run("sync", "--delete", tree.toString(), VOLUME + ":");
        commands.run(
                "sync", "--delete", VOLUME + ":", directory.resolve("fetched").toString());
        commands.run("ls", "-l", VOLUME + ":");
        commands.run("stat", VOLUME + ":file-0", "--json");
        commands.run("cat", VOLUME + ":file-1");
        commands.run("rm", VOLUME + ":file-1");
        commands.run("status");
    }

    private void run(String... arguments) throws IOException {
        PrintStream silent = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        Console console = new Console(InputStream.nullInputStream(), silent, silent, false);
        if (MoorageCommand.run(console, environment, arguments) != 0) {
            throw new IOException("`moorage " + String.join(" ", arguments) + "` has failed");
        }
    }
}
