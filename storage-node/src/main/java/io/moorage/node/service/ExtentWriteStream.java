package io.moorage.node.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.moorage.node.disk.DiskSpace;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentWriter;
import io.moorage.node.raft.RaftHost;
import io.moorage.node.store.command.Refusal;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.bulk.BulkMessage;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.FinishExtent;
import io.moorage.protocol.v1.OpenExtent;
import io.moorage.protocol.v1.WriteExtentRequest;
import io.moorage.protocol.v1.WriteExtentResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/**
 * A client's stream of extents, written one after another and acknowledged as they become durable. The transport delivers the next message when
 * {@link #onNext} returns, so that its flow-control window bounds the memory.
 */
final class ExtentWriteStream implements StreamObserver<BulkMessage<WriteExtentRequest>> {
    /**
     * Disk space is reserved for so many messages at a time. A crowd of slow clients would otherwise make the disk look full by the
     * lengths that they have announced.
     */
    private static final int PROMISED_MESSAGES = 8;

    private final RaftHost raft;
    private final DiskSpace space;

    private final ServerCallStreamObserver<WriteExtentResponse> call;
    private ExtentWriter current;
    /** Disk space that is still reserved for the current extent, see {@link DiskSpace#promise}. */
    private long promised;

    /** The part of the current extent's capacity for which no space was reserved yet. */
    private long unpromised;

    private int unacknowledged;
    private boolean halfClosed;
    private boolean failed;

    ExtentWriteStream(RaftHost raft, DiskSpace space, ServerCallStreamObserver<WriteExtentResponse> call) {

        this.raft = raft;
        this.space = space;

        this.call = call;
        call.setOnCancelHandler(this::cancelled);
    }

    @Override
    public void onNext(BulkMessage<WriteExtentRequest> message) {
        synchronized (this) {
            if (failed) {
                return;
            }
        }
        WriteExtentRequest request = message.fields();
        List<ByteBuffer> data =
                message.data().isReadable() ? List.of(message.data().nioBuffer()) : List.of();
        try {
            if (request.hasOpen()) {
                open(request.getOpen());
            }
            promise(message.data().readableBytes(), request.hasOpen());
            if (request.hasFinish()) {
                finish(request, data);
            } else if (!data.isEmpty()) {
                requireOpen().write(data, crcs(request));
                settle(message.data().readableBytes());
            }
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            fail(e);
        }
    }

    private void open(OpenExtent open) throws IOException {
        if (current != null) {
            throw Refusal.invalid("an extent was opened before the previous one was finished");
        }
        UUID group = GrpcCalls.groupId(open.getGroupId());
        if (ErasureCode.of(new GroupId(group)).isPresent()) {
            throw Refusal.invalid("group " + group + " is striped and takes no uploads; use a group of copies");
        }
        space.requireRoom();
        ExtentKey key = new ExtentKey(open.getVolumeId(), open.getIdHigh(), open.getIdLow());
        current = raft.replica(group).extents().create(key, open.getCapacity());
        synchronized (this) {
            unpromised = open.getCapacity();
            if (failed) {
                // The previous extent failed a moment ago.
                abortCurrent();
            }
        }
    }

    /** Reserves space for the next messages, unless this one has some. */
    private void promise(int messageBytes, boolean isFirst) throws IOException {
        synchronized (this) {
            if (promised >= messageBytes || current == null) {
                return;
            }
        }
        if (!isFirst) {
            space.requireRoomNow();
        }
        synchronized (this) {
            long more = current == null ? 0 : Math.min(unpromised, (long) PROMISED_MESSAGES * messageBytes);
            unpromised -= more;
            promised += more;
            space.promise(more);
        }
    }

    /** Releases the reservation for bytes that are on the disk, or will not arrive. */
    private synchronized void settle(long bytes) {
        long settled = Math.min(bytes, promised);
        promised -= settled;
        space.promise(-settled);
    }

    private ExtentWriter requireOpen() {
        if (current == null) {
            throw Refusal.invalid("received data before an extent was opened");
        }
        return current;
    }

    private void finish(WriteExtentRequest request, List<ByteBuffer> data) {
        FinishExtent finish = request.getFinish();
        ExtentWriter writer = requireOpen();

        current = null;
        settle(promised);
        synchronized (this) {
            unacknowledged++;
        }
        writer.finish(data, crcs(request), finish.getLength(), finish.getCrc32C())
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        fail(failure);
                    } else {
                        acknowledge(writer.key());
                    }
                });
    }

    private synchronized void acknowledge(ExtentKey key) {
        unacknowledged--;
        if (!failed) {
            call.onNext(WriteExtentResponse.newBuilder()
                    .setIdHigh(key.high())
                    .setIdLow(key.low())
                    .build());
            completeIfDone();
        }
    }

    private synchronized void fail(Throwable cause) {
        if (!failed) {
            failed = true;
            abortCurrent();
            call.onError(CallErrors.toStatus(cause));
        }
    }

    private void completeIfDone() {
        if (halfClosed && unacknowledged == 0) {
            call.onCompleted();
        }
    }

    @Override
    public synchronized void onCompleted() {
        halfClosed = true;
        abortCurrent();
        if (!failed) {
            completeIfDone();
        }
    }

    @Override
    public void onError(Throwable cause) {
        cancelled();
    }

    private synchronized void cancelled() {
        failed = true;
        abortCurrent();
    }

    private void abortCurrent() {
        ExtentWriter writer = current;
        current = null;
        if (writer != null) {
            settle(promised);
            writer.abort();
        }
    }

    private static int[] crcs(WriteExtentRequest request) {
        int[] crcs = new int[request.getBlockCrc32CCount()];
        for (int i = 0; i < crcs.length; i++) {
            crcs[i] = request.getBlockCrc32C(i);
        }
        return crcs;
    }
}
