package io.moorage.sdk.internal.wire;

import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.NullMarked;

/** A stream whose subclass implements only the reading into an array. */
@NullMarked
public abstract class ArrayReadingStream extends InputStream {
    @Override
    public final int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public abstract int read(byte[] target, int offset, int length) throws IOException;
}
