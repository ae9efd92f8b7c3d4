package io.moorage.backup;

import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.moorage.backup.repository.ProgressFiles;
import io.moorage.backup.repository.ProgressFiles.Notes;
import io.moorage.backup.repository.ProgressFiles.Position;
import io.moorage.backup.repository.ProgressFiles.Summary;
import io.moorage.backup.repository.Repository;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.Entry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notes the hashes of the pieces that a copy has read, so that a later attempt at the same task need not read them again.
 *
 * <p>A note names its piece by a fingerprint of the key, version, time and size of the file, and of the range. So it is true for every
 * state of the volume that has this version of the file, and matches nothing in other states. Each attempt still lists its own state
 * from the first key, which makes its result consistent.
 *
 * <p>Notes are written to {@link ProgressFiles} every 30 s, and when the copy is stopped. Copies advance in the order of the keys, so
 * each file covers a short range, and only the files that cover the present position are in memory.
 */
@NullMarked
final class ProgressLog {
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(ProgressLog.class);

    /** A file with so many notes takes 1.4 MB of the heap. */
    private static final int MAX_FILE_NOTES = 20_000;

    /** Beyond so many notes in memory, the oldest files are dropped. Only the files of many attempts overlap that much. */
    private static final int MAX_LOADED_NOTES = 400_000;

    private static final Comparator<byte[]> BY_FINGERPRINT = (one, other) ->
            Arrays.compareUnsigned(one, 0, ProgressFiles.FINGERPRINT_BYTES, other, 0, ProgressFiles.FINGERPRINT_BYTES);

    private record Note(Position position, ByteString bytes) {}

    private final Repository repository;
    private final ProgressFiles files;
    private final String task;
    private final InstantSource clock;

    /** Names of the files of earlier attempts and of this one. */
    private final Queue<String> names = new ConcurrentLinkedQueue<>();

    private final Queue<Summary> ahead = new PriorityQueue<>(Comparator.comparing(Summary::first, Position.ORDER));
    private final List<Notes> loaded = new ArrayList<>();

    @GuardedBy("this")
    private List<Note> unwritten = new ArrayList<>();

    @GuardedBy("this")
    private Instant flushedAt;

    /** Creates a log. The task must identify the volume, and be the same for all attempts that can use each other's notes. */
    ProgressLog(Repository repository, String task, InstantSource clock) {
        this.repository = repository;
        this.files = repository.progressFiles();
        this.task = task;
        this.clock = clock;
        this.flushedAt = clock.instant();
    }

    /** Looks for the files of earlier attempts. Call it once, before {@link #find}. */
    void load() throws IOException {
        List<String> earlier = files.list(task);
        names.addAll(earlier);
        ahead.addAll(files.summarize(earlier));
    }

    /** Returns the hash that an earlier attempt has noted for a piece. For one thread, which asks in the order of keys, versions and offsets. */
    Optional<String> find(Entry file, long offset, long length) throws IOException {
        moveTo(new Position(VersionNames.position(file), offset));
        if (loaded.isEmpty()) {
            return Optional.empty();
        }
        byte[] fingerprint = fingerprint(file, offset, length);
        for (Notes each : loaded) {
            int at = Collections.binarySearch(each.notes(), fingerprint, BY_FINGERPRINT);
            if (at >= 0) {
                return Optional.of(Notes.hashOf(each.notes().get(at)));
            }
        }
        return Optional.empty();
    }

    private void moveTo(Position position) throws IOException {
        loaded.removeIf(each -> Position.ORDER.compare(each.last(), position) < 0);
        while (!ahead.isEmpty() && Position.ORDER.compare(ahead.element().first(), position) <= 0) {
            Summary next = ahead.remove();
            if (Position.ORDER.compare(next.last(), position) >= 0) {
                files.read(next.name()).ifPresent(loaded::add);
            }
            while (loaded.stream().mapToInt(each -> each.notes().size()).sum() > MAX_LOADED_NOTES) {
                loaded.remove(Collections.min(loaded, Comparator.comparingLong(Notes::timeMs)));
            }
        }
    }

    private static byte[] fingerprint(Entry file, long offset, long length) {
        byte[] hash = Hashing.sha256()
                .newHasher()
                .putLong(file.getVersion())
                .putLong(file.getModifiedAtMs())
                .putLong(file.getSize())
                .putLong(offset)
                .putLong(length)
                .putString(file.getKey(), StandardCharsets.UTF_8)
                .hash()
                .asBytes();
        return Arrays.copyOf(hash, ProgressFiles.FINGERPRINT_BYTES);
    }

    /**
     * Notes the hash of a piece, and writes the notes if they are due. For any thread.
     *
     * @throws IOException if the repository cannot be flushed. A backup must then fail, because blobs that it has saved are lost
     */
    void add(Entry file, long offset, long length, String hash) throws IOException {
        Note note = new Note(
                new Position(VersionNames.position(file), offset),
                ByteString.copyFrom(fingerprint(file, offset, length)).concat(ByteString.fromHex(hash)));
        Instant now = clock.instant();
        boolean isDue;
        List<Note> notes;
        synchronized (this) {
            unwritten.add(note);
            isDue = Duration.between(flushedAt, now).abs().compareTo(INTERVAL) >= 0;
            flushedAt = isDue ? now : flushedAt;
            notes = isDue || unwritten.size() >= MAX_FILE_NOTES ? takeUnwritten() : List.of();
        }
        write(notes);
        if (isDue) {
            repository.flush();
        }
    }

    private synchronized List<Note> takeUnwritten() {
        List<Note> notes = unwritten;
        unwritten = new ArrayList<>();
        return notes;
    }

    /** Stores notes in a new file. A failure is only logged, because a restore must also work with a read-only repository. */
    private void write(List<Note> notes) {
        if (notes.isEmpty()) {
            return;
        }
        List<Position> positions = notes.stream().map(Note::position).toList();
        try {
            names.add(files.write(
                    task,
                    new Notes(
                            clock.millis(),
                            Collections.min(positions, Position.ORDER),
                            Collections.max(positions, Position.ORDER),
                            notes.stream()
                                    .map(note -> note.bytes().toByteArray())
                                    .sorted(BY_FINGERPRINT)
                                    .toList())));
        } catch (IOException e) {
            LOG.info("cannot note the progress of a copy; if it is stopped, it repeats that work: {}", Reasons.of(e));
        }
    }

    /** Stores the remaining notes and their blobs, after the workers of an unfinished copy have stopped. */
    void stop() {
        List<Note> notes = takeUnwritten();
        if (notes.isEmpty()) {
            return;
        }
        // A deadline interrupts the copy, and targets refuse the requests of an interrupted thread.
        boolean wasInterrupted = Thread.interrupted();
        try {
            write(notes);
            repository.flush();
        } catch (IOException e) {
            LOG.debug("cannot store the last blobs of an unfinished backup: {}", Reasons.of(e));
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Deletes the notes of a task that is complete. Those that stay are deleted by its next run, or when they expire. */
    void discard() {
        takeUnwritten();
        try {
            for (String name = names.poll(); name != null; name = names.poll()) {
                files.delete(name);
            }
        } catch (IOException e) {
            LOG.debug("cannot delete the progress files of a complete copy: {}", Reasons.of(e));
        }
    }
}
