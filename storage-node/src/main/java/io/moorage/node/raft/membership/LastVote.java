package io.moorage.node.raft.membership;

import io.moorage.node.disk.DurableFiles;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.jspecify.annotations.NullMarked;

/**
 * The term and the vote that a replica has last written successfully. On a full disk, Ratis replaces their file by an empty one, but
 * still has them in memory: {@code docs/development/upstream/ratis.md#empty-term-file}. Not thread-safe.
 */
@NullMarked
final class LastVote {
    private final Path file;
    private final RaftStorageMetadataFile remembered;
    private boolean isUsed;

    LastVote(RaftStorage storage) {
        this.file = storage.getStorageDir().getCurrentDir().toPath().resolve("raft-meta");
        this.remembered = storage.getMetadataFile();
    }

    /** Writes the file of the stopped replica again if it is empty. Does so only once, because the replica may vote again after that. */
    void restore() throws IOException {
        if (!isUsed && Files.exists(file) && Files.size(file) == 0) {
            RaftStorageMetadata last = remembered.getMetadata();
            Properties fields = new Properties();
            fields.setProperty("term", Long.toString(last.getTerm()));
            fields.setProperty("votedFor", last.getVotedFor().toString());
            StringWriter text = new StringWriter();
            fields.store(text, "");
            DurableFiles.write(file, text.toString());
        }
        isUsed = true;
    }
}
