package io.moorage.localkubernetes.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.fabric8.kubernetes.client.http.AsyncBody;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.http.StandardHttpRequest;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Hands the response to one request of an {@link InProcessClient} from the server to the client. A write completes when the client has
 * taken its bytes. The client is called on another thread, because the server writes while its store is locked. Thread-safe.
 */
@NullMarked
final class InProcessResponse implements KubernetesExchange.Transport {
    private record Part(boolean isLast, ByteBuffer bytes, Callback written) {}

    private final StandardHttpRequest request;
    private final AsyncBody.Consumer<List<ByteBuffer>> consumer;
    private final Executor threads;
    private final Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final CompletableFuture<HttpResponse<AsyncBody>> started = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Body body = new Body();
    private volatile int status;

    @GuardedBy("this")
    private @Nullable Part pending;

    @GuardedBy("this")
    private boolean isWanted;

    InProcessResponse(StandardHttpRequest request, AsyncBody.Consumer<List<ByteBuffer>> consumer, Executor threads) {
        this.request = request;
        this.consumer = consumer;
        this.threads = threads;
    }

    /** Completes with the first write. */
    CompletableFuture<HttpResponse<AsyncBody>> started() {
        return started;
    }

    @Override
    public @Nullable String header(String name) {
        return name.equalsIgnoreCase("Content-Type") ? request.getContentType() : request.header(name);
    }

    @Override
    public InputStream body() {
        if (request.body() instanceof StandardHttpRequest.InputStreamBodyContent stream) {
            return stream.getContent();
        }
        return new ByteArrayInputStream(
                request.body() instanceof StandardHttpRequest.ByteArrayBodyContent bytes
                        ? bytes.getContent()
                        : Objects.requireNonNullElse(request.bodyString(), "").getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void addHeader(String name, String value) {
        headers.computeIfAbsent(name, added -> new ArrayList<>()).add(value);
    }

    @Override
    public void setStatus(int code) {
        status = code;
    }

    @Override
    public void write(boolean isLast, ByteBuffer bytes, Callback written) {
        synchronized (this) {
            pending = new Part(isLast, bytes, written);
        }
        threads.execute(() -> {
            started.complete(new Head());
            deliver();
        });
    }

    @Override
    public Callback done() {
        return Callback.NOOP;
    }

    @Override
    public boolean isInProcess() {
        return true;
    }

    private void deliver() {
        Part part;
        synchronized (this) {
            part = pending;
            if (part == null || (!isWanted && !ended.isDone())) {
                return;
            }
            pending = null;
            isWanted &= !part.bytes().hasRemaining();
        }
        if (ended.isDone()) {
            part.written().failed(new CancellationException("the client has left"));
            return;
        }
        try {
            if (part.bytes().hasRemaining()) {
                consumer.consume(List.of(part.bytes()), body);
            }
        } catch (Exception e) {
            ended.completeExceptionally(e);
            part.written().failed(e);
            return;
        }
        if (part.isLast()) {
            ended.complete(null);
        }
        part.written().succeeded();
    }

    private final class Body implements AsyncBody {
        @Override
        public void consume() {
            boolean hasPart;
            synchronized (InProcessResponse.this) {
                isWanted = true;
                hasPart = pending != null;
            }
            if (hasPart) {
                threads.execute(InProcessResponse.this::deliver);
            }
        }

        @Override
        public CompletableFuture<Void> done() {
            return ended;
        }

        @Override
        public void cancel() {
            ended.cancel(false);
            consume();
        }
    }

    private final class Head implements HttpResponse<AsyncBody> {
        @Override
        public int code() {
            return status;
        }

        @Override
        public AsyncBody body() {
            return body;
        }

        @Override
        public HttpRequest request() {
            return request;
        }

        @Override
        public Optional<HttpResponse<?>> previousResponse() {
            return Optional.empty();
        }

        @Override
        public List<String> headers(String name) {
            return headers.getOrDefault(name, List.of());
        }

        @Override
        public Map<String, List<String>> headers() {
            return headers;
        }
    }
}
