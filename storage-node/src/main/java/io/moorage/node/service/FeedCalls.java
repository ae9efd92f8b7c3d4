package io.moorage.node.service;

import io.moorage.node.raft.RaftHost;
import io.moorage.node.replica.ApplyWaiters;
import io.moorage.node.replica.Replica;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.ChangesPage;
import io.moorage.protocol.v1.Answer;
import io.moorage.protocol.v1.AwaitRequest;
import io.moorage.protocol.v1.AwaitResponse;
import io.moorage.protocol.v1.ChangesRequest;
import io.moorage.protocol.v1.ChangesResponse;
import io.moorage.protocol.v1.ReadLogRequest;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Calls about committed changes: a volume's change feed, the commands in the log, and waiting for a version. Waiting calls hold no
 * thread. Thread-safe.
 */
final class FeedCalls {
    private static final int MAX_WAIT_MS = 60_000;

    private final RaftHost raft;
    private final Executor executor;

    FeedCalls(RaftHost raft, Executor executor) {
        this.raft = raft;
        this.executor = executor;
    }

    /** Long poll: answers when there are changes, or with an empty page after {@code wait_ms}. */
    CompletableFuture<Answer.Builder> changes(ChangesRequest request, long deadline) {
        if (request.getWaitMs() < 0 || request.getWaitMs() > MAX_WAIT_MS) {
            throw Refusal.invalid(
                    "wait_ms is " + Integer.toUnsignedString(request.getWaitMs()) + "; it must be 0 to " + MAX_WAIT_MS);
        }
        Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
        ChangesPage.Query query = new ChangesPage.Query(
                request.getAfterVersion(),
                request.getAfterOrdinal(),
                request.getFromOldest(),
                request.getPrefix(),
                request.getLimit(),
                request.getKeysOnly(),
                request.getNoncurrent());
        // The answer must reach the caller before its deadline.
        long until = Math.min(
                System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(request.getWaitMs()),
                deadline - TimeUnit.MILLISECONDS.toNanos(200));
        long needed = Math.max(request.getAfterVersion(), request.getMinVersion());
        return awaitApplied(replica, needed, deadline)
                .thenComposeAsync(done -> poll(replica, request.getVolumeId(), query, until, 0), executor)
                .thenApply(page -> Answer.newBuilder()
                        .setChanges(ChangesResponse.newBuilder()
                                .addAllChanges(page.changes())
                                .setNextVersion(page.nextVersion())
                                .setNextOrdinal(page.nextOrdinal())
                                .setMore(page.more())
                                .setFeed(page.feed())
                                .setClockMs(raft.clock().millis())));
    }

    private CompletableFuture<ChangesPage> poll(
            Replica replica, long volume, ChangesPage.Query query, long until, int polls) {
        // Registered before reading, so that no change is missed in between.
        CompletableFuture<Void> change = replica.waiters().change(volume);
        ChangesPage page;
        try (Replica.Reading reading = replica.readNow()) {
            page = reading.view().changes(volume, query);
        } catch (RuntimeException e) {
            change.complete(null);
            throw e;
        }
        long left = until - System.nanoTime();
        if (!page.changes().isEmpty() || page.more() || left <= 0 || replica.isClosed()) {
            change.complete(null);
            return CompletableFuture.completedFuture(page);
        }
        ChangesPage.Query next = new ChangesPage.Query(
                page.nextVersion(),
                page.nextOrdinal(),
                false,
                query.prefix(),
                query.limit(),
                query.keysOnly(),
                query.noncurrent());
        // Back-off of 5 ms per poll, up to 50 ms: a busy volume with few matching changes must not be read for each
        // change.
        Executor again = polls == 0
                ? executor
                : CompletableFuture.delayedExecutor(Math.min(polls, 10) * 5L, TimeUnit.MILLISECONDS, executor);
        return change.completeOnTimeout(null, left, TimeUnit.NANOSECONDS)
                .thenComposeAsync(done -> poll(replica, volume, next, until, polls + 1), again);
    }

    /** Answers when this replica has applied a version. */
    CompletableFuture<Answer.Builder> await(AwaitRequest request, long deadline) {
        UUID group = GrpcCalls.groupId(request.getGroupId());
        Replica replica = raft.replica(group);
        return awaitApplied(replica, request.getVersion(), deadline)
                .thenApplyAsync(
                        done -> Answer.newBuilder()
                                .setAwait(AwaitResponse.newBuilder()
                                        .setAppliedVersion(
                                                replica.store().position().version())
                                        .setTerm(raft.term(group))
                                        .setLeader(raft.isLeader(group))),
                        executor);
    }

    CompletableFuture<Answer.Builder> readLog(ReadLogRequest request) {
        UUID group = GrpcCalls.groupId(request.getGroupId());
        return CompletableFuture.supplyAsync(
                () -> Answer.newBuilder().setReadLog(raft.readLog(group, request)), executor);
    }

    private static CompletableFuture<Void> awaitApplied(Replica replica, long version, long deadline) {
        long left = deadline - System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(100);
        return replica.waiters()
                .version(version, () -> replica.store().position().version())
                .completeOnTimeout(null, Math.max(0, left), TimeUnit.NANOSECONDS)
                .thenAccept(done -> {
                    long applied = replica.store().position().version();
                    if (applied < version) {
                        throw ApplyWaiters.notApplied(version, applied);
                    }
                });
    }
}
