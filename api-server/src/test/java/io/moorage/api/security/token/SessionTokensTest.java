package io.moorage.api.security.token;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jwt.JWTClaimsSet;
import io.moorage.api.security.Principal;
import io.moorage.api.security.SignIn;
import io.moorage.api.security.token.SessionTokens.IssuedSession;
import io.moorage.api.security.token.SessionTokens.Session;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.users.Users.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SessionTokensTest {
    private static final Subject CHECKOUT = new Subject(Subject.Kind.SERVICE_ACCOUNT, "shop/checkout");
    private static final SignIn POD =
            new SignIn("checkout", "https://kubernetes", "", List.of(CHECKOUT), "", List.of("ann"));
    private static final Duration HOUR = Duration.ofHours(1);

    @TempDir
    private Path directory;

    private final UsersInMemory users = new UsersInMemory();
    private final User ann = user("ann", false, List.of(CHECKOUT));
    private Path file;
    private SessionTokens tokens;

    @BeforeEach
    void start() throws IOException {
        users.put(ann);
        file = Files.writeString(directory.resolve("keys"), key("one", 1));
        tokens = new SessionTokens(file, new SignIns(users, List::of));
    }

    private static User user(String name, boolean suspended, List<Subject> subjects) {
        return new User(name, "KEY-" + name, suspended, ClusterRole.NONE, List.of(), subjects, Instant.EPOCH);
    }

    private static String key(String id, int value) {
        byte[] key = new byte[32];
        key[0] = (byte) value;
        return id + " " + Base64.getEncoder().encodeToString(key) + "\n";
    }

    private IssuedSession issue() throws InvalidTokenException {
        return tokens.issue(ann, "pod-1", POD, HOUR);
    }

    private Session verify(IssuedSession issued) throws InvalidTokenException {
        return tokens.verify(issued.session().key().id(), issued.token());
    }

    @Test
    void everyServerWithTheKeysUnderstandsASession() throws Exception {
        IssuedSession issued = issue();
        assertThat(issued.session().key().id()).matches("ASIA[0-9A-V]{16}");
        assertThat(issued.toString())
                .doesNotContain(issued.token())
                .doesNotContain(issued.session().key().secret());
        assertThat(new SessionTokens(file, new SignIns(users, List::of))
                        .verify(issued.session().key().id(), issued.token()))
                .isEqualTo(issued.session());
    }

    @Test
    void rightsAreThoseOfNow() throws Exception {
        IssuedSession issued = issue();
        List<AccessGrant> grants = List.of(AccessGrant.EVERYTHING);
        users.put(new User("ann", "", false, ClusterRole.ADMIN, grants, List.of(CHECKOUT), Instant.EPOCH));
        assertThat(verify(issued).key().user().grants()).isEqualTo(grants);
    }

    @Test
    void aSessionEndsWithItsOrigin() throws Exception {
        IssuedSession byToken = issue();
        IssuedSession byKey =
                tokens.issue(ann, "laptop", SignIn.of(users.find("KEY-ann").orElseThrow()), HOUR);
        users.put(user("ann", false, List.of()));
        refuse(byToken, "has ended");
        assertThat(verify(byKey).name()).isEqualTo("laptop");
        users.put(new User("ann", "NEW-KEY", false, ClusterRole.NONE, List.of(), List.of(CHECKOUT), Instant.EPOCH));
        refuse(byKey, "has ended");
        assertThat(verify(byToken).name()).isEqualTo("pod-1");
        users.put(user("ann", true, List.of(CHECKOUT)));
        refuse(byToken, "has ended");
        users.delete("ann");
        refuse(byToken, "has ended");
    }

    @Test
    void expiredAndForeignAndTamperedTokens() throws Exception {
        IssuedSession expired = tokens.issue(ann, "old", POD, Duration.ofSeconds(-1));
        assertThatThrownBy(() -> verify(expired))
                .isInstanceOfSatisfying(
                        InvalidTokenException.class,
                        e -> assertThat(e.isExpired()).isTrue());
        IssuedSession issued = issue();
        assertThatThrownBy(() -> tokens.verify(issue().session().key().id(), issued.token()))
                .hasMessageContaining("another access key");
        String[] parts = issued.token().split("\\.", -1);
        for (int part = 0; part < parts.length; part++) {
            String[] changed = parts.clone();
            char first = changed[part].isEmpty() ? 'B' : changed[part].charAt(0);
            changed[part] = (first == 'A' ? 'B' : 'A') + changed[part].replaceFirst("^.", "");
            assertThatThrownBy(() -> tokens.verify(issued.session().key().id(), String.join(".", changed)))
                    .as("part %s", part)
                    .isInstanceOf(InvalidTokenException.class);
        }
        assertThatThrownBy(() -> tokens.verify("", "")).isInstanceOf(InvalidTokenException.class);
        assertThatThrownBy(() -> tokens.verify("", "x".repeat(5000))).isInstanceOf(InvalidTokenException.class);
    }

    @Test
    void keysRotateWithoutRestart() throws Exception {
        IssuedSession old = issue();
        Files.writeString(file, key("two", 2) + key("one", 1));
        Awaitility.await().until(() -> keyId(issue()).equals("two"));
        assertThat(verify(old).name()).isEqualTo("pod-1");
        IssuedSession recent = issue();
        Files.writeString(file, key("two", 2));
        Awaitility.await().untilAsserted(() -> refuse(old, "no longer in sessions.keys-file"));
        assertThat(verify(recent).name()).isEqualTo("pod-1");
    }

    private static String keyId(IssuedSession issued) {
        String header = new String(Base64.getUrlDecoder().decode(issued.token().split("\\.")[0]));
        return header.replaceFirst(".*\"kid\":\"", "").replaceFirst("\".*", "");
    }

    @Test
    void withoutKeysThereAreNoSessions() throws Exception {
        IssuedSession issued = issue();
        SessionTokens none = new SessionTokens(null, new SignIns(users, List::of));
        assertThat(none.canIssue()).isFalse();
        assertThatThrownBy(() -> none.verify(issued.session().key().id(), issued.token()))
                .isInstanceOf(InvalidTokenException.class);
    }

    @Test
    void theSessionOfAPersonWithManyGroupsFitsIntoAHeader() throws Exception {
        List<Subject> groups = IntStream.range(0, 300)
                .mapToObj(i -> new Subject(Subject.Kind.GROUP, "department-" + i))
                .toList();
        User staff = user("staff", false, groups);
        users.put(staff);
        IssuedSession issued =
                tokens.issue(staff, "laptop", new SignIn("bob", "", "", groups, "", List.of("staff")), HOUR);
        assertThat(issued.token()).hasSizeLessThan(3000);
        assertThat(verify(issued)).isEqualTo(issued.session());
    }

    @Test
    void aLaterUserOfAGroupBindsThePersonAndGivesNoRights() throws Exception {
        List<Subject> groups = IntStream.range(0, 27)
                .mapToObj(i -> new Subject(
                        Subject.Kind.GROUP,
                        UUID.nameUUIDFromBytes(new byte[] {(byte) i}).toString()))
                .toList();
        User staff = user("staff", false, groups.subList(0, 1));
        users.put(staff);
        Principal bob = signIn("bob", groups);
        IssuedSession issued = tokens.issue(staff, "laptop", bob.signIn(), HOUR);
        User contractors = user("contractors", false, groups.subList(1, 2));
        users.put(contractors);
        assertThat(issued.token()).hasSizeLessThan(3000);
        assertThat(verify(issued).principal().boundUsers()).containsExactly(contractors, staff);
        assertThat(new SignIns(users, List::of).resume(bob.signIn()).users()).containsExactly(staff);
        assertThat(signIn("bob", groups).personId())
                .isEqualTo(bob.personId())
                .isNotEqualTo(signIn("eve", groups).personId());
    }

    @Test
    void aLaterUserOfAGroupBindsASessionWhoseGroupsDidNotFit() throws Exception {
        List<Subject> groups = IntStream.range(0, 300)
                .mapToObj(i -> new Subject(Subject.Kind.GROUP, "department-" + i))
                .toList();
        User staff = user("staff", false, groups.subList(0, 1));
        users.put(staff);
        IssuedSession issued =
                tokens.issue(staff, "laptop", signIn("bob", groups).signIn(), HOUR);
        User contractors = user("contractors", false, groups.subList(299, 300));
        users.put(contractors);
        users.put(user("others", false, List.of(new Subject(Subject.Kind.GROUP, "others"))));
        assertThat(issued.token()).hasSizeLessThan(2000);
        assertThat(verify(issued).principal().boundUsers()).containsExactlyInAnyOrder(contractors, staff);
    }

    @Test
    void unknownGroupsAreThoseOfThePersonsIssuer() throws Exception {
        List<TokenVerifier.OidcIssuer> issuers = List.of(
                new TokenVerifier.OidcIssuer("https://own", "a", "sub", "groups", "", ""),
                new TokenVerifier.OidcIssuer("https://partners", "a", "sub", "groups", "partners:", ""));
        User bob = user("bob", false, List.of(new Subject(Subject.Kind.USER, "bob")));
        User interns = user("interns", false, List.of(new Subject(Subject.Kind.GROUP, "interns")));
        users.put(bob);
        SignIns signIns = new SignIns(users, () -> issuers);
        SessionTokens sessions = new SessionTokens(file, signIns);
        JWTClaimsSet claims = new JWTClaimsSet.Builder()
                .issuer("https://own")
                .subject("bob")
                .expirationTime(Date.from(Instant.now().plus(HOUR)))
                .build();
        IssuedSession issued = sessions.issue(
                bob,
                "laptop",
                signIns.begin(TokenVerifier.user(issuers.get(0), claims, issuers))
                        .signIn(),
                HOUR);
        users.put(interns);
        users.put(user("guests", false, List.of(new Subject(Subject.Kind.GROUP, "partners:guests"))));

        Principal resumed =
                sessions.verify(issued.session().key().id(), issued.token()).principal();
        assertThat(resumed.users()).containsExactly(bob);
        assertThat(resumed.boundUsers()).containsExactly(bob, interns);
    }

    private Principal signIn(String person, List<Subject> subjects) throws InvalidTokenException {
        return new SignIns(users, List::of)
                .begin(new TokenVerifier.Identity(person, "", subjects, Instant.MAX, "", ""));
    }

    @Test
    void aSignInOfAnEarlierReleaseEndsWithThePersonsOwnUser() throws Exception {
        List<Subject> subjects =
                List.of(new Subject(Subject.Kind.USER, "bob"), new Subject(Subject.Kind.GROUP, "staff"));
        users.put(user("bob", false, subjects.subList(0, 1)));
        users.put(user("staff", false, subjects.subList(1, 2)));
        SignIns signIns = new SignIns(users, List::of);
        SignIn former = new SignIn("bob", "", "", subjects, "", List.of());
        assertThat(signIns.resume(former).users()).hasSize(2);
        users.delete("bob");
        assertThatThrownBy(() -> signIns.resume(former)).isInstanceOf(InvalidTokenException.class);
    }

    @Test
    void aSessionAndAnEarlierWebhookEndWithAnyUserThatListsThePerson() throws Exception {
        List<Subject> bob = List.of(new Subject(Subject.Kind.USER, "bob"));
        User team = user("team", false, bob);
        users.put(team);
        users.put(user("bob", false, bob));
        SignIns signIns = new SignIns(users, List::of);
        List<String> owners = List.of("bob", "team", "deleted-before-the-upgrade");
        SignIn webhook = signIns.ofPresentUsers(owners);
        IssuedSession issued = tokens.issue(team, "laptop", signIn("bob", bob).signIn(), HOUR);
        assertThat(verify(issued)).isEqualTo(issued.session());
        assertThat(signIns.resumeLasting(webhook, owners, Instant.MAX).users()).hasSize(2);

        users.delete("bob");

        refuse(issued, "has ended");
        assertThatThrownBy(() -> signIns.resumeLasting(webhook, owners, Instant.MAX))
                .isInstanceOf(InvalidTokenException.class);
    }

    @Test
    void groupsInAnyScriptFitIntoACookie() throws Exception {
        List<Subject> groups = IntStream.range(0, 40)
                .mapToObj(i -> new Subject(Subject.Kind.GROUP, "営業部".repeat(10) + i))
                .toList();
        User staff = user("staff", false, groups.subList(0, 1));
        users.put(staff);
        for (int count = 1; count <= groups.size(); count++) {
            SignIn ken = signIn("ken", groups.subList(0, count)).signIn();
            assertThat(tokens.issue(staff, "laptop", ken, HOUR).token()).hasSizeLessThan(3000);
            // The names of 31 groups have 982 characters.
            assertThat(ken.subjects()).containsAll(groups.subList(0, count <= 31 ? count : 1));
        }
    }

    private void refuse(IssuedSession issued, String message) {
        assertThatThrownBy(() -> verify(issued))
                .isInstanceOf(InvalidTokenException.class)
                .hasMessageContaining(message);
    }
}
