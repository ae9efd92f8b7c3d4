package io.moorage.api.security.token;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.moorage.api.security.token.TokenVerifier.OidcIssuer;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.Reasons;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers that an issuer's token endpoint has failed, or has refused the console as its client. Only a real sign-in shows that: a probe
 * would fill the issuer's log with failed logins. A failure ends with a success, with another secret, or after an hour. Thread-safe.
 */
@NullMarked
final class FailedRedemptions {
    private record Failure(String secretHash, String text) {}

    private final Cache<OidcIssuer, Failure> failures = Caffeine.newBuilder()
            .expireAfterWrite(Duration.ofHours(1))
            .maximumSize(100)
            .build();

    void fail(OidcIssuer issuer, String secret, String why) {
        failures.put(
                issuer,
                new Failure(
                        hash(secret),
                        "the last attempt, at " + Instant.now().truncatedTo(ChronoUnit.SECONDS) + ", has failed: "
                                + Reasons.foreign(why)));
    }

    void succeed(OidcIssuer issuer) {
        failures.invalidate(issuer);
    }

    /** Returns "" unless the last sign-in with this secret has failed. */
    String problem(OidcIssuer issuer, String secret) {
        Failure last = failures.getIfPresent(issuer);
        return last != null && last.secretHash().equals(hash(secret)) ? last.text() : "";
    }

    private static String hash(String secret) {
        return HexFormat.of().formatHex(Hashes.sha256(secret));
    }
}
