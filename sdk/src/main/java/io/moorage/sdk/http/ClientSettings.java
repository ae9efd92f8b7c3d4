package io.moorage.sdk.http;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * How an {@link ApiClient} behaves.
 *
 * @param retryTime how long a call is retried while the cluster is unavailable
 * @param waitsForFirstAnswer whether a refused connection is retried before any server has answered
 * @deprecated Internal to Moorage. Applications use {@link io.moorage.sdk.MoorageApi#builder}.
 */
@Deprecated
@NullMarked
public record ClientSettings(
        Duration retryTime,
        boolean waitsForFirstAnswer,
        String userAgent,
        Hints hints,
        Guard guard,
        ConnectionPool.Trust trust) {
    public static final ClientSettings DEFAULT = new ClientSettings(
            Duration.ofSeconds(60),
            true,
            "moorage-java",
            new Hints("check the URL", "trust the cluster's CA", "give them in PEM", ""),
            (request, mayHaveTakenEffect) -> {},
            ConnectionPool::trustOnly);

    /**
     * What error messages advise if no server answers, if its certificate is not trusted, if the CA cannot be read, and if a right is missing.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public record Hints(String unreachable, String untrusted, String unreadableCa, String forbidden) {}

    /**
     * Knows of reasons why a request cannot succeed that the server does not know.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    @FunctionalInterface
    public interface Guard {
        /** Called before each attempt, and a few times a second while one waits. It must not block, and throws to end the call. */
        void check(ApiRequest request, boolean mayHaveTakenEffect);
    }

    public ClientSettings withRetryTime(Duration time) {
        return new ClientSettings(time, waitsForFirstAnswer, userAgent, hints, guard, trust);
    }
}
