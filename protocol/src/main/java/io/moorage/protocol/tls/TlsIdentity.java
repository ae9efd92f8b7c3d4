package io.moorage.protocol.tls;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.AdvancedTlsX509TrustManager.Verification;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.tasks.RecurringTask;
import io.moorage.protocol.tasks.TaskRunner;
import io.moorage.protocol.tasks.TimeScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate of this process, and the certificate authorities (CAs) that it trusts. They come from a directory with
 * the entries of a kubernetes.io/tls Secret:
 *
 * <ul>
 *   <li>{@code tls.crt}: the certificate, followed by intermediate ones, in PEM format
 *   <li>{@code tls.key}: its private key, in any form that {@link KeyFiles} reads
 *   <li>{@code ca.crt}: one or more trusted CAs. Only needed to check certificates of others
 * </ul>
 *
 * <p>This class reloads the files every 5 s. New connections use the reloaded certificates; open connections keep
 * theirs. Files that cannot be used, such as a new certificate whose key is not written yet, leave the previous
 * state in force. Thread-safe.
 *
 * <p>The key and trust managers are grpc-java's, but this class reloads the files itself: grpc-java accepts a certificate and a key that do
 * not belong together, and polls once a minute at most.
 */
public final class TlsIdentity implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TlsIdentity.class);
    private static final Duration POLL_PAUSE = TimeScale.pause(Duration.ofSeconds(5));
    private static final Map<String, String> MINIO_NAMES = Map.of("tls.crt", "public.crt", "tls.key", "private.key");

    /** The version of TLS between the parts of a storage cluster. */
    public static final String PEER_PROTOCOL = "TLSv1.3";
    /**
     * Session timeout of servers for {@linkplain #peers other parts}. A resumed session repeats no check of certificates,
     * so clients of a withdrawn CA could reconnect for ever. Java has no switch for resumption, but a TLS 1.3 server sends
     * no tickets if they would live longer than the 7 days that RFC 8446 allows.
     */
    public static final int PEER_SESSION_SECONDS = 7 * 24 * 3600 + 1;

    static {
        // BoringSSL, which gRPC and Ratis use, ignores the timeout above. Netty turns its tickets off by this property.
        System.setProperty("jdk.tls.server.enableSessionTicketExtension", "false");
    }

    private final String directory;
    private final PemFiles files;
    private final AdvancedTlsX509KeyManager keyManager = new AdvancedTlsX509KeyManager();
    private final Map<Verification, AdvancedTlsX509TrustManager> trustManagers = new EnumMap<>(Verification.class);
    private volatile RecurringTask poller;
    private volatile boolean failsTask;
    private volatile X509Certificate certificate;
    /** Empty if there is no ca.crt, or an empty one. */
    private X509Certificate[] authorities = {};
    /** Contents of the files that are in force. */
    private byte[] certificateFile = {};

    private byte[] keyFile = {};
    private byte[] authoritiesFile = {};
    /** What the last poll reported, so that the log has each problem once. */
    private volatile List<String> loggedProblems = List.of();

    private interface FileReader {
        void read() throws IOException, GeneralSecurityException;
    }

    /** Where the files are. */
    public interface PemFiles {
        /** @throws NoSuchFileException there is no file of this name */
        byte[] read(String name) throws IOException;
    }

    private TlsIdentity(String directory, PemFiles files) {
        this.directory = directory;
        this.files = files;
    }

    /** @throws ConfigException if the files are missing or do not fit together */
    public static TlsIdentity open(Path directory) throws ConfigException {
        return open(directory.toString(), name -> Files.readAllBytes(file(directory, name)));
    }

    /** As {@link #open(Path)}, for a process that does not report {@link #problems} itself. Its task fails while there are any. */
    public static TlsIdentity openReported(Path directory) throws ConfigException {
        TlsIdentity identity = open(directory);
        identity.failsTask = true;
        return identity;
    }

    /** Returns a file of a directory. One that has only MinIO's public.crt and private.key serves as well. */
    public static Path file(Path directory, String name) {
        boolean isMinios =
                Files.notExists(directory.resolve("tls.crt")) && Files.exists(directory.resolve("public.crt"));
        return directory.resolve(isMinios ? MINIO_NAMES.getOrDefault(name, name) : name);
    }

    /**
     * As {@link #open(Path)}, for files that are not on a disk.
     *
     * @param directory what to call their place in messages
     */
    public static TlsIdentity open(String directory, PemFiles files) throws ConfigException {
        TlsIdentity identity = new TlsIdentity(directory, files);
        List<String> problems = identity.reload();
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        identity.poller = TaskRunner.OF_JVM.add("reading certificates", POLL_PAUSE, identity::poll);
        return identity;
    }

    private void poll() throws ConfigException {
        List<String> problems = reload();
        if (!problems.isEmpty() && !problems.equals(loggedProblems)) {
            LOG.warn("{}; what was read before stays in force", String.join("; ", problems));
        }
        loggedProblems = problems;
        if (failsTask && !problems.isEmpty()) {
            throw new ConfigException(problems);
        }
    }

    /** Puts changed files in force. @return why some could not be used */
    private synchronized List<String> reload() {
        List<String> problems = new ArrayList<>();
        reload("tls.crt and tls.key", this::reloadCertificate, problems);
        reload("ca.crt", this::reloadAuthorities, problems);
        return problems;
    }

    private void reload(String files, FileReader reader, List<String> problems) {
        try {
            reader.read();
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            problems.add(files + " in " + directory + " cannot be used: " + e);
        }
    }

    private void reloadCertificate() throws IOException, GeneralSecurityException {
        byte[] newCertificate = files.read("tls.crt");
        byte[] newKey = files.read("tls.key");
        if (Arrays.equals(newCertificate, certificateFile) && Arrays.equals(newKey, keyFile)) {
            return;
        }
        X509Certificate[] chain = KeyFiles.certificates(newCertificate);
        PrivateKey key = KeyFiles.keyOf(chain[0], newKey);
        if (certificate != null) {
            // The clock of the issuer may be ahead.
            chain[0].checkValidity();
        }
        keyManager.updateIdentityCredentials(chain, key);
        certificate = chain[0];
        certificateFile = newCertificate;
        keyFile = newKey;
        LOG.info("{}: the certificate is valid until {}", directory, expires());
    }

    private void reloadAuthorities() throws IOException, GeneralSecurityException {
        byte[] newAuthorities;
        try {
            newAuthorities = files.read("ca.crt");
        } catch (NoSuchFileException e) {
            if (authorities.length == 0) {
                return;
            }
            throw e;
        }
        if (Arrays.equals(newAuthorities, authoritiesFile)) {
            return;
        }
        X509Certificate[] trusted = KeyFiles.certificates(newAuthorities);
        for (AdvancedTlsX509TrustManager manager : trustManagers.values()) {
            manager.updateTrustCredentials(trusted);
        }
        authorities = trusted;
        authoritiesFile = newAuthorities;
    }

    /** Presents the certificate of this process, as a server and as a client. */
    public X509ExtendedKeyManager keyManager() {
        return keyManager;
    }

    /**
     * For servers: accepts clients with a certificate of a trusted CA, for the same storage cluster and one of these
     * roles.
     */
    public X509ExtendedTrustManager peers(Set<PeerRole> allowed) {
        return trustManager(Verification.CERTIFICATE_ONLY_VERIFICATION, allowed);
    }

    /** For clients: accepts servers like {@link #peers}, and only if the certificate has the host name that was called. */
    public X509ExtendedTrustManager servers(Set<PeerRole> allowed) {
        return trustManager(Verification.CERTIFICATE_AND_HOST_NAME_VERIFICATION, allowed);
    }

    private synchronized X509ExtendedTrustManager trustManager(Verification verification, Set<PeerRole> allowed) {
        if (authorities.length == 0) {
            throw new IllegalStateException("there is no certificate in the ca.crt of " + directory
                    + ": put those of the trusted CAs there, in PEM format");
        }
        AdvancedTlsX509TrustManager certificates = trustManagers.computeIfAbsent(verification, key -> {
            try {
                AdvancedTlsX509TrustManager manager = AdvancedTlsX509TrustManager.newBuilder()
                        .setVerification(key)
                        .build();
                manager.updateTrustCredentials(authorities);
                return manager;
            } catch (IOException | GeneralSecurityException e) {
                throw new IllegalStateException("ca.crt in " + directory + " cannot be used: " + e.getMessage(), e);
            }
        });
        return new PeerVerifier(certificates, Set.copyOf(allowed), () -> certificate);
    }

    /**
     * For gRPC clients of storage nodes.
     *
     * @param identity null for nodes without TLS
     */
    public static ChannelCredentials credentialsForNodes(TlsIdentity identity) {
        return credentialsFor(PeerRole.NODE, identity);
    }

    /** For gRPC clients of servers with a role. @param identity null for servers without TLS */
    public static ChannelCredentials credentialsFor(PeerRole server, TlsIdentity identity) {
        return identity == null
                ? InsecureChannelCredentials.create()
                : TlsChannelCredentials.newBuilder()
                        .keyManager(identity.keyManager())
                        .trustManager(identity.servers(Set.of(server)))
                        .build();
    }

    /**
     * For an HTTPS server that only these clients may use. The server must also demand a certificate
     * ({@link javax.net.ssl.SSLParameters#setNeedClientAuth}) and {@link #PEER_PROTOCOL}: a context cannot.
     */
    public SSLContext serverContext(Set<PeerRole> allowedClients) {
        SSLContext context = context(keyManager, new TrustManager[] {peers(allowedClients)});
        context.getServerSessionContext().setSessionTimeout(PEER_SESSION_SECONDS);
        return context;
    }

    /** For an HTTPS server whose clients identify themselves in other ways. */
    public SSLContext serverContext() {
        return context(keyManager, null);
    }

    X509Certificate certificate() {
        return certificate;
    }

    private static SSLContext context(KeyManager keyManager, TrustManager[] clients) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {keyManager}, clients, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java has no usable TLS: " + e.getMessage(), e);
        }
    }

    /** Returns when the certificate in {@code tls.crt} ends. */
    public Instant expires() {
        return certificate.getNotAfter().toInstant();
    }

    /** Returns for how long the certificate is valid in all. */
    public Duration lifetime() {
        return Duration.between(certificate.getNotBefore().toInstant(), expires());
    }

    /** Names the place of the files, for messages. */
    public String directory() {
        return directory;
    }

    /** Says why the present files cannot be used, so that earlier ones stay in force. */
    public List<String> problems() {
        return List.copyOf(loggedProblems);
    }

    /** Stops reading the files. The managers stay usable. */
    @Override
    public void close() {
        poller.cancel();
    }
}
