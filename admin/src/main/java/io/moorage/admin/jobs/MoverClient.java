package io.moorage.admin.jobs;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.moorage.client.MoorageException;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.NodeConnections;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.CancelJobRequest;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.JobList;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.ListJobsRequest;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.MoverServiceGrpc;
import io.moorage.protocol.v1.MoverServiceGrpc.MoverServiceBlockingStub;
import io.netty.channel.ChannelOption;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Calls a mover; mover.proto describes the calls. They block for up to 5 s and are not retried. Thread-safe. */
@NullMarked
public final class MoverClient implements AutoCloseable {
    /** The largest message in either direction. An assignment has a part for each Volume, and a list one for each job. */
    public static final int MAX_MESSAGE_BYTES = 64 << 20;

    private static final long TIMEOUT_SECONDS = 5;

    private final String address;
    private final ManagedChannel channel;

    /**
     * Connects lazily.
     *
     * @param address host:port
     * @param identity certificate of this process; null for a mover without TLS
     */
    public MoverClient(String address, @Nullable TlsIdentity identity) {
        this.address = address;
        this.channel = InProcess.isAddress(address)
                ? InProcess.channel(address).build()
                : NettyChannelBuilder.forTarget(address, TlsIdentity.credentialsFor(PeerRole.MOVER, identity))
                        .proxyDetector(NodeConnections.NO_PROXY)
                        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, NodeConnections.CONNECT_TIMEOUT_MS)
                        .keepAliveTime(10, TimeUnit.SECONDS)
                        .keepAliveTimeout(5, TimeUnit.SECONDS)
                        .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                        .build();
    }

    public String address() {
        return address;
    }

    public JobList assign(MoverAssignment assignment) {
        return call(stub -> stub.assign(assignment));
    }

    /** Starts or updates a job. Fails with PRECONDITION_FAILED if the mover has no assignment yet */
    public JobStatus want(JobSpec spec) {
        return call(stub -> stub.wantJob(spec));
    }

    public void cancel(String id) {
        call(stub -> stub.cancelJob(CancelJobRequest.newBuilder().setId(id).build()));
    }

    /** Fails with UNAVAILABLE also if the mover does not know its jobs yet. */
    public JobList list(boolean withIdle) {
        try {
            return call(stub -> stub.listJobs(
                    ListJobsRequest.newBuilder().setWithIdle(withIdle).build()));
        } catch (MoorageException e) {
            throw e.code() == ErrorCode.ERROR_CODE_PRECONDITION_FAILED
                    ? MoorageException.retryable(ErrorCode.ERROR_CODE_UNAVAILABLE, Reasons.of(e), Duration.ofSeconds(2))
                    : e;
        }
    }

    /** @throws MoorageException UNAVAILABLE if the mover does not answer */
    private <T> T call(Function<MoverServiceBlockingStub, T> call) {
        NodeConnections.reconnect(channel);
        try {
            return call.apply(
                    MoverServiceGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS));
        } catch (StatusRuntimeException e) {
            String detail = Objects.requireNonNullElse(e.getStatus().getDescription(), "");
            throw switch (e.getStatus().getCode()) {
                case FAILED_PRECONDITION -> new MoorageException(ErrorCode.ERROR_CODE_PRECONDITION_FAILED, detail);
                case INVALID_ARGUMENT, PERMISSION_DENIED, RESOURCE_EXHAUSTED ->
                    new MoorageException(
                            ErrorCode.ERROR_CODE_INVALID_ARGUMENT, "the mover refuses the call: " + detail);
                default ->
                    MoorageException.retryable(
                            ErrorCode.ERROR_CODE_UNAVAILABLE, describeSilence(), Duration.ofSeconds(2));
            };
        }
    }

    private String describeSilence() {
        return InProcess.isAddress(address)
                ? "the mover does not answer. If the server is not just starting, read its log"
                : "the mover at " + address
                        + " does not answer. If it is not just starting, look at its pod: `kubectl describe pods --selector app.kubernetes.io/component=mover`";
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
