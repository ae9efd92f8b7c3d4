package io.moorage.sdk;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.FileParts;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Stores one stream or body as a multipart upload. Only its last request changes the file. Not thread-safe. */
@NullMarked
final class PartUpload {
    private static final int FIRST_PART_BYTES = 8 << 20;

    /** Longer parts wait in a temporary file. Reading a part into memory briefly takes three times its size. */
    static final int MAX_HELD_BYTES = 32 << 20;

    private static final int MAX_PARTS = 10_000;
    private static final int PARTS_PER_SIZE = 1000;
    private static final int MAX_DOUBLINGS = 6;

    /** The server reads all parts again to verify a digest. It gets the time for this rate. */
    private static final long MIN_VERIFIED_BYTES_PER_SECOND = 4 << 20;

    private static final Duration ABORT_TIME = Duration.ofSeconds(2);

    private final RetryingClient http;
    private final ApiRequest post;
    private final WriteOptions options;
    private final Function<RequestBody, FileInfo> put;
    private final int maxHeldBytes;
    private @Nullable Path spool;

    /** Yields the parts after the first in their order, and then an empty one. */
    private interface Parts {
        RequestBody next(int number, long lastBytes);
    }

    /**
     * @param post a numbered POST to the file
     * @param put stores the file with one request
     */
    PartUpload(
            RetryingClient http,
            ApiRequest post,
            WriteOptions options,
            Function<RequestBody, FileInfo> put,
            int maxHeldBytes) {
        this.maxHeldBytes = maxHeldBytes;
        this.http = http;
        this.post = post;
        this.options = options;
        this.put = put;
    }

    /** Parts grow, so that 10,000 of them hold a long stream. */
    static int partBytes(int number) {
        return FIRST_PART_BYTES << Math.min(MAX_DOUBLINGS, Math.max(0, (number - 1) / PARTS_PER_SIZE - 1));
    }

    FileInfo store(InputStream content) {
        byte[] first = read(content, FIRST_PART_BYTES);
        if (first.length < FIRST_PART_BYTES) {
            return put.apply(RequestBody.of(first));
        }
        try {
            return send(begin(), RequestBody.of(first), (number, lastBytes) -> {
                // A terminal yields more bytes after its end.
                return lastBytes < partBytes(number - 1) ? RequestBody.NONE : nextPart(content, partBytes(number));
            });
        } finally {
            if (spool != null && !spool.toFile().delete()) {
                spool.toFile().deleteOnExit();
            }
        }
    }

    /** Stores a seekable body in parts of about the wanted size. */
    FileInfo store(RequestBody content, long wantedPartBytes) {
        long bytes = Math.max(Math.min(wantedPartBytes, partBytes(MAX_PARTS)), Math.ceilDiv(content.size(), MAX_PARTS));
        try (InputStream in = content.open()) {
            SeekableParts parts =
                    new SeekableParts(in, content.size(), Math.ceilDiv(bytes, FIRST_PART_BYTES) * FIRST_PART_BYTES);
            return send(begin(), parts.part(1), (number, _) -> parts.part(number));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ApiRequest begin() {
        return post.query(
                "upload",
                step(options.applyTo(post).query("op", "begin-upload")).upload());
    }

    private FileInfo send(ApiRequest upload, RequestBody first, Parts parts) {
        try {
            List<String> versions = new ArrayList<>();
            long size = 0;
            RequestBody part = first;
            while (part.size() > 0) {
                int number = versions.size() + 1;
                if (number > MAX_PARTS) {
                    throw ApiErrors.invalid(
                            "the stream has more than " + size + " bytes; write it to a file, and put that");
                }
                ApiRequest request = upload.query("op", "upload-part").query("part", number);
                versions.add(Long.toString(step(request.body(part)).version()));
                size += part.size();
                part = parts.next(number + 1, part.size());
            }
            return complete(upload, versions, size);
        } catch (RuntimeException | Error e) {
            abort(upload, e);
            throw e;
        }
    }

    private RequestBody nextPart(InputStream content, int length) {
        if (length > maxHeldBytes && spool == null) {
            try {
                spool = Files.createTempFile("moorage-", ".part");
            } catch (IOException e) {
                // The memory may still suffice.
            }
        }
        Path file = spool;
        if (file == null) {
            return RequestBody.of(read(content, length));
        }
        try (OutputStream out = Files.newOutputStream(file)) {
            for (int left = length; left > 0; left -= FIRST_PART_BYTES) {
                byte[] piece = read(content, FIRST_PART_BYTES);
                out.write(piece);
                if (piece.length < FIRST_PART_BYTES) {
                    break;
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return RequestBody.of(file);
    }

    private static byte[] read(InputStream content, int length) {
        try {
            return content.readNBytes(length);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private FileParts.Step step(ApiRequest request) {
        try {
            return http.send(request, FileParts.Step.class);
        } catch (ApiException e) {
            // A part that may be stored does not matter if the content cannot be read.
            throw e.getCause() instanceof UncheckedIOException unreadable ? unreadable : ApiErrors.withEffect(e, false);
        }
    }

    private FileInfo complete(ApiRequest upload, List<String> versions, long size) {
        ApiRequest request = options.applyTo(upload).query("op", "move-parts").json(new FileParts(versions));
        if (options.headers().keySet().stream().anyMatch(name -> name.matches("(?i).*-digest"))) {
            request = request.maxSilence(request.maxSilence().plusSeconds(size / MIN_VERIFIED_BYTES_PER_SECOND));
        }
        return http.send(request, FileInfo.class);
    }

    /** Also works for a thread that was interrupted. If the upload is complete after all, it has no effect. */
    private void abort(ApiRequest upload, Throwable cause) {
        boolean wasInterrupted = Thread.interrupted();
        // A caller that has given up, or that has used up its retry time, must not wait that long again.
        boolean isHurried = wasInterrupted || http.isClosed() || cause instanceof ApiException.Unavailable;
        try {
            http.cleanUp(
                    isHurried ? ABORT_TIME : http.retryTime(),
                    client -> client.run(upload.query("op", "abort-upload")));
        } catch (ApiException e) {
            cause.addSuppressed(e);
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
