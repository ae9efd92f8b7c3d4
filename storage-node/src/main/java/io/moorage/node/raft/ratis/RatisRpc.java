package io.moorage.node.raft.ratis;

import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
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
 *   <li>A leader sends its log through an {@link Appender} for each follower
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
        private final Set<Appender> appenders = new CopyOnWriteArraySet<>();

        private Factory(Parameters parameters) {
            super(parameters);
        }

        @Override
        public GrpcServices newRaftServerRpc(RaftServer server) {
            return VoteRequests.guard(super.newRaftServerRpc(ReplayGuard.guard(FollowerAppends.guard(server))), server);
        }

        @Override
        public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            return new Appender(server, state, follower, appenders);
        }
    }
}
