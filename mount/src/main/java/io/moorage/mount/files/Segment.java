package io.moorage.mount.files;

import io.moorage.mount.budget.BufferPool;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.MountClient;
import io.moorage.mount.remote.MountClock;
import io.moorage.mount.remote.Waiter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A range of a file that one call fetches for a {@link ReadAhead}. Thread-safe.
 *
 * <p>Its bytes pass through a ring buffer, so it may be much longer than the buffer: the fetcher waits until the reads have moved on. A read
 * {@linkplain #claim claims} its bytes, which keeps them from being overwritten. As a waiter, a segment gives up when it has been dropped
 * and has no claims. All offsets are those of the file.
 */
@NullMarked
public final class Segment implements Waiter {

    /** The bytes of one read. Must be closed. */
    final class Claim implements AutoCloseable {
        private final long from;
        private final long to;

        private Claim(long from, long to) {
            this.from = from;
            this.to = to;
        }

        /** Waits for the bytes, and adds them to a list. Returns false if the fetch has ended without them. */
        boolean await(Waiter waiter, List<ByteBuffer> parts) {
            synchronized (Segment.this) {
                waiter.waitsFor("bytes that are being read ahead");
                waiter.await(Segment.this, () -> ended || filledUpTo >= to);
                if (filledUpTo < to) {
                    return false;
                }
            }
            for (long at = from; at < to; at += parts.get(parts.size() - 1).remaining()) {
                parts.add(slice(at, to));
            }
            return true;
        }

        @Override
        public void close() {
            synchronized (Segment.this) {
                claims.remove(this);
                changed();
            }
        }
    }

    public final long offset;
    public final int length;
    final long generation;

    private final BufferPool pool;
    private final ByteBuffer ring;
    private final MountClock clock;
    private final List<Claim> claims = new ArrayList<>(2);
    private long filledUpTo;

    /** Bytes before this may have been overwritten. */
    private long keptFrom;

    /** The start of the furthest claim so far. */
    private long readFrom;

    private boolean isFetcherWaiting;
    private boolean ended;
    private boolean dropped;
    private boolean released;

    /** Gives the buffer back to the pool after {@link #end}, {@link #drop} and the last claim. */
    Segment(long offset, int length, long generation, BufferPool pool, ByteBuffer ring, MountClock clock) {
        this.clock = clock;
        this.offset = offset;
        this.length = length;
        this.generation = generation;
        this.pool = pool;
        this.ring = ring;
        this.filledUpTo = offset;
        this.keptFrom = offset;
        this.readFrom = offset;
    }

    long limit() {
        return offset + length;
    }

    @Override
    public MountClock clock() {
        return clock;
    }

    @Override
    public synchronized boolean hasGivenUp() {
        return dropped && claims.isEmpty();
    }

    /** Claims the part of a range that is in this segment, which must be shorter than the buffer. Returns null if it was overwritten. */
    synchronized @Nullable Claim claim(long from, long to) {
        Claim claim = new Claim(Math.max(from, offset), Math.min(to, limit()));
        if (claim.from < keptFrom) {
            return null;
        }
        claims.add(claim);
        readFrom = Math.max(readFrom, claim.from);
        changed();
        return claim;
    }

    /** Makes the call for its range, takes the bytes, and ends. */
    public void fetch(Consumer<MountClient.Receiver> call) {
        try {
            call.accept((response, body) -> {
                if (response.getLength() == length) {
                    fill(body);
                }
            });
        } catch (Errno e) {
            // A read that needs these bytes asks again, and gets the error itself.
        } finally {
            end();
        }
    }

    /** Reads all its bytes. A second attempt is refused, because reads may be using the bytes of the first. */
    void fill(MountClient.Body body) throws IOException {
        synchronized (this) {
            if (filledUpTo > offset) {
                throw new Errno(Errno.EAGAIN);
            }
        }
        for (long at = offset; at < limit(); ) {
            ByteBuffer target = slice(at, awaitRoom());
            body.readSome(target);
            at += target.position();
            arrived(at);
        }
    }

    /** Returns the offset up to which the fetcher may write. */
    private synchronized long awaitRoom() {
        isFetcherWaiting = true;
        await(this, () -> neededFrom() + ring.capacity() > filledUpTo);
        isFetcherWaiting = false;
        // A quarter at a time, so that a read which was overtaken by the next one still finds its bytes.
        long end = Math.min(limit(), Math.min(neededFrom() + ring.capacity(), filledUpTo + ring.capacity() / 4));
        keptFrom = Math.max(keptFrom, end - ring.capacity());
        return end;
    }

    private long neededFrom() {
        long from = readFrom;
        for (Claim claim : claims) {
            from = Math.min(from, claim.from);
        }
        return from;
    }

    private synchronized void arrived(long upTo) {
        long before = filledUpTo;
        filledUpTo = upTo;
        for (Claim claim : claims) {
            if (before < claim.to && claim.to <= upTo) {
                notifyAll();
            }
        }
    }

    /** Returns a range, or its bytes up to the end of the ring. */
    private ByteBuffer slice(long from, long to) {
        int start = (int) ((from - offset) % ring.capacity());
        return ring.slice(start, (int) Math.min(to - from, ring.capacity() - start));
    }

    /** The fetcher must call this once, whether it has succeeded or not. */
    synchronized void end() {
        ended = true;
        notifyAll();
        changed();
    }

    /** Tells that no more claims follow. */
    synchronized void drop() {
        dropped = true;
        changed();
    }

    private void changed() {
        if (ended && hasGivenUp() && !released) {
            released = true;
            pool.give(ring);
        } else if (isFetcherWaiting) {
            notifyAll();
        }
    }
}
