package io.moorage.node.raft.ratis;

import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;

/**
 * Detects leaders that refuse all writes because a leadership transfer never ends, and makes them step down. Works around
 * {@code docs/development/upstream/ratis.md#stuck-transfer}: Ratis 3.3 keeps a transfer pending that fails at its start.
 * {@link FailedTransfers} ends a transfer whose StartLeaderElection request fails. This class ends a transfer that fails
 * before Ratis sends that request. Thread-safe.
 */
final class StuckTransferWatch {
    /** Longer than any transfer: a stopping node allows 4 s for its own. */
    private static final long STUCK_NANOS = Duration.ofSeconds(6).toNanos();

    /** For each group whose leader refuses writes: since when, by {@link #nanoTime}. */
    private final Map<UUID, Long> refusingSince = new ConcurrentHashMap<>();

    private final LongSupplier nanoTime;
    private final Consumer<UUID> stepDown;

    /** @param stepDown makes this node step down as leader of a group; must not block */
    StuckTransferWatch(LongSupplier nanoTime, Consumer<UUID> stepDown) {
        this.nanoTime = nanoTime;
        this.stepDown = stepDown;
    }

    /** @param reply to a request that a leader refuses while it steps down; null if there was none */
    void observe(UUID group, RaftClientReply reply) {
        if (reply == null || !(reply.getException() instanceof LeaderSteppingDownException)) {
            if (!refusingSince.isEmpty()) {
                refusingSince.remove(group);
            }
            return;
        }
        long now = nanoTime.getAsLong();
        Long since = refusingSince.putIfAbsent(group, now);
        if (since != null && now - since > STUCK_NANOS && refusingSince.replace(group, since, now)) {
            stepDown.accept(group);
        }
    }
}
