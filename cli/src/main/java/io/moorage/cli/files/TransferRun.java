package io.moorage.cli.files;

import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Units;
import io.moorage.sdk.MoorageApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** What the transfers of one command share: the client, the progress line, the results, and the report at the end. */
@NullMarked
public final class TransferRun implements AutoCloseable {
    private static final int MAX_PLANNED_IN_JSON = 10_000;

    /** The options that select and compare files. */
    public record Choices(int jobs, boolean verifies, boolean carriesOwners, Excludes excludes, boolean isDryRun) {}

    private record Planned(String action, String path) {}

    /** Without a writable directory JNA logs a stack trace, besides the failure that we report. An unreferenced logger loses its level. */
    private static final class JnaLog {
        private static final Logger LOGGER = Logger.getLogger("com.sun.jna");

        static void mute() {
            LOGGER.setLevel(Level.OFF);
        }
    }

    private final Session session;
    private final String verb;
    private final Choices choices;
    private final MoorageApi api;
    private final Progress progress;
    private final Transfers transfers;
    private final Spool.Storage spools;
    private final UploadsInParts inParts = new UploadsInParts();
    private final List<Planned> planned = new ArrayList<>();
    private final List<String> deletedPaths = new ArrayList<>();
    private long plannedCount;

    /** The verb, such as "stored", begins the summary. */
    public TransferRun(Session session, String command, String verb, Choices choices) throws IOException {
        this.session = session;
        this.verb = verb;
        this.choices = choices;
        this.spools = new Spool.Storage(temporaryDirectories(session));
        this.api = session.client();
        this.progress = new Progress(session.console(), command, !session.json() && !choices.isDryRun);
        this.transfers = new Transfers(choices.jobs, this::warn);
        session.interruption().leaves(() -> {
            progress.close();
            String partsLeft = inParts.cancel();
            return choices.isDryRun
                    ? "nothing was changed"
                    : summary()
                            + ". Each file that was under way is complete or as it was before; the rest is unchanged"
                            + partsLeft;
        });
    }

    /** Also offers them to JNA, which reads ACLs, and must unpack a library for that. Its own choice may be unfit. */
    private static List<Path> temporaryDirectories(Session session) {
        String usual = System.getProperty("java.io.tmpdir");
        List<Path> directories = Stream.concat(session.variable("TMPDIR").stream(), Stream.of(usual, "/var/tmp"))
                .map(Path::of)
                .distinct()
                .toList();
        if (System.getProperty("jna.tmpdir") == null && overridesJna(directories, Path.of(usual))) {
            directories.stream()
                    .filter(Files::isWritable)
                    .findFirst()
                    .ifPresentOrElse(directory -> System.setProperty("jna.tmpdir", directory.toString()), JnaLog::mute);
        }
        return directories;
    }

    /** JNA ignores TMPDIR, which is the user's remedy for a usual directory that allows no programs. */
    static boolean overridesJna(List<Path> directories, Path usual) {
        Path first = directories.get(0);
        return !Files.isWritable(usual) || (!first.equals(usual) && Files.isWritable(first));
    }

    public Choices choices() {
        return choices;
    }

    public MoorageApi api() {
        return api;
    }

    public Progress progress() {
        return progress;
    }

    UploadsInParts inParts() {
        return inParts;
    }

    public Transfers transfers() {
        return transfers;
    }

    public void warn(String line) {
        progress.printBetween(() -> session.warn(line));
    }

    /** Reports an argument that --exclude matches, because the pattern may have been meant for its contents only. */
    public void addExcluded(Object argument) {
        transfers.addLeftOut(argument.toString(), "matches --exclude");
    }

    Spool.Storage spools() {
        return spools;
    }

    Path dataDirectory() {
        return session.dataDirectory();
    }

    /** Prints a path that a sync has deleted, and keeps it for --json. */
    synchronized void reportDeleted(String path) {
        progress.printBetween(() -> session.info("deleted " + path));
        if (deletedPaths.size() < MAX_PLANNED_IN_JSON) {
            deletedPaths.add(path);
        }
    }

    /** Returns the first paths that a sync has deleted. */
    public synchronized List<String> deletedPaths() {
        return List.copyOf(deletedPaths);
    }

    /** Returns the start of a command in a message. */
    String moorage() {
        return session.moorage();
    }

    /** Reports a change that a dry run does not make. The action is a verb, such as "delete". */
    public void addPlanned(String action, Object path) {
        plannedCount++;
        if (!session.json()) {
            session.print("would " + action + " " + path);
        } else if (planned.size() < MAX_PLANNED_IN_JSON) {
            planned.add(new Planned(action, path.toString()));
        }
    }

    private String summary() {
        return transfers.summary(verb, progress.elapsed());
    }

    /** Prints the results, with further fields for --json, and returns the exit code. */
    public ExitCode finish(Map<String, ?> fields) {
        progress.close();
        transfers.warnOfNotCarried();
        Map<String, Object> json = transfers.json(progress.elapsed());
        json.putAll(fields);
        if (choices.isDryRun) {
            json.put("dryRun", true);
            json.put("changes", plannedCount);
            json.put("planned", planned);
            session.console().out().flush();
        }
        session.printAnswer(
                json,
                choices.isDryRun
                        ? "dry run: found " + Units.count(plannedCount, "change", "changes")
                                + " to make; nothing was changed"
                        : summary());
        return transfers.exitCode();
    }

    @Override
    public void close() {
        transfers.close();
        progress.close();
        if (!inParts.awaitNoParts()) {
            session.warn(UploadsInParts.PARTS_LEFT);
        }
    }
}
