package io.moorage.protocol.tls;

import com.google.common.primitives.Bytes;
import io.moorage.protocol.config.UserText;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Reads certificates and private keys as OpenSSL writes them: as PEM (RFC 7468), also among other blocks and text, or as DER. Keys are
 * PKCS#8 (RFC 5958), or have the older form of their algorithm: PKCS#1 for RSA (RFC 8017), SEC 1 for curves (RFC 5915).
 */
@NullMarked
public final class KeyFiles {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);
    private static final byte SEQUENCE = 0x30;
    private static final byte OCTET_STRING = 0x04;
    private static final byte[] VERSION_0 = {0x02, 0x01, 0x00};

    private KeyFiles() {}

    /** Returns the certificates of a file, in its order. Throws if there is none. */
    static X509Certificate[] certificates(byte[] file) throws CertificateException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<X509Certificate> all = new ArrayList<>();
        for (byte[] encoded : isDer(file) ? List.of(file) : blocks(file, "(TRUSTED |X509 )?CERTIFICATE")) {
            all.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(encoded)));
        }
        // A file that is still being written must not pass for a shorter chain.
        if (UserText.decodeLeniently(file).matches("(?s).*-----BEGIN CERTIFICATE-----[^-]*")) {
            throw new CertificateException("the last certificate in the file is cut short");
        }
        if (all.isEmpty()) {
            throw new CertificateException("there is no certificate in the file");
        }
        return all.toArray(X509Certificate[]::new);
    }

    /** Returns the certificates of a file as PEM, and nothing else of it; "" if it has none that can be read. */
    public static String certificatesAsPem(byte[] file) {
        try {
            StringBuilder pem = new StringBuilder();
            for (X509Certificate certificate : certificates(file)) {
                pem.append("-----BEGIN CERTIFICATE-----\n")
                        .append(Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(certificate.getEncoded()))
                        .append("\n-----END CERTIFICATE-----\n");
            }
            return pem.toString();
        } catch (CertificateException e) {
            return "";
        }
    }

    /** Returns the private key in a file. Throws unless it is that of the certificate; the message never has a part of the key. */
    static PrivateKey keyOf(X509Certificate certificate, byte[] file) throws GeneralSecurityException {
        if (!isDer(file) && UserText.decodeLeniently(file).matches("(?s).*(BEGIN |4,)ENCRYPTED.*")) {
            throw new KeyException(
                    "the private key has a password; remove it with `openssl pkey -in KEY -out NEW-KEY`");
        }
        List<byte[]> keys = isDer(file) ? List.of(file) : blocks(file, "(RSA |RSA-PSS |EC )?PRIVATE KEY");
        if (keys.isEmpty()) {
            throw new KeyException("there is no private key in the file");
        }
        PublicKey expected = certificate.getPublicKey();
        KeyFactory factory = KeyFactory.getInstance(expected.getAlgorithm());
        PrivateKey key;
        try {
            key = factory.generatePrivate(new PKCS8EncodedKeySpec(keys.get(0)));
        } catch (InvalidKeySpecException notPkcs8) {
            try {
                key = factory.generatePrivate(new PKCS8EncodedKeySpec(toPkcs8(keys.get(0), expected)));
            } catch (InvalidKeySpecException e) {
                throw new KeyException(
                        "the private key is not that of the certificate, which needs an " + expected.getAlgorithm()
                                + " key without a password",
                        e);
            }
        }
        if (!belongTogether(expected, key)) {
            throw new KeyException("the private key is not that of the certificate");
        }
        return key;
    }

    private static boolean belongTogether(PublicKey expected, PrivateKey key) throws GeneralSecurityException {
        if (expected instanceof RSAKey publicRsa && key instanceof RSAKey privateRsa) {
            return publicRsa.getModulus().equals(privateRsa.getModulus());
        }
        Signature signature =
                Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : key.getAlgorithm());
        signature.initSign(key);
        signature.update(SEQUENCE);
        byte[] signed = signature.sign();
        signature.initVerify(expected);
        signature.update(SEQUENCE);
        return signature.verify(signed);
    }

    /** Whether the file is exactly one SEQUENCE. Text that begins with '0' is not: its second character does not give its length. */
    private static boolean isDer(byte[] file) {
        return file.length > 4 && file[0] == SEQUENCE && (file[1] & 0xff) <= 0x82 && end(file, 0) == file.length;
    }

    private static List<byte[]> blocks(byte[] file, String label) {
        return BLOCK.matcher(UserText.decodeLeniently(file).replace('\u00a0', ' '))
                .results()
                .filter(block -> block.group(1).matches(label))
                .map(block -> Base64.getMimeDecoder().decode(block.group(2)))
                .toList();
    }

    /** The older forms lack the AlgorithmIdentifier. The public key begins with it (RFC 5280, 4.1). */
    private static byte[] toPkcs8(byte[] older, PublicKey owner) {
        byte[] info = owner.getEncoded();
        int start = contentStart(info, 0);
        byte[] algorithm = Arrays.copyOfRange(info, start, end(info, start));
        return element(SEQUENCE, Bytes.concat(VERSION_0, algorithm, element(OCTET_STRING, older)));
    }

    private static int contentStart(byte[] der, int element) {
        return element + 2 + (der[element + 1] < 0 ? der[element + 1] & 0x7f : 0);
    }

    private static int end(byte[] der, int element) {
        int start = contentStart(der, element);
        int length = Math.max(0, der[element + 1]);
        for (int i = element + 2; i < start; i++) {
            length = (length << 8) | (der[i] & 0xff);
        }
        return start + length;
    }

    private static byte[] element(byte tag, byte[] content) {
        int length = content.length;
        byte[] head = length < 0x80
                ? new byte[] {tag, (byte) length}
                : length < 0x100
                        ? new byte[] {tag, (byte) 0x81, (byte) length}
                        : new byte[] {tag, (byte) 0x82, (byte) (length >> 8), (byte) length};
        return Bytes.concat(head, content);
    }
}
