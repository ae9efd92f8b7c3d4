package io.moorage.client.transfer;

import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.rpc.NodeChannels;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.bulk.BulkMessage;
import io.moorage.protocol.bulk.BulkMethods;
import io.moorage.protocol.v1.DiscardExtentsRequest;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ErrorDetail;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentServiceGrpc;
import io.moorage.protocol.v1.FinishExtent;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.OpenExtent;
import io.moorage.protocol.v1.WriteExtentRequest;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Uploads bytes of one entry as extents, to all replicas of one group at once. {@link ContentUpload} uses several for a long entry.
 *
 * <pre>
 *   begin(), write():  one extent -> sent to every replica -> synced there -> acknowledged
 *   end():             no more bytes follow
 *   awaitDurable():    every extent is acknowledged by enough replicas
 *   committed():       the caller has committed the entry that refers to the extents
 * </pre>
 *
 * <p><b>Durability.</b> An extent counts when a majority of the replicas has synced it to disk. Later extents are sent
 * meanwhile, at most {@value #MAX_UNACKNOWLEDGED} ahead.
 *
 * <p><b>Leader changes.</b> Replicas take extents whether or not they lead. Only the command that commits the entry
 * needs the leader; {@link io.moorage.client.rpc.GroupCalls} finds the new one.
 *
 * <p><b>Memory.</b> A chunk is sent only when every live replica can take it, hence about two chunks are buffered, which
 * the replicas share. A replica that takes nothing for the stall time is dropped, as long as enough others remain; it fetches
 * the extents later.
 *
 * <p><b>Clean-up.</b> Extents of an upload that is not committed are discarded on all replicas. If that fails, the
 * replicas remove them as orphans (extents.orphan-grace).
 *
 * <p><b>Threads.</b> One thread writes and waits; network threads report acknowledgements and failures. The monitor of
 * this object guards everything, also the fields of its {@link UploadStream}s, and is notified at every change.
 */
final class ExtentUpload implements AutoCloseable {
    /** More extents on their way would only fill the page caches of the replicas. */
    private static final int MAX_UNACKNOWLEDGED = 16;

    private static final long REPEATED_STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Duration RETRY_AFTER = Duration.ofSeconds(2);

    private final ExtentPlacement.Place place;
    private final VolumeRef volume;
    private final NodeChannels channels;
    private final long stallNanos;
    private final long timeoutNanos;
    private final int needed;
    private final List<UploadStream> streams = new ArrayList<>();
    private final List<Extent> extents = new ArrayList<>();
    /** Acknowledgements so far of each extent that needs more, by the lower half of its id. */
    private final Map<Long, Integer> unacknowledged = new HashMap<>();

    private long openedAtMs = Long.MAX_VALUE;
    private boolean committed;

    /** The extent that is being written; null between two extents. */
    private OpenExtent current;

    private int extentLength;
    private final Crc32c extentCrc = new Crc32c();

    /**
     * @param stall how long a replica may take no data before it is dropped
     * @param timeout how long the upload may make no progress before it fails
     */
    ExtentUpload(
            ExtentPlacement.Place place,
            GroupDirectory.Route route,
            NodeChannels channels,
            Duration stall,
            Duration timeout) {
        this.place = place;
        this.volume = place.group();
        this.channels = channels;
        this.stallNanos = stall.toNanos();
        this.timeoutNanos = timeout.toNanos();
        this.needed = route.majority();
        for (Member member : route.members()) {
            UploadStream stream = new UploadStream(this, member);
            streams.add(stream);
            ClientCalls.asyncBidiStreamingCall(
                    channels.bulk(member.getServiceAddress()).newCall(BulkMethods.WRITE, CallOptions.DEFAULT), stream);
        }
    }

    /** Begins the next extent. @param capacity most bytes that it may get */
    synchronized void begin(long idHigh, int capacity) {
        long low = ThreadLocalRandom.current().nextLong() | StoreLimits.INLINE_IDS;
        current = OpenExtent.newBuilder()
                .setGroupId(volume.group().toBytes())
                .setVolumeId(volume.id())
                .setIdHigh(idHigh)
                .setIdLow(low)
                .setCapacity(capacity)
                .build();
        extentLength = 0;
        extentCrc.reset();
    }

    /**
     * Sends bytes of the present extent. The array may be reused when this returns.
     *
     * @param length a multiple of 64 KiB, except in the extent's last call
     */
    void write(byte[] data, int from, int length, boolean isLast) {
        send(data, from, length, isLast, false);
    }

    /**
     * Like {@link #write}, but returns only when the bytes have left this process' queues. Many uploads take turns at this, so a replica
     * that has just stalled one of them gets less time from the others.
     */
    void writeThrough(byte[] data, int from, int length, boolean isLast) {
        send(data, from, length, isLast, true);
        long start = System.nanoTime();
        // A buffer is freed under its connection's lock, and so cannot notify this object's monitor.
        for (UploadStream stream : streams) {
            while (!awaitDrained(stream) && keepsWaitingFor(stream, System.nanoTime() - start)) {}
        }
    }

    private static boolean awaitDrained(UploadStream stream) {
        try {
            return stream.awaitDrained(REPEATED_STALL_NANOS);
        } catch (InterruptedException e) {
            throw interrupted();
        }
    }

    private synchronized boolean keepsWaitingFor(UploadStream stream, long waitedNanos) {
        checkProgress(waitedNanos, true);
        return stream.alive();
    }

    private synchronized void send(byte[] data, int from, int length, boolean isLast, boolean takesTurn) {
        WriteExtentRequest.Builder request = WriteExtentRequest.newBuilder();
        if (extentLength == 0) {
            request.setOpen(isLast ? current.toBuilder().setCapacity(length).build() : current);
        }
        for (int at = from; at < from + length; at += StoreLimits.BLOCK_BYTES) {
            int bytes = Math.min(StoreLimits.BLOCK_BYTES, from + length - at);
            int crc = Crc32c.of(data, at, bytes);
            request.addBlockCrc32C(crc);
            extentCrc.append(crc, bytes);
        }
        extentLength += length;

        if (isLast) {
            request.setFinish(finish());
        }
        await(
                () -> unacknowledged.size() <= MAX_UNACKNOWLEDGED
                        && streams.stream().allMatch(s -> !s.alive() || s.ready()),
                takesTurn);
        ByteBuf shared = BulkMessage.BUFFERS.directBuffer(length, length);
        try {
            sendToAll(new BulkMessage<>(request.build(), shared.writeBytes(data, from, length)), takesTurn);
        } finally {
            shared.release();
        }
    }

    private FinishExtent finish() {
        int crc = extentCrc.value();
        Extent.Builder extent = Extent.newBuilder()
                .setIdHigh(current.getIdHigh())
                .setIdLow(current.getIdLow())
                .setLength(extentLength)
                .setStoredLength(extentLength)
                .setCrc32C(crc);
        if (place.owner().isPresent()) {
            extent.setGroupId(volume.group().toBytes());
        }
        extents.add(extent.build());
        unacknowledged.put(current.getIdLow(), 0);
        current = null;
        return FinishExtent.newBuilder().setLength(extentLength).setCrc32C(crc).build();
    }

    private void sendToAll(BulkMessage<WriteExtentRequest> request, boolean isWatched) {
        for (UploadStream stream : streams) {
            if (stream.alive()) {
                try {
                    stream.send(request, isWatched);
                } catch (IllegalStateException e) {
                    // The replica closed the stream a moment ago; onError reports why.
                    stream.markFailed(
                            unavailable("the stream to " + stream.member().getNodeId() + " was closed"));
                }
            }
        }
    }

    /** Returns the extent that was finished last. */
    synchronized Extent last() {
        return extents.get(extents.size() - 1);
    }

    /** Tells the replicas that no more extents follow. */
    synchronized void end() {
        streams.forEach(UploadStream::end);
    }

    /** Waits until enough replicas have synced all extents. */
    synchronized void awaitDurable() {
        await(() -> unacknowledged.isEmpty(), false);
    }

    ExtentPlacement.Place place() {
        return place;
    }

    /** The extents that were sent, in order; all of them after {@link #end}. */
    synchronized List<Extent> extents() {
        return List.copyOf(extents);
    }

    /** When the first replica opened the upload, by its clock; known after {@link #awaitDurable}. */
    synchronized long openedAtMs() {
        return openedAtMs;
    }

    /** Keeps the extents on {@link #close}, because the entry was or may have been committed. */
    synchronized void committed() {
        committed = true;
    }

    /** Ends the upload, and discards its extents unless they were committed. */
    @Override
    public synchronized void close() {
        if (committed) {
            // The streams stay open, so that slower replicas receive what was sent to them.
            return;
        }
        streams.forEach(stream -> stream.drop(unavailable("the upload was cancelled")));
        if (extents.isEmpty()) {
            return;
        }
        DiscardExtentsRequest discard = DiscardExtentsRequest.newBuilder()
                .setGroupId(volume.group().toBytes())
                .setVolumeId(volume.id())
                .addAllExtents(extents)
                .build();
        for (UploadStream stream : streams) {
            ExtentServiceGrpc.newFutureStub(channels.to(stream.member().getServiceAddress()))
                    .withDeadlineAfter(10, TimeUnit.SECONDS)
                    .discard(discard);
        }
    }

    synchronized void wake() {
        notifyAll();
    }

    synchronized void opened(long atMs) {
        openedAtMs = Math.min(openedAtMs, atMs);
        notifyAll();
    }

    synchronized void acknowledged(long idLow) {
        Integer count = unacknowledged.get(idLow);
        if (count != null) {
            if (count + 1 >= needed) {
                unacknowledged.remove(idLow);
            } else {
                unacknowledged.put(idLow, count + 1);
            }
        }
        notifyAll();
    }

    synchronized void failed(UploadStream stream, ErrorDetail why) {
        stream.markFailed(why);
        notifyAll();
    }

    /** Waits until a condition holds that other threads bring about. Fails when too few replicas are left. */
    private void await(BooleanSupplier condition, boolean takesTurn) {
        long start = System.nanoTime();
        while (true) {
            checkEnoughAlive();
            if (condition.getAsBoolean()) {
                return;
            }
            checkProgress(System.nanoTime() - start, takesTurn);
            try {
                TimeUnit.NANOSECONDS.timedWait(this, TimeUnit.MILLISECONDS.toNanos(200));
            } catch (InterruptedException e) {
                throw interrupted();
            }
        }
    }

    /** Fails after the timeout, and drops the replicas that have stalled. */
    private void checkProgress(long waitedNanos, boolean takesTurn) {
        if (waitedNanos > timeoutNanos) {
            throw MoorageException.retryable(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "the replicas of group " + volume.group() + " accepted no data for " + timeoutNanos / 1_000_000_000
                            + " s",
                    RETRY_AFTER);
        }
        if (waitedNanos > (takesTurn ? Math.min(stallNanos, REPEATED_STALL_NANOS) : stallNanos)) {
            dropStalled(waitedNanos > stallNanos);
        }
    }

    private static MoorageException interrupted() {
        Thread.currentThread().interrupt();
        return new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "the upload was interrupted");
    }

    /** @param isOverdue false: drops only the replicas that have recently stalled another transfer */
    private void dropStalled(boolean isOverdue) {
        for (UploadStream stream : streams) {
            String address = stream.member().getServiceAddress();
            boolean isStalled = stream.alive() && !(stream.ready() && stream.isDrained());
            if (isStalled && alive() > needed && (isOverdue || channels.hasStalled(address))) {
                stream.drop(unavailable("replica " + stream.member().getNodeId() + " does not keep up"));
                if (isOverdue) {
                    channels.noteStall(address);
                }
            }
        }
    }

    private long alive() {
        return streams.stream().filter(UploadStream::alive).count();
    }

    /** Too few live replicas are no failure if every extent has all its acknowledgements already. */
    private void checkEnoughAlive() {
        if (alive() >= needed || unacknowledged.isEmpty() && current == null && !extents.isEmpty()) {
            return;
        }
        List<ErrorDetail> failures = streams.stream()
                .filter(s -> !s.alive())
                .map(UploadStream::failure)
                .toList();
        ErrorDetail worst = failures.stream()
                .max(Comparator.comparingInt(ExtentUpload::weight))
                .orElseThrow();
        String nodes = streams.stream()
                .filter(s -> !s.alive())
                .map(s -> s.member().getNodeId() + ": " + s.failure().getMessage())
                .reduce((a, b) -> a + "; " + b)
                .orElse("");
        throw MoorageException.retryable(
                worst.getCode() == ErrorCode.ERROR_CODE_INTERNAL ? ErrorCode.ERROR_CODE_UNAVAILABLE : worst.getCode(),
                "only " + alive() + " of " + streams.size() + " replicas take data, " + needed + " are needed (" + nodes
                        + ")",
                RETRY_AFTER);
    }

    /** Ranks failures by how much they explain: a full disk says more than a closed connection. */
    private static int weight(ErrorDetail detail) {
        return switch (detail.getCode()) {
            case ERROR_CODE_VOLUME_NOT_FOUND -> 5;
            case ERROR_CODE_DISK_FULL -> 4;
            case ERROR_CODE_SLOW_DOWN -> 3;
            case ERROR_CODE_UNAVAILABLE -> 2;
            default -> 1;
        };
    }

    private static ErrorDetail unavailable(String message) {
        return ErrorDetail.newBuilder()
                .setCode(ErrorCode.ERROR_CODE_UNAVAILABLE)
                .setMessage(message)
                .build();
    }
}
