package io.moorage.sdk.http;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sends a request once. It waits as long as bytes move, because a timeout for the whole exchange would break large transfers. */
@NullMarked
final class Attempt {

    private final WatchedPool pool;
    private final ClientSettings settings;
    private final ApiRequest request;
    private final Supplier<Duration> extraSilence;
    private final Thread caller = Thread.currentThread();
    private @Nullable ApiConnection connection;
    private @Nullable InputStream source;
    private long sent;
    private volatile boolean hasHead;
    private volatile @Nullable RuntimeException objection;

    /** Only the thread of the pool uses it. */
    private @Nullable CompletableFuture<Duration> extra;

    /** The extra silence is asked for when the usual one is over, on a thread of its own. */
    Attempt(WatchedPool pool, ClientSettings settings, ApiRequest request, Supplier<Duration> extraSilence) {
        this.pool = pool;
        this.settings = settings;
        this.request = request;
        this.extraSilence = extraSilence;
    }

    ApiResponse send(Endpoint server) throws IOException {
        Map<String, String> headers = new TreeMap<>(request.headers());
        headers.put("User-Agent", settings.userAgent());
        long size = request.body().size();
        if (request.body().asksFirst()) {
            headers.put("Expect", "100-continue");
        }
        ApiConnection taken = pool.take(server, this::givesUp);
        connection = taken;
        try {
            pool.connections.open(taken);
            ApiResponse response = new ApiResponse(
                    pool, taken, taken.send(request.method(), request.path(), headers, size, this::fill));
            hasHead = true;
            return response;
        } catch (GeneralSecurityException e) {
            throw ApiException.invalid("the CA certificates for " + server + " cannot be read: " + e.getMessage() + "; "
                    + settings.hints().unreadableCa());
        } finally {
            if (!hasHead) {
                pool.release(taken, false);
            }
            closeSource();
        }
    }

    /** Whether the server may have got the request. */
    boolean hasLeft() {
        return connection != null && connection.isOpen();
    }

    /** Says why the attempt has failed. Throws the objection of the guard if that has ended it. */
    String explain(IOException failure) {
        RuntimeException raised = objection;
        if (raised != null) {
            throw raised;
        }
        if (connection != null && connection.wasStuck()) {
            return "no data for " + request.maxSilence().toSeconds() + " s";
        }
        return failure.getMessage() == null ? failure.getClass().getSimpleName() : failure.getMessage();
    }

    /** Holds the last bytes back until the source has proved to end there, so that the server never gets a whole body that is wrong. */
    private void fill(ByteBuffer buffer) {
        long size = request.body().size();
        if (sent == size) {
            return;
        }
        try {
            InputStream in = source == null ? request.body().open() : source;
            source = in;
            int count = in.read(buffer.array(), buffer.arrayOffset(), (int)
                    Math.min(buffer.remaining(), size < 0 ? Long.MAX_VALUE : size - sent));
            sent += Math.max(0, count);
            if (size >= 0 && (count < 0 || (sent == size && in.read() >= 0))) {
                throw new IOException("the content does not have its " + size + " bytes any more; nothing was stored");
            }
            buffer.position(Math.max(0, count));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void closeSource() {
        try {
            if (source != null) {
                source.close();
            }
        } catch (IOException e) {
            // It was only read.
        }
    }

    private boolean givesUp(long silentMs) {
        if (!hasHead) {
            if (caller.isInterrupted()) {
                return true;
            }
            try {
                settings.guard().check(request, true);
            } catch (RuntimeException e) {
                objection = e;
                return true;
            }
        }
        long overMs = silentMs - request.maxSilence().toMillis();
        if (overMs <= 0) {
            return false;
        }
        if (extra == null) {
            extra = CompletableFuture.supplyAsync(
                            extraSilence,
                            task -> WatchedPool.daemon("moorage-limits", task).start())
                    .exceptionally(failure -> Duration.ZERO);
        }
        return extra.isDone() && overMs > extra.join().toMillis();
    }
}
