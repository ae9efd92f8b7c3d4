package io.moorage.node.raft.log;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.disk.StorageDirectory;
import io.moorage.node.raft.log.LogFloors.Floor;
import io.moorage.node.replica.Replica;
import io.moorage.node.replica.ReplicaData;
import io.moorage.node.replica.StateDirectory;
import io.moorage.protocol.v1.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares the parts of a closed replica: log, state, term and floor. {@link LogInspection} decides what follows from a mismatch. */
@NullMarked
final class ReplicaFiles {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaFiles.class);

    private final StorageDirectory directory;
    private final UUID group;
    private final Path log;
    /** Ratis' file with the current term and vote. */
    private final Path termFile;

    private final LogFiles segments;

    private final StateDirectory.Stored state;
    private final boolean hasDataDirectory;

    ReplicaFiles(StorageDirectory directory, UUID group, ReplicaData data) throws IOException {
        this.directory = directory;
        this.group = group;
        this.log = LogInspection.locate(directory.raft(), group);
        this.termFile = TermFile.in(log);
        this.segments = new LogFiles(log);
        this.hasDataDirectory = Files.isDirectory(directory.group(group));

        this.state = data.inspectState();
    }

    /**
     * Describes what is missing or damaged; empty if the replica can open after {@link #tidy}.
     *
     * @param recordedEnd last log index at an orderly stop; -1 if there was none
     */
    String findProblem(long recordedEnd, boolean isOnlyCopy) throws IOException {
        String problem = findLoss(recordedEnd, isOnlyCopy);
        if (!problem.isEmpty()) {
            return problem;
        }
        if (hasDamagedTerm()) {
            return termFile + " is damaged";
        }
        if (isOnlyCopy && storedTerm() < segments.lastTerm()) {
            return termFile + " is older than the log";
        }
        return isOnlyCopy && segments.isEmpty() && state.index() >= 0 && storedTerm() < state.term()
                ? "the log in " + log + " is older than the state"
                : "";
    }

    /** Whether a member is intact except for the content of its term file. A missing file suggests that others are missing too. */
    boolean lacksOnlyTerm(long recordedEnd) throws IOException {
        return hasDamagedTerm()
                && findLoss(recordedEnd, false).isEmpty()
                && !LogDirectory.readMembers(log).isEmpty();
    }

    private boolean hasDamagedTerm() throws IOException {
        return Files.exists(termFile) && TermFile.read(log).isEmpty();
    }

    /** Restores a damaged list of members from the log, unless a state transfer has made those entries obsolete. */
    void mendMembers() throws IOException {
        if (LogDirectory.hasDamagedMembers(log)) {
            // A replica with other damage never votes again, and needs its members only for a recovery.
            long first = segments.findProblem(state.index()).isEmpty() ? segments.firstKept(state.index()) : 0;
            LogDirectory.mendMembers(
                    log,
                    segments.memberships().stream()
                            .filter(entry -> entry.getIndex() >= first)
                            .toList(),
                    Math.max(
                            state.index(),
                            LogFloors.read(directory, group).map(Floor::index).orElse(-1L)));
        }
    }

    private String findLoss(long recordedEnd, boolean isOnlyCopy) throws IOException {
        if (!state.damage().isEmpty()) {
            return state.damage();
        }
        if (!hasDataDirectory && segments.end() >= 0) {
            return directory.group(group) + " is missing";
        }
        String problem = segments.findProblem(state.index());
        if (!problem.isEmpty()) {
            return problem;
        }
        long needed = Math.max(recordedEnd, neededEnd(isOnlyCopy));
        if (segments.end() < needed) {
            return "entries " + (segments.end() + 1) + " to " + needed + " are missing from the log in " + log;
        }
        if (!Files.exists(termFile) && (!segments.isEmpty() || state.index() >= 0)) {
            return termFile + " is missing";
        }
        return LogDirectory.hasDamagedMembers(log) ? "the list of members in " + log + " is damaged" : "";
    }

    private long neededEnd(boolean isOnlyCopy) throws IOException {
        long floor = LogFloors.read(directory, group).map(Floor::index).orElse(-1L);
        if (segments.isEmpty()) {
            // A state transfer or a rewrite purges the whole log.
            return floor > state.index() ? floor : -1;
        }
        // Only a state from another member can be ahead of the log.
        boolean isOwnState = !state.isCopy() && (isOnlyCopy || segments.hasDoubtfulEnd());
        return isOwnState ? Math.max(floor, state.index()) : floor;
    }

    private long storedTerm() throws IOException {
        return TermFile.read(log).orElse(0L);
    }

    private long lastEntryTerm() throws IOException {
        return Math.max(state.term(), segments.lastTerm());
    }

    private void writeTerm(long term) throws IOException {
        TermFile.write(log, term, "");
    }

    LogFiles segments() {
        return segments;
    }

    StateDirectory.Stored state() {
        return state;
    }

    boolean hasDataDirectory() {
        return hasDataDirectory;
    }

    /** Raises a term that Ratis has failed to write, and calls {@link LogFiles#tidy}. */
    void tidy() throws IOException {
        long term = lastEntryTerm();
        if (storedTerm() < term) {
            // In the stored term, a deposed leader could overwrite committed entries.
            // No vote is needed: another candidate of the new term lacks that term's entries, and is refused.
            writeTerm(term);
        }
        if (state.isCopy()) {
            // The copy must be durable before the log that it replaces is deleted.
            DurableFiles.sync(directory.group(group));
        }
        segments.tidy(state.index());
    }

    /**
     * Makes a group's only replica usable with what is left of it. Deletes no file that has data: those that do not fit go to
     * {@code aside}. Can be repeated after a crash.
     */
    void salvage(Member self, Path aside) throws IOException {
        writeTerm(Math.max(storedTerm(), lastEntryTerm()));
        Files.createDirectories(directory.group(group));

        Path extents = directory.group(group).resolve(Replica.EXTENTS);
        if (segments.reach(state.index()) < 0 && Files.exists(extents)) {
            // An empty state would free them all.
            DurableFiles.move(extents, aside.resolve(Replica.EXTENTS));
        }
        long end = segments.salvage(state.index(), aside);
        // As in a recovery: the stored membership may be missing, or be that of a lost entry.
        LogDirectory.writeMembers(log, end + 1, List.of(self));
        LogFloors.forget(directory, group);
        LOG.warn("group {}: continuing after log entry {}; files that do not fit are in {}", group, end, aside);
    }
}
