package io.moorage.node.salvage;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.encryption.NodeKeys;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.kv.Mirror;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.store.record.Keys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** An earlier release changes leases without their mirror. */
@NullMarked
class SalvagedRecordsTest {
    private static final byte[] LEASE = Keys.lease(1, 1);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void mirroredLeasesCountOnlyAfterThisReleaseHasOpenedTheState(boolean isReopened, @TempDir Path directory)
            throws Exception {
        Path state = directory.resolve("state");
        try (RocksResources rocks = new RocksResources(1 << 20, 16 << 20)) {
            try (KeyValueStore store = RocksKeyValueStore.open(state, rocks)) {
                store.put(Family.LEASES, LEASE, new byte[] {1});
                store.put(Family.META, Keys.APPLIED, new byte[] {1});
                store.flush();
            }
            writeAsEarlierRelease(state, new byte[] {2});
            if (isReopened) {
                try (KeyValueStore store = RocksKeyValueStore.open(state, rocks)) {
                    store.flush();
                }
            }
            try (ReadOnlyRocks opened = new ReadOnlyRocks(state, rocks)) {
                for (LiveFileMetaData table : opened.tables()) {
                    if (Keys.text(table.columnFamilyName()).equals("LEASES")) {
                        Files.delete(Path.of(table.path(), table.fileName()));
                    }
                }
            }

            KeyValueStore target = new MemoryKeyValueStore();
            try (SalvagedRecords salvaged = new SalvagedRecords(
                    state,
                    directory.resolve("pruned"),
                    rocks,
                    new NodeKeys(group -> directory),
                    target,
                    new MemoryKeyValueStore())) {
                salvaged.copy();
                assertThat(salvaged.isHit(Family.LEASES, 1)).isNotEqualTo(isReopened);
                assertThat(target.get(Family.LEASES, LEASE)).isEqualTo(isReopened ? new byte[] {2} : null);
            }
        }
    }

    private static void writeAsEarlierRelease(Path state, byte[] value) throws RocksDBException {
        List<String> names = Stream.concat(
                        Stream.of(ReadOnlyRocks.MIRROR),
                        Stream.of(Family.values()).map(Family::name))
                .toList();
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        try (RocksDB db = RocksDB.open(
                        state.toString(),
                        names.stream()
                                .map(name -> new ColumnFamilyDescriptor(Keys.utf8(name)))
                                .toList(),
                        handles);
                FlushOptions options = new FlushOptions()) {
            db.put(handles.get(names.indexOf("LEASES")), LEASE, value);
            db.put(handles.get(names.indexOf("META")), Keys.APPLIED, value);
            db.put(Mirror.key(Family.META, Keys.APPLIED), value);
            db.flush(options, handles);
        }
    }
}
