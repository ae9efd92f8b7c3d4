package io.moorage.mount.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.mount.budget.BufferPool;
import io.moorage.mount.budget.DaemonBudget;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.MountClock;
import io.moorage.mount.remote.Waiter;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Read-ahead gives the present bytes or none, whatever is read, changed or fails, and returns all its buffers. */
class ReadAheadProperties {
    private static final int BUFFERS = 10;
    private static final int SIZE = 40 << 20;
    private static final BufferPool POOL = new BufferPool(BUFFERS, DaemonBudget.READ_AHEAD_BYTES);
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
        final List<CompletableFuture<Void>> running = new ArrayList<>();

        @Override
        public long generation() {
            return generation;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public void fetch(Segment segment) {
            fetches++;
            fetchedBytes += segment.length;
            ByteBuffer rest = bytes((int) segment.offset, segment.length);
            boolean fails = failsHalfway;
            running.add(CompletableFuture.runAsync(() -> fill(segment, rest, fails), task -> new Thread(task).start()));
        }

        private static void fill(Segment segment, ByteBuffer rest, boolean fails) {
            try {
                segment.fill(target -> {
                    if (fails && rest.position() > rest.limit() / 2) {
                        throw new EOFException();
                    }
                    int count = Math.min(100_000, target.remaining());
                    target.put(rest.slice(rest.position(), count));
                    rest.position(rest.position() + count);
                });
            } catch (IOException e) {
                assertThat(fails).isTrue();
            } catch (Errno e) {
                assertThat(segment.hasGivenUp()).isTrue();
            } finally {
                segment.end();
            }
        }

        void close(ReadAhead readAhead) {
            readAhead.clear();
            running.forEach(CompletableFuture::join);
            assertThat(POOL.available()).isEqualTo(BUFFERS);
        }

        ByteBuffer bytes(int offset, int length) {
            return ByteBuffer.wrap(CONTENT).slice(generation + offset, Math.max(0, Math.min(length, size - offset)));
        }

        boolean read(ReadAhead readAhead, int offset, int length) {
            return readAhead.read(
                    Waiter.upTo(Duration.ofMinutes(1)),
                    this,
                    offset,
                    length,
                    parts -> assertBytes(parts, offset, length));
        }

        void assertBytes(List<ByteBuffer> parts, int offset, int length) {
            ByteBuffer all = ByteBuffer.allocate(length);
            parts.forEach(all::put);
            assertThat(all.flip().mismatch(bytes(offset, length))).isEqualTo(-1);
        }
    }

    @Property(seed = "1", tries = 20)
    void givesPresentBytes(@ForAll long seed) {
        Random random = new Random(seed);
        ShiftingFile file = new ShiftingFile();
        ReadAhead readAhead = new ReadAhead(POOL, MountClock.SYSTEM);
        int offset = 0;
        int hits = 0;
        for (int i = 0; i < 150; i++) {
            switch (random.nextInt(60)) {
                case 0 -> offset = random.nextInt(SIZE);
                case 1 -> offset = Math.max(0, offset - random.nextInt(3 << 20));
                case 3 -> offset = (offset + random.nextInt(12 << 20)) % SIZE;
                case 2 -> {
                    file.generation++;
                    file.size = SIZE - random.nextInt(SIZE / 4);
                }
                default -> file.failsHalfway = random.nextInt(10) == 0;
            }
            int length = 1 + random.nextInt(1 << 20);
            hits += file.read(readAhead, offset, length) ? 1 : 0;
            offset = (offset + length) % SIZE;
        }
        file.close(readAhead);
        assertThat(hits).isPositive();
    }

    @Property(seed = "1", tries = 1)
    void fetchesEachByteOnceForASequentialReaderAndNoneForARandomOne() {
        ShiftingFile file = new ShiftingFile();
        ReadAhead readAhead = new ReadAhead(POOL, MountClock.SYSTEM);
        int length = 128 * 1024;
        for (int offset = SIZE - length; offset > 0; offset -= 3 * length) {
            assertThat(file.read(readAhead, offset, length)).isFalse();
        }
        assertThat(file.fetches).isZero();
        for (int offset = 0; offset < SIZE; offset += length) {
            assertThat(file.read(readAhead, offset, length)).isEqualTo(offset > 0);
        }
        file.close(readAhead);
        assertThat(file.fetchedBytes).isEqualTo(SIZE - length);
        assertThat(file.fetches).isLessThan(5);
    }

    /** The kernel sends the next read before the former one is answered. */
    @Example
    void keepsTheBytesOfAReadThatLaterOnesHavePassed() {
        ShiftingFile file = new ShiftingFile();
        ReadAhead readAhead = new ReadAhead(POOL, MountClock.SYSTEM);
        int length = 1 << 20;
        file.read(readAhead, 0, length);
        for (int at = length; at + 3 * length <= SIZE; at += 3 * length) {
            int offset = at;
            boolean isHit = readAhead.read(Waiter.upTo(Duration.ofMinutes(1)), file, offset, length, parts -> {
                assertThat(file.read(readAhead, offset + length, length)).isTrue();
                assertThat(file.read(readAhead, offset + 2 * length, length)).isTrue();
                file.assertBytes(parts, offset, length);
            });
            assertThat(isHit).isTrue();
        }
        file.close(readAhead);
        assertThat(file.fetchedBytes).isEqualTo(SIZE - length);
    }
}
