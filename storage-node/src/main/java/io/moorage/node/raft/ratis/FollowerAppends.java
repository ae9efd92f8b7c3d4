package io.moorage.node.raft.ratis;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Makes a follower acknowledge log entries only when they are in its log and synced (Raft, §5.3). An entry that a majority has
 * acknowledged is committed, so an early acknowledgement can lose committed data.
 *
 * <p>Ratis 3.3 acknowledges too early when a stream breaks or a leader is replaced while the disk is slow; see
 * {@code docs/development/upstream/ratis.md#unsynced-entries}, and {@code FollowerAppendsTest} for a reproduction of each
 * case. This class stands between Ratis' transport and its server and closes the gaps:
 *
 * <table>
 * <caption>Gaps</caption>
 * <tr><th>Ratis</th><th>here</th></tr>
 * <tr><td>checks the request's term, then appends its entries: entries of a newer leader can come in between and be
 *     overwritten</td><td>a member handles one request at a time</td></tr>
 * <tr><td>may vote in a later term between the two; the vote did not count the entries</td><td>the request fails if the term has
 *     changed</td></tr>
 * <tr><td>acknowledges entries that replace synced ones when they are written</td><td>waits for the log's flush index</td></tr>
 * <tr><td>acknowledges entries that are sent again immediately, though the first write is not synced</td><td>waits for the first
 *     write</td></tr>
 * </table>
 *
 * <p>Thread-safe. Blocks where Ratis blocks: on the locks of the division, and while the log's queue is full.
 */
final class FollowerAppends implements InvocationHandler {
    private static final Executor POLL_DELAY = CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS);

    private final RaftServer server;
    /** Keyed by the division object: a group that is closed and opened again has a new division and a new log. */
    private final Map<RaftServer.Division, Member> members = Collections.synchronizedMap(new WeakHashMap<>());

    private FollowerAppends(RaftServer server) {
        this.server = server;
    }

    /** Returns a proxy of the server for Ratis' transport. */
    static RaftServer guard(RaftServer server) {
        return (RaftServer) Proxy.newProxyInstance(
                FollowerAppends.class.getClassLoader(), new Class<?>[] {RaftServer.class}, new FollowerAppends(server));
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("appendEntriesAsync")) {
            return append((AppendEntriesRequestProto) arguments[0]);
        }
        try {
            return method.invoke(server, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request) throws IOException {
        if (request.getEntriesCount() == 0) {
            return server.appendEntriesAsync(request);
        }
        RaftServer.Division division = server.getDivision(
                RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId()));
        return members.computeIfAbsent(division, opened -> new Member()).append(division, request);
    }

    private final class Member {
        /** Done when the last new entries are synced, and with them all earlier ones: the log syncs in the order of its writes. */
        private CompletableFuture<?> synced = CompletableFuture.completedFuture(null);

        private synchronized CompletableFuture<AppendEntriesReplyProto> append(
                RaftServer.Division division, AppendEntriesRequestProto request) throws IOException {
            LogEntryProto last = request.getEntries(request.getEntriesCount() - 1);
            TermIndex end = TermIndex.valueOf(last.getTerm(), last.getIndex());
            boolean isRepeated = has(division, end);
            CompletableFuture<AppendEntriesReplyProto> reply = server.appendEntriesAsync(request);
            if (!isRepeated && has(division, end)) {
                synced = reply;
            }
            CompletableFuture<?> written = synced;
            boolean isSuperseded;
            // A vote holds the division's monitor from reading the log to raising the term.
            synchronized (division) {
                isSuperseded = division.getInfo().getCurrentTerm() != request.getLeaderTerm();
            }
            return reply.thenCompose(answer -> {
                if (answer.getResult() != AppendResult.SUCCESS) {
                    return CompletableFuture.completedFuture(answer);
                }
                if (isSuperseded) {
                    return refused(division, "entered a later term while it appended entries");
                }
                return written.thenCompose(ignored -> whenSynced(division, end, answer));
            });
        }

        /** Completes when the log reports the entry synced. Polls the flush index, because truncation lowers it. */
        private CompletableFuture<AppendEntriesReplyProto> whenSynced(
                RaftServer.Division division, TermIndex end, AppendEntriesReplyProto answer) {
            if (division.getRaftLog().getFlushIndex() >= end.getIndex()) {
                return CompletableFuture.completedFuture(answer);
            }
            if (!division.getInfo().isAlive() || !has(division, end)) {
                return refused(division, "closed its log or dropped " + end + " before it was synced");
            }
            return CompletableFuture.supplyAsync(() -> answer, POLL_DELAY)
                    .thenCompose(later -> whenSynced(division, end, later));
        }

        private boolean has(RaftServer.Division division, TermIndex entry) {
            return entry.equals(division.getRaftLog().getTermIndex(entry.getIndex()));
        }

        /** An error on the stream makes the leader send the entries again. */
        private CompletableFuture<AppendEntriesReplyProto> refused(RaftServer.Division division, String why) {
            return CompletableFuture.failedFuture(new IOException(division.getMemberId() + " " + why));
        }
    }
}
