package io.moorage.localkubernetes.server;

import static io.moorage.localkubernetes.schema.ResourceCatalog.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The readable lines of one file of a {@link ResourceLog}. A line is a CRC32C in hexadecimal, followed by JSON.
 *
 * <p>A file begins with a <i>snapshot</i>: a header with the resource version and the number of resources, and one line for each resource.
 * Later lines are changes, with higher versions. A bad last line is no damage, because a crash may have cut it short.
 */
@NullMarked
final class LogContent {
    private static final int CHECKSUM_LENGTH = 8;

    /** The last line of each resource. That of a deleted one has no object. */
    private final Map<ResourceStore.Key, JsonNode> lines = new TreeMap<>();

    private long version;
    private @Nullable JsonNode header;
    private int snapshotLines;

    /** Number of the first damaged line; 0 if there is none. */
    private int damagedLine;

    private LogContent() {}

    /** Reads a file. A missing one is empty. */
    static LogContent read(Path file) throws IOException {
        LogContent content = new LogContent();
        if (Files.notExists(file)) {
            return content;
        }
        // This reader replaces a character that was cut in half; the checksum then rejects its line.
        try (BufferedReader reader =
                new BufferedReader(new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
            content.readLines(reader);
        }
        return content;
    }

    private void readLines(BufferedReader reader) {
        int number = 1;
        int firstBad = 0;
        try {
            for (String line = reader.readLine(); line != null; line = reader.readLine(), number++) {
                damagedLine = firstBad;
                JsonNode parsed = parse(line);
                if (parsed != null) {
                    add(parsed);
                } else if (firstBad == 0) {
                    firstBad = number;
                }
            }
        } catch (IOException badSector) {
            damagedLine = firstBad == 0 ? number : firstBad;
        }
    }

    private void add(JsonNode line) {
        version = Math.max(version, versionOf(line));
        if (!line.has("resource")) {
            header = line;
            return;
        }
        lines.put(
                new ResourceStore.Key(
                        line.path("resource").asText(),
                        line.path("namespace").asText(),
                        line.path("name").asText()),
                line);
        if (header != null && versionOf(line) <= versionOf(header)) {
            snapshotLines++;
        }
    }

    private static long versionOf(JsonNode line) {
        return line.path("version").asLong();
    }

    /** Returns the highest resource version that was read. */
    long version() {
        return version;
    }

    boolean hasDamagedLine() {
        return damagedLine > 0;
    }

    /** Describes how the file is damaged, such as "at line 3"; empty if a crash can have left it so. */
    Optional<String> damage() {
        if (hasDamagedLine()) {
            return Optional.of("at line " + damagedLine);
        }
        return header == null || hasWholeSnapshot() ? Optional.empty() : Optional.of("at its end");
    }

    /** The headers of earlier releases have no count. */
    private boolean hasWholeSnapshot() {
        return header != null
                && (header.has("count") ? header.get("count").asInt() == snapshotLines : !hasDamagedLine());
    }

    /** Whether this file is whole, and not older than the other one. */
    boolean covers(LogContent other) {
        return hasWholeSnapshot() && !hasDamagedLine() && version >= other.version;
    }

    /** Returns the newest readable state of each resource in this file and its twin. */
    Map<ResourceStore.Key, ObjectNode> mergedWith(LogContent other) {
        Map<ResourceStore.Key, JsonNode> newest = new TreeMap<>(lines);
        other.lines.forEach((key, line) ->
                newest.merge(key, line, (own, theirs) -> versionOf(own) >= versionOf(theirs) ? own : theirs));
        Map<ResourceStore.Key, ObjectNode> objects = new TreeMap<>();
        newest.forEach((key, line) -> {
            if (line.get("object") instanceof ObjectNode object
                    && !provesDeleted(key, line)
                    && !other.provesDeleted(key, line)) {
                objects.put(key, object);
            }
        });
        return objects;
    }

    private boolean provesDeleted(ResourceStore.Key key, JsonNode line) {
        return header != null && hasWholeSnapshot() && versionOf(header) > versionOf(line) && !lines.containsKey(key);
    }

    /** Returns the bytes of a file that has only a snapshot. */
    static byte[] snapshot(long version, Map<ResourceStore.Key, ObjectNode> objects) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(encode(JSON.createObjectNode().put("version", version).put("count", objects.size())));
        objects.forEach((key, object) -> bytes.writeBytes(
                change(key, object.at("/metadata/resourceVersion").asLong(), object)));
        return bytes.toByteArray();
    }

    /** Returns the line of a change. The object is null for a deletion. */
    static byte[] change(ResourceStore.Key key, long version, @Nullable ObjectNode object) {
        ObjectNode line = JSON.createObjectNode()
                .put("version", version)
                .put("resource", key.resource())
                .put("namespace", key.namespace())
                .put("name", key.name());
        if (object != null) {
            line.set("object", object);
        }
        return encode(line);
    }

    private static byte[] encode(ObjectNode line) {
        try {
            String json = JSON.writeValueAsString(line);
            return (checksum(json) + json + "\n").getBytes(StandardCharsets.UTF_8);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static @Nullable JsonNode parse(String line) {
        if (line.length() <= CHECKSUM_LENGTH || !line.startsWith(checksum(line.substring(CHECKSUM_LENGTH)))) {
            return null;
        }
        try {
            return JSON.readTree(line.substring(CHECKSUM_LENGTH));
        } catch (JsonProcessingException e) {
            return null;
        }
    }

    private static String checksum(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }
}
