package io.moorage.api.s3.encryption;

import io.moorage.api.s3.body.BulkInputStream;
import io.moorage.client.EntryReader;
import io.moorage.client.form.BodyBuffer;
import io.moorage.client.form.FrameCipher;
import io.moorage.protocol.AesGcm;
import io.moorage.protocol.v1.Entry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * The stored format of encrypted bytes.
 *
 * <pre>
 * salt (32 bytes) | segment 0 | segment 1 | … | last segment
 * segment = AES-256-GCM ciphertext of 64 KiB, the last one of 0 to 64 KiB | tag (16 bytes)
 * </pre>
 *
 * <p>{@link FrameCipher} encrypts the segments, as it does the extents of encrypted volumes.
 * Each stream has a key of its own, derived from the key of the object and the salt, so that no nonce is used
 * twice with a key. An empty stream has one empty segment.
 *
 * <p>An object that was uploaded in parts is a sequence of such streams. To read a range, the decrypting reader fetches
 * the segments that overlap it, and the salt of the first stream if the range begins behind it.
 */
final class EncryptedStream {
    static final int SEGMENT_BYTES = FrameCipher.FRAME_BYTES;
    static final int TAG_BYTES = FrameCipher.TAG_BYTES;
    static final int ENCRYPTED_SEGMENT_BYTES = SEGMENT_BYTES + TAG_BYTES;
    static final int SALT_BYTES = ObjectKey.SALT_BYTES;

    private EncryptedStream() {}

    /** Number of segments of a stream. @param plainSize in bytes */
    private static long segments(long plainSize) {
        return Math.max(1, (plainSize + SEGMENT_BYTES - 1) / SEGMENT_BYTES);
    }

    /** Size of a stream once it is encrypted, in bytes. */
    static long encryptedSize(long plainSize) {
        return SALT_BYTES + plainSize + TAG_BYTES * segments(plainSize);
    }

    /** Encrypts what it reads from another stream. Buffers one segment. Not thread-safe. */
    static final class Encrypting extends BulkInputStream implements BodyBuffer.BufferedSource {
        private final InputStream plain;
        private final FrameCipher cipher;
        /** The first byte of the next segment; -1 before the first segment. */
        private int next = -1;

        /** Bytes to return next: the salt, then one encrypted segment. */
        private byte[] window;

        private int position;
        private int end;
        private long segment;
        private boolean ended;

        Encrypting(InputStream plain, ObjectKey objectKey) {
            this.plain = plain;
            byte[] salt = AesGcm.randomBytes(SALT_BYTES);
            this.cipher = objectKey.streamCipher(salt);
            this.window = salt;
            this.end = salt.length;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            if (position == end && !encryptNext()) {
                return -1;
            }
            int n = Math.min(length, end - position);
            System.arraycopy(window, position, bytes, offset, n);
            position += n;
            return n;
        }

        /** Reads one byte ahead, because a segment must know whether it is the last. */
        private boolean encryptNext() throws IOException {
            if (ended) {
                return false;
            }
            window = new byte[SEGMENT_BYTES];
            int length = 0;
            if (next >= 0) {
                window[length++] = (byte) next;
            }
            length += plain.readNBytes(window, length, SEGMENT_BYTES - length);
            // An UploadBody verifies its digests when its end is read.
            next = plain.read();
            if (length < SEGMENT_BYTES && next >= 0) {
                throw new IllegalStateException("the stream returned data after its end");
            }
            ended = next < 0;
            ByteBuffer out = ByteBuffer.allocate(length + TAG_BYTES);
            cipher.encrypt(segment, ended, ByteBuffer.wrap(window, 0, length), out);
            end = out.position();
            window = out.array();
            position = 0;
            segment++;
            return true;
        }

        @Override
        public void close() throws IOException {
            plain.close();
        }
    }

    /** Reads an encrypted entry as plain text; offsets and lengths count plain bytes. Not thread-safe. */
    static final class DecryptingReader implements EntryReader {
        private final EntryReader stored;
        private final ObjectKey key;
        private final List<Long> sizes;

        /** @param sizes plain sizes of the entry's streams in bytes */
        DecryptingReader(EntryReader stored, ObjectKey key, List<Long> sizes) {
            this.stored = stored;
            this.key = key;
            this.sizes = List.copyOf(sizes);
        }

        @Override
        public Entry entry() {
            return stored.entry();
        }

        @Override
        public void transferTo(long offset, long length, OutputStream out) throws IOException {
            long size = sizes.stream().mapToLong(Long::longValue).sum();
            if (offset < 0 || length < 0 || offset + length > size) {
                throw new IndexOutOfBoundsException(
                        "bytes " + offset + " to " + (offset + length) + " of an object of " + size);
            }
            Position first = position(offset);
            Position last = position(Math.max(offset, offset + length - 1));
            FrameCipher cipher = null;
            long from = first.streamStart();
            if (first.segment() > 0) {
                ByteArrayOutputStream salt = new ByteArrayOutputStream(SALT_BYTES);
                stored.transferTo(first.streamStart(), SALT_BYTES, salt);
                cipher = key.streamCipher(salt.toByteArray());
                from = first.segmentStart();
            }
            stored.transferTo(from, last.segmentEnd() - from, new Decrypting(out, key, sizes, first, cipher, length));
        }

        @Override
        public void checkReachable(long offset, long length) throws IOException {
            long from = position(offset).segmentStart();
            stored.checkReachable(from, position(offset + length - 1).segmentEnd() - from);
        }

        /** Finds the segment that holds a plain byte. */
        private Position position(long offset) {
            long plainBefore = 0;
            long streamStart = 0;
            int stream = 0;
            while (stream < sizes.size() - 1 && offset >= plainBefore + sizes.get(stream)) {
                plainBefore += sizes.get(stream);
                streamStart += encryptedSize(sizes.get(stream));
                stream++;
            }
            long size = sizes.get(stream);
            long inStream = Math.min(offset - plainBefore, size);
            long segment = Math.min(inStream / SEGMENT_BYTES, segments(size) - 1);
            long start = streamStart + SALT_BYTES + segment * ENCRYPTED_SEGMENT_BYTES;
            long end = start + Math.min(SEGMENT_BYTES, size - segment * SEGMENT_BYTES) + TAG_BYTES;
            return new Position(stream, segment, streamStart, start, end, inStream - segment * SEGMENT_BYTES);
        }

        @Override
        public void close() {
            stored.close();
        }
    }

    /**
     * Place of a plain byte.
     *
     * @param stream index of its stream
     * @param segment number of its segment in the stream
     * @param streamStart offset of the stream's salt in the stored bytes
     * @param segmentStart offset of the segment in the stored bytes
     * @param segmentEnd offset behind the segment in the stored bytes
     * @param inSegment offset of the byte in the segment's plain text
     */
    private record Position(
            int stream, long segment, long streamStart, long segmentStart, long segmentEnd, long inSegment) {}

    /** Decrypts what is written to it and passes the wanted range on. Buffers one segment. Not thread-safe. */
    private static final class Decrypting extends OutputStream {
        private final OutputStream out;
        private final ObjectKey objectKey;
        private final List<Long> sizes;
        private final byte[] encrypted = new byte[ENCRYPTED_SEGMENT_BYTES];
        private final byte[] plain = new byte[SEGMENT_BYTES];
        private int filled;
        private int stream;
        private long segment;
        /** Null: the salt of the next stream comes first. */
        private FrameCipher cipher;

        private long skip;
        private long left;

        /** @param cipher of the stream in which the bytes begin; null: its salt is the first that will be written */
        Decrypting(
                OutputStream out,
                ObjectKey objectKey,
                List<Long> sizes,
                Position first,
                FrameCipher cipher,
                long length) {
            this.out = out;
            this.objectKey = objectKey;
            this.sizes = sizes;
            this.stream = first.stream();
            this.segment = first.segment();
            this.cipher = cipher;
            this.skip = first.inSegment();
            this.left = length;
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            int from = offset;
            int end = offset + length;
            while (from < end) {
                int unit = unitBytes();
                int n = Math.min(unit - filled, end - from);
                System.arraycopy(bytes, from, encrypted, filled, n);
                filled += n;
                from += n;
                if (filled == unit) {
                    filled = 0;
                    takeUnit(unit);
                }
            }
        }

        /** Size of the salt or segment that is being gathered. */
        private int unitBytes() {
            return cipher == null
                    ? SALT_BYTES
                    : (int) Math.min(SEGMENT_BYTES, sizes.get(stream) - segment * SEGMENT_BYTES) + TAG_BYTES;
        }

        private void takeUnit(int bytes) throws IOException {
            if (cipher == null) {
                cipher = objectKey.streamCipher(Arrays.copyOf(encrypted, SALT_BYTES));
                return;
            }
            boolean last = segment == segments(sizes.get(stream)) - 1;
            cipher.decrypt(segment, last, ByteBuffer.wrap(encrypted, 0, bytes), ByteBuffer.wrap(plain));
            int n = bytes - TAG_BYTES;
            int from = (int) Math.min(skip, n);
            int length = (int) Math.min(left, n - from);
            skip -= from;
            left -= length;
            out.write(plain, from, length);
            segment++;
            if (last) {
                stream++;
                segment = 0;
                cipher = null;
            }
        }
    }
}
