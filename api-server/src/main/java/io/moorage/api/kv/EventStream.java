package io.moorage.api.kv;

import io.javalin.http.Context;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.limits.RequestAllowance;
import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.sdk.internal.wire.Wire;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A response of server-sent events (WHATWG HTML §9.2). A client that reconnects sends the last event's id as Last-Event-ID and
 * continues there. Not thread-safe.
 */
final class EventStream {
    /** After this long without an event a "progress" event is sent: it carries the position, and detects a closed connection. */
    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(8);

    /**
     * Maximum duration of a stream: 1 min. Clients reconnect with Last-Event-ID, which authenticates them again. Without this
     * limit, a user who was suspended could read until the connection closes.
     */
    private static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final HttpExchange exchange;
    private final Context context;
    private final OutputStream out;
    private final long startNanos = System.nanoTime();
    private long lastEventNanos = startNanos;

    EventStream(HttpExchange exchange) throws IOException {
        this.exchange = exchange;
        context = exchange.context();
        out = exchange.responseStream(RequestAllowance.UNKNOWN_LENGTH);
        context.contentType("text/event-stream; charset=utf-8");
        context.header("Cache-Control", "no-store");
        context.header("X-Accel-Buffering", "no");

        context.res().flushBuffer();
    }

    /** Whether the client accepts events. Otherwise it gets one page as JSON. */
    static boolean isRequested(HttpExchange exchange) {
        return exchange.header("Accept").contains("text/event-stream");
    }

    /** The position to start at: Last-Event-ID, else the query parameter since. */
    static String since(HttpExchange exchange, String fallback) {
        String id = exchange.header("Last-Event-ID");
        String since = exchange.queryOrNull("since");
        return !id.isEmpty() ? id : since != null ? since : fallback;
    }

    /** Whether it is time to end the stream. */
    boolean isOver() {
        return System.nanoTime() - startNanos > MAX_NANOS;
    }

    /** @param id position after this event */
    void send(String event, String id, Object data) throws IOException {
        // Jackson escapes line breaks, so the JSON fits into one data line.
        String text = "event: " + event + "\nid: " + id + "\ndata: " + Wire.JSON.writeValueAsString(data) + "\n\n";
        out.write(text.getBytes(StandardCharsets.UTF_8));
        lastEventNanos = System.nanoTime();
    }

    /**
     * Sends what is buffered, and a "progress" event if it is due.
     *
     * @throws IOException if the client has closed the connection
     */
    void flush(String position) throws IOException {
        if (System.nanoTime() - lastEventNanos > PROGRESS_NANOS) {
            send("progress", position, Map.of());
        }
        out.flush();
    }

    /** Handles a failed read: the stream continues if the cluster is only unavailable, else it ends with an "error" event. */
    boolean continuesAfter(MoorageException e, String position) throws IOException {
        if (e.code() == ErrorCode.ERROR_CODE_UNAVAILABLE) {
            return true;
        }
        Problem problem = Problem.of(e);
        exchange.audit().setFailure(problem);
        exchange.setCutShort(problem.status());
        send("error", position, problem.body(context.req().getRequestURI(), ""));
        out.flush();
        return false;
    }
}
