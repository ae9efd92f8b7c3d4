package io.moorage.node.service;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.raft.RaftHost;
import io.moorage.node.replica.Checkpoints;
import io.moorage.node.replica.Replica;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.v1.CheckpointChunk;
import io.moorage.protocol.v1.CloseCheckpointRequest;
import io.moorage.protocol.v1.CloseCheckpointResponse;
import io.moorage.protocol.v1.CurrentTermRequest;
import io.moorage.protocol.v1.CurrentTermResponse;
import io.moorage.protocol.v1.OpenCheckpointRequest;
import io.moorage.protocol.v1.OpenCheckpointResponse;
import io.moorage.protocol.v1.PreVoteRequest;
import io.moorage.protocol.v1.PreVoteResponse;
import io.moorage.protocol.v1.ReadCheckpointFileRequest;
import io.moorage.protocol.v1.ReadInlineRequest;
import io.moorage.protocol.v1.ReadInlineResponse;
import io.moorage.protocol.v1.ReplicaServiceGrpc;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.concurrent.Executor;

/** Serves other members of this node's groups: copies of the state, and the current term. */
public final class ReplicaServiceImpl extends ReplicaServiceGrpc.ReplicaServiceImplBase {
    private static final int CHUNK_BYTES = 512 * 1024;

    private final RaftHost raft;
    private final Checkpoints checkpoints;
    private final Executor executor;

    /** @param executor runs copies, which last as long as their receivers take */
    public ReplicaServiceImpl(RaftHost raft, Checkpoints checkpoints, Executor executor) {
        this.raft = raft;
        this.checkpoints = checkpoints;
        this.executor = executor;
    }

    @Override
    public void currentTerm(CurrentTermRequest request, StreamObserver<CurrentTermResponse> observer) {
        // Answered on this thread: strong reads wait for it, and must not queue behind disk reads.
        GrpcCalls.answer(
                observer,
                () -> CurrentTermResponse.newBuilder()
                        .setTerm(raft.term(GrpcCalls.groupId(request.getGroupId())))
                        .setNodeId(raft.nodeId())
                        .setClockMs(raft.clock().millis())
                        .setSupportedFormat(raft.formatUpgrade().supportedFormat())
                        .build());
    }

    @Override
    public void preVote(PreVoteRequest request, StreamObserver<PreVoteResponse> observer) {
        GrpcCalls.answer(
                executor,
                observer,
                () -> PreVoteResponse.newBuilder()
                        .setNodeId(raft.nodeId())
                        .setGranted(raft.leaderWatch().grants(GrpcCalls.groupId(request.getGroupId()), request))
                        .build());
    }

    @Override
    public void readInline(ReadInlineRequest request, StreamObserver<ReadInlineResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
            try (Replica.Reading reading = replica.readNow()) {
                return ReadInlineResponse.newBuilder()
                        .setData(reading.view()
                                .storedInline(request.getVolumeId(), request.getIdHigh(), request.getIdLow()))
                        .build();
            } catch (StoreIoException e) {
                return ReadInlineResponse.getDefaultInstance();
            }
        });
    }

    @Override
    public void openCheckpoint(OpenCheckpointRequest request, StreamObserver<OpenCheckpointResponse> observer) {
        Context call = Context.current();
        GrpcCalls.answer(executor, observer, () -> {
            Checkpoints.Checkpoint checkpoint = checkpoints.create(
                    raft.replica(GrpcCalls.groupId(request.getGroupId())), request, call::isCancelled);
            return OpenCheckpointResponse.newBuilder()
                    .setCheckpointId(checkpoint.id())
                    .setTerm(checkpoint.position().term())
                    .setIndex(checkpoint.position().index())
                    .addAllFiles(checkpoint.files())
                    .setOmitsFileChecksums(true)
                    .build();
        });
    }

    @Override
    public void readCheckpointFile(ReadCheckpointFileRequest request, StreamObserver<CheckpointChunk> observer) {
        ServerCallStreamObserver<CheckpointChunk> call = (ServerCallStreamObserver<CheckpointChunk>) observer;
        GrpcCalls.PacedStream<CheckpointChunk> stream = new GrpcCalls.PacedStream<>(call);
        GrpcCalls.execute(executor, call, () -> {
            try (FileChannel file = FileChannel.open(
                    checkpoints.file(request.getCheckpointId(), request.getName()), StandardOpenOption.READ)) {
                long position = request.getOffset();
                while (position < file.size()) {
                    ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, file.size() - position));
                    int n = file.read(buffer, position);
                    if (n <= 0) {
                        break;
                    }
                    byte[] data = Arrays.copyOf(buffer.array(), n);
                    stream.send(CheckpointChunk.newBuilder()
                            .setData(UnsafeByteOperations.unsafeWrap(data))
                            .setCrc32C(Crc32c.of(data))
                            .build());
                    position += n;
                    // Marks the checkpoint as in use.
                    checkpoints.file(request.getCheckpointId(), request.getName());
                }
                call.onCompleted();
            } catch (GrpcCalls.ClientGoneException e) {
                // The call has ended already.
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                call.onError(CallErrors.toStatus(e));
            }
        });
    }

    @Override
    public void closeCheckpoint(CloseCheckpointRequest request, StreamObserver<CloseCheckpointResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            checkpoints.close(request.getCheckpointId());
            return CloseCheckpointResponse.getDefaultInstance();
        });
    }
}
