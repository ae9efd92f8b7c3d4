package io.moorage.node.scrub;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.node.kv.Family;
import io.moorage.node.oldfiles.OldNodeFiles;
import io.moorage.protocol.v1.ScrubInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The progress of the latest scrub, and its file. Immutable. Times are by the wall clock.
 *
 * @param dueMs the time that the scrub was requested for
 * @param finishedMs 0 while it runs
 * @param bytes read so far
 * @param bad corrupt copies found so far
 * @param cursor where to continue; null at the beginning and at the end
 * @param isPartial whether it has left out a replica that could not be read
 * @param verifiedMs start of the last scrub that has read everything; 0 if there was none
 */
record ScrubProgress(
        long dueMs,
        long startedMs,
        long finishedMs,
        long bytes,
        long bad,
        Cursor cursor,
        boolean isPartial,
        long verifiedMs) {
    private static final Logger LOG = LoggerFactory.getLogger(ScrubProgress.class);

    /**
     * A position in a scrub. Everything before it was read. A group's extents are read first, then the column families of its state in
     * their order.
     *
     * @param family null for the extents
     * @param key the next key to read, or the last extent that was read; empty at the beginning of a part
     */
    record Cursor(UUID group, Family family, byte[] key) {
        static Cursor start(UUID group) {
            return new Cursor(group, null, new byte[0]);
        }

        /** Returns the beginning of the group's next part; null after the last one. */
        Cursor nextPart() {
            int next = family == null ? 0 : family.ordinal() + 1;
            return next == Family.values().length ? null : new Cursor(group, Family.values()[next], new byte[0]);
        }
    }

    static ScrubProgress begin(long dueMs, long nowMs, ScrubProgress last) {
        return new ScrubProgress(dueMs, nowMs, 0, 0, 0, null, false, last == null ? 0 : last.verifiedMs);
    }

    boolean isRunning() {
        return finishedMs == 0;
    }

    ScrubProgress withDue(long ms) {
        return new ScrubProgress(ms, startedMs, finishedMs, bytes, bad, cursor, isPartial, verifiedMs);
    }

    ScrubProgress advance(Cursor next, long moreBytes, long moreBad) {
        return new ScrubProgress(dueMs, startedMs, 0, bytes + moreBytes, bad + moreBad, next, isPartial, verifiedMs);
    }

    ScrubProgress finish(long nowMs) {
        return new ScrubProgress(
                dueMs, startedMs, nowMs, bytes, bad, null, isPartial, isPartial ? verifiedMs : startedMs);
    }

    ScrubProgress partial() {
        return new ScrubProgress(dueMs, startedMs, finishedMs, bytes, bad, cursor, true, verifiedMs);
    }

    long latestMs() {
        return Math.max(Math.max(dueMs, startedMs), finishedMs);
    }

    ScrubInfo toProto() {
        return ScrubInfo.newBuilder()
                .setDueMs(dueMs)
                .setStartedMs(startedMs)
                .setFinishedMs(finishedMs)
                .setBytes(bytes)
                .setBad(bad)
                .build();
    }

    /** Reads the progress from a file; empty if there is none, or it is not readable. */
    static Optional<ScrubProgress> load(Path file) {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        try {
            JsonNode json = JSON.readTree(Files.readString(file));
            Cursor cursor = json.hasNonNull("group")
                    ? new Cursor(
                            UUID.fromString(json.path("group").asText()),
                            json.hasNonNull("family")
                                    ? Family.valueOf(json.path("family").asText())
                                    : null,
                            HexFormat.of().parseHex(json.path("key").asText()))
                    : null;
            return Optional.of(new ScrubProgress(
                    json.path("due").asLong(),
                    json.path("started").asLong(),
                    json.path("finished").asLong(),
                    json.path("bytes").asLong(),
                    json.path("bad").asLong(),
                    cursor,
                    json.path("partial").asBoolean(),
                    json.path("verified").asLong(OldNodeFiles.verifiedAt(json))));
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn("cannot read {}; the progress of the last scrub is lost: {}", file, e.toString());
            return Optional.empty();
        }
    }

    /** Writes the progress to a file, without a sync: after a crash some data is read again. */
    void save(Path file) throws IOException {
        ObjectNode json = JSON.createObjectNode();
        json.put("due", dueMs)
                .put("started", startedMs)
                .put("finished", finishedMs)
                .put("bytes", bytes)
                .put("bad", bad)
                .put("partial", isPartial)
                .put("verified", verifiedMs);
        if (cursor != null) {
            json.put("group", cursor.group().toString())
                    .put("key", HexFormat.of().formatHex(cursor.key()));
            if (cursor.family() != null) {
                json.put("family", cursor.family().name());
            }
        }
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(temporary, json + "\n");
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
