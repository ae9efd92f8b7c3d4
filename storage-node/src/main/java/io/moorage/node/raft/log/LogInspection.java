package io.moorage.node.raft.log;

import io.moorage.node.disk.DurableFiles;
import io.moorage.protocol.SystemFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the logs of all groups before Ratis opens them, because Ratis 3.3 refuses to start if a single entry has a wrong checksum
 * ({@code docs/upstream/ratis-torn-log-tail.md}). There are two outcomes ({@code docs/decisions/0007}):
 *
 * <ul>
 *   <li>A <b>torn</b> last write was never acknowledged. It is cut off, and the log is used.
 *   <li>A log that is <b>damaged</b>, or ends before the applied index or before the end recorded at the last orderly stop, lacks
 *       entries that this member has acknowledged. It is quarantined: renamed to {@code {group}.damaged}. The node starts without
 *       this replica, which has to be rebuilt as after the loss of a disk.
 * </ul>
 */
public final class LogInspection {
    private static final Logger LOG = LoggerFactory.getLogger(LogInspection.class);
    /** Suffix of the file, beside a group's log, with the last log index at an orderly stop. */
    private static final String END = ".end";

    static final String QUARANTINED = ".damaged";
    private static final String OPEN_SEGMENT = "log_inprogress_";

    /** Returns the index up to which a group's state is durable; -1 if there is no state. */
    public interface AppliedIndex {
        long of(UUID group) throws IOException;
    }

    private final Path logs;
    private final AppliedIndex appliedIndex;

    /** @param logs directory with one directory per group */
    public LogInspection(Path logs, AppliedIndex appliedIndex) {
        this.logs = logs;
        this.appliedIndex = appliedIndex;
    }

    /** Checks all logs. Returns the groups whose logs are quarantined, now or since an earlier start, with the reason. */
    public Map<UUID, String> run() throws IOException {
        Map<UUID, String> damaged = new HashMap<>();
        for (Path directory : list(logs)) {
            String name = directory.getFileName().toString();
            if (name.endsWith(QUARANTINED)) {
                UUID group = UUID.fromString(name.substring(0, name.length() - QUARANTINED.length()));
                if (Files.isDirectory(logs.resolve(group.toString()))) {
                    // The replica was rebuilt, and a crash came before the old log was deleted.
                    DurableFiles.deleteTree(directory);
                } else {
                    damaged.put(group, reason(directory));
                }
            } else if (Files.isDirectory(directory.resolve("current"))) {
                UUID group = UUID.fromString(name);
                String problem = inspect(group, directory);
                if (!problem.isEmpty()) {
                    Path quarantine = quarantinePath(group);
                    LOG.error("group {}: {}; moving the log to {}", group, problem, quarantine);
                    Files.move(directory, quarantine, StandardCopyOption.ATOMIC_MOVE);
                    damaged.put(group, reason(quarantine));
                }
            }
        }
        return damaged;
    }

    private static String reason(Path quarantine) {
        return "its log or state is damaged; the log was moved to " + quarantine
                + "; the replica is rebuilt when the other members are healthy";
    }

    /** Moves the log of a closed replica to quarantine, if it is not there already. Returns its place there. */
    public Path quarantine(UUID group) throws IOException {
        Path log = logs.resolve(group.toString());
        Path quarantine = quarantinePath(group);
        if (Files.isDirectory(log)) {
            DurableFiles.deleteTree(quarantine);
            Files.move(log, quarantine, StandardCopyOption.ATOMIC_MOVE);
        }
        forgetEnd(logs, group);
        return quarantine;
    }

    /** Deletes a group's quarantined log. */
    public void deleteQuarantined(UUID group) throws IOException {
        DurableFiles.deleteTree(quarantinePath(group));
    }

    private Path quarantinePath(UUID group) {
        return logs.resolve(group + QUARANTINED);
    }

    /** Checks a log that {@link #run} did not see, and cuts off a torn write. Returns what is wrong with it; empty if it can be used. */
    public String inspect(UUID group) throws IOException {
        return inspect(group, logs.resolve(group.toString()));
    }

    /** Checks a log and cuts off a torn write. Returns what is wrong with it; empty if it can be used. */
    private String inspect(UUID group, Path log) throws IOException {
        long recordedEnd = takeEnd(group);
        for (Path segment : list(log.resolve("current"))) {
            String problem = inspectSegment(group, segment, recordedEnd);
            if (!problem.isEmpty()) {
                return problem;
            }
        }
        return "";
    }

    private String inspectSegment(UUID group, Path file, long recordedEnd) throws IOException {
        String name = file.getFileName().toString();
        boolean isOpen = name.startsWith(OPEN_SEGMENT);
        if (!isOpen && !name.matches("log_\\d+-\\d+")) {
            return "";
        }
        LogSegment.Finding finding = LogSegment.check(file);
        boolean isTorn = finding.state() == LogSegment.State.TORN;
        if (isOpen) {
            long last = lastIndex(name, finding);
            // Opening the state takes time, so it is only asked if entries may be missing.
            boolean mayLackEntries = isTorn || finding.goodEntries() == 0;
            long needed = mayLackEntries ? Math.max(recordedEnd, appliedIndex.of(group)) : recordedEnd;
            if (needed > last) {
                String end = finding.goodEntries() == 0 ? " has no entries" : " ends with entry " + last;
                return file + end + ", but this member had entry " + needed;
            }
        }
        if (finding.state() == LogSegment.State.WHOLE) {
            return "";
        }
        if (isOpen && isTorn) {
            LOG.warn(
                    "{}: a crash cut off the last write; truncating the log after {} entries, to {} bytes",
                    file,
                    finding.goodEntries(),
                    finding.goodBytes());
            LogSegment.truncate(file, finding);
            return "";
        }
        return file + " is damaged at byte " + finding.goodBytes() + ", after " + finding.goodEntries() + " entries";
    }

    private static long lastIndex(String openSegment, LogSegment.Finding finding) {
        return Long.parseLong(openSegment.substring(OPEN_SEGMENT.length())) + finding.goodEntries() - 1;
    }

    /** Records where each log ends, after an orderly stop, so that the next start notices lost entries. */
    public void recordEnds() throws IOException {
        for (Path directory : list(logs)) {
            Path current = directory.resolve("current");
            // The end of a log that stayed locked is still recorded.
            boolean isRecorded = Files.exists(logs.resolve(directory.getFileName() + END));
            if (isRecorded || directory.toString().endsWith(QUARANTINED) || !Files.isDirectory(current)) {
                continue;
            }
            for (Path file : list(current)) {
                String name = file.getFileName().toString();
                if (name.startsWith(OPEN_SEGMENT)) {
                    Files.writeString(
                            logs.resolve(directory.getFileName() + END),
                            Long.toString(lastIndex(name, LogSegment.check(file))),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.TRUNCATE_EXISTING,
                            StandardOpenOption.WRITE,
                            StandardOpenOption.SYNC);
                }
            }
        }
    }

    /**
     * Reads and deletes the recorded end of a log; -1 if there is none. It is valid only until the log is opened, as a new leader may
     * truncate entries that were not committed.
     */
    private long takeEnd(UUID group) throws IOException {
        Path file = logs.resolve(group + END);
        if (!Files.exists(file)) {
            return -1;
        }
        String text = Files.readString(file);
        Files.delete(file);
        return text.matches("\\d{1,18}") ? Long.parseLong(text) : -1;
    }

    /**
     * Deletes the recorded end of a log that is moved away.
     *
     * @param logs directory with one directory per group
     */
    public static void forgetEnd(Path logs, UUID group) throws IOException {
        Files.deleteIfExists(logs.resolve(group + END));
    }

    static List<Path> list(Path directory) throws IOException {
        return SystemFiles.listOthers(directory);
    }
}
