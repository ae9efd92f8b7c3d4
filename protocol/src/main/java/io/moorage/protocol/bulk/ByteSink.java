package io.moorage.protocol.bulk;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/** Takes the bytes of an extent or a shard, in order. */
@NullMarked
public interface ByteSink {
    /** Takes bytes that are valid until this returns. It may move their position, and must not change them. */
    void accept(ByteBuffer bytes) throws IOException;
}
