package io.moorage.api.http;

import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.NanoTime;
import org.jspecify.annotations.NullMarked;

/**
 * Discards the part of a request's body that its handler has not read, after the answer was sent. Closing a connection with unread data
 * resets it, so the sender would miss a refusal (RFC 9112, 9.6): nginx then answers 502, and Python's clients report a broken pipe.
 *
 * <p>The same rule, {@link #keepsDiscarding}, holds for every route, status and sender. Waiting for the bytes takes neither a thread nor
 * one of the slots for requests. Thread-safe.
 */
@NullMarked
final class UnreadBodies extends Handler.Wrapper {
    private static final long GRACE_SECONDS = 30;

    /** More than one part of an upload by the common tools, some of which read no answer while they send. */
    private static final long MAX_SLOW_BYTES = 64 << 20;

    /** A fast sender must not keep a thread from other requests. */
    private static final int CHUNKS_PER_TURN = 16;

    private final long minBytesPerSecond;

    UnreadBodies(long minBytesPerSecond) {
        this.minBytesPerSecond = minBytesPerSecond;
    }

    /** Any amount is discarded for 30 s. After that, up to 64 MiB are, as long as they arrive at the minimum rate of uploads. */
    boolean keepsDiscarding(long bytes, long seconds) {
        return seconds < GRACE_SECONDS || (bytes <= MAX_SLOW_BYTES && bytes >= minBytesPerSecond * seconds);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        if (request.getLength() <= 0 && !request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING)) {
            return super.handle(request, response, callback);
        }
        RequestWithBody withBody = new RequestWithBody(request, callback);
        return super.handle(withBody, response, withBody);
    }

    /** Is also the callback of its response. Jetty closes the connection if a request completes before the end of its body. */
    private final class RequestWithBody extends Request.Wrapper implements Callback {
        private final Callback completion;
        private long answeredNanos;
        private long discardedBytes;

        RequestWithBody(Request request, Callback completion) {
            super(request);
            this.completion = completion;
        }

        /** The servlet calls this before it answers. Jetty's own method would make the rest of the body unreadable. */
        @Override
        public boolean consumeAvailable() {
            return true;
        }

        @Override
        public void succeeded() {
            answeredNanos = NanoTime.now();
            discard();
        }

        @Override
        public void failed(Throwable failure) {
            completion.failed(failure);
        }

        private void discard() {
            try {
                if (!discardAvailable()) {
                    return;
                }
            } catch (RuntimeException e) {
                // The server stops, or the read of an interrupted handler is still pending.
                completion.failed(e);
                return;
            }
            completion.succeeded();
        }

        /** Returns true if discarding has ended. Otherwise it has arranged the next call of {@link #discard}. */
        private boolean discardAvailable() {
            for (int i = 0; i < CHUNKS_PER_TURN; i++) {
                Content.Chunk chunk = read();
                if (chunk == null) {
                    demand(this::discard);
                    return false;
                }
                discardedBytes += chunk.remaining();
                chunk.release();
                if (chunk.isLast()
                        || Content.Chunk.isFailure(chunk)
                        || !keepsDiscarding(discardedBytes, NanoTime.secondsSince(answeredNanos))) {
                    return true;
                }
            }
            getContext().execute(this::discard);
            return false;
        }
    }
}
