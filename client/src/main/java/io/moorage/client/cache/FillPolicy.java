package io.moorage.client.cache;

import com.google.common.cache.CacheBuilder;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * Decides which missing pieces an {@link ExtentCache} fills. Thread-safe; concurrent misses of one piece may count as one.
 *
 * <p>Misses of a piece count together while less than the cache's capacity is missed between them. A piece is filled at once if there is
 * room, and otherwise at its second miss. So a scan neither evicts nor copies anything.
 *
 * <p>Random reads of a set that is larger than the cache also miss many pieces twice, but copying those yields no further hits. So fills
 * at the second miss spend <i>credit</i>, which starts at the capacity and never exceeds it. The first hit of such a piece earns twice its
 * bytes, and each miss earns a sixteenth of its bytes. Without credit, a piece is filled at its fourth miss.
 */
@NullMarked
final class FillPolicy {
    private static final int MISSES_WITHOUT_CREDIT = 4;
    private static final int MISSED_BYTES_PER_CREDIT = 16;
    private static final int CREDIT_PER_HIT_BYTE = 2;

    /** Replaces the count of a piece that was admitted although the cache had no room. It counts as one miss. */
    private static final int ADMITTED = 0;

    private final long capacityBytes;
    private final AtomicLong creditBytes;

    /**
     * How often the latest pieces were missed, for as many as the cache has room for. A hit removes its piece. Caffeine would keep the
     * frequent pieces instead of the latest.
     */
    private final ConcurrentMap<PieceKey, Integer> misses;

    FillPolicy(long capacityBytes) {
        this.capacityBytes = capacityBytes;
        creditBytes = new AtomicLong(capacityBytes);
        misses = CacheBuilder.newBuilder()
                .concurrencyLevel(1)
                .maximumSize(capacityBytes / PieceKey.BLOCK_BYTES)
                .<PieceKey, Integer>build()
                .asMap();
    }

    /** A read asks once for all pieces of a batch, because filling only some of them would take a second request. */
    boolean hasCredit() {
        return creditBytes.get() > 0;
    }

    /**
     * Counts a miss, and returns whether to fill the piece.
     *
     * @param hasRoom whether the whole read fits into free memory
     * @param hasCredit whether a second miss is enough
     */
    boolean admits(PieceKey key, boolean hasRoom, boolean hasCredit) {
        Integer earlier = misses.put(key, 1);
        if (earlier == null || hasRoom) {
            addCredit(key.length() / MISSED_BYTES_PER_CREDIT);
            return hasRoom;
        }
        int count = Math.max(1, earlier) + 1;
        boolean isAdmitted = hasCredit || count >= MISSES_WITHOUT_CREDIT;
        misses.put(key, isAdmitted ? ADMITTED : count);
        addCredit(key.length() / MISSED_BYTES_PER_CREDIT - (hasCredit ? key.length() : 0));
        return isAdmitted;
    }

    void noteHit(PieceKey key) {
        // Unlike a removal, the look-up takes no lock.
        Integer count = misses.containsKey(key) ? misses.remove(key) : null;
        if (count != null && count == ADMITTED) {
            addCredit((long) CREDIT_PER_HIT_BYTE * key.length());
        }
    }

    private void addCredit(long bytes) {
        creditBytes.updateAndGet(credit -> Math.clamp(credit + bytes, -capacityBytes, capacityBytes));
    }
}
