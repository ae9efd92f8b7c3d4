package io.moorage.protocol;

import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** AES-256-GCM for one frame at a time, and random keys. The callers define the nonces, which are part of their formats. Thread-safe. */
public final class AesGcm {
    public static final int KEY_BYTES = 32;
    public static final int NONCE_BYTES = 12;
    public static final int TAG_BYTES = 16;

    /** Most plain bytes of a frame. The cipher of JDK 17 is 25 times slower for long messages. */
    public static final int FRAME_BYTES = 64 << 10;

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final ThreadLocal<Cipher> CIPHERS =
            ThreadLocal.withInitial(() -> BulkCrypto.cipher("AES/GCM/NoPadding"));

    private AesGcm() {}

    /** Draws a key or a salt. */
    public static byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    /** Returns this thread's cipher, ready for one frame. It is valid until the thread's next call. */
    public static Cipher cipher(int mode, SecretKeySpec key, byte[] nonce) throws GeneralSecurityException {
        Cipher cipher = CIPHERS.get();
        cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
        return cipher;
    }
}
