package io.moorage.protocol.bulk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Queues the outgoing frames of a connection, writes them as fast as the socket takes them, and tells calls when they may send. Thread-safe.
 *
 * <p><b>Order.</b> Data waits here, not yet encrypted, so the three copies of an upload share one buffer. A frame without data overtakes the
 * data of other calls.
 *
 * <p><b>Memory.</b> The bytes of a message are <i>unsettled</i> until the server has given credit for them, or, on a server, until they leave
 * the queue. A call is ready while it has less than a window of them. No thread waits for a call that has sent its last message, so the
 * unsettled bytes of all such calls, the <i>backlog</i>, have a limit of their own: beyond it, no call is ready. On a server, data also
 * counts against the {@link SendBudget} of all connections, until the socket has taken it.
 */
@NullMarked
final class BulkSender {

    /** Data that is encrypted and written in one turn of the event loop. */
    private static final int BATCH_BYTES = 1 << 20;

    /** The window while memory is scarce. A server gives credit only for this much. */
    static final int SCARCE_WINDOW_BYTES = BulkConnection.REQUEST_WINDOW_BYTES / 2;

    /** @param isSettledByCredit false: by leaving the queue */
    record Limits(int windowBytes, int backlogBytes, boolean isSettledByCredit) {}

    /** @param lane null for a frame that belongs to none */
    private record Queued(BulkFrame frame, @Nullable Lane lane) {
        int dataBytes() {
            return lane != null && lane.fieldsAreData
                    ? frame.messageBytes()
                    : frame.data().readableBytes();
        }
    }

    private final Channel channel;
    private final Limits limits;
    private final BooleanSupplier isMemoryScarce;

    /** Null on a client, whose uploads are bounded before they get here. */
    private final SendBudget.@Nullable Share share;

    @GuardedBy("this")
    private final Deque<Queued> urgent = new ArrayDeque<>();

    /** Frames with data, and the later frames of their calls. */
    @GuardedBy("this")
    private final Deque<Queued> waiting = new ArrayDeque<>();

    /** The lanes that may still send. */
    @GuardedBy("this")
    private final Set<Lane> lanes = new HashSet<>();

    @GuardedBy("this")
    private long backlog;

    @GuardedBy("this")
    private boolean isDrainScheduled;

    @GuardedBy("this")
    private boolean isClosed;

    BulkSender(Channel channel, Limits limits, @Nullable SendBudget budget, BooleanSupplier isMemoryScarce) {
        this.share = budget == null ? null : budget.newShare();
        this.isMemoryScarce = isMemoryScarce;
        this.channel = channel;
        this.limits = limits;
    }

    /** Opens a lane whose messages overtake data unless they have some. */
    Lane openLane(Runnable onReady) {
        return openLane(onReady, false);
    }

    /**
     * @param onReady is called on the event loop, without a lock, when the lane may have become ready
     * @param fieldsAreData whether all its messages wait for the socket, as data does. A server's handler must then count its last message
     *     itself, as {@link SendBudget.Share#hasRoom} describes
     */
    synchronized Lane openLane(Runnable onReady, boolean fieldsAreData) {
        Lane lane = new Lane(onReady, fieldsAreData);
        lanes.add(lane);
        return lane;
    }

    /** Sends a frame without data ahead of all data. */
    void sendUrgent(BulkFrame frame) {
        synchronized (this) {
            if (!isClosed) {
                urgent.add(new Queued(frame, null));
            }
        }
        flush();
    }

    /** Lets the event loop write what is queued. */
    void flush() {
        synchronized (this) {
            if (isDrainScheduled || !canWrite()) {
                return;
            }
            isDrainScheduled = true;
        }
        channel.eventLoop().execute(this::drain);
    }

    /** Drops the queued frames, and all later ones. */
    synchronized void close() {
        isClosed = true;
        urgent.clear();
        waiting.forEach(queued -> queued.frame().release());
        waiting.clear();
        if (share != null) {
            share.close();
        }
    }

    @GuardedBy("this")
    private boolean canWrite() {
        return !urgent.isEmpty() || (!waiting.isEmpty() && channel.isWritable());
    }

    private void drain() {
        List<Queued> batch = takeBatch();
        try {
            write(batch);
        } catch (RuntimeException | OutOfMemoryError e) {
            // A part of a frame may be missing in the stream.
            channel.pipeline().fireExceptionCaught(e);
        }
        for (Queued queued : batch) {
            int bytes = queued.frame().messageBytes();
            queued.frame().release();
            if (queued.lane() != null && !limits.isSettledByCredit()) {
                queued.lane().settle(bytes);
            }
        }
        synchronized (this) {
            isDrainScheduled = canWrite();
            if (isDrainScheduled) {
                // Unlike an ordinary task, a scheduled one lets the event loop read from its sockets first.
                Future<?> _ = channel.eventLoop().schedule(this::drain, 0, TimeUnit.NANOSECONDS);
            }
        }
    }

    private synchronized List<Queued> takeBatch() {
        List<Queued> batch = new ArrayList<>(urgent);
        urgent.clear();
        int room = channel.isWritable() ? BATCH_BYTES : 0;
        while (!waiting.isEmpty() && (room > 0 || waiting.element().dataBytes() == 0)) {
            Queued next = waiting.remove();
            Objects.requireNonNull(next.lane()).waitingFrames--;
            room -= next.dataBytes();
            batch.add(next);
        }
        return batch;
    }

    /** Joins the heads of successive frames, because each buffer becomes at least one TLS record. */
    private void write(List<Queued> batch) {
        ChannelFuture last = null;
        long dataBytes = 0;
        int firstUnwritten = 0;
        for (int i = 0; i < batch.size(); i++) {
            ByteBuf data = batch.get(i).frame().data();
            dataBytes += batch.get(i).dataBytes();
            if (data.isReadable() || i == batch.size() - 1) {
                last = write(headsOf(batch.subList(firstUnwritten, i + 1)));
                firstUnwritten = i + 1;
            }
            if (data.isReadable()) {
                last = write(data.retainedSlice());
            }
        }
        if (last != null && dataBytes > 0) {
            long written = dataBytes;
            last.addListener(done -> giveBack(written));
        }
        channel.flush();
    }

    /** Netty would copy a buffer on the heap once more. */
    private static ByteBuf headsOf(List<Queued> frames) {
        int bytes = 0;
        for (Queued queued : frames) {
            bytes += queued.frame().headBytes();
        }
        ByteBuf heads = BulkMessage.BUFFERS.directBuffer(bytes, bytes);
        for (Queued queued : frames) {
            queued.frame().writeHead(heads);
        }
        return heads;
    }

    private ChannelFuture write(ByteBuf bytes) {
        return channel.write(bytes).addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
    }

    private void giveBack(long bytes) {
        if (share != null) {
            share.giveBack(bytes);
        }
    }

    /** The frames of one call. The sender's monitor guards the fields. */
    final class Lane {

        private final Runnable onReady;
        private final Runnable onRoom = this::wakeLater;
        private final boolean fieldsAreData;
        private long unsettled;

        /** Memory that short data takes beyond its length. It gets no credit, and counts as backlog until the call is closed. */
        private long padding;

        private int waitingFrames;
        private boolean hasEnded;

        private Lane(Runnable onReady, boolean fieldsAreData) {
            this.onReady = onReady;
            this.fieldsAreData = fieldsAreData;
        }

        boolean isReady() {
            synchronized (BulkSender.this) {
                return !isClosed
                        && !hasEnded
                        && unsettled < limits.windowBytes()
                        && backlog < limits.backlogBytes()
                        && (unsettled < SCARCE_WINDOW_BYTES || !isMemoryScarce.getAsBoolean())
                        && (share == null || share.hasRoom(fieldsAreData, onRoom));
            }
        }

        private void wakeLater() {
            if (channel.isOpen()) {
                channel.eventLoop().execute(onReady);
            }
        }

        /** Queues a frame until the next {@link #flush}. Does nothing after the end of the lane. */
        void add(BulkFrame frame) {
            synchronized (BulkSender.this) {
                if (isClosed || hasEnded) {
                    return;
                }
                unsettled += frame.messageBytes();
                if (limits.isSettledByCredit()) {
                    padding += frame.memoryBytes() - frame.data().readableBytes();
                }
                Queued queued = new Queued(frame.retained(), this);
                if (share != null && queued.dataBytes() > 0) {
                    share.take(queued.dataBytes());
                }
                if (waitingFrames > 0 || queued.dataBytes() > 0) {
                    waitingFrames++;
                    waiting.add(queued);
                } else {
                    urgent.add(queued);
                }
            }
        }

        /** Sends the last frame. */
        void end(BulkFrame last) {
            synchronized (BulkSender.this) {
                add(last);
                markEnded();
            }
            flush();
        }

        /** Ends the lane, and drops the data that it has not sent. For the event loop. */
        void discard() {
            synchronized (BulkSender.this) {
                markEnded();
                for (Iterator<Queued> all = waiting.iterator(); waitingFrames > 0 && all.hasNext(); ) {
                    Queued queued = all.next();
                    if (equals(queued.lane())) {
                        all.remove();
                        waitingFrames--;
                        giveBack(queued.dataBytes());
                        queued.frame().release();
                    }
                }
            }
            settle(Long.MAX_VALUE);
        }

        @GuardedBy("BulkSender.this")
        private void markEnded() {
            if (!hasEnded) {
                hasEnded = true;
                lanes.remove(this);
                unsettled += padding;
                backlog += unsettled;
            }
        }

        /** Settles up to so many bytes. For the event loop. */
        void settle(long bytes) {
            List<Lane> woken;
            synchronized (BulkSender.this) {
                long settled = Math.min(bytes, unsettled);
                if (hasEnded) {
                    woken = fallsBelow(backlog, settled, limits.backlogBytes()) ? List.copyOf(lanes) : List.of();
                    backlog -= settled;
                } else {
                    boolean hasRoom = fallsBelow(unsettled, settled, limits.windowBytes())
                            || fallsBelow(unsettled, settled, SCARCE_WINDOW_BYTES);
                    woken = hasRoom ? List.of(this) : List.of();
                }
                unsettled -= settled;
            }
            woken.forEach(lane -> lane.onReady.run());
        }
    }

    private static boolean fallsBelow(long value, long decrease, long limit) {
        return value >= limit && value - decrease < limit;
    }
}
