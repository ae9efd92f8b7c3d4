package io.moorage.it.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.api.cluster.SuspensionRecords;
import io.moorage.api.security.SignIn;
import io.moorage.api.security.token.PastSuspensions;
import io.moorage.api.security.token.SignIns;
import io.moorage.api.security.token.TokenVerifier.Identity;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.users.Users.Suspension;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.MoorageException;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.node.store.extents.LostContent;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.tasks.TaskRunner;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What API servers know of a suspension after its user is gone: after a restart, with a slow watch, and in an outage. */
@NullMarked
@ExtendWith(S3Fixture.class)
class SuspensionsAcrossServersTest {
    private final String person = "person-" + UUID.randomUUID();
    private final Suspension begin = new Suspension(person, "leaver", "uid", 2);
    private final Suspension end = new Suspension(person, "leaver", "uid", 3);
    private final TaskRunner tasks = new TaskRunner();
    private final SuspensionRecords first = startServer();
    private final SuspensionRecords second = startServer();
    private volatile boolean isDown;

    /** Takes the place of the volume system unless it is "". */
    private volatile String replacement = "";

    private SuspensionRecords startServer() {
        return new SuspensionRecords(
                new VolumeAccess(
                        S3Fixture.plane(),
                        volume -> {
                            if (isDown) {
                                throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "no replica answers");
                            }
                            return S3Fixture.client()
                                    .store(
                                            replacement.isEmpty()
                                                    ? volume
                                                    : S3Fixture.plane()
                                                            .resolve(replacement)
                                                            .orElseThrow());
                        },
                        S3Fixture.client()::kv),
                tasks);
    }

    @AfterEach
    void stop() {
        tasks.close();
    }

    private void awaitAtSecond(long signIn, Suspension expected) {
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(second.since(person, signIn)).containsExactly(expected));
    }

    @Test
    void aServerThatHasNotSeenTheUserLearnsOfItsSuspension() {
        long before = second.position(person);
        first.add(begin);
        awaitAtSecond(before, begin);

        long during = second.position(person);
        first.add(end);
        awaitAtSecond(during, end);
    }

    @Test
    void aLateReportOfTheSameSuspensionEndsNoLaterSignIn() {
        first.add(begin);
        first.add(end);
        long after = first.position(person);
        second.add(begin);
        second.add(end);
        assertThat(second.since(person, after)).isEmpty();
        assertThat(second.since(person, 0)).containsExactly(end);
    }

    @Test
    void anOutageRevivesNothingAndStillAdmitsNewSignIns() {
        long before = first.position(person);
        isDown = true;
        first.add(end);
        assertThat(first.since(person, before)).containsExactly(end);
        assertThatThrownBy(() -> second.since(person, before)).hasMessageContaining("sign in again");
        long during = second.position(person);
        assertThat(during).isEqualTo(PastSuspensions.UNKNOWN);
        assertThat(second.since(person, during)).isEmpty();

        isDown = false;
        awaitAtSecond(during, end);
    }

    @Test
    void aLostSystemVolumeEndsTheSignInsWhoseSuspensionsItMayHaveHeld() throws Exception {
        TestUsers users = new TestUsers();
        List<Subject> groups = List.of(new Subject(Subject.Kind.GROUP, "staff"));
        users.add("staff", ClusterRole.NONE, List.of(), groups);
        Identity identity = new Identity(person, "", groups, Instant.MAX, "", "");
        SignIn earlier = new SignIns(users, List::of, first).begin(identity).signIn();
        assertThat(new SignIns(users, List::of, second).resume(earlier).name()).isEqualTo("staff");

        S3Fixture.volume("empty-system");
        replacement = "empty-system";
        SuspensionRecords restarted = startServer();
        SignIns signIns = new SignIns(users, List::of, restarted);
        assertThatThrownBy(() -> signIns.resume(earlier)).hasMessageContaining("sign in again");
        SignIn later = signIns.begin(identity).signIn();
        assertThat(signIns.resume(later).name()).isEqualTo("staff");
        await().atMost(Duration.ofSeconds(60)).until(() -> first.origin() == later.suspensionsOrigin());
    }

    @Test
    void aSalvageThatLostRecordsEndsEarlierSignInsAndLogins() throws Exception {
        TestUsers users = new TestUsers();
        List<Subject> groups = List.of(new Subject(Subject.Kind.GROUP, "staff"));
        SignIn ofKey = SignIn.of(users.add("staff", ClusterRole.NONE, List.of(), groups));
        Identity identity = new Identity(person, "", groups, Instant.MAX, "", "");
        S3Fixture.volume("salvaged-system");
        replacement = "salvaged-system";
        SignIns before = new SignIns(users, List::of, first);
        List<SignIn> earlier = List.of(before.begin(identity).signIn(), before.endingWithRecords(ofKey));

        String note = "/storage/volumes/salvaged-system/files/" + PercentCoding.encode(LostContent.NOTE_PREFIX + "7.1");
        RestClient.assertStatus(new RestClient(S3Fixture.api().toString()).send("PUT", note, "x"), 201);

        SignIns after = new SignIns(users, List::of, second);
        for (SignIn ended : earlier) {
            assertThatThrownBy(() -> after.resume(ended)).hasMessageContaining("sign in again");
        }
        for (SignIn valid : List.of(after.begin(identity).signIn(), after.endingWithRecords(ofKey), ofKey)) {
            assertThat(after.resume(valid).name()).isEqualTo("staff");
        }
    }

    @Test
    void aFullHistoryKeepsItsOldestSignInsEnded() {
        for (int user = 0; user < 40; user++) {
            first.add(new Suspension(person, "user-" + user, "uid-" + user, 2));
        }
        long after = first.position(person);
        assertThat(second.since(person, 0))
                .hasSizeLessThan(40)
                .anyMatch(each -> each.incarnation().isEmpty());
        assertThat(second.since(person, after)).isEmpty();
    }
}
