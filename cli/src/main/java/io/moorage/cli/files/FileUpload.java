package io.moorage.cli.files;

import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.FileInfo;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/** Stores single files. A file that changes during its upload is sent again, at most three times. Thread-safe. */
public final class FileUpload {
    private static final int MAX_ATTEMPTS = 3;

    private final MoorageApi api;
    private final Progress progress;
    private final OwnershipUpload owners;
    private final boolean verify;
    private final boolean skipExisting;

    /**
     * @param verify whether to send the SHA-256, which the server compares and keeps
     * @param skipExisting whether to leave out files that are stored already
     */
    public FileUpload(MoorageApi api, Progress progress, boolean verify, boolean skipExisting, OwnershipUpload owners) {
        this.owners = owners;
        this.api = api;
        this.progress = progress;
        this.verify = verify;
        this.skipExisting = skipExisting;
    }

    /** @return the stored entry; empty if the file was stored already */
    public Optional<FileInfo> put(Path source, RemotePath target) throws IOException {
        for (int attempt = 1; ; attempt++) {
            LocalFile before = LocalFile.of(source);
            if (skips(source, target)) {
                return Optional.empty();
            }
            Optional<FileInfo> entry = send(source, before, target);
            if (entry.isPresent() && LocalFile.of(source).equals(before)) {
                checkSize(source, before.size(), entry.get());
                progress.fileDone();
                return entry;
            }
            if (attempt == MAX_ATTEMPTS) {
                throw Failure.of(
                        ExitCode.FAILED,
                        source + " changes while it is read; repeat the upload when no program writes to it"
                                + (entry.isPresent() ? ", because " + target + " may now be a mixture" : ""));
            }
        }
    }

    /** Whether {@link #put} would leave a file out. */
    public boolean skips(Path source, RemotePath target) throws IOException {
        return skipExisting && isStored(source, new RemoteFiles(api).find(target));
    }

    OwnershipUpload owners() {
        return owners;
    }

    boolean verifies() {
        return verify;
    }

    boolean skipsExisting() {
        return skipExisting;
    }

    /** Whether a file is left out because it is stored already. @param entry at its target */
    boolean isStored(Path source, Optional<FileInfo> entry) throws IOException {
        return entry.isPresent() && LocalFile.hasContentOf(source, RemoteFiles.Entry.of(entry.get()), verify);
    }

    /** @return empty if the file changed and nothing was stored */
    private Optional<FileInfo> send(Path source, LocalFile before, RemotePath target) throws IOException {
        WriteOptions options = before.options();
        String type = Files.probeContentType(source);
        if (type != null) {
            options = options.withContentType(type);
        }
        if (verify) {
            options = options.withSha256(LocalFile.sha256(source));
        }
        FileBody body = new FileBody(source, before.size());
        try {
            return Optional.of(owners.send(target, body, options, source, false));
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

    /** The content of a file. Sending it fails if the size has changed since the upload began. */
    private final class FileBody implements RequestBody {
        private final Path file;
        private final long size;
        private final AtomicLong sent = new AtomicLong();

        FileBody(Path file, long size) {
            this.file = file;
            this.size = size;
        }

        @Override
        public InputStream open() throws IOException {
            undoProgress();
            return new FilterInputStream(Files.newInputStream(file)) {
                @Override
                public int read(byte[] buffer, int offset, int length) throws IOException {
                    int n = super.read(buffer, offset, length);
                    if (n > 0) {
                        sent.addAndGet(n);
                        progress.moved(n);
                    }
                    return n;
                }
            };
        }

        /** Takes back the bytes of a failed attempt. */
        void undoProgress() {
            progress.moved(-sent.getAndSet(0));
        }

        @Override
        public long size() {
            return size;
        }
    }
}
