package io.moorage.sdk.http;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JavaType;
import io.moorage.sdk.internal.wire.ProblemDocuments;
import io.moorage.sdk.internal.wire.Wire;
import io.moorage.sdk.model.Items;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests of the REST API. {@code MoorageApi.http()} returns one. Calls block, and fail with {@link ApiException}. Thread-safe.
 *
 * <p>A request is retried while the cluster is unavailable: after status 429 and 503, a broken connection, and an answer that is not
 * from Moorage. A request that is not idempotent is retried only if it cannot have taken effect. Waiting for a rate limit does not count
 * while other requests of this client succeed.
 */
@NullMarked
public abstract class ApiClient implements AutoCloseable {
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

    protected ApiClient() {}

    /**
     * Returns a view with the same connections that retries for another time; with zero, it tries each request once. Closing the view ends
     * only its own calls.
     */
    public abstract ApiClient retryingFor(Duration time);

    public abstract Duration retryTime();

    public abstract String url();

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
    public abstract <T> Optional<T> delete(ApiRequest request, Class<T> type);

    public abstract <T> T call(ApiRequest request, Reader<T> reader);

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
        return ApiException.of(
                ProblemDocuments.local(
                        "failed",
                        "the answer is not JSON of the REST API; is this the address of a Moorage API server?"),
                cause);
    }

    /** Whether this client is closed, or the one of which it is a view. */
    public abstract boolean isClosed();

    /** Ends the running calls and the open streams. Closes the connections, unless this is a view. */
    @Override
    public abstract void close();
}
