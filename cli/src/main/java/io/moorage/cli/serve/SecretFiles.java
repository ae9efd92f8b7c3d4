package io.moorage.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.net.InetAddresses;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.kubelet.SecretVolumes;
import io.moorage.cli.rest.AccessKey;
import io.moorage.crds.ImportedKeys;
import io.moorage.localkubernetes.controllers.ControllerClient;
import io.moorage.localkubernetes.controllers.PodRunner;
import io.moorage.protocol.config.UserText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for the kubelet: keeps the Secrets of the API server in files, and the key of the user admin in the files of commands. The
 * control loop calls it after each change of a resource. Thread-safe.
 */
final class SecretFiles implements PodRunner {
    static final String ENCRYPTION_KEYS = LocalCluster.NAME + "-s3-encryption";

    private static final String API_SECRETS = LocalCluster.NAME + "-api-tls";

    private final ControllerClient api;
    private final LocalCluster cluster;
    private final SecretVolumes volumes;
    private volatile Runnable onNewKeys = () -> {};
    private volatile @Nullable AccessKey adminKey;
    private String writtenCa = "";

    SecretFiles(ControllerClient api, LocalCluster cluster) {
        this.api = api;
        this.cluster = cluster;
        this.volumes = new SecretVolumes(api, cluster.directory().resolve("config"));
    }

    /** Has the certificate, the keys of sessions, and the default key of SSE-S3. */
    static Path apiDirectory(Path cluster) {
        return cluster.resolve("config/api");
    }

    static Path encryptionDirectory(Path cluster) {
        return cluster.resolve("config/s3-encryption");
    }

    static String entry(JsonNode secret, String name) {
        return UserText.decodeLeniently(
                Base64.getMimeDecoder().decode(secret.path("data").path(name).asText()));
    }

    static AccessKey accessKey(JsonNode secret) {
        return new AccessKey(entry(secret, ImportedKeys.ID), entry(secret, ImportedKeys.SECRET));
    }

    /** @param listener is called now, and whenever the files with the keys of SSE-S3 may have changed */
    synchronized void onNewKeys(Runnable listener) {
        onNewKeys = listener;
        listener.run();
    }

    /** The key in the file of credentials; empty if the operator has not made one. */
    Optional<AccessKey> adminKey() {
        return Optional.ofNullable(adminKey);
    }

    /** Whether the operator has made the secrets of the API server, with a certificate for some host names and IP addresses. */
    boolean hasApiSecrets(List<String> hosts) {
        Optional<ObjectNode> secret = find("secrets", API_SECRETS);
        return secret.isPresent() && (hosts.isEmpty() || isValidFor(entry(secret.get(), "tls.crt"), hosts));
    }

    private static boolean isValidFor(String pem, List<String> hosts) {
        try {
            X509Certificate certificate = (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8)));
            certificate.checkValidity();
            return certificate.getSubjectAlternativeNames().stream()
                    .map(name -> canonical(String.valueOf(name.get(1))))
                    .toList()
                    .containsAll(hosts.stream().map(SecretFiles::canonical).toList());
        } catch (CertificateException e) {
            return false;
        }
    }

    private static String canonical(String host) {
        return InetAddresses.isInetAddress(host) ? InetAddresses.toAddrString(InetAddresses.forString(host)) : host;
    }

    @Override
    public synchronized void reconcile() {
        try {
            boolean hasChanged = write(API_SECRETS, apiDirectory(cluster.directory()));
            if (write(ENCRYPTION_KEYS, encryptionDirectory(cluster.directory())) || hasChanged) {
                onNewKeys.run();
            }
            writeCredentials();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The files of a deleted Secret stay: objects may still need its keys. */
    private boolean write(String name, Path directory) throws IOException {
        Optional<ObjectNode> secret = find("secrets", name);
        return secret.isPresent() && volumes.write(directory, secret.get());
    }

    private void writeCredentials() throws IOException {
        Optional<AccessKey> key = find("storageusers", DeclaredResources.ADMIN)
                .flatMap(user ->
                        find("secrets", user.at("/status/secretRef/name").asText()))
                .map(SecretFiles::accessKey);
        String ca = find("configmaps", LocalCluster.NAME + "-ca")
                .map(map -> map.at("/data/ca.crt").asText())
                .orElse("");
        if (key.isPresent() && !(key.get().equals(adminKey) && ca.equals(writtenCa))) {
            cluster.writeCredentials(key.get(), ca);
            writtenCa = ca;
        }
        adminKey = key.orElse(null);
    }

    private Optional<ObjectNode> find(String plural, String name) {
        return api.find(plural, DeclaredResources.NAMESPACE, name);
    }

    @Override
    public Duration interval() {
        return Duration.ofMinutes(1);
    }

    @Override
    public void close() {}
}
