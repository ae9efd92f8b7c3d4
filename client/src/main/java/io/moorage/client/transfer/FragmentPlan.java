package io.moorage.client.transfer;

import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Extent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the runs of a file's extents that are worth copying into one. A run <em>gains</em> the dead bytes that it frees and a price for
 * each extent that it removes, and costs its length. The price is 128 KiB, and doubles with every 4096 extents above 8192. So a file with
 * scattered writes is not copied again and again, and yet any run pays before the file reaches {@link StoreLimits#MAX_EXTENTS}: by then the
 * price exceeds the longest extent, and holes, chunks and cold extents are copied too.
 */
@NullMarked
public final class FragmentPlan {

    /** From so many extents on, only their number matters. */
    public static final int CROWDED_EXTENTS = 49_152;

    /** A file with fewer extents is compacted only for its dead bytes. */
    private static final int MIN_EXTENTS = 32;

    private static final long BASE_PRICE_BYTES = 128 << 10;
    private static final int EXTENTS_AT_BASE_PRICE = 8192;
    private static final int EXTENTS_PER_DOUBLING = 4096;
    private static final long MIN_GAIN_BYTES = 256 << 10;

    /** Leaves room in the command for writes that split the run meanwhile. */
    private static final int MAX_RUN_EXTENTS = 4096;

    private static final int MAX_RUN_BYTES = 32 << 20;

    /** These bytes must come with the list of extents, because writes free them at once. */
    private static final int MAX_RUN_INLINE_BYTES = StoreLimits.MAX_CARRIED_BYTES * 3 / 4;

    /** A range of a file. {@code mayChunk} says whether a deduplicated volume may cut the copy into chunks. */
    public record Run(long offset, int length, long gainBytes, boolean mayChunk) {}

    private final List<Extent> extents;
    private final long ownerId;
    private final boolean isCrowded;
    private final long price;

    /** Bytes that the file uses of each extent in extent files, by the high half of its id. */
    private final Map<Long, Long> liveBytes = new HashMap<>();

    private FragmentPlan(List<Extent> extents, long ownerId) {
        this.extents = extents;
        this.ownerId = ownerId;
        this.isCrowded = extents.size() >= CROWDED_EXTENTS;
        double doublings = Math.max(0, extents.size() - EXTENTS_AT_BASE_PRICE) / (double) EXTENTS_PER_DOUBLING;
        this.price = extents.size() < MIN_EXTENTS ? 0 : (long) (BASE_PRICE_BYTES * Math.pow(2, doublings));
        extents.stream()
                .filter(extent -> !extent.getInline())
                .forEach(extent -> liveBytes.merge(extent.getIdHigh(), (long) extent.getLength(), Long::sum));
    }

    /**
     * Returns runs that do not overlap, the best first.
     *
     * @param extents of a whole file, with their places
     * @param ownerId of the file's volume
     */
    public static List<Run> of(List<Extent> extents, long ownerId) {
        return new FragmentPlan(extents, ownerId)
                .runs().stream()
                        .sorted(Comparator.comparingLong(Run::gainBytes).reversed())
                        .toList();
    }

    /** Kadane's search for the greatest sum, begun anew after each run. */
    private List<Run> runs() {
        List<Run> runs = new ArrayList<>();
        int maxBytes = isCrowded ? StoreLimits.MAX_EXTENT_BYTES : MAX_RUN_BYTES;
        long offset = 0;
        for (int first = 0; first < extents.size(); ) {
            long sum = 0;
            long length = 0;
            long inlineBytes = 0;
            Run best = new Run(offset, extents.get(first).getLength(), 0, !isCrowded);
            int bestEnd = first + 1;
            for (int i = first; i < extents.size() && i - first < MAX_RUN_EXTENTS; i++) {
                Extent extent = extents.get(i);
                sum += gain(extent);
                length += extent.getLength();
                inlineBytes += extent.getInline() ? extent.getLength() : 0;
                if (sum <= 0
                        || length > maxBytes
                        || inlineBytes > MAX_RUN_INLINE_BYTES
                        || (!isCrowded && ColdPlaces.isCold(extent))) {
                    break;
                }
                if (sum > best.gainBytes) {
                    best = new Run(offset, (int) length, sum, !isCrowded);
                    bestEnd = i + 1;
                }
            }
            // The copy is an extent too.
            if (best.gainBytes >= price + MIN_GAIN_BYTES) {
                runs.add(best);
            }
            offset += best.length;
            first = bestEnd;
        }
        return runs;
    }

    private long gain(Extent extent) {
        boolean isWholeChunk =
                ExtentForms.isChunk(extent) && !extent.getInline() && extent.getLength() == extent.getStoredLength();
        // The copy of whole chunks would be the same chunks.
        long forCount = isWholeChunk && !isCrowded ? 0 : price;
        return forCount + deadShare(extent) - extent.getLength();
    }

    /** Divides the bytes of a stored extent that the file does not use among its parts. A lender keeps them anyway. */
    private long deadShare(Extent extent) {
        boolean isBorrowed = extent.getOwnerId() != 0 && extent.getOwnerId() != ownerId;
        if (extent.getInline() || extent.getHole() || isBorrowed) {
            return 0;
        }
        long live = liveBytes.getOrDefault(extent.getIdHigh(), 1L);
        return Math.max(0, extent.getStoredLength() - live) * extent.getLength() / live;
    }
}
