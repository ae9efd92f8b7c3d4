package io.moorage.node.replica;

import com.google.common.io.Closer;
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
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.repair.LostAndFound;
import io.moorage.node.store.repair.Remains;
import io.moorage.node.store.repair.SalvageReplay;
import io.moorage.node.store.repair.StateRepair;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.tree.SystemFiles;
import io.moorage.protocol.v1.CommandBatch;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Builds a new state beside the damaged one of a closed replica: {@link #copyRecords} unless the log is complete, {@link #apply} for the
 * entries of the log, {@link #repair} and {@link #commit}. Nothing else changes before the commit, so a crash or {@link #close} only
 * discards the work. Not thread-safe.
 */
@NullMarked
public final class StateSalvage implements AutoCloseable {
    /** After lost log entries, extents without a record stay this long. The audits of other groups claim theirs within hours. */
    private static final Duration UNKNOWN_EXTENTS_GRACE = Duration.ofDays(30);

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

    /** Closes the damaged state and the scratch stores. */
    private final Closer sources = Closer.create();

    private @Nullable StateRepair repair;
    private @Nullable SalvageReplay replay;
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
        copyRecords(stateDirectory.stored());
    }

    private void copyRecords(Path state) throws IOException {
        SalvagedRecords salvaged = new SalvagedRecords(
                state, work.resolve("pruned"), resources.rocks(), resources.keys(), records, scratch("doubtful"));
        sources.register(salvaged::close);
        salvaged.copy();
        repair = new StateRepair(records, scratch("replayed"), salvaged, extents, losses);
        replay = new SalvageReplay(repair.begin(), losses, damage.firstUnanswered());
    }

    /** Takes the place of {@link #copyRecords} if the log begins at entry 0, but may be incomplete. */
    public void beginEmpty() throws IOException {
        create("empty").close();
        copyRecords(work.resolve("empty"));
    }

    private KeyValueStore scratch(String name) throws IOException {
        KeyValueStore created = create(name);
        sources.register(created::close);
        return created;
    }

    private SalvageReplay replay() {
        if (replay == null) {
            replay = new SalvageReplay(records, losses, Long.MAX_VALUE);
        }
        return replay;
    }

    /**
     * Passes a log entry to the {@link SalvageReplay} unless the state has it. Ratis could not replay it later, because the state hashes in
     * the log are those of the undamaged state.
     *
     * @param data null for an entry without commands
     */
    public void apply(long term, long index, @Nullable ByteBuffer data) throws IOException {
        if (index > replay().position().index()) {
            replay().apply(term, index, data == null ? null : CommandBatch.parseFrom(cipher.decrypt(data)));
        }
    }

    /**
     * Ends the replay, and makes the state consistent. Describes the losses that need the owner's consent; empty if there are none.
     *
     * @param end the highest index that the log is known to have had
     * @param isEndKnown whether it had no later entries
     */
    public String repair(long end, boolean isEndKnown) throws IOException {
        if (!isEndKnown || replay().position().index() < end) {
            replay().loseRest(end);
        }
        hasLostFiles = repair != null && repair.finish();
        sources.close();
        losses.describeChanges(StateRepair.volumes(records));
        return losses.describeUnnamed();
    }

    /** Puts the new state in place, after the files of the former one are safe in {@code aside}. */
    public void commit(Path aside) throws IOException {
        hasLostFiles |= losses.write(records, extents);
        if (losses.hasLostLogEntries()) {
            extents.spareUnknown();
        }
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
        sources.close();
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

        /** Lost log entries may have created a volume, or held the first extents for a volume of another group. */
        void spareUnknown() throws IOException {
            ExtentReaper reaper =
                    new ExtentReaper(open().notes(), resources.extentOptions(), resources.clock(), System::nanoTime);
            open().forEachAfter(null, (key, at) -> {
                try {
                    if (records.get(Family.REFS, Keys.extent(key.volume(), key.high(), key.low())) == null) {
                        reaper.spare(key, UNKNOWN_EXTENTS_GRACE);
                    }
                    return true;
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            open().notes().flush();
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
