package io.moorage.cli.files;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.rest.ApiClient;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.cli.rest.SinkSubscriber;
import io.moorage.protocol.Hashes;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Fetches files and directory trees. After a broken connection a download continues at the next byte, with the same
 * version of the file or not at all. Thread-safe.
 */
public final class Download {
    /** Unfinished files, which are deleted when the program ends. */
    private static final Set<Path> PARTS = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> PARTS.forEach(Download::deletePart), "delete unfinished downloads"));
    }

    private final ApiClient api;
    private final RemoteFiles remote;
    private final Progress progress;
    private final boolean verify;

    /** @param verify whether to compare the content with the SHA-256 that the server has */
    public Download(ApiClient api, Progress progress, boolean verify) {
        this.api = api;
        this.remote = new RemoteFiles(api);
        this.progress = progress;
        this.verify = verify;
    }

    /** Returns the entry of a file. @throws Failure if there is none, or it is a directory */
    public RemoteFiles.Entry find(RemotePath path) {
        Optional<JsonNode> found = path.isDirectory() ? Optional.empty() : remote.find(path);
        if (found.isPresent()) {
            return RemoteFiles.Entry.of(found.get());
        }
        if (remote.isDirectory(path)) {
            throw Failure.of(ExitCode.USAGE, path + " is a directory; add -r to fetch everything in it");
        }
        throw RemoteFiles.notFound(path);
    }

    /** Fetches everything in a directory. Failures of single files are recorded in the {@link Transfers}. */
    public void toDirectory(RemotePath source, Path target, Transfers transfers, boolean skipExisting)
            throws IOException {
        Path root = target.toAbsolutePath().normalize();
        Files.createDirectories(root);
        RemotePath directory = source.directory();
        remote.forEach(directory, true, json -> {
            RemoteFiles.Entry entry = RemoteFiles.Entry.of(json);
            RemotePath path = directory.withKey(entry.key());
            String relative = entry.key().substring(directory.key().length());
            progress.expect(entry.size());
            transfers.submit(
                    path.toString(), () -> fetch(path, entry, localPath(root, relative), transfers, skipExisting));
        });
        transfers.awaitAll();
    }

    private void fetch(RemotePath path, RemoteFiles.Entry entry, Path target, Transfers transfers, boolean skipExisting)
            throws IOException {
        if (entry.isDirectory()) {
            Files.createDirectories(target);
            return;
        }
        if (skipExisting && Files.isRegularFile(target) && LocalFile.hasContentOf(target, entry, verify)) {
            progress.expect(-entry.size());
            transfers.addSkipped();
            return;
        }
        try {
            toFile(path, entry, target);
            transfers.addDone(entry.size());
        } catch (Failure e) {
            if (e.exitCode() != ExitCode.CONFLICT) {
                throw e;
            }
            // The file was replaced after the directory was listed.
            RemoteFiles.Entry current = find(path);
            toFile(path, current, target);
            transfers.addDone(current.size());
        }
    }

    /** Resolves a key, and refuses one that would leave the target directory, such as "../a". */
    private static Path localPath(Path root, String relative) {
        try {
            Path path = root.resolve(relative).normalize();
            if (path.startsWith(root)) {
                return path;
            }
        } catch (InvalidPathException e) {
            // Reported below.
        }
        throw Failure.of(ExitCode.FAILED, "this name cannot be used for a file on this machine");
    }

    /** Fetches a file into a temporary one, which then replaces the target in a single step. */
    public void toFile(RemotePath source, RemoteFiles.Entry entry, Path target) throws IOException {
        Path absolute = target.toAbsolutePath();
        if (Files.isDirectory(absolute)) {
            throw new FileAlreadyExistsException(target.toString(), null, "there is a directory of this name");
        }
        Files.createDirectories(absolute.getParent());
        Path part = absolute.resolveSibling(
                ".moorage-" + Long.toHexString(ThreadLocalRandom.current().nextLong()) + ".part");
        PARTS.add(part);
        try {
            try (FileChannel out = FileChannel.open(part, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                copy(source, entry, bytes -> {
                    while (bytes.hasRemaining()) {
                        out.write(bytes);
                    }
                });
            }
            LocalFile.restore(part, entry.metadata());
            Files.move(part, absolute, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            deletePart(part);
            PARTS.remove(part);
        }
        progress.fileDone();
    }

    private static void deletePart(Path part) {
        try {
            Files.deleteIfExists(part);
        } catch (IOException e) {
            // The name, .moorage-….part, tells the user what it is.
        }
    }

    /** Writes a file's content to a stream. */
    public void toStream(RemotePath source, RemoteFiles.Entry entry, OutputStream out) throws IOException {
        byte[] buffer = new byte[16 * 1024];
        copy(source, entry, bytes -> {
            while (bytes.hasRemaining()) {
                int n = Math.min(buffer.length, bytes.remaining());
                bytes.get(buffer, 0, n);
                out.write(buffer, 0, n);
            }
        });
        out.flush();
    }

    private void copy(RemotePath source, RemoteFiles.Entry entry, SinkSubscriber.Sink sink) throws IOException {
        Receiver receiver = new Receiver(sink);
        try {
            api.call(
                    () -> {
                        ApiRequest request = ApiRequest.of("GET", source.url()).header("If-Match", entry.etag());
                        return receiver.received == 0
                                ? request
                                : request.header("Range", "bytes=" + receiver.received + "-");
                    },
                    (response, activity) -> {
                        receiver.startAttempt(response.statusCode());
                        return new SinkSubscriber(receiver::receive, activity);
                    });
        } catch (Failure e) {
            switch (e.problem()) {
                case "precondition-failed" ->
                    throw e.withMessage(source + " was replaced while it was read; get it again");
                case "not-found" -> throw e.withMessage(source + " was removed while it was read");
                case "range-not-satisfiable" -> {
                    // After a connection that broke right behind the last byte nothing is left to fetch.
                    if (receiver.received != entry.size()) {
                        throw e;
                    }
                }
                default -> throw e;
            }
        }
        if (receiver.received != entry.size()) {
            throw Failure.of(
                    ExitCode.FAILED,
                    source + " has " + entry.size() + " bytes, but " + receiver.received
                            + " were received; get it again");
        }
        if (verify
                && entry.sha256().isPresent()
                && !MessageDigest.isEqual(entry.sha256().get(), receiver.digest.digest())) {
            throw Failure.of(
                    ExitCode.FAILED,
                    "the received content of " + source + " does not match its SHA-256; get it again, and if the error"
                            + " stays, look at `moorage status`");
        }
    }

    /** Counts and digests the content over all attempts. */
    private final class Receiver {
        private final SinkSubscriber.Sink sink;
        private final MessageDigest digest = Hashes.newSha256();
        private long received;
        private long toSkip;

        Receiver(SinkSubscriber.Sink sink) {
            this.sink = sink;
        }

        /** A response without status 206 (Partial Content) starts at the first byte. */
        void startAttempt(int status) {
            toSkip = status == 206 ? 0 : received;
        }

        void receive(ByteBuffer bytes) throws IOException {
            int skip = (int) Math.min(toSkip, bytes.remaining());
            toSkip -= skip;
            bytes.position(bytes.position() + skip);
            int size = bytes.remaining();
            if (verify) {
                digest.update(bytes.duplicate());
            }
            sink.write(bytes);
            received += size;
            progress.moved(size);
        }
    }
}
