package io.moorage.operator.keys;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.ByteString;
import io.fabric8.kubernetes.api.model.authentication.TokenRequestBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.moorage.client.form.ClusterKeys;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.VolumeSpec.Encryption;
import io.moorage.operator.common.Names;
import io.moorage.operator.keys.WrappingKey.Cause;
import io.moorage.operator.keys.WrappingKey.UnusableKeyException;
import io.moorage.operator.keys.WrappingKey.Unwrapped;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.config.OldKeys;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the wrapping keys that the Volumes of one namespace name. Reads Secrets anew for each use. Thread-safe. */
public final class KeySources {
    private static final byte[] CONTEXT = "data key".getBytes(StandardCharsets.US_ASCII);

    /** The least that Kubernetes allows. */
    private static final long TOKEN_SECONDS = 600;

    private final KubernetesClient kubernetes;
    private final String namespace;
    private final List<String> vaultAddresses;

    /** By source. They keep their connections and tokens. */
    private final Cache<String, WrappingKey> opened =
            Caffeine.newBuilder().maximumSize(8).build();

    KeySources(KubernetesClient kubernetes, String namespace, List<String> vaultAddresses) {
        this.vaultAddresses = vaultAddresses;
        this.kubernetes = kubernetes;
        this.namespace = namespace;
    }

    /** Returns where the wrapping key is, as a key ring stores it. */
    public static String sourceOf(Encryption spec) {
        return Serialization.asJson(new Encryption(spec.keySecretRef(), spec.vault(), null));
    }

    /**
     * Returns the lines of the Secrets with the cluster's keys for SSE-S3, which backups, restores, replication and rewrites of such objects
     * need. The user's keys come first, and hide a default key of the same name.
     *
     * @throws IOException if one cannot be read, or is malformed
     */
    public static List<String> clusterKeys(KubernetesClient kubernetes, StorageCluster cluster) throws IOException {
        List<String> own = keyLines(kubernetes, cluster, Names.s3EncryptionKeys(cluster));
        if (!own.isEmpty()
                && ClusterKeys.parse(own, "").find(ClusterKeys.DEFAULT_NAME).isPresent()) {
            return own;
        }
        return Stream.concat(own.stream(), keyLines(kubernetes, cluster, Names.s3DefaultKey(cluster)).stream())
                .toList();
    }

    private static List<String> keyLines(KubernetesClient kubernetes, StorageCluster cluster, String name)
            throws IOException {
        try {
            Optional<List<String>> lines = new KeySources(
                            kubernetes, cluster.getMetadata().getNamespace(), List.of())
                    .read(new Reference(name))
                    .filter(data -> !data.isEmpty())
                    .map(data -> UserText.value(decode(data, "keys")).lines().toList());
            lines.ifPresent(each -> ClusterKeys.parse(each, "Secret " + name));
            return lines.orElse(List.of());
        } catch (UnusableKeyException | IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    WrappingKey open(String source) {
        return opened.get(source, json -> {
            Encryption spec = Serialization.unmarshal(json, Encryption.class);
            return spec.vault() == null ? new MasterKey(spec.keySecretRef()) : new VaultKey(spec.vault(), this);
        });
    }

    /** Whether an administrator trusts this server with tokens and data keys. */
    boolean isTrusted(String vaultAddress) {
        return vaultAddresses.contains(vaultAddress);
    }

    /** Returns an entry of a Secret with credentials. Their absence says nothing about the key. */
    String credential(Reference secret, String entry) throws UnusableKeyException {
        return read(secret)
                .map(data -> UserText.value(decode(data, entry)))
                .filter(text -> !text.isEmpty())
                .orElseThrow(() -> new UnusableKeyException(
                        Cause.UNKNOWN,
                        "there is no Secret " + secret.name() + " with an entry " + entry + "; create it"));
    }

    String serviceAccountToken(Reference account, String audience) throws UnusableKeyException {
        try {
            return kubernetes
                    .serviceAccounts()
                    .inNamespace(namespace)
                    .withName(account.name())
                    .tokenRequest(new TokenRequestBuilder()
                            .withNewSpec()
                            .withAudiences(audience)
                            .withExpirationSeconds(TOKEN_SECONDS)
                            .endSpec()
                            .build())
                    .getStatus()
                    .getToken();
        } catch (KubernetesClientException e) {
            throw new UnusableKeyException(
                    Cause.UNKNOWN,
                    "Kubernetes issues no token for ServiceAccount " + account.name() + " (status " + e.getCode()
                            + "); check that it exists, and that the operator may create serviceaccounts/token for it");
        }
    }

    private Optional<Map<String, String>> read(Reference secret) throws UnusableKeyException {
        try {
            return Optional.ofNullable(kubernetes
                            .secrets()
                            .inNamespace(namespace)
                            .withName(secret.name())
                            .get())
                    .map(found -> Objects.requireNonNullElse(found.getData(), Map.of()));
        } catch (KubernetesClientException e) {
            throw new UnusableKeyException(Cause.UNKNOWN, "cannot read Secret " + secret.name() + ": " + Reasons.of(e));
        }
    }

    private static byte[] decode(Map<String, String> data, String entry) {
        return Base64.getMimeDecoder().decode(data.getOrDefault(entry, ""));
    }

    /** Returns a saved key without what an editor or a shell added to it. Any 32 bytes are a key as they are. */
    static ByteString masterKey(byte[] saved) {
        ByteString bytes = ByteString.copyFrom(saved);
        if (saved.length <= DataKey.BYTES) {
            return bytes;
        }
        byte[] marked = OldKeys.withByteOrderMark(saved);
        ByteString text = ByteString.copyFromUtf8(UserText.value(marked));
        if (UserText.isText(marked) && text.size() == DataKey.BYTES) {
            return text;
        }
        return bytes.substring(DataKey.BYTES).toStringUtf8().isBlank() ? bytes.substring(0, DataKey.BYTES) : bytes;
    }

    /** The entry masterKey of a Secret. */
    private final class MasterKey implements WrappingKey {
        private final Reference secret;

        MasterKey(Reference secret) {
            this.secret = secret;
        }

        @Override
        public ByteString wrap(DataKey key) throws UnusableKeyException {
            DataKey master = versions().get(0);
            return idOf(master)
                    .concat(ByteString.copyFrom(master.seal(key.secret().toByteArray(), CONTEXT)));
        }

        @Override
        public Unwrapped unwrap(ByteString wrapped) throws UnusableKeyException {
            List<DataKey> versions = versions();
            DataKey master = versions.stream()
                    .filter(version -> wrapped.startsWith(idOf(version)))
                    .findFirst()
                    .orElseThrow(
                            () -> new UnusableKeyException(
                                    Cause.OTHER_KEY,
                                    "masterKey of Secret " + secret.name()
                                            + " is not the key of this volume; put the former value into its entry previousMasterKey"));
            try {
                byte[] plain = master.open(wrapped.substring(Long.BYTES).toByteArray(), CONTEXT);
                return new Unwrapped(new DataKey(ByteString.copyFrom(plain)), master == versions.get(0));
            } catch (GeneralSecurityException e) {
                throw new UnusableKeyException(
                        Cause.UNKNOWN, "the data key that Secret " + secret.name() + " has wrapped is damaged");
            }
        }

        private static ByteString idOf(DataKey master) {
            return ByteString.copyFrom(
                    ByteBuffer.allocate(Long.BYTES).putLong(master.id()).array());
        }

        /** Returns the present key, then the previous one if there is one. */
        private List<DataKey> versions() throws UnusableKeyException {
            Map<String, String> data = read(secret)
                    .orElseThrow(
                            () -> new UnusableKeyException(
                                    Cause.GONE,
                                    "Secret " + secret.name()
                                            + " does not exist; create it, with the volume's key of 32 bytes in the entry masterKey"));
            ByteString present = masterKey(decode(data, "masterKey"));
            if (present.size() != DataKey.BYTES) {
                // Not GONE: after a botched rotation, the memory of the nodes may have the only usable copy of the data
                // key.
                throw new UnusableKeyException(
                        Cause.UNKNOWN,
                        "masterKey of Secret " + secret.name() + " has " + present.size() + " bytes; it must have 32");
            }
            return Stream.of(present, masterKey(decode(data, "previousMasterKey")))
                    .filter(bytes -> bytes.size() == DataKey.BYTES)
                    .map(DataKey::new)
                    .toList();
        }
    }
}
