package io.moorage.node;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.moorage.node.disk.StorageDirectory;
import io.moorage.node.raft.RaftHost;
import io.moorage.node.replica.Replica;
import io.moorage.node.replica.StateDamage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides what a running replica does about faults of its disk. {@link Housekeeping} calls each method periodically. Thread-safe. */
@NullMarked
final class DiskFaults {
    private static final Logger LOG = LoggerFactory.getLogger(DiskFaults.class);

    /** Between two hand-overs or salvages of a group: the next leader's disk, or the new state, may be no better. */
    private static final Duration PAUSE = Duration.ofSeconds(20);

    private final RaftHost raft;
    private final StorageDirectory directory;
    private final Cache<UUID, Boolean> pausing;

    /** What the last look has missed, and when that directory had changed. */
    private final Cache<Replica, Optional<Map.Entry<Path, Long>>> missed =
            Caffeine.newBuilder().weakKeys().build();

    DiskFaults(RaftHost raft, StorageDirectory directory, LongSupplier nanoTime) {
        this.raft = raft;
        this.directory = directory;
        this.pausing = Caffeine.newBuilder()
                .ticker(nanoTime::getAsLong)
                .expireAfterWrite(PAUSE)
                .build();
    }

    /** Whether {@link #repairState} will open the replica anew, so that it need not be stopped for its failure. */
    boolean awaitsSalvage(Replica replica) {
        StateDamage.Level level = replica.stateDamage().level();
        boolean isDue = switch (level) {
            case RECORDS -> raft.isOnlyMember(replica.group());
            case FATAL -> raft.isOnlyMember(replica.group()) || !replica.avoidsDamage();
            default -> false;
        };
        return isDue && Files.isDirectory(directory.group(replica.group())) && Files.isDirectory(log(replica));
    }

    /** Has a damaged state rebuilt from the other members, or salvages it. Blocks during a salvage. */
    void repairState(Replica replica) throws IOException {
        UUID group = replica.group();
        StateDamage damage = replica.stateDamage();
        if (awaitsSalvage(replica)) {
            if (pausing.getIfPresent(group) == null) {
                raft.stopped().salvage(group);
                pausing.put(group, true);
            }
            return;
        }
        if (damage.isAtLeast(StateDamage.Level.CONTENTS) && !raft.isOnlyMember(group)) {
            raft.membership().stopDamaged(group, "records of its state cannot be read");
        }
        if (damage.isRecheckDue(replica.store().position().version())) {
            try (Replica.Reading reading = replica.readNow()) {
                damage.recheck(reading.view());
            }
        }
        if (damage.isStranded()) {
            // Two damaged members would otherwise wait for each other to become healthy.
            damage.mendContents(replica::mendInline);
        }
    }

    /** A replica that cannot write extents still votes, and serves those that it has. But it does not lead. */
    void handOver(Replica replica) throws IOException {
        UUID group = replica.group();
        if (replica.extents().failure().isPresent()
                && raft.isLeader(group)
                && !raft.isOnlyMember(group)
                && pausing.getIfPresent(group) == null) {
            pausing.put(group, true);
            LOG.warn("group {}: handing over the leadership, because {}", group, replica.failure());
            raft.membership().handOver(group);
        }
    }

    /**
     * Fails a replica whose directories were deleted, emptied or unmounted. Writes to its open files would still succeed, and be on no disk.
     * It takes two equal looks, because a state transfer and a new log segment also remove a name for a moment.
     */
    void checkFiles(Replica replica) {
        Optional<Path> gone = findGone(replica);
        Optional<Map.Entry<Path, Long>> look =
                gone.map(part -> Map.entry(part, part.toFile().lastModified()));
        if (look.equals(missed.asMap().put(replica, look)) && gone.isPresent()) {
            IOException cause = new IOException(gone.get() + " or its files were deleted, or its disk is gone");
            if (gone.get().endsWith(Replica.EXTENTS)) {
                replica.extents().fail(cause);
            } else {
                replica.fail(cause.getMessage(), cause);
            }
        }
    }

    private Optional<Path> findGone(Replica replica) {
        Path data = directory.group(replica.group());

        Path log = log(replica);
        Path state = data.resolve("state");
        for (Path part : List.of(data, log, state, data.resolve(Replica.EXTENTS))) {
            try {
                if (isEmptied(part, part.equals(log) && raft.isLeader(replica.group()) ? "log_inprogress_" : "")) {
                    return Optional.of(part);
                }
            } catch (IOException e) {
                // A process without free file descriptors cannot list a directory that is there.
                if (!Files.isDirectory(part)) {
                    return Optional.of(part);
                }
            }
        }
        return Optional.empty();
    }

    private static boolean isEmptied(Path part, String prefix) throws IOException {
        try (Stream<Path> files = Files.list(part)) {
            return files.noneMatch(file -> file.getFileName().toString().startsWith(prefix));
        }
    }

    private Path log(Replica replica) {
        return directory.raft().resolve(replica.group().toString()).resolve("current");
    }
}
