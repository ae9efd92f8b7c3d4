package io.moorage.api.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.control.RateLimits;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Principal;
import io.moorage.api.security.token.SignIns;
import io.moorage.api.security.token.UsersInMemory;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class SignInsOfWebhooksTest {
    private static final Instant REVOKED = Instant.parse("2020-01-01T00:00:00Z");

    private final UsersInMemory users = new UsersInMemory();
    private final WebhookRights rights = new WebhookRights(new SignIns(users, List::of), Policies.NONE);
    private final Webhook webhook = new Webhook(
            "https://localhost", "", "", Webhook.S3, null, Principal.ofKey(ann("FIRST", REVOKED), "FIRST"), List.of());

    private static User ann(String key, Instant revoked) {
        return new User(
                "ann",
                key,
                false,
                ClusterRole.ADMIN,
                List.of(),
                List.of(),
                Instant.EPOCH,
                RateLimits.NONE,
                "ann",
                revoked);
    }

    private boolean deliversFor(User present) {
        users.put(present);
        return rights.refusal(rights.ofOwners(webhook, webhook.url()), webhook, "files")
                .isEmpty();
    }

    @Test
    void aRevocationEndsAWebhookThatWasCreatedBeforeTheServerLearnedOfIt() {
        assertThat(deliversFor(ann("ROTATED", REVOKED))).isTrue();
        assertThat(deliversFor(ann("NEW", REVOKED.plusSeconds(1)))).isFalse();
    }

    @Test
    void aWebhookWaitsForTheStatusOfARestoredUser() {
        assertThat(deliversFor(ann("", Instant.EPOCH))).isFalse();
        assertThat(deliversFor(ann("FIRST", REVOKED))).isTrue();
    }
}
