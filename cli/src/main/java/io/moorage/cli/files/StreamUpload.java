package io.moorage.cli.files;

import com.google.common.base.Throwables;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.Hashes;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.PartQuota;
import io.moorage.sdk.model.FileInfo;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.SequenceInputStream;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Stores standard input, which can be read only once. The first MiB is kept in memory: a shorter input is sent like a
 * file, with its digest. A longer one is sent in parts, so that a broken connection costs only one part.
 */
public final class StreamUpload {
    private static final int KEPT_BYTES = 1024 * 1024;

    private final MoorageApi api;
    private final Progress progress;
    private final boolean verify;
    private final EmptyInput emptyInput;
    private final UploadsInParts inParts;
    private volatile boolean hasEnded;

    public StreamUpload(TransferRun run, EmptyInput emptyInput) {
        this.emptyInput = emptyInput;
        this.api = run.api();
        this.progress = run.progress();
        this.verify = run.choices().verifies();
        this.inParts = run.inParts();
    }

    /** Deletes the parts that were sent, and says what the target holds. Only for a process that is ending, because {@link #put} then never returns. */
    public String cancel(RemotePath target) {
        String partsLeft = inParts.cancel();
        return (hasEnded
                        ? target + " has the whole input, or is as it was before"
                        : "nothing was stored, and " + target + " is as it was before")
                + partsLeft;
    }

    /** @return the stored entry */
    public FileInfo put(InputStream source, RemotePath target) throws IOException {
        byte[] kept;
        try {
            kept = source.readNBytes(KEPT_BYTES);
        } catch (IOException e) {
            throw unreadable(e);
        }
        FilesClient files = target.files(api);
        FileInfo entry;
        long sent = kept.length;
        if (kept.length < KEPT_BYTES) {
            hasEnded = true;
            entry = kept.length > 0 || emptyInput.isAllowed()
                    ? putWhole(kept, target, WriteOptions.NONE)
                    : putNothing(target);
            progress.moved(kept.length);
        } else {
            LongInput body = new LongInput(new SequenceInputStream(new ByteArrayInputStream(kept), source));
            entry = PartQuota.hasRoom(
                            () -> files.find(target.key()),
                            () -> api.volumes().get(target.volume()),
                            OptionalLong.empty())
                    ? inParts.run(() -> files.putInParts(target.key(), body, WriteOptions.NONE))
                    : files.put(target.key(), RequestBody.once(body), WriteOptions.NONE);
            sent = body.sent;
        }
        FileUpload.checkSize("standard input", sent, entry);
        progress.fileDone();
        return entry;
    }

    private FileInfo putWhole(byte[] content, RemotePath target, WriteOptions condition) {
        WriteOptions options = verify ? condition.withSha256(Hashes.newSha256().digest(content)) : condition;
        return target.files(api).put(target.key(), RequestBody.of(content), options);
    }

    /** Tries to create the file first, because that needs no right to list. */
    private FileInfo putNothing(RemotePath target) {
        try {
            return putWhole(new byte[0], target, WriteOptions.ifAbsent());
        } catch (ApiException.ConditionFailed e) {
            emptyInput.checkReplaces(api, target);
            return putWhole(new byte[0], target, WriteOptions.NONE);
        }
    }

    private static Failure unreadable(IOException e) {
        return Failure.of(
                ExitCode.FAILED, "standard input cannot be read: " + e.getMessage() + "; nothing was stored", e);
    }

    private final class LongInput extends InputStream {
        private final InputStream in;
        private long sent;

        LongInput(InputStream in) {
            this.in = in;
        }

        @Override
        public int read() {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) {
            try {
                int n = in.read(bytes, offset, length);
                hasEnded = n < 0;
                if (n > 0) {
                    progress.moved(n);
                    sent += n;
                }
                return n;
            } catch (IOException e) {
                throw unreadable(e);
            }
        }

        /** Reads a part in another thread, because an interrupt does not end a read of standard input. */
        @Override
        public byte[] readNBytes(int length) throws IOException {
            FutureTask<byte[]> part = new FutureTask<>(() -> super.readNBytes(length));
            DaemonThreads.named("input").newThread(part).start();
            try {
                return part.get();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted");
            } catch (ExecutionException e) {
                Throwables.throwIfUnchecked(e.getCause());
                throw new IOException(e.getCause());
            }
        }
    }
}
