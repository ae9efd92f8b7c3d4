package io.moorage.client.form;

import static io.moorage.client.form.FrameCipher.FRAME_BYTES;
import static io.moorage.client.form.FrameCipher.TAG_BYTES;

import com.google.protobuf.ByteString;
import io.moorage.client.MoorageException;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.bulk.BufferOutputStream;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/** Reads ranges of extents as plain bytes: requests the frames that overlap them, and decodes these as they arrive. Not thread-safe. */
public final class ExtentDecoder {
    /** Delivers stored bytes. */
    public interface Source {
        /** Writes all ranges in order. They have no form. */
        void read(List<Extent> ranges, OutputStream out) throws IOException;
    }

    /** A table has at most 8 KiB. */
    private static final int MAX_TABLES = 128;

    private final Source source;

    /** Tables of ends by their ranges. The next range continues in the same extent, or returns to it in a file that was overwritten. */
    private final Map<Extent, ByteBuffer> tables = new HashMap<>();

    /** The checksum of an extent's first frames. It continues across reads, because a download reads an extent in several windows. */
    private final CRC32C crc = new CRC32C();

    private long summedExtent;
    private int summedFrames;

    public ExtentDecoder(Source source) {
        this.source = source;
    }

    /** Writes the plain bytes of ranges. @throws MoorageException CORRUPT if stored bytes pass their checksums but cannot be decoded */
    public void read(List<Extent> ranges, OutputStream out) throws IOException {
        List<Extent> stored = new ArrayList<>();
        for (Extent range : ranges) {
            stored.add(storedRange(range));
        }
        if (ranges.stream().noneMatch(ExtentForms::isEncoded)) {
            source.read(stored, out);
            return;
        }
        Decoding decoding = new Decoding(ranges.iterator(), out);
        source.read(stored, decoding);
        if (decoding.left > 0 || decoding.ranges.hasNext()) {
            throw corrupt("its last frame is incomplete");
        }
    }

    private Extent storedRange(Extent range) throws IOException {
        if (!ExtentForms.isEncoded(range)) {
            return ExtentForms.stored(range);
        }
        int from = startOfFrame(range, range.getOffset() / FRAME_BYTES);
        int to = startOfFrame(range, ExtentEncoder.frames(range.getOffset() + range.getLength()));
        if (from < 0 || to <= from || to > range.getForm().getEncodedLength()) {
            throw corrupt("its table of frames is damaged");
        }
        return part(range, from, to);
    }

    /** @param frame up to the number of frames, which stands for their end */
    private int startOfFrame(Extent extent, int frame) throws IOException {
        int length = extent.getForm().getEncodedLength();
        if (extent.getForm().getCodec() == Codec.CODEC_NONE || frame == 0) {
            return Math.min(length, frame * (FRAME_BYTES + TAG_BYTES));
        }
        int frames = ExtentEncoder.frames(extent.getStoredLength());
        Extent wanted = part(extent, length - frames * Integer.BYTES, length);
        if (frame == frames) {
            return wanted.getOffset();
        }
        ByteBuffer table = tables.get(wanted);
        if (table == null) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream(wanted.getLength());
            source.read(List.of(wanted), bytes);
            table = ByteBuffer.wrap(bytes.toByteArray());
            if (tables.size() == MAX_TABLES) {
                tables.clear();
            }
            tables.put(wanted, table);
        }
        return table.getInt((frame - 1) * Integer.BYTES);
    }

    private static Extent part(Extent extent, int from, int to) {
        return ExtentForms.stored(extent).toBuilder()
                .setOffset(from)
                .setLength(to - from)
                .build();
    }

    static MoorageException corrupt(String why) {
        return new MoorageException(
                ErrorCode.ERROR_CODE_CORRUPT,
                "stored data was changed together with its checksums: " + why + "; restore the file from a backup");
    }

    /** Takes the stored bytes of all ranges. Buffers one frame. */
    private final class Decoding extends BufferOutputStream {
        private final Iterator<Extent> ranges;
        private final BufferOutputStream out;
        private final byte[] decrypted = new byte[FRAME_BYTES];
        private final byte[] plain = new byte[FRAME_BYTES];

        /** Gathers a frame or its length, up to the buffer's limit. */
        private final ByteBuffer unit = ByteBuffer.allocate(FRAME_BYTES + TAG_BYTES);

        private boolean isLengthNext;
        private Extent range;
        private FrameCipher cipher;
        private int frame;

        /** Plain bytes of the present range that are not written yet. */
        private int left;

        Decoding(Iterator<Extent> ranges, OutputStream out) {
            this.ranges = ranges;
            this.out = BufferOutputStream.of(out);
        }

        @Override
        public void accept(ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                if (left == 0) {
                    beginRange();
                }
                consume(bytes);
            }
        }

        private void beginRange() {
            if (!ranges.hasNext()) {
                throw corrupt("bytes follow its last frame");
            }
            range = ranges.next();
            left = range.getLength();
            frame = range.getOffset() / FRAME_BYTES;
            ByteString key = range.getForm().getKey();
            cipher = key.isEmpty() ? null : new FrameCipher(key.toByteArray());
            expectFrame();
        }

        private void expectFrame() {
            isLengthNext = range.getForm().getCodec() != Codec.CODEC_NONE;
            unit.clear().limit(isLengthNext ? Integer.BYTES : plainLength() + tagLength());
        }

        private void consume(ByteBuffer bytes) throws IOException {
            if (!ExtentForms.isEncoded(range)) {
                int taken = Math.min(left, bytes.remaining());
                out.accept(take(bytes, taken));
                left -= taken;
                return;
            }
            if (unit.put(take(bytes, Math.min(unit.remaining(), bytes.remaining())))
                    .hasRemaining()) {
                return;
            }
            if (isLengthNext) {
                int next = unit.getInt(0);
                if (next <= tagLength() || next > plainLength() + tagLength()) {
                    throw corrupt("frame " + frame + " has a length of " + next);
                }
                unit.clear().limit(next);
                isLengthNext = false;
            } else {
                writeFrame(decodeFrame());
            }
        }

        private byte[] decodeFrame() {
            byte[] bytes = unit.array();
            int length = unit.limit() - tagLength();
            if (cipher != null) {
                cipher.decrypt(frame, isLastFrame(), unit.flip(), ByteBuffer.wrap(decrypted));
                bytes = decrypted;
            }
            if (length == plainLength()) {
                return bytes;
            }
            FrameCodec.decompress(range.getForm().getCodec(), bytes, length, plain, plainLength());
            return plain;
        }

        private void writeFrame(byte[] bytes) throws IOException {
            if (frame == 0) {
                crc.reset();
                summedExtent = range.getIdLow();
                summedFrames = 0;
            }
            if (frame == summedFrames && range.getIdLow() == summedExtent) {
                crc.update(bytes, 0, plainLength());
                summedFrames++;
                if (isLastFrame() && (int) crc.getValue() != range.getCrc32C()) {
                    throw corrupt("it decodes to other bytes than were written");
                }
            }
            int from = Math.max(0, range.getOffset() - frame * FRAME_BYTES);
            int length = Math.min(left, plainLength() - from);
            out.write(bytes, from, length);
            left -= length;
            if (left > 0) {
                frame++;
                expectFrame();
            }
        }

        private boolean isLastFrame() {
            return frame == ExtentEncoder.frames(range.getStoredLength()) - 1;
        }

        private int plainLength() {
            return Math.min(FRAME_BYTES, range.getStoredLength() - frame * FRAME_BYTES);
        }

        private int tagLength() {
            return cipher == null ? 0 : TAG_BYTES;
        }
    }
}
