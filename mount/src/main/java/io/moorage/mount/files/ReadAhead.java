package io.moorage.mount.files;

import io.moorage.mount.budget.BufferPool;
import io.moorage.mount.budget.DaemonBudget;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.MountClient;
import io.moorage.mount.remote.Waiter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the bytes that a sequential reader of one open file will want next. Thread-safe.
 *
 * <p>It keeps up to four adjacent segments, which grow with the length of the run from 256 KiB to 4 MiB. A read can be answered while its
 * segment still arrives. It is only a cache: when a segment fails, is outdated, or no buffer is free, the caller reads for itself.
 */
@NullMarked
final class ReadAhead {
    private static final int MIN_SEGMENT_BYTES = 256 * 1024;
    private static final int MAX_SEGMENTS = 4;

    /** A reader that has two segments leaves this many buffers to others. */
    private static final int RESERVED_BUFFERS = 6;

    private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A range of the file in one buffer. As a waiter, it gives up when it is no longer wanted. */
    final class Segment implements Waiter {
        final long offset;
        final int length;
        private final long generation;
        private final ByteBuffer buffer;
        private int filled;
        private boolean ended;
        /** The list, the fetcher, and each read. */
        private int users = 2;

        private volatile boolean dropped;

        private Segment(long offset, int length, long generation, ByteBuffer buffer) {
            this.offset = offset;
            this.length = length;
            this.generation = generation;
            this.buffer = buffer;
        }

        @Override
        public boolean hasGivenUp() {
            return dropped;
        }

        /** Reads all its bytes. A second attempt is refused, because reads may be using the bytes of the first. */
        void fill(MountClient.Body body) throws IOException {
            synchronized (this) {
                if (filled > 0) {
                    throw new Errno(Errno.EAGAIN);
                }
            }
            ByteBuffer target = buffer.slice(0, length);
            while (target.hasRemaining()) {
                body.readSome(target);
                synchronized (this) {
                    filled = target.position();
                    notifyAll();
                }
            }
        }

        /** The fetcher must call this once, whether it has succeeded or not. */
        synchronized void end() {
            ended = true;
            notifyAll();
            release();
        }

        private long limit() {
            return offset + length;
        }

        private synchronized @Nullable ByteBuffer await(Waiter waiter, long from, long to) {
            waiter.await(this, () -> ended || offset + filled >= to);
            return offset + filled >= to ? buffer.slice((int) (from - offset), (int) (to - from)) : null;
        }

        private synchronized void retain() {
            users++;
        }

        private synchronized void release() {
            if (--users == 0) {
                pool.give(buffer);
            }
        }
    }

    /** The file that is read. */
    interface Source {
        /** Changes with the bytes and the size. */
        long generation();

        long size();

        /** Fills and ends a segment on another thread. The generation must change before it gets bytes of a later one. */
        void fetch(Segment segment);
    }

    private final BufferPool pool;
    private final List<Segment> segments = new ArrayList<>(0);
    private long expectedOffset;
    private long runBytes;
    private long usedAt;

    ReadAhead(BufferPool pool) {
        this.pool = pool;
    }

    /** Returns a segment for the start of the file, which the caller fills and ends; null if no buffer is free. */
    synchronized @Nullable Segment startWith(int length, long generation) {
        clear();
        usedAt = System.nanoTime();
        return add(0, length, generation, RESERVED_BUFFERS);
    }

    /** Passes the bytes of a range to {@code reply}, fewer at the end of the file. Returns false if it does not have them. */
    boolean read(Waiter waiter, Source source, long offset, int length, Consumer<List<ByteBuffer>> reply) {
        long generation = source.generation();
        long size = source.size();
        long end = Math.min(offset + length, size);
        List<Segment> used = offset < end ? plan(source, generation, size, offset, end) : List.of();
        try {
            List<ByteBuffer> parts = new ArrayList<>();
            long position = offset;
            for (Segment segment : used) {
                ByteBuffer part = segment.await(waiter, position, Math.min(end, segment.limit()));
                if (part == null) {
                    clear();
                    return false;
                }
                parts.add(part);
                position += part.remaining();
            }
            if (parts.isEmpty() || source.generation() != generation) {
                return false;
            }
            reply.accept(parts);
            return true;
        } finally {
            used.forEach(Segment::release);
        }
    }

    /** Starts the fetches that are due. Returns the segments that cover a range, retained, or none. */
    private synchronized List<Segment> plan(Source source, long generation, long size, long offset, long end) {
        usedAt = System.nanoTime();
        if (!segments.isEmpty() && segments.get(0).generation != generation) {
            clear();
        }
        boolean inSegments = !segments.isEmpty() && offset >= segments.get(0).offset && offset < fetchedUpTo();
        if (!inSegments && offset != expectedOffset) {
            clear();
        }
        while (!segments.isEmpty() && segments.get(0).limit() <= offset) {
            drop(segments.remove(0));
        }
        boolean sequential = runBytes > 0;
        runBytes += end - offset;
        expectedOffset = end;
        long next = segments.isEmpty() ? offset : fetchedUpTo();
        while (sequential && next < Math.min(size, end + 8 * runBytes) && segments.size() < MAX_SEGMENTS) {
            long wanted = Math.min(DaemonBudget.SEGMENT_BYTES, Math.max(MIN_SEGMENT_BYTES, 4 * runBytes));
            Segment segment = add(
                    next, (int) Math.min(wanted, size - next), generation, segments.size() < 2 ? 0 : RESERVED_BUFFERS);
            if (segment == null) {
                break;
            }
            source.fetch(segment);
            next = segment.limit();
        }
        if (next < end) {
            return List.of();
        }
        List<Segment> covering =
                segments.stream().filter(segment -> segment.offset < end).toList();
        covering.forEach(Segment::retain);
        return covering;
    }

    private long fetchedUpTo() {
        return segments.get(segments.size() - 1).limit();
    }

    private @Nullable Segment add(long offset, int length, long generation, int reserve) {
        ByteBuffer buffer = pool.poll(reserve);
        if (buffer == null) {
            return null;
        }
        Segment segment = new Segment(offset, length, generation, buffer);
        segments.add(segment);
        return segment;
    }

    private static void drop(Segment segment) {
        segment.dropped = true;
        segment.release();
    }

    /** Frees the buffers of a reader that has paused. */
    synchronized void clearIfIdle() {
        if (!segments.isEmpty() && System.nanoTime() - usedAt > MAX_IDLE_NANOS) {
            clear();
        }
    }

    synchronized void clear() {
        segments.forEach(ReadAhead::drop);
        segments.clear();
        runBytes = 0;
    }
}
