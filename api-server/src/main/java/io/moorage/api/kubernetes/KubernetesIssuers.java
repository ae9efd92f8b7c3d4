package io.moorage.api.kubernetes;

import com.github.benmanes.caffeine.cache.CacheLoader;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.api.security.token.TokenVerifier;
import io.moorage.api.security.token.TokenVerifier.ClientSecret;
import io.moorage.api.security.token.TokenVerifier.OidcIssuer;
import io.moorage.crds.ApiSpec;
import io.moorage.crds.StorageCluster;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.OnDemandPool;
import io.moorage.protocol.tls.CaCertificates;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whose tokens are accepted: those of the Kubernetes cluster for its ServiceAccounts, and those of the OpenID Connect issuers in
 * {@code spec.api.oidc} of the StorageCluster. Thread-safe.
 */
final class KubernetesIssuers {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesIssuers.class);
    private static final Duration CA_MAX_AGE = Duration.ofSeconds(10);
    private static final String CA_ENTRY = "ca.crt";
    private static final Duration SECRET_MAX_AGE = Duration.ofSeconds(5);
    private static final String SECRET_ENTRY = "clientSecret";

    private final KubernetesConnection kubernetes;
    private final Supplier<Optional<StorageCluster>> cluster;
    /** PEM certificates by name of their ConfigMap; empty if there are none. */
    private final LoadingCache<String, Optional<String>> certificates = Caffeine.newBuilder()
            .refreshAfterWrite(CA_MAX_AGE)
            // A refresh calls Kubernetes, whose client needs the common pool for its answers.
            .executor(new OnDemandPool("issuer-ca-refresh", 2, 200))
            .maximumSize(100)
            .build(new CacheLoader<>() {
                @Override
                public Optional<String> load(String configMap) {
                    return readCertificates(configMap, Optional.empty());
                }

                @Override
                public Optional<String> reload(String configMap, Optional<String> last) {
                    return readCertificates(configMap, last);
                }
            });

    /** Client secrets by name of their Secret. */
    private final LoadingCache<String, ClientSecret> clientSecrets = Caffeine.newBuilder()
            .expireAfterWrite(SECRET_MAX_AGE)
            .maximumSize(100)
            .build(this::readClientSecret);

    /** @param cluster as last watched */
    KubernetesIssuers(KubernetesConnection kubernetes, Supplier<Optional<StorageCluster>> cluster) {
        this.kubernetes = kubernetes;
        this.cluster = cluster;
    }

    TokenVerifier verifier() {
        return new TokenVerifier(this::openIdConnect, this::get, clientSecrets::get);
    }

    /** Gets a path of the Kubernetes API. Every ServiceAccount may read the keys and their discovery document. */
    private String get(String path) throws IOException {
        try {
            String document = kubernetes.client().raw(path);
            if (document == null) {
                throw new IOException("this Kubernetes does not publish " + path
                        + "; it must have the feature ServiceAccountIssuerDiscovery (version 1.21 or newer)");
            }
            return document;
        } catch (KubernetesClientException e) {
            throw new IOException(KubernetesErrors.text(e), e);
        }
    }

    private List<OidcIssuer> openIdConnect() {
        List<OidcIssuer> issuers = new ArrayList<>();
        for (ApiSpec.OidcIssuer issuer :
                cluster.get().map(found -> found.getSpec().api().oidc()).orElse(List.of())) {
            Optional<String> ca =
                    issuer.caConfigMap() == null ? Optional.of("") : certificates.get(issuer.caConfigMap());
            issuers.add(new OidcIssuer(
                    issuer.issuer(),
                    issuer.audience(),
                    issuer.usernameClaim(),
                    issuer.groupsClaim(),
                    issuer.prefix(),
                    ca.orElse(""),
                    issuer.clientSecretRef() == null
                            ? ""
                            : issuer.clientSecretRef().name(),
                    issuer.signOutUrl() == null ? "" : issuer.signOutUrl(),
                    ca.isPresent()
                            ? ""
                            : "issuer '" + issuer.issuer() + "': it is not trusted, because its caConfigMap '"
                                    + issuer.caConfigMap() + "' is missing or unreadable, or has no PEM certificate in "
                                    + CA_ENTRY
                                    + "; create that ConfigMap, or correct its name in spec.api.oidc"));
        }
        return issuers;
    }

    private ClientSecret readClientSecret(String name) {
        String what = "Secret '" + name + "' of spec.api.oidc[].clientSecretRef ";
        try {
            Secret found = kubernetes.resource(Secret.class, name).get();
            Map<String, String> data = found == null || found.getData() == null ? Map.of() : found.getData();
            String value = UserText.value(Base64.getDecoder().decode(data.getOrDefault(SECRET_ENTRY, "")));
            return new ClientSecret(
                    value, value.isEmpty() ? what + "is missing, or has no entry " + SECRET_ENTRY + "; create it" : "");
        } catch (KubernetesClientException e) {
            LOG.warn("{}cannot be read: {}", what, KubernetesErrors.text(e));
            return new ClientSecret("", what + "cannot be read; see the log of this server");
        }
    }

    /** @param last used for as long as Kubernetes is unavailable */
    private Optional<String> readCertificates(String configMap, Optional<String> last) {
        try {
            ConfigMap found = kubernetes.resource(ConfigMap.class, configMap).get();
            Map<String, String> data = found == null || found.getData() == null ? Map.of() : found.getData();
            if (!data.getOrDefault(CA_ENTRY, "").isBlank()) {
                CaCertificates.trustManagers(data.get(CA_ENTRY));
                return Optional.of(data.get(CA_ENTRY));
            }
            LOG.warn("ConfigMap '{}' of an issuer in spec.api.oidc has no entry {}", configMap, CA_ENTRY);
            return Optional.empty();
        } catch (GeneralSecurityException e) {
            LOG.warn(
                    "ConfigMap '{}' of an issuer in spec.api.oidc has no valid certificate: {}",
                    configMap,
                    Reasons.of(e));
            return Optional.empty();
        } catch (KubernetesClientException e) {
            LOG.warn(
                    "cannot read ConfigMap '{}' of an issuer in spec.api.oidc: {}",
                    configMap,
                    KubernetesErrors.text(e));
            return last;
        }
    }
}
