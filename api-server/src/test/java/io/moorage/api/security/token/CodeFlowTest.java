package io.moorage.api.security.token;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.api.security.token.CodeFlow.Attempt;
import io.moorage.api.security.token.CodeFlow.SignedIn;
import io.moorage.api.security.token.TokenVerifier.ClientSecret;
import io.moorage.api.security.token.TokenVerifier.Identity;
import io.moorage.api.security.token.TokenVerifier.OidcIssuer;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.users.Users.User;
import io.moorage.protocol.tls.CaCertificates;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.TestCertificates;
import io.moorage.testkit.TestCodeFlow;
import io.moorage.testkit.TestIssuer;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.HttpsURLConnection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sign-ins at issuers with the habits of Keycloak, Okta, Google and Entra ID. The test is the browser. */
class CodeFlowTest {
    private static final String CLIENT = "urn:console";
    private static final String CALLBACK = "https://storage.example.org/console/callback";
    private static final String SECRET = "a+b c:%/é";
    private static final String METHODS = "token_endpoint_auth_methods_supported";
    private static final TestCertificates AUTHORITY = new TestCertificates();

    private final List<OidcIssuer> configured = new ArrayList<>();
    private final TokenVerifier tokens = new TokenVerifier(
            () -> configured, path -> "{}", name -> new ClientSecret(name.equals("right") ? SECRET : "mistyped", ""));

    @TempDir
    Path directory;

    private TestIssuer.Server server;
    private TestCodeFlow issuer;

    @BeforeEach
    void start() throws Exception {
        server = new TestIssuer.Server(AUTHORITY, directory);
        issuer = server.flow();
        configure("sub", "");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private void configure(String usernameClaim, String secretName) {
        configured.clear();
        configured.add(new OidcIssuer(
                server.issuer().url(), CLIENT, usernameClaim, "groups", "", AUTHORITY.pem(), secretName, "", ""));
    }

    /** Visits the issuer, and returns where it sends the browser. */
    private static URI visit(String url) throws Exception {
        HttpsURLConnection connection =
                (HttpsURLConnection) URI.create(url).toURL().openConnection();
        try {
            connection.setSSLSocketFactory(
                    CaCertificates.context(AUTHORITY.pem()).getSocketFactory());
            connection.setInstanceFollowRedirects(false);
            return URI.create(connection.getHeaderField("Location"));
        } finally {
            connection.disconnect();
        }
    }

    private static Map<String, String> arrive(CodeFlow flow, Attempt attempt, URI callback) throws Exception {
        Map<String, String> answer = TestCodeFlow.parse(callback.getRawQuery());
        flow.checkSender(attempt, callback.getPath().substring("/console/".length()), answer.getOrDefault("iss", ""));
        return answer;
    }

    private SignedIn signIn() throws Exception {
        CodeFlow flow = new CodeFlow(tokens);
        Attempt attempt = flow.begin(server.issuer().url(), CLIENT, CALLBACK);
        return flow.complete(
                attempt,
                arrive(flow, attempt, visit(flow.authorizationUrl(attempt))).get("code"));
    }

    private List<String> names() throws Exception {
        return signIn().identity().subjects().stream().map(Subject::name).toList();
    }

    @Test
    void aLongDocumentIsRefusedAndForeignTextIsCut() {
        issuer.announce("token_endpoint", "https://" + "a\nb".repeat(1000));
        assertThatThrownBy(this::signIn)
                .message()
                .contains("a b")
                .doesNotContain("\n")
                .hasSizeLessThan(1100);
        issuer.announce("padding", "a".repeat(256 << 10));
        assertThatThrownBy(this::signIn).hasMessageContainingAll(server.issuer().url(), "more than 256.0 KiB");
    }

    @Test
    void theAnswerOfAnotherIssuerIsRefusedInEveryOrderAndWithOrWithoutIss() throws Exception {
        try (TestIssuer.Server partner =
                new TestIssuer.Server(AUTHORITY, Files.createDirectory(directory.resolve("partner")))) {
            configured.add(
                    new OidcIssuer(partner.issuer().url(), CLIENT, "sub", "groups", "partner:", AUTHORITY.pem()));
            for (Runnable change : List.<Runnable>of(() -> {}, partner.flow()::sendIss, issuer::sendIss)) {
                change.run();
                CodeFlow flow = new CodeFlow(tokens);
                Attempt first = flow.begin(server.issuer().url(), CLIENT, CALLBACK);
                Attempt second = flow.begin(partner.issuer().url(), CLIENT, CALLBACK);
                URI ofFirst = visit(flow.authorizationUrl(first));
                URI ofSecond = visit(flow.authorizationUrl(second));
                assertThat(first.redirectUri()).isEqualTo(CALLBACK);
                assertThatThrownBy(() -> arrive(flow, first, ofSecond))
                        .hasMessageContaining("does not show that it comes from");
                assertThatThrownBy(() -> arrive(flow, second, ofFirst))
                        .hasMessageContaining("does not show that it comes from");
                assertThat(arrive(flow, first, ofFirst)).containsKey("code");
                assertThat(flow.complete(second, arrive(flow, second, ofSecond).get("code"))
                                .identity()
                                .name())
                        .isEqualTo("partner:ann");
            }
        }
    }

    @Test
    void claimsThatTheIdTokenLacksComeFromUserInfo() throws Exception {
        configure("email", "");
        issuer.splitClaims(Map.of(), Map.of("sub", "ann", "email", "ann@example.org", "groups", List.of("staff")));
        assertThat(names()).containsExactly("ann@example.org", "staff");

        issuer.splitClaims(
                Map.of("email", "signed@example.org"),
                Map.of("sub", "ann", "email", "other@example.org", "groups", "staff"));
        assertThat(names()).containsExactly("signed@example.org", "staff");

        issuer.splitClaims(Map.of("email", "ann@example.org"), Map.of());
        assertThat(names()).as("UserInfo refuses").containsExactly("ann@example.org");

        issuer.splitClaims(Map.of(), Map.of("sub", "ann", "email", "boss@example.org", "email_verified", false));
        assertThatThrownBy(this::signIn).hasMessageContaining("has not verified");

        issuer.splitClaims(Map.of("email", "ann@example.org"), Map.of("sub", "bob", "groups", List.of("admins")));
        assertThatThrownBy(this::signIn).hasMessageContaining("describes another user");
    }

    @Test
    void noFailureOfUserInfoLiftsTheDenyOfAGroup() throws Exception {
        issuer.splitClaims(Map.of(), Map.of());
        String url = server.issuer().url();
        for (String endpoint :
                List.of(url + "/overloaded", url + "/userinfo", "https://localhost:" + FreePorts.one())) {
            issuer.announce("userinfo_endpoint", endpoint);
            assertRefusedOnceAGroupIsListed(signIn().identity(), "UserInfo");
        }
    }

    @Test
    void tooManyGroupsForATokenLiftNoDeny() throws Exception {
        for (Map<String, Object> claims : List.<Map<String, Object>>of(
                Map.of("_claim_names", Map.of("groups", "src1")), Map.of("hasgroups", true))) {
            issuer.splitClaims(claims, Map.of("sub", "ann"));
            assertRefusedOnceAGroupIsListed(signIn().identity(), "fewer groups");
            issuer.splitClaims(claims, Map.of("sub", "ann", "groups", "staff"));
            assertThat(signIn().identity().groupsProblem()).isEmpty();
        }
    }

    private void assertRefusedOnceAGroupIsListed(Identity identity, String reason) throws Exception {
        UsersInMemory users = new UsersInMemory();
        SignIns signIns = new SignIns(users, tokens::issuers);
        users.put(userOf(Subject.Kind.USER, "ann"));
        assertThat(signIns.begin(identity).name()).isEqualTo("ann");
        users.put(userOf(Subject.Kind.GROUP, "contractors"));
        assertThatThrownBy(() -> signIns.begin(identity))
                .hasMessageContainingAll("groups of 'ann' are unknown", reason);
    }

    private static User userOf(Subject.Kind kind, String name) {
        return new User(
                name, name, false, ClusterRole.NONE, List.of(), List.of(new Subject(kind, name)), Instant.EPOCH);
    }

    @Test
    void scopesThatTheClientLacksAreLeftOut() throws Exception {
        issuer.limitScopes(
                List.of("openid", "groups", "email", "profile", "roles"), List.of("openid", "profile", "email"));
        CodeFlow flow = new CodeFlow(tokens);
        Attempt first = flow.begin(server.issuer().url(), CLIENT, CALLBACK);
        assertThat(arrive(flow, first, visit(flow.authorizationUrl(first)))).containsEntry("error", "invalid_scope");
        Attempt second = flow.withFewerScopes(first).orElseThrow();
        assertThat(second.scopes()).containsExactly("openid", "profile", "email");
        assertThat(arrive(flow, second, visit(flow.authorizationUrl(second)))).containsKey("code");

        Attempt last =
                flow.withFewerScopes(flow.withFewerScopes(second).orElseThrow()).orElseThrow();
        assertThat(flow.withFewerScopes(last)).isEmpty();
    }

    @Test
    void theSecretIsSentAsDiscoveryAndTheClientAllow() throws Exception {
        configure("sub", "right");
        issuer.demandSecret("client_secret_basic", SECRET);
        assertThat(names()).as("the default").contains("ann");

        issuer.demandSecret("client_secret_post", SECRET).announce(METHODS, List.of("client_secret_post"));
        assertThat(names()).contains("ann");
        issuer.announce(METHODS, List.of("client_secret_basic", "client_secret_post"));
        assertThat(names()).contains("ann");

        issuer.announce(METHODS, List.of("private_key_jwt"));
        assertThatThrownBy(this::signIn).hasMessageContaining("takes neither");
    }

    @Test
    void refusalsNameTheRemedyAndNotTheSecret() {
        issuer.registerAsSinglePageApplication();
        assertThatThrownBy(this::signIn).hasMessageContaining("for the platform Web");
        issuer.demandSecret("client_secret_basic", SECRET);
        assertThatThrownBy(this::signIn).hasMessageContainingAll("invalid_client", "set clientSecretRef");
        configure("sub", "wrong");
        assertThatThrownBy(this::signIn)
                .hasMessageContaining("Secret 'wrong' must have")
                .hasMessageNotContaining("mistyped");
    }

    @Test
    void aProbeNamesWhatStopsEverySignInUntilItIsMended() throws Exception {
        configure("sub", "right");
        CodeFlow flow = new CodeFlow(tokens);
        issuer.demandSecret("client_secret_basic", SECRET);
        assertThatThrownBy(() -> flow.complete(flow.begin(server.issuer().url(), CLIENT, CALLBACK), "guessed"))
                .hasMessageContaining("invalid_grant");
        assertThat(tokens.probe(configured.get(0))).as("a wrong code").isEmpty();

        issuer.demandSecret("client_secret_basic", "renewed at the issuer");
        assertThatThrownBy(this::signIn).hasMessageContaining("invalid_client");
        assertThat(tokens.probe(configured.get(0))).contains("invalid_client").doesNotContain(SECRET);
        issuer.demandSecret("client_secret_basic", SECRET);
        signIn();
        assertThat(tokens.probe(configured.get(0))).isEmpty();

        server.redirect(TestIssuer.KEYS, server.issuer().url());
        assertThat(tokens.probe(configured.get(0))).as("with cached keys").contains("cannot be fetched", "HTTP 302");
    }

    @Test
    void theTokenInTheUrlForSigningOutIsNoBearerToken() throws Exception {
        assertThat(signIn().signOutUrls()).isEmpty();
        issuer.offerSignOut();
        Map<String, String> query =
                TestCodeFlow.parse(URI.create(signIn().signOutUrls().get(0)).getRawQuery());
        assertThat(query).containsEntry("client_id", CLIENT);
        assertThatThrownBy(() -> tokens.verify(query.get("id_token_hint")))
                .hasMessageContaining("sign-in to the console");
    }

    @Test
    void aConfiguredUrlForSigningOutReplacesTheDiscoveredOne() throws Exception {
        String url = "https://login.example.org/logout?client_id=moorage&logout_uri=https%3A%2F%2Ffiles.example.org";
        configured.set(
                0, new OidcIssuer(server.issuer().url(), CLIENT, "sub", "groups", "", AUTHORITY.pem(), "", url, ""));
        issuer.offerSignOut();
        assertThat(signIn().signOutUrls()).containsExactly(url);
    }

    @Test
    void nestedRolesComeFromEitherTokenOrFromUserInfo() throws Exception {
        configured.set(
                0, new OidcIssuer(server.issuer().url(), CLIENT, "sub", "realm_access.roles", "", AUTHORITY.pem()));
        Map<String, Object> roles = Map.of("sub", "ann", "realm_access", Map.of("roles", List.of("sales")));
        issuer.splitClaims(roles, Map.of());
        assertThat(names()).containsExactly("ann", "sales");
        issuer.splitClaims(Map.of(), roles);
        assertThat(names()).containsExactly("ann", "sales");
        issuer.splitClaims(Map.of(), Map.of("sub", "ann")).signAccessToken("ann", roles);
        assertThat(names()).containsExactly("ann", "sales");
        issuer.signAccessToken("bob", Map.of("realm_access", roles.get("realm_access")));
        assertThat(names()).containsExactly("ann");
    }

    @Test
    void anIssuerWithoutAPageForSigningInIsNotOffered() {
        assertThat(new CodeFlow(tokens).issuersForPeople()).isEqualTo(configured);
        issuer.announce("authorization_endpoint", "urn:kubernetes:programmatic_authorization");
        CodeFlow flow = new CodeFlow(tokens);
        await().atMost(Duration.ofSeconds(60))
                .until(() -> flow.issuersForPeople().isEmpty());
    }
}
