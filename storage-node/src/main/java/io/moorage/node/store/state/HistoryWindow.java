package io.moorage.node.store.state;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.HistoryHorizon;
import io.moorage.protocol.v1.Volume;
import java.time.Instant;
import java.util.Arrays;

/**
 * Keeps every state of a volume readable for {@code spec.history_window_ms}. The window acts like a pin on all versions from its
 * <em>horizon</em> on, and sweeps move the horizon forward.
 *
 * <p>Each log entry that changes the volume writes two <em>marks</em> with its version. The one under the group time translates a
 * reader's time into a version. The one under the lease time moves the horizon, so that a wall clock that jumps forward discards
 * nothing. Marks sort newest first: one seek finds the last change at or before a time.
 */
public final class HistoryWindow {
    private final CommandContext context;

    public HistoryWindow(CommandContext context) {
        this.context = context;
    }

    /** Opens or closes the window according to the volume's spec. A new window begins with the present state. */
    public void applySpec(VolumeState volume) {
        if (context.format() < StoreFormat.EARLIER_STATES
                || volume.spec.getHistoryWindowMs() <= 0
                || volume.isUnusableClone()) {
            close(volume);
        } else if (volume.horizon == null) {
            volume.horizon = now();
            volume.dirty = true;
            markChange(volume);
        }
    }

    /** Deletes the marks of a volume. Sweeps then free its history. */
    public void close(VolumeState volume) {
        if (volume.horizon != null) {
            deleteMarksBefore(volume, Long.MAX_VALUE, Long.MAX_VALUE);
            volume.horizon = null;
            volume.dirty = true;
        }
    }

    /** Records that the present command changes the volume. A {@code LargeRestore} changes it with its last step. */
    public void markChange(VolumeState volume) {
        if (volume.horizon != null && !volume.isHalfRestored()) {
            put(volume, now());
        }
    }

    private void put(VolumeState volume, HistoryHorizon mark) {
        byte[] value = mark.toByteArray();
        context.transaction().put(Family.META, Keys.timeMark(volume.id, mark.getTimeMs()), value);
        context.transaction().put(Family.META, Keys.leaseMark(volume.id, mark.getLeaseMs()), value);
    }

    /** Replaces the marks after the group time by one at that time. No state leaves the window earlier for it. */
    void moveBack(VolumeState volume) {
        if (volume.horizon == null) {
            return;
        }
        long nowMs = context.timeMs();
        byte[] ofHorizon = Keys.timeMark(volume.id, volume.horizon.getTimeMs());
        byte[] newestPossible = Keys.timeMark(volume.id, Long.MAX_VALUE);
        HistoryHorizon last = volume.horizon;
        try (Cursor marks = context.transaction().range(Family.META, newestPossible, Keys.after(ofHorizon))) {
            if (marks.valid()) {
                last = Invariant.parse("a mark of a history window", HistoryHorizon.parser(), marks.value());
            }
        }
        if (last.getTimeMs() <= nowMs) {
            return;
        }
        HistoryHorizon kept;
        if (volume.horizon.getTimeMs() > nowMs) {
            kept = volume.horizon.toBuilder().setTimeMs(nowMs).build();
            volume.horizon = kept;
            volume.dirty = true;
        } else {
            kept = newestMark(context.transaction(), Keys.timeMark(volume.id, nowMs), ofHorizon);
        }
        context.transaction().deleteRange(Family.META, newestPossible, Keys.timeMark(volume.id, nowMs));
        context.transaction()
                .deleteRange(
                        Family.META,
                        Keys.leaseMark(volume.id, Long.MAX_VALUE),
                        Keys.after(Keys.leaseMark(volume.id, kept.getLeaseMs())));
        put(volume, kept);
        put(volume, last.toBuilder().setTimeMs(nowMs).build());
    }

    /** Moves the horizon to the state that the volume had one window ago. */
    public void advance(VolumeState volume) {
        long cutoffMs = context.leaseMs() - volume.spec.getHistoryWindowMs();
        if (volume.horizon == null || cutoffMs < volume.horizon.getLeaseMs()) {
            return;
        }
        HistoryHorizon next = newestMark(
                context.transaction(),
                Keys.leaseMark(volume.id, cutoffMs),
                Keys.leaseMark(volume.id, volume.horizon.getLeaseMs()));
        if (next.getVersion() > volume.horizon.getVersion()) {
            deleteMarksBefore(volume, next.getTimeMs(), next.getLeaseMs());
            volume.horizon = next;
            volume.dirty = true;
        }
    }

    /**
     * Returns the version that a volume had at a group time.
     *
     * @throws Refusal COMPACTED if the time is outside the window
     */
    public static long versionAt(KeyValueReader reader, Volume volume, long timeMs) {
        String problem = "volume '" + volume.getSpec().getName() + "' does not keep its state of "
                + Instant.ofEpochMilli(timeMs);
        if (!volume.hasHistoryHorizon()) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_COMPACTED,
                    problem + ": it has no history window; use a snapshot, and set a history window for the future");
        }
        long oldestMs = volume.getHistoryHorizon().getTimeMs();
        if (timeMs < oldestMs) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_COMPACTED,
                    problem + ": its history begins at " + Instant.ofEpochMilli(oldestMs)
                            + "; use a later time or a snapshot");
        }
        return newestMark(reader, Keys.timeMark(volume.getId(), timeMs), Keys.timeMark(volume.getId(), oldestMs))
                .getVersion();
    }

    private static HistoryHorizon newestMark(KeyValueReader reader, byte[] newest, byte[] ofHorizon) {
        try (Cursor cursor = reader.range(Family.META, newest, Keys.after(ofHorizon))) {
            Invariant.check(cursor.valid(), "the horizon of a history window has no mark");
            return Invariant.parse("a mark of a history window", HistoryHorizon.parser(), cursor.value());
        }
    }

    private void deleteMarksBefore(VolumeState volume, long timeMs, long leaseMs) {
        deleteMarks(Keys.timeMark(volume.id, timeMs), Keys.timeMark(volume.id, volume.horizon.getTimeMs()));
        deleteMarks(Keys.leaseMark(volume.id, leaseMs), Keys.leaseMark(volume.id, volume.horizon.getLeaseMs()));
    }

    /** The range ends at the horizon, because overlapping range tombstones slow RocksDB's reads down. */
    private void deleteMarks(byte[] oldestKept, byte[] ofHorizon) {
        if (!Arrays.equals(oldestKept, ofHorizon)) {
            context.transaction().deleteRange(Family.META, Keys.after(oldestKept), Keys.after(ofHorizon));
        }
    }

    private HistoryHorizon now() {
        return HistoryHorizon.newBuilder()
                .setVersion(context.version())
                .setTimeMs(GroupTime.latestMs(context))
                .setLeaseMs(context.leaseMs())
                .build();
    }
}
