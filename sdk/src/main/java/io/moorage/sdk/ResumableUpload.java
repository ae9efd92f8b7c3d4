package io.moorage.sdk;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.wire.ArrayReadingStream;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Stores one body, and chooses by its duration between one request and parts. Not thread-safe.
 *
 * <p>One request is faster, needs no quota beside the file that it replaces, and leaves nothing if the program dies. A stopping server waits
 * 30 s for it. So each upload begins as one request. If its pace shows that a stop would cut it, the upload gives that request up, and begins
 * again in parts of about 10 s each, or of 8 MiB if that is more.
 */
@NullMarked
final class ResumableUpload {
    /** The limit of a file that is composed of parts. */
    private static final long MAX_BYTES = 5L << 40;

    /** The first bytes only fill the buffers of the network, so they do not count for the pace. */
    private static final long FILLING_NANOS = Duration.ofSeconds(1).toNanos();

    private static final long MEASURING_NANOS = Duration.ofSeconds(2).toNanos();
    private static final int MAX_SECONDS_LEFT = 25;
    private static final int PART_SECONDS = 10;

    /** The headers that an upload in parts obeys. */
    private static final Pattern OF_PARTS =
            Pattern.compile("(?i)Content-Type|If-Match|Repr-Digest|X-Moorage-Posix|X-Moorage-Meta-.*");

    /** Refusals that one request need not get. An upload is not found once a lifecycle rule has ended it. */
    private static final Set<String> OF_PARTS_ONLY = Set.of("quota-exceeded", "not-found");

    private final Function<RequestBody, FileInfo> put;
    private final PartUpload parts;
    private final LongPredicate hasRoomFor;
    private final LongSupplier nanoClock;

    /**
     * Set if parts lack room, or once an attempt has read the last byte. The server may then have stored the file, which only the same
     * request can find out.
     */
    private boolean staysWhole;

    /** Ends a request that would take too long. */
    private static final class TooLong extends RuntimeException {
        private final long bytesPerSecond;

        TooLong(long bytesPerSecond) {
            super(null, null, false, false);
            this.bytesPerSecond = bytesPerSecond;
        }
    }

    /**
     * @param put stores the file with one request
     * @param hasRoomFor tests whether the quota has room for parts of so many bytes
     */
    ResumableUpload(
            Function<RequestBody, FileInfo> put, PartUpload parts, LongPredicate hasRoomFor, LongSupplier nanoClock) {
        this.put = put;
        this.parts = parts;
        this.hasRoomFor = hasRoomFor;
        this.nanoClock = nanoClock;
    }

    static boolean suits(RequestBody content, WriteOptions options) {
        return content.isSeekable()
                && content.size() > FilesClient.MAX_UNSPLIT_BYTES
                && content.size() <= MAX_BYTES
                && options.headers().keySet().stream().allMatch(OF_PARTS.asMatchPredicate());
    }

    FileInfo store(RequestBody content) {
        long bytesPerSecond;
        try {
            return put.apply(new TimedBody(content));
        } catch (TooLong e) {
            bytesPerSecond = e.bytesPerSecond;
        }
        try {
            return parts.store(content, PART_SECONDS * bytesPerSecond);
        } catch (ApiException e) {
            // A failed abort is suppressed, and the caller must learn of it.
            if (!OF_PARTS_ONLY.contains(e.code()) || e.mayHaveTakenEffect() || e.getSuppressed().length > 0) {
                throw e;
            }
        }
        return put.apply(content);
    }

    private final class TimedBody implements RequestBody {
        private final RequestBody content;

        TimedBody(RequestBody content) {
            this.content = content;
        }

        @Override
        public InputStream open() throws IOException {
            return new TimedStream(content.open(), content.size());
        }

        @Override
        public long size() {
            return content.size();
        }
    }

    private final class TimedStream extends ArrayReadingStream {
        private final InputStream in;
        private final long size;
        private long sent;

        /** When the stream was opened, and later when the measurement began. */
        private long sinceNanos = nanoClock.getAsLong();

        private long sentBefore;
        private boolean isMeasuring;

        TimedStream(InputStream in, long size) {
            this.in = in;
            this.size = size;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            // From its middle on, beginning again would cost more than the rest.
            if (!staysWhole && sent < size / 2) {
                checkPace();
            }
            int count = in.read(target, offset, length);
            sent += Math.max(0, count);
            staysWhole |= sent >= size;
            return count;
        }

        private void checkPace() {
            long elapsedNanos = nanoClock.getAsLong() - sinceNanos;
            if (!isMeasuring && elapsedNanos >= FILLING_NANOS) {
                isMeasuring = true;
                sinceNanos += elapsedNanos;
                sentBefore = sent;
            } else if (isMeasuring && elapsedNanos >= MEASURING_NANOS) {
                long bytesPerSecond = (long) ((sent - sentBefore) * 1e9 / (double) elapsedNanos);
                // The buffers may still hold as many bytes as they took at first.
                if (size - sent + sentBefore > MAX_SECONDS_LEFT * bytesPerSecond) {
                    if (hasRoomFor.test(size)) {
                        throw new TooLong(bytesPerSecond);
                    }
                    staysWhole = true;
                }
            }
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
