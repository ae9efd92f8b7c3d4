package io.moorage.cli.files;

import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The local directory that {@code get -r} fills. Gives each key a path of its own inside it, or reports the key as failed. Of two keys
 * that need the same path, the first one gets it. Symbolic links below the top directory are never followed. Not thread-safe.
 *
 * <p>Keys must come in listing order, in which a directory's own entry precedes its contents, and these are contiguous. So only the
 * directories of the present key are open. A closed directory gets its owner, mode and time after its files have arrived, because writing
 * them changes the time, and the mode may forbid it.
 */
@NullMarked
final class LocalTree implements AutoCloseable {
    /** Closed directories that wait for the transfers, at most. */
    private static final int MAX_CLOSED = 1000;

    private final RemotePath source;
    private final Transfers transfers;
    private final LocalOwners owners;
    private final UnaryOperator<String> spelling;
    /** Whether the target has other contents and another name than the source, as a home directory has. */
    private final boolean isTopInUse;

    /** From the top directory to that of the present key. */
    private final List<Directory> open = new ArrayList<>();
    /** Each comes after its subdirectories. */
    private final List<Directory> closed = new ArrayList<>();

    private final class Directory {
        private final String key;
        private final Path path;
        private final TakenNames names;
        private Map<String, String> metadata = Map.of();
        private Optional<Ownership> ownership = Optional.empty();
        /** Why nothing can be written into it. */
        private @Nullable Failure refusal;

        Directory(String key, Path path) {
            this.key = key;
            this.path = path;
            this.names = new TakenNames(path, spelling);
        }
    }

    /** A name cannot be used. The message completes "left out, because". */
    private static final class UnusableNameException extends IOException {
        private static final long serialVersionUID = 1L;

        UnusableNameException(String reason) {
            super(reason);
        }
    }

    /**
     * Creates the top directory.
     *
     * @param spelling see {@link TakenNames}
     */
    LocalTree(RemotePath source, Path target, Transfers transfers, LocalOwners owners, UnaryOperator<String> spelling)
            throws IOException {
        this.owners = owners;
        this.source = source.directory();
        this.transfers = transfers;
        this.spelling = spelling;
        if (!Files.isDirectory(target)) {
            Files.createDirectories(target);
        }
        Path top = target.toRealPath();
        this.isTopInUse = !source.name().equals(String.valueOf(top.getFileName())) && !isEmpty(top);
        open.add(new Directory(this.source.key(), top));
    }

    private static boolean isEmpty(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.findAny().isEmpty();
        } catch (IOException e) {
            // A directory may be writable and not readable.
            return false;
        }
    }

    /** Whether a part of a key names something inside a directory on this machine. */
    static boolean isFileName(String name, Path directory) {
        try {
            return !name.equals(".")
                    && !name.equals("..")
                    && !name.isEmpty()
                    && name.equals(String.valueOf(directory.resolve(name).getFileName()));
        } catch (InvalidPathException e) {
            return false;
        }
    }

    /** Writes a key as a command takes it. */
    String show(String key) {
        return source.withKey(key).toString();
    }

    /** Creates the directories of an entry. Returns the path for a file; empty for a directory, and after a reported failure. */
    Optional<Path> place(RemoteFiles.Entry entry) {
        String key = entry.key();
        Directory directory = enter(key);
        Failure refusal = directory.refusal;
        if (refusal != null) {
            transfers.addFailure(show(key), refusal);
        } else if (key.equals(directory.key)) {
            transfers.run(show(key), () -> prepare(directory, entry));
        } else {
            try {
                return Optional.of(take(directory, key.substring(directory.key.length()), false));
            } catch (IOException e) {
                transfers.addFailure(show(key), leftOut(e, "get", key, "FILE"));
            }
        }
        return Optional.empty();
    }

    /** Closes the directories that a key is not in, and opens those that it is in, up to one that is refused. */
    private Directory enter(String key) {
        while (open.size() > 1 && !key.startsWith(current().key)) {
            leave();
        }
        int slash = key.indexOf('/', current().key.length());
        while (slash >= 0 && current().refusal == null) {
            open.add(create(current(), key.substring(0, slash + 1)));
            slash = key.indexOf('/', slash + 1);
        }
        return current();
    }

    private Directory current() {
        return open.get(open.size() - 1);
    }

    private Directory create(Directory parent, String key) {
        try {
            Path path = take(parent, key.substring(parent.key.length(), key.length() - 1), true);
            if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
                Files.createDirectory(path);
            }
            return new Directory(key, path);
        } catch (IOException e) {
            Directory refused = new Directory(key, parent.path);
            refused.refusal = leftOut(e, "get -r", key, "DIRECTORY");
            return refused;
        }
    }

    private Failure leftOut(IOException reason, String command, String key, String target) {
        String why = reason instanceof UnusableNameException
                ? "left out, because " + reason.getMessage()
                : "left out: " + Reasons.of(reason);
        return Failure.of(
                ExitCode.FAILED,
                why + "; choose another name with `moorage " + command + " '"
                        + show(key).replace("'", "'\"'\"'") + "' " + target + "`",
                reason);
    }

    /** Reserves a name in a directory, and returns its path. */
    private static Path take(Directory parent, String name, boolean forDirectory) throws IOException {
        if (!isFileName(name, parent.path)) {
            throw new UnusableNameException("no file on this machine can be named '" + name + "'");
        }
        Path path = parent.path.resolve(name);
        if (parent.names.contains(name)) {
            Optional<String> other = parent.names.similarTo(name);
            throw new UnusableNameException(
                    other.filter(name::equals).isPresent()
                            ? "'" + name + "' is a file in the volume too, and " + path + " cannot be both"
                            : "this file system takes '" + name + "' for "
                                    + other.map(text -> "'" + text + "'").orElse("the name of an earlier key"));
        }
        checkExisting(path, forDirectory);
        parent.names.add(name);
        return path;
    }

    /** Checks what a path has from before the download. A file replaces a file or a link; the link's target stays as it is. */
    private static void checkExisting(Path path, boolean forDirectory) throws IOException {
        BasicFileAttributes existing;
        try {
            existing = Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        } catch (NoSuchFileException e) {
            return;
        }
        if (existing.isDirectory() != forDirectory) {
            String kind = existing.isDirectory() ? "a directory" : "a file";
            throw new UnusableNameException(
                    path + " is " + (existing.isSymbolicLink() ? "a symbolic link, which is not followed" : kind));
        }
    }

    private void prepare(Directory directory, RemoteFiles.Entry entry) throws IOException {
        Map<String, String> metadata = entry.metadata();
        boolean keepsItsOwner = isTopInUse && open.size() == 1;
        if (!keepsItsOwner) {
            directory.ownership = entry.ownership();
        }
        boolean keepsItsMode = keepsItsOwner && !LocalFile.hasModeOf(directory.path, metadata);
        if (!keepsItsMode) {
            LocalFile.unlock(directory.path, metadata);
            directory.metadata = metadata;
        }
    }

    private void leave() {
        Directory done = open.remove(open.size() - 1);
        done.names.close();
        if (!done.metadata.isEmpty()) {
            closed.add(done);
        }
        if (closed.size() == MAX_CLOSED) {
            restoreClosed();
        }
    }

    private void restoreClosed() {
        transfers.awaitAll();
        for (Directory each : closed) {
            Transfers.Task setMode = () -> LocalFile.restore(each.path, each.metadata, true);
            transfers.run(show(each.key), () -> owners.restore(each.path, each.ownership, each.path, setMode));
        }
        closed.clear();
    }

    /** Waits for the transfers, and gives the remaining directories their modes and times. */
    void finish() {
        while (!open.isEmpty()) {
            leave();
        }
        restoreClosed();
    }

    @Override
    public void close() {
        open.forEach(directory -> directory.names.close());
    }
}
