package io.moorage.cli.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.primitives.Longs;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.localkubernetes.LocalKubernetes;
import io.moorage.node.disk.DurableFiles;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * Checks that the resources and the storage node in the directory of {@code moorage serve} belong together. The node checks its own files.
 *
 * <p>The operator takes a volume without a resource for a deleted one. So the file {@code resource-floor} has the resource version at which
 * the newest Volume was created, and resources that end before it are refused. Thread-safe.
 */
@NullMarked
final class DirectoryParts {
    private final Path directory;
    private final Path node;
    private final Path floorFile;
    private long floor;

    /** To be called before the resources are opened, which creates their file. */
    DirectoryParts(Path directory) throws IOException {
        this.directory = directory;
        this.node = ServeDirectory.node(directory);
        this.floorFile = directory.resolve("resource-floor");
        if (Files.exists(floorFile)) {
            floor = Objects.requireNonNullElse(
                    Longs.tryParse(new String(Files.readAllBytes(floorFile), StandardCharsets.ISO_8859_1).strip()), 0L);
        }
        if (!Files.exists(LocalKubernetes.logFile(directory)) && Files.isDirectory(node.resolve("groups"))) {
            store(Long.MAX_VALUE);
        }
    }

    /** Throws a Failure if resources are lost, unless the owner has accepted that. */
    synchronized void checkResources(long version) {
        if (version < floor && Files.isDirectory(node) && !Files.exists(node.resolve("accept-loss"))) {
            throw Failure.of(
                    ExitCode.FAILED,
                    LocalKubernetes.logFile(directory)
                            + ", which has the buckets, users and settings, is missing or older"
                            + " than the stored data. Put a complete copy of the directory in place. Or create the file "
                            + node.resolve("accept-loss")
                            + ", and start: the server continues "
                            + (Files.exists(LocalKubernetes.logCopy(directory))
                                    ? "with the resources and keys that are left in "
                                            + LocalKubernetes.logCopy(directory)
                                    : "without them, because their copy is gone too")
                            + ". If buckets are missing then, create them again at once: they get their data back");
        }
        if (version < floor || floor == 0) {
            store(version);
        }
    }

    /** Throws a Failure if the node lacks the group with the cluster's own records. Volumes report the loss of other groups. */
    void checkNode(JsonNode cluster) {
        for (JsonNode group : cluster.at("/status/groups")) {
            String id = group.path("id").asText();
            if (group.path("system").asBoolean()
                    && !Files.exists(node.resolve("groups").resolve(id))
                    && !Files.exists(node.resolve("raft").resolve(id))) {
                throw Failure.of(
                        ExitCode.FAILED,
                        "the stored data is missing: " + node + " has neither groups/" + id + " nor raft/" + id
                                + ". Put a complete copy of the directory in place, or begin anew with an empty directory");
            }
        }
    }

    synchronized void raiseFloor(long version) {
        if (version > floor) {
            store(version);
        }
    }

    /** A full disk must not keep the server from starting. A floor that stays lower only notices less. */
    private void store(long version) {
        floor = version;
        try {
            DurableFiles.write(floorFile, version + "\n");
        } catch (IOException e) {
            LoggerFactory.getLogger(DirectoryParts.class).warn("cannot write {}: {}", floorFile, Reasons.of(e));
        }
    }
}
