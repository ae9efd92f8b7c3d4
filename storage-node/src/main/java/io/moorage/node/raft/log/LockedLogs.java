package io.moorage.node.raft.log;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.disk.StorageDirectory;
import io.moorage.node.encryption.NodeKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Keeps the logs of locked replicas in another directory while the node starts. Ratis opens every log that it finds when its server is
 * built, and does not start if one fails.
 */
public final class LockedLogs {
    private final Path logs;
    private final Path hidden;

    public LockedLogs(StorageDirectory directory) throws IOException {
        this.logs = directory.raft();
        this.hidden = Files.createDirectories(directory.root().resolve("locked"));
    }

    /** Loads the keys of all replicas, and moves the logs of the locked ones away. Returns their groups. */
    public List<UUID> hide(NodeKeys keys) throws IOException {
        List<UUID> locked = new ArrayList<>();
        for (Path log : LogInspection.list(logs)) {
            String name = log.getFileName().toString();
            if (name.matches("[-0-9a-f]{36}(\\.damaged)?")) {
                UUID group = UUID.fromString(name.substring(0, 36));
                keys.load(group);
                if (keys.isLocked(group) && name.equals(group.toString())) {
                    DurableFiles.move(log, hidden.resolve(name));
                    // Otherwise LogInspection would mistake the log of a former replica for that of the present one.
                    DurableFiles.deleteTree(logs.resolve(name + LogInspection.QUARANTINED));
                    locked.add(group);
                }
            }
        }
        return locked;
    }

    /** Moves the log of a replica away that must stay closed, if it has one. */
    public void hide(UUID group) throws IOException {
        Path log = logs.resolve(group.toString());
        if (Files.exists(log)) {
            DurableFiles.move(log, hidden.resolve(group.toString()));
        }
    }

    /** Moves the logs back, also those of a start that crashed. */
    public void restore() throws IOException {
        for (Path log : LogInspection.list(hidden)) {
            DurableFiles.move(log, logs.resolve(log.getFileName()));
        }
    }
}
