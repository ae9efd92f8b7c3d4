package io.moorage.sdk.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JavaType;
import io.moorage.sdk.model.Items;
import io.moorage.sdk.model.Wire;
import java.io.IOException;
import java.io.OutputStream;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests of the REST API. Calls block, and fail with {@link ApiException}. Thread-safe.
 *
 * <p>A request is retried while the cluster is unavailable: after status 429, 502, 503 and 504, and after a broken connection. A request that
 * is not idempotent is retried only if it cannot have taken effect. Waiting for a rate limit does not count while other requests of this
 * client succeed.
 */
@NullMarked
public final class ApiClient implements AutoCloseable {
    private static final int MAX_PROBLEM_BYTES = 64 << 10;
    private static final int MAX_JSON_BYTES = 256 << 20;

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

    private final Endpoint.Source source;
    private final ClientSettings settings;
    private final WatchedPool pool;
    private final WriteSessions sessions;
    private final AtomicLong successes = new AtomicLong();
    private volatile boolean hasBeenAnswered;

    public ApiClient(Endpoint.Source source, ClientSettings settings) {
        this(source, settings, new WatchedPool(settings.trust()), new WriteSessions());
    }

    private ApiClient(Endpoint.Source source, ClientSettings settings, WatchedPool pool, WriteSessions sessions) {
        this.source = source;
        this.settings = settings;
        this.pool = pool;
        this.sessions = sessions;
    }

    /** Returns a client with the same connections that retries for another time; with zero, it tries each request once. */
    public ApiClient retryingFor(Duration time) {
        ApiClient other = new ApiClient(source, settings.withRetryTime(time), pool, sessions);
        other.hasBeenAnswered = hasBeenAnswered;
        return other;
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
        try {
            return call(request, response -> {
                if (response.status() != 204) {
                    return Optional.of(parse(response, type));
                }
                response.transferTo(OutputStream.nullOutputStream());
                return Optional.empty();
            });
        } catch (ApiException.NotFound e) {
            if (e.mayHaveTakenEffect()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static <T> T parse(ApiResponse response, Class<T> type) throws IOException {
        return parse(response, Wire.JSON.constructType(type));
    }

    @SuppressWarnings("TypeParameterUnusedInFormals") // The JavaType stands for T.
    private static <T> T parse(ApiResponse response, JavaType type) throws IOException {
        byte[] json = response.readNBytes(MAX_JSON_BYTES);
        try {
            T value = Wire.JSON.readValue(json, type);
            if (value != null) {
                return value;
            }
            throw notOurs(null);
        } catch (JsonProcessingException e) {
            throw notOurs(e);
        }
    }

    private static ApiException notOurs(@Nullable Throwable cause) {
        return ApiException.failed(
                "the answer is not JSON of the REST API; is this the address of a Moorage API server?", cause);
    }

    public <T> T call(ApiRequest request, Reader<T> reader) {
        if (request.sessionScope().isEmpty()) {
            return new Call<>(request, reader, null).run();
        }
        WriteSessions.Session session = sessions.take(request.sessionScope());
        try {
            return new Call<>(request, reader, session).run();
        } finally {
            sessions.giveBack(request.sessionScope(), session);
        }
    }

    /** Closes the connections, and ends the running calls. */
    @Override
    public void close() {
        pool.close();
    }

    /** The attempts of one request. */
    private final class Call<T> {
        private final ApiRequest request;
        private final Reader<T> reader;
        private final WriteSessions.@Nullable Session session;
        private final RetryBudget budget = new RetryBudget(settings.retryTime());
        private long seenSuccesses = successes.get();
        private boolean mayHaveTakenEffect;
        private boolean hasRenewed;
        private long retryAfterSeconds;

        Call(ApiRequest request, Reader<T> reader, WriteSessions.@Nullable Session session) {
            this.request = request;
            this.reader = reader;
            this.session = session;
        }

        T run() {
            while (true) {
                checkWanted();
                settings.guard().check(request, mayHaveTakenEffect);
                Endpoint server = source.current();
                Attempt attempt = new Attempt(
                        pool,
                        settings,
                        session == null ? request : session.number(request, mayHaveTakenEffect),
                        () -> PacedUploads.extraSilence(request, this::limitsAt));
                long startedNanos = System.nanoTime();
                retryAfterSeconds = 0;
                ApiException failure;
                ApiResponse response = null;
                T result = null;
                try {
                    response = attempt.send(server);
                    hasBeenAnswered = true;
                    if (response.status() / 100 == 2) {
                        result = reader.read(response);
                        successes.incrementAndGet();
                        return result;
                    }
                    failure = refusal(response, server);
                } catch (IOException e) {
                    failure = breakdown(attempt, server, e);
                } finally {
                    if (response != null && !response.equals(result)) {
                        response.close();
                    }
                }
                pause(failure, Duration.ofNanos(System.nanoTime() - startedNanos));
            }
        }

        private PacedUploads.Limited limitsAt(String path) {
            return retryingFor(Duration.ZERO).send(ApiRequest.of("GET", path), PacedUploads.Limited.class);
        }

        private void checkWanted() {
            if (pool.isClosed() || Thread.currentThread().isInterrupted()) {
                throw last(ApiException.failed(pool.isClosed() ? "the client is closed" : "interrupted", null));
            }
        }

        /** Returns an error that is worth a retry, and throws others. */
        private ApiException refusal(ApiResponse response, Endpoint server) {
            byte[] body;
            try {
                body = response.readNBytes(MAX_PROBLEM_BYTES);
            } catch (IOException e) {
                body = new byte[0];
            }
            int status = response.status();
            ApiException refusal = ApiException.of(
                    status, body, response.header("X-Request-Id").orElse(""));
            // A proxy cannot tell what has become of the request. Neither can the server after a bug.
            boolean isOfProxy = refusal.code().startsWith("http-") && status >= 500;
            noteDoubt(refusal.mayHaveTakenEffect() || isOfProxy || status == 500);
            if (status == 401) {
                if (!hasRenewed && !source.renewed().equals(server)) {
                    hasRenewed = true;
                    return refusal;
                }
                throw last(refusal.withMessage((server.authorization().isEmpty()
                                ? server + " requires credentials"
                                : server + " refuses the credentials: " + refusal.getMessage())
                        + "; " + server.remedy()));
            }
            if (status == 403 && !settings.hints().forbidden().isEmpty()) {
                throw last(refusal.withMessage(
                        refusal.getMessage() + "; " + settings.hints().forbidden()));
            }
            boolean isTemporary = status == 429 || status == 502 || status == 503 || (status == 504 && isOfProxy);
            if (!isTemporary || refusal.code().equals("outcome-unknown")) {
                throw last(refusal);
            }
            retryAfterSeconds = response.header("Retry-After")
                    .filter(value -> value.matches("\\d{1,6}"))
                    .map(Long::parseLong)
                    .orElse(0L);
            if (status == 429 && successes.get() != seenSuccesses) {
                // Parallel transfers compete for the limit, and this one has lost so far.
                seenSuccesses = successes.get();
                budget.refill();
            }
            return refusal;
        }

        /** Returns an error that is worth a retry, and throws others. */
        private ApiException breakdown(Attempt attempt, Endpoint server, IOException cause) {
            noteDoubt(attempt.hasLeft());
            checkWanted();
            String reason = attempt.explain(cause);
            // Other idle connections may lead to the same dead server.
            pool.connections.closeIdle();
            if (attempt.hasLeft()) {
                return ApiException.unavailable("the connection to " + server + " broke: " + reason, cause);
            }
            if (cause instanceof SSLHandshakeException && cause.getCause() instanceof CertificateException) {
                throw last(ApiException.unavailable(
                        "the certificate of " + server + " is not trusted: " + reason + "; "
                                + settings.hints().untrusted(),
                        cause));
            }
            ApiException silence = ApiException.unavailable(
                    "no API server answers at " + server
                            + (cause instanceof SSLException ? " with TLS (" + reason + ")" : "") + "; "
                            + settings.hints().unreachable(),
                    cause);
            if (!hasBeenAnswered && !settings.waitsForFirstAnswer()) {
                throw last(silence);
            }
            return silence;
        }

        private void noteDoubt(boolean isInDoubt) {
            mayHaveTakenEffect |= isInDoubt && !request.method().equals("GET");
        }

        private void pause(ApiException failure, Duration elapsed) {
            if (mayHaveTakenEffect && !request.idempotent()) {
                throw failure.with(
                        failure.getMessage() + "; the request may have taken effect: check before you repeat it", true);
            }
            OptionalLong millis = budget.recordFailure(elapsed, retryAfterSeconds);
            if (millis.isEmpty() || !request.body().isRepeatable()) {
                throw last(failure);
            }
            try {
                Thread.sleep(millis.getAsLong());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw last(failure);
            }
        }

        /** Marks the error that ends the call. A group's refusal of a numbered write is the result of all its attempts. */
        private ApiException last(ApiException failure) {
            boolean isSettled = session != null && failure instanceof ApiException.ConditionFailed;
            return failure.with(failure.getMessage(), mayHaveTakenEffect && !isSettled);
        }
    }
}
