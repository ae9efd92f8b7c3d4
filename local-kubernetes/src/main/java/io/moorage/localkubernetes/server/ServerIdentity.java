package io.moorage.localkubernetes.server;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Certificate of the API server, and the bearer token of its clients. Both are created at the first start and kept in
 * two files, so that clients keep working after a restart. The CA signs this one certificate; its key is never stored.
 */
public final class ServerIdentity {
    private static final String KEYS = "tls.p12";
    private static final String TOKEN = "token";
    private static final String ALIAS = "server";
    /** Password of the key store. It is no secret: file permissions protect the key. */
    private static final char[] PASSWORD = "moorage".toCharArray();

    private static final String SIGNATURE = "SHA256withECDSA";
    private static final Duration LIFETIME = Duration.ofDays(3650);
    private static final Duration RENEW_BEFORE = Duration.ofDays(365);
    private static final int TOKEN_BYTES = 32;
    private static final int SERIAL_BITS = 127;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final KeyStore keys;
    private final String token;

    private ServerIdentity(KeyStore keys, String token) {
        this.keys = keys;
        this.token = token;
    }

    /** Reads the files of a directory. Replaces what is missing or damaged, and creates a new certificate in the last year of the old one. */
    public static ServerIdentity open(Path directory) throws IOException {
        Path tokenFile = directory.resolve(TOKEN);
        if (!Files.exists(tokenFile)
                || !Files.readString(tokenFile, StandardCharsets.ISO_8859_1)
                        .strip()
                        .matches("[\\w-]{43}")) {
            byte[] random = new byte[TOKEN_BYTES];
            RANDOM.nextBytes(random);
            PrivateFiles.replace(
                    tokenFile, Base64.getUrlEncoder().withoutPadding().encodeToString(random));
        }
        Path keyFile = directory.resolve(KEYS);
        try {
            KeyStore keys = KeyStore.getInstance("PKCS12");
            if (!loadUsable(keyFile, keys)) {
                keys = create();
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                keys.store(bytes, PASSWORD);
                PrivateFiles.replace(keyFile, bytes.toByteArray());
            }
            return new ServerIdentity(keys, Files.readString(tokenFile).strip());
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException(
                    keyFile + " cannot be used (" + e.getMessage() + "); delete it to create a new one", e);
        }
    }

    /** Loads the file, and returns whether it is whole and its certificate is valid from now until the next renewal. */
    private static boolean loadUsable(Path file, KeyStore keys) {
        try (InputStream in = Files.newInputStream(file)) {
            keys.load(in, PASSWORD);
            X509Certificate certificate = (X509Certificate) keys.getCertificate(ALIAS);
            certificate.checkValidity();
            certificate.checkValidity(Date.from(Instant.now().plus(RENEW_BEFORE)));
            return keys.getKey(ALIAS, PASSWORD) != null;
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            return false;
        }
    }

    private static KeyStore create() throws GeneralSecurityException, IOException, OperatorCreationException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        KeyPair ca = generator.generateKeyPair();
        KeyPair server = generator.generateKeyPair();
        X500Name issuer = new X500Name("CN=Moorage local Kubernetes");
        JcaX509ExtensionUtils extensions = new JcaX509ExtensionUtils();

        JcaX509v3CertificateBuilder root = certificate(issuer, issuer, ca);
        root.addExtension(Extension.basicConstraints, true, new BasicConstraints(0));
        root.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign));
        root.addExtension(Extension.subjectKeyIdentifier, false, extensions.createSubjectKeyIdentifier(ca.getPublic()));

        JcaX509v3CertificateBuilder leaf = certificate(issuer, new X500Name("CN=localhost"), server);
        leaf.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
        leaf.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
        leaf.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
        leaf.addExtension(
                Extension.authorityKeyIdentifier, false, extensions.createAuthorityKeyIdentifier(ca.getPublic()));
        leaf.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(new GeneralName[] {
            new GeneralName(GeneralName.dNSName, "localhost"),
            new GeneralName(GeneralName.iPAddress, "127.0.0.1"),
            new GeneralName(GeneralName.iPAddress, "::1")
        }));

        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(null, null);
        Certificate[] chain = {sign(leaf, ca.getPrivate()), sign(root, ca.getPrivate())};
        keys.setKeyEntry(ALIAS, server.getPrivate(), PASSWORD, chain);
        return keys;
    }

    private static JcaX509v3CertificateBuilder certificate(X500Name issuer, X500Name subject, KeyPair keys) {
        // The clock may be ahead now, and be corrected while the server runs.
        return new JcaX509v3CertificateBuilder(
                issuer,
                new BigInteger(SERIAL_BITS, RANDOM),
                Date.from(Instant.EPOCH),
                Date.from(Instant.now().plus(LIFETIME)),
                subject,
                keys.getPublic());
    }

    private static X509Certificate sign(JcaX509v3CertificateBuilder certificate, PrivateKey key)
            throws GeneralSecurityException, OperatorCreationException {
        return new JcaX509CertificateConverter()
                .getCertificate(certificate.build(new JcaContentSignerBuilder(SIGNATURE).build(key)));
    }

    /** A key store with the server's certificate and key, for {@link #password}. */
    KeyStore keys() {
        return keys;
    }

    static String password() {
        return new String(PASSWORD);
    }

    /** Returns the CA that clients must trust, in PEM. */
    public String certificateAuthority() {
        try {
            Certificate[] chain = keys.getCertificateChain(ALIAS);
            String base64 =
                    Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(chain[chain.length - 1].getEncoded());
            return "-----BEGIN CERTIFICATE-----\n" + base64 + "\n-----END CERTIFICATE-----\n";
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public String token() {
        return token;
    }

    /** Whether an Authorization header has the token. Takes the same time for every wrong token of its length. */
    boolean accepts(String authorization) {
        return authorization != null
                && MessageDigest.isEqual(
                        ("Bearer " + token).getBytes(StandardCharsets.UTF_8),
                        authorization.getBytes(StandardCharsets.UTF_8));
    }
}
