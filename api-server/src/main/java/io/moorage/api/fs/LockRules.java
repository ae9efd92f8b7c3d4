package io.moorage.api.fs;

import com.google.protobuf.ByteString;
import io.moorage.client.volume.VolumeMounts;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.MountErrors;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.RangeLock.Mode;
import io.moorage.protocol.v1.SessionState;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses the locks that a reader may not take, and the shared locks that would keep no writer out. An exclusive mount keeps its locks in
 * its kernel, so a lock in the cluster cannot protect a reader from that mount's writes.
 */
@NullMarked
final class LockRules {
    private LockRules() {}

    /** Returns why a {@code set_lock} is refused; empty if the home group decides. */
    static Optional<String> objection(VolumeMounts mounts, MountRequest call, ByteString holder, boolean isReader) {
        Mode mode = call.getSetLock().getLock().getMode();
        if (mode != Mode.MODE_SHARED) {
            return isReader && mode != Mode.MODE_UNSPECIFIED
                    ? Optional.of(
                            "an access key that may only read gets no exclusive lock; take a shared one, as `flock -s` does")
                    : Optional.empty();
        }
        List<Lease> exclusive = mounts.exclusive().list().stream()
                .filter(session -> session.getState() == SessionState.SESSION_STATE_UNSPECIFIED)
                .toList();
        if (exclusive.isEmpty() && !isReader) {
            return Optional.empty();
        }
        MountRequest.Builder stat = call.toBuilder().clearRequest();
        stat.getStatBuilder().getFileBuilder().setId(call.getSetLock().getFileId());
        MountedFile file = mounts.query(stat.build(), holder).getFile();
        if (FileModes.type(file.getPosix()) == FileModes.DIRECTORY) {
            // Locks on a directory keep other machines from mounting it.
            return Optional.of("an access key that may only read locks no directory; lock a file")
                    .filter(objection -> isReader);
        }
        return exclusive.stream()
                .filter(session -> file.hasPosix()
                        && !file.getUnlinked()
                        && file.getKey().startsWith(session.getExclusion().getRoot()))
                .findFirst()
                .map(MountErrors::describeUselessLock);
    }
}
