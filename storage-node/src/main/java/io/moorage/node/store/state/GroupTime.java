package io.moorage.node.store.state;

import com.google.common.primitives.Longs;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Barrier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Sets a group's time back, after a clock was ahead ({@code docs/development/design/raft.md}).
 *
 * <p>The corrected clock may be the wrong one, as on a machine that has just started. So the group remembers the <em>peak</em> of its
 * time, and uses that for what cannot be undone, until the leader makes the correction final.
 */
@NullMarked
public final class GroupTime {
    private GroupTime() {}

    /** Applies the corrections of a barrier, and returns whether the peak has changed. */
    public static boolean correct(
            CommandContext context, HistoryWindow window, Barrier barrier, LongConsumer setTimeMs) {
        if (context.format() < StoreFormat.TIME_CORRECTION) {
            return false;
        }
        boolean hasNewPeak = false;
        if (barrier.getCorrectedTimeMs() > 0 && barrier.getCorrectedTimeMs() < context.timeMs()) {
            context.transaction().put(Family.META, Keys.PEAK_TIME, Longs.toByteArray(latestMs(context)));
            setTimeMs.accept(barrier.getCorrectedTimeMs());
            hasNewPeak = true;
        }
        if (barrier.getForgetPeakTime() && peakMs(context.transaction()) != 0) {
            context.transaction().delete(Family.META, Keys.PEAK_TIME);
            hasNewPeak = true;
            context.volumes().all().forEach(window::moveBack);
        }
        return hasNewPeak;
    }

    /** Returns the greatest time before the corrections that are not final; 0 if there is none. */
    public static long peakMs(KeyValueReader reader) {
        byte[] value = reader.get(Family.META, Keys.PEAK_TIME);
        return value == null ? 0 : Longs.fromByteArray(value);
    }

    /** Returns a time that goes back only when a correction becomes final. */
    public static long latestMs(CommandContext context) {
        return Math.max(context.timeMs(), peakMs(context.transaction()));
    }
}
