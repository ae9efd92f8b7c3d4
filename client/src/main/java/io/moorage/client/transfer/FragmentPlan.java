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
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the runs of a file's extents that are worth copying into one. A run <em>gains</em> the dead bytes that it frees and a price for
 * each extent that it removes, and costs its length. One search serves both commands that replace extents; their {@link Rules} differ.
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

    /** Fewer appended extents next to each other are left alone. */
    static final int MIN_APPENDED_RUN = 128;

    /**
     * Prices of an appended extent: the first joins those of single appends, the second the joined ones. So a byte is copied about twice,
     * and a file of 5 TiB has fewer than 65,536 extents.
     */
    private static final List<Integer> APPENDED_PRICES_BYTES = List.of(2 << 20, 64 << 20);

    /**
     * A range of a file.
     *
     * @param first index of its first extent
     * @param end index after its last extent
     * @param mayChunk whether a deduplicated volume may cut the copy into chunks
     */
    public record Run(int first, int end, long offset, long length, long gainBytes, boolean mayChunk) {}

    /** The price of an extent, and the limits of a run. */
    private record Rules(
            long priceBytes,
            int minExtents,
            int maxExtents,
            long maxBytes,
            long maxInlineBytes,
            Predicate<Extent> mayCopy) {}

    private final List<Extent> extents;
    private final long ownerId;
    private final boolean isCrowded;
    private final Rules rules;
    /** Bytes that the file uses of each extent in extent files, by the high half of its id. */
    private final Map<Long, Long> liveBytes = new HashMap<>();

    private FragmentPlan(List<Extent> extents, long ownerId, Rules rules) {
        this.extents = extents;
        this.ownerId = ownerId;
        this.isCrowded = extents.size() >= CROWDED_EXTENTS;
        this.rules = rules;
        extents.stream()
                .filter(extent -> !extent.getInline())
                .forEach(extent -> liveBytes.merge(extent.getIdHigh(), (long) extent.getLength(), Long::sum));
    }

    /**
     * Returns the runs of a mounted file, for CompactFile. They do not overlap, and the best is first.
     *
     * <p>The price is 128 KiB, and doubles with every 4096 extents above 8192. So a file with scattered writes is not copied again and
     * again, and yet any run pays before the file reaches {@link StoreLimits#MAX_EXTENTS}: by then the price exceeds the longest extent,
     * and holes, chunks and cold extents are copied too.
     *
     * @param extents of a whole file, with their places
     * @param ownerId of the file's volume
     */
    public static List<Run> of(List<Extent> extents, long ownerId) {
        boolean isCrowded = extents.size() >= CROWDED_EXTENTS;
        double doublings = Math.max(0, extents.size() - EXTENTS_AT_BASE_PRICE) / (double) EXTENTS_PER_DOUBLING;
        Rules rules = new Rules(
                extents.size() < MIN_EXTENTS ? 0 : (long) (BASE_PRICE_BYTES * Math.pow(2, doublings)),
                1,
                MAX_RUN_EXTENTS,
                isCrowded ? StoreLimits.MAX_EXTENT_BYTES : MAX_RUN_BYTES,
                MAX_RUN_INLINE_BYTES,
                extent -> isCrowded || !ColdPlaces.isCold(extent));
        return new FragmentPlan(extents, ownerId, rules).runs();
    }

    /** Returns the next run of a file that grows by appends, for JoinExtents. Its prices are higher, as each append rewrites the list. */
    static Optional<Run> nextOfAppended(List<Extent> extents) {
        return APPENDED_PRICES_BYTES.stream()
                .map(price -> new Rules(
                        price,
                        MIN_APPENDED_RUN,
                        StoreLimits.MAX_HELD_EXTENTS,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        extent -> extent.getLength() < price && !extent.getHole() && !ExtentForms.isChunk(extent)))
                .flatMap(rules -> new FragmentPlan(extents, 0, rules).runs().stream())
                .findFirst();
    }

    /** Kadane's search for the greatest sum, begun anew after each run. */
    private List<Run> runs() {
        List<Run> runs = new ArrayList<>();
        long offset = 0;
        for (int first = 0; first < extents.size(); ) {
            long sum = 0;
            long length = 0;
            long inlineBytes = 0;
            Run best = new Run(first, first + 1, offset, extents.get(first).getLength(), 0, !isCrowded);
            for (int i = first; i < extents.size() && i - first < rules.maxExtents; i++) {
                Extent extent = extents.get(i);
                sum += gain(extent);
                length += extent.getLength();
                inlineBytes += extent.getInline() ? extent.getLength() : 0;
                if (sum <= 0
                        || length > rules.maxBytes
                        || inlineBytes > rules.maxInlineBytes
                        || !rules.mayCopy.test(extent)) {
                    break;
                }
                if (sum > best.gainBytes) {
                    best = new Run(first, i + 1, offset, length, sum, !isCrowded);
                }
            }
            // The copy is an extent too.
            if (best.gainBytes >= rules.priceBytes + MIN_GAIN_BYTES && best.end - first >= rules.minExtents) {
                runs.add(best);
            }
            offset += best.length;
            first = best.end;
        }
        runs.sort(Comparator.comparingLong(Run::gainBytes).reversed());
        return runs;
    }

    private long gain(Extent extent) {
        boolean isWholeChunk =
                ExtentForms.isChunk(extent) && !extent.getInline() && extent.getLength() == extent.getStoredLength();
        // The copy of whole chunks would be the same chunks.
        long forCount = isWholeChunk && !isCrowded ? 0 : rules.priceBytes;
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
