package io.moorage.node.raft.membership;

import io.moorage.node.disk.DurableFiles;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.function.LongSupplier;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.jspecify.annotations.NullMarked;

/**
 * The term and the vote of a replica. On a full disk, Ratis replaces their file by an empty one, but
 * still has them in memory: {@code docs/development/upstream/ratis.md#empty-term-file}. Not thread-safe.
 */
@NullMarked
final class LastVote {
    private final Path file;
    private final RaftStorageMetadataFile remembered;
    private final LongSupplier currentTerm;
    private final String self;
    private boolean isUsed;

    LastVote(RaftStorage storage, LongSupplier currentTerm, String self) {
        this.currentTerm = currentTerm;
        this.self = self;
        this.file = storage.getStorageDir().getCurrentDir().toPath().resolve("raft-meta");
        this.remembered = storage.getMetadataFile();
    }

    boolean isFileEmpty() throws IOException {
        return Files.exists(file) && Files.size(file) == 0;
    }

    /** Writes the file of the stopped replica again if it is empty. Does so only once, because the replica may vote again after that. */
    void restore() throws IOException {
        if (!isUsed && isFileEmpty()) {
            RaftStorageMetadata last = remembered.getMetadata();
            // The replica may have acted in a term that it could not write.
            // A vote for itself keeps it from voting in that term again.
            long term = Math.max(last.getTerm(), currentTerm.getAsLong());
            Properties fields = new Properties();
            fields.setProperty("term", Long.toString(term));
            fields.setProperty(
                    "votedFor",
                    term > last.getTerm() ? self : last.getVotedFor().toString());
            StringWriter text = new StringWriter();
            fields.store(text, "");
            DurableFiles.write(file, text.toString());
        }
        isUsed = true;
    }
}
