package io.moorage.node.salvage;

import java.math.BigInteger;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/** Reads one table of RocksDB around its damaged blocks. The Java API does not show where blocks begin, so seeks search for the next one. */
@NullMarked
final class TableScan implements AutoCloseable {
    /** The search tells keys apart that are this much longer than the last readable one. */
    private static final int EXTRA_KEY_BYTES = 64;

    private final LiveFileMetaData table;
    private final Options options = new Options();
    private final ReadOptions read = new ReadOptions().setFillCache(false);
    private final SstFileReader reader = new SstFileReader(options);
    private final boolean isOpen;

    private interface Call {
        void run() throws RocksDBException;
    }

    TableScan(LiveFileMetaData table) {
        this.table = table;
        Path file = Path.of(table.path(), table.fileName());
        isOpen = file.toFile().length() == table.size() && succeeds(() -> reader.open(file.toString()));
    }

    static boolean isDamaged(LiveFileMetaData table) {
        try (TableScan scan = new TableScan(table)) {
            return !scan.isOpen || !succeeds(scan.reader::verifyChecksum);
        }
    }

    /** Visits the readable records, and the first and last possible key of each unreadable range. Not for tables that refer to blobs. */
    void run(BiConsumer<byte[], byte[]> records, BiConsumer<byte[], byte[]> gaps) {
        byte[] last = table.smallestKey();
        if (!isOpen) {
            gaps.accept(last, table.largestKey());
            return;
        }
        byte[] from = new byte[0];
        for (boolean isAfterGap = false; ; isAfterGap = true) {
            try (SstFileReaderIterator cursor = reader.newIterator(read)) {
                cursor.seek(from);
                if (isAfterGap) {
                    gaps.accept(last, cursor.isValid() ? cursor.key() : table.largestKey());
                    if (!cursor.isValid()) {
                        return;
                    }
                }
                for (; cursor.isValid(); cursor.next()) {
                    last = cursor.key();
                    records.accept(last, cursor.value());
                }
                if (succeeds(cursor::status)) {
                    return;
                }
            }
            from = findKeyPastDamage(last);
        }
    }

    /** Takes keys for numbers. Doubles the distance until a seek succeeds, and then halves it, so that it finds the nearest good block. */
    private byte[] findKeyPastDamage(byte[] last) {
        int width = last.length + EXTRA_KEY_BYTES;
        BigInteger end = BigInteger.ONE.shiftLeft(Byte.SIZE * width).subtract(BigInteger.ONE);
        BigInteger bad = new BigInteger(1, Arrays.copyOf(last, width));
        BigInteger good = bad;
        for (int bit = 0; !good.equals(end) && !canSeek(toKey(good, width)); bit++) {
            bad = good;
            good = bad.add(BigInteger.ONE.shiftLeft(bit)).min(end);
        }
        while (good.subtract(bad).bitLength() > 1) {
            BigInteger middle = good.add(bad).shiftRight(1);
            if (canSeek(toKey(middle, width))) {
                good = middle;
            } else {
                bad = middle;
            }
        }
        return toKey(good, width);
    }

    private static byte[] toKey(BigInteger number, int width) {
        return Arrays.copyOfRange(number.setBit(Byte.SIZE * width).toByteArray(), 1, width + 1);
    }

    /** Takes a new iterator, because one that has met a damaged block can report that error for the next block too. */
    private boolean canSeek(byte[] key) {
        try (SstFileReaderIterator cursor = reader.newIterator(read)) {
            cursor.seek(key);
            return succeeds(cursor::status);
        }
    }

    private static boolean succeeds(Call call) {
        try {
            call.run();
            return true;
        } catch (RocksDBException e) {
            ReadOnlyRocks.requireDamage(e);
            return false;
        }
    }

    @Override
    public void close() {
        reader.close();
        read.close();
        options.close();
    }
}
