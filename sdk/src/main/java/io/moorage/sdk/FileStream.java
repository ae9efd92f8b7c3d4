package io.moorage.sdk;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.ApiResponse;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.internal.wire.ArrayReadingStream;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The content of one version of a file. After a broken connection it continues at the next byte. If the file has been replaced or deleted
 * by then, reading fails with {@link ApiException.ConditionFailed} or {@link ApiException.NotFound}. Not thread-safe.
 */
@NullMarked
public final class FileStream extends ArrayReadingStream {
    /** A server that accepts the request and then sends nothing gets so many chances in a row. */
    private static final int MAX_EMPTY_RESPONSES = 5;

    private static final Pattern CONTENT_RANGE = Pattern.compile("bytes (\\d{1,18})-\\d+/(\\d{1,18})");

    private final RetryingClient http;
    private final ApiRequest request;
    private long position;
    private long end;
    private @Nullable Long version;

    /** Tells the content from another with the same version, as after a restore. Null while it is not known. */
    private @Nullable String etag;

    private @Nullable ApiResponse response;
    private boolean isClosed;

    /** Whether {@link #end} is known to lie within the file. Until then, the end of a body may be that of a broken connection. */
    private boolean knowsSize;

    FileStream(
            RetryingClient http,
            ApiRequest request,
            long offset,
            long length,
            @Nullable Long version,
            @Nullable String etag) {
        this.http = http;
        this.request = request;
        this.position = offset;
        this.end = length > Long.MAX_VALUE - offset ? Long.MAX_VALUE : offset + length;
        this.version = version;
        this.etag = etag;
        if (length > 0) {
            connect(Duration.ZERO);
        }
    }

    /** Returns the version of the file; 0 if the range is empty. */
    public long version() {
        return version == null ? 0 : version;
    }

    private void connect(Duration stalled) {
        boolean isWhole = position == 0 && end == Long.MAX_VALUE && version == null;
        ApiRequest rest = request.header(
                "Range", isWhole ? null : "bytes=" + position + "-" + (end == Long.MAX_VALUE ? "" : end - 1));
        try {
            response = http.resume(rest.header("If-Match", etag == null ? versionTag() : etag), this::accept, stalled);
        } catch (ApiException.ConditionFailed e) {
            if (etag == null) {
                throw e;
            }
            response = connectByVersion(rest, stalled, e);
        } catch (ApiException.Invalid e) {
            if (e.status() != 416) {
                throw e;
            }
            end = position;
        }
    }

    private @Nullable String versionTag() {
        return version == null ? null : "\"" + version + "\"";
    }

    /**
     * Asks again after a conflict, because during an upgrade a server of an earlier release matches only tags that are a bare version. The
     * conflict stands unless the answer has such a tag, or the expected one.
     */
    private ApiResponse connectByVersion(ApiRequest rest, Duration stalled, ApiException conflict) {
        try {
            return http.resume(
                    rest.header("If-Match", versionTag()),
                    opened -> {
                        String sent = opened.header("ETag").orElse("");
                        if (!sent.equals(versionTag()) && !sent.equals(etag)) {
                            throw conflict;
                        }
                        return accept(opened);
                    },
                    stalled);
        } catch (ApiException.Invalid e) {
            throw e.status() == 416 ? conflict : e;
        }
    }

    /** A gateway may drop conditions and ranges, and may frame the body anew. So only the server's own headers tell what has come. */
    private ApiResponse accept(ApiResponse opened) throws IOException {
        long sentVersion = number(opened, "X-Moorage-Version").orElseThrow(() -> unusable("has no version"));
        // A gateway may have replaced the tag by one of its own.
        String sentEtag = opened.header("ETag")
                .filter(tag -> tag.startsWith("\"" + sentVersion + "-"))
                .orElse(etag);
        if ((version != null && version != sentVersion) || (etag != null && !etag.equals(sentEtag))) {
            throw ApiErrors.conditionFailed("the entry has version " + sentVersion, sentVersion);
        }
        if (!opened.header("Content-Encoding").orElse("identity").equalsIgnoreCase("identity")) {
            throw unusable("is compressed, although the request forbids that");
        }
        long first = 0;
        Optional<Long> size = number(opened, "X-Moorage-Size");
        if (opened.status() == 206) {
            Matcher range = CONTENT_RANGE.matcher(opened.header("Content-Range").orElse(""));
            if (!range.matches() || Long.parseLong(range.group(1)) > position) {
                throw unusable("lacks the range from byte " + position);
            }
            first = Long.parseLong(range.group(1));
            size = Optional.of(Long.parseLong(range.group(2)));
        } else if (size.isEmpty() && !knowsSize) {
            size = number(opened, "Content-Length");
        }
        version = sentVersion;
        etag = sentEtag;
        if (size.isPresent()) {
            end = Math.min(end, size.get());
            knowsSize = true;
        }
        if (position < end) {
            opened.skipNBytes(position - first);
        }
        return opened;
    }

    private static Optional<Long> number(ApiResponse response, String header) {
        return response.header(header).filter(text -> text.matches("\\d{1,18}")).map(Long::valueOf);
    }

    private static ApiException unusable(String fault) {
        return ApiErrors.failed(
                "the answer " + fault + "; a gateway must pass the headers of a download unchanged", null);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (isClosed) {
            throw new IOException("the stream is closed");
        }
        long startedNanos = System.nanoTime();
        for (int failures = 0; position < end; ) {
            ApiResponse present = response;
            if (present == null) {
                connect(Duration.ofNanos(System.nanoTime() - startedNanos));
                continue;
            }
            try {
                int count = present.read(target, offset, (int) Math.min(length, end - position));
                if (count < 0) {
                    // If this is the end of the file, the server says so when it is asked for the rest.
                    throw new EOFException("the answer ends there");
                }
                position += count;
                return count;
            } catch (IOException e) {
                present.close();
                response = null;
                boolean isLate = failures > 0
                        && !http.retryTime().isZero()
                        && Duration.ofNanos(System.nanoTime() - startedNanos).compareTo(http.retryTime()) > 0;
                if (++failures == MAX_EMPTY_RESPONSES || isLate) {
                    throw ApiErrors.unavailable(
                            "the download broke off at byte " + position + ": " + e.getMessage(), e);
                }
            }
        }
        release();
        return -1;
    }

    private void release() {
        try (ApiResponse last = response) {
            response = null;
            // Finds the end of the body, so that the connection can be used again. Without a length, that could block.
            if (last != null && position >= end && last.header("Content-Length").isPresent()) {
                last.read();
            }
        } catch (IOException e) {
            // All bytes have arrived.
        }
    }

    @Override
    public void close() {
        isClosed = true;
        release();
    }
}
