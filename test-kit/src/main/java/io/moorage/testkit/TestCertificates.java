package io.moorage.testkit;

import io.moorage.protocol.tls.PeerRole;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.concurrent.atomic.AtomicLong;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A certificate authority for tests. It issues certificates for localhost and 127.0.0.1 into directories that
 * {@link io.moorage.protocol.tls.TlsIdentity} reads. Thread-safe.
 */
public final class TestCertificates {
    /** A further name in each certificate, for calls through a proxy. */
    public static final String OUTSIDE_HOST = "outside.invalid";

    private static final X500Principal CA_NAME = new X500Principal("CN=test-ca");
    private static final AtomicLong SERIAL_NUMBERS = new AtomicLong(1);

    private final KeyPair key = newKey();
    private final String pem;

    /** Makes a CA. All have the same name, as when a CA is replaced. */
    public TestCertificates() {
        pem = pem(sign(CA_NAME, key, Instant.now().plus(Duration.ofDays(1)), null));
    }

    /** Returns the certificate of the CA in PEM format. */
    public String pem() {
        return pem;
    }

    /** Writes a certificate that is valid for a day, its key, and the CA into a new directory, and returns it. */
    public Path issue(Path parent, PeerRole role) throws IOException {
        Path directory = Files.createTempDirectory(parent, role.name().toLowerCase());
        trust(directory, this);
        issue(directory, role.uri("test", "default"), Duration.ofDays(1));
        return directory;
    }

    /**
     * Writes {@code tls.key} and {@code tls.crt}, one after the other, or replaces them.
     *
     * @param uri subject alternative name: see {@link PeerRole#uri}
     * @param lifetime from now; may be negative
     */
    public void issue(Path directory, String uri, Duration lifetime) throws IOException {
        KeyPair pair = newKey();
        GeneralName[] names = {
            new GeneralName(GeneralName.dNSName, "localhost"),
            new GeneralName(GeneralName.dNSName, OUTSIDE_HOST),
            new GeneralName(GeneralName.iPAddress, "127.0.0.1"),
            new GeneralName(GeneralName.uniformResourceIdentifier, uri)
        };
        Instant end = Instant.now().plus(lifetime);
        write(directory.resolve("tls.key"), pem(new JcaPKCS8Generator(pair.getPrivate(), null)));
        write(
                directory.resolve("tls.crt"),
                pem(sign(new X500Principal("CN=" + uri.replaceAll(".*/", "")), pair, end, new GeneralNames(names))));
    }

    /** Writes {@code ca.crt} with the certificates of these CAs, or replaces it. */
    public static void trust(Path directory, TestCertificates... authorities) throws IOException {
        StringBuilder certificates = new StringBuilder();
        for (TestCertificates authority : authorities) {
            certificates.append(authority.pem);
        }
        write(directory.resolve("ca.crt"), certificates.toString());
    }

    private static void write(Path file, String text) throws IOException {
        Path written = Files.writeString(file.resolveSibling(file.getFileName() + ".new"), text);
        Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
    }

    /** @param names null for a CA */
    private X509CertificateHolder sign(X500Principal subject, KeyPair pair, Instant end, GeneralNames names) {
        Date start = Date.from(end.minus(Duration.ofDays(2)));
        try {
            JcaX509v3CertificateBuilder certificate = new JcaX509v3CertificateBuilder(
                    CA_NAME,
                    BigInteger.valueOf(SERIAL_NUMBERS.incrementAndGet()),
                    start,
                    Date.from(end),
                    subject,
                    pair.getPublic());
            certificate.addExtension(Extension.basicConstraints, true, new BasicConstraints(names == null));
            if (names != null) {
                certificate.addExtension(Extension.subjectAlternativeName, false, names);
            }
            return certificate.build(new JcaContentSignerBuilder("SHA256withECDSA").build(key.getPrivate()));
        } catch (IOException | OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static KeyPair newKey() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String pem(Object object) {
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            writer.writeObject(object);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
        return text.toString();
    }
}
