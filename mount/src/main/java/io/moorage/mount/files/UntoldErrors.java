package io.moorage.mount.files;

import io.moorage.mount.state.LossNote;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The files of a shared mount that have lost writes whose error no write or fsync has returned. It keeps a {@link LossNote} while there are
 * any, and their errors for {@link Publishing}. Thread-safe.
 */
@NullMarked
final class UntoldErrors {
    private static final int MAX_FILES = 1000;

    private static final int MAX_REFUSALS = 32_768;

    /** Stands for files that are not listed, so it is never told. */
    private static final long OTHERS = 0;

    private final Path directory;
    private final Set<Long> files = new HashSet<>();

    /** The errno by file id, oldest first. */
    private final Map<Long, Integer> refusals = new LinkedHashMap<>();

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

    synchronized void refusePublishing(long fileId, int errno) {
        refusals.put(fileId, errno);
        if (refusals.size() > MAX_REFUSALS) {
            refusals.remove(refusals.keySet().iterator().next());
        }
    }

    synchronized void allowPublishing(long fileId) {
        refusals.remove(fileId);
    }

    /** Returns the errno for a call that gives the file a name; 0 if it may have one. */
    synchronized int refusalOf(long fileId) {
        return refusals.getOrDefault(fileId, 0);
    }

    synchronized Set<Long> incompleteFiles() {
        return new HashSet<>(refusals.keySet());
    }

    synchronized void told(long fileId) {
        allowPublishing(fileId);
        if (files.remove(fileId) && files.isEmpty()) {
            LossNote.delete(directory);
        }
    }
}
