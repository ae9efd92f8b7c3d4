package io.moorage.protocol;

import static io.moorage.protocol.AesGcm.FRAME_BYTES;
import static io.moorage.protocol.AesGcm.TAG_BYTES;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.SecretKeySpec;

/**
 * A key of 256 bits that seals messages with AES-256-GCM. A sealed message is:
 *
 * <pre>
 * salt (12 bytes) | counter (4 bytes) | frames of up to 64 KiB, each followed by its tag (16 bytes)
 * </pre>
 *
 * <p>Several nodes use one key for years, which is too many messages for random nonces (NIST SP 800-38D, section 8.3). So each instance
 * draws a salt, derives a subkey from it with HMAC-SHA256, and counts its messages. It draws the next salt after about 4 GiB. The nonce
 * consists of the counter, the number of the frame and a mark of the last frame, so frames cannot be reordered or cut off (STREAM, Hoang
 * et al. 2015). Thread-safe.
 */
public final class DataKey {
    public static final int BYTES = AesGcm.KEY_BYTES;

    /** Takes the place of a key's id for data that is not encrypted. */
    public static final long PLAIN = 0;

    private static final int SALT_BYTES = 12;
    private static final int HEADER_BYTES = SALT_BYTES + Integer.BYTES;

    private static final long SUBKEY_LIMIT_BYTES = 4L << 30;
    private static final int MAX_CACHED_SUBKEYS = 1024;

    private final ByteString secret;
    private final long id;
    private final Map<ByteString, SecretKeySpec> subkeys = new ConcurrentHashMap<>();

    /** Guarded by this, as are the next two. */
    private byte[] salt;

    private int counter;
    private long sealedBytes = SUBKEY_LIMIT_BYTES;

    /** @throws IllegalArgumentException unless the secret has 32 bytes */
    public DataKey(ByteString secret) {
        if (secret.size() != BYTES) {
            throw new IllegalArgumentException("a key has " + BYTES + " bytes, not " + secret.size());
        }
        this.secret = secret;
        this.id = ByteBuffer.wrap(derive(ByteString.copyFromUtf8("id"))).getLong() | 1;
    }

    public static DataKey random() {
        return new DataKey(ByteString.copyFrom(AesGcm.randomBytes(BYTES)));
    }

    /** Identifies the key and reveals nothing about it. Never {@link #PLAIN}. */
    public long id() {
        return id;
    }

    public ByteString secret() {
        return secret;
    }

    /** @param context is not stored, and must be the same for {@link #open} */
    public byte[] seal(byte[] plain, byte[] context) {
        int frames = Math.max(1, (plain.length + FRAME_BYTES - 1) / FRAME_BYTES);
        byte[] sealed = new byte[HEADER_BYTES + plain.length + frames * TAG_BYTES];
        writeHeader(sealed);
        try {
            for (int frame = 0; frame < frames; frame++) {
                int from = frame * FRAME_BYTES;
                run(
                        cipher(Cipher.ENCRYPT_MODE, sealed, frame, frames, context),
                        plain,
                        from,
                        Math.min(FRAME_BYTES, plain.length - from),
                        sealed,
                        offsetOf(frame));
            }
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM cannot encrypt", e);
        }
        return sealed;
    }

    /** @throws GeneralSecurityException if the message was changed, or sealed with another key or context */
    public byte[] open(byte[] sealed, byte[] context) throws GeneralSecurityException {
        int frames = 1 + (sealed.length - HEADER_BYTES - 1) / (FRAME_BYTES + TAG_BYTES);
        if (sealed.length < offsetOf(frames - 1) + TAG_BYTES) {
            throw new AEADBadTagException("the message is cut off");
        }
        byte[] plain = new byte[sealed.length - HEADER_BYTES - frames * TAG_BYTES];
        for (int frame = 0; frame < frames; frame++) {
            int from = offsetOf(frame);
            int length = Math.min(FRAME_BYTES + TAG_BYTES, sealed.length - from);
            run(
                    cipher(Cipher.DECRYPT_MODE, sealed, frame, frames, context),
                    sealed,
                    from,
                    length,
                    plain,
                    frame * FRAME_BYTES);
        }
        return plain;
    }

    /** Passes a copy of the frame, because the arrays may be long: see {@link BulkCrypto}. */
    private static void run(Cipher cipher, byte[] in, int from, int length, byte[] out, int to)
            throws GeneralSecurityException {
        byte[] result = cipher.doFinal(Arrays.copyOfRange(in, from, from + length));
        System.arraycopy(result, 0, out, to, result.length);
    }

    private static int offsetOf(int frame) {
        return HEADER_BYTES + frame * (FRAME_BYTES + TAG_BYTES);
    }

    private synchronized void writeHeader(byte[] sealed) {
        if (sealedBytes >= SUBKEY_LIMIT_BYTES) {
            salt = AesGcm.randomBytes(SALT_BYTES);
            counter = 0;
            sealedBytes = 0;
        }
        sealedBytes += sealed.length;
        ByteBuffer.wrap(sealed).put(salt).putInt(counter++);
    }

    private Cipher cipher(int mode, byte[] sealed, int frame, int frames, byte[] context)
            throws GeneralSecurityException {
        if (subkeys.size() > MAX_CACHED_SUBKEYS) {
            subkeys.clear();
        }
        SecretKeySpec subkey = subkeys.computeIfAbsent(
                ByteString.copyFrom(sealed, 0, SALT_BYTES), drawn -> new SecretKeySpec(derive(drawn), "AES"));
        byte[] nonce = ByteBuffer.allocate(AesGcm.NONCE_BYTES)
                .put(sealed, SALT_BYTES, Integer.BYTES)
                .putInt(frame)
                .putInt(frame == frames - 1 ? 1 : 0)
                .array();
        Cipher cipher = AesGcm.cipher(mode, subkey, nonce);
        cipher.updateAAD(context);
        return cipher;
    }

    private byte[] derive(ByteString input) {
        return Hashing.hmacSha256(secret.toByteArray())
                .hashBytes(input.toByteArray())
                .asBytes();
    }
}
