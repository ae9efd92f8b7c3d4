package io.moorage.node.store.extents;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.NoteReads;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * When clients last read extents, for {@code TierPlan}. The time is in the family DATA under the key of the {@code ExtentRecord}, which is
 * free there because the extent is not inline. A read through a clone counts for the lender.
 */
public final class ReadTimes {
    private ReadTimes() {}

    public static void note(CommandContext context, VolumeState volume, NoteReads reads) {
        byte[] now = ByteBuffer.allocate(Long.BYTES).putLong(context.timeMs()).array();
        List<byte[]> keys = new ArrayList<>();
        for (long high : reads.getIdHighList()) {
            try (Cursor own = records(context, volume.id, high)) {
                for (; own.valid(); own.next()) {
                    keys.add(own.key());
                }
            }
            if (volume.borrowedExtents > 0) {
                try (Cursor loans = records(context, Keys.borrower(volume.id), high)) {
                    for (; loans.valid(); loans.next()) {
                        long lender = BorrowedExtents.Loan.parse(loans.value()).lender();
                        keys.add(Keys.extent(
                                lender, high, ByteBuffer.wrap(loans.key()).getLong(16)));
                    }
                }
            }
        }
        keys.forEach(key -> context.transaction().put(Family.DATA, key, now));
    }

    /** Omits inline extents: a time would overwrite their bytes. */
    private static Cursor records(CommandContext context, long volume, long high) {
        return context.transaction()
                .range(
                        Family.REFS,
                        Keys.extent(volume, high, StoreLimits.INLINE_IDS),
                        Keys.after(Keys.extent(volume, high, -1)));
    }

    /** @param key of an {@code ExtentRecord} that is being deleted */
    static void forget(CommandContext context, byte[] key) {
        if (context.format() >= StoreFormat.COLD_STORES && context.transaction().get(Family.DATA, key) != null) {
            context.transaction().delete(Family.DATA, key);
        }
    }

    /** Whether a client may have read an extent after a time. */
    public static boolean wasReadAfter(KeyValueReader reader, long volume, Extent extent, long timeMs) {
        byte[] value = reader.get(Family.DATA, Keys.extent(volume, extent.getIdHigh(), extent.getIdLow()));
        return value != null && ByteBuffer.wrap(value).getLong() + ColdPlaces.READ_TIME_PRECISION.toMillis() > timeMs;
    }
}
