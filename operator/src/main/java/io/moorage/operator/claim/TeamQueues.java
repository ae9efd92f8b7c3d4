package io.moorage.operator.claim;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Table;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.javaoperatorsdk.operator.processing.event.Event;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.AbstractEventSource;
import io.moorage.crds.BucketClaim;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Lets only a few new claims of each namespace work at once. All reconcilers share one pool of threads with one queue, so a team with
 * hundreds of new claims would otherwise delay everyone. A claim that waits here holds no thread, and gets a new round when another round
 * of its team ends. Thread-safe.
 */
@NullMarked
final class TeamQueues extends AbstractEventSource<Void, BucketClaim> {
    private static final int ROUNDS_PER_TEAM = 2;
    private static final int EXTRA_RETRIES = 2;

    @GuardedBy("this")
    private final Multiset<String> running = HashMultiset.create();

    /** Whether each waiting claim has been woken. A row keeps the order of arrival, also if a woken claim has to wait again. */
    @GuardedBy("this")
    private final Table<String, ResourceID, Boolean> waiting = HashBasedTable.create();

    @GuardedBy("this")
    private final Map<ResourceID, RuntimeException> lastFailures = new HashMap<>();

    TeamQueues() {
        super(Void.class, "queues-of-teams");
    }

    /**
     * Does the work now, or returns empty and queues the claim. A claim whose work has failed is not queued, because a round without an
     * error would end the SDK's back-off. It runs beside the others, or fails in the same way again if too many retries run.
     */
    <R> Optional<R> runOrQueue(BucketClaim claim, Supplier<R> work) {
        String team = claim.getMetadata().getNamespace();
        ResourceID id = ResourceID.fromResource(claim);
        synchronized (this) {
            RuntimeException lastFailure = lastFailures.get(id);
            if (lastFailure != null && running.count(team) >= ROUNDS_PER_TEAM + EXTRA_RETRIES) {
                throw lastFailure;
            }
            if (lastFailure == null && running.count(team) >= ROUNDS_PER_TEAM) {
                waiting.put(team, id, false);
                return Optional.empty();
            }
            forget(claim);
            running.add(team);
        }
        try {
            return Optional.of(work.get());
        } catch (RuntimeException e) {
            synchronized (this) {
                lastFailures.put(id, e);
            }
            throw e;
        } finally {
            synchronized (this) {
                running.remove(team);
            }
        }
    }

    /** To be called for a claim that is deleted, or needs no queue any more. */
    synchronized void forget(BucketClaim claim) {
        waiting.remove(claim.getMetadata().getNamespace(), ResourceID.fromResource(claim));
        lastFailures.remove(ResourceID.fromResource(claim));
    }

    /** To be called at the end of every round. A round without work may have come from the queue, which must move on. */
    void wakeNext(String team) {
        markNext(team).ifPresent(claim -> getEventHandler().handleEvent(new Event(claim)));
    }

    private synchronized Optional<ResourceID> markNext(String team) {
        Optional<ResourceID> next = waiting.row(team).entrySet().stream()
                .filter(isWoken -> !isWoken.getValue())
                .map(Map.Entry::getKey)
                .findFirst()
                .filter(any -> running.count(team) < ROUNDS_PER_TEAM);
        next.ifPresent(claim -> waiting.put(team, claim, true));
        return next;
    }

    @Override
    public Set<Void> getSecondaryResources(BucketClaim claim) {
        return Set.of();
    }
}
