package io.moorage.backup.repository;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.google.common.collect.Multimaps;
import io.moorage.objectstore.RepositoryException;
import io.moorage.protocol.StoreLimits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The directory {@code progress/}, in which unfinished copies note what they have done. Thread-safe.
 *
 * <p>Restic and earlier releases do not know the directory, so they cannot take its files for backups. Their pruning deletes the blobs
 * that the files name. The files are therefore only hints: no backup depends on them, and losing one costs only time.
 *
 * <p>The files of all attempts at one task form a <i>series</i>. Their names begin with the same 16 digits.
 */
@NullMarked
public final class ProgressFiles {
    public static final int FINGERPRINT_BYTES = 16;

    /** A series expires when its newest file has this age. The age exceeds a month, so that a monthly backup can continue the previous one. */
    private static final Duration MAX_IDLE = Duration.ofDays(35);

    /** A single file expires at this age, so that a task that never ends does not keep the data of replaced files for ever. */
    private static final Duration MAX_AGE = Duration.ofDays(180);

    private static final String DIRECTORY = "progress";
    private static final int SERIES_DIGITS = 16;
    private static final int NOTE_BYTES = FINGERPRINT_BYTES + 32;
    private static final int FILES_PER_STEP = 10;

    /** A place in a volume: a byte of the file with this key. */
    public record Position(String key, long offset) {
        public static final Comparator<Position> ORDER =
                Comparator.comparing(Position::key, StoreLimits.KEY_ORDER).thenComparingLong(Position::offset);
    }

    /**
     * The content of a file.
     *
     * @param timeMs when it was written
     * @param first the lowest position of its notes; {@code last} is the highest
     * @param notes in unsigned order. Each has the fingerprint of a piece of a file, and then the SHA-256 that belongs to that piece
     */
    public record Notes(long timeMs, Position first, Position last, List<byte[]> notes) {
        @JsonIgnore
        boolean isWellFormed() {
            return notes != null
                    && notes.stream().allMatch(note -> note != null && note.length == NOTE_BYTES)
                    && Stream.of(first, last).allMatch(position -> position != null && position.key() != null);
        }

        /** Returns the SHA-256 in a note, as the id of a blob. */
        public static String hashOf(byte[] note) {
            return HexFormat.of().formatHex(note, FINGERPRINT_BYTES, NOTE_BYTES);
        }
    }

    /** Describes a readable file without its notes. */
    public record Summary(String name, long timeMs, Position first, Position last) {}

    private final RepositoryFiles files;

    ProgressFiles(RepositoryFiles files) {
        this.files = files;
    }

    /** Returns the names of the files of a task. */
    public List<String> list(String task) throws IOException {
        String series = seriesOf(task);
        return files.target().list(DIRECTORY).stream()
                .filter(name -> name.startsWith(series))
                .toList();
    }

    private static String seriesOf(String task) {
        byte[] text = task.getBytes(StandardCharsets.UTF_8);
        return RepositoryFiles.sha256(text, text.length).substring(0, SERIES_DIGITS);
    }

    /** Describes those of the files that can be read. */
    public List<Summary> summarize(List<String> names) throws IOException {
        List<Summary> summaries = new ArrayList<>();
        ParallelReads.forEach(
                names,
                this::read,
                (name, content) -> content.ifPresent(
                        notes -> summaries.add(new Summary(name, notes.timeMs(), notes.first(), notes.last()))));
        return summaries;
    }

    /** Returns empty if the file is missing or damaged. */
    public Optional<Notes> read(String name) throws IOException {
        Optional<byte[]> stored = files.target().read(path(name));
        try {
            return files.decode(path(name), stored, Notes.class).filter(Notes::isWellFormed);
        } catch (RepositoryException e) {
            return Optional.empty();
        }
    }

    /** Adds a file to the series of a task, and returns its name. */
    public String write(String task, Notes notes) throws IOException {
        byte[] content = files.encode(notes);
        String name =
                seriesOf(task) + RepositoryFiles.sha256(content, content.length).substring(SERIES_DIGITS);
        files.target().write(path(name), content);
        return name;
    }

    public void delete(String name) throws IOException {
        files.target().delete(path(name));
    }

    private static String path(String name) {
        return DIRECTORY + "/" + name;
    }

    /** Deletes the files that are damaged or have expired, and passes the hashes in all others to {@code keep}. Needs the exclusive lock. */
    public SteppedWork expire(Instant now, Consumer<String> keep) throws IOException {
        List<SteppedWork.Phase> phases = new ArrayList<>();
        for (List<String> series : Multimaps.asMap(
                        Multimaps.index(files.target().list(DIRECTORY), name -> name.substring(0, SERIES_DIGITS)))
                .values()) {
            phases.add(() -> expire(series, now, keep));
        }
        return SteppedWork.sequence(phases);
    }

    private SteppedWork expire(List<String> series, Instant now, Consumer<String> keep) throws IOException {
        boolean isActive = summarize(series).stream().anyMatch(file -> isWithin(MAX_IDLE, file.timeMs(), now));
        return SteppedWork.forEach(series, FILES_PER_STEP, (name, pace) -> {
            Notes kept = isActive ? read(name).orElse(null) : null;
            if (kept != null && isWithin(MAX_AGE, kept.timeMs(), now)) {
                kept.notes().forEach(note -> keep.accept(Notes.hashOf(note)));
            } else {
                delete(name);
            }
        });
    }

    /** The time of a file may lie ahead, if a clock was wrong. */
    private static boolean isWithin(Duration limit, long timeMs, Instant now) {
        return Duration.between(Instant.ofEpochMilli(timeMs), now).abs().compareTo(limit) < 0;
    }
}
