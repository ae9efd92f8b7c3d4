package io.moorage.client.rpc;

import io.moorage.client.MoorageException;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Answer;
import io.moorage.protocol.v1.Call;
import io.moorage.protocol.v1.ChangesRequest;
import io.moorage.protocol.v1.ChangesResponse;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ErrorDetail;
import io.moorage.protocol.v1.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Reads the change feeds of volumes. Any replica can answer; the one that answered last is queried first. These calls
 * wait for changes (long polling), and therefore use streams of their own, on which no other call waits behind them.
 * Thread-safe; calls block.
 */
public final class ChangeCalls implements AutoCloseable {
    /** Longest wait of one attempt, so that a node that hangs is noticed after {@code ATTEMPT_WAIT_MS + MARGIN_MS}. */
    private static final long ATTEMPT_WAIT_MS = 4000;

    private static final long MARGIN_MS = 2000;

    private final NodeCalls calls;
    private final GroupDirectory directory;
    private final Map<GroupId, String> lastAnswering = new ConcurrentHashMap<>();

    public ChangeCalls(NodeChannels channels, GroupDirectory directory) {
        this.calls = new NodeCalls(channels);
        this.directory = directory;
    }

    /**
     * Returns the changes after a position, or none and a later position when the wait is over.
     *
     * @param request all but its group and wait
     * @param wait how long to wait for a change
     * @param retryTimeout how long to look for a replica that answers, in addition
     * @throws MoorageException COMPACTED with the oldest retained version as its current version
     */
    public ChangesResponse changes(GroupId group, ChangesRequest request, Duration wait, Duration retryTimeout) {
        long until = System.nanoTime() + wait.toNanos();
        ChangesRequest.Builder next = request.toBuilder().setGroupId(group.toBytes());
        while (true) {
            long left = Math.max(0, TimeUnit.NANOSECONDS.toMillis(until - System.nanoTime()));
            next.setWaitMs((int) Math.min(left, ATTEMPT_WAIT_MS));
            ChangesResponse answer = query(group, next, retryTimeout);
            if (answer.getChangesCount() > 0 || !answer.getMore() && left <= ATTEMPT_WAIT_MS) {
                return answer;
            }
            next.setAfterVersion(answer.getNextVersion())
                    .setAfterOrdinal(answer.getNextOrdinal())
                    .setFromOldest(false);
        }
    }

    private ChangesResponse query(GroupId group, ChangesRequest.Builder request, Duration retryTimeout) {
        Backoff backoff = new Backoff(retryTimeout);
        ErrorDetail last = null;
        while (true) {
            for (Member member : candidates(group)) {
                try {
                    Answer answer = calls.call(
                            member.getServiceAddress(),
                            Call.newBuilder().setChanges(request),
                            TimeUnit.MILLISECONDS.toNanos(request.getWaitMs() + MARGIN_MS),
                            () -> false);
                    lastAnswering.put(group, member.getNodeId());
                    return answer.getChanges();
                } catch (CallFailure e) {
                    last = e.detail();
                    Redirects.check(last, false);
                    lastAnswering.remove(group, member.getNodeId());
                    if (!CallFailure.isTransient(last.getCode())) {
                        throw GroupCalls.failure(last, false, e);
                    }
                }
            }
            if (!backoff.pause(0)) {
                throw MoorageException.retryable(
                        ErrorCode.ERROR_CODE_UNAVAILABLE,
                        "no replica of group " + group + " answers: "
                                + (last == null ? "no node is known to hold one" : last.getMessage()),
                        Duration.ofSeconds(1));
            }
            directory.refresh();
        }
    }

    private List<Member> candidates(GroupId group) {
        List<Member> members = new ArrayList<>(
                directory.route(group).map(GroupDirectory.Route::members).orElse(List.of()));
        Collections.shuffle(members);
        // Followers learn of a change up to 100 ms later.
        directory
                .route(group)
                .flatMap(GroupDirectory.Route::leaderMember)
                .ifPresent(leader -> members.sort(Comparator.comparing(member -> !member.equals(leader))));
        String good = lastAnswering.get(group);
        members.sort(Comparator.comparing(member -> !member.getNodeId().equals(good)));
        return members;
    }

    @Override
    public void close() {
        calls.close();
    }
}
