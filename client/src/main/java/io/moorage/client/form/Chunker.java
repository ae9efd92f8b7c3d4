package io.moorage.client.form;

import com.google.protobuf.ByteString;
import io.moorage.protocol.BulkCrypto;
import io.moorage.protocol.StoreLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import javax.crypto.Mac;

/**
 * Cuts content into chunks at content-defined boundaries, so that an insertion changes only the chunks around it: FastCDC with
 * normalization level 2 (Xia et al., USENIX ATC 2016). The volume's key decides both the cuts and the hashes, so neither tells what a chunk
 * holds.
 *
 * <p>Chunks have 128 KiB to 2 MiB, on average about 600 KiB. An entry has a limited number of extents, so they have 1 to 4 MiB after the
 * first GiB of a file. Changing any constant keeps all data readable, but new chunks would match no stored one. Not thread-safe.
 */
public final class Chunker {
    /** Bytes of a file behind this position are not cut into chunks. */
    public static final long MAX_POSITION = 64L << 30;

    /** Holds two of the longest chunks. */
    public static final int BUFFER_BYTES = 8 << 20;

    private static final long LONG_CHUNKS_POSITION = 1L << 30;

    /** @param bits the normal length is 2 to this power */
    private record Sizes(int min, int bits, int max) {}

    private static final Sizes SHORT = new Sizes(128 << 10, 19, 2 << 20);
    private static final Sizes LONG = new Sizes(1 << 20, 21, BUFFER_BYTES / 2);

    /** The next bytes of a content. */
    public record Chunk(ByteString hash, int length) {}

    private final Mac hmac;
    private final long[] gear = new long[256];

    /** The body's buffer is too long to pass to the HMAC, see {@link BulkCrypto}. */
    private final byte[] slice = new byte[32 << 10];

    public Chunker(ByteString key) {
        hmac = BulkCrypto.hmacSha256(key.toByteArray());
        // The algorithm of java.util.Random is specified, so every JDK draws the same table.
        Random random = new Random(ByteBuffer.wrap(hmac.doFinal()).getLong());
        Arrays.setAll(gear, i -> random.nextLong());
    }

    /**
     * Fills a buffer and returns the whole chunks in it, without consuming them. Returns none only at the end of the content.
     *
     * @param position in the file of the body's first byte
     */
    public List<Chunk> next(BodyBuffer body, long position) throws IOException {
        return next(body, position, BUFFER_BYTES);
    }

    /** Returns the shortest buffer for a body. The length is -1 if it is not known. The buffer's length does not change the chunks. */
    public static int minBufferBytes(long position, long length) {
        return length >= 0 && position + length <= LONG_CHUNKS_POSITION ? SHORT.max() : LONG.max();
    }

    /** Like {@link #next(BodyBuffer, long)}, with a buffer of at least {@link #minBufferBytes}. */
    public List<Chunk> next(BodyBuffer body, long position, int bufferBytes) throws IOException {
        int available = body.fill(bufferBytes);
        List<Chunk> chunks = new ArrayList<>();
        for (int done = 0; done < available; ) {
            Sizes sizes = position + body.consumed() + done < LONG_CHUNKS_POSITION ? SHORT : LONG;
            if (available - done < sizes.max() && !body.endsAfter(available)) {
                break;
            }
            int offset = body.offset() + done;
            int length = cut(body.bytes(), offset, Math.min(sizes.max(), available - done), sizes);
            chunks.add(new Chunk(hash(body.bytes(), offset, length), length));
            done += length;
        }
        return chunks;
    }

    private ByteString hash(byte[] bytes, int offset, int length) {
        // The first byte sets these hashes apart from those of inline extents.
        hmac.update((byte) 0);
        for (int done = 0; done < length; done += slice.length) {
            int part = Math.min(slice.length, length - done);
            System.arraycopy(bytes, offset + done, slice, 0, part);
            hmac.update(slice, 0, part);
        }
        return ByteString.copyFrom(hmac.doFinal(), 0, StoreLimits.CHUNK_HASH_BYTES);
    }

    private int cut(byte[] bytes, int offset, int max, Sizes sizes) {
        int normal = Math.min(max, 1 << sizes.bits());
        long strict = -1L << Long.SIZE - sizes.bits() - 2;
        long lenient = strict << 4;
        long fingerprint = 0;
        for (int i = sizes.min(); i < max; i++) {
            fingerprint = (fingerprint << 1) + gear[bytes[offset + i] & 0xff];
            if ((fingerprint & (i < normal ? strict : lenient)) == 0) {
                return i + 1;
            }
        }
        return max;
    }
}
