package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sends a request once. It waits as long as bytes move, because a timeout for the whole exchange would break large transfers. */
@NullMarked
final class Attempt {
    /** A part of an upload is repeated as readily as a small request. */
    private static final long CHEAP_BODY_BYTES = 8 << 20;

    private final RetryingClient client;
    private final WatchedPool pool;
    private final ApiRequest request;
    private final SilenceLimit silence;
    private final Thread caller = Thread.currentThread();
    private @Nullable ApiConnection connection;
    private @Nullable InputStream source;
    private long sent;
    private volatile @Nullable ConnectionResponse response;
    private volatile @Nullable RuntimeException objection;

    Attempt(RetryingClient client, ApiRequest request, SilenceLimit silence) {
        this.client = client;
        this.pool = client.pool();
        this.request = request;
        this.silence = silence;
    }

    /** @param followsDoubt whether an earlier attempt may have taken effect */
    ConnectionResponse send(Endpoint server, boolean followsDoubt) throws IOException {
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        String deadline = silence.serverDeadlineMs();
        if (deadline != null) {
            headers.put("X-Deadline-Ms", deadline);
        }
        headers.putAll(request.headers());
        headers.put("User-Agent", client.settings().userAgent());
        if (request.method().equals("DELETE")) {
            // Lets the server see that no gateway has merged slashes, so that it need not look for similar names.
            int query = request.path().indexOf('?');
            headers.put(
                    "X-Sent-Path", query < 0 ? request.path() : request.path().substring(0, query));
        }
        long size = request.body().size();
        if (request.body().asksFirst()) {
            headers.put("Expect", "100-continue");
        }
        ApiConnection taken = pool.take(server, this::givesUp);
        connection = taken;
        try {
            if (size == 0) {
                checkEmpty();
            }
            taken.setPatience(patience());
            pool.connections.open(taken);
            taken.httpProxy()
                    .flatMap(pool.proxyLogins::find)
                    .ifPresent(login -> headers.put("Proxy-Authorization", login));
            ConnectionResponse opened = new ConnectionResponse(
                    pool, taken, taken.send(request.method(), request.path(), headers, size, this::fill), followsDoubt);
            response = opened;
            return opened;
        } catch (GeneralSecurityException e) {
            throw ApiErrors.invalid("the CA certificates for " + server + " cannot be read: " + e.getMessage() + "; "
                    + client.settings().hints().unreadableCa());
        } finally {
            if (response == null) {
                pool.release(taken, false);
            }
            closeSource();
        }
    }

    private PeerWatch.Patience patience() {
        long size = request.body().size();
        if (size < 0) {
            // A stream may be impossible to repeat.
            return PeerWatch.Patience.LONG;
        }
        return request.idempotent() && size <= CHEAP_BODY_BYTES ? PeerWatch.Patience.SHORT : PeerWatch.Patience.MEDIUM;
    }

    /** Returns the proxy that has got the request in plain HTTP, if one has. */
    Optional<InetSocketAddress> httpProxy() {
        return connection == null ? Optional.empty() : connection.httpProxy();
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
        if (silence.isExceeded()) {
            return "no data for " + silence.chargedMs() / 1000 + " s";
        }
        if (connection != null && connection.isPeerDead()) {
            return "its machine acknowledges no packets";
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
            int wanted = (int) Math.min(buffer.remaining(), size < 0 ? Long.MAX_VALUE : size - sent);
            int count = in.read(buffer.array(), buffer.arrayOffset(), wanted);
            if (count == 0) {
                // An empty buffer would end the body. Some streams return no bytes although more will come.
                int next = in.read();
                count = next < 0 ? -1 : 1;
                buffer.put(0, (byte) next);
            }
            sent += Math.max(0, count);
            if (size >= 0 && (count < 0 || (sent == size && in.read() >= 0))) {
                throw ApiErrors.wrongSize(size);
            }
            buffer.position(Math.max(0, count));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A file may have grown, and those in /proc claim to be empty. */
    private void checkEmpty() {
        try (InputStream in = request.body().open()) {
            if (in.read() >= 0) {
                throw ApiErrors.wrongSize(0);
            }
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
        ConnectionResponse head = response;
        if (client.isClosed() || (head == null ? caller.isInterrupted() : head.isInterrupted())) {
            return true;
        }
        if (head == null) {
            try {
                client.settings().guard().check(request, true);
            } catch (RuntimeException e) {
                objection = e;
                return true;
            }
        }
        return silence.isOver(silentMs, head != null);
    }
}
