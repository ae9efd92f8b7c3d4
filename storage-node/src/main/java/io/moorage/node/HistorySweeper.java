package io.moorage.node;

import io.moorage.node.raft.RaftHost;
import io.moorage.node.replica.Replica;
import io.moorage.node.store.StoreView;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.Volume;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Removes the history that no pin needs any more, in the groups that this node leads. A sweep is a command that looks at
 * {@value #LIMIT} records, beginning where the last one stopped.
 *
 * <p>One sweep every 5 s is enough for what readers leave behind. But the release of a snapshot can leave as many records as the volume has
 * entries, ten million or more. Then sweeps follow each other every 100 ms, up to 10,000 records per second, until they have seen all
 * records. The same happens if a volume has much history and no pin: a snapshot may have been created and released between two checks.
 * Sweeps also give back the extents that a deleted volume had borrowed, and purge tombstones.
 *
 * <p>A history window leaves records behind as fast as clients write. So a sweep that frees a tenth of its records is also followed by
 * the next one after 100 ms.
 */
final class HistorySweeper {
    private static final int LIMIT = 1000;
    /** The pass that is under way when a snapshot is released may have passed its records already. */
    private static final int PASSES = 2;

    private final RaftHost raft;
    private final Map<UUID, Progress> groups = new ConcurrentHashMap<>();

    private static final class Progress {
        /** Versions of the snapshots, the backups and the specs with a history window that existed at the last check. */
        private volatile Set<Long> snapshots = Set.of();

        /** Whether the last sweep freed so much that the next one should follow soon. */
        private volatile boolean isProductive;

        private final AtomicInteger urgentPasses = new AtomicInteger();
        private final AtomicBoolean inFlight = new AtomicBoolean();
    }

    HistorySweeper(RaftHost raft) {
        this.raft = raft;
    }

    /** To be called every 5 s for each group that this node leads. */
    void run(UUID group) {
        boolean hasHistory;
        boolean hasLoans;
        boolean hasMuchGarbage = false;
        Set<Long> snapshots = new HashSet<>();
        try (Replica.Reading reading = raft.replica(group).readNow()) {
            StoreView view = reading.view();
            hasLoans = view.hasLoansOfDeletedVolumes();
            hasHistory = hasLoans;
            for (Volume volume : view.volumes()) {
                long history = volume.getUsage().getHistoryEntries();
                List<Pin> pins = view.pins(volume.getId());
                boolean isPurgeDue = volume.hasTombstone()
                        && pins.isEmpty()
                        && (volume.getLentExtents() == 0
                                || !volume.getTombstone().getPurged());
                hasHistory |= history > 0 || isPurgeDue;
                hasMuchGarbage |= isPurgeDue;
                hasMuchGarbage |= history > LIMIT && pins.isEmpty() && !volume.hasHistoryHorizon();
                if (volume.hasHistoryHorizon()) {
                    snapshots.add(volume.getVersion());
                }
                for (Pin pin : pins) {
                    hasHistory = true;
                    // Replication releases a pin every second, which must not start a pass each time.
                    if (pin.getKind() != PinKind.PIN_KIND_READER && pin.getKind() != PinKind.PIN_KIND_REPLICATION) {
                        snapshots.add(pin.getVersion());
                    }
                }
            }
        }
        // A new leader does not know which snapshots were released before.
        boolean isNew = !groups.containsKey(group);
        Progress progress = groups.computeIfAbsent(group, id -> new Progress());
        if (isNew || hasLoans || hasMuchGarbage || !snapshots.containsAll(progress.snapshots)) {
            progress.urgentPasses.set(PASSES);
        }
        progress.snapshots = snapshots;
        if (hasHistory) {
            sweep(group, progress);
        } else {
            progress.urgentPasses.set(0);
        }
    }

    /** To be called every 100 ms for each group that this node leads. */
    void runIfUrgent(UUID group) {
        Progress progress = groups.get(group);
        if (progress != null && (progress.isProductive || progress.urgentPasses.get() > 0)) {
            sweep(group, progress);
        }
    }

    private void sweep(UUID group, Progress progress) {
        if (!progress.inFlight.compareAndSet(false, true)) {
            return;
        }
        Command sweep = Command.newBuilder()
                .setSweepHistory(SweepHistory.newBuilder().setLimit(LIMIT))
                .build();
        try {
            raft.propose(group, sweep).whenComplete((result, failure) -> {
                progress.isProductive = failure == null && result.getSweep().getFreed() >= LIMIT / 10;
                if (failure == null && !result.getSweep().getMore()) {
                    progress.urgentPasses.updateAndGet(passes -> Math.max(0, passes - 1));
                }
                progress.inFlight.set(false);
            });
        } catch (RuntimeException e) {
            progress.inFlight.set(false);
            throw e;
        }
    }
}
