package io.moorage.api.http;

import com.google.common.math.LongMath;
import io.javalin.http.Context;
import io.moorage.api.limits.RequestAllowance;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.NamedLimit;
import io.moorage.protocol.bulk.BufferOutputStream;
import io.moorage.protocol.tasks.ExponentialBackoff;
import io.moorage.protocol.v1.ErrorCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Sends a range of an entry to a client, and holds almost nothing while it waits for that client. Not thread-safe.
 *
 * <p>The download is a series of range reads, which the code calls windows. For each read it takes a permit of {@link Downloads}, and the
 * reader takes its buffers. If the client makes the download wait, an exception ends the read. That frees the read-ahead and the decoders,
 * whatever form and place the extents have. When the socket has room again, the next read continues at the byte that was reached. Its
 * length follows the number of bytes that the client took between its last two waits, so few bytes are read twice.
 *
 * <p>Only the first read can be refused for load. Later reads wait in line, and are repeated if the cluster refuses them or does not answer
 * in time.
 */
@NullMarked
final class EntryDownload {
    /** Reads end at multiples of this, as the entries of the cache do. */
    private static final int BLOCK_BYTES = 128 << 10;

    /** The maximum length of a read while other downloads wait for a permit. */
    private static final int SHARED_WINDOW_BYTES = 2 << 20;

    /** How long a read waits for a client that has been quick, unless other downloads need its permit. */
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** A client that takes more than this in a second gets large buffers, also in a crowd. */
    private static final int QUICK_BYTES = 512 << 10;

    private static final ExponentialBackoff OVERLOAD_BACKOFF = new ExponentialBackoff(100, 2000);

    /** A download is cut if the cluster has refused it for so long, or has not answered it. */
    private static final Duration MAX_REFUSALS = Duration.ofMinutes(5);

    private static final Duration MAX_SILENCE = Duration.ofMinutes(1);

    /** A read that fails sooner has not waited for a silent node or store, and would fail again. */
    private static final Duration MIN_SILENCE = Duration.ofSeconds(3);

    /** Ends a read early. */
    private static final class Pause extends IOException {
        private static final long serialVersionUID = 1;

        @Override
        public synchronized Throwable fillInStackTrace() {
            return this;
        }
    }

    private final Downloads downloads;
    private final Downloads.Places places;
    private final RequestAllowance allowance;
    private final String user;
    private final EntryReader reader;
    private final long start;
    private final long end;
    private long position;

    /** Whether the client took longer than the grace when the download last waited for it. */
    private boolean isClientSlow;

    EntryDownload(
            Downloads downloads,
            RequestAllowance allowance,
            String user,
            EntryReader reader,
            long offset,
            long length) {
        this.downloads = downloads;
        this.places = downloads.placesFor(reader.entry());
        this.allowance = allowance;
        this.user = user;
        this.reader = reader;
        this.start = offset;
        this.position = offset;
        this.end = offset + length;
    }

    /** Sends the prefix and the range as the body of a response. A failure before the first byte leaves the response uncommitted. */
    void send(Context context, byte[] prefix) throws IOException {
        ResponseWriter writer = start == end ? null : ResponseWriter.of(context, prefix, end - start);
        if (writer == null) {
            context.res().setContentLengthLong(prefix.length + end - start);
            sendBuffered(allowance.pace(context.res().getOutputStream()), prefix);
        } else {
            try (writer) {
                send(writer);
            }
        }
    }

    private void send(ResponseWriter writer) throws IOException {
        boolean isCrowded = downloads.isCrowded();
        writer.setExpectsSlowClient(isCrowded && end - start > BLOCK_BYTES);
        long beganNanos = System.nanoTime();
        // The bytes that the client takes between two waits predict how many it will take next.
        long burstStart = start;
        long expectedBurstBytes = isCrowded ? 0 : Long.MAX_VALUE;
        while (position < end) {
            long burstBytes = position - burstStart;
            long wantedBytes = burstBytes < expectedBurstBytes ? expectedBurstBytes - burstBytes : burstBytes / 2;
            // Rate limits may shorten the read. The download holds no permit while it waits for them.
            int paidBytes = allowance.await((int) Math.max(1, Math.min(wantedBytes, Integer.MAX_VALUE)));
            read(endOfWindow(paidBytes), new ToClient(writer));
            if (!writer.await(0)) {
                isClientSlow = downloads.awaitClient(writer) > GRACE_NANOS;
                expectedBurstBytes = position - burstStart;
                burstStart = position;
            }
            if (position - start > QUICK_BYTES * (2 + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNanos))) {
                writer.setExpectsSlowClient(false);
            }
        }
    }

    /** Sends one block at a time, for a response that does not go to a socket directly. */
    private void sendBuffered(OutputStream out, byte[] prefix) throws IOException {
        out.write(prefix);
        ByteArrayOutputStream window = new ByteArrayOutputStream((int) Math.min(end - start, BLOCK_BYTES));
        BufferOutputStream toWindow = BufferOutputStream.of(window);
        while (position < end) {
            read(endOfWindow(1), new BufferOutputStream() {
                @Override
                public void accept(ByteBuffer bytes) throws IOException {
                    int length = bytes.remaining();
                    toWindow.accept(bytes);
                    position += length;
                }
            });
            window.writeTo(out);
            window.reset();
        }
        out.flush();
    }

    private long endOfWindow(int wantedBytes) {
        int bytes = places.areWanted() ? Math.min(wantedBytes, SHARED_WINDOW_BYTES) : wantedBytes;
        return Math.min(end, LongMath.divide(position + bytes, BLOCK_BYTES, RoundingMode.CEILING) * BLOCK_BYTES);
    }

    /** Passes the bytes up to {@code windowEnd} to a sink, or fewer if the sink asks for a pause. */
    private void read(long windowEnd, BufferOutputStream sink) throws IOException {
        long progressNanos = System.nanoTime();
        for (long pauseMs = 0; position < windowEnd; ) {
            long before = position;
            long attemptNanos = 0;
            try (NamedLimit.Held place =
                    places.take(user, position > start ? NamedLimit.IN_LINE : CallOptions.DEFAULT_DEADLINE)) {
                attemptNanos = System.nanoTime();
                if (position == start && windowEnd < end) {
                    reader.checkReachable(start, end - start);
                }
                reader.transferTo(position, windowEnd - position, sink);
            } catch (Pause e) {
                return;
            } catch (MoorageException e) {
                long nowNanos = System.nanoTime();
                progressNanos = position > before ? nowNanos : progressNanos;
                if (position == start
                        || Thread.currentThread().isInterrupted()
                        || nowNanos - progressNanos
                                >= patience(e, nowNanos - attemptNanos).toNanos()) {
                    throw e;
                }
                pauseMs = OVERLOAD_BACKOFF.nextJitteredMs(pauseMs);
                sleep(pauseMs);
            }
        }
    }

    /** Returns for how long a download that has begun repeats a read that fails in this way. */
    private static Duration patience(MoorageException failure, long attemptNanos) {
        if (failure.code() == ErrorCode.ERROR_CODE_SLOW_DOWN) {
            return MAX_REFUSALS;
        }
        boolean isSilence = failure.code() == ErrorCode.ERROR_CODE_UNAVAILABLE && attemptNanos >= MIN_SILENCE.toNanos();
        return isSilence ? MAX_SILENCE : Duration.ZERO;
    }

    private static void sleep(long millis) throws InterruptedIOException {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the download was interrupted");
        }
    }

    /** The sink of one read. */
    private final class ToClient extends BufferOutputStream {
        private final ResponseWriter writer;
        private final long windowStart = position;

        ToClient(ResponseWriter writer) {
            this.writer = writer;
        }

        @Override
        public void accept(ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                boolean isWanted = places.areWanted();
                if (isWanted && (allowance.mustWait() || position - windowStart > 2 * SHARED_WINDOW_BYTES)) {
                    throw new Pause();
                }
                if (!writer.await(isWanted || isClientSlow ? 0 : GRACE_NANOS)) {
                    throw new Pause();
                }
                int sent =
                        writer.offer(bytes.slice(bytes.position(), allowance.await(bytes.remaining())), isClientSlow);
                bytes.position(bytes.position() + sent);
                position += sent;
                allowance.moved(sent);
            }
        }
    }
}
