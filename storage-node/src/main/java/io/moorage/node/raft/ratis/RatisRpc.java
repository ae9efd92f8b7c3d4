package io.moorage.node.raft.ratis;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * Ratis' gRPC transport with four changes:
 *
 * <ul>
 *   <li>Followers receive log entries through {@link FollowerAppends}
 *   <li>Candidates ask for votes through {@link VoteRequests}
 *   <li>Requests for votes, and to start an election, pass {@link ReplayGuard}
 *   <li>A leader's appender thread, one per follower, is woken only if it has something to send. Ratis wakes it for each entry, each
 *       reply and each commit; most of these wake-ups find nothing to do ({@code docs/decisions/0024})
 * </ul>
 *
 * Ratis instantiates this class by its name, so it is public.
 */
public final class RatisRpc implements RpcType {
    @Override
    public String name() {
        return RatisRpc.class.getName();
    }

    @Override
    public GrpcFactory newFactory(Parameters parameters) {
        return new Factory(parameters);
    }

    private static final class Factory extends GrpcFactory {
        private Factory(Parameters parameters) {
            super(parameters);
        }

        @Override
        public GrpcServices newRaftServerRpc(RaftServer server) {
            return VoteRequests.guard(super.newRaftServerRpc(ReplayGuard.guard(FollowerAppends.guard(server))), server);
        }

        @Override
        public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            return new Appender(server, state, follower);
        }
    }

    private static final class Appender extends GrpcLogAppender {
        private Appender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            super(server, state, follower);
        }

        @Override
        public GrpcServicesImpl getServerRpc() {
            return VoteRequests.of(getServer().getRaftServer()).transport();
        }

        /** Entries are in the log before this is called, and the thread wakes by itself when a heartbeat is due. */
        @Override
        public void notifyLogAppender() {
            if (!isRunning() || shouldSendAppendEntries()) {
                super.notifyLogAppender();
            }
        }
    }
}
