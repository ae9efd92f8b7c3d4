package io.moorage.node.store.extents;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.math.IntMath;
import com.google.common.math.LongMath;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.ExtentPage;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the long extent lists of a mountable volume as copy-on-write B-trees, so that a write or a rename stores only a few short lists.
 *
 * <p>A <em>page</em> is an inline extent whose bytes are a list of extents, or of pages of the level below. It has one reference to each of
 * them, never changes, and is counted like any inline extent. So earlier states and copies of a file share its pages.
 *
 * <p>To change a file, {@link #open} the pages around the change, edit that list, and {@linkplain ExtentReferences#exchange exchange} the
 * references. {@code CurrentEntries} then calls {@link #fold}, which moves references into new pages and changes no count. Pages never
 * leave the store: clients get the {@link #flat} list.
 *
 * <p>Pages are not merged when they shrink. The height is therefore logarithmic in the number of extents that a file has ever had.
 */
@NullMarked
public final class ExtentPages {
    /** Most items of a page, and of the list in an entry. */
    public static final int FAN_OUT = 64;

    /** The pages of a command take the upper half of its inline ids, but for the last one. */
    private static final int FIRST_ID = StoreLimits.INLINE_IDS / 2;

    private static final int MAX_PAGES = StoreLimits.INLINE_IDS / 2 - 1;

    private final ExtentContext context;
    private final int fanOut;
    private long countedVersion;
    private int pagesOfCommand;

    public ExtentPages(ExtentContext context, int fanOut) {
        this.context = context;
        this.fanOut = fanOut;
    }

    public static boolean isPaged(Entry entry) {
        return entry.getExtentsList().stream().anyMatch(Extent::hasPage);
    }

    /** Returns the items of a page. In an unfinished clone, the reader must be its {@code EntryOverlay}. */
    public static List<Extent> items(KeyValueReader reader, long volume, Extent page) {
        byte[] bytes = reader.get(Family.DATA, Keys.extent(volume, page.getIdHigh(), page.getIdLow()));
        Invariant.check(
                bytes != null && Crc32c.of(bytes) == page.getCrc32C(),
                "page %016x%016x of volume %d is missing or damaged",
                page.getIdHigh(),
                page.getIdLow(),
                volume);
        return parse(bytes);
    }

    public static List<Extent> parse(byte[] page) {
        return Invariant.parse("a page of extents", ExtentList.parser(), page).getExtentsList();
    }

    /** Returns an entry that has no pages. */
    public static Entry flat(KeyValueReader reader, long volume, Entry entry) {
        return open(reader, volume, entry, ImmutableRangeSet.of(Range.all()));
    }

    /** Returns a range of bytes with its two neighbours. */
    public static Range<Long> around(long offset, long length) {
        return Range.closed(offset - 1, LongMath.saturatedAdd(offset, length));
    }

    /** Returns an entry in which no page has any of some bytes. */
    public static Entry open(KeyValueReader reader, long volume, Entry entry, RangeSet<Long> bytes) {
        if (!isPaged(entry)) {
            return entry;
        }
        Entry.Builder opened = entry.toBuilder().clearExtents();
        open(reader, volume, entry.getExtentsList(), 0, bytes, opened);
        return opened.build();
    }

    private static void open(
            KeyValueReader reader,
            long volume,
            List<Extent> items,
            long offset,
            RangeSet<Long> bytes,
            Entry.Builder opened) {
        long position = offset;
        for (Extent item : items) {
            long end = position + ExtentLists.length(item);
            if (item.hasPage() && bytes.intersects(Range.closedOpen(position, end))) {
                open(reader, volume, items(reader, volume, item), position, bytes, opened);
            } else {
                opened.addExtents(item);
            }
            position = end;
        }
    }

    /** Returns the first position from an offset on that is in a hole, or that is not; -1 if there is none. */
    public static long seek(KeyValueReader reader, long volume, List<Extent> items, long offset, boolean toHole) {
        long position = 0;
        for (Extent item : items) {
            long length = ExtentLists.length(item);
            long allocated = ExtentLists.allocatedBytes(List.of(item));
            if (position + length > offset && (toHole ? allocated < length : allocated > 0)) {
                long from = Math.max(0, offset - position);
                long found = item.hasPage() ? seek(reader, volume, items(reader, volume, item), from, toHole) : from;
                if (found >= 0) {
                    return position + found;
                }
            }
            position += length;
        }
        return -1;
    }

    /** Returns all extents and pages of a list, each page after its items. */
    public static List<Extent> withItems(KeyValueReader reader, long volume, List<Extent> items) {
        List<Extent> all = new ArrayList<>(items.size());
        for (Extent item : items) {
            if (item.hasPage()) {
                all.addAll(withItems(reader, volume, items(reader, volume, item)));
            }
            all.add(item);
        }
        return all;
    }

    /**
     * Returns the entry to store: in a mountable volume, one with a short list of items of one level. A command that has used up its ids
     * leaves the list as it is, which is as valid.
     */
    public Entry fold(VolumeState volume, Entry entry) {
        if (volume.tree == null) {
            return entry;
        }
        if (countedVersion != context.version()) {
            countedVersion = context.version();
            pagesOfCommand = 0;
        }
        List<Extent> items = entry.getExtentsList();
        int level = 0;
        for (; !isRoot(items) && pagesOfCommand < MAX_PAGES; level++) {
            items = foldLevel(volume, items, level);
        }
        return level == 0
                ? entry
                : entry.toBuilder().clearExtents().addAllExtents(items).build();
    }

    private boolean isRoot(List<Extent> items) {
        return items.size() <= fanOut && items.stream().allMatch(item -> levelOf(item) == levelOf(items.get(0)));
    }

    private static int levelOf(Extent item) {
        return item.getPage().getLevel();
    }

    /** Puts each run of items of one level into as few pages as possible, of equal size. */
    private List<Extent> foldLevel(VolumeState volume, List<Extent> items, int level) {
        List<Extent> folded = new ArrayList<>();
        int from = 0;
        while (from < items.size()) {
            int end = from;
            while (end < items.size() && levelOf(items.get(end)) == level) {
                end++;
            }
            int pages = IntMath.divide(end - from, fanOut, RoundingMode.CEILING);
            for (; pages > 0 && pagesOfCommand < MAX_PAGES; pages--) {
                int to = from + (end - from) / pages;
                folded.add(store(volume, items.subList(from, to), level + 1));
                from = to;
            }
            // The item that has ended the run, and what has got no id.
            int next = Math.min(end + 1, items.size());
            folded.addAll(items.subList(from, next));
            from = next;
        }
        return folded;
    }

    private Extent store(VolumeState volume, List<Extent> items, int level) {
        byte[] bytes = ExtentList.newBuilder().addAllExtents(items).build().toByteArray();
        Extent page = Extent.newBuilder()
                .setInline(true)
                .setNotInFeed(true)
                .setIdHigh(context.version())
                .setIdLow(FIRST_ID + pagesOfCommand++)
                .setStoredLength(bytes.length)
                .setCrc32C(Crc32c.of(bytes))
                .setPage(ExtentPage.newBuilder()
                        .setLevel(level)
                        .setExtents(ExtentLists.count(items))
                        .setLength(ExtentLists.length(items))
                        .setAllocatedBytes(ExtentLists.allocatedBytes(items)))
                .build();
        context.transaction().put(Family.DATA, Keys.extent(volume.id, page.getIdHigh(), page.getIdLow()), bytes);
        volume.storedBytes += bytes.length;
        volume.dirty = true;
        return page;
    }
}
