package io.moorage.protocol.config;

import com.google.common.primitives.Bytes;
import org.jspecify.annotations.NullMarked;

/** Reads the keys and passwords that stored data depends on, as earlier releases did. See docs/development/design/old-encodings.md. */
@NullMarked
public final class OldKeys {
    private OldKeys() {}

    /** Adds a byte order mark if the first four bytes are two ASCII characters in UTF-16. Returns other bytes as they are. */
    public static byte[] withByteOrderMark(byte[] saved) {
        if (saved.length >= 4 && saved[0] > 0 && saved[1] == 0 && saved[2] > 0 && saved[3] == 0) {
            return Bytes.concat(new byte[] {(byte) 0xff, (byte) 0xfe}, saved);
        }
        if (saved.length >= 4 && saved[0] == 0 && saved[1] > 0 && saved[2] == 0 && saved[3] > 0) {
            return Bytes.concat(new byte[] {(byte) 0xfe, (byte) 0xff}, saved);
        }
        return saved;
    }
}
