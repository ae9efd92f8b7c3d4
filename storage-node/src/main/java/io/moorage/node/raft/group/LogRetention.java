package io.moorage.node.raft.group;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Decides how much of the log a snapshot deletes. Ratis would keep a fixed number of entries, which after a bulk load is a second copy
 * of up to 4 GiB of small files. Here a snapshot keeps them only if a member needs them.
 *
 * <p>Only the leader knows of a member that is joining. After a change of leader under load, that member may have to copy the state again.
 *
 * @param preserveEntries kept for members that are behind, at most: one that is away must not fill the others' disks
 */
record LogRetention(long preserveEntries) {

    /**
     * Starts to delete the log segments that are not needed any more.
     *
     * @param snapshotIndex the state is durable up to here
     * @param previousSnapshotIndex later entries are preserved even if all members have them, for a member that is about to join
     * @param copiedIndex the log from here on is preserved for a member that copies the state, see {@link io.moorage.node.replica.LogHolds}
     */
    CompletableFuture<Long> purge(
            RaftServer.Division division, long snapshotIndex, long previousSnapshotIndex, long copiedIndex) {
        // A leader also lists members that are joining. A follower omits members of which it has not heard.
        Collection<CommitInfoProto> commits = division.getCommitInfos();
        long committedByAll =
                commits.size() < division.getRaftConf().getAllPeers().size()
                        ? RaftLog.INVALID_LOG_INDEX
                        : commits.stream()
                                .mapToLong(CommitInfoProto::getCommitIndex)
                                .min()
                                .orElseThrow();
        RaftLog log = division.getRaftLog();
        return log.purge(
                purgeIndex(log.getNextIndex() - 1, snapshotIndex, previousSnapshotIndex, committedByAll, copiedIndex));
    }

    /** The last entry that may be deleted; negative if there is none. */
    long purgeIndex(
            long lastIndex, long snapshotIndex, long previousSnapshotIndex, long committedByAll, long copiedIndex) {
        // The leader needs the term of a member's last entry to send the next one (Ongaro 2014, §3.5).
        long unneeded = Math.min(previousSnapshotIndex, committedByAll - 1);
        return Math.min(snapshotIndex, Math.max(unneeded, Math.min(lastIndex - preserveEntries, copiedIndex - 1)));
    }
}
