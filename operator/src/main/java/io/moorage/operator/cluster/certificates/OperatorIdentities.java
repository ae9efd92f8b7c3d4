package io.moorage.operator.cluster.certificates;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.cluster.certificates.CertificateAuthority.Issued;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.ClusterMemories.Part;
import io.moorage.operator.common.Names;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.x509.GeneralName;

/**
 * The certificates by which the operator calls storage nodes, one for each cluster. The CA issues them in memory; they are
 * never stored. Thread-safe.
 */
final class OperatorIdentities {
    private static final Duration LIFETIME = Duration.ofHours(24);
    private static final Duration RENEW_AFTER = LIFETIME.multipliedBy(2).dividedBy(3);

    private final InstantSource clock;
    private final Part<MemoryIdentity> identities;

    OperatorIdentities(ClusterMemories memories, InstantSource clock) {
        this.identities = memories.newPart(dropped -> dropped.identity.close());
        this.clock = clock;
    }

    /** The PEM texts of a certificate, its key and the trusted CAs, by their file names. */
    record MemoryCertificate(Map<String, String> files, CertificateAuthority issuer, Instant renewal) {
        static MemoryCertificate issue(StorageCluster cluster, AuthorityState state, Instant now) {
            String uri = PeerRole.OPERATOR.uri(
                    cluster.getMetadata().getName(), cluster.getMetadata().getNamespace());
            Issued issued = state.issuing()
                    .issue(
                            "operator",
                            List.of(new GeneralName(GeneralName.uniformResourceIdentifier, uri)),
                            LIFETIME,
                            now);
            return new MemoryCertificate(
                    Map.of(
                            CertificatePlan.CERTIFICATE,
                            issued.certificate(),
                            CertificatePlan.KEY,
                            issued.key(),
                            CertificatePlan.TRUSTED,
                            state.trusted()),
                    state.issuing(),
                    now.plus(RENEW_AFTER));
        }

        boolean isCurrent(AuthorityState state, Instant now) {
            return issuer.equals(state.issuing())
                    && files.get(CertificatePlan.TRUSTED).equals(state.trusted())
                    && now.isBefore(renewal)
                    // A certificate from while the clock was ahead is not valid yet.
                    && !now.isBefore(renewal.minus(RENEW_AFTER).minus(CertificateAuthority.CLOCK_SKEW));
        }

        /** Does not reveal the key. */
        @Override
        public String toString() {
            return "certificate until " + renewal;
        }
    }

    /** The certificate for one cluster, which is replaced in place. */
    private static final class MemoryIdentity {
        private volatile MemoryCertificate own;
        private final TlsIdentity identity;

        MemoryIdentity(StorageCluster cluster, AuthorityState state, Instant now) {
            own = MemoryCertificate.issue(cluster, state, now);
            try {
                identity = TlsIdentity.open(
                        "the operator's certificate for "
                                + cluster.getMetadata().getName(),
                        name -> own.files().get(name).getBytes(StandardCharsets.UTF_8));
            } catch (ConfigException e) {
                throw new IllegalStateException("a certificate that was just issued cannot be used", e);
            }
        }

        void update(StorageCluster cluster, AuthorityState current, Instant now) {
            if (!own.isCurrent(current, now)) {
                own = MemoryCertificate.issue(cluster, current, now);
            }
        }
    }

    /** Issues a new certificate if the CAs have changed or renewal is due. */
    void update(StorageCluster cluster, AuthorityState state, Instant now) {
        identities.get(cluster, () -> new MemoryIdentity(cluster, state, now)).update(cluster, state, now);
    }

    /**
     * The operator's certificate for a cluster.
     *
     * @throws IllegalStateException the cluster has no CA yet; try again soon
     */
    TlsIdentity get(StorageCluster cluster, KubernetesClient kubernetes) {
        return identities.get(
                        cluster, () -> new MemoryIdentity(cluster, readState(cluster, kubernetes), clock.instant()))
                .identity;
    }

    private static AuthorityState readState(StorageCluster cluster, KubernetesClient kubernetes) {
        String name = Names.authority(cluster);
        Secret secret = kubernetes
                .secrets()
                .inNamespace(cluster.getMetadata().getNamespace())
                .withName(name)
                .get();
        if (secret == null) {
            throw new IllegalStateException("Secret " + name + " with the CA of the cluster does not exist yet");
        }
        return AuthorityState.parse(ClusterCertificates.decode(secret))
                .orElseThrow(() ->
                        new IllegalStateException("Secret " + name + " holds no usable CA; it is being repaired"));
    }
}
