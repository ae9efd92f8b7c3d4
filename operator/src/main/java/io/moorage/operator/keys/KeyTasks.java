package io.moorage.operator.keys;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.admin.jobs.DeletionLog;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupKeys;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.ClusterMemories.Part;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.GroupIds;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.KeyNotes;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.NotedVolume;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.ReleaseExtents;
import io.moorage.protocol.v1.ReplicaInfo;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Runs {@link KeyRound}s in the background, at most one at a time for each group, and erases groups whose key is gone. Thread-safe. */
public final class KeyTasks {
    /** Running replicas keep their keys for this long, so that a Secret can be deleted and created again with another key. */
    static final Duration GRACE = Duration.ofSeconds(30);

    /** Least time between two checks of the wrapping key of a group in which nothing changes. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_ROUNDS = 8;

    /**
     * Inputs and callbacks from the cluster's reconciler.
     *
     * @param volumes the cluster's Volumes at the time of the call, by the cache
     * @param isDeleted whether the Kubernetes API confirms that a user has deleted the Volume of a name
     * @param isObsolete whether the cluster's status says that a group has no volumes, and no Volume refers to it
     * @param isUpdating whether storage nodes are being restarted
     * @param start starts a task unless one of the same subject is running
     */
    public record Surroundings(
            Supplier<List<Volume>> volumes,
            Predicate<String> isDeleted,
            Predicate<GroupId> isObsolete,
            boolean isUpdating,
            BiConsumer<String, Runnable> start) {}

    /** Deletes the objects of volumes in cold stores, in the background. */
    public interface ColdErasure {
        /** Begins or continues, and returns whether all are deleted. */
        boolean erase(StorageCluster cluster, GroupId home, List<Extent> owners) throws IOException;
    }

    private static final class GroupState {
        private final KeySources sources;
        private volatile Instant checked = Instant.MIN;
        private volatile List<Long> generations = List.of();

        /** Null while the wrapping key is not known to be gone. */
        private volatile Instant goneSince;

        /**
         * The data keys of the last round that had all. They save a volume whose replicas all restart before its overwritten wrapping key
         * is noticed. Forgotten when the wrapping key is gone, as the replicas forget them.
         */
        private volatile List<DataKey> dataKeys = List.of();

        GroupState(KeySources sources) {
            this.sources = sources;
        }
    }

    private final KubernetesClient kubernetes;
    private final ColdErasure coldErasure;
    private final EventRecorder events;
    private final InstantSource clock;
    private final Part<Cache<String, GroupState>> groupStates;

    public KeyTasks(
            ClusterMemories memories,
            KubernetesClient kubernetes,
            ColdErasure coldErasure,
            EventRecorder events,
            InstantSource clock) {
        this.groupStates = memories.newPart();
        this.coldErasure = coldErasure;
        this.kubernetes = kubernetes;
        this.events = events;
        this.clock = clock;
    }

    /** Starts what is due. Returns whether keys are changing, so that the next call should follow soon. */
    public boolean run(StorageCluster cluster, MoorageClient client, ClusterSnapshot snapshot, Surroundings around) {
        Cache<String, GroupState> states = groupStates.get(
                cluster,
                () -> Caffeine.newBuilder()
                        .expireAfterAccess(Duration.ofHours(1))
                        .build());
        boolean isBusy = false;
        List<Volume> all = around.volumes.get();
        boolean isAnyEncrypted =
                all.stream().anyMatch(volume -> volume.getSpec().encryption() != null);
        for (GroupSnapshot group : snapshot.groups()) {
            GroupKeys keys = group.keys();
            List<Volume> volumes =
                    keys.exist() || isAnyEncrypted ? volumesOf(cluster, snapshot, group, all) : List.of();
            boolean isWanted =
                    volumes.stream().anyMatch(volume -> volume.getSpec().encryption() != null);
            String subject = "keys of group " + group.id() + " of "
                    + cluster.getMetadata().getUid();
            if (keys.exist()
                    || isWanted
                            && !GroupIds.recovered(cluster, snapshot.successors())
                                    .isOfPool(cluster, group.id())) {
                GroupState state = states.get(
                        subject + cluster.getSpec().vaultAddresses(),
                        id -> new GroupState(new KeySources(
                                kubernetes,
                                cluster.getMetadata().getNamespace(),
                                cluster.getSpec().vaultAddresses())));
                List<Long> generations = volumes.stream()
                        .map(volume -> volume.getMetadata().getGeneration())
                        .toList();
                boolean isChanging = !generations.equals(state.generations) || isChanging(group, isWanted);
                isBusy |= isChanging && snapshot.isComplete();
                if (isChanging || state.checked.plus(CHECK_INTERVAL).isBefore(clock.instant())) {
                    around.start.accept(subject, () -> {
                        state.generations = generations;
                        state.checked = clock.instant();
                        int rounds = 1;
                        while (round(cluster, client, group.id(), state, around) && rounds < MAX_ROUNDS) {
                            rounds++;
                        }
                    });
                }
            }
        }
        return isBusy;
    }

    private static boolean isChanging(GroupSnapshot group, boolean isWanted) {
        GroupKeys keys = group.keys();
        int complete = keys.ring().getCompleteGeneration();
        return keys.notes().getProblem().isEmpty()
                && (group.leader().isEmpty()
                        || complete != keys.activeGeneration()
                        || keys.ring().getKeysCount() > 1
                        || isWanted && complete == 0);
    }

    /** The Volumes that are in a group, will be created there, migrate there, or will adopt data there; oldest first. */
    private static List<Volume> volumesOf(
            StorageCluster cluster, ClusterSnapshot snapshot, GroupSnapshot group, List<Volume> all) {
        GroupIds ids = GroupIds.recovered(cluster, snapshot.successors());
        // The key of a clone must not encrypt the group of its source.
        Predicate<Volume> isLeaving = volume -> volume.getSpec().encryption() != null
                && !group.keys().exist()
                && ids.isShared(cluster, volume, group.id());
        return all.stream()
                .filter(volume -> hasGroup(volume)
                        ? ids.current(GroupId.parse(volume.getStatus().group())).equals(group.id())
                                        && !isLeaving.test(volume)
                                || ids.migrationTarget(cluster, volume).equals(Optional.of(group.id()))
                        : group.keys().keeps(volume.getMetadata().getName()))
                .sorted(Comparator.comparing(
                                (Volume volume) -> volume.getMetadata().getCreationTimestamp())
                        .thenComparing(volume -> volume.getMetadata().getName()))
                .toList();
    }

    static boolean hasGroup(Volume volume) {
        return volume.getStatus() != null && volume.getStatus().group() != null;
    }

    /** Asks the nodes again, because the caller's snapshot may be older than the last change of the ring. */
    private boolean round(
            StorageCluster cluster, MoorageClient client, GroupId id, GroupState state, Surroundings around) {
        ClusterSnapshot snapshot = new ClusterSnapshot(client.admin().describe(NODE_TIMEOUT));
        GroupSnapshot group = snapshot.group(id).orElse(null);
        if (group == null || !group.keys().exist() && !group.hasServedFormat()) {
            return false;
        }
        List<Volume> volumes = volumesOf(cluster, snapshot, group, around.volumes.get());
        KeyRound round = new KeyRound(client, snapshot, group, volumes, state.sources, events);
        if (!round.hasFoundKeys() && around.isObsolete.test(id) && snapshot.isComplete() && isErasable(group)) {
            erase(cluster, client, snapshot, group);
            return false;
        }
        Instant now = clock.instant();
        KeyNotes.Builder noted = group.keys().notes().toBuilder();
        if (group.keys().isLocked()) {
            noted.clearVolumes()
                    .addAllVolumes(NotedVolumes.ofLocked(
                            group.keys().notes(), volumes, cluster, around.isDeleted, mayBeTarget(snapshot, id), now));
        } else if (group.leader().isPresent()) {
            noteVolumes(client, group, volumes, noted);
        }
        boolean hasChanged = round.run(!around.isUpdating, state.dataKeys);
        state.goneSince = round.isKeyGone() ? Objects.requireNonNullElse(state.goneSince, now) : null;
        boolean mayLock = state.goneSince != null && !now.isBefore(state.goneSince.plus(GRACE));
        if (round.hasFoundKeys()) {
            state.dataKeys = round.dataKeys();
        } else if (mayLock) {
            state.dataKeys = List.of();
        }
        round.writeNotes(noted, mayLock);
        return hasChanged;
    }

    /** Notes the volumes of a running group, and where they have cold objects. Changes nothing if the group does not answer. */
    private static void noteVolumes(
            MoorageClient client, GroupSnapshot group, List<Volume> volumes, KeyNotes.Builder notes) {
        CallOptions strong = CallOptions.DEFAULT
                .withConsistency(Consistency.CONSISTENCY_STRONG)
                .withDeadline(NODE_TIMEOUT);
        try {
            var stored = client.calls()
                    .listVolumes(group.id(), ListVolumesRequest.newBuilder(), strong)
                    .getVolumesList();
            List<PendingRelease> releases =
                    group.description().getHasReleases() ? client.extents().releases(group.id()) : List.of();
            notes.clearVolumes()
                    .addAllVolumes(NotedVolumes.ofRunning(stored, volumes))
                    .clearColdOwners()
                    .addAllColdOwners(NotedVolumes.coldOwners(stored, releases));
        } catch (MoorageException e) {
            // The leader may lack a majority until this round has unlocked one.
        }
    }

    private static boolean mayBeTarget(ClusterSnapshot snapshot, GroupId id) {
        return !snapshot.isComplete()
                || snapshot.groups().stream()
                        .anyMatch(source ->
                                !source.keys().exist() && source.leader().isEmpty()
                                        || source.departures()
                                                .anyMatch(left -> snapshot.current(GroupId.of(left.getTargetGroupId()))
                                                        .equals(id)));
    }

    private static boolean isErasable(GroupSnapshot group) {
        return group.replicas().values().stream()
                .map(ReplicaInfo::getKeys)
                .allMatch(keys -> keys.getUsedIdsCount() == 0
                        && keys.getNotes().getVolumesCount() > 0
                        && keys.getNotes().getVolumesList().stream().allMatch(NotedVolume::getAbandoned));
    }

    /** Frees the extents in cold stores and data groups first, because nothing else remembers the group when its replicas are gone. */
    private void erase(StorageCluster cluster, MoorageClient client, ClusterSnapshot snapshot, GroupSnapshot home) {
        try {
            List<Extent> owners = home.keys().notes().getColdOwnersList();
            if (!owners.isEmpty() && !coldErasure.erase(cluster, home.id(), owners)) {
                return;
            }
        } catch (IOException e) {
            events.stopped(
                    cluster,
                    Reason.CANNOT_DELETE_DATA,
                    home.id().toString(),
                    "locked group " + home.id() + " stays until its cold objects can be deleted: " + Reasons.of(e));
            return;
        }
        GroupIds ids = GroupIds.recovered(cluster, snapshot.successors());
        for (GroupSnapshot data : snapshot.groups()) {
            for (ExtentOwner owner : data.keys().exist()
                    ? List.<ExtentOwner>of()
                    : client.extents().owners(data.id())) {
                if (ids.current(GroupId.of(owner.getHomeGroupId())).equals(home.id())) {
                    ReleaseExtents.Builder all = ReleaseExtents.newBuilder()
                            .setOwnerId(owner.getId())
                            .setAll(true);
                    client.submit(
                            data.id(),
                            Command.newBuilder().setReleaseExtents(all).build(),
                            CallOptions.DEFAULT);
                }
            }
        }
        home.replicas()
                .keySet()
                .forEach(id -> client.admin()
                        .eraseReplica(snapshot.node(id).orElseThrow().address(), home.id()));
        DeletionLog.record("deleted group " + home.id(), "its key is gone and its volumes are deleted");
        events.normal(
                cluster,
                Reason.DATA_DELETED,
                "deleted group " + home.id() + ", because its key is gone and its volumes are deleted");
    }
}
