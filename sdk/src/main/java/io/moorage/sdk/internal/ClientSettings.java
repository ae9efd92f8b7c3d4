package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiRequest;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * How an {@link ApiClient} behaves.
 *
 * @param retryTime how long a call is retried while the cluster is unavailable
 * @param waitsForFirstAnswer whether a refused connection is retried before any server has answered
 * @param hasFixedToken whether the credentials may expire between two requests, because they are a token that nothing renews
 */
@NullMarked
public record ClientSettings(
        Duration retryTime,
        boolean waitsForFirstAnswer,
        boolean hasFixedToken,
        String userAgent,
        Hints hints,
        Guard guard,
        ConnectionPool.Trust trust) {
    public static final ClientSettings DEFAULT = new ClientSettings(
            Duration.ofSeconds(60),
            true,
            false,
            "moorage-java",
            new Hints("check the URL", "trust the cluster's CA", "give them in PEM", ""),
            (request, mayHaveTakenEffect) -> {},
            ConnectionPool::trustOnly);

    /** What error messages advise if no server answers, if its certificate is not trusted, if the CA cannot be read, and if a right is missing. */
    public record Hints(String unreachable, String untrusted, String unreadableCa, String forbidden) {}

    /** Knows of reasons why a request cannot succeed that the server does not know. */
    @FunctionalInterface
    public interface Guard {
        /** Called before each attempt, and a few times a second while one waits. It must not block, and throws to end the call. */
        void check(ApiRequest request, boolean mayHaveTakenEffect);
    }

    public ClientSettings withRetryTime(Duration time) {
        return new ClientSettings(time, waitsForFirstAnswer, hasFixedToken, userAgent, hints, guard, trust);
    }

    public ClientSettings withFixedToken(boolean isFixed) {
        return new ClientSettings(retryTime, waitsForFirstAnswer, isFixed, userAgent, hints, guard, trust);
    }
}
