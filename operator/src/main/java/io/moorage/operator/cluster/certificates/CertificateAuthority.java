package io.moorage.operator.cluster.certificates;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A certificate authority (CA). All keys that it makes are on the curve P-256. Immutable.
 *
 * @param key empty if it was lost: then the CA is still trusted, but issues nothing
 */
record CertificateAuthority(X509Certificate certificate, Optional<PrivateKey> key) {
    static final Duration LIFETIME = Duration.ofDays(3650);
    /** Certificates are backdated by this time, for machines whose clocks are behind. */
    static final Duration CLOCK_SKEW = Duration.ofMinutes(5);

    /** A CA that was made while the clock was ahead must be valid when that is corrected: replacing it would lock out all clients. */
    private static final Duration BACKDATING = Duration.ofDays(400);

    private static final int SERIAL_BITS = 127;
    private static final SecureRandom RANDOM = new SecureRandom();

    /**
     * A certificate and its private key.
     *
     * @param certificate in PEM format
     * @param key in PKCS#8 and PEM format
     */
    record Issued(String certificate, String key) {
        /** Does not reveal the key. */
        @Override
        public String toString() {
            return "certificate with key";
        }
    }

    /** Creates a self-signed CA. */
    static CertificateAuthority create(X500Principal name, Instant now) {
        KeyPair pair = newKeyPair();
        try {
            JcaX509ExtensionUtils extensions = new JcaX509ExtensionUtils();
            X509v3CertificateBuilder certificate = new JcaX509v3CertificateBuilder(
                            name,
                            newSerial(),
                            Date.from(now.minus(BACKDATING)),
                            Date.from(now.plus(LIFETIME)),
                            name,
                            pair.getPublic())
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign))
                    .addExtension(
                            Extension.subjectKeyIdentifier,
                            false,
                            extensions.createSubjectKeyIdentifier(pair.getPublic()));
            return new CertificateAuthority(sign(certificate, pair.getPrivate()), Optional.of(pair.getPrivate()));
        } catch (IOException | NoSuchAlgorithmException e) {
            throw cannotSign(e);
        }
    }

    /**
     * Reads a CA.
     *
     * @param certificate in PEM format; intermediate and root certificates may follow
     * @return empty if the text holds no certificate of a CA
     */
    static Optional<CertificateAuthority> read(String certificate, String key) {
        return PemText.certificates(certificate).stream()
                .findFirst()
                .filter(first -> first.getBasicConstraints() >= 0)
                .map(first -> new CertificateAuthority(first, PemText.key(key, first)));
    }

    /**
     * Issues a certificate for servers and clients with a new key.
     *
     * @param names subject alternative names: DNS names, IP addresses, URIs
     * @param lifetime shorter if the CA expires before
     */
    Issued issue(String commonName, List<GeneralName> names, Duration lifetime, Instant now) {
        KeyPair pair = newKeyPair();
        Instant end = now.plus(lifetime);
        Instant last = certificate.getNotAfter().toInstant();
        try {
            JcaX509ExtensionUtils extensions = new JcaX509ExtensionUtils();
            X509v3CertificateBuilder issued = new JcaX509v3CertificateBuilder(
                            certificate,
                            newSerial(),
                            Date.from(now.minus(CLOCK_SKEW)),
                            Date.from(end.isBefore(last) ? end : last),
                            new X500Principal("CN=" + commonName),
                            pair.getPublic())
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                    .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(new KeyPurposeId[] {
                        KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                    }))
                    .addExtension(
                            Extension.subjectAlternativeName,
                            false,
                            new GeneralNames(names.toArray(GeneralName[]::new)))
                    .addExtension(
                            Extension.authorityKeyIdentifier,
                            false,
                            extensions.createAuthorityKeyIdentifier(certificate));
            X509Certificate signed = sign(issued, key.orElseThrow());
            return new Issued(PemText.of(List.of(signed)), PemText.of(pair.getPrivate()));
        } catch (IOException | GeneralSecurityException e) {
            throw cannotSign(e);
        }
    }

    /** Returns the length of a certificate's validity period. */
    static Duration lifetime(X509Certificate certificate) {
        return Duration.between(
                certificate.getNotBefore().toInstant(),
                certificate.getNotAfter().toInstant());
    }

    boolean isExpired(Instant now) {
        return !now.isBefore(certificate.getNotAfter().toInstant());
    }

    boolean isValid(Instant now) {
        return !isExpired(now) && !now.isBefore(certificate.getNotBefore().toInstant());
    }

    /** A CA that was renewed with the same key has another serial number, and peers reject certificates that name the former number. */
    boolean hasIssued(X509Certificate other) {
        boolean namesOtherSerial = Optional.ofNullable(
                        other.getExtensionValue(Extension.authorityKeyIdentifier.getId()))
                .map(value -> AuthorityKeyIdentifier.getInstance(
                        ASN1OctetString.getInstance(value).getOctets()))
                .map(AuthorityKeyIdentifier::getAuthorityCertSerialNumber)
                .filter(serial -> !serial.equals(certificate.getSerialNumber()))
                .isPresent();
        return !namesOtherSerial
                && SignatureChecks.check(certificate, other, () -> other.verify(certificate.getPublicKey()));
    }

    private static X509Certificate sign(X509v3CertificateBuilder certificate, PrivateKey key) {
        try {
            return new JcaX509CertificateConverter()
                    .getCertificate(
                            certificate.build(new JcaContentSignerBuilder(PemText.signatureAlgorithm(key)).build(key)));
        } catch (OperatorCreationException | CertificateException e) {
            throw cannotSign(e);
        }
    }

    private static KeyPair newKeyPair() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has the curve P-256", e);
        }
    }

    /** Positive and of at most 20 bytes: RFC 5280, section 4.1.2.2. */
    private static BigInteger newSerial() {
        return new BigInteger(SERIAL_BITS, RANDOM).setBit(SERIAL_BITS);
    }

    private static IllegalStateException cannotSign(Exception cause) {
        return new IllegalStateException("cannot create a certificate: " + cause.getMessage(), cause);
    }

    /** Does not reveal the key. */
    @Override
    public String toString() {
        return "CA '" + certificate.getSubjectX500Principal() + "' until " + certificate.getNotAfter();
    }
}
