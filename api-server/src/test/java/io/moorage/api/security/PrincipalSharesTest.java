package io.moorage.api.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.control.RateLimits;
import io.moorage.api.limits.RequestSlots;
import io.moorage.api.users.Team;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PrincipalSharesTest {
    private final RequestSlots slots = new RequestSlots(16);

    @Test
    void theKeysOfOneTeamLeaveTheReserveToOthers() {
        for (int key = 0; key < 10; key++) {
            exhaust(Principal.ofKey(user("app-" + key, "shop"), "id").share("bucket-" + key));
        }
        assertThat(slots.claim(Principal.ofKey(user("app", "blog"), "id").share("")))
                .isTrue();
        assertThat(slots.claim(Principal.ofKey(user("shop", ""), "id").share("")))
                .isTrue();
    }

    @Test
    void theReadersOfOnePublicBucketLeaveTheReserveToOthers() {
        exhaust(Principal.ANONYMOUS.share("films"));
        assertThat(slots.claim(Principal.ANONYMOUS.share("site"))).isTrue();
        for (int bucket = 0; bucket < 10; bucket++) {
            exhaust(Principal.ANONYMOUS.share("bucket-" + bucket));
        }
        assertThat(slots.claim(Principal.ofKey(user("films", ""), "id").share("films")))
                .isTrue();
    }

    @Test
    void aTokenWithSeveralUsersOfATeamPaysOnce() {
        Principal token = new Principal("a,b,c", "token", List.of(user("a", "shop"), user("b", "shop"), user("c", "")));
        assertThat(token.payers()).extracting(User::name).containsExactlyInAnyOrder("a", "c");
    }

    private void exhaust(String share) {
        for (int i = 0; i < 100; i++) {
            slots.claim(share);
        }
    }

    private static User user(String name, String team) {
        return new User(
                name,
                "id",
                false,
                ClusterRole.NONE,
                List.of(),
                List.of(),
                Instant.EPOCH,
                RateLimits.NONE,
                name,
                Instant.EPOCH,
                Map.of(),
                new Team(team, RateLimits.NONE, Set.of()),
                UserRestrictions.NONE);
    }
}
