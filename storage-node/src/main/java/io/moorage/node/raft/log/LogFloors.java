package io.moorage.node.raft.log;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.disk.StorageDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/**
 * Records a floor for each replica: an entry that was both committed and synced in its log. Raft never truncates such an entry, and purges
 * it only after the state has it. So a log that ends below the floor is incomplete, however the node stopped.
 *
 * <p>The file is beside the state, not beside the log: it survives the loss of the log's directory, and every release moves and deletes it
 * with the replica. It is overwritten in place, which takes no space, and is not synced: an older or missing floor only detects less.
 */
@NullMarked
public final class LogFloors {
    private static final String FILE = "log-floor";
    private static final Pattern FORMAT = Pattern.compile("(\\d{18}) ([01])\n");

    /** @param isOnlyCopy whether this node was the group's only member */
    record Floor(long index, boolean isOnlyCopy) {}

    private final StorageDirectory directory;

    /** The index that {@link #record} saw last, by group. */
    private final Map<UUID, Long> seen = new HashMap<>();

    public LogFloors(StorageDirectory directory) {
        this.directory = directory;
    }

    /** Raises the floor of a running replica; writes nothing if it is unchanged. The caller keeps the replica from being replaced. */
    public synchronized void record(UUID group, RaftServer.Division division) throws IOException {
        RaftLog log = division.getRaftLog();
        long present = Math.min(log.getLastCommittedIndex(), log.getFlushIndex());
        // A state transfer raises both indexes to an entry that this log never had.
        if (present < 0 || !division.getInfo().isAlive() || log.getTermIndex(present) == null) {
            return;
        }
        boolean isOnlyCopy = isOnlyMember(division);
        // The flush index is too high while a follower's truncation is queued, so there an index counts when it is seen
        // twice.
        long index = isOnlyCopy ? present : Math.min(present, seen.getOrDefault(group, -1L));
        seen.put(group, present);
        Optional<Floor> stored = read(directory, group);
        Floor next = new Floor(Math.max(index, stored.map(Floor::index).orElse(-1L)), isOnlyCopy);
        if (next.index() >= 0 && !stored.equals(Optional.of(next))) {
            Files.writeString(
                    file(directory, group),
                    String.format(Locale.ROOT, "%018d %d\n", next.index(), isOnlyCopy ? 1 : 0),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE);
        }
    }

    /** Whether this node is the only member of a division's group. */
    public static boolean isOnlyMember(RaftServer.Division division) {
        RaftConfiguration members = division.getRaftConf();
        return members.getAllPeers().size() == 1 && members.getPeer(division.getId()) != null;
    }

    /** Returns empty if there is no floor, or a power loss has left its file without content. */
    static Optional<Floor> read(StorageDirectory directory, UUID group) throws IOException {
        Path file = file(directory, group);
        Matcher fields = FORMAT.matcher(Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "");
        return fields.matches()
                ? Optional.of(new Floor(
                        Long.parseLong(fields.group(1)), fields.group(2).equals("1")))
                : Optional.empty();
    }

    /** Deletes a floor durably. To be called before a log is deleted or shortened on purpose. */
    public static void forget(StorageDirectory directory, UUID group) throws IOException {
        if (Files.exists(file(directory, group))) {
            DurableFiles.delete(file(directory, group));
        }
    }

    private static Path file(StorageDirectory directory, UUID group) {
        return directory.group(group).resolve(FILE);
    }
}
