package io.moorage.node.rpc;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.NodeConnections;
import io.moorage.protocol.bulk.BulkChannel;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.CurrentTermRequest;
import io.moorage.protocol.v1.CurrentTermResponse;
import io.moorage.protocol.v1.DescribeRequest;
import io.moorage.protocol.v1.DescribeResponse;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeServiceGrpc;
import io.moorage.protocol.v1.PreVoteRequest;
import io.moorage.protocol.v1.PreVoteResponse;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaServiceGrpc;
import io.netty.channel.ChannelOption;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Calls other storage nodes. Addresses are host:port of their gRPC services. There is one channel per address, closed after two
 * idle minutes and reopened by the next call. Bulk connections stay open while the peer runs. Thread-safe.
 */
public final class PeerClient implements AutoCloseable {
    private static final int MAX_MESSAGE_BYTES = 8 << 20;
    private static final int DESCRIBE_TIMEOUT_SECONDS = 3;
    private static final int TERM_TIMEOUT_MS = 1000;
    private static final int PRE_VOTE_TIMEOUT_MS = 500;
    /** A peer that leaves this many term requests unanswered gets no more until some of them end. */
    private static final int MAX_PENDING_TERM_REQUESTS = 16;

    private final ChannelCredentials credentials;
    private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
    private final Map<String, BulkChannel> bulk = new ConcurrentHashMap<>();
    /** Each strong read waits for a term, which costs less on a bulk connection. These carry no extents, which would delay it. */
    private final Map<String, BulkChannel> terms = new ConcurrentHashMap<>();

    private final TlsIdentity identity;
    private final Map<String, AtomicInteger> pendingTermRequests = new ConcurrentHashMap<>();

    /** @param identity certificate of this node; null without TLS */
    public PeerClient(TlsIdentity identity) {
        this.identity = identity;
        this.credentials = TlsIdentity.credentialsForNodes(identity);
    }

    /** The channel to a peer, for services that this class has no method for. */
    public ManagedChannel channel(String address) {
        return channels.computeIfAbsent(address, target -> builder(target).build());
    }

    /** The connection for extents, so that no call of {@link #channel} waits behind them. */
    public BulkChannel bulk(String address) {
        return bulk.computeIfAbsent(address, this::newBulkChannel);
    }

    private BulkChannel newBulkChannel(String address) {
        return new BulkChannel(builder(address).disableRetry().directExecutor().build(), identity);
    }

    private ManagedChannelBuilder<?> builder(String target) {
        return InProcess.isAddress(target)
                ? InProcess.channel(target)
                : NettyChannelBuilder.forTarget(target, credentials)
                        .proxyDetector(NodeConnections.NO_PROXY)
                        .idleTimeout(2, TimeUnit.MINUTES)
                        .keepAliveTime(20, TimeUnit.SECONDS)
                        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, NodeConnections.CONNECT_TIMEOUT_MS)
                        .maxInboundMessageSize(MAX_MESSAGE_BYTES);
    }

    /** Reconnects to peers whose connection is down: strong reads need answers of a majority. To be called every second. */
    public void reconnect() {
        channels.values().forEach(NodeConnections::reconnect);
        bulk.values().forEach(BulkChannel::reconnect);
        terms.values().forEach(BulkChannel::reconnect);
    }

    /** Asks nodes in parallel for their status; leaves out those that do not answer within {@value #DESCRIBE_TIMEOUT_SECONDS} s. */
    public List<DescribeResponse> describeNodes(Collection<String> addresses) {
        List<ListenableFuture<DescribeResponse>> calls =
                new TreeSet<>(addresses).stream().map(this::describe).toList();
        return calls.stream().flatMap(call -> await(call).stream()).toList();
    }

    /**
     * Asks a group's members in parallel for the status of their replicas.
     *
     * @return by node id; without members that have no replica or do not answer within {@value #DESCRIBE_TIMEOUT_SECONDS} s
     */
    public Map<String, ReplicaInfo> describeReplicas(UUID group, List<Member> members) {
        ByteString groupId = GroupId.bytes(group);
        Map<String, ListenableFuture<DescribeResponse>> calls = new HashMap<>();
        members.forEach(member -> calls.put(member.getNodeId(), describe(member.getServiceAddress())));
        Map<String, ReplicaInfo> replicas = new HashMap<>();
        calls.forEach((member, call) -> await(call)
                // Another node may have taken over the address.
                .filter(response -> response.getNode().getId().equals(member))
                .flatMap(response -> response.getReplicasList().stream()
                        .filter(replica -> replica.getGroupId().equals(groupId))
                        .findFirst())
                .ifPresent(replica -> replicas.put(member, replica)));
        return replicas;
    }

    private ListenableFuture<DescribeResponse> describe(String address) {
        return NodeServiceGrpc.newFutureStub(channel(address))
                .withDeadlineAfter(DESCRIBE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .describe(DescribeRequest.getDefaultInstance());
    }

    private static Optional<DescribeResponse> await(ListenableFuture<DescribeResponse> call) {
        try {
            return Optional.of(call.get());
        } catch (ExecutionException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    /**
     * Asks a member for its current Raft term, and the store format that it supports.
     *
     * @param address empty if it is unknown
     * @return the member's answer, with the term that it had at some moment after this call; empty if it did not answer within
     *     {@value #TERM_TIMEOUT_MS} ms. Never fails. Completes on a thread that must not block
     */
    public CompletableFuture<Optional<CurrentTermResponse>> currentTerm(
            String nodeId, String address, ByteString groupId) {
        CompletableFuture<Optional<CurrentTermResponse>> answer = new CompletableFuture<>();
        if (address.isEmpty()) {
            answer.complete(Optional.empty());
            return answer;
        }
        AtomicInteger pending = pendingTermRequests.computeIfAbsent(address, other -> new AtomicInteger());
        if (pending.get() >= MAX_PENDING_TERM_REQUESTS) {
            answer.complete(Optional.empty());
            return answer;
        }
        pending.incrementAndGet();
        BulkChannel preferred = terms.computeIfAbsent(address, this::newBulkChannel);
        // A new leader need not wait for a connection, because its election has opened the other one.
        ListenableFuture<CurrentTermResponse> call = ReplicaServiceGrpc.newFutureStub(
                        preferred.isConnected() ? preferred : channel(address))
                .currentTerm(CurrentTermRequest.newBuilder().setGroupId(groupId).build());
        // Bulk connections take no calls with deadlines.
        answer.completeOnTimeout(Optional.empty(), TERM_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .thenRun(() -> call.cancel(true));
        Futures.addCallback(
                call,
                new FutureCallback<CurrentTermResponse>() {
                    @Override
                    public void onSuccess(CurrentTermResponse response) {
                        pending.decrementAndGet();
                        boolean isMember = response.getNodeId().equals(nodeId);
                        answer.complete(isMember ? Optional.of(response) : Optional.empty());
                    }

                    @Override
                    public void onFailure(Throwable cause) {
                        pending.decrementAndGet();
                        answer.complete(Optional.empty());
                    }
                },
                MoreExecutors.directExecutor());
        return answer;
    }

    /**
     * Whether connections to a peer fail, as they do when its process has died. Keeps a connection open to notice that without a call,
     * and tries to open a new one each time. Does not block.
     */
    public boolean isDown(String address) {
        ManagedChannel channel = channel(address);
        boolean isDown = channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE;
        NodeConnections.reconnect(channel);
        return isDown;
    }

    /** A member's answer to {@link #preVote}. */
    public enum PreVote {
        GRANTED,
        REFUSED,
        UNANSWERED
    }

    /**
     * Asks a member whether it would vote for this node.
     *
     * @return UNANSWERED after {@value #PRE_VOTE_TIMEOUT_MS} ms. Never fails. Completes on a thread that must
     *     not block
     */
    public CompletableFuture<PreVote> preVote(String nodeId, String address, PreVoteRequest candidate) {
        CompletableFuture<PreVote> answer = new CompletableFuture<>();
        Futures.addCallback(
                ReplicaServiceGrpc.newFutureStub(channel(address))
                        .withDeadlineAfter(PRE_VOTE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .preVote(candidate),
                new FutureCallback<PreVoteResponse>() {
                    @Override
                    public void onSuccess(PreVoteResponse response) {
                        PreVote vote = response.getGranted() ? PreVote.GRANTED : PreVote.REFUSED;
                        // A node that lost its disk answers at the address of the member that it was.
                        answer.complete(response.getNodeId().equals(nodeId) ? vote : PreVote.UNANSWERED);
                    }

                    @Override
                    public void onFailure(Throwable cause) {
                        answer.complete(PreVote.UNANSWERED);
                    }
                },
                MoreExecutors.directExecutor());
        return answer;
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        bulk.values().forEach(BulkChannel::close);
        terms.values().forEach(BulkChannel::close);
    }
}
