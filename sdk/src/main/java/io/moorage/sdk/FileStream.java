package io.moorage.sdk;

import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.ApiResponse;
import io.moorage.sdk.http.ArrayReadingStream;
import java.io.IOException;
import java.util.Objects;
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

    private final ApiClient http;
    private final ApiRequest request;
    private long position;
    private long end;
    private @Nullable Long version;
    private @Nullable ApiResponse response;
    private boolean isClosed;

    FileStream(ApiClient http, ApiRequest request, long offset, long length, @Nullable Long version) {
        this.http = http;
        this.request = request;
        this.position = offset;
        this.end = length > Long.MAX_VALUE - offset ? Long.MAX_VALUE : offset + length;
        this.version = version;
        if (length > 0) {
            connect();
        }
    }

    /** Returns the version of the file; 0 if the range is empty. */
    public long version() {
        return version == null ? 0 : version;
    }

    private void connect() {
        boolean isWhole = position == 0 && end == Long.MAX_VALUE;
        ApiRequest rest = request.header("If-Match", version == null ? null : "\"" + version + "\"")
                .header("Range", isWhole ? null : "bytes=" + position + "-" + (end == Long.MAX_VALUE ? "" : end - 1));
        try {
            response = http.call(rest, this::accept);
        } catch (ApiException.Invalid e) {
            if (e.status() != 416) {
                throw e;
            }
            end = position;
        }
    }

    private ApiResponse accept(ApiResponse opened) throws IOException {
        version = version != null
                ? version
                : Long.valueOf(opened.header("X-Moorage-Version")
                        .orElseThrow(() -> ApiException.failed(
                                "the answer has no version; is this the address of a Moorage API server?", null)));
        // A proxy may ignore the range.
        long first = opened.status() == 206 ? position : 0;
        opened.header("Content-Length").ifPresent(length -> end = Math.min(end, first + Long.parseLong(length)));
        opened.skipNBytes(Math.min(position, end) - first);
        return opened;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (isClosed) {
            throw new IOException("the stream is closed");
        }
        for (int failures = 0; position < end; ) {
            ApiResponse present = response;
            if (present == null) {
                connect();
                continue;
            }
            try {
                int count = present.read(target, offset, (int) Math.min(length, end - position));
                position += Math.max(0, count);
                end = count < 0 ? position : end;
                return count;
            } catch (IOException e) {
                present.close();
                response = null;
                if (++failures == MAX_EMPTY_RESPONSES) {
                    throw ApiException.unavailable(
                            "the download broke off at byte " + position + ": " + e.getMessage(), e);
                }
            }
        }
        return -1;
    }

    @Override
    public void close() {
        isClosed = true;
        try (ApiResponse last = response) {
            if (last != null && position >= end) {
                // Finds the end of the body, so that the connection can be used again.
                last.read();
            }
        } catch (IOException e) {
            // All bytes have arrived.
        }
    }
}
