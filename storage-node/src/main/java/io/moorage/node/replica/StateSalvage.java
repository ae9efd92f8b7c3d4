package io.moorage.node.replica;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.encryption.LogCipher;
import io.moorage.node.encryption.SealedStore;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.ForwardingStore;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.salvage.SalvagedRecords;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.GroupStore.ExtentRef;
import io.moorage.node.store.LostAndFound;
import io.moorage.node.store.Remains;
import io.moorage.node.store.StateRepair;
import io.moorage.node.store.record.Invariant;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.SystemFiles;
import io.moorage.protocol.v1.CommandBatch;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds a new state beside the damaged one of a closed replica: {@link #copyRecords} unless the log is complete, {@link #apply} for the
 * entries of the log, and {@link #commit}. Nothing else changes before the commit, so a crash or {@link #close} only discards the work.
 * Not thread-safe.
 */
@NullMarked
public final class StateSalvage implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StateSalvage.class);

    /** Left to the logs of other groups. */
    private static final long MIN_FREE_BYTES = 64L << 20;

    private static final int WRITES_PER_CHECK = 256;

    private final Path directory;
    private final Path work;
    private final StateDirectory stateDirectory;
    private final StateDamage damage;
    private final ReplicaResources resources;
    private final Optional<DataKey> dataKey;
    private final LogCipher cipher;
    private final KeyValueStore records;
    private final LostAndFound losses = new LostAndFound();
    private final StoredExtents extents = new StoredExtents();
    private @Nullable GroupStore store;
    private boolean hasLostFiles;

    StateSalvage(
            UUID group, Path directory, StateDirectory stateDirectory, StateDamage damage, ReplicaResources resources)
            throws IOException {
        this.directory = directory;
        this.work = stateDirectory.salvage();
        this.stateDirectory = stateDirectory;
        this.damage = damage;
        this.resources = resources;
        // A recovered group has not been opened under its new id.
        resources.keys().load(group);
        this.dataKey = resources.keys().active(group);
        this.cipher = new LogCipher(resources.keys(), group);
        stateDirectory.deleteIncompleteCopies();
        this.records = create("state");
    }

    private KeyValueStore create(String name) throws IOException {
        KeyValueStore created = new GuardedStore(RocksKeyValueStore.open(work.resolve(name), resources.rocks()));
        return dataKey.map(key -> SealedStore.open(created, key)).orElse(created);
    }

    /** Takes over all that is readable in the present state. */
    public void copyRecords() throws IOException {
        try (KeyValueStore doubtful = create("doubtful");
                SalvagedRecords salvaged = new SalvagedRecords(
                        stateDirectory.stored(),
                        work.resolve("pruned"),
                        resources.rocks(),
                        resources.keys(),
                        records,
                        doubtful)) {
            salvaged.copy();
            hasLostFiles = new StateRepair(records, salvaged, extents, losses).run();
        }
    }

    private GroupStore store() {
        if (store == null) {
            store = new GroupStore(records);
        }
        return store;
    }

    public long appliedIndex() {
        return store().position().index();
    }

    public LostAndFound losses() {
        return losses;
    }

    /**
     * Applies a log entry unless the state has it. Entries that it skips count as lost. Ratis could not replay them later, because the
     * state hashes in the log are those of the undamaged state.
     *
     * @param data null for an entry without commands
     */
    public void apply(long term, long index, @Nullable ByteBuffer data) throws IOException {
        if (index > appliedIndex() + 1) {
            losses.addLostLogEntry(appliedIndex() + 1);
        }
        if (data != null && index > appliedIndex()) {
            try {
                store().apply(term, index, CommandBatch.parseFrom(cipher.decrypt(data)));
            } catch (Invariant.Violation e) {
                LOG.warn("{}: log entry {} does not fit the salvaged state: {}", directory, index, e.getMessage());
                losses.addLostLogEntry(index);
            }
        }
        store().advance(term, index);
    }

    /** Puts the new state in place, after the files of the former one are safe in {@code aside}. */
    public void commit(Path aside) throws IOException {
        hasLostFiles |= losses.write(records, extents);
        records.flush();
        records.close();
        if (Files.isDirectory(stateDirectory.stored())) {
            Path original = Files.createDirectories(aside.resolve("state"));
            for (Path file : SystemFiles.listOthers(stateDirectory.stored())) {
                DurableFiles.linkOrCopy(file, original);
            }
            DurableFiles.sync(original);
            DurableFiles.sync(aside);
        }
        if (hasLostFiles) {
            damage.raise(StateDamage.Level.LOST);
        }
        stateDirectory.replaceBy(work.resolve("state"));
        damage.set(hasLostFiles ? StateDamage.Level.LOST : StateDamage.Level.NONE);
    }

    @Override
    public void close() throws IOException {
        records.close();
        if (extents.opened != null) {
            extents.opened.close();
        }
        DurableFiles.deleteTree(work);
    }

    /** Ends the salvage before it fills the disk, and when the node stops. */
    private final class GuardedStore extends ForwardingStore {
        private long writes;

        GuardedStore(KeyValueStore below) {
            super(below);
        }

        @Override
        public void write(List<RangeDelete> deletes, List<Mutation> mutations) {
            if (++writes % WRITES_PER_CHECK == 0) {
                if (Thread.currentThread().isInterrupted()) {
                    throw new UncheckedIOException(new InterruptedIOException("the node is stopping"));
                }
                if (work.toFile().getUsableSpace() < MIN_FREE_BYTES) {
                    throw new UncheckedIOException(
                            new IOException("the disk has no room for a second copy of the state"));
                }
            }
            below.write(deletes, mutations);
        }

        @Override
        protected byte[] get(KeyValueReader source, Family family, byte[] key) {
            return source.get(family, key);
        }

        @Override
        protected Cursor cursor(KeyValueReader source, Family family, byte[] from, byte[] to, boolean isScan) {
            return isScan ? source.scan(family, from, to) : source.range(family, from, to);
        }
    }

    /** Opens the extent store only if records of extents are lost. */
    private final class StoredExtents implements Remains.Extents {
        private @Nullable ExtentStore opened;

        private ExtentStore open() throws IOException {
            if (opened == null) {
                opened = resources.openExtents(directory.resolve(Replica.EXTENTS));
            }
            return opened;
        }

        @Override
        public Optional<ExtentRef> find(long volume, long idHigh, long idLow) {
            try {
                return open().find(new ExtentKey(volume, idHigh, idLow))
                        .map(at -> new ExtentRef(volume, idHigh, idLow, at.length(), at.crc32c()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void forEach(long volume, Consumer<ExtentRef> visitor) {
            try {
                open().forEachAfter(new ExtentKey(volume, 0, 0), (key, at) -> {
                    if (key.volume() == volume) {
                        visitor.accept(new ExtentRef(volume, key.high(), key.low(), at.length(), at.crc32c()));
                    }
                    return key.volume() == volume;
                });
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
