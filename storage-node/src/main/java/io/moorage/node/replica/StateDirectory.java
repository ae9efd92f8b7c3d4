package io.moorage.node.replica;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.encryption.SealedStore;
import io.moorage.node.kv.CachedKeyValueStore;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.kv.Manifest;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.tree.SystemFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The state of a replica on disk, a RocksDB store:
 *
 * <pre>
 * state/      the current state
 * incoming/   a copy from another member that is not complete
 * rewritten/  a copy with another key, or without deleted records, that is not complete
 * salvage/    files of a {@link StateSalvage} that is not complete
 * ready/      a complete copy, which replaces state/ when the state is opened next
 * purged      log index up to which state and log have no trace of volumes that have migrated away; absent: 0
 * </pre>
 */
public final class StateDirectory {
    private final Path current;
    private final Path incoming;
    private final Path ready;
    private final Path rewritten;
    private final Path purged;
    private final Path salvage;
    private final Manifest manifest;
    private final ReplicaResources resources;
    private volatile long keyId;

    /** See {@link ReplicaData#avoidDamage}. */
    volatile boolean movesBlobs = true;

    /** @param replica directory of the replica */
    public StateDirectory(Path replica, ReplicaResources resources) {
        this.current = replica.resolve("state");
        this.incoming = replica.resolve("incoming");
        this.ready = replica.resolve("ready");
        this.rewritten = replica.resolve("rewritten");
        this.purged = replica.resolve("purged");
        this.salvage = replica.resolve("salvage");
        this.manifest = new Manifest(current);
        this.resources = resources;
    }

    /** See {@link Manifest#updateCopy}. */
    void copyManifest() {
        manifest.updateCopy();
    }

    /** The directory of the state that would open. */
    Path stored() {
        return Files.exists(ready) ? ready : current;
    }

    Path salvage() {
        return salvage;
    }

    /** Replaces the state of a closed replica by a complete one. One rename decides which of the two a crash leaves. */
    void replaceBy(Path state) throws IOException {
        promoteCopy();
        DurableFiles.move(state, ready);
        promoteCopy();
    }

    private void promoteCopy() throws IOException {
        if (Files.exists(ready)) {
            // Housekeeping must not copy the manifest into the directory meanwhile.
            synchronized (manifest) {
                // A crash between these two steps leaves ready/, and the next start repeats them.
                DurableFiles.deleteTree(current);
                DurableFiles.move(ready, current);
            }
        }
    }

    /** Applied log index of a closed replica; -1 if its current state is missing, damaged, or about to be replaced. */
    public long appliedIndex() throws IOException {
        Stored stored = inspect(GroupStore::close);
        return stored.isCopy() ? -1 : stored.index();
    }

    /**
     * The state that a closed replica would open.
     *
     * @param index applied log index; -1 if the state is missing, empty or damaged
     * @param isCopy whether it is a complete copy that has yet to replace the current state
     * @param damage why it cannot be opened; empty if it can
     */
    public record Stored(long term, long index, boolean isCopy, String damage) {}

    /**
     * Examines the state of a closed replica.
     *
     * @param owner gets the store if it was opened, and has to close it
     * @throws IOException for causes other than damage, such as a full disk or a newer format
     */
    Stored inspect(Consumer<GroupStore> owner) throws IOException {
        manifest.mend();
        boolean isCopy = Files.exists(ready);
        Path state = isCopy ? ready : current;
        Path pointer = state.resolve("CURRENT");
        if (!Files.exists(pointer)) {
            // RocksDB would create a new store, and delete the tables. Without tables, a crash has interrupted the
            // creation.
            boolean hasTables = Files.isDirectory(state)
                    && SystemFiles.listOthers(state).stream()
                            .anyMatch(file -> file.toString().endsWith(".sst"));
            return new Stored(0, -1, isCopy, hasTables ? pointer + " is missing" : "");
        }
        String named = Files.readString(pointer, StandardCharsets.ISO_8859_1).strip();
        if (named.matches("MANIFEST-\\d+") && !Files.exists(state.resolve(named))) {
            return new Stored(0, -1, isCopy, state.resolve(named) + " is missing");
        }
        try {
            GroupStore store = open(state);
            Versions.Position position = store.position();
            owner.accept(store);
            return new Stored(position.term(), position.index(), isCopy, "");
        } catch (IOException | StoreIoException e) {
            if (RocksKeyValueStore.isDamage(e)) {
                return new Stored(0, -1, isCopy, "its state is damaged or lacks a file: " + e.getMessage());
            }
            throw e;
        }
    }

    /** Moves the state of a closed replica into a directory, so that the replica opens with an empty one. */
    public void moveTo(Path directory) throws IOException {
        for (Path state : List.of(current, ready)) {
            if (Files.exists(state)) {
                DurableFiles.move(state, directory.resolve(state.getFileName()));
            }
        }
    }

    /** Volumes of a closed replica, volumes of other groups that own extents in it, and releases in its outbox. */
    public long uses() throws IOException {
        if (!Files.exists(current)) {
            return 0;
        }
        try (GroupStore store = open(current);
                StoreView view = store.view()) {
            return view.volumes().size()
                    + view.importing().stream().count()
                    + view.extentOwners().size()
                    + view.releases(1).size();
        }
    }

    /** Opens the state, after replacing it with a complete copy if there is one. */
    GroupStore open() throws IOException {
        promoteCopy();
        deleteIncompleteCopies();
        return open(current);
    }

    void deleteIncompleteCopies() throws IOException {
        DurableFiles.deleteTree(incoming);
        DurableFiles.deleteTree(salvage);
        DurableFiles.deleteTree(rewritten);
    }

    /** Id of the key of the state that was opened last, or {@link DataKey#PLAIN}. */
    long keyId() {
        return keyId;
    }

    /** Approximate size of the state on disk. */
    public long bytes() throws IOException {
        try (var files = Files.list(current)) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        }
    }

    /** Copies the state of a closed replica to ready/ with another key, unless it has that one. @param key empty: decrypts it */
    public void rewrite(Optional<DataKey> key, long reserveBytes) throws IOException {
        open().close();
        if (keyId != key.map(DataKey::id).orElse(DataKey.PLAIN)) {
            copy(key, reserveBytes);
        }
    }

    long purgedIndex() throws IOException {
        byte[] bytes = Files.exists(purged) ? Files.readAllBytes(purged) : new byte[0];
        return bytes.length == Long.BYTES ? ByteBuffer.wrap(bytes).getLong() : 0;
    }

    /**
     * Replaces the state of a closed replica by a copy, which has no trace of deleted records. A compaction would not do: RocksDB's
     * manifest keeps the first and last key of files that are long gone.
     *
     * @param index up to which the caller has deleted the log
     */
    public void purge(long index, Optional<DataKey> key, long reserveBytes) throws IOException {
        copy(key, reserveBytes);
        open().close();
        DurableFiles.write(
                purged, ByteBuffer.allocate(Long.BYTES).putLong(index).array());
    }

    private void copy(Optional<DataKey> key, long reserveBytes) throws IOException {
        try {
            try (KeyValueStore source = openRecords(current);
                    KeyValueStore target = RocksKeyValueStore.open(rewritten, resources.rocks())) {
                SealedStore.copy(
                        source,
                        key.map(present -> SealedStore.open(target, present)).orElse(target),
                        () -> rewritten.toFile().getUsableSpace() > reserveBytes);
            }
            DurableFiles.move(rewritten, ready);
        } finally {
            DurableFiles.deleteTree(rewritten);
        }
    }

    /**
     * Copies the state of another member to ready/.
     *
     * @param leader address of the leader, which is asked first; empty if unknown
     * @throws IOException if no member has applied {@code minIndex}, or the copy failed or is incomplete
     */
    Versions.Position download(PeerDownloads peers, long minIndex, String leader) throws IOException {
        Versions.Position announced = peers.state(incoming, minIndex, leader);
        // A copy that cannot be opened must not replace a state that can. Nor must an empty one: if open() has just
        // deleted incoming/, RocksDB creates a new store there.
        long copied = positionOf(incoming).index();
        if (copied < announced.index()) {
            throw new IOException(incoming + ": the copied state ends at log index " + copied + " instead of "
                    + announced.index() + "; its files were deleted before it was complete");
        }
        DurableFiles.deleteTree(ready);
        Files.move(incoming, ready, StandardCopyOption.ATOMIC_MOVE);
        return announced;
    }

    /** The position of a checkpoint in any directory. */
    Versions.Position positionOf(Path checkpoint) throws IOException {
        try (GroupStore copy = open(checkpoint)) {
            return copy.position();
        }
    }

    private GroupStore open(Path directory) throws IOException {
        KeyValueStore stored = openRecords(directory);
        try {
            return new GroupStore(new CachedKeyValueStore(stored, resources.recent()));
        } catch (GroupStore.IncompatibleFormatException e) {
            throw new IOException(directory + ": " + e.getMessage(), e);
        }
    }

    private KeyValueStore openRecords(Path directory) throws IOException {
        KeyValueStore stored;
        try {
            stored = RocksKeyValueStore.open(directory, resources.rocks(), movesBlobs);
        } finally {
            // Each opening begins a new manifest.
            copyManifest();
        }
        try {
            long id = SealedStore.keyId(stored);
            if (directory.equals(current)) {
                keyId = id;
            }
            return resources
                    .keys()
                    .key(id)
                    .map(key -> SealedStore.open(stored, key))
                    .orElse(stored);
        } catch (RuntimeException e) {
            stored.close();
            throw new IOException(directory + ": " + e.getMessage(), e);
        }
    }
}
