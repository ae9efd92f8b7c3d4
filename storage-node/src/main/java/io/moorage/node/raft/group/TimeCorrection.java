package io.moorage.node.raft.group;

import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Barrier;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides, on a group's leader, when the group's time goes back: when it is ahead of the leader's clock, and the clocks of a majority agree
 * with that one ({@code docs/development/design/raft.md}). For one thread at a time.
 */
@NullMarked
public final class TimeCorrection {
    private static final Logger LOG = LoggerFactory.getLogger(TimeCorrection.class);

    /** No right clock is before this; one that has lost its battery is. */
    private static final Instant EARLIEST = Instant.parse("2026-01-01T00:00:00Z");

    /** A machine that has started with a wrong clock sets it well within this time. */
    static final Duration PROBATION = Duration.ofHours(1);

    /** A group that this node leads. */
    public interface Group {
        UUID id();

        long timeMs();

        boolean hasPeakTime();

        /** Asks the other members. Gives 0 for one that does not say. */
        CompletableFuture<List<Long>> otherClocksMs();

        void propose(Barrier barrier);
    }

    private final InstantSource clock;
    private final LongSupplier nanoTime;

    /** By group: since when this node has seen it with a correction that is not final. */
    private final Map<UUID, Long> correctedNanos = new HashMap<>();

    public TimeCorrection(InstantSource clock, LongSupplier nanoTime) {
        this.clock = clock;
        this.nanoTime = nanoTime;
    }

    /** Does not block. */
    public void run(Group group) {
        if (isAhead(group)) {
            correctedNanos.remove(group.id());
            group.otherClocksMs().thenAccept(others -> correct(group, others)).exceptionally(failure -> {
                LOG.debug("group {}: its time was not corrected: {}", group.id(), failure.toString());
                return null;
            });
        } else if (!group.hasPeakTime()) {
            correctedNanos.remove(group.id());
        } else if (nanoTime.getAsLong() - correctedNanos.computeIfAbsent(group.id(), id -> nanoTime.getAsLong())
                >= PROBATION.toNanos()) {
            group.propose(Barrier.newBuilder().setForgetPeakTime(true).build());
        }
    }

    private boolean isAhead(Group group) {
        return group.timeMs() - clock.millis() > StoreLimits.MAX_CLOCK_SKEW.toMillis();
    }

    private void correct(Group group, List<Long> others) {
        long nowMs = clock.millis();
        long agreeing = 1
                + others.stream()
                        .filter(other -> Math.abs(other - nowMs) <= StoreLimits.MAX_CLOCK_SKEW.toMillis())
                        .count();
        if (2 * agreeing > 1 + others.size() && nowMs >= EARLIEST.toEpochMilli() && isAhead(group)) {
            LOG.warn(
                    "group {}: its time {} is ahead of the clock, and goes back to {}; what was written meanwhile keeps its time. Keep the clocks synchronized",
                    group.id(),
                    Instant.ofEpochMilli(group.timeMs()),
                    Instant.ofEpochMilli(nowMs));
            group.propose(Barrier.newBuilder().setCorrectedTimeMs(nowMs).build());
        }
    }
}
