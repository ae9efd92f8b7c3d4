package io.moorage.client.transfer;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.moorage.client.VolumeRef;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.NodeChannels;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.DiscardExtentsRequest;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentServiceGrpc;
import io.moorage.protocol.v1.FinishExtent;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.OpenExtent;
import io.moorage.protocol.v1.ReadExtentsRequest;
import io.moorage.protocol.v1.WriteExtentRequest;
import io.moorage.protocol.v1.WriteExtentResponse;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;

/**
 * Copies and discards the extents of an upload. No log entry names them yet, so the replicas of their group cannot do that themselves.
 * The target compares its copy with the checksum of the bytes that the upload has sent. Thread-safe.
 */
@NullMarked
final class ExtentCopier {
    private static final int MESSAGE_BYTES = 4 * StoreLimits.BLOCK_BYTES;
    private static final long TIMEOUT_SECONDS = 30;

    /** Bounds the memory of all copies of a process to about 4 MiB. */
    private static final Semaphore COPIES = new Semaphore(4, true);

    /**
     * Bytes to be read.
     *
     * @param replicas those that have synced the extent; at least one
     */
    record Source(Extent extent, List<Member> replicas) {}

    private final NodeChannels channels;
    private final VolumeRef place;

    ExtentCopier(NodeChannels channels, VolumeRef place) {
        this.channels = channels;
        this.place = place;
    }

    /** Returns when the target has synced the extent, whose bytes are those of the sources, one after the other. */
    void copy(Extent extent, List<Source> sources, Member target)
            throws StatusException, TimeoutException, InterruptedException {
        if (has(target, extent)) {
            return;
        }
        COPIES.acquire();
        try {
            BlockingClientCall<WriteExtentRequest, WriteExtentResponse> call = ExtentServiceGrpc.newBlockingV2Stub(
                            channels.to(target.getServiceAddress()))
                    .write();
            try {
                write(extent, sources, call);
            } finally {
                call.cancel("the copy has ended", null);
            }
        } finally {
            COPIES.release();
        }
    }

    /** A replica may have the extent although its acknowledgement was lost. */
    private boolean has(Member member, Extent extent) {
        var request = ExtentCalls.missingRequest(place.group().toBytes(), place.id(), List.of(extent));
        return stub(member).findMissing(request.build()).getExtentsCount() == 0;
    }

    private void write(
            Extent extent, List<Source> sources, BlockingClientCall<WriteExtentRequest, WriteExtentResponse> call)
            throws StatusException, TimeoutException, InterruptedException {
        send(
                call,
                WriteExtentRequest.newBuilder()
                        .setOpen(OpenExtent.newBuilder()
                                .setGroupId(place.group().toBytes())
                                .setVolumeId(place.id())
                                .setIdHigh(extent.getIdHigh())
                                .setIdLow(extent.getIdLow())
                                .setCapacity(extent.getLength())));
        for (Source source : sources) {
            int replica = 0;
            for (int at = 0; at < source.extent().getLength(); ) {
                ByteString data;
                try {
                    data = read(source.replicas().get(replica), source.extent(), at);
                } catch (StatusRuntimeException e) {
                    if (++replica == source.replicas().size()) {
                        throw e;
                    }
                    continue;
                }
                WriteExtentRequest.Builder message =
                        WriteExtentRequest.newBuilder().setData(data);
                for (int block = 0; block < data.size(); block += StoreLimits.BLOCK_BYTES) {
                    message.addBlockCrc32C(
                            Crc32c.of(data.substring(block, Math.min(data.size(), block + StoreLimits.BLOCK_BYTES))));
                }
                send(call, message);
                at += MESSAGE_BYTES;
            }
        }
        send(
                call,
                WriteExtentRequest.newBuilder()
                        .setFinish(FinishExtent.newBuilder()
                                .setLength(extent.getLength())
                                .setCrc32C(extent.getCrc32C())));
        while (answer(call).getIdLow() != extent.getIdLow()) {}
    }

    private static void send(
            BlockingClientCall<WriteExtentRequest, WriteExtentResponse> call, WriteExtentRequest.Builder message)
            throws StatusException, TimeoutException, InterruptedException {
        if (!call.write(message.build(), TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw endedEarly();
        }
    }

    private static WriteExtentResponse answer(BlockingClientCall<WriteExtentRequest, WriteExtentResponse> call)
            throws StatusException, TimeoutException, InterruptedException {
        WriteExtentResponse answer = call.read(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (answer == null) {
            throw endedEarly();
        }
        return answer;
    }

    private static StatusException endedEarly() {
        return Status.UNAVAILABLE
                .withDescription("the replica has ended the stream")
                .asException();
    }

    private ByteString read(Member member, Extent extent, int offset) {
        ByteString data = ByteString.EMPTY;
        for (var answers = stub(member)
                        .read(ReadExtentsRequest.newBuilder()
                                .setGroupId(place.group().toBytes())
                                .setVolumeId(place.id())
                                .addRanges(extent.toBuilder()
                                        .setOffset(offset)
                                        .setLength(Math.min(MESSAGE_BYTES, extent.getLength() - offset)))
                                .setUncached(true)
                                .build());
                answers.hasNext(); ) {
            data = data.concat(answers.next().getData());
        }
        return data;
    }

    private ExtentServiceGrpc.ExtentServiceBlockingStub stub(Member member) {
        return ExtentServiceGrpc.newBlockingStub(channels.retrying(member.getServiceAddress()))
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Does not wait. A replica that misses the call frees the extents after extents.orphan-grace. */
    @SuppressWarnings("FutureReturnValueIgnored")
    void discard(List<Extent> extents, List<Member> members) {
        DiscardExtentsRequest discard = DiscardExtentsRequest.newBuilder()
                .setGroupId(place.group().toBytes())
                .setVolumeId(place.id())
                .addAllExtents(extents)
                .build();
        for (Member member : members) {
            ExtentServiceGrpc.newFutureStub(channels.to(member.getServiceAddress()))
                    .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .discard(discard);
        }
    }
}
