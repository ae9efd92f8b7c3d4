package io.moorage.api.s3.encryption;

import io.moorage.client.form.FrameCipher;
import io.moorage.protocol.AesGcm;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The random key of one sealed object, stored wrapped by a key of the client or the cluster. Derives a key for each stream of
 * the object. Immutable.
 */
public final class ObjectKey {
    static final int SALT_BYTES = 32;

    private static final int ETAG_BYTES = 16;
    private static final String HMAC = "HmacSHA256";

    private final byte[] bytes;

    private ObjectKey(byte[] bytes) {
        this.bytes = bytes;
    }

    static ObjectKey random() {
        return new ObjectKey(AesGcm.randomBytes(AesGcm.KEY_BYTES));
    }

    /** Encrypts this key: a random salt, then AES-256-GCM with a key derived from the wrapping key and the salt. */
    byte[] wrap(byte[] wrappingKey) {
        byte[] salt = AesGcm.randomBytes(SALT_BYTES);
        try {
            Cipher cipher = wrappingCipher(Cipher.ENCRYPT_MODE, wrappingKey, salt);
            byte[] encrypted = cipher.doFinal(bytes);
            byte[] wrapped = Arrays.copyOf(salt, SALT_BYTES + encrypted.length);
            System.arraycopy(encrypted, 0, wrapped, SALT_BYTES, encrypted.length);
            return wrapped;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Empty: another key wrapped it. This is the only way to tell a wrong key, because no hash of the right one is
     * stored.
     */
    static Optional<ObjectKey> unwrap(byte[] wrapped, byte[] wrappingKey) {
        try {
            Cipher cipher = wrappingCipher(Cipher.DECRYPT_MODE, wrappingKey, Arrays.copyOf(wrapped, SALT_BYTES));
            return Optional.of(new ObjectKey(cipher.doFinal(wrapped, SALT_BYTES, wrapped.length - SALT_BYTES)));
        } catch (AEADBadTagException e) {
            return Optional.empty();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Cipher wrappingCipher(int mode, byte[] wrappingKey, byte[] salt) throws GeneralSecurityException {
        return AesGcm.cipher(
                mode,
                new SecretKeySpec(derive(wrappingKey, "moorage wrap", salt), "AES"),
                new byte[AesGcm.NONCE_BYTES]);
    }

    FrameCipher streamCipher(byte[] salt) {
        return new FrameCipher(derive(bytes, "moorage stream", salt));
    }

    /**
     * Hides an ETag, because an MD5 would let anyone without the key check guesses about the content.
     *
     * @param etag computed from the plain bytes
     * @return 32 hex digits, like an MD5
     */
    public String hideEtag(String etag) {
        byte[] tag = derive(bytes, "moorage etag", etag.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().formatHex(tag, 0, ETAG_BYTES);
    }

    private static byte[] derive(byte[] key, String purpose, byte[] context) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(key, HMAC));
            mac.update(purpose.getBytes(StandardCharsets.US_ASCII));
            return mac.doFinal(context);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Without the key. */
    @Override
    public String toString() {
        return "ObjectKey";
    }
}
