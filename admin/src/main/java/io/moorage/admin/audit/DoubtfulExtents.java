package io.moorage.admin.audit;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Emigrant;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.ListDoubtfulResponse;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.ListVolumesResponse;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ResolveDoubtfulRequest;
import io.moorage.protocol.v1.Volume;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Asks home groups about the extents that replicas of data groups cannot download, and tells the replicas the answers. Such an extent is
 * lost if its home group refers to it, and otherwise left by an upload or a move that has not ended. A replica counts it as missing while it
 * has no answer. It cannot ask by itself, because a storage node knows only the members of its own groups. Frees nothing. Thread-safe.
 */
@NullMarked
public final class DoubtfulExtents {
    private static final CallOptions LINEARIZABLE =
            CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG).withDeadline(Duration.ofSeconds(5));

    private final MoorageClient client;
    private final ClusterSnapshot cluster;
    private final Predicate<GroupId> shouldExist;

    /** @param shouldExist whether a group of which no node has a replica is lost, rather than removed after its last volume */
    public DoubtfulExtents(MoorageClient client, ClusterSnapshot cluster, Predicate<GroupId> shouldExist) {
        this.client = client;
        this.cluster = cluster;
        this.shouldExist = shouldExist;
    }

    /** Returns the groups with a member that waits for answers. */
    public List<GroupSnapshot> groups() {
        return cluster.groups().stream()
                .filter(group -> !askingMembers(group).isEmpty())
                .toList();
    }

    private static List<Member> askingMembers(GroupSnapshot group) {
        return group.members().stream()
                .filter(member -> group.replica(member.getNodeId())
                        .filter(replica -> replica.getDoubtfulExtents() > 0)
                        .isPresent())
                .toList();
    }

    /**
     * Answers for up to 1000 extents of each member.
     *
     * @throws MoorageException if a member or a home group does not answer, after all other answers were given
     */
    public void resolve(GroupSnapshot group) {
        List<MoorageException> failures = new ArrayList<>();
        for (Member member : askingMembers(group)) {
            try {
                ListDoubtfulResponse doubtful = client.extents().doubtful(member, group.id());
                for (ExtentOwner owner : doubtful.getOwnersList()) {
                    try {
                        resolve(group.id(), member, owner, doubtful.getExtentsList());
                    } catch (MoorageException e) {
                        failures.add(e);
                    }
                }
            } catch (MoorageException e) {
                failures.add(e);
            }
        }
        if (!failures.isEmpty()) {
            throw failures.get(0);
        }
    }

    private void resolve(GroupId group, Member member, ExtentOwner owner, List<Extent> doubtful) {
        List<Extent> owned = doubtful.stream()
                .filter(extent -> extent.getOwnerId() == owner.getId())
                .toList();
        if (owned.isEmpty()) {
            return;
        }
        Predicate<Extent> isUsed = usageOf(owner);
        ResolveDoubtfulRequest.Builder answers =
                ResolveDoubtfulRequest.newBuilder().setGroupId(group.toBytes());
        for (Extent extent : owned) {
            if (isUsed.test(extent)) {
                answers.addUsed(extent);
            } else {
                answers.addUnused(extent);
            }
        }
        client.extents().resolveDoubtful(member, answers.build());
    }

    /** Finds the volume's present home group, and returns a test that asks it. A deleted volume uses nothing. */
    private Predicate<Extent> usageOf(ExtentOwner owner) {
        Set<GroupId> asked = new HashSet<>();
        GroupId home = cluster.current(GroupId.of(owner.getHomeGroupId()));
        while (asked.add(home)) {
            if (cluster.isComplete() && cluster.group(home).isEmpty() && !shouldExist.test(home)) {
                return extent -> false;
            }
            if (!cluster.hasLeader(home)) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_UNAVAILABLE,
                        "group " + home + ", the home of volume '" + owner.getVolumeName() + "', has no leader");
            }
            ListVolumesResponse state = client.calls().listVolumes(home, ListVolumesRequest.newBuilder(), LINEARIZABLE);
            Optional<Volume> volume = state.getVolumesList().stream()
                    .filter(each -> each.getOwnerId() == owner.getId())
                    .findFirst();
            if (volume.isPresent()) {
                return referencesOf(home, volume.get(), state.getAppliedVersion());
            }
            Optional<Emigrant> emigrant = state.getEmigrantsList().stream()
                    .filter(each -> each.getOwnerId() == owner.getId())
                    .findFirst();
            if (emigrant.isPresent()) {
                home = cluster.current(GroupId.of(emigrant.get().getTargetGroupId()));
            } else if (!state.hasImporting()) {
                return extent -> false;
            }
        }
        throw new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                "volume '" + owner.getVolumeName() + "' may be migrating to group " + home);
    }

    /** An extent keeps the high half of its id in all places, and has another low half in each. */
    private Predicate<Extent> referencesOf(GroupId home, Volume volume, long minVersion) {
        return copy -> client.extents()
                .withHighHalf(home, volume.getId(), copy, minVersion)
                .anyMatch(extent -> extent.hasPlace() && extent.getPlace().getIdLow() == copy.getIdLow());
    }
}
