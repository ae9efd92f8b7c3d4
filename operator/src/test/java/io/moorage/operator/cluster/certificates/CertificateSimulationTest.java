package io.moorage.operator.cluster.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.operator.cluster.certificates.AuthorityState.Step;
import io.moorage.operator.cluster.certificates.CertificatePlan.Content;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

/**
 * Twelve years of a cluster. Pods get changed Secrets up to two minutes late, the operator stops between writes, Secrets
 * are deleted and damaged, and the CA changes for all possible reasons. At any time every pod accepts every other one.
 */
class CertificateSimulationTest {
    private static final int MAX_DELAY_SECONDS = 120;
    /** Without writes, after which the simulation skips days. */
    private static final int CALM_ROUNDS = 8;

    private static final Duration YEARS = Duration.ofDays(12 * 365);

    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private final Map<TlsObject, Content> present = new EnumMap<>(TlsObject.class);
    private final List<Pod> pods = new ArrayList<>();
    /** Results of {@link #end}, which takes long. */
    private final Map<String, Instant> ends = new HashMap<>();

    private Random random;

    /** What a pod has mounted, and what its kubelet is about to mount. */
    private final class Pod {
        private final TlsObject object;
        private Content mounted;
        private Content next;
        private Instant due;

        Pod(TlsObject object) {
            this.object = object;
            this.mounted = present.get(object);
            this.next = mounted;
        }

        /** A deleted Secret stays mounted. Unusable files leave the previous ones in force. */
        void sync() {
            Content latest = present.get(object);
            if (latest != null && !latest.equals(next) && isUsable(latest)) {
                next = latest;
                due = now.plusSeconds(random.nextInt(MAX_DELAY_SECONDS));
            }
            if (next != mounted && !now.isBefore(due)) {
                mounted = next;
            }
        }

        boolean accepts(Pod peer) {
            return now.isBefore(ends.computeIfAbsent(
                    mounted.entries().get("ca.crt") + peer.mounted.entries().get("tls.crt"),
                    both -> end(mounted, peer.mounted)));
        }
    }

    /** Until when a pod accepts a peer; the epoch if it never does. */
    private static Instant end(Content mounted, Content peer) {
        X509Certificate certificate = certificates(peer, "tls.crt").get(0);
        return certificates(mounted, "ca.crt").stream()
                .filter(authority -> new CertificateAuthority(authority, Optional.empty()).hasIssued(certificate))
                .flatMap(authority -> Stream.of(authority, certificate))
                .map(one -> one.getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .orElse(Instant.EPOCH);
    }

    private static List<X509Certificate> certificates(Content content, String entry) {
        return PemText.certificates(content.entries().get(entry));
    }

    private static boolean isUsable(Content content) {
        List<X509Certificate> certificates = certificates(content, "tls.crt");
        return !certificates.isEmpty()
                && !certificates(content, "ca.crt").isEmpty()
                && PemText.key(content.entries().get("tls.key"), certificates.get(0))
                        .isPresent();
    }

    @Property(seed = "1")
    void podsAcceptEachOtherAtAnyTime(@ForAll @LongRange(min = 1, max = 3) long seed) {
        new CertificateSimulationTest().simulate(seed);
    }

    private void simulate(long seed) {
        random = new Random(seed);
        CertificatePlan.Request request = CertificatePlanTest.request("", Optional.empty(), Optional.empty());
        present.putAll(CertificatePlan.decide(request, present, now).writes());
        for (int i = 0; i < 2; i++) {
            pods.add(new Pod(TlsObject.NODES));
            pods.add(new Pod(TlsObject.API_SERVERS));
        }
        pods.add(new Pod(TlsObject.MOVER));
        Instant end = now.plus(YEARS);
        int rotations = 0;
        Step last = Step.SETTLED;
        int calm = 0;
        while (now.isBefore(end)) {
            CertificatePlan plan = CertificatePlan.decide(request, present, now);
            // The operator may be killed before any of the writes.
            int survives = random.nextInt(4) == 0 ? random.nextInt(plan.writes().size() + 1) : Integer.MAX_VALUE;
            for (Map.Entry<TlsObject, Content> write : plan.writes().entrySet()) {
                if (survives-- > 0) {
                    present.put(write.getKey(), write.getValue());
                }
            }
            Step step = plan.state().orElseThrow().step();
            rotations += step == Step.SETTLED && last != Step.SETTLED ? 1 : 0;
            last = step;
            calm = plan.writes().isEmpty() && step == Step.SETTLED ? calm + 1 : 0;
            // Faults come one at a time, but also while the CA changes.
            if (calm > CALM_ROUNDS || step != Step.SETTLED && isRepaired()) {
                switch (random.nextInt(60)) {
                    case 0 -> damage();
                    case 1 -> request = CertificatePlanTest.request("" + now, Optional.empty(), Optional.empty());
                    case 2 ->
                        request = CertificatePlanTest.request(
                                "",
                                Optional.of("own"),
                                Optional.of(CertificateAuthority.create(new X500Principal("CN=company"), now)));
                    default -> {}
                }
            }
            now = now.plusSeconds(calm > CALM_ROUNDS ? random.nextInt(10 * 86_400) : 5 + random.nextInt(40));
            for (Pod pod : pods) {
                pod.sync();
            }
            for (Pod pod : pods) {
                assertThat(pods).as("at %s in step %s", now, step).allMatch(pod::accepts);
            }
        }
        assertThat(rotations).isGreaterThan(5);
    }

    private boolean isRepaired() {
        return present.size() == TlsObject.values().length
                && present.entrySet().stream()
                        .filter(object -> object.getKey().role().isPresent())
                        .allMatch(object -> isUsable(object.getValue()));
    }

    private void damage() {
        TlsObject object = TlsObject.values()[random.nextInt(TlsObject.values().length)];
        Content before = present.remove(object);
        if (random.nextBoolean()) {
            Map<String, String> entries = new TreeMap<>(before.entries());
            String entry = List.copyOf(entries.keySet()).get(random.nextInt(entries.size()));
            entries.put(entry, "damaged");
            present.put(object, new Content(entries, before.changed()));
        }
    }
}
