package io.moorage.node.store;

import static io.moorage.node.store.SingleVolume.ID;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.DifferencePage;
import io.moorage.protocol.v1.DifferenceQuery;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RestoreResult;
import io.moorage.protocol.v1.SweepHistory;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the time of a snapshot, a difference and a restore in one store on RocksDB. It is not part of the test suite: run it with
 * {@code -Dtest=EarlierStatesBench}, and {@code -Dentries=N} for other than a million entries.
 */
class EarlierStatesBench {
    private static final int ENTRIES = Integer.getInteger("entries", 1_000_000);
    private static final int WARM_UP_ROUNDS = 100;

    @Test
    void measure(@TempDir Path directory) throws IOException {
        try (RocksResources resources = new RocksResources(64 << 20, 64 << 20);
                KeyValueStore records = RocksKeyValueStore.open(directory, resources)) {
            SingleVolume volume = new SingleVolume(records, StoreFormat.NEWEST);
            volume.putAll(ENTRIES, EarlierStatesBench::key);
            measure(volume, records, "adjacent", 1);
            volume.apply(
                    Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName("adjacent")));
            Command.Builder sweep = Command.newBuilder()
                    .setSweepHistory(SweepHistory.newBuilder().setLimit(10_000));
            while (volume.apply(sweep).getSweep().getMore()) {
                // Frees the records that the second difference would otherwise read too.
            }
            long snapshot = measure(volume, records, "scattered", 100);
            print("restore, keys", () -> {
                RestoreResult result =
                        volume.restore(snapshot, StoreLimits.MAX_RESTORED_KEYS).getRestore();
                return result.getChanged() + result.getRemoved();
            });
        }
    }

    /** Takes a snapshot, changes or adds 1% of the keys, and compares. Returns the snapshot's version. @param stride distance between the changed keys */
    private static long measure(SingleVolume volume, KeyValueStore records, String name, int stride) {
        long snapshot = print("snapshot, version", () -> volume.snapshot(name));
        volume.putAll(ENTRIES / 100, i -> key(stride * i) + (i % 2 == 0 ? "" : "-" + name));
        records.flush();
        try (StoreView view = volume.store.view()) {
            // A short difference would otherwise run in the interpreter, and a listing as compiled code.
            for (int round = 0; round < WARM_UP_ROUNDS; round++) {
                compare(view, snapshot);
            }
            for (int round = 0; round < 3; round++) {
                print("listing, keys", () -> list(view, snapshot));
                print("walk of both states, differing keys", () -> walkBoth(view, snapshot));
                print("difference, " + name + " keys", () -> compare(view, snapshot));
            }
        }
        return snapshot;
    }

    private static String key(int number) {
        return "photos/" + (1_000_000_000 + number);
    }

    private static long list(StoreView view, long snapshot) {
        long keys = 0;
        String after = "";
        do {
            EntryCursor.EntryPage page = view.list(ID, "", "", after, 1000, snapshot, false);
            keys += page.entries().size();
            after = page.next();
        } while (!after.isEmpty());
        return keys;
    }

    /** The alternative to a difference: lists both states page by page, and compares their keys and versions. */
    private static long walkBoth(StoreView view, long snapshot) {
        PeekingIterator<Entry> older = entries(view, snapshot);
        PeekingIterator<Entry> newer = entries(view, 0);
        long differing = 0;
        while (older.hasNext() && newer.hasNext()) {
            int order = older.peek().getKey().compareTo(newer.peek().getKey());
            if (order != 0) {
                (order < 0 ? older : newer).next();
                differing++;
            } else if (older.next().getVersion() != newer.next().getVersion()) {
                differing++;
            }
        }
        return differing + Iterators.size(older) + Iterators.size(newer);
    }

    private static PeekingIterator<Entry> entries(StoreView view, long version) {
        Iterator<EntryCursor.EntryPage> pages = Stream.iterate(
                        view.list(ID, "", "", "", 1000, version, false),
                        Objects::nonNull,
                        page -> page.truncated() ? view.list(ID, "", "", page.next(), 1000, version, false) : null)
                .iterator();
        return Iterators.peekingIterator(Iterators.concat(
                Iterators.transform(pages, page -> page.entries().iterator())));
    }

    private static long compare(StoreView view, long snapshot) {
        long keys = 0;
        DifferenceQuery.Builder query =
                DifferenceQuery.newBuilder().setFromVersion(snapshot).setLimit(1000);
        do {
            DifferencePage page = view.history(ID).difference(query.build());
            keys += page.getDifferencesCount();
            query.setStartAfter(page.getNextStartAfter());
        } while (!query.getStartAfter().isEmpty());
        return keys;
    }

    private static long print(String name, LongSupplier step) {
        long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        long start = System.nanoTime();
        long result = step.getAsLong();
        long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before;
        System.out.printf(
                "%s %d: %.1f ms of CPU, %.1f ms elapsed%n",
                name, result, nanos / 1e6, (System.nanoTime() - start) / 1e6);
        return result;
    }
}
