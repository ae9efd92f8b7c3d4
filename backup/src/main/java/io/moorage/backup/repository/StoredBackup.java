package io.moorage.backup.repository;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.common.primitives.Longs;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A backup in a repository; {@code restic} calls it a snapshot.
 *
 * @param id name of its file; null before it is stored
 * @param time of the state that it has, in RFC 3339
 * @param tree the blob with its top directory
 * @param paths paths that were backed up; {@code restic} groups snapshots by them
 * @param tags {@code name=value}
 */
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record StoredBackup(
        @JsonIgnore String id,
        String time,
        String tree,
        List<String> paths,
        String hostname,
        String username,
        List<String> tags,
        @JsonProperty("program_version") String program) {
    /** Tag: version of the volume. */
    public static final String VERSION = "version";

    /** Tag: home group and id of the volume. Versions of entries can be compared only if they are the same. */
    public static final String SOURCE = "source";

    /** A group's time stands still after a clock was set back, so backups of different states may have the same time. */
    static final Comparator<StoredBackup> OLDEST_FIRST = Comparator.comparing(StoredBackup::at)
            .thenComparing(backup -> backup.tag(VERSION).map(Longs::tryParse).orElse(0L));

    public StoredBackup {
        paths = paths == null ? List.of() : List.copyOf(paths);
        tags = tags == null ? List.of() : List.copyOf(tags);
    }

    StoredBackup withId(String stored) {
        return new StoredBackup(stored, time, tree, paths, hostname, username, tags, program);
    }

    @JsonIgnore
    boolean isWellFormed() {
        try {
            return Repository.isId(tree) && time != null && at() != null;
        } catch (DateTimeException e) {
            return false;
        }
    }

    /** The time, which {@code restic} writes with a zone. */
    public Instant at() {
        return OffsetDateTime.parse(time).toInstant();
    }

    /** The value of the tag {@code name=value}. */
    public Optional<String> tag(String name) {
        return tags.stream()
                .filter(tag -> tag.startsWith(name + "="))
                .map(tag -> tag.substring(name.length() + 1))
                .findFirst();
    }
}
