package io.moorage.mount.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.mount.budget.BufferPool;
import io.moorage.mount.budget.DaemonBudget;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Read-ahead gives the present bytes or none, whatever is read, changed or fails, and returns all its buffers. */
class ReadAheadProperties {
    private static final int BUFFERS = 10;
    private static final int SIZE = 12 << 20;
    private static final BufferPool POOL = new BufferPool(BUFFERS, DaemonBudget.SEGMENT_BYTES);
    private static final byte[] CONTENT = new byte[SIZE + 1000];

    static {
        new Random(1).nextBytes(CONTENT);
    }

    /** A file whose bytes shift by one with each generation. */
    private static final class ShiftingFile implements ReadAhead.Source {
        int generation;
        int size = SIZE;
        int fetches;
        long fetchedBytes;
        boolean failsHalfway;

        @Override
        public long generation() {
            return generation;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public void fetch(ReadAhead.Segment segment) {
            fetches++;
            fetchedBytes += segment.length;
            ByteBuffer rest = bytes((int) segment.offset, segment.length);
            try {
                segment.fill(target -> {
                    if (failsHalfway && target.position() > 0) {
                        throw new EOFException();
                    }
                    int count = Math.min(100_000, rest.remaining());
                    target.put(rest.slice(rest.position(), count));
                    rest.position(rest.position() + count);
                });
            } catch (IOException e) {
                assertThat(failsHalfway).isTrue();
            } finally {
                segment.end();
            }
        }

        ByteBuffer bytes(int offset, int length) {
            return ByteBuffer.wrap(CONTENT).slice(generation + offset, Math.max(0, Math.min(length, size - offset)));
        }

        boolean read(ReadAhead readAhead, int offset, int length) {
            return readAhead.read(() -> true, this, offset, length, parts -> {
                ByteBuffer all = ByteBuffer.allocate(length);
                parts.forEach(all::put);
                assertThat(all.flip().mismatch(bytes(offset, length))).isEqualTo(-1);
            });
        }
    }

    @Property(seed = "1", tries = 20)
    void givesPresentBytes(@ForAll long seed) {
        Random random = new Random(seed);
        ShiftingFile file = new ShiftingFile();
        ReadAhead readAhead = new ReadAhead(POOL);
        int offset = 0;
        int hits = 0;
        for (int i = 0; i < 150; i++) {
            switch (random.nextInt(25)) {
                case 0 -> offset = random.nextInt(SIZE);
                case 1 -> offset = Math.max(0, offset - random.nextInt(300_000));
                case 2 -> {
                    file.generation++;
                    file.size = SIZE - random.nextInt(SIZE / 4);
                }
                default -> file.failsHalfway = random.nextInt(10) == 0;
            }
            int length = 1 + random.nextInt(300_000);
            hits += file.read(readAhead, offset, length) ? 1 : 0;
            offset = (offset + length) % SIZE;
        }
        readAhead.clear();
        assertThat(hits).isPositive();
        assertThat(POOL.available()).isEqualTo(BUFFERS);
    }

    @Property(seed = "1", tries = 1)
    void fetchesEachByteOnceForASequentialReaderAndNoneForARandomOne() {
        ShiftingFile file = new ShiftingFile();
        ReadAhead readAhead = new ReadAhead(POOL);
        int length = 128 * 1024;
        for (int offset = SIZE - length; offset > 0; offset -= 3 * length) {
            assertThat(file.read(readAhead, offset, length)).isFalse();
        }
        assertThat(file.fetches).isZero();
        for (int offset = 0; offset < SIZE; offset += length) {
            assertThat(file.read(readAhead, offset, length)).isEqualTo(offset > 0);
        }
        readAhead.clear();
        assertThat(file.fetchedBytes).isEqualTo(SIZE - length);
        assertThat(file.fetches).isLessThan(10);
    }
}
