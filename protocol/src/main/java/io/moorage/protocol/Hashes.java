package io.moorage.protocol;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** The JDK's digests and HMAC, without checked exceptions. {@link BulkCrypto} has native ones for the bytes of extents. */
public final class Hashes {
    private static final String HMAC = "HmacSHA256";

    /** Copying these is several times cheaper than looking the algorithms up. They never change. */
    private static final MessageDigest SHA_256 = newDigest("SHA-256");

    private static final Mac HMAC_SHA_256 = findHmac();

    private Hashes() {}

    private static Mac findHmac() {
        try {
            Mac mac = Mac.getInstance(HMAC);
            // Chooses the provider.
            mac.init(new SecretKeySpec(new byte[1], HMAC));
            return mac;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has " + HMAC, e);
        }
    }

    /** @param algorithm one that every JDK has, such as MD5 or SHA-512 */
    public static MessageDigest newDigest(String algorithm) {
        try {
            return MessageDigest.getInstance(algorithm);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has " + algorithm, e);
        }
    }

    public static MessageDigest newSha256() {
        try {
            return (MessageDigest) SHA_256.clone();
        } catch (CloneNotSupportedException e) {
            return newDigest("SHA-256");
        }
    }

    /** Returns the SHA-256 of a text's UTF-8 bytes. */
    public static byte[] sha256(String text) {
        return newSha256().digest(text.getBytes(StandardCharsets.UTF_8));
    }

    public static Mac newHmacSha256(byte[] key) {
        try {
            Mac mac = copyOfHmac();
            mac.init(new SecretKeySpec(key, HMAC));
            return mac;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has " + HMAC, e);
        }
    }

    private static Mac copyOfHmac() throws GeneralSecurityException {
        try {
            return (Mac) HMAC_SHA_256.clone();
        } catch (CloneNotSupportedException e) {
            return Mac.getInstance(HMAC);
        }
    }

    /** Returns the HMAC-SHA256 of a text's UTF-8 bytes. */
    public static byte[] hmacSha256(byte[] key, String text) {
        return newHmacSha256(key).doFinal(text.getBytes(StandardCharsets.UTF_8));
    }
}
