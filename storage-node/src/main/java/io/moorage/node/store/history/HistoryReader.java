package io.moorage.node.store.history;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.entries.Originals;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.history.StateComparison.DifferingKey;
import io.moorage.node.store.history.StateComparison.PageLimits;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.ExtentRecord;
import io.moorage.node.store.record.HistoryRecord;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.node.store.state.HistoryWindow;
import io.moorage.node.store.state.RetainedStates;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Difference;
import io.moorage.protocol.v1.DifferencePage;
import io.moorage.protocol.v1.DifferenceQuery;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ExclusiveSpace;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.Volume;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Answers questions about the earlier states of one volume. Valid until its {@code StoreView} is closed. Not thread-safe. */
public final class HistoryReader {
    private static final int MAX_COMPARED_KEYS = 20_000;

    /** A little more than a feed keeps by default. */
    private static final int MAX_READ_CHANGES = 110_000;

    /** Reading this many changes from the feed takes about as long as comparing one key. */
    private static final int CHANGES_PER_COMPARISON = 4;

    /** Records and extents that {@link #exclusiveSpace} reads. */
    private static final int MAX_MEASURED = 500_000;

    /** Shared extents whose references {@link #exclusiveSpace} counts in memory. */
    private static final int MAX_SHARED_EXTENTS = 100_000;

    private final KeyValueReader reader;
    private final Volume volume;
    private final RetainedStates retained;

    public HistoryReader(KeyValueReader reader, Volume volume, RetainedStates retained) {
        this.reader = reader;
        this.volume = volume;
        this.retained = retained;
    }

    /** Returns the version that the volume had at a group time. @throws Refusal COMPACTED */
    public long versionAt(long timeMs) {
        return HistoryWindow.versionAt(reader, volume, timeMs);
    }

    /** Returns a page of the keys that differ between two states. @throws Refusal COMPACTED, INVALID_ARGUMENT */
    public DifferencePage difference(DifferenceQuery query) {
        EntryCursor.checkListing("", query.getLimit());
        StateComparison comparison = new StateComparison(
                reader,
                volume.getId(),
                this::flat,
                retained,
                state(query.getFromVersion()),
                state(query.getToVersion()),
                (one, other) -> !query.getExact() || Originals.agree(one, other, StoreFormat.NEWEST));
        StateComparison.Page page = cheaperPage(comparison, query);
        DifferencePage.Builder result = DifferencePage.newBuilder().setNextStartAfter(page.next());
        page.keys().forEach(each -> result.addDifferences(describe(each)));
        return result.build();
    }

    /** Compares a sample of the keys in HISTORY. If few of them differ, tries the change feed for as long as that is cheaper. */
    private StateComparison.Page cheaperPage(StateComparison comparison, DifferenceQuery query) {
        String path = query.getPath();
        String after = query.getStartAfter();
        int limit = query.getLimit();
        int sampled = limit / 10 + 1;
        StateComparison.Page sample = comparison.page(path, after, pageLimits(limit, sampled));
        if (sample.next().isEmpty()) {
            return sample;
        }
        Optional<StateComparison.Page> fromFeed = Optional.empty();
        if (sample.keys().size() * CHANGES_PER_COMPARISON < sampled) {
            int comparisons = limit * sampled / (sample.keys().size() + 1);
            int maxChanges = Math.min(MAX_READ_CHANGES, comparisons * CHANGES_PER_COMPARISON);
            fromFeed = comparison.pageFromFeed(volume.getFeed(), maxChanges, path, after, pageLimits(limit, 2 * limit));
        }
        return fromFeed.orElseGet(() -> comparison.page(path, after, pageLimits(limit, MAX_COMPARED_KEYS)));
    }

    private static PageLimits pageLimits(int keys, int comparedKeys) {
        return new PageLimits(keys, EntryCursor.MAX_PAGE_BYTES, comparedKeys);
    }

    private long state(long version) {
        if (version != 0) {
            return version;
        }
        return LargeRestore.isWriting(volume.getRestore())
                ? volume.getRestore().getFormerVersion()
                : StateComparison.PRESENT;
    }

    private Difference.Builder describe(DifferingKey each) {
        String key = Keys.text(each.key());
        Difference.Builder difference = Difference.newBuilder().setKey(key);
        if (each.from() == null) {
            difference.setContentId(contentId(each.to()));
        } else {
            difference.setFrom(EntryRecords.describe(key, each.from()));
        }
        if (each.to() == null) {
            difference.setContentId(contentId(each.from()));
        } else {
            difference.setTo(EntryRecords.describe(key, each.to()));
        }
        return difference;
    }

    private Entry flat(Entry entry) {
        return ExtentPages.flat(EntryOverlay.ifNeeded(reader, volume), volume.getId(), entry);
    }

    private long contentId(Entry entry) {
        HashStream64 hash = Hashing.xxh3_64().hashStream();
        flat(entry).getExtentsList().forEach(extent -> hash.putByteArray(extent.toByteArray()));
        return entry.getSize() == 0 ? 0 : hash.getAsLong();
    }

    /**
     * Measures the extents that would be freed with a pin: all their references come from records that no other retained state needs.
     *
     * @throws Refusal NOT_FOUND
     */
    public ExclusiveSpace exclusiveSpace(String pinName) {
        Pin pin = retained.pins().stream()
                .filter(each -> each.getName().equals(pinName))
                .findFirst()
                .orElseThrow(
                        () -> PinOperations.notFound(pinName, volume.getSpec().getName()));
        RetainedStates others = retained.without(pin);
        Map<ByteBuffer, Integer> shared = new HashMap<>();
        long bytes = 0;
        int measured = 0;
        try (Cursor cursor = reader.scan(Family.HISTORY, Keys.from(volume.getId()), Keys.to(volume.getId()))) {
            for (; cursor.valid() && measured++ < MAX_MEASURED && shared.size() < MAX_SHARED_EXTENTS; cursor.next()) {
                long since = Keys.versionOf(cursor.key());
                HistoryRecord record = HistoryRecord.parse(cursor.value());
                if (since <= pin.getVersion()
                        && pin.getVersion() < record.replacedAt()
                        && !others.includesAny(since, record.replacedAt())) {
                    Deque<Extent> released = new ArrayDeque<>(record.entry().getExtentsList());
                    for (; !released.isEmpty(); measured++) {
                        Extent extent = released.remove();
                        int freed = freedBytes(extent, shared);
                        if (freed > 0 && extent.hasPage()) {
                            released.addAll(
                                    ExtentPages.items(EntryOverlay.ifNeeded(reader, volume), volume.getId(), extent));
                        }
                        bytes += freed;
                    }
                }
            }
            return ExclusiveSpace.newBuilder()
                    .setBytes(bytes)
                    .setComplete(!cursor.valid())
                    .build();
        }
    }

    /** Counts one reference to an extent, and returns its stored bytes if that was the last. @param seen references counted so far, of extents that have more */
    private int freedBytes(Extent extent, Map<ByteBuffer, Integer> seen) {
        byte[] key = Keys.extent(volume.getId(), extent.getIdHigh(), extent.getIdLow());
        byte[] record = reader.get(Family.REFS, key);
        if (record == null) {
            // The extent is either inline with a single reference, or stored by another volume.
            return extent.getInline() ? extent.getStoredLength() : 0;
        }
        ByteBuffer id = ByteBuffer.wrap(key);
        seen.merge(id, 1, Integer::sum);
        ExtentRecord parsed = ExtentRecord.parse(record);
        return seen.remove(id, parsed.references()) ? parsed.length() : 0;
    }
}
