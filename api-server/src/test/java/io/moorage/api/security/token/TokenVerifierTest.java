package io.moorage.api.security.token;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import io.moorage.api.security.token.TokenVerifier.Identity;
import io.moorage.api.security.token.TokenVerifier.OidcIssuer;
import io.moorage.api.users.Users.Subject;
import io.moorage.client.MoorageException;
import io.moorage.testkit.TestCertificates;
import io.moorage.testkit.TestIssuer;
import java.io.IOException;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tokens of a Kubernetes cluster, and of an OpenID Connect issuer that serves HTTPS in this process. */
class TokenVerifierTest {
    private static final String SERVICE_ACCOUNT = "system:serviceaccount:shop:checkout";
    private static final String CLIENT = "moorage-client";

    private final TestIssuer cluster = new TestIssuer("https://kubernetes.default.svc");
    private final List<OidcIssuer> configured = new CopyOnWriteArrayList<>();
    private final TokenVerifier verifier = new TokenVerifier(() -> configured, this::kubernetes);
    private boolean kubernetesIsDown;

    private TestIssuer.Server server;
    private TestIssuer people;

    @BeforeEach
    void startIssuer(@TempDir Path directory) throws Exception {
        TestCertificates authority = new TestCertificates();
        server = new TestIssuer.Server(authority, directory);
        people = server.issuer();
        configured.add(new OidcIssuer(people.url(), CLIENT, "sub", "groups", "", authority.pem()));
    }

    @AfterEach
    void stopIssuer() {
        server.close();
    }

    private String kubernetes(String path) throws IOException {
        if (kubernetesIsDown) {
            throw new IOException("connection refused");
        }
        return cluster.documents().get(path);
    }

    @Test
    void serviceAccountOfTheCluster() throws Exception {
        Instant expires = Instant.ofEpochSecond(Instant.now().getEpochSecond() + 600);
        assertThat(verifier.verify(cluster.token(SERVICE_ACCOUNT, "moorage", expires, Map.of())))
                .isEqualTo(new Identity(
                        SERVICE_ACCOUNT,
                        cluster.url(),
                        List.of(new Subject(Subject.Kind.SERVICE_ACCOUNT, "shop/checkout")),
                        expires,
                        "",
                        ""));
    }

    @Test
    void aPersonOfAnUnknownIssuerIsRefusedWithoutTheKeysOfKubernetes() {
        kubernetesIsDown = true;
        assertThatThrownBy(() ->
                        new TokenVerifier(List::of, this::kubernetes).verify(people.token("ann", CLIENT, Map.of())))
                .isInstanceOf(InvalidTokenException.class)
                .hasMessageContaining("spec.api.oidc");
    }

    @Test
    void userAndGroupsOfAnIssuer() throws Exception {
        Identity ann =
                verifier.verify(people.token("ann", CLIENT, Map.of("groups", List.of("staff", "system:masters"))));
        assertThat(ann.name()).isEqualTo("ann");
        assertThat(ann.subjects())
                .containsExactly(new Subject(Subject.Kind.USER, "ann"), new Subject(Subject.Kind.GROUP, "staff"));
        assertThat(verifier.verify(people.token("ann", CLIENT, Map.of("groups", "staff")))
                        .subjects())
                .hasSize(2);
    }

    @Test
    void prefixKeepsTheNamesOfIssuersApart() throws Exception {
        OidcIssuer partners = configured.remove(0);
        configured.add(new OidcIssuer(partners.url(), CLIENT, "sub", "groups", "partners:", partners.caCertificates()));
        Identity ann = verifier.verify(people.token("ann", CLIENT, Map.of("groups", List.of("admins"))));
        assertThat(ann.name()).isEqualTo("partners:ann");
        assertThat(ann.subjects())
                .containsExactly(
                        new Subject(Subject.Kind.USER, "partners:ann"),
                        new Subject(Subject.Kind.GROUP, "partners:admins"));
    }

    @Test
    void anIssuerCannotNameTheUsersAndGroupsOfALongerPrefix() throws Exception {
        configured.add(new OidcIssuer("https://partners.example", CLIENT, "sub", "groups", "partners:", ""));

        refuse(people.token("partners:ann", CLIENT, Map.of()), "prefix of another issuer");
        refuse(people.token("ann", CLIENT, Map.of("groups", List.of("partners:admins"))), "prefix of another issuer");
        assertThat(verifier.verify(people.token("partners", CLIENT, Map.of("groups", List.of("staff"))))
                        .subjects())
                .containsExactly(new Subject(Subject.Kind.USER, "partners"), new Subject(Subject.Kind.GROUP, "staff"));
    }

    @Test
    void noOtherIssuerVouchesForServiceAccounts() {
        refuse(people.token(SERVICE_ACCOUNT, CLIENT, Map.of()), "reserved");
        refuse(people.token(SERVICE_ACCOUNT, CLIENT, Map.of("iss", cluster.url(), "aud", "moorage")), "not valid");
        refuse(new TestIssuer(cluster.url()).token(SERVICE_ACCOUNT, "moorage", Map.of()), "not valid");
        refuse(cluster.token("ann", CLIENT, Map.of("iss", people.url())), "not valid");
        refuse(new TestIssuer("https://unknown.example").token("ann", CLIENT, Map.of()), "claim iss");
        refuse(cluster.token(SERVICE_ACCOUNT, "moorage", Map.of("iss", "https://unknown.example")), "claim iss");
    }

    @Test
    void audienceAndTimes() {
        refuse(cluster.token(SERVICE_ACCOUNT, cluster.url(), Map.of()), "audience");
        refuse(people.token("ann", "another-client", Map.of()), "audience");
        refuse(
                cluster.token(
                        SERVICE_ACCOUNT, "moorage", Map.of("nbf", Instant.now().getEpochSecond() + 300)),
                "before");
        assertThatThrownBy(() -> verifier.verify(
                        cluster.token(SERVICE_ACCOUNT, "moorage", Instant.now().minusSeconds(120), Map.of())))
                .isInstanceOfSatisfying(
                        InvalidTokenException.class,
                        e -> assertThat(e.isExpired()).isTrue());
    }

    @Test
    void claimsWithoutAUsableNameAreRefused() {
        configured.add(new OidcIssuer(
                people.url(), "mail", "email", "groups", "", configured.get(0).caCertificates()));
        refuse(people.token("ann", "mail", Map.of()), "claim 'email'");
        refuse(people.token("ann", "mail", Map.of("email", "a\nb")), "claim 'email'");
        refuse(people.token("ann", "mail", Map.of("email", "a@b.example", "email_verified", false)), "not verified");
        refuse(people.token("ann", "mail", Map.of("email", List.of("a"))), "no user name");
        refuse(cluster.token("system:node:one", "moorage", Map.of()), "ServiceAccount");
    }

    /** RFC 9068, section 4. */
    @Test
    void typesOfAccessTokensAreAcceptedAndOthersRefused() throws Exception {
        for (String type : List.of("JWT", "application/jwt", "at+jwt", "at+JWT", "application/at+jwt")) {
            assertThat(verifier.verify(tokenOfType(type)).name()).as(type).isEqualTo("ann");
        }
        refuse(tokenOfType("logout+jwt"), "not valid");
    }

    private String tokenOfType(String type) throws JOSEException, ParseException {
        SignedJWT plain = SignedJWT.parse(people.token("ann", CLIENT, Map.of()));
        SignedJWT typed = new SignedJWT(
                new JWSHeader.Builder(plain.getHeader())
                        .type(new JOSEObjectType(type))
                        .build(),
                plain.getJWTClaimsSet());
        typed.sign(new RSASSASigner(people.key()));
        return typed.serialize();
    }

    /** RFC 8725, section 2.1. */
    @Test
    void algorithmsThatProveNothing() throws JOSEException, ParseException {
        JWTClaimsSet claims = SignedJWT.parse(cluster.token(SERVICE_ACCOUNT, "moorage", Map.of()))
                .getJWTClaimsSet();
        refuse(new PlainJWT(claims).serialize(), "not a signed JWT");
        SignedJWT confused = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.HS256)
                        .keyID(cluster.key().getKeyID())
                        .build(),
                claims);
        confused.sign(new MACSigner(cluster.key().toRSAPublicKey().getEncoded()));
        refuse(confused.serialize(), "not valid");
    }

    @Test
    void everyChangedPartInvalidatesTheToken() {
        String[] parts = people.token("ann", CLIENT, Map.of()).split("\\.");
        String[] others = people.token("bob", CLIENT, Map.of()).split("\\.");
        refuse(parts[0] + "." + others[1] + "." + parts[2], "not valid");
        refuse(parts[0] + "." + parts[1] + "." + others[2], "not valid");
        refuse(parts[0] + "." + parts[1] + ".", "not a signed JWT");
        refuse("", "not a signed JWT");
        refuse("x".repeat(20_001), "longer than 20000");
    }

    @Test
    void rotatedKeysAreFetchedAtOnceAndForgedOnesSeldom() throws Exception {
        String old = people.token("ann", CLIENT, Map.of());
        verifier.verify(old);
        people.rotateKey();
        assertThat(verifier.verify(people.token("ann", CLIENT, Map.of())).name())
                .isEqualTo("ann");
        refuse(old, "not valid");
        int requests = server.requests();
        for (int i = 0; i < 5; i++) {
            refuse(new TestIssuer(people.url()).token("ann", CLIENT, Map.of()), "not valid");
        }
        assertThat(server.requests()).isEqualTo(requests);
    }

    @Test
    void knownKeysOutliveTheIssuerAndUnknownOnesAreNoFaultOfTheToken() throws Exception {
        String token = cluster.token(SERVICE_ACCOUNT, "moorage", Map.of());
        kubernetesIsDown = true;
        assertThatThrownBy(() -> verifier.verify(token))
                .isInstanceOf(MoorageException.class)
                .hasMessageContaining("the keys of the Kubernetes API cannot be fetched");
        kubernetesIsDown = false;
        verifier.verify(token);
        kubernetesIsDown = true;
        assertThat(verifier.verify(token).name()).isEqualTo(SERVICE_ACCOUNT);
    }

    @Test
    void issuersAreReachedOnlyByTrustedHttpsWithoutRedirects() {
        OidcIssuer issuer = configured.remove(0);
        List<OidcIssuer> unusable = new ArrayList<>();
        unusable.add(new OidcIssuer(issuer.url(), CLIENT, "sub", "groups", "", ""));
        unusable.add(new OidcIssuer(issuer.url(), CLIENT, "sub", "groups", "", new TestCertificates().pem()));
        for (OidcIssuer untrusted : unusable) {
            configured.add(untrusted);
            assertUnavailable(people.token("ann", CLIENT, Map.of()));
            configured.clear();
        }
        configured.add(new OidcIssuer("http://localhost", CLIENT, "sub", "groups", "", ""));
        assertUnavailable(people.token("ann", CLIENT, Map.of("iss", "http://localhost")));
        assertThat(server.requests()).isZero();

        configured.set(0, issuer);
        server.redirect(TestIssuer.KEYS, issuer.url() + "/elsewhere");
        assertUnavailable(people.token("ann", CLIENT, Map.of()));
        assertThat(server.requests()).isEqualTo(2);
    }

    private void assertUnavailable(String token) {
        assertThatThrownBy(() -> verifier.verify(token)).isInstanceOf(MoorageException.class);
    }

    private void refuse(String token, String message) {
        assertThatThrownBy(() -> verifier.verify(token))
                .isInstanceOf(InvalidTokenException.class)
                .hasMessageContaining(message);
    }

    @Test
    void claimsMayBeNestedAndHaveDotsInTheirNames() throws Exception {
        configured.set(
                0,
                new OidcIssuer(
                        people.url(),
                        CLIENT,
                        "user.name",
                        "a.b.c",
                        "",
                        configured.get(0).caCertificates()));
        Map<String, String> user = Map.of("name", "ann");
        for (Map<String, Object> claims : List.<Map<String, Object>>of(
                Map.of("user", user, "a", Map.of("b", Map.of("c", List.of("sales")))),
                Map.of("user", user, "a", Map.of("b.c", "sales"), "a.b", Map.of()),
                Map.of("user.name", "ann", "a.b.c", "sales", "a.b", Map.of("c", "other")))) {
            assertThat(verifier.verify(people.token("1", CLIENT, claims)).subjects())
                    .extracting(Subject::name)
                    .containsExactly("ann", "sales");
        }
        assertThatThrownBy(() -> verifier.verify(people.token("1", CLIENT, Map.of("user", user, "a.b.c", user))))
                .hasMessageContaining("claim 'a.b.c' has a wrong type");
    }
}
