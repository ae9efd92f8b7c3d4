package io.moorage.api.security.token;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.security.token.TokenVerifier.OidcIssuer;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class FailedRedemptionsTest {
    private final OidcIssuer issuer =
            new OidcIssuer("https://login.invalid", "moorage", "sub", "groups", "", "", "", "", "");
    private Instant now = Instant.EPOCH;
    private final FailedRedemptions failures = new FailedRedemptions(() -> now);

    private String problemAfter(int minutes) {
        now = now.plus(Duration.ofMinutes(minutes));
        return failures.problem(issuer, "secret");
    }

    @Test
    void oneOutageIsShownBrieflyAndARepeatedOneForAnHour() {
        failures.fail(issuer, "secret", "no answer", true);
        assertThat(problemAfter(1)).contains("no answer");
        assertThat(problemAfter(2)).isEmpty();
        failures.fail(issuer, "secret", "no answer", true);
        assertThat(problemAfter(59)).contains("no answer");
        assertThat(problemAfter(2)).isEmpty();
    }

    @Test
    void aRefusalOfTheConsoleIsShownUntilASuccess() {
        failures.fail(issuer, "secret", "invalid_client", false);
        assertThat(problemAfter(59)).contains("invalid_client");
        failures.succeed(issuer);
        assertThat(problemAfter(0)).isEmpty();
    }
}
