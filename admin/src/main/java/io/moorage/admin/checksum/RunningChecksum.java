package io.moorage.admin.checksum;

import io.moorage.protocol.BulkCrypto;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.zip.Checksum;

/** A digest or CRC that is being computed. Not thread-safe. */
public interface RunningChecksum {
    void update(byte[] bytes, int offset, int length);

    /** The value, big-endian. Call it once, at the end. */
    byte[] value();

    /** @param digest name of a digest of the JDK */
    static RunningChecksum of(String digest) {
        return new BackgroundDigest(BulkCrypto.digest(digest));
    }

    /** @param length of the value in bytes */
    static RunningChecksum of(Checksum checksum, int length) {
        return new RunningChecksum() {
            @Override
            public void update(byte[] bytes, int offset, int n) {
                checksum.update(bytes, offset, n);
            }

            @Override
            public byte[] value() {
                return MultipartDigests.toBytes(checksum.getValue(), length);
            }
        };
    }

    /** Returns a stream that only feeds checksums with what is written to it. */
    static OutputStream output(List<RunningChecksum> checksums) {
        return new OutputStream() {
            @Override
            public void write(int b) {
                write(new byte[] {(byte) b}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                checksums.forEach(checksum -> checksum.update(bytes, offset, length));
            }
        };
    }

    /** Returns a stream that feeds checksums with what is read through it. */
    static InputStream input(InputStream in, List<RunningChecksum> checksums) {
        return new FilterInputStream(in) {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                int n = in.read(bytes, offset, length);
                if (n > 0) {
                    checksums.forEach(checksum -> checksum.update(bytes, offset, n));
                }
                return n;
            }
        };
    }
}
