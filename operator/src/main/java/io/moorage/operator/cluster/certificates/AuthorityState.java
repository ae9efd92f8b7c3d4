package io.moorage.operator.cluster.certificates;

import io.moorage.operator.cluster.certificates.CertificatePlan.Content;
import io.moorage.operator.cluster.certificates.CertificatePlan.Request;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The CAs of a cluster, as the Secret of the CA holds them. {@link CertificatePlan} describes how they change. Immutable.
 *
 * @param issuer of the certificates. Its key is empty if it was lost; then there is a next one
 * @param next trusted, and about to become the issuer
 * @param retired trusted, and about to be dropped
 * @param rotation value of the annotation moorage.io/rotate-ca when the latest CA was added
 */
record AuthorityState(
        CertificateAuthority issuer,
        Optional<CertificateAuthority> next,
        List<X509Certificate> retired,
        String rotation) {
    private static final String NEXT_CERTIFICATE = "next.crt";
    private static final String NEXT_KEY = "next.key";
    private static final String ROTATION = "rotation";

    /** Step of a change of the CA. */
    enum Step {
        SETTLED,
        /** All pods learn to trust the new CA beside the old one. */
        TRUSTING_NEW,
        /** Certificates are issued by the new CA, and the old one is still trusted. */
        TRUSTING_BOTH
    }

    Step step() {
        return next.isPresent() ? Step.TRUSTING_NEW : retired.isEmpty() ? Step.SETTLED : Step.TRUSTING_BOTH;
    }

    /** The CA that issues certificates now. If the issuer's key was lost, that is the next CA, although not all pods trust it yet. */
    CertificateAuthority issuing() {
        return issuer.key().isPresent() ? issuer : next.orElseThrow();
    }

    /** Whether a certificate may stay in use. If the issuer's key is lost, the certificates of every trusted CA stay. */
    boolean isCurrent(X509Certificate certificate) {
        return issuer.hasIssued(certificate)
                || issuer.key().isEmpty()
                        && trustedCertificates().stream()
                                .anyMatch(
                                        one -> new CertificateAuthority(one, Optional.empty()).hasIssued(certificate));
    }

    private Set<X509Certificate> trustedCertificates() {
        Set<X509Certificate> trusted = new LinkedHashSet<>();
        trusted.add(issuer.certificate());
        next.ifPresent(authority -> trusted.add(authority.certificate()));
        trusted.addAll(retired);
        return trusted;
    }

    /** All trusted CAs, in PEM format. */
    String trusted() {
        return PemText.of(trustedCertificates());
    }

    Map<String, String> entries() {
        Map<String, String> entries = new TreeMap<>(Map.of(
                CertificatePlan.CERTIFICATE,
                PemText.of(List.of(issuer.certificate())),
                CertificatePlan.TRUSTED,
                trusted(),
                ROTATION,
                rotation));
        issuer.key().ifPresent(key -> entries.put(CertificatePlan.KEY, PemText.of(key)));
        next.ifPresent(authority -> {
            entries.put(NEXT_CERTIFICATE, PemText.of(List.of(authority.certificate())));
            entries.put(NEXT_KEY, PemText.of(authority.key().orElseThrow()));
        });
        return entries;
    }

    /**
     * Reads the state, or creates the first one.
     *
     * @return empty if the user wants a CA of their own that does not exist yet
     */
    static Optional<AuthorityState> read(Request request, Map<TlsObject, Content> present, Instant now) {
        Optional<AuthorityState> stored =
                Optional.ofNullable(present.get(TlsObject.AUTHORITY)).flatMap(content -> parse(content.entries()));
        Set<X509Certificate> trustedByPods = trustedByPods(present, now);
        if (stored.isPresent()
                && (trustedByPods.isEmpty()
                        || trustedByPods.contains(stored.get().issuer.certificate()))) {
            return stored;
        }
        // The Secret is missing, damaged, or from elsewhere.
        Optional<CertificateAuthority> usable = stored.map(AuthorityState::issuing)
                .or(request::own)
                .or(() -> request.ownAuthority().isPresent()
                        ? Optional.empty()
                        : Optional.of(CertificateAuthority.create(request.authorityName(), now)));
        return usable.map(authority -> {
            List<X509Certificate> others = trustedByPods.stream()
                    .filter(certificate -> !certificate.equals(authority.certificate()))
                    .toList();
            // That the Secrets list a CA does not prove that the pods have loaded it. That it has issued a certificate
            // does.
            boolean isInForce = trustedByPods.contains(authority.certificate())
                    && certificatesOfPods(present).stream().anyMatch(authority::hasIssued);
            if (others.isEmpty() || isInForce) {
                return new AuthorityState(authority, Optional.empty(), others, request.rotation());
            }
            CertificateAuthority lost = new CertificateAuthority(issuerOf(present, others), Optional.empty());
            return new AuthorityState(
                    lost,
                    Optional.of(authority),
                    others.stream()
                            .filter(certificate -> !certificate.equals(lost.certificate()))
                            .toList(),
                    request.rotation());
        });
    }

    static Optional<AuthorityState> parse(Map<String, String> entries) {
        Optional<CertificateAuthority> issuer =
                CertificateAuthority.read(entries.get(CertificatePlan.CERTIFICATE), entries.get(CertificatePlan.KEY));
        Optional<CertificateAuthority> next = CertificateAuthority.read(
                        entries.get(NEXT_CERTIFICATE), entries.get(NEXT_KEY))
                .filter(authority -> authority.key().isPresent());
        return issuer.filter(authority -> authority.key().isPresent() || next.isPresent())
                .map(authority -> new AuthorityState(
                        authority,
                        next,
                        PemText.certificates(entries.get(CertificatePlan.TRUSTED)).stream()
                                .filter(certificate -> !certificate.equals(authority.certificate())
                                        && next.filter(one -> one.certificate().equals(certificate))
                                                .isEmpty())
                                .toList(),
                        entries.getOrDefault(ROTATION, "")));
    }

    private static Stream<Content> ofPods(Map<TlsObject, Content> present) {
        return present.entrySet().stream()
                .filter(object -> object.getKey().role().isPresent())
                .map(Map.Entry::getValue);
    }

    private static Set<X509Certificate> trustedByPods(Map<TlsObject, Content> present, Instant now) {
        return ofPods(present)
                .map(content -> PemText.certificates(content.entries().get(CertificatePlan.TRUSTED)))
                .flatMap(Collection::stream)
                .filter(certificate -> certificate.getNotAfter().toInstant().isAfter(now))
                .collect(LinkedHashSet::new, Set::add, Set::addAll);
    }

    private static List<X509Certificate> certificatesOfPods(Map<TlsObject, Content> present) {
        return ofPods(present)
                .flatMap(content -> PemText.certificates(content.entries().get(CertificatePlan.CERTIFICATE)).stream()
                        .limit(1))
                .toList();
    }

    /** The candidate that issued the certificates of the pods; the first one if none did. */
    private static X509Certificate issuerOf(Map<TlsObject, Content> present, List<X509Certificate> candidates) {
        List<X509Certificate> issued = certificatesOfPods(present);
        return candidates.stream()
                .filter(candidate ->
                        issued.stream().anyMatch(new CertificateAuthority(candidate, Optional.empty())::hasIssued))
                .findFirst()
                .orElse(candidates.get(0));
    }

    /** Returns the next state. Call it only when all pods have loaded the present one. */
    AuthorityState advance(Request request, Instant now) {
        if (next.isPresent()) {
            Optional<CertificateAuthority> newer =
                    request.own().filter(own -> !isSame(own, next.get()) && !isSame(own, issuer));
            return newer.isPresent()
                    ? new AuthorityState(issuer, newer, retired, request.rotation())
                    : new AuthorityState(
                            next.get(),
                            Optional.empty(),
                            Stream.concat(Stream.of(issuer.certificate()), retired.stream())
                                    .toList(),
                            rotation);
        }
        if (!retired.isEmpty()) {
            return new AuthorityState(issuer, Optional.empty(), List.of(), rotation);
        }
        return successor(request, now)
                .map(authority -> new AuthorityState(issuer, Optional.of(authority), List.of(), request.rotation()))
                .orElse(this);
    }

    private Optional<CertificateAuthority> successor(Request request, Instant now) {
        if (request.ownAuthority().isPresent()) {
            return request.own().filter(own -> !isSame(own, issuer));
        }
        boolean isOurs = issuer.certificate().getSubjectX500Principal().equals(request.authorityName());
        boolean isOld = !now.isBefore(
                issuer.certificate().getNotAfter().toInstant().minus(CertificateAuthority.LIFETIME.dividedBy(3)));
        return isOurs && !isOld && rotation.equals(request.rotation())
                ? Optional.empty()
                : Optional.of(CertificateAuthority.create(request.authorityName(), now));
    }

    private static boolean isSame(CertificateAuthority one, CertificateAuthority other) {
        return one.certificate().equals(other.certificate());
    }

    /** Renewal is due after two thirds of the lifetime, or of the configured lifetime if that is shorter. */
    static Instant renewalTime(X509Certificate certificate, Duration wanted) {
        Duration lifetime = CertificateAuthority.lifetime(certificate);
        return certificate
                .getNotBefore()
                .toInstant()
                .plus((lifetime.compareTo(wanted) < 0 ? lifetime : wanted)
                        .multipliedBy(2)
                        .dividedBy(3));
    }
}
