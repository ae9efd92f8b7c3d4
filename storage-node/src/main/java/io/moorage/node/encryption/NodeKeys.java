package io.moorage.node.encryption;

import com.google.protobuf.ByteString;
import io.moorage.node.disk.DurableFiles;
import io.moorage.node.rpc.CallException;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KeyRing;
import io.moorage.protocol.v1.ReplicaKeys;
import io.moorage.protocol.v1.UnwrappedRing;
import io.moorage.protocol.v1.WrappedKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys of this node's replicas. Wrapped keys are in the file {@code keys} of each replica: a CRC32C, then {@code ReplicaKeys}.
 * Unwrapped keys are in memory only. They are found by their ids, so a group that is recovered under another id keeps them. Thread-safe,
 * with one writer at a time.
 */
public final class NodeKeys {
    private static final Logger LOG = LoggerFactory.getLogger(NodeKeys.class);

    /** Stands for a damaged file. No key has an even id, so the replica is locked until it gets the ring of another one. */
    private static final ReplicaKeys DAMAGED = ReplicaKeys.newBuilder()
            .setRing(KeyRing.newBuilder().addKeys(WrappedKey.newBuilder().setId(2)))
            .build();

    private final Function<UUID, Path> directories;
    private final Map<UUID, ReplicaKeys> stored = new ConcurrentHashMap<>();
    private final Map<Long, DataKey> unwrapped = new ConcurrentHashMap<>();

    /** @param directories of the replicas, by group */
    public NodeKeys(Function<UUID, Path> directories) {
        this.directories = directories;
    }

    /** Reads the file of a replica, if it has one. To be called before the replica is opened, and after it was deleted. */
    public synchronized void load(UUID group) {
        List<Path> files =
                files(group).stream().filter(file -> !Files.notExists(file)).toList();
        List<ReplicaKeys> copies =
                files.stream().flatMap(file -> read(file).stream()).toList();
        if (files.isEmpty()) {
            stored.remove(group);
        } else if (copies.isEmpty()) {
            stored.putIfAbsent(group, DAMAGED);
        } else {
            stored.put(group, copies.get(0));
            try {
                if (Collections.frequency(copies, copies.get(0)) < files(group).size()) {
                    write(group, copies.get(0));
                }
            } catch (IOException e) {
                LOG.warn("group {}: cannot repair the second copy of its keys: {}", group, e.toString());
            }
        }
    }

    private static Optional<ReplicaKeys> read(Path file) {
        try {
            ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(file));
            if (content.remaining() <= Integer.BYTES
                    || content.getInt() != Crc32c.of(ByteString.copyFrom(content.duplicate()))) {
                throw new IOException("wrong checksum");
            }
            return Optional.of(ReplicaKeys.parseFrom(content));
        } catch (IOException e) {
            LOG.error("cannot read {}; its copy or the keys of another replica are used: {}", file, e.toString());
            return Optional.empty();
        }
    }

    /** The file is stored twice, because one bad sector would otherwise destroy a volume with one replica. */
    private List<Path> files(UUID group) {
        return Stream.of("keys", "keys.copy")
                .map(directories.apply(group)::resolve)
                .toList();
    }

    /** Whether the group is, was or will be encrypted. */
    public boolean contains(UUID group) {
        return stored.containsKey(group);
    }

    /** Returns the ring and the notes of a replica; empty ones if it has none. */
    public ReplicaKeys of(UUID group) {
        return stored.getOrDefault(group, ReplicaKeys.getDefaultInstance());
    }

    /** Replaces the file of a replica durably. */
    public synchronized void store(UUID group, ReplicaKeys keys) throws IOException {
        if (!keys.equals(of(group))) {
            write(group, keys);
            stored.put(group, keys);
        }
    }

    private void write(UUID group, ReplicaKeys keys) throws IOException {
        byte[] bytes = keys.toByteArray();
        for (Path file : files(group)) {
            DurableFiles.write(
                    file,
                    ByteBuffer.allocate(Integer.BYTES + bytes.length)
                            .putInt(Crc32c.of(bytes))
                            .put(bytes)
                            .array());
        }
    }

    public void learn(DataKey key) {
        unwrapped.putIfAbsent(key.id(), key);
    }

    /** Removes the keys from memory that were dropped or revoked, or whose replica is gone. */
    public synchronized void forgetUnused() {
        stored.keySet().removeIf(group -> Files.notExists(directories.apply(group)));
        unwrapped
                .keySet()
                .retainAll(stored.values().stream()
                        .filter(keys -> !keys.getNotes().getRevoked())
                        .flatMap(keys -> keys.getRing().getKeysList().stream())
                        .map(WrappedKey::getId)
                        .collect(Collectors.toSet()));
    }

    /** Whether a key of the replica's ring is not in memory. */
    public boolean isLocked(UUID group) {
        return of(group).getRing().getKeysList().stream().anyMatch(key -> !unwrapped.containsKey(key.getId()));
    }

    /**
     * Returns a key; empty for {@link DataKey#PLAIN}.
     *
     * @throws CallException KEY_UNAVAILABLE
     */
    public Optional<DataKey> key(long id) {
        DataKey key = unwrapped.get(id);
        if (key == null && id != DataKey.PLAIN) {
            throw CallException.refused(
                    ErrorCode.ERROR_CODE_KEY_UNAVAILABLE,
                    "this node does not have the data key " + Long.toHexString(id));
        }
        return Optional.ofNullable(key);
    }

    /** Returns the key with which a replica writes. @throws CallException KEY_UNAVAILABLE */
    public Optional<DataKey> active(UUID group) {
        return key(of(group).getRing().getActiveId());
    }

    /** @throws CallException KEY_UNAVAILABLE */
    public UnwrappedRing unwrap(UUID group) {
        KeyRing ring = of(group).getRing();
        UnwrappedRing.Builder all = UnwrappedRing.newBuilder().setRing(ring);
        ring.getKeysList()
                .forEach(key -> all.addSecrets(key(key.getId()).orElseThrow().secret()));
        return all.build();
    }
}
