package io.moorage.node.raft.log;

import com.google.common.primitives.Longs;
import io.moorage.node.disk.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.lang.reflect.Field;
import java.nio.channels.ClosedByInterruptException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.jspecify.annotations.NullMarked;

/**
 * Stores a replica's term and vote in Ratis' format. A write either is durable or leaves the former file, unlike those of Ratis:
 * {@code docs/development/upstream/ratis.md#empty-term-file}. Thread-safe.
 */
@NullMarked
public final class TermFile implements RaftStorageMetadataFile {
    private final Path log;
    private final Consumer<IOException> onFailure;
    private RaftStorageMetadata stored;

    private TermFile(RaftStorage storage, Consumer<IOException> onFailure) throws IOException {
        this.log = storage.getStorageDir().getRoot().toPath();
        this.onFailure = onFailure;
        this.stored = storage.getMetadataFile().getMetadata();
    }

    /**
     * Replaces the writer of an initialized storage. Ratis has no public way to it.
     *
     * @param onFailure must stop the replica, because Ratis continues in the term that it could not write
     */
    @SuppressWarnings("unchecked")
    public static void install(RaftStorage storage, Consumer<IOException> onFailure) throws IOException {
        try {
            ((AtomicReference<RaftStorageMetadataFile>) field(field(storage, "metaFile"), "ref"))
                    .set(new TermFile(storage, onFailure));
        } catch (ReflectiveOperationException e) {
            throw new IOException("this version of Ratis stores its term in an unknown way", e);
        }
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    @Override
    public synchronized RaftStorageMetadata getMetadata() {
        return stored;
    }

    @Override
    public synchronized void persist(RaftStorageMetadata next) throws IOException {
        if (next.equals(stored)) {
            return;
        }
        try {
            write(log, next.getTerm(), next.getVotedFor().toString());
            stored = next;
        } catch (IOException e) {
            // Ratis interrupts its own threads when a role ends.
            if (!(e instanceof ClosedByInterruptException)) {
                onFailure.accept(e);
            }
            throw e;
        }
    }

    static Path in(Path log) {
        return log.resolve("current").resolve("raft-meta");
    }

    /** Writes the file in the directory of a log. The vote is a node id, or empty. */
    static void write(Path log, long term, String vote) throws IOException {
        DurableFiles.write(in(log), "term=" + term + "\nvotedFor=" + vote + "\n");
    }

    /** Returns the stored term; empty if the file is missing, or Ratis would refuse it. */
    static Optional<Long> read(Path log) throws IOException {
        Properties fields = new Properties();
        try {
            fields.load(new StringReader(
                    Files.exists(in(log)) ? Files.readString(in(log), StandardCharsets.ISO_8859_1) : ""));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
        return Optional.ofNullable(Longs.tryParse(fields.getProperty("term", "")))
                .filter(term -> term >= 0 && fields.containsKey("votedFor"));
    }
}
