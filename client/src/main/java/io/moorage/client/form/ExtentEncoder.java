package io.moorage.client.form;

import static io.moorage.client.form.FrameCipher.FRAME_BYTES;
import static io.moorage.client.form.FrameCipher.TAG_BYTES;

import com.google.protobuf.ByteString;
import io.moorage.protocol.AesGcm;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentForm;
import io.moorage.protocol.v1.FormPolicy;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;

/**
 * Compresses and encrypts extents, one after the other, as their bytes arrive. The first piece of each extent is the sample: the extent is
 * compressed only if that piece shrinks by a tenth, and by more than the lengths of all frames take. So compression never makes an extent
 * longer. Uses about 1 MiB. Not thread-safe.
 */
public final class ExtentEncoder {
    /** Most bytes in a call of {@link #write}. */
    public static final int PIECE_BYTES = 512 * 1024;

    private static final int LENGTHS_PER_FRAME_BYTES = 2 * Integer.BYTES;

    /** Takes the stored bytes of an extent. */
    public interface Sink {
        /** @param length a multiple of 64 KiB, except in the last call; below 1 MiB */
        void accept(byte[] bytes, int offset, int length, boolean isLast);
    }

    private final FormPolicy policy;
    private final CRC32C plainCrc = new CRC32C();
    private byte[] compressed = new byte[0];

    /** Encoded bytes that the sink has not got yet. */
    private ByteBuffer pending = ByteBuffer.allocate(0);

    private ExtentForm.Builder form;
    private FrameCipher cipher;
    private ByteBuffer ends;
    private boolean mayCompress;
    private int maxLength;
    private int plainLength;
    private int sentLength;

    public ExtentEncoder(FormPolicy policy) {
        this.policy = policy;
    }

    /** Returns the policy for one content: without compression if its size or type is excluded. @param length -1 if unknown */
    public static FormPolicy policyFor(FormPolicy policy, String contentType, long length) {
        String type = contentType.split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
        List<String> excluded = policy.getExcludedMediaTypesList();
        boolean isExcluded = length >= 0 && length < policy.getMinBytes()
                || excluded.contains(type)
                || excluded.contains(type.split("/", 2)[0] + "/*");
        return isExcluded ? policy.toBuilder().clearCodec().build() : policy;
    }

    static int frames(int plainLength) {
        return (plainLength + FRAME_BYTES - 1) / FRAME_BYTES;
    }

    /** Begins an extent of at most so many plain bytes. Returns the most bytes that it takes when stored. */
    public int begin(int maxPlainLength) {
        return begin(maxPlainLength, true);
    }

    /** Like {@link #begin(int)}, but can leave this extent uncompressed whatever the policy says. */
    public int begin(int maxPlainLength, boolean mayCompress) {
        this.mayCompress = mayCompress;
        form = ExtentForm.newBuilder();
        maxLength = maxPlainLength;
        plainLength = 0;
        sentLength = 0;
        plainCrc.reset();
        pending.clear();
        ends = ByteBuffer.allocate(frames(maxLength) * Integer.BYTES);
        if (policy.getKeyGeneration() == 0) {
            return maxLength;
        }
        byte[] key = AesGcm.randomBytes(AesGcm.KEY_BYTES);
        cipher = new FrameCipher(key);
        form.setKey(ByteString.copyFrom(key)).setKeyGeneration(policy.getKeyGeneration());
        return maxLength + frames(maxLength) * TAG_BYTES;
    }

    /** Encodes the next bytes. @param length at least 1; a multiple of 64 KiB, except in the last call */
    public void write(byte[] plain, int offset, int length, boolean isLast, Sink sink) {
        List<ByteBuffer> frames = compress(FrameCodec.split(plain, offset, length), length);
        int number = frames(plainLength);
        plainLength += length;
        if (!isCompressed() && cipher == null) {
            sink.accept(plain, offset, length, isLast);
            return;
        }
        plainCrc.update(plain, offset, length);
        reserve(length);
        for (ByteBuffer frame : frames) {
            append(frame, number, isLast && number == frames(plainLength) - 1);
            number++;
        }
        if (isLast && isCompressed()) {
            pending.put(ends.flip());
        }
        int ready = pending.position() - (isLast ? 0 : pending.position() % StoreLimits.BLOCK_BYTES);
        if (ready > 0) {
            sink.accept(pending.array(), 0, ready, isLast);
            sentLength += ready;
            pending.flip().position(ready).compact();
        }
    }

    /** Lets other uploads use this encoder's memory. It keeps less than a block, and takes new memory for further bytes. */
    public void release() {
        PieceArrays.release(compressed);
        compressed = new byte[0];
        if (pending.capacity() > pending.position()) {
            pending = ByteBuffer.allocate(pending.position()).put(pending.flip());
        }
    }

    /** Whether the present extent is compressed; known after its first piece. */
    public boolean isCompressed() {
        return form.getCodec() != Codec.CODEC_NONE;
    }

    /** Describes the finished extent by its plain bytes and its form. @param stored with length and CRC32C of what the sink got */
    public Extent.Builder describe(Extent stored) {
        Extent.Builder extent = stored.toBuilder();
        if (isCompressed() || cipher != null) {
            extent.setForm(form.setEncodedLength(stored.getStoredLength()).setEncodedCrc32C(stored.getCrc32C()))
                    .setLength(plainLength)
                    .setStoredLength(plainLength)
                    .setCrc32C((int) plainCrc.getValue());
        }
        return extent;
    }

    private List<ByteBuffer> compress(List<ByteBuffer> frames, int length) {
        boolean isSample = plainLength == 0 && mayCompress && policy.getCodec() != Codec.CODEC_NONE;
        if (!isSample && !isCompressed()) {
            return frames;
        }
        if (compressed.length < length + FrameCodec.MAX_GROWTH_BYTES) {
            compressed = PieceArrays.borrow(length + FrameCodec.MAX_GROWTH_BYTES);
        }
        List<ByteBuffer> shorter = FrameCodec.compress(policy.getCodec(), policy.getLevel(), frames, compressed);
        int saved = length - shorter.stream().mapToInt(ByteBuffer::remaining).sum();
        if (isSample && saved > Math.max(length / 10, frames(maxLength) * LENGTHS_PER_FRAME_BYTES)) {
            form.setCodec(policy.getCodec()).setLevel(policy.getLevel());
        }
        return isCompressed() ? shorter : frames;
    }

    private void reserve(int length) {
        int needed = StoreLimits.BLOCK_BYTES + length + frames(length) * (Integer.BYTES + TAG_BYTES) + ends.capacity();
        if (pending.capacity() < needed) {
            pending = ByteBuffer.allocate(needed).put(pending.flip());
        }
    }

    private void append(ByteBuffer frame, int number, boolean isLast) {
        if (isCompressed()) {
            pending.putInt(frame.remaining() + (cipher == null ? 0 : TAG_BYTES));
        }
        if (cipher == null) {
            pending.put(frame);
        } else {
            cipher.encrypt(number, isLast, frame, pending);
        }
        ends.putInt(sentLength + pending.position());
    }
}
