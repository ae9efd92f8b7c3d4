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
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Lets only a few new claims of each namespace work at once. Otherwise hundreds of them would fill the namespace's queue of rounds, and the
 * revocation of a key would wait behind them. A claim that waits here holds no thread, and gets a new round when another round of its team
 * ends. Thread-safe.
 */
@NullMarked
final class TeamQueues extends AbstractEventSource<Void, BucketClaim> {
    private static final int ROUNDS_PER_TEAM = 2;

    @GuardedBy("this")
    private final Multiset<String> running = HashMultiset.create();

    /** Whether each waiting claim has been woken. A row keeps the order of arrival, also if a woken claim has to wait again. */
    @GuardedBy("this")
    private final Table<String, ResourceID, Boolean> waiting = HashBasedTable.create();

    TeamQueues() {
        super(Void.class, "queues-of-teams");
    }

    /** Does the work now, or returns empty and queues the claim. */
    <R> Optional<R> runOrQueue(BucketClaim claim, Supplier<R> work) {
        String team = claim.getMetadata().getNamespace();
        ResourceID id = ResourceID.fromResource(claim);
        synchronized (this) {
            if (running.count(team) >= ROUNDS_PER_TEAM) {
                waiting.put(team, id, false);
                return Optional.empty();
            }
            forget(claim);
            running.add(team);
        }
        try {
            return Optional.of(work.get());
        } finally {
            synchronized (this) {
                running.remove(team);
            }
        }
    }

    /** To be called for a claim that is deleted, or needs no queue any more. */
    synchronized void forget(BucketClaim claim) {
        waiting.remove(claim.getMetadata().getNamespace(), ResourceID.fromResource(claim));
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
