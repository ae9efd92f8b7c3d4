package io.moorage.admin.checksum;

import com.dynatrace.hash4j.hashing.HashStream128;
import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import net.jpountz.xxhash.StreamingXXHash64;
import net.jpountz.xxhash.XXHashFactory;
import org.jspecify.annotations.NullMarked;

/** The three variants of xxHash, with the seed 0 and in their canonical form, which is big-endian. */
@NullMarked
final class XxHashes {
    private interface Input {
        void accept(byte[] bytes, int offset, int length);
    }

    private record Running(Input input, Supplier<ByteBuffer> result) implements RunningChecksum {
        @Override
        public void update(byte[] bytes, int offset, int length) {
            input.accept(bytes, offset, length);
        }

        @Override
        public byte[] value() {
            ByteBuffer filled = result.get().flip();
            byte[] value = new byte[filled.remaining()];
            filled.get(value);
            return value;
        }
    }

    private XxHashes() {}

    static RunningChecksum xxh64() {
        // The native implementation keeps its state outside the heap until it is closed.
        StreamingXXHash64 hash = XXHashFactory.safeInstance().newStreamingHash64(0);
        return new Running(hash::update, () -> ByteBuffer.allocate(Long.BYTES).putLong(hash.getValue()));
    }

    static RunningChecksum xxh3() {
        HashStream64 hash = Hashing.xxh3_64().hashStream();
        return new Running(hash::putBytes, () -> ByteBuffer.allocate(Long.BYTES).putLong(hash.getAsLong()));
    }

    static RunningChecksum xxh128() {
        HashStream128 hash = Hashing.xxh3_128().hashStream();
        return new Running(hash::putBytes, () -> {
            HashValue128 value = hash.get();
            return ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(value.getMostSignificantBits())
                    .putLong(value.getLeastSignificantBits());
        });
    }
}
