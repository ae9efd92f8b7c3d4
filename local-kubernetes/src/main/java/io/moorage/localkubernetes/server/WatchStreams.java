package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.localkubernetes.schema.ResourceType;
import io.moorage.localkubernetes.server.ResourceStore.Change;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;

/**
 * Watches: HTTP responses without an end, with one line of JSON for each change. Thread-safe.
 *
 * <p>The store calls each stream's listener inside its monitor, so that a stream never waits for its client: events are
 * queued, and written asynchronously. A client that is {@link #MAX_QUEUED} events behind is disconnected; it resumes
 * from the last resource version that it saw. Locks are taken in the order store, stream.
 */
final class WatchStreams implements AutoCloseable {
    private static final int MAX_STREAMS = 1_000;
    private static final int MAX_QUEUED = 5_000;
    private static final long BOOKMARK_INTERVAL_SECONDS = 30;
    private static final long MAX_SECONDS = 1_800;

    private final ResourceStore store;
    private final ScheduledThreadPoolExecutor timer;
    private final Set<Stream> streams = ConcurrentHashMap.newKeySet();

    WatchStreams(ResourceStore store) {
        this.store = store;
        timer = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(task, "kubernetes watches");
            thread.setDaemon(true);
            return thread;
        });
        timer.setRemoveOnCancelPolicy(true);
        timer.scheduleAtFixedRate(
                () -> streams.forEach(Stream::sendBookmark),
                BOOKMARK_INTERVAL_SECONDS,
                BOOKMARK_INTERVAL_SECONDS,
                TimeUnit.SECONDS);
    }

    /** @param namespace "" for all namespaces */
    void start(
            KubernetesExchange exchange,
            ResourceType type,
            String namespace,
            Predicate<JsonNode> selected,
            ResponseFormat format) {
        if (streams.size() >= MAX_STREAMS) {
            throw new StatusException(429, "TooManyRequests", "there are " + MAX_STREAMS + " watches already");
        }
        String since = exchange.parameter("resourceVersion");
        if (!since.matches("\\d{0,18}")) {
            throw StatusException.badRequest("resourceVersion '" + since + "' is not a number");
        }
        String timeout = exchange.parameter("timeoutSeconds");
        long seconds = timeout.matches("[1-9]\\d{0,8}") ? Math.min(Long.parseLong(timeout), MAX_SECONDS) : MAX_SECONDS;
        exchange.transport().setStatus(200);
        exchange.transport().addHeader(HttpHeader.CONTENT_TYPE.asString(), "application/json");
        Stream stream = new Stream(exchange, type, namespace, selected, format);
        streams.add(stream);
        stream.sendHeaders();
        stream.start(since, exchange.flag("sendInitialEvents"));
        try {
            timer.schedule(stream::end, seconds, TimeUnit.SECONDS);
        } catch (RejectedExecutionException closed) {
            stream.end();
        }
    }

    /** Ends all responses. */
    @Override
    public void close() {
        streams.forEach(Stream::end);
        timer.shutdownNow();
    }

    private final class Stream {
        private final KubernetesExchange exchange;
        private final ResourceType type;
        private final String namespace;
        private final Predicate<JsonNode> selected;
        private final ResponseFormat format;
        private final boolean bookmarks;
        private final Consumer<Change> listener = this::changed;
        private final Queue<JsonNode> queue = new ArrayDeque<>();
        private boolean columnsSent;
        private boolean writing;
        /** No more events are accepted; the response ends when the queue is written. */
        private boolean ending;

        private boolean closed;

        Stream(
                KubernetesExchange exchange,
                ResourceType type,
                String namespace,
                Predicate<JsonNode> selected,
                ResponseFormat format) {
            this.exchange = exchange;
            this.type = type;
            this.namespace = namespace;
            this.selected = selected;
            this.format = format;
            this.bookmarks = exchange.flag("allowWatchBookmarks");
        }

        /** Sends the response headers at once: clients wait for them before they consider the watch established. */
        void sendHeaders() {
            writing = true;
            exchange.transport().write(false, BufferUtil.EMPTY_BUFFER, Callback.from(this::written, this::fail));
        }

        /**
         * @param since resource version to resume from; "" or "0" to send all present resources first
         * @param initialEvents whether to send all present resources first, followed by a marked bookmark
         */
        void start(String since, boolean initialEvents) {
            synchronized (store) {
                long version = store.version();
                if (initialEvents || since.isEmpty() || since.equals("0")) {
                    store.list(type.resource(), namespace).stream()
                            .filter(selected)
                            .forEach(object -> enqueue(event("ADDED", object), true));
                    if (initialEvents) {
                        ObjectNode bookmark = bookmark(version);
                        ((ObjectNode) bookmark.at("/object/metadata"))
                                .putObject("annotations")
                                .put("k8s.io/initial-events-end", "true");
                        enqueue(bookmark, true);
                    }
                } else {
                    version = Long.parseLong(since);
                }
                if (!store.listen(version, listener)) {
                    enqueue(expired(since), true);
                    end();
                } else if (bookmarks && !initialEvents) {
                    // Some clients consider a watch established only after its first line.
                    enqueue(bookmark(store.version()), true);
                }
            }
            write();
        }

        private void changed(Change change) {
            if (!change.key().resource().equals(type.resource())
                    || !namespace.isEmpty() && !change.key().namespace().equals(namespace)) {
                return;
            }
            boolean before = change.before() != null && selected.test(change.before());
            boolean after = change.after() != null && selected.test(change.after());
            if (!before && !after) {
                return;
            }
            ObjectNode object = change.after();
            if (!after) {
                object = change.before().deepCopy();
                object.withObject("/metadata").put("resourceVersion", Long.toString(change.version()));
            }
            enqueue(event(!after ? "DELETED" : before ? "MODIFIED" : "ADDED", object), false);
            write();
        }

        private ObjectNode event(String kind, ObjectNode object) {
            ObjectNode event = JsonNodeFactory.instance.objectNode().put("type", kind);
            if (format.form() == ResponseFormat.Form.TABLE) {
                synchronized (this) {
                    String version = object.at("/metadata/resourceVersion").asText();
                    event.set("object", format.table(type, List.of(object), version, !columnsSent));
                    columnsSent = true;
                }
            } else {
                event.set("object", format.one(type, object));
            }
            return event;
        }

        private ObjectNode bookmark(long version) {
            ObjectNode event = JsonNodeFactory.instance.objectNode().put("type", "BOOKMARK");
            ObjectNode object = event.putObject("object");
            if (format.form() == ResponseFormat.Form.TABLE) {
                object.put("kind", "Table").put("apiVersion", "meta.k8s.io/v1");
                object.putArray("columnDefinitions");
                object.putArray("rows");
            } else {
                object.put("kind", type.kind()).put("apiVersion", type.apiVersion());
            }
            object.putObject("metadata").put("resourceVersion", Long.toString(version));
            return event;
        }

        private static ObjectNode expired(String since) {
            ObjectNode event = JsonNodeFactory.instance.objectNode().put("type", "ERROR");
            event.set(
                    "object",
                    new StatusException(410, "Expired", "too old resource version: " + since + "; list again").json());
            return event;
        }

        /** Tells the client the current version. The write also detects clients that have disconnected. */
        void sendBookmark() {
            if (bookmarks) {
                synchronized (store) {
                    enqueue(bookmark(store.version()), false);
                }
                write();
            }
        }

        /** @param initial whether the event belongs to the start of the watch, which may exceed the limit */
        private synchronized void enqueue(JsonNode event, boolean initial) {
            if (closed || ending) {
                return;
            }
            if (!initial && queue.size() >= MAX_QUEUED) {
                ending = true;
                queue.clear();
                return;
            }
            queue.add(event);
        }

        /** Ends the response after the queued events. */
        void end() {
            synchronized (this) {
                ending = true;
            }
            write();
        }

        /** Writes the queue, unless a write is in progress: that one calls this method again when it is done. */
        private void write() {
            byte[] lines = null;
            synchronized (this) {
                if (writing || closed || queue.isEmpty() && !ending) {
                    return;
                }
                writing = true;
                if (!queue.isEmpty()) {
                    StringBuilder text = new StringBuilder();
                    queue.forEach(event -> text.append(event).append('\n'));
                    queue.clear();
                    lines = text.toString().getBytes(StandardCharsets.UTF_8);
                }
            }
            if (lines == null) {
                exchange.transport().write(true, BufferUtil.EMPTY_BUFFER, Callback.from(this::finish, this::fail));
            } else {
                exchange.transport().write(false, ByteBuffer.wrap(lines), Callback.from(this::written, this::fail));
            }
        }

        private void written() {
            synchronized (this) {
                writing = false;
            }
            write();
        }

        private void finish() {
            close();
            exchange.transport().done().succeeded();
        }

        private void fail(Throwable cause) {
            close();
            exchange.transport().done().failed(cause);
        }

        private void close() {
            synchronized (this) {
                closed = true;
                queue.clear();
            }
            store.removeListener(listener);
            streams.remove(this);
        }
    }
}
