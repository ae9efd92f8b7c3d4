package io.moorage.protocol;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.Provider;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.conscrypt.Conscrypt;

/**
 * Ciphers and hashes for user data, from BoringSSL (Conscrypt). The JDK's own use AES-NI only after the C2 compiler has compiled them.
 * Until then, AES-GCM does 20 MB/s instead of 2,500. The JDK's are the fallback on platforms for which Conscrypt
 * has no library.
 *
 * <p>Each call of a cipher or HMAC copies the whole arrays that it gets, whatever part it uses. Do not pass short parts of long arrays.
 */
public final class BulkCrypto {
    private static final Provider NATIVE = Conscrypt.isAvailable() ? Conscrypt.newProvider() : null;
    private static final String HMAC = "HmacSHA256";

    private BulkCrypto() {}

    /** @param transformation such as AES/GCM/NoPadding */
    public static Cipher cipher(String transformation) {
        try {
            return NATIVE == null ? Cipher.getInstance(transformation) : Cipher.getInstance(transformation, NATIVE);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public static Mac hmacSha256(byte[] key) {
        try {
            Mac mac = NATIVE == null ? Mac.getInstance(HMAC) : Mac.getInstance(HMAC, NATIVE);
            mac.init(new SecretKeySpec(key, HMAC));
            return mac;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public static MessageDigest sha256() {
        return digest("SHA-256");
    }

    /** Without C2, the JDK's MD5 takes twice as long, and its SHA-256 17 times. @param algorithm MD5, SHA-1, SHA-256 or SHA-512 */
    public static MessageDigest digest(String algorithm) {
        try {
            return NATIVE == null ? MessageDigest.getInstance(algorithm) : MessageDigest.getInstance(algorithm, NATIVE);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }
}
