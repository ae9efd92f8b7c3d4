package io.moorage.sdk.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.moorage.sdk.internal.wire.Wire;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A request of the REST API. Immutable.
 *
 * @param path with its query, percent-encoded
 * @param idempotent whether an attempt may be repeated that could have taken effect
 * @param sessionScope the volume whose group makes a repeated request take effect once; empty for other requests
 * @param maxSilence time without any byte from or to the server after which an attempt fails
 */
@NullMarked
public record ApiRequest(
        String method,
        String path,
        Map<String, String> headers,
        RequestBody body,
        boolean idempotent,
        String sessionScope,
        Duration maxSilence) {
    public static final Duration DEFAULT_MAX_SILENCE = Duration.ofSeconds(60);

    /** Creates an idempotent request without a body. */
    public static ApiRequest of(String method, String path) {
        return new ApiRequest(method, path, Map.of(), RequestBody.NONE, true, "", DEFAULT_MAX_SILENCE);
    }

    /** Encodes one segment of a path, or a value in a query or a header. */
    public static String encode(String text) {
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw ApiException.invalid("'" + text + "' has half a surrogate pair; give valid Unicode");
        }
        return URLEncoder.encode(text, StandardCharsets.UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A");
    }

    /** Encodes a key as the rest of a path. Proxies resolve dot segments or refuse them, so a key that has one is a single segment. */
    public static String encodeKey(String key) {
        String framed = "/" + key + "/";
        return framed.contains("/./") || framed.contains("/../")
                ? encode(key)
                : encode(key).replace("%2F", "/");
    }

    /** Adds a parameter to the query, unless its value is null. */
    public ApiRequest query(String name, @Nullable Object value) {
        if (value == null) {
            return this;
        }
        String text = value instanceof Duration duration ? duration.toMillis() + "ms" : value.toString();
        String longer = path + (path.contains("?") ? "&" : "?") + name + "=" + encode(text);
        return new ApiRequest(method, longer, headers, body, idempotent, sessionScope, maxSilence);
    }

    /** Sets a header, unless its value is null. */
    public ApiRequest header(String name, @Nullable String value) {
        if (value == null) {
            return this;
        }
        if (name.isEmpty() || !isPrintable(name) || name.contains(":") || name.contains(" ") || !isPrintable(value)) {
            throw ApiException.invalid("the header '" + name + "' with the value '" + value
                    + "' cannot be sent; use printable ASCII characters");
        }
        Map<String, String> more = new TreeMap<>(headers);
        more.put(name, value);
        return new ApiRequest(method, path, more, body, idempotent, sessionScope, maxSilence);
    }

    private static boolean isPrintable(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < ' ' || text.charAt(i) > '~') {
                return false;
            }
        }
        return true;
    }

    public ApiRequest body(RequestBody newBody) {
        return new ApiRequest(method, path, headers, newBody, idempotent, sessionScope, maxSilence);
    }

    public ApiRequest json(Object value) {
        try {
            return header("Content-Type", "application/json").body(RequestBody.of(Wire.JSON.writeValueAsBytes(value)));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e);
        }
    }

    public ApiRequest notIdempotent() {
        return new ApiRequest(method, path, headers, body, false, "", maxSilence);
    }

    /** Makes the request take effect once, however often it is sent. It must be one command of this volume. */
    public ApiRequest onceIn(String volume) {
        return new ApiRequest(method, path, headers, body, true, volume, maxSilence);
    }

    /** Like {@link #onceIn}, for a request of several commands. The server numbers those apart from single ones. */
    public ApiRequest onceInStepsIn(String volume) {
        return onceIn(volume + "/steps");
    }

    public ApiRequest maxSilence(Duration newMaxSilence) {
        return new ApiRequest(method, path, headers, body, idempotent, sessionScope, newMaxSilence);
    }
}
