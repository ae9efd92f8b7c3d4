package io.moorage.sdk.http;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JavaType;
import io.moorage.sdk.model.FileBatch;
import io.moorage.sdk.model.Items;
import io.moorage.sdk.model.Wire;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests of the REST API. Calls block, and fail with {@link ApiException}. Thread-safe.
 *
 * <p>A request is retried while the cluster is unavailable: after status 429 and 503, a broken connection, and an answer that is not
 * from Moorage. A request that is not idempotent is retried only if it cannot have taken effect. Waiting for a rate limit does not count
 * while other requests of this client succeed.
 */
@NullMarked
public final class ApiClient implements AutoCloseable {

    private static final int MAX_JSON_BYTES = 256 << 20;
    private static final long SLEEP_SLICE_MS = 100;
    private static final Duration LOOKUP_TIME = Duration.ofSeconds(2);

    /** A successful response. Status 202 means that the server has accepted a change which is not in effect yet. */
    public record Answer<T>(int status, T body) {
        public boolean isInEffect() {
            return status != 202;
        }
    }

    /** Reads a successful response. If it throws an IOException, the attempt has failed. If it returns the response, the caller closes that. */
    @FunctionalInterface
    public interface Reader<T> {
        T read(ApiResponse response) throws IOException;
    }

    /** What a client and its views have learnt of the servers. */
    static final class History {
        final AtomicLong successes = new AtomicLong();
        final PathCheck paths = new PathCheck();

        /** By anything, also by a gateway. */
        volatile boolean hasBeenAnswered;

        volatile boolean hasReachedMoorage;
    }

    private final Endpoint.Source source;
    private final ClientSettings settings;
    private final WatchedPool pool;
    private final WriteSessions sessions;
    private final History history;
    private final @Nullable ApiClient parent;
    private volatile boolean isClosed;

    /**
     * Creates a client from its parts.
     *
     * @deprecated Internal to Moorage. Applications use {@link io.moorage.sdk.MoorageApi#http}.
     */
    @Deprecated
    public ApiClient(Endpoint.Source source, ClientSettings settings) {
        this.source = source;
        this.settings = settings;
        this.pool = new WatchedPool(settings.trust());
        this.sessions = new WriteSessions();
        this.history = new History();
        this.parent = null;
    }

    private ApiClient(ApiClient parent, ClientSettings settings) {
        this.source = parent.source;
        this.settings = settings;
        this.pool = parent.pool;
        this.sessions = parent.sessions;
        this.history = parent.history;
        this.parent = parent;
    }

    /**
     * Returns a view with the same connections that retries for another time; with zero, it tries each request once. Closing the view ends
     * only its own calls.
     */
    public ApiClient retryingFor(Duration time) {
        return new ApiClient(this, settings.withRetryTime(time));
    }

    /** Whether the credentials may expire between two requests, because they are a token that nothing renews. */
    public boolean hasFixedToken() {
        return source.hasFixedToken();
    }

    public Duration retryTime() {
        return settings.retryTime();
    }

    Endpoint.Source source() {
        return source;
    }

    ClientSettings settings() {
        return settings;
    }

    WatchedPool pool() {
        return pool;
    }

    History history() {
        return history;
    }

    public String url() {
        return source.current().url();
    }

    public <T> T send(ApiRequest request, Class<T> type) {
        return exchange(request, type).body();
    }

    public <T> Answer<T> exchange(ApiRequest request, Class<T> type) {
        return call(request, response -> new Answer<>(response.status(), parse(response, type)));
    }

    /**
     * Stores a batch, and sends the files again that a rate limit refuses.
     *
     * @param request numbered in steps, and without its body
     * @deprecated Internal to Moorage. Applications use {@link io.moorage.sdk.FilesClient#putAll}.
     */
    @Deprecated
    public List<FileBatch.Result> putBatch(
            ApiRequest request, List<FileBatch.Item> files, Reader<List<FileBatch.Result>> reader) {
        history.paths.check(this, request);
        WriteSessions.Session session = sessions.take(request.sessionScope());
        try {
            return new BatchRounds(this, request, session, files, reader).run();
        } finally {
            sessions.giveBack(request.sessionScope(), session);
        }
    }

    /**
     * Sends a request to a server that is not Moorage, such as Kubernetes, and believes whatever answers.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public <T> T sendToOther(ApiRequest request, Class<T> type) {
        return call(request, response -> parse(response, type), ApiCall.Server.OTHER, Duration.ZERO);
    }

    /** Sends a request, and ignores the body of its answer. */
    public void run(ApiRequest request) {
        call(request, response -> response.transferTo(OutputStream.nullOutputStream()));
    }

    /** Reads an answer that is an {@link Items}. */
    public <T> List<T> items(ApiRequest request, Class<T> type) {
        JavaType list = Wire.JSON.getTypeFactory().constructParametricType(Items.class, type);
        return call(request, response -> ApiClient.<Items<T>>parse(response, list))
                .items();
    }

    /** Returns empty if the thing does not exist. A volume that does not exist is still an error. */
    public <T> Optional<T> find(ApiRequest request, Class<T> type) {
        try {
            return Optional.of(send(request, type));
        } catch (ApiException.NotFound e) {
            if (e.code().equals("not-found")) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /**
     * Sends a DELETE, and returns its answer if it has one. A 404 counts as success if an earlier attempt, whose answer was lost, may have
     * deleted the thing.
     */
    public <T> Optional<T> delete(ApiRequest request, Class<T> type) {
        Reader<Optional<T>> reader = response -> {
            if (response.status() != 204) {
                return Optional.of(parse(response, type));
            }
            response.transferTo(OutputStream.nullOutputStream());
            return Optional.empty();
        };
        ApiCall<Optional<T>> call = new ApiCall<>(this, request, reader, ApiCall.Server.MOORAGE, Duration.ZERO);
        try {
            return call.run(sessions);
        } catch (ApiException.NotFound e) {
            if (call.isInDoubt()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /**
     * Sends a DELETE of a thing that another may replace under its name. If the outcome is in doubt, it is not sent again: the call succeeds
     * if the thing is gone, and else fails.
     *
     * @param lookup a GET of the thing
     * @param goneCode the code of the error with which that says that the thing does not exist
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public <T> Optional<T> deleteOnce(ApiRequest request, Class<T> type, ApiRequest lookup, String goneCode) {
        try {
            return delete(request.notIdempotent(), type);
        } catch (ApiException doubt) {
            if (doubt.mayHaveTakenEffect()) {
                try {
                    retryingFor(retryTime().compareTo(LOOKUP_TIME) < 0 ? retryTime() : LOOKUP_TIME)
                            .run(lookup);
                } catch (ApiException e) {
                    if (e.code().equals(goneCode)) {
                        return Optional.empty();
                    }
                }
            }
            throw doubt;
        }
    }

    /**
     * Runs a clean-up, also if this client is closed. It then has connections of its own.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public void cleanUp(Duration retryTime, Consumer<ApiClient> work) {
        try (ApiClient own =
                isClosed() ? new ApiClient(source, settings.withRetryTime(retryTime)) : retryingFor(retryTime)) {
            work.accept(own);
        }
    }

    /** Reads a body of JSON. One that is cut short fails like a broken connection. */
    public static <T> T parse(ApiResponse response, Class<T> type) throws IOException {
        return parse(response, Wire.JSON.constructType(type));
    }

    @SuppressWarnings("TypeParameterUnusedInFormals") // The JavaType stands for T.
    private static <T> T parse(ApiResponse response, JavaType type) throws IOException {
        byte[] json = response.readNBytes(MAX_JSON_BYTES);
        if (json.length == 0) {
            throw new EOFException("the answer has no body");
        }
        try {
            T value = Wire.JSON.readValue(json, type);
            if (value != null) {
                return value;
            }
            throw notOurs(null);
        } catch (JsonProcessingException e) {
            if ((e instanceof JsonParseException || e.getCause() instanceof JsonParseException)
                    && json.length < MAX_JSON_BYTES) {
                throw new IOException("the JSON of the answer is incomplete", e);
            }
            throw notOurs(e);
        }
    }

    private static ApiException notOurs(@Nullable Throwable cause) {
        return ApiException.failed(
                "the answer is not JSON of the REST API; is this the address of a Moorage API server?", cause);
    }

    public <T> T call(ApiRequest request, Reader<T> reader) {
        return resume(request, reader, Duration.ZERO);
    }

    /**
     * Like {@link #call}, for the rest of a transfer that has used a part of the retry time.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public <T> T resume(ApiRequest request, Reader<T> reader, Duration spent) {
        return call(request, reader, ApiCall.Server.MOORAGE, spent);
    }

    private <T> T call(ApiRequest request, Reader<T> reader, ApiCall.Server expected, Duration spent) {
        return new ApiCall<>(this, request, reader, expected, spent).run(sessions);
    }

    /** Pauses before a retry. Returns early if this client is closed, or the thread is interrupted. */
    void sleep(long millis) {
        try {
            for (long left = millis; left > 0 && !isClosed(); left -= SLEEP_SLICE_MS) {
                Thread.sleep(Math.min(left, SLEEP_SLICE_MS));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Whether this client is closed, or the one of which it is a view. */
    public boolean isClosed() {
        return isClosed || (parent != null && parent.isClosed());
    }

    /** Ends the running calls and the open streams. Closes the connections, unless this is a view. */
    @Override
    public void close() {
        isClosed = true;
        if (parent == null) {
            pool.close();
        }
    }
}
