package io.moorage.operator.identity;

import com.google.common.base.Strings;
import com.google.protobuf.ByteString;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.crds.CommonTypes.AddressingStyle;
import io.moorage.crds.CommonTypes.BackupRepository;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Import.ImportSource;
import io.moorage.crds.SiteTypes.Site;
import io.moorage.crds.SiteTypes.SiteType;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.TierTypes.ColdStore;
import io.moorage.objectstore.IdentityGrants;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.RepositoryLocation;
import io.moorage.protocol.v1.StoreLocation;
import java.io.IOException;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Describes the stores that resources name for a mover, with what is in their Secrets. Thread-safe. */
@NullMarked
public final class StoreCredentials {
    private final KubernetesClient kubernetes;
    private final boolean allowsDirectories;
    private final IdentityLender lender;

    /** A store may be a directory only outside of Kubernetes. In a pod it would be lost with the container. */
    public StoreCredentials(KubernetesClient kubernetes, boolean allowsDirectories, IdentityGrants grants) {
        this.kubernetes = kubernetes;
        this.allowsDirectories = allowsDirectories;
        this.lender = new IdentityLender(grants);
    }

    /** Fails if a Secret or an entry of it is missing, as do the other methods. */
    public RepositoryLocation repository(StorageCluster cluster, BackupRepository spec) throws IOException {
        checkAllowed("spec.repository.url", spec.url());
        StoreLocation store = location(
                cluster,
                spec.url(),
                spec.endpoint(),
                spec.region(),
                spec.credentialsSecretRef(),
                spec.addressingStyle());
        byte[] password =
                Base64.getDecoder().decode(secret(cluster, spec.keySecretRef()).getOrDefault("key", ""));
        if (password.length == 0
                || (UserText.isText(password) && UserText.value(password).isEmpty())) {
            throw new IOException("Secret " + spec.keySecretRef().name() + " has no entry 'key'; add it");
        }
        return RepositoryLocation.newBuilder()
                .setStore(lender.lend(cluster, store))
                .setPassword(ByteString.copyFrom(password))
                .build();
    }

    /** Returns a site, or the bucket of this name if the site has the type S3. */
    public StoreLocation site(StorageCluster cluster, Site site, String name) throws IOException {
        if (site.type() != SiteType.S3) {
            return location(cluster, "", site.endpoint(), null, site.credentialsSecretRef(), null);
        }
        return lender.lend(
                cluster,
                location(
                        cluster,
                        "s3://" + name,
                        site.endpoint(),
                        site.region(),
                        site.credentialsSecretRef(),
                        site.addressingStyle()));
    }

    /** Returns the source of an import, which always has a key of its own. */
    public StoreLocation source(StorageCluster cluster, ImportSource source) throws IOException {
        return location(cluster, "", source.endpoint(), null, source.credentialsSecretRef(), null);
    }

    public StoreLocation coldStore(StorageCluster cluster, ColdStore store) throws IOException {
        checkAllowed("spec.coldStores[].url", store.url());
        return lender.lend(
                cluster,
                location(
                        cluster,
                        store.url(),
                        store.endpoint(),
                        store.region(),
                        store.credentialsSecretRef(),
                        store.addressingStyle()));
    }

    private void checkAllowed(String field, String url) throws IOException {
        if (url.startsWith("file:") && !allowsDirectories) {
            throw new IOException(
                    field + " is " + url + "; directories are only for clusters of `moorage up`: use an object store");
        }
    }

    /** Takes only the entries that are credentials, because the Secret may have others. */
    private StoreLocation location(
            StorageCluster cluster,
            String url,
            @Nullable String endpoint,
            @Nullable String region,
            @Nullable Reference secret,
            @Nullable AddressingStyle style)
            throws IOException {
        StoreLocation.Builder location = StoreLocation.newBuilder()
                .setUrl(url)
                .setEndpoint(Strings.nullToEmpty(endpoint))
                .setRegion(Strings.nullToEmpty(region))
                .setAddressing(style == null ? "" : style.name());
        TargetLocation.credentialsOf(secret == null ? Map.of() : secret(cluster, secret))
                .forEach((credential, value) ->
                        location.putCredentials(credential.entry(), ByteString.copyFromUtf8(value)));
        return location.build();
    }

    private Map<String, String> secret(StorageCluster cluster, Reference reference) throws IOException {
        Secret secret;
        try {
            secret = kubernetes
                    .secrets()
                    .inNamespace(cluster.getMetadata().getNamespace())
                    .withName(reference.name())
                    .get();
        } catch (KubernetesClientException e) {
            throw new IOException("cannot read Secret " + reference.name() + ": " + Reasons.of(e), e);
        }
        if (secret == null) {
            throw new IOException("Secret " + reference.name() + " does not exist; create it");
        }
        return Objects.requireNonNullElse(secret.getData(), Map.of());
    }
}
