package io.moorage.node.replica;

import io.moorage.node.extent.ExtentKey;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.StoreView;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Role;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.NullMarked;

/** A real {@link GroupStore} and a real {@link ExtentReconciler}, joined as {@link Replica} joins them. */
@NullMarked
final class ModelReplica {
    /** So few that an audit takes several rounds. */
    private static final int AUDIT_RECORDS = 5;

    enum State {
        JOINING,
        MEMBER,
        /** It has left the group, or cannot write. */
        FAILED,
        /** It has no log. */
        DAMAGED
    }

    final ModelNode node;
    final ModelGroup group;
    final ModelShares shares;
    private final ModelCluster cluster;
    private final Path directory;
    private final GroupStore store = new GroupStore(new MemoryKeyValueStore());
    private final StampedLock lock = new StampedLock();
    State state = State.JOINING;
    ExtentReconciler reconciler;
    private int starts;
    private int appliedEntries;
    private List<Member> members = List.of();
    private List<ExtentOwner> owners = List.of();

    ModelReplica(ModelCluster cluster, ModelNode node, ModelGroup group, ModelShares shares) {
        this.cluster = cluster;
        this.node = node;
        this.group = group;
        this.shares = shares;
        this.directory = cluster.newDirectory();
        unchecked(() -> Files.writeString(
                Files.createDirectories(directory.resolve("state")).resolve("IDENTITY"), directory.toString()));
        shares.forgetDamage();
        open();
    }

    /** Begins without anything that a process keeps in memory. */
    void open() {
        int start = ++starts;

        reconciler = new ExtentReconciler(
                group.id.uuid(),
                directory,
                node.resources(),
                () -> members.stream()
                        .filter(member -> !member.getNodeId().equals(node.id()))
                        .toList(),
                () -> store,
                () -> new Replica.Reading(store.view(), lock, lock.readLock()),
                () -> start == starts && node.replicas.get(group) == this && (votes() || state == State.JOINING),
                cluster::nanoTime);
        reconciler.open(shares);
    }

    boolean votes() {
        return node.isUp() && state == State.MEMBER;
    }

    long usedBytes() {
        return shares.usedBytes();
    }

    Share share() {
        return Share.of(group.id.uuid(), node.id(), store.redundancy());
    }

    long storedBytes() {
        return owners.stream().mapToLong(ExtentOwner::getStoredBytes).sum() / group.needed();
    }

    /**
     * Applies the rest of the log, and returns the results of the last entry.
     *
     * @param copiesState whether the reconciler sees only the end, as after the download of a checkpoint
     */
    List<Result> catchUp(boolean copiesState) {
        members = group.members();
        List<Result> results = List.of();
        if (appliedEntries == group.log.size()) {
            return results;
        }
        for (; appliedEntries < group.log.size(); appliedEntries++) {
            CommandBatch batch = group.log.get(appliedEntries);
            GroupStore.ApplyOutcome outcome = store.apply(1, appliedEntries, batch);
            results = outcome.results();
            if (!copiesState) {
                unchecked(() -> reconciler.applied(outcome, batch.getTimestampMs()));
            }
        }
        if (copiesState) {
            reconciler.stateReplaced();
        }
        try (StoreView view = store.view()) {
            owners = view.extentOwners();
        }
        return results;
    }

    void maintain(boolean isAuditDue) {
        unchecked(() -> reconciler.maintain(
                isAuditDue,
                AUDIT_RECORDS,
                true,
                node.disk.freeBytes() < 2 * ModelNode.RESERVE_BYTES,
                FreeingPace.MAX_LIMIT,
                () -> {}));
        reconciler.repair();
    }

    /** Returns whether the file is there and good. */
    boolean read(ExtentKey key) {
        try {
            reconciler.read(key, 0, 1, false, (bytes, crc) -> {});
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    void scrub() {
        shares.keys().forEach(this::read);
    }

    boolean isMissing(ExtentKey key) {
        try {
            return reconciler.isMissing(key, 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Follows {@code ReplicaStatus}. */
    ReplicaInfo info() {
        ReplicaInfo.Builder info = ReplicaInfo.newBuilder().setGroupId(group.id.toBytes());
        return switch (state) {
            case JOINING -> info.setState(ReplicaState.REPLICA_STATE_JOINING).build();
            case FAILED -> info.setState(ReplicaState.REPLICA_STATE_FAILED).build();
            case DAMAGED -> info.setState(ReplicaState.REPLICA_STATE_DAMAGED).build();
            case MEMBER -> memberInfo(info);
        };
    }

    private ReplicaInfo memberInfo(ReplicaInfo.Builder info) {
        int missing = reconciler.missing();
        boolean isComplete = missing == 0 && reconciler.isAudited();
        reconciler.slot().ifPresent(info::setSlot);
        group.leader().ifPresent(leader -> info.setLeaderNodeId(leader.node.id()));
        return info.setState(isComplete ? ReplicaState.REPLICA_STATE_READY : ReplicaState.REPLICA_STATE_CATCHING_UP)
                .setRole(group.leader().equals(Optional.of(this)) ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
                .addAllMembers(members)
                .setCommitIndex(appliedEntries)
                .setAppliedIndex(appliedEntries)
                .setLastLogIndex(appliedEntries)
                .setMissingExtents(missing)
                .setMissingBytes(reconciler.missingBytes())
                .setUnavailableExtents(reconciler.unavailable())
                .setReclaimableBytes(reconciler.reclaimableBytes())
                .setRedundancy(store.redundancy())
                .setStoreFormat(store.format())
                .setExtentOwners(owners.size())
                .setStoredBytes(storedBytes())
                .build();
    }

    private interface Work {
        void run() throws IOException;
    }

    private static void unchecked(Work work) {
        try {
            work.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String toString() {
        return node.id() + " " + state + " slot " + share().slot() + ", "
                + shares.keys().size() + " files, " + reconciler.describeMissing();
    }
}
