package io.moorage.cli.files;

import com.google.common.hash.HashCode;
import com.google.common.io.ByteStreams;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores single files. A file that only grows is stored with the length that it had when the attempt began. A file that changes in any
 * other way is tried again, three times in all. Thread-safe.
 */
public final class FileUpload {
    private static final int MAX_ATTEMPTS = 3;

    /** The digest of the first bytes of a file. */
    record Prefix(long length, HashCode sha256) {
        static Prefix of(Path file, long length) throws IOException {
            try (InputStream in = ByteStreams.limit(Files.newInputStream(file), length)) {
                return new Prefix(length, HashCode.fromBytes(LocalFile.sha256(in, length)));
            }
        }

        boolean isStillIn(Path file) throws IOException {
            return equals(of(file, length));
        }
    }

    private final Consumer<String> warn;
    private final MoorageApi api;
    private final Progress progress;
    private final OwnershipUpload owners;
    private final UploadsInParts inParts;
    private final boolean verify;
    private final @Nullable LostFiles skipsUnlessLost;

    /** With {@code skipsUnlessLost}, a file that is stored already is skipped, unless its stored bytes are lost. */
    public FileUpload(TransferRun run, @Nullable LostFiles skipsUnlessLost, OwnershipUpload owners) {
        this.owners = owners;
        this.warn = run::warn;
        this.api = run.api();
        this.progress = run.progress();
        this.inParts = run.inParts();
        this.verify = run.choices().verifies();
        this.skipsUnlessLost = skipsUnlessLost;
    }

    /** @return the stored entry; empty if the file was stored already */
    public Optional<FileInfo> put(Path source, RemotePath target) throws IOException {
        return put(source, target, () -> {});
    }

    /** The guard runs before each attempt, and again after the file is opened for sending. It throws to refuse the file. */
    Optional<FileInfo> put(Path source, RemotePath target, Transfers.Task guard) throws IOException {
        Prefix earlier = null;
        boolean hasStored = false;
        for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
            guard.run();
            LocalFile before = LocalFile.of(source);
            if (skips(source, target)) {
                return Optional.empty();
            }
            // Only a digest distinguishes an append from other changes.
            Prefix prefix = verify || attempt > 1 ? Prefix.of(source, before.size()) : null;
            boolean maySend = prefix == null || wasNotOverwritten(source, before, earlier);
            earlier = prefix;
            if (!maySend) {
                continue;
            }
            if (prefix != null) {
                checkEndsAt(source, before.size());
            }
            Optional<FileInfo> entry = send(
                    new FileBody(source, before.size(), prefix != null, guard, progress),
                    before,
                    prefix == null ? null : prefix.sha256.asBytes(),
                    target);
            if (entry.isEmpty()) {
                continue;
            }
            hasStored = true;
            // The server has compared the digest, so the copy of a file that was removed meanwhile is whole.
            LocalFile now = prefix != null && Files.notExists(source) ? before : LocalFile.of(source);
            boolean hasGrown = now.size() > before.size();
            if (now.equals(before) || (hasGrown && prefix != null && prefix.isStillIn(source))) {
                checkSize(source, before.size(), entry.get());
                if (hasGrown) {
                    warn.accept(source + " grew during the upload, so only its first " + before.size()
                            + " bytes were stored");
                }
                progress.fileDone();
                return entry;
            }
        }
        throw Failure.of(
                ExitCode.FAILED,
                source + " changes while it is read; repeat the upload when no program writes to it"
                        + (hasStored ? ", because " + target + " may now be a mixture" : ""));
    }

    /** Files in /proc, and on some network file systems, have more bytes than their size says. Their prefix is not their content. */
    static void checkEndsAt(Path source, long size) throws IOException {
        try (SeekableByteChannel in = Files.newByteChannel(source)) {
            if (in.position(size).read(ByteBuffer.allocate(1)) > 0 && Files.size(source) == size) {
                throw Failure.of(
                        ExitCode.FAILED,
                        source + " has more bytes than its size of " + size + " says; store it with `put - TARGET`");
            }
        }
    }

    /**
     * Whether the digest that was just computed can be trusted to describe the file as it was {@code before}. A write during the hashing may
     * be part of that digest, so no later comparison with it would find the write. Only the digest of an earlier attempt can show that
     * the write was an append. That digest does not cover the bytes that were appended between the two attempts.
     */
    static boolean wasNotOverwritten(Path source, LocalFile before, @Nullable Prefix earlier) throws IOException {
        return LocalFile.of(source).equals(before) || (earlier != null && earlier.isStillIn(source));
    }

    /** Whether {@link #put} would leave a file out. */
    public boolean skips(Path source, RemotePath target) throws IOException {
        return skipsExisting() && isStored(source, new RemoteFiles(api).find(target));
    }

    OwnershipUpload owners() {
        return owners;
    }

    boolean verifies() {
        return verify;
    }

    boolean skipsExisting() {
        return skipsUnlessLost != null;
    }

    /** Whether a file is left out because it is stored already. @param entry at its target */
    boolean isStored(Path source, Optional<FileInfo> entry) throws IOException {
        return entry.isPresent()
                && LocalFile.hasContentOf(source, RemoteFiles.Entry.of(entry.get()), verify)
                && !(skipsUnlessLost != null
                        && skipsUnlessLost.contains(entry.get().key()));
    }

    /** @return empty if the file changed and nothing was stored */
    private Optional<FileInfo> send(FileBody body, LocalFile before, byte @Nullable [] digest, RemotePath target)
            throws IOException {
        Path source = body.file();
        WriteOptions options = WriteOptions.NONE.withMetadata(owners.metadataOf(source, before));
        String type = Files.probeContentType(source);
        if (type != null) {
            options = options.withContentType(type);
        }
        if (digest != null) {
            options = options.withSha256(digest);
        }
        WriteOptions all = options;
        try {
            return Optional.of(inParts.run(body.size(), () -> owners.send(target, body, all, source, false)));
        } catch (UncheckedIOException e) {
            body.undoProgress();
            if (LocalFile.of(source).equals(before)) {
                throw e.getCause();
            }
            return Optional.empty();
        } catch (ApiException e) {
            body.undoProgress();
            if (e.code().equals("digest-mismatch") && !LocalFile.of(source).equals(before)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** @param source name of the file for the message */
    static void checkSize(Object source, long sent, FileInfo entry) {
        long stored = entry.size();
        if (stored != sent) {
            throw Failure.of(
                    ExitCode.FAILED,
                    source + " has " + sent + " bytes, but " + stored
                            + " are stored; check whether another program writes to the same name");
        }
    }
}
