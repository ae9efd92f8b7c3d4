package io.moorage.node.salvage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

@NullMarked
class TableScanTest {
    private static final int VALUE_BYTES = 100;

    /** RocksDB's default block has 4 KiB. */
    private static final int MAX_KEYS_OF_A_BLOCK = 4096 / VALUE_BYTES + 1;

    @Test
    void aFlippedBitCostsOnlyItsBlockAndEachLostKeyIsInAGap(@TempDir Path directory) throws Exception {
        Random random = new Random(1);
        NavigableSet<String> keys = new TreeSet<>();
        LiveFileMetaData table;
        try (Options options = new Options().setCreateIfMissing(true);
                RocksDB db = RocksDB.open(options, directory.toString());
                FlushOptions flush = new FlushOptions()) {
            for (int i = 0; i < 3000; i++) {
                String key = String.format(Locale.ROOT, "d%02d/f%05d", i / 500, i);
                byte[] value = new byte[VALUE_BYTES];
                random.nextBytes(value);
                db.put(key.getBytes(UTF_8), value);
                keys.add(key);
            }
            db.flush(flush);
            table = db.getLiveFilesMetaData().get(0);
        }
        Path file = Path.of(table.path(), table.fileName());
        byte[] whole = Files.readAllBytes(file);

        for (int trial = 0; trial < 40; trial++) {
            byte[] damaged = whole.clone();
            int flips = 1 + trial % 3;
            for (int flip = 0; flip < flips; flip++) {
                damaged[random.nextInt(keys.size() * VALUE_BYTES)] ^= 1;
            }
            Files.write(file, damaged);
            NavigableSet<String> lost = new TreeSet<>(keys);
            NavigableSet<String> inGaps = new TreeSet<>();
            try (TableScan scan = new TableScan(table)) {
                scan.run(
                        (key, value) -> lost.remove(new String(key, UTF_8)),
                        (first, last) -> inGaps.addAll(
                                keys.subSet(new String(first, UTF_8), true, new String(last, UTF_8), true)));
            }

            assertThat(lost).as("trial %d", trial).hasSizeBetween(1, flips * MAX_KEYS_OF_A_BLOCK);
            assertThat(inGaps).containsAll(lost).hasSizeLessThanOrEqualTo(lost.size() + 2 * flips);
        }
    }
}
