package io.moorage.operator.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.crds.BucketClaim;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TeamQueuesTest {
    private final TeamQueues queues = new TeamQueues();
    private final List<String> woken = new ArrayList<>();

    @BeforeEach
    void noteWokenClaims() {
        queues.setEventHandler(
                event -> woken.add(event.getRelatedCustomResourceID().getName()));
    }

    @Test
    void aBusyTeamDelaysOnlyItself() {
        whileShopIsBusy(() -> {
            assertThat(run("shop", "a")).isEmpty();
            assertThat(run("blog", "a")).isPresent();
            queues.wakeNext("shop");
            assertThat(woken).isEmpty();
        });
        queues.wakeNext("shop");

        assertThat(woken).containsExactly("a");
        assertThat(run("shop", "a")).isPresent();
    }

    @Test
    void aClaimThatIsOvertakenKeepsItsPositionAndADeletedOneLeaves() {
        whileShopIsBusy(() -> List.of("a", "deleted", "b").forEach(name -> run("shop", name)));
        queues.wakeNext("shop");
        whileShopIsBusy(() -> run("shop", "a"));
        queues.forget(claim("shop", "deleted"));
        for (int round = 0; round < 3; round++) {
            queues.wakeNext("shop");
        }

        assertThat(woken).containsExactly("a", "a", "b");
    }

    private void whileShopIsBusy(Runnable action) {
        assertThat(queues.runOrQueue(
                        claim("shop", "first"),
                        () -> queues.runOrQueue(claim("shop", "second"), () -> {
                            action.run();
                            return true;
                        })))
                .contains(Optional.of(true));
    }

    private Optional<Boolean> run(String team, String name) {
        return queues.runOrQueue(claim(team, name), () -> true);
    }

    private static BucketClaim claim(String team, String name) {
        BucketClaim claim = new BucketClaim();
        claim.setMetadata(
                new ObjectMetaBuilder().withNamespace(team).withName(name).build());
        return claim;
    }
}
