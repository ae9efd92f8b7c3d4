package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses a request whose path would not reach the server as it was sent. Thread-safe.
 *
 * <p>Many gateways decode "%2F", merge slashes and resolve dots; nginx does if its proxy_pass has a path. A request for "users//" would
 * then act on "users/", and one with ".." on another volume. A wrong path in the client's URL misdirects every request.
 *
 * <p>So a path that is at risk is preceded by a GET of a harmless sample, for which no route exists. API servers report the path
 * that has arrived as the "instance" of their error. Ordinary names at a URL without a path cost no request.
 */
@NullMarked
final class PathCheck {
    private static final String SAMPLES = "/storage/path-check/";

    /** A sample that has arrived is sent again after this time, because gateways get reconfigured. */
    private static final long VALID_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Risk(Pattern inPath, String sample) {}

    private static final List<Risk> RISKS = List.of(
            new Risk(Pattern.compile("//"), "a//b"),
            new Risk(Pattern.compile("%2[Ff]"), "a%2F%2Fb%2F.%2Fc%2F..%2Fd"),
            new Risk(Pattern.compile("/\\.\\.?(/|$)"), "a/./b/../c"),
            new Risk(Pattern.compile("%5[Cc]"), "a%5Cb"));

    private record Pass(String url, long atNanos) {}

    private final Map<String, Pass> passedSamples = new ConcurrentHashMap<>();

    /** Throws {@link ApiException.Invalid} if the path would change, or the error of a sample that no server has answered. */
    void check(RetryingClient client, ApiRequest request) {
        String url = client.url();
        if (url.indexOf('/', url.indexOf("://") + 3) >= 0 && !arrives(client, "plain", ApiCall.Server.IF_ROUTED)) {
            throw ApiErrors.invalid("'" + url + "' is not the URL of the API, because its path reaches the server;"
                    + " leave the path out, or let the gateway remove it");
        }
        int query = request.path().indexOf('?');
        String path = query < 0 ? request.path() : request.path().substring(0, query);
        for (Risk risk : RISKS) {
            if (risk.inPath.matcher(path).find() && !arrives(client, risk.sample, ApiCall.Server.MOORAGE)) {
                throw ApiErrors.invalid(
                        "the gateway at " + url + " would change the slashes or dots in " + path
                                + ", so the request was not sent; choose another name, or let the gateway pass paths on unchanged");
            }
        }
    }

    private boolean arrives(RetryingClient client, String sample, ApiCall.Server expected) {
        Pass last = passedSamples.get(sample);
        Pass now = new Pass(client.url(), System.nanoTime());
        if (last != null && last.url.equals(now.url) && now.atNanos - last.atNanos < VALID_NANOS) {
            return true;
        }
        boolean isUnchanged = send(client, SAMPLES + sample, expected);
        if (isUnchanged) {
            passedSamples.put(sample, now);
        }
        return isUnchanged;
    }

    private static boolean send(RetryingClient client, String path, ApiCall.Server expected) {
        try {
            // Only another path can have a route.
            return new ApiCall<>(client, ApiRequest.of("GET", path), response -> false, expected, Duration.ZERO)
                    .retry();
        } catch (ApiException e) {
            if (e.isFromMoorage() && !(e instanceof ApiException.Unavailable)) {
                return e.problem().instance().replace("\\", "%5C").equalsIgnoreCase(path);
            }
            // A gateway that passes only some routes on must stay usable.
            if (expected == ApiCall.Server.IF_ROUTED
                    && ApiErrors.isForeign(e)
                    && e.status() >= 401
                    && e.status() <= 404) {
                return true;
            }
            throw e;
        }
    }
}
