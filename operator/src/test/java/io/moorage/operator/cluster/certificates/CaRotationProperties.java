package io.moorage.operator.cluster.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.operator.cluster.certificates.AuthorityState.Step;
import io.moorage.operator.cluster.certificates.CertificatePlan.Content;
import java.math.BigInteger;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import javax.security.auth.x500.X500Principal;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Changes of the CA while the clock jumps, and the operator is killed between any two writes. Java's own validator judges the certificates.
 *
 * <p>The promises: once the user has supplied a valid CA, or leaves the CA to the operator, all pods use that CA alone within 20
 * minutes. Until then they accept each other, unless the clock has jumped by more than the skew that certificates allow.
 */
class CaRotationProperties {
    private static final Duration TICK = Duration.ofMinutes(1);
    private static final int TICKS_TO_SETTLE = 20;
    /** A pod may have the files of this tick, or of the two before. */
    private static final int MOUNTED_TICKS = 3;

    private static final X500Principal COMPANY = new X500Principal("CN=company");

    /** Two kinds of pods suffice, and each certificate costs time. */
    private static final List<TlsObject> OBJECTS =
            List.of(TlsObject.AUTHORITY, TlsObject.CLIENT_TRUST, TlsObject.NODES, TlsObject.API_SERVERS);

    private enum Incident {
        ROTATE,
        SUPPLY_NEW,
        SUPPLY_SAME_KEY,
        SUPPLY_EXPIRED,
        SUPPLY_FUTURE,
        SUPPLY_SHORT_LIVED,
        LOSE_OBJECT,
        CLOCK_SLIPS_BACK,
        CLOCK_JUMPS_BACK,
        CLOCK_JUMPS_AHEAD,
        CA_EXPIRES,
        SETTLE
    }

    private final Map<TlsObject, Content> present = new EnumMap<>(TlsObject.class);
    private final Deque<List<Content>> mounted = new ArrayDeque<>();
    private final Map<List<X509Certificate>, Boolean> verdicts = new HashMap<>();
    private final Map<String, List<X509Certificate>> parsed = new HashMap<>();
    private final List<String> history = new ArrayList<>();
    private Random random = new Random(1);
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private Optional<CertificateAuthority> own = Optional.empty();
    private int rotation;
    private boolean mayBeDown;
    private boolean isSettling;
    private AuthorityState state;

    @Property(seed = "1", tries = 8, shrinking = ShrinkingMode.OFF)
    void everyStateHasAWayOut(@ForAll long seed) throws Exception {
        CaRotationProperties run = new CaRotationProperties();
        run.random = new Random(seed);
        run.simulate(run.random
                .ints(8, 0, Incident.values().length)
                .mapToObj(index -> Incident.values()[index])
                .toList());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CA_EXPIRES",
                "SUPPLY_NEW SETTLE CA_EXPIRES",
                "SUPPLY_NEW SETTLE SUPPLY_SAME_KEY",
                "SUPPLY_EXPIRED",
                "SUPPLY_FUTURE",
                "CA_EXPIRES SETTLE CLOCK_JUMPS_BACK"
            })
    void singleTroubles(String incidents) throws Exception {
        simulate(Arrays.stream(incidents.split(" ")).map(Incident::valueOf).toList());
    }

    private void simulate(List<Incident> incidents) throws Exception {
        tick(4);
        for (Incident incident : incidents) {
            history.add(incident + " at " + now);
            cause(incident);
            tick(random.nextBoolean() ? 1 : 1 + random.nextInt(6));
        }
        tick(4);
        settle();
    }

    private void cause(Incident incident) throws Exception {
        switch (incident) {
            case ROTATE -> {
                own = Optional.empty();
                rotation++;
            }
            case SUPPLY_NEW -> supply(Duration.ofDays(365));
            case SUPPLY_SAME_KEY -> own = Optional.of(renewWithSameKey(own.orElseGet(state::issuing)));
            case SUPPLY_EXPIRED -> supply(Duration.ofDays(-1));
            case SUPPLY_FUTURE -> supply(CertificateAuthority.LIFETIME.plusDays(500));
            case SUPPLY_SHORT_LIVED -> {
                supply(TICK.multipliedBy(1 + random.nextInt(8)));
                mayBeDown = true;
            }
            case LOSE_OBJECT -> {
                // Without the key of the CA, only a CA that pods do not trust yet can replace a lost certificate.
                mayBeDown |= state.issuer().key().isEmpty() || present.size() < OBJECTS.size();
                present.remove(OBJECTS.get(random.nextInt(OBJECTS.size())));
            }
            case CLOCK_SLIPS_BACK -> now = now.minus(TICK).minusSeconds(10);
            case CLOCK_JUMPS_BACK -> jumpTo(now.minusSeconds(1L << random.nextInt(30)));
            case CLOCK_JUMPS_AHEAD -> jumpTo(now.plusSeconds(1L << random.nextInt(30)));
            case CA_EXPIRES ->
                jumpTo(state.issuer().certificate().getNotAfter().toInstant().plusSeconds(random.nextInt(300) - 150));
            case SETTLE -> settle();
        }
    }

    private void jumpTo(Instant time) {
        now = time;
        mayBeDown = true;
    }

    private void supply(Duration remaining) {
        own = Optional.of(
                CertificateAuthority.create(COMPANY, now.plus(remaining).minus(CertificateAuthority.LIFETIME)));
    }

    /** Does what the manual says about a CA that is not valid, and checks the result. */
    private void settle() throws Exception {
        if (own.isEmpty()) {
            rotation += AuthorityState.findInvalid(request(), Optional.of(state), now)
                            .isPresent()
                    ? 1
                    : 0;
        } else if (!isValid(own.get().certificate(), now)
                || !isValid(own.get().certificate(), now.plus(Duration.ofDays(1)))) {
            supply(Duration.ofDays(365));
        }
        isSettling = true;
        tick(TICKS_TO_SETTLE);
        isSettling = false;
        assertThat(state.step()).as("after %s", history).isEqualTo(Step.SETTLED);
        mayBeDown = false;
        tick(1);
        assertThat(certificates(present.get(TlsObject.CLIENT_TRUST), CertificatePlan.TRUSTED))
                .as("after %s", history)
                .containsExactly(own.orElseGet(state::issuer).certificate());
    }

    private void tick(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            for (int rounds = 0; runRoundUntilKilled(); rounds++) {
                assertThat(rounds).as("rounds that write, after %s", history).isLessThan(30);
            }
            mounted.addLast(present.keySet().stream()
                    .filter(object -> object.role().isPresent())
                    .map(present::get)
                    .toList());
            if (mounted.size() > MOUNTED_TICKS) {
                mounted.removeFirst();
            }
            if (!mayBeDown) {
                checkThatPodsAcceptEachOther();
            }
            now = now.plus(TICK);
        }
    }

    /** Returns whether another round follows at once. An operator that stays down leaves a half-done step to the next incident. */
    private boolean runRoundUntilKilled() {
        CertificatePlan plan = CertificatePlan.decide(request(), present, now);
        state = plan.state().orElse(state);
        plan.writes().entrySet().stream()
                .limit(1 + random.nextInt(OBJECTS.size()))
                .forEach(write -> present.put(write.getKey(), write.getValue()));
        boolean staysDown = !isSettling && !history.isEmpty() && random.nextInt(4) == 0;
        return !plan.writes().isEmpty() && !staysDown;
    }

    private CertificatePlan.Request request() {
        CertificatePlan.Request request = CertificatePlanTest.request("" + rotation, own.map(any -> "company"), own);
        request.names().keySet().retainAll(OBJECTS);
        return request;
    }

    private void checkThatPodsAcceptEachOther() throws Exception {
        List<Content> pods = mounted.stream().flatMap(List::stream).distinct().toList();
        for (Content pod : pods) {
            for (Content peer : pods) {
                X509Certificate shown =
                        certificates(peer, CertificatePlan.CERTIFICATE).get(0);
                boolean accepts = false;
                for (X509Certificate authority : certificates(pod, CertificatePlan.TRUSTED)) {
                    accepts |= isValid(authority, now) && isValid(shown, now) && validates(authority, shown);
                }
                assertThat(accepts)
                        .as("pods accept each other at %s, after %s", now, history)
                        .isTrue();
            }
        }
    }

    private boolean validates(X509Certificate authority, X509Certificate shown) throws Exception {
        List<X509Certificate> pair = List.of(authority, shown);
        if (!verdicts.containsKey(pair)) {
            PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(authority, null)));
            parameters.setRevocationEnabled(false);
            parameters.setDate(Date.from(now));
            try {
                CertPathValidator.getInstance("PKIX")
                        .validate(CertificateFactory.getInstance("X.509").generateCertPath(List.of(shown)), parameters);
                verdicts.put(pair, true);
            } catch (CertPathValidatorException e) {
                verdicts.put(pair, false);
            }
        }
        return verdicts.get(pair);
    }

    private List<X509Certificate> certificates(Content content, String entry) {
        return parsed.computeIfAbsent(content.entries().get(entry), PemText::certificates);
    }

    private static boolean isValid(X509Certificate certificate, Instant time) {
        return !time.isBefore(certificate.getNotBefore().toInstant())
                && time.isBefore(certificate.getNotAfter().toInstant());
    }

    private CertificateAuthority renewWithSameKey(CertificateAuthority authority) throws Exception {
        X509Certificate former = authority.certificate();
        X500Principal name = former.getSubjectX500Principal();
        var renewed = new JcaX509v3CertificateBuilder(
                        name,
                        BigInteger.valueOf(history.size()),
                        Date.from(now.minus(Duration.ofDays(1))),
                        Date.from(now.plus(Duration.ofDays(365))),
                        name,
                        former.getPublicKey())
                .copyAndAddExtension(Extension.basicConstraints, true, former)
                .copyAndAddExtension(Extension.subjectKeyIdentifier, false, former)
                .build(new JcaContentSignerBuilder("SHA256withECDSA")
                        .build(authority.key().orElseThrow()));
        return new CertificateAuthority(new JcaX509CertificateConverter().getCertificate(renewed), authority.key());
    }
}
