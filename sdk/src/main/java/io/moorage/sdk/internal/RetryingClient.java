package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.model.FileBatch;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Implements {@link ApiClient}, and adds the calls that only Moorage's own code needs. Thread-safe. */
@NullMarked
public final class RetryingClient extends ApiClient {
    private static final long SLEEP_SLICE_MS = 100;
    private static final Duration LOOKUP_TIME = Duration.ofSeconds(2);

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
    private final @Nullable RetryingClient parent;
    private volatile boolean isClosed;

    public RetryingClient(Endpoint.Source source, ClientSettings settings) {
        this.source = source;
        this.settings = settings;
        this.pool = new WatchedPool(settings.trust());
        this.sessions = new WriteSessions();
        this.history = new History();
        this.parent = null;
    }

    private RetryingClient(RetryingClient parent, ClientSettings settings) {
        this.source = parent.source;
        this.settings = settings;
        this.pool = parent.pool;
        this.sessions = parent.sessions;
        this.history = parent.history;
        this.parent = parent;
    }

    @Override
    public RetryingClient retryingFor(Duration time) {
        return new RetryingClient(this, settings.withRetryTime(time));
    }

    @Override
    public Duration retryTime() {
        return settings.retryTime();
    }

    Endpoint.Source source() {
        return source;
    }

    public ClientSettings settings() {
        return settings;
    }

    WatchedPool pool() {
        return pool;
    }

    History history() {
        return history;
    }

    @Override
    public String url() {
        return source.current().url();
    }

    /**
     * Stores a batch, and sends the files again that a rate limit refuses.
     *
     * @param request numbered in steps, and without its body
     */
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

    /** Sends a request to a server that is not Moorage, such as Kubernetes, and believes whatever answers. */
    public <T> T sendToOther(ApiRequest request, Class<T> type) {
        return call(request, response -> parse(response, type), ApiCall.Server.OTHER, Duration.ZERO);
    }

    @Override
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
     */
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

    /** Runs a clean-up, also if this client is closed. It then has connections of its own. */
    public void cleanUp(Duration retryTime, Consumer<RetryingClient> work) {
        try (RetryingClient own =
                isClosed() ? new RetryingClient(source, settings.withRetryTime(retryTime)) : retryingFor(retryTime)) {
            work.accept(own);
        }
    }

    @Override
    public <T> T call(ApiRequest request, Reader<T> reader) {
        return resume(request, reader, Duration.ZERO);
    }

    /** Like {@link #call}, for the rest of a transfer that has used a part of the retry time. */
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

    @Override
    public boolean isClosed() {
        return isClosed || (parent != null && parent.isClosed());
    }

    @Override
    public void close() {
        isClosed = true;
        if (parent == null) {
            pool.close();
        }
    }
}
