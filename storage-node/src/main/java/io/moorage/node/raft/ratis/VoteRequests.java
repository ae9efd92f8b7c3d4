package io.moorage.node.raft.ratis;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Ratis' transport, except that a candidate does not ask the lost leader for its vote. Ratis 3.3 waits for the votes of
 * all members with a higher priority, and a leader has the highest one. If it hangs, that takes the whole election
 * timeout: {@code docs/development/upstream/ratis.md#slow-failover}. Requests to start an election that fail are
 * reported to {@link FailedTransfers}, and {@link ReplayGuard} may hold back pre-votes. Thread-safe.
 */
final class VoteRequests implements InvocationHandler {
    private record Skipped(RaftPeerId member, long term) {}

    private final GrpcServices transport;
    private final RaftServer server;
    private final FailedTransfers failedTransfers;
    private final Map<RaftGroupId, Skipped> skipped = new ConcurrentHashMap<>();

    private VoteRequests(GrpcServices transport, RaftServer server) {
        this.transport = transport;
        this.server = server;
        this.failedTransfers = new FailedTransfers(server);
    }

    static GrpcServices guard(GrpcServices transport, RaftServer server) {
        return (GrpcServices) Proxy.newProxyInstance(
                VoteRequests.class.getClassLoader(),
                new Class<?>[] {GrpcServices.class},
                new VoteRequests(transport, server));
    }

    static VoteRequests of(RaftServer server) {
        return (VoteRequests) Proxy.getInvocationHandler(server.getServerRpc());
    }

    /** The transport itself, as Ratis' own classes need it. */
    GrpcServicesImpl transport() {
        return (GrpcServicesImpl) transport;
    }

    /** Leaves a member out of the election of one term. Later elections of the group ask it again. */
    void skip(RaftGroupId group, RaftPeerId member, long term) {
        skipped.put(group, new Skipped(member, term));
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("requestVote")) {
            check((RequestVoteRequestProto) arguments[0]);
        }
        try {
            return method.invoke(transport, arguments);
        } catch (InvocationTargetException e) {
            if (arguments != null && arguments[0] instanceof StartLeaderElectionRequestProto request) {
                failedTransfers.end(request.getServerRequest(), e.getCause());
            }
            throw e.getCause();
        }
    }

    private void check(RequestVoteRequestProto request) throws IOException {
        RaftGroupId group =
                RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId());
        RaftPeerId member = RaftPeerId.valueOf(request.getServerRequest().getReplyId());
        if (new Skipped(member, request.getCandidateTerm()).equals(skipped.get(group))) {
            throw new IOException(member + " is the leader that was lost, and is not asked for its vote");
        }
        if (request.getPreVote()) {
            ReplayGuard.checkPreVote(server.getDivision(group));
        }
    }
}
