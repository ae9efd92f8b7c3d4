package io.moorage.client.form;

import io.moorage.protocol.AesGcm;
import io.moorage.protocol.BulkCrypto;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts the frames of one stream with AES-256-GCM. The nonce is 1 for the last frame and else 0 (4 bytes), then the frame's number (8
 * bytes), so frames cannot be reordered, dropped or cut unnoticed. This is the STREAM construction of Hoang, Reyhanitabar, Rogaway and
 * Vizár, "Online Authenticated-Encryption and its Nonce-Reuse Misuse-Resistance", 2015. Not thread-safe.
 */
public final class FrameCipher {
    /** Plain bytes of each frame but the last. */
    public static final int FRAME_BYTES = AesGcm.FRAME_BYTES;

    public static final int TAG_BYTES = AesGcm.TAG_BYTES;

    private final SecretKeySpec key;

    /** The callers' buffers may be long, see {@link BulkCrypto}. */
    private final byte[] input = new byte[FRAME_BYTES + TAG_BYTES];

    private final byte[] output = new byte[FRAME_BYTES + TAG_BYTES];

    /** @param key 32 bytes that encrypt no other stream */
    public FrameCipher(byte[] key) {
        this.key = new SecretKeySpec(key, "AES");
    }

    /** Appends a frame and its tag to {@code out}. */
    public void encrypt(long frame, boolean isLast, ByteBuffer plain, ByteBuffer out) {
        run(Cipher.ENCRYPT_MODE, frame, isLast, plain, out);
    }

    /** Appends the plain bytes to {@code out}. @throws MoorageException CORRUPT if the frame was changed */
    public void decrypt(long frame, boolean isLast, ByteBuffer encrypted, ByteBuffer out) {
        run(Cipher.DECRYPT_MODE, frame, isLast, encrypted, out);
    }

    private void run(int mode, long frame, boolean isLast, ByteBuffer in, ByteBuffer out) {
        byte[] nonce = ByteBuffer.allocate(AesGcm.NONCE_BYTES)
                .putInt(isLast ? 1 : 0)
                .putLong(frame)
                .array();
        try {
            Cipher cipher = AesGcm.cipher(mode, key, nonce);
            int length = in.remaining();
            in.get(input, 0, length);
            out.put(output, 0, cipher.doFinal(input, 0, length, output));
        } catch (AEADBadTagException e) {
            throw ExtentDecoder.corrupt("frame " + frame + " fails its authentication");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }
}
