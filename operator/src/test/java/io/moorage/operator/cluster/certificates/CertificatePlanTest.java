package io.moorage.operator.cluster.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.operator.cluster.SnapshotBuilder;
import io.moorage.operator.cluster.certificates.AuthorityState.Step;
import io.moorage.operator.cluster.certificates.CertificatePlan.Content;
import io.moorage.operator.cluster.certificates.CertificatePlan.Request;
import io.moorage.operator.common.Explanation;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.tls.PeerRole;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.GeneralName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Single decisions; {@link CertificateSimulationTest} has the long run. */
class CertificatePlanTest {
    static final Duration LIFETIME = Duration.ofHours(2160);
    private static final X500Principal CA = new X500Principal("CN=Moorage CA of main.storage");

    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private final Map<TlsObject, Content> present = new EnumMap<>(TlsObject.class);
    private Request request = request("", Optional.empty(), Optional.empty());

    static Request request(String rotation, Optional<String> ownAuthority, Optional<CertificateAuthority> own) {
        Map<TlsObject, List<GeneralName>> names = new EnumMap<>(TlsObject.class);
        Stream.of(TlsObject.values())
                .filter(object -> object.role().isPresent())
                .forEach(object -> names.put(
                        object,
                        List.of(
                                new GeneralName(
                                        GeneralName.uniformResourceIdentifier,
                                        object.role().orElseThrow().uri("main", "storage")),
                                new GeneralName(GeneralName.iPAddress, "::1"))));
        return new Request(CA, names, LIFETIME, rotation, ownAuthority, own, Optional.empty(), Optional.empty());
    }

    /** Applies what is due now. */
    private CertificatePlan round() {
        CertificatePlan plan = CertificatePlan.decide(request, present, now);
        present.putAll(plan.writes());
        return plan;
    }

    private CertificatePlan after(Duration time) {
        now = now.plus(time);
        return round();
    }

    private X509Certificate certificate(TlsObject object) {
        return PemText.certificates(present.get(object).entries().get("tls.crt"))
                .get(0);
    }

    @Test
    void createsCertificatesWithRolesOnce() {
        assertThat(round().writes()).containsOnlyKeys(TlsObject.values());
        assertThat(PeerRole.of(certificate(TlsObject.NODES))).contains(PeerRole.NODE);
        assertThat(PeerRole.of(certificate(TlsObject.API_SERVERS))).contains(PeerRole.API);
        assertThat(PeerRole.of(certificate(TlsObject.MOVER))).contains(PeerRole.MOVER);
        assertThat(PeerRole.of(certificate(TlsObject.METRICS))).contains(PeerRole.METRICS);
        assertThat(present.get(TlsObject.API_SERVERS).entries()).containsKey("session-keys");
        assertThat(present.get(TlsObject.NODES).entries()).containsOnlyKeys("tls.crt", "tls.key", "ca.crt");
        assertThat(present.get(TlsObject.CLIENT_TRUST).entries()).containsOnlyKeys("ca.crt");
        assertThat(after(Duration.ofDays(1)).writes()).isEmpty();
    }

    @Test
    void clusterWithoutMoverGetsOnlyThatCertificate() {
        round();
        present.remove(TlsObject.MOVER);
        assertThat(after(Duration.ofDays(1)).writes()).containsOnlyKeys(TlsObject.MOVER);
        assertThat(after(CertificatePlan.PROPAGATION).writes()).isEmpty();
    }

    @Test
    void renewsAfterTwoThirdsOfLifetime() {
        round();
        X509Certificate first = certificate(TlsObject.NODES);
        assertThat(after(LIFETIME.multipliedBy(2).dividedBy(3).minusHours(1)).writes())
                .isEmpty();
        assertThat(after(Duration.ofHours(1)).news())
                .extracting(Explanation::reason)
                .containsOnly(Reason.CERTIFICATE_ISSUED);
        assertThat(certificate(TlsObject.NODES)).isNotEqualTo(first);
    }

    @Test
    void rotatesCaInThreeSteps() {
        round();
        String first = present.get(TlsObject.NODES).entries().get("ca.crt");
        X509Certificate certificate = certificate(TlsObject.NODES);
        request = request("now", Optional.empty(), Optional.empty());
        assertThat(round().writes())
                .as("the first certificates are not in force yet")
                .isEmpty();

        assertThat(after(CertificatePlan.PROPAGATION).state().orElseThrow().step())
                .isEqualTo(Step.TRUSTING_NEW);
        String both = present.get(TlsObject.NODES).entries().get("ca.crt");
        assertThat(both).startsWith(first).hasSizeGreaterThan(first.length());
        assertThat(certificate(TlsObject.NODES)).isEqualTo(certificate);
        assertThat(after(CertificatePlan.PROPAGATION.minusSeconds(1)).writes()).isEmpty();

        assertThat(after(Duration.ofSeconds(1)).state().orElseThrow().step()).isEqualTo(Step.TRUSTING_BOTH);
        assertThat(certificate(TlsObject.NODES)).isNotEqualTo(certificate);
        assertThat(present.get(TlsObject.NODES).entries().get("ca.crt")).contains(first);

        assertThat(after(CertificatePlan.PROPAGATION).state().orElseThrow().step())
                .isEqualTo(Step.SETTLED);
        assertThat(present.get(TlsObject.NODES).entries().get("ca.crt")).doesNotContain(first);
        assertThat(after(CertificatePlan.PROPAGATION).writes()).isEmpty();
    }

    @Test
    void clockThatSlipsBackSkipsNoWait() {
        round();
        request = request("now", Optional.empty(), Optional.empty());
        after(CertificatePlan.PROPAGATION);
        assertThat(after(Duration.ofSeconds(-1)).news()).isEmpty();
        assertThat(round().state().orElseThrow().step()).isEqualTo(Step.TRUSTING_NEW);
        assertThat(after(CertificatePlan.PROPAGATION).state().orElseThrow().step())
                .isEqualTo(Step.TRUSTING_BOTH);
    }

    @Test
    void operatorRenewsItsOwnCertificateAfter16HoursOrWhenTheClockIsSetBack() {
        AuthorityState state = round().state().orElseThrow();
        var own = OperatorIdentities.MemoryCertificate.issue(SnapshotBuilder.cluster(3), state, now);
        assertThat(own.isCurrent(state, now.plus(Duration.ofHours(15)))).isTrue();
        assertThat(own.isCurrent(state, now.plus(Duration.ofHours(16)))).isFalse();
        assertThat(own.isCurrent(state, now.minus(Duration.ofDays(2)))).isFalse();
    }

    @Test
    void removingTheAnnotationStartsNoRotation() {
        request = request("1", Optional.empty(), Optional.empty());
        round();
        request = request("", Optional.empty(), Optional.empty());
        assertThat(after(CertificatePlan.PROPAGATION).writes()).isEmpty();
    }

    @Test
    void aWithdrawnCaIssuesNothing() {
        CertificateAuthority own = CertificateAuthority.create(new X500Principal("CN=company"), now);
        CertificateAuthority mistaken = CertificateAuthority.create(new X500Principal("CN=other"), now);
        for (CertificateAuthority supplied : List.of(own, mistaken, own, own)) {
            request = request("", Optional.of("own"), Optional.of(supplied));
            after(CertificatePlan.PROPAGATION);
            assertThat(own.hasIssued(certificate(TlsObject.NODES))).isTrue();
        }
        assertThat(round().state().orElseThrow().step()).isEqualTo(Step.SETTLED);
    }

    @Test
    void aWithdrawnCaStaysTrustedWhilePodsMayHaveItsCertificates() {
        CertificateAuthority own = CertificateAuthority.create(new X500Principal("CN=company"), now);
        CertificateAuthority other = CertificateAuthority.create(new X500Principal("CN=other"), now);
        AuthorityState withoutKey = new AuthorityState(
                new CertificateAuthority(own.certificate(), Optional.empty()), Optional.of(other), List.of(), "");
        AuthorityState withdrawn = withoutKey.advance(request("", Optional.of("own"), Optional.of(own)), true, now);
        assertThat(withdrawn.issuing()).isEqualTo(own);
        assertThat(withdrawn.retired()).containsExactly(other.certificate());
    }

    @Test
    void aRotationOfTheOwnCaIsRefusedUntilItsSecretHasANewOne() {
        CertificateAuthority own = CertificateAuthority.create(new X500Principal("CN=company"), now);
        request = request("", Optional.of("own"), Optional.of(own));
        assertThat(round().state().orElseThrow().refusesRotation(request)).isFalse();
        request = request("1", Optional.of("own"), Optional.of(own));
        assertThat(after(CertificatePlan.PROPAGATION).state().orElseThrow().refusesRotation(request))
                .isTrue();
        request = request(
                "1", Optional.of("own"), Optional.of(CertificateAuthority.create(new X500Principal("CN=new"), now)));
        for (int step = 0; step < 4; step++) {
            assertThat(after(CertificatePlan.PROPAGATION).state().orElseThrow().refusesRotation(request))
                    .isFalse();
        }
    }

    @Test
    void usesAndFollowsOwnCa() {
        request = request("", Optional.of("own"), Optional.empty());
        assertThat(round().state()).isEmpty();
        CertificateAuthority own = CertificateAuthority.create(new X500Principal("CN=company"), now);
        request = request("", Optional.of("own"), Optional.of(own));
        round();
        assertThat(own.hasIssued(certificate(TlsObject.NODES))).isTrue();
        // While the user's Secret is missing, the operator uses its copy.
        request = request("", Optional.of("own"), Optional.empty());
        assertThat(after(Duration.ofDays(1)).writes()).isEmpty();

        CertificateAuthority other = CertificateAuthority.create(new X500Principal("CN=company"), now);
        request = request("", Optional.of("own"), Optional.of(other));
        assertThat(round().state().orElseThrow().step()).isEqualTo(Step.TRUSTING_NEW);
        assertThat(own.hasIssued(certificate(TlsObject.NODES))).isTrue();
        after(CertificatePlan.PROPAGATION);
        assertThat(other.hasIssued(certificate(TlsObject.NODES))).isTrue();
        after(CertificatePlan.PROPAGATION);
        assertThat(PemText.certificates(present.get(TlsObject.NODES).entries().get("ca.crt")))
                .containsExactly(other.certificate());
    }

    @Test
    void ownCaIssuesNothingBeforePodsTrustItAlthoughTheSecretOfTheCaIsLost() {
        round();
        CertificateAuthority own = CertificateAuthority.create(new X500Principal("CN=company"), now);
        request = request("", Optional.of("own"), Optional.of(own));
        assertThat(after(CertificatePlan.PROPAGATION).state().orElseThrow().step())
                .isEqualTo(Step.TRUSTING_NEW);

        present.remove(TlsObject.AUTHORITY);
        after(Duration.ofSeconds(30));
        assertThat(own.hasIssued(certificate(TlsObject.NODES))).isFalse();
        after(CertificatePlan.PROPAGATION);
        assertThat(own.hasIssued(certificate(TlsObject.NODES))).isTrue();
    }

    /** An expired CA could only issue expired certificates, and would do so in every round. */
    @Test
    void expiredOwnCaCausesNoWrites() {
        CertificateAuthority own = CertificateAuthority.create(new X500Principal("CN=company"), now);
        request = request("", Optional.of("own"), Optional.of(own));
        round();
        now = own.certificate().getNotAfter().toInstant().minus(Duration.ofHours(1));
        round();
        after(CertificatePlan.PROPAGATION);
        assertThat(after(Duration.ofMinutes(30)).writes()).isEmpty();
        assertThat(after(Duration.ofDays(1)).writes()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(TlsObject.class)
    void repairsDeletedAndDamagedObjects(TlsObject object) {
        round();
        now = now.plus(Duration.ofDays(1));
        for (String damage : List.of("", "tls.crt", "tls.key", "ca.crt")) {
            Content before = present.remove(object);
            if (!damage.isEmpty()) {
                Map<String, String> entries = new TreeMap<>(before.entries());
                entries.put(damage, "damaged");
                present.put(object, new Content(entries, before.changed()));
            }
            assertThat(round().writes()).as("damage: %s", damage).containsKey(object);
            for (int step = 0; step < 4; step++) {
                after(CertificatePlan.PROPAGATION);
            }
            assertThat(round().writes()).as("damage: %s", damage).isEmpty();
        }
    }

    @Test
    void newSessionKeySignsWhenAllServersAcceptIt() {
        String first = SessionKeys.next(null, now, false, now);
        assertThat(SessionKeys.next(
                        first, now, true, now.plus(SessionKeys.MIN_AGE).minusSeconds(1)))
                .as("tokens of the first key may still be valid")
                .isEqualTo(first);
        Instant later = now.plus(SessionKeys.MIN_AGE);
        String both = SessionKeys.next(first, now, true, later);
        assertThat(both).startsWith(first).hasLineCount(2);
        assertThat(SessionKeys.next(both, later, false, later.plusSeconds(1))).isEqualTo(both);
        String promoted = SessionKeys.next(both, later, false, later.plus(CertificatePlan.PROPAGATION));
        assertThat(promoted).endsWith(first).hasLineCount(2);
        assertThat(SessionKeys.next(promoted, later, false, later.plus(Duration.ofDays(9))))
                .isEqualTo(promoted);
    }
}
