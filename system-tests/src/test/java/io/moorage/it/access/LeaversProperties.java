package io.moorage.it.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Splitter;
import io.moorage.it.AuditLines;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.access.DerivedCredentials.Credential;
import io.moorage.it.access.LeaverScene.Revocation;
import io.moorage.it.console.ConsoleAccessTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;
import org.assertj.core.api.SoftAssertions;

/** Takes access away in every way, and compares what each derived credential can still read with a model and with the manual. */
class LeaversProperties {
    /** The user that a row of the manual is about. Only the group's user has a grant, and the access key is that user's. */
    private enum Whose {
        PERSON,
        GROUP,
        KEY,
        /** A user that has suspended the person, and is newer than the credentials. */
        SUSPENDED
    }

    private record Row(Whose user, List<Revocation> alternatives) {
        Row(Whose user, Revocation... alternatives) {
            this(user, List.of(alternatives));
        }
    }

    private static final Map<String, Row> ROWS = Map.ofEntries(
            Map.entry("suspend the person's own user", new Row(Whose.PERSON, Revocation.SUSPEND)),
            Map.entry(
                    "delete the person's own user, or remove its subject",
                    new Row(Whose.PERSON, Revocation.DELETE, Revocation.REMOVE_SUBJECT)),
            Map.entry(
                    "delete a user that has suspended the person, or remove its subject",
                    new Row(Whose.SUSPENDED, Revocation.DELETE, Revocation.RECREATE, Revocation.REMOVE_SUBJECT)),
            Map.entry("name any user of the person in a `Deny`", new Row(Whose.PERSON, Revocation.DENY_BY_NAME)),
            Map.entry(
                    "suspend or delete the group's user, or remove its subject or grant",
                    new Row(
                            Whose.GROUP,
                            Revocation.SUSPEND,
                            Revocation.DELETE,
                            Revocation.REMOVE_SUBJECT,
                            Revocation.REMOVE_GRANT)),
            Map.entry("delete the group's user, and create it anew", new Row(Whose.GROUP, Revocation.RECREATE)),
            Map.entry(
                    "remove the issuer, or change its audience",
                    new Row(Whose.GROUP, Revocation.REMOVE_ISSUER, Revocation.CHANGE_AUDIENCE)),
            Map.entry("block the person at the issuer", new Row(Whose.PERSON, Revocation.BLOCK_AT_ISSUER)),
            Map.entry("change the shared file", new Row(Whose.PERSON, Revocation.OVERWRITE_FILE)),
            Map.entry(
                    "revoke the key, or suspend or delete its user",
                    new Row(Whose.KEY, Revocation.REVOKE_KEY, Revocation.SUSPEND, Revocation.DELETE)),
            Map.entry("rotate the key, and wait for `spec.rotationGrace`", new Row(Whose.KEY, Revocation.ROTATE_KEY)));

    private static final List<Revocation> GRANTING = List.of(Revocation.RESUME, Revocation.RESTORE_SUBJECT);
    private static final List<Revocation> TIDYING = List.of(
            Revocation.DELETE,
            Revocation.RECREATE,
            Revocation.REMOVE_SUBJECT,
            Revocation.REMOVE_GRANT,
            Revocation.SUSPEND,
            Revocation.ROTATE_KEY);

    private static AutoCloseable cluster;
    private static StaffIssuer issuer;

    @BeforeContainer
    static void start() throws Exception {
        cluster = S3Fixture.borrow();
        issuer = new StaffIssuer();
    }

    @AfterContainer
    static void stop() throws Exception {
        issuer.close();
        cluster.close();
    }

    @Property(tries = 3, seed = "5", shrinking = ShrinkingMode.OFF, edgeCases = EdgeCasesMode.NONE)
    void everyCredentialFollowsItsPerson(@ForAll long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        int users = random.nextInt(1, 5);
        try (LeaverScene scene =
                new LeaverScene(issuer, users, random.nextBoolean(), random.nextInt(users), random.nextInt(4) == 0)) {
            History history = new History(scene, seed);
            for (int left = random.nextInt(2, 9); left > 0; left--) {
                history.take(draw(random, List.of(Revocation.values())), random.nextInt(users + 1));
            }
            scene.credentials.checkDeliveries(history.working);
        }
    }

    /** Ends the person's access, and then tidies up. Besides the model, it checks that only a granting step brings a credential back. */
    @Property(tries = 6, seed = "5", shrinking = ShrinkingMode.OFF, edgeCases = EdgeCasesMode.NONE)
    void endedAccessStaysEnded(@ForAll long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        int users = random.nextInt(2, 4);
        boolean hasOwnUser = random.nextInt(3) == 0;
        try (LeaverScene scene = new LeaverScene(issuer, users, hasOwnUser, random.nextInt(users), false)) {
            History history = new History(scene, seed);
            int suspending = hasOwnUser && random.nextBoolean() ? 0 : users;
            history.take(Revocation.SUSPEND, suspending);
            assertThat(history.working).isEmpty();
            for (int left = random.nextInt(3, 7); left > 0; left--) {
                Set<Credential> before = history.working;
                Revocation step = draw(random, random.nextInt(3) == 0 ? GRANTING : TIDYING);
                history.take(step, random.nextInt(4) == 0 ? random.nextInt(users + 1) : suspending);
                if (!GRANTING.contains(step)) {
                    // A token signs in anew at each request.
                    assertThat(history.working)
                            .as("%s", history)
                            .allMatch(each -> before.contains(each)
                                    || each == Credential.TOKEN_OR_KEY
                                    || each == Credential.WATCH);
                }
            }
            scene.credentials.checkDeliveries(history.working);
        }
    }

    private static Revocation draw(SplittableRandom random, List<Revocation> steps) {
        return steps.get(random.nextInt(steps.size()));
    }

    /** Takes steps, and compares the working credentials with the model after each. */
    private static final class History {
        private final LeaverScene scene;
        private final long seed;
        private final List<String> steps = new ArrayList<>();
        Set<Credential> working = Set.of();

        History(LeaverScene scene, long seed) {
            this.scene = scene;
            this.seed = seed;
        }

        void take(Revocation step, int user) throws Exception {
            steps.add(step + " " + user);
            working = scene.credentials.workingAfter(() -> scene.apply(step, user));
            assertThat(working)
                    .as("%s", this)
                    .containsExactlyElementsOf(Stream.of(Credential.values())
                            .filter(scene::mayRead)
                            .toList());
        }

        @Override
        public String toString() {
            return "seed " + seed + ", " + steps;
        }
    }

    @Example
    void theTableOfTheManualIsTrue() throws Exception {
        List<List<String>> table = Files.readAllLines(Path.of("../docs/how-to/sign-in.md")).stream()
                .dropWhile(line -> !line.equals("## When someone leaves"))
                .dropWhile(line -> !line.startsWith("|"))
                .takeWhile(line -> line.startsWith("|"))
                .map(Splitter.on('|').trimResults().omitEmptyStrings()::splitToList)
                .toList();
        List<List<String>> rows = table.subList(2, table.size());
        assertThat(rows).map(cells -> cells.get(0)).containsExactlyInAnyOrderElementsOf(ROWS.keySet());
        SoftAssertions all = new SoftAssertions();
        for (List<String> cells : rows) {
            assertThat(cells.subList(1, cells.size())).isSubsetOf("ends", "stays");
            Row row = Objects.requireNonNull(ROWS.get(cells.get(0)));
            List<Credential> staying = Stream.of(Credential.values())
                    .filter(each ->
                            cells.get(table.get(0).indexOf(column(each))).equals("stays"))
                    .toList();
            for (Revocation step : row.alternatives()) {
                try (LeaverScene scene = new LeaverScene(issuer, 2, true, 1, row.user() == Whose.KEY)) {
                    scene.apply(Revocation.REMOVE_GRANT, 0);
                    int user = switch (row.user()) {
                        case PERSON -> 0;
                        case GROUP, KEY -> 1;
                        case SUSPENDED -> 2;
                    };
                    if (row.user() == Whose.SUSPENDED) {
                        scene.apply(Revocation.SUSPEND, user);
                    }
                    all.assertThat(List.copyOf(scene.credentials.workingAfter(() -> scene.apply(step, user))))
                            .as("%s (%s)", cells.get(0), step)
                            .isEqualTo(staying);
                }
            }
        }
        all.assertAll();
    }

    private static String column(Credential credential) {
        return switch (credential) {
            case TOKEN_OR_KEY, WATCH -> "token or key, and its watches";
            case LOGIN -> "login";
            case SESSION, SESSION_OF_SESSION -> "session";
            case LINK -> "shared link";
            case WEBHOOK, NOTIFICATION -> "webhook, notification";
        };
    }

    @Example
    void anExemptionFromADenyLendsNoRightsOfAnotherUser() throws Exception {
        for (Revocation deny : List.of(Revocation.DENY_OTHER_NAMES, Revocation.DENY_OTHER_PRINCIPALS)) {
            try (LeaverScene scene = new LeaverScene(issuer, 2, false, 1, false)) {
                assertThat(scene.credentials.workingAfter(() -> scene.apply(deny, 1)))
                        .containsExactly(Credential.values());
                assertThat(scene.credentials.workingAfter(() -> scene.apply(Revocation.REMOVE_GRANT, 1)))
                        .isEmpty();
            }
        }
    }

    @Example
    void theCommandAndTheDialogWarnBeforeADeletionThatAdmitsThePerson() throws Exception {
        try (LeaverScene scene = new LeaverScene(issuer, 1, false, 0, false)) {
            scene.apply(Revocation.SUSPEND, 1);
            String user = scene.volume + "-later";
            String warning = "keeps out ann, who could then sign in again through a group";
            assertThat(ConsoleAccessTest.send(ConsoleAccessTest.signIn(TestUsers.ADMIN), "GET", "user?user=" + user, "")
                            .body())
                    .containsPattern("(?s)<dialog id=\"delete\".*" + warning);
            assertThat(S3Fixture.moorage(S3Fixture.directory(), 4, "user", "rm", user))
                    .contains(warning, "--force");
            assertThat(S3Fixture.users().byName(user)).isPresent();

            assertThat(scene.credentials.workingAfter(
                            () -> S3Fixture.moorage(S3Fixture.directory(), 0, "user", "rm", "--force", user)))
                    .containsExactly(Credential.TOKEN_OR_KEY, Credential.WATCH);
            assertThat(ConsoleAccessTest.send(issuer.signIn(List.of(scene.volume + "-0")), "GET", "volumes", "")
                            .statusCode())
                    .isEqualTo(200);
        }
    }

    @Example
    void theAuditLineOfARefusedLinkNamesItsKey() throws Exception {
        List<String> lines = new CopyOnWriteArrayList<>();
        AutoCloseable listening = AuditLines.collect(lines);
        try (listening;
                LeaverScene scene = new LeaverScene(issuer, 1, false, 0, true)) {
            scene.credentials.workingAfter(() -> scene.apply(Revocation.SUSPEND, 0));
            await().untilAsserted(() -> assertThat(lines)
                    .anyMatch(
                            line -> line.matches(".*\"credential\":\"access key .*/console/shared.*\"status\":403.*")));
        }
    }

    @Example
    void eachAuditLineNamesThePerson() throws Exception {
        List<String> lines = new CopyOnWriteArrayList<>();
        AutoCloseable listening = AuditLines.collect(lines);
        try (listening;
                LeaverScene scene = new LeaverScene(issuer, 2, true, 1, false)) {
            scene.credentials.workingAfter(() -> scene.apply(Revocation.DENY_BY_PRINCIPAL, 1));
            scene.credentials.workingAfter(() -> scene.apply(Revocation.SUSPEND, 0));
            assertThatThrownBy(() -> issuer.signIn(List.of()));
            await().until(() -> lines.stream()
                    .anyMatch(line -> line.contains("/console/callback") && line.contains("\"status\":401")));
            await().until(() -> lines.stream()
                            .filter(line -> line.contains("\"path\":\"/console/shared"))
                            .count()
                    == 2);
            assertThat(lines)
                    .filteredOn(line -> !line.contains("\"user\":\"admin\"")
                            && line.matches(".*(" + scene.volume
                                    + "\\b|/console/shared|/console/download|/console/callback).*"))
                    .hasSizeGreaterThan(10)
                    .allMatch(line -> line.contains("\"person\":\"ann\",\"issuer\":\"https://localhost:"));
        }
    }
}
