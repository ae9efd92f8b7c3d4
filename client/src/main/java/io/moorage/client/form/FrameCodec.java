package io.moorage.client.form;

import static io.moorage.client.form.FrameCipher.FRAME_BYTES;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdException;
import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.ErrorCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;

/** Compresses and decompresses frames with LZ4 or zstd. */
final class FrameCodec {
    /** Both codecs make a frame longer by less than this. */
    static final int MAX_GROWTH_BYTES = 1024;

    private FrameCodec() {}

    /** Cuts bytes into frames, without copying them. */
    static List<ByteBuffer> split(byte[] plain, int offset, int length) {
        List<ByteBuffer> frames = new ArrayList<>();
        for (int done = 0; done < length; done += FRAME_BYTES) {
            frames.add(ByteBuffer.wrap(plain, offset + done, Math.min(FRAME_BYTES, length - done)));
        }
        return frames;
    }

    /**
     * Returns each frame compressed, or unchanged if that is not shorter.
     *
     * @param space for the compressed frames: {@link #MAX_GROWTH_BYTES} longer than all plain ones
     */
    static List<ByteBuffer> compress(Codec codec, int level, List<ByteBuffer> frames, byte[] space) {
        List<ByteBuffer> compressed = new ArrayList<>();
        try (ZstdCompressCtx zstd = codec == Codec.CODEC_ZSTD ? new ZstdCompressCtx().setLevel(level) : null) {
            int used = 0;
            for (ByteBuffer frame : frames) {
                int length = zstd != null
                        ? zstd.compressByteArray(
                                space, used, space.length - used, frame.array(), frame.position(), frame.remaining())
                        : LZ4Factory.fastestInstance()
                                .fastCompressor()
                                .compress(frame.array(), frame.position(), frame.remaining(), space, used);
                if (length < frame.remaining()) {
                    compressed.add(ByteBuffer.wrap(space, used, length));
                    used += length;
                } else {
                    compressed.add(frame);
                }
            }
        }
        return compressed;
    }

    /** @throws MoorageException CORRUPT unless the frame has exactly {@code plainLength} bytes */
    static void decompress(Codec codec, byte[] frame, int length, byte[] plain, int plainLength) {
        try {
            long found = switch (codec) {
                case CODEC_ZSTD -> Zstd.decompressByteArray(plain, 0, plainLength, frame, 0, length);
                case CODEC_LZ4 ->
                    LZ4Factory.fastestInstance().safeDecompressor().decompress(frame, 0, length, plain, 0, plainLength);
                default ->
                    throw new MoorageException(
                            ErrorCode.ERROR_CODE_INTERNAL,
                            "the data has a compression that this release does not know; upgrade it");
            };
            if (found != plainLength) {
                throw ExtentDecoder.corrupt("a frame has " + found + " bytes instead of " + plainLength);
            }
        } catch (LZ4Exception | ZstdException e) {
            throw ExtentDecoder.corrupt("a frame cannot be decompressed (" + e.getMessage() + ")");
        }
    }
}
