package io.moorage.cli.files;

import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Checks the names that a command is about to write in a volume. */
@NullMarked
public final class TargetChecks {
    private static final int MAX_NAME_BYTES = 1024;
    private static final Pattern REFUSED = Pattern.compile("\\p{Cc}|^/|//|(^|/)\\.\\.?(/|$)");

    private final MoorageApi api;
    private final RemoteFiles remote;
    private final Consumer<String> warn;

    public TargetChecks(MoorageApi api, Consumer<String> warn) {
        this.api = api;
        this.remote = new RemoteFiles(api);
        this.warn = warn;
    }

    /** Refuses a name that the REST API would refuse. */
    public static void checkName(RemotePath target) {
        if (REFUSED.matcher(target.key()).find()
                || target.key().getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
            throw Failure.usage(target + " cannot be written; choose a path of at most " + MAX_NAME_BYTES
                    + " bytes that has no control character, and no empty segment, '.' or '..'");
        }
    }

    /** Refuses two directories of which one contains the other. */
    public static void checkApart(RemotePath source, RemotePath target) {
        if (source.contains(target) || target.contains(source)) {
            throw Failure.usage(source + " and " + target
                    + " are the same directory, or one is inside the other; choose another target");
        }
    }

    /** Warns if a new file has the name of a directory, or the reverse. Refuses that in a mountable volume, as the server would. */
    public void checkNamesake(RemotePath target) {
        if (target.isVolume()) {
            return;
        }
        RemotePath file = target.withKey(target.key().replaceFirst("/\\z", ""));
        if (!holds(() -> target.isDirectory() ? remote.find(file).isPresent() : remote.isDirectory(file))) {
            return;
        }
        String fact = file + (target.isDirectory() ? " is a file" : " is a directory");
        String remedy =
                target.isDirectory() ? "rename one of them" : "to put a file into the directory, write " + file + "/";
        if (remote.isMountable(target.volume()).orElse(false)) {
            throw Failure.of(ExitCode.CONFLICT, fact + ", so nothing was changed; " + remedy);
        }
        warn.accept(fact + " already, so a file and a directory will have this name; " + remedy);
    }

    /** Whether a directory is known to have entries. */
    public boolean isInUse(RemotePath directory) {
        return holds(
                () -> directory
                        .files(api)
                        .page(new FilesClient.Query(directory.directory().key(), true, false, "", 2))
                        .items()
                        .stream()
                        .anyMatch(entry ->
                                !entry.key().equals(directory.directory().key())));
    }

    /** Warns of the names that are both a file and a directory, among the first entries of a directory. */
    public void warnOfNamesakes(RemotePath directory, long maxEntries) {
        Deque<String> files = new ArrayDeque<>();
        directory
                .files(api)
                .listAll(directory.directory().key())
                .limit(maxEntries)
                .forEach(entry -> {
                    files.removeIf(file -> !entry.key().startsWith(file));
                    if (!files.isEmpty() && entry.key().startsWith(files.getFirst() + "/")) {
                        warn.accept(RemoteFiles.describeNamesakes(directory.withKey(files.pop())));
                    }
                    if (!entry.isDirectory()) {
                        files.push(entry.key());
                    }
                });
    }

    /** Returns false if a policy or a damaged entry prevents the listing, because the write may still succeed. */
    public static boolean holds(BooleanSupplier question) {
        try {
            return question.getAsBoolean();
        } catch (ApiException e) {
            if (e.code().equals("forbidden") || e.code().equals("internal")) {
                return false;
            }
            throw e;
        }
    }
}
