package io.moorage.cli.files;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.rest.ApiClient;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.cli.rest.SinkSubscriber;
import io.moorage.protocol.Hashes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;

/**
 * Fetches files and directory trees. After a broken connection a download continues at the next byte, with the same
 * version of the file or not at all. Thread-safe.
 */
public final class Download {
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

    /** Fetches everything in a directory, small files with its listing. Failures of single files are recorded in the {@link Transfers}. */
    public void toDirectory(
            RemotePath source, Path target, Transfers transfers, LocalOwners owners, boolean skipExisting)
            throws IOException {
        // Files that exist will probably be skipped, so their contents are not asked for. The last file of a page
        // stands for the next page.
        AtomicBoolean wantsContents = new AtomicBoolean(!skipExisting);
        try (LocalTree tree = new LocalTree(source, target, transfers, owners, UnaryOperator.identity())) {
            remote.forEachWithContents(source.directory(), wantsContents::get, json -> {
                RemoteFiles.Entry entry = RemoteFiles.Entry.of(json);
                String shown = tree.show(entry.key());
                if (entry.isFifoOrSocket()) {
                    transfers.addLeftOut(shown, "is neither a file, a directory nor a symbolic link");
                    return;
                }
                owners.checkListed(json, shown);
                tree.place(entry).ifPresent(file -> {
                    wantsContents.set(!skipExisting || !Files.exists(file, LinkOption.NOFOLLOW_LINKS));
                    progress.expect(entry.size());
                    Source listed = new Source(
                            source.withKey(entry.key()),
                            entry,
                            json.path("content").textValue());
                    transfers.submit(shown, () -> fetch(listed, file, transfers, owners, skipExisting));
                });
            });
            tree.finish();
        }
    }

    /** @param content in base64, if it came with the listing; else null */
    private record Source(RemotePath path, RemoteFiles.Entry entry, String content) {}

    private void fetch(Source source, Path target, Transfers transfers, LocalOwners owners, boolean skipExisting)
            throws IOException {
        RemoteFiles.Entry entry = source.entry;
        if (skipExisting
                && Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS)
                && LocalFile.hasContentOf(target, entry, verify)) {
            progress.expect(-entry.size());
            transfers.addSkipped();
            return;
        }
        try {
            toFile(source, target, owners);
            transfers.addDone(entry.size());
        } catch (Failure e) {
            if (e.exitCode() != ExitCode.CONFLICT) {
                throw e;
            }
            // The file was replaced after the directory was listed.
            RemoteFiles.Entry current = find(source.path);
            toFile(source.path, current, target, owners);
            transfers.addDone(current.size());
        }
    }

    /** Returns the path in a directory that has the name of the source. @throws Failure for a name such as ".." */
    public static Path inDirectory(Path directory, RemotePath source) {
        if (!LocalTree.isFileName(source.name(), directory)) {
            throw Failure.usage("no file on this machine can be named '" + source.name() + "'; write a new name for "
                    + source + " as the target");
        }
        return directory.resolve(source.name());
    }

    /** Fetches a file into a temporary one, which then replaces the target in a single step. */
    public void toFile(RemotePath source, RemoteFiles.Entry entry, Path target, LocalOwners owners) throws IOException {
        toFile(new Source(source, entry, null), target, owners);
    }

    private void toFile(Source source, Path target, LocalOwners owners) throws IOException {
        RemoteFiles.Entry entry = source.entry;
        Path absolute = target.toAbsolutePath();
        if (entry.isLink() ? Files.isDirectory(absolute, LinkOption.NOFOLLOW_LINKS) : Files.isDirectory(absolute)) {
            throw new FileAlreadyExistsException(target.toString(), null, "there is a directory of this name");
        }
        if (!Files.isDirectory(absolute.getParent())) {
            Files.createDirectories(absolute.getParent());
        }
        Path part = TemporaryFiles.reserveIn(absolute.getParent());
        try {
            if (entry.isLink()) {
                ByteArrayOutputStream text = new ByteArrayOutputStream();
                copy(source, Channels.newChannel(text)::write);
                LocalFile.createLink(part, text.toString(StandardCharsets.UTF_8), entry.metadata());
                owners.restore(part, entry.ownership(), target, () -> {});
            } else {
                try (FileChannel out =
                        FileChannel.open(part, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                    copy(source, bytes -> {
                        while (bytes.hasRemaining()) {
                            out.write(bytes);
                        }
                    });
                }
                owners.restore(part, entry.ownership(), target, () -> LocalFile.restore(part, entry.metadata(), false));
            }
            Files.move(part, absolute, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            TemporaryFiles.delete(part);
        }
        progress.fileDone();
    }

    /** Writes a file's content to a stream. */
    public void toStream(RemotePath source, RemoteFiles.Entry entry, OutputStream out) throws IOException {
        byte[] buffer = new byte[16 * 1024];
        copy(new Source(source, entry, null), bytes -> {
            while (bytes.hasRemaining()) {
                int n = Math.min(buffer.length, bytes.remaining());
                bytes.get(buffer, 0, n);
                out.write(buffer, 0, n);
            }
        });
        out.flush();
    }

    private void copy(Source source, SinkSubscriber.Sink sink) throws IOException {
        Receiver receiver = new Receiver(sink);
        if (source.content == null) {
            receive(source.path, source.entry, receiver);
        } else {
            receiver.receive(ByteBuffer.wrap(Base64.getDecoder().decode(source.content)));
        }
        check(source.path, source.entry, receiver);
    }

    private void receive(RemotePath source, RemoteFiles.Entry entry, Receiver receiver) {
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
    }

    private void check(RemotePath source, RemoteFiles.Entry entry, Receiver receiver) {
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
