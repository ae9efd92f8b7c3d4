package io.moorage.mount.files;

import io.moorage.mount.state.LossNote;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Keeps a {@link LossNote} while a shared mount has dropped writes whose error no write or fsync has returned. Thread-safe. */
@NullMarked
final class UntoldErrors {
    private static final int MAX_FILES = 1000;

    /** Stands for files that are not listed, so it is never told. */
    private static final long OTHERS = 0;

    private final Path directory;
    private final Set<Long> files = new HashSet<>();

    UntoldErrors(Path directory) throws IOException {
        this.directory = directory;
        if (LossNote.read(directory).isPresent()) {
            files.add(OTHERS);
        }
    }

    synchronized void add(long fileId, String reason) {
        if (files.isEmpty()) {
            LossNote.write(
                    directory, "the cluster has refused writes, and no write or fsync has returned it:  " + reason);
        }
        files.add(files.size() < MAX_FILES ? fileId : OTHERS);
    }

    synchronized void told(long fileId) {
        if (files.remove(fileId) && files.isEmpty()) {
            LossNote.delete(directory);
        }
    }
}
