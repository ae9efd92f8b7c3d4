package io.moorage.node.raft.ratis;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends a leader's log to one follower, on a thread of its own. It differs from Ratis' appender in two ways:
 *
 * <ul>
 *   <li>The thread is woken only if it has something to send. Ratis wakes it for each entry, each reply and each commit; most of these
 *       wake-ups find nothing to do ({@code docs/decisions/0024}).
 *   <li>A follower learns of a commit with the next request. If none follows within {@value #ANNOUNCE_AFTER_MS} ms of the last one, an early
 *       heartbeat announces the commit ({@code docs/decisions/0022}). If that is lost, the next regular heartbeat does.
 * </ul>
 *
 * Only the appender's thread writes the fields.
 */
@NullMarked
final class Appender extends GrpcLogAppender {
    /** At 50 log entries per second or more, the entries themselves announce all commits. */
    private static final long ANNOUNCE_AFTER_MS = 20;

    /** The index up to which the requests so far let the follower commit. */
    private volatile long announcedIndex = RaftLog.INVALID_LOG_INDEX;

    private volatile long lastRequestNanos = System.nanoTime();

    Appender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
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

    @Override
    public boolean shouldSendAppendEntries() {
        return super.shouldSendAppendEntries() || isAnnouncementDue();
    }

    /** If the reply or the commit comes after this wait, Ratis calls {@link #notifyLogAppender} for it. */
    @Override
    public long getWaitTimeMs() {
        // Read first: the announcement may become due while Ratis computes its own time.
        long untilAnnouncementMs = untilAnnouncementMs();
        long usualMs = super.getWaitTimeMs();
        return untilAnnouncementMs > 0 && announcedIndex < lastSentIndex()
                ? Math.min(usualMs, untilAnnouncementMs)
                : usualMs;
    }

    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean isHeartbeat)
            throws RaftLogIOException {
        AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, isHeartbeat);
        if (request == null && isAnnouncementDue()) {
            request = super.newAppendEntriesRequest(callId, true);
        }
        if (request != null) {
            lastRequestNanos = System.nanoTime();
            // A heartbeat names no previous entry while entries are unanswered, and then commits nothing.
            if (request.hasPreviousLog()) {
                long end = request.getPreviousLog().getIndex() + request.getEntriesCount();
                announcedIndex = Math.min(request.getLeaderCommit(), end);
            }
        }
        return request;
    }

    private boolean isAnnouncementDue() {
        return untilAnnouncementMs() <= 0
                && announcedIndex
                        < Math.min(
                                getRaftLog().getLastCommittedIndex(),
                                getFollower().getMatchIndex())
                && !hasPendingDataRequests();
    }

    private long lastSentIndex() {
        return getFollower().getNextIndex() - 1;
    }

    private long untilAnnouncementMs() {
        return ANNOUNCE_AFTER_MS - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastRequestNanos);
    }
}
