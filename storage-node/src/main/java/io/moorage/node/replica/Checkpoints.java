package io.moorage.node.replica;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.rpc.CallException;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.v1.CheckpointFile;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.OpenCheckpointRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checkpoints that other members copy from this node; see {@link PeerDownloads#state} for the other end. A checkpoint consists of
 * hard links, so it takes disk space as the state moves on: at most {@value #MAX_OPEN} are open at a time, and one that is not
 * read for 10 minutes is deleted. After one minute it gives way to a new one. Thread-safe.
 */
public final class Checkpoints implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);
    private static final int MAX_OPEN = 4;
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final long ABANDONED_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Path root;
    private final LongSupplier nanoTime;
    private final Map<String, Checkpoint> open = new ConcurrentHashMap<>();

    /** An immutable copy of a group's state. */
    public static final class Checkpoint {
        private final String id;
        private final Path directory;
        private final Versions.Position position;
        private final List<CheckpointFile> files;
        private final LogHolds.Hold hold;

        private Checkpoint(
                String id, Path directory, Versions.Position position, List<CheckpointFile> files, LogHolds.Hold hold) {
            this.id = id;
            this.directory = directory;
            this.position = position;
            this.files = files;
            this.hold = hold;
        }

        public String id() {
            return id;
        }

        public Versions.Position position() {
            return position;
        }

        public List<CheckpointFile> files() {
            return files;
        }
    }

    /** @param root directory on the file system of the states; its content is deleted */
    public Checkpoints(Path root) throws IOException {
        this(root, System::nanoTime);
    }

    Checkpoints(Path root, LongSupplier nanoTime) throws IOException {
        this.nanoTime = nanoTime;
        this.root = root;
        DurableFiles.deleteTree(root);
        Files.createDirectories(root);
    }

    /**
     * Creates a checkpoint, and keeps the replica's log for the member that copies it.
     *
     * @param isAbandoned whether the caller has stopped waiting
     * @throws CallException SLOW_DOWN if too many are open; UNAVAILABLE if the replica has not applied the least index of the request
     */
    public Checkpoint create(Replica replica, OpenCheckpointRequest request, BooleanSupplier isAbandoned)
            throws IOException {
        if (open.size() >= MAX_OPEN) {
            closeIdleFor(ABANDONED_NANOS);
        }
        if (open.size() >= MAX_OPEN) {
            throw CallException.slowDown("this node already serves " + MAX_OPEN + " checkpoints", 2000);
        }
        String id = UUID.randomUUID().toString();
        Path directory = root.resolve(id);
        try {
            Versions.Position position = replica.checkpoint(directory);
            if (position.index() < request.getMinIndex()) {
                throw ApplyWaiters.notApplied(request.getMinIndex(), position.index());
            }
            List<CheckpointFile> files = describe(directory, isAbandoned);
            LogHolds.Hold hold = replica.logHolds().begin(position.index(), nanoTime.getAsLong());
            Checkpoint checkpoint = new Checkpoint(id, directory, position, files, hold);
            open.put(id, checkpoint);
            LOG.info("group {}: created checkpoint {} at log index {}", replica.group(), id, position.index());
            return checkpoint;
        } catch (IOException | RuntimeException e) {
            DurableFiles.deleteTree(directory);
            throw e;
        }
    }

    /**
     * Returns the path of a file in a checkpoint, and keeps the checkpoint open for another 10 minutes.
     *
     * @throws CallException NOT_FOUND
     */
    public Path file(String id, String name) {
        Checkpoint checkpoint = open.get(id);
        if (checkpoint == null
                || checkpoint.files.stream().noneMatch(f -> f.getName().equals(name))) {
            throw CallException.refused(
                    ErrorCode.ERROR_CODE_NOT_FOUND, "there is no file " + name + " in checkpoint " + id);
        }
        checkpoint.hold.noteRead(nanoTime.getAsLong());
        return checkpoint.directory.resolve(name);
    }

    public void close(String id) throws IOException {
        Checkpoint checkpoint = open.remove(id);
        if (checkpoint != null) {
            DurableFiles.deleteTree(checkpoint.directory);
        }
    }

    /** Deletes idle checkpoints. To be called every minute. */
    public void closeIdle() throws IOException {
        closeIdleFor(IDLE_NANOS);
    }

    private void closeIdleFor(long nanos) throws IOException {
        for (Checkpoint checkpoint : List.copyOf(open.values())) {
            if (checkpoint.hold.idleNanos(nanoTime.getAsLong()) > nanos) {
                close(checkpoint.id);
            }
        }
    }

    @Override
    public void close() throws IOException {
        open.clear();
        DurableFiles.deleteTree(root);
    }

    private static List<CheckpointFile> describe(Path directory, BooleanSupplier isAbandoned) throws IOException {
        List<CheckpointFile> files = new ArrayList<>();
        try (var paths = Files.list(directory)) {
            for (Path path : paths.sorted().toList()) {
                String name = path.getFileName().toString();
                // RocksDB's lock and its text logs are not part of the state.
                if (name.equals("LOCK") || name.startsWith("LOG") || !Files.isRegularFile(path)) {
                    continue;
                }
                if (isAbandoned.getAsBoolean()) {
                    throw CallException.refused(
                            ErrorCode.ERROR_CODE_UNAVAILABLE, "the caller has stopped waiting for the checkpoint");
                }
                files.add(CheckpointFile.newBuilder()
                        .setName(name)
                        .setSize(Files.size(path))
                        .build());
            }
        }
        return files;
    }
}
