package io.moorage.cli.files;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.rest.ApiClient;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.cli.rest.RequestBody;
import io.moorage.cli.rest.TransferActivity;
import io.moorage.protocol.Hashes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;

/**
 * Stores standard input, which can be read only once. The first MiB is kept in memory: a shorter input is sent like a
 * file, with its digest and with retries; a longer one is retried only as long as nothing beyond the first MiB was
 * read.
 */
public final class StreamUpload {
    private static final int KEPT_BYTES = 1024 * 1024;

    private final ApiClient api;
    private final Progress progress;
    private final boolean verify;

    public StreamUpload(ApiClient api, Progress progress, boolean verify) {
        this.api = api;
        this.progress = progress;
        this.verify = verify;
    }

    /** @return the stored entry */
    public JsonNode put(InputStream source, RemotePath target) throws IOException {
        byte[] kept;
        try {
            kept = source.readNBytes(KEPT_BYTES);
        } catch (IOException e) {
            throw unreadable(e);
        }
        ApiRequest request = ApiRequest.of("PUT", target.url());
        JsonNode entry;
        long sent = kept.length;
        if (kept.length < KEPT_BYTES) {
            if (verify) {
                byte[] digest = Hashes.newSha256().digest(kept);
                request = request.header("Repr-Digest", LocalFile.reprDigest(digest));
            }
            entry = api.send(request.body(RequestBody.of(kept)));
            progress.moved(kept.length);
        } else {
            StreamBody body = new StreamBody(kept, source);
            entry = api.send(request.body(body));
            sent = body.sent;
        }
        FileUpload.checkSize("standard input", sent, entry);
        progress.fileDone();
        return entry;
    }

    private static Failure unreadable(IOException e) {
        return Failure.of(
                ExitCode.FAILED, "standard input cannot be read: " + e.getMessage() + "; nothing was stored", e);
    }

    private final class StreamBody implements RequestBody {
        private final byte[] kept;
        private final InputStream rest;
        private volatile boolean restStarted;
        private volatile long sent;

        StreamBody(byte[] kept, InputStream rest) {
            this.kept = kept;
            this.rest = rest;
        }

        @Override
        public BodyPublisher open(TransferActivity activity) throws IOException {
            if (restStarted) {
                throw new NotRepeatableException(
                        "the upload failed, and standard input cannot be read a second time; nothing was stored."
                                + " Run the command again, or write the data to a file first: uploads of files are"
                                + " retried");
            }
            progress.moved(-sent);
            sent = 0;
            return BodyPublishers.ofInputStream(() -> new Reader(new ByteArrayInputStream(kept), activity));
        }

        @Override
        public long size() {
            return -1;
        }

        /** Reads the kept bytes, then the rest. */
        private final class Reader extends InputStream {
            private final InputStream first;
            private final TransferActivity activity;

            Reader(InputStream first, TransferActivity activity) {
                this.first = first;
                this.activity = activity;
            }

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                int n = first.read(bytes, offset, length);
                if (n < 0) {
                    restStarted = true;
                    // The program that writes to the pipe may be slow; that is no stalled connection.
                    activity.beginBusy();
                    try {
                        n = rest.read(bytes, offset, length);
                    } catch (IOException e) {
                        // A Failure as the cause ends the command; other exceptions would be retried.
                        throw new IOException(unreadable(e));
                    } finally {
                        activity.endBusy();
                    }
                }
                if (n > 0) {
                    activity.moved(n);
                    progress.moved(n);
                    sent += n;
                }
                return n;
            }
        }
    }
}
