package io.moorage.admin.membership;

import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.DamagedReplicas;
import io.moorage.client.cluster.GroupShards;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ClosedLog;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Plans how a group whose majority is lost permanently continues: with a single member, the surviving replica with the
 * longest log (as etcd's --force-new-cluster and TiKV's unsafe recovery do), and which data that loses. The other members of a striped
 * group keep their shards, and join again with them.
 *
 * @param group that has lost its majority
 * @param survivor id of the node that continues
 * @param survivorAddress host:port of that node's services
 * @param lost ids of the members that do not answer
 * @param behind ids of the members that answer and have a shorter log; their replicas are given up as well
 * @param lastLogTerm term at the end of the survivor's log
 * @param lastLogIndex index at the end of the survivor's log; later entries are lost even if they were acknowledged
 * @param commitIndex last entry that the survivor knows to be committed; the entries after it in its log take effect,
 *     too
 * @param missingExtents extents that the survivor's state refers to and it has no good copy of: these files cannot be
 *     read
 * @param completeShards in a striped group, the slots of which a member that answers has all shards
 * @param volumes number of volumes in the group; 0 if the survivor cannot tell
 * @param needsSalvage whether the survivor's replica has stopped for damage, as all others that answer have
 */
public record GroupRecovery(
        GroupId group,
        String survivor,
        String survivorAddress,
        List<String> lost,
        List<String> behind,
        long lastLogTerm,
        long lastLogIndex,
        long commitIndex,
        long missingExtents,
        int completeShards,
        long volumes,
        boolean needsSalvage) {

    /** Ids of all members but the survivor. */
    public List<String> excluded() {
        List<String> excluded = new ArrayList<>(lost);
        excluded.addAll(behind);
        return excluded;
    }

    /** Explains what is lost, one clause for each consequence. */
    public List<String> losses() {
        List<String> losses = new ArrayList<>();
        losses.add("whatever was acknowledged by " + lost + " and had not reached " + survivor
                + ", whose log ends at index " + lastLogIndex + " of term " + lastLogTerm + ", is lost");
        if (needsSalvage) {
            losses.add("the replica on " + survivor + " is damaged too, and continues with its readable records;"
                    + " run `moorage fsck` for each volume afterwards, which names the lost files");
        } else if (lastLogIndex > commitIndex) {
            losses.add("up to " + (lastLogIndex - commitIndex) + " log entries behind index " + commitIndex
                    + " take effect, though some may never have been acknowledged");
        }
        Optional<ErasureCode> code = ErasureCode.of(group);
        if (code.isPresent()) {
            if (completeShards < code.get().data()) {
                int incomplete = 1 + behind.size() - completeShards;
                losses.add("reads need " + code.get().data() + " shards and " + completeShards + " survive"
                        + (incomplete > 0
                                ? ", without " + incomplete + " on members that are still rebuilding theirs"
                                : "")
                        + ": its files " + (incomplete > 0 ? "may not be readable" : "cannot be read")
                        + " unless lost disks come back. No shard is deleted");
            }
            losses.add("the logs on " + excluded()
                    + " never count again; these nodes join anew with the shards that they have");
            return losses;
        }
        if (missingExtents > 0) {
            losses.add(missingExtents + " pieces of files are not on " + survivor
                    + ": these files cannot be read unless one of the lost disks comes back");
        }
        losses.add("the replicas on " + excluded() + " never count again, should they come back");
        return losses;
    }

    /**
     * Plans the recovery of a group.
     *
     * @param cluster with a report for every node, also for those that do not answer
     * @param lost names or ids of the nodes that are lost permanently; must include all members that do not answer
     * @throws MoorageException GROUP_NOT_FOUND; UNSAFE with the reason and the remedy
     */
    public static GroupRecovery plan(ClusterSnapshot cluster, GroupId id, Set<String> lost) {
        if (cluster.successors().containsKey(id)) {
            throw unsafe(
                    id,
                    "it was recovered already, as group " + cluster.successors().get(id));
        }
        GroupSnapshot group = cluster.group(id)
                .filter(each -> !new DamagedReplicas(each).memberIds().isEmpty()
                        || each.replicas().values().stream().anyMatch(replica -> replica.getMembersCount() > 0))
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_GROUP_NOT_FOUND,
                        "no storage node that answers has a replica from which group " + id
                                + " could continue: bring back the disk of one of its members"));
        Map<String, ReplicaInfo> replicas = new TreeMap<>(group.replicas());
        replicas.values().removeIf(replica -> replica.getMembersCount() == 0);
        if (group.leader().isPresent()) {
            throw unsafe(
                    id,
                    group.leaderId().get()
                            + (group.hasLostMajority()
                                    ? " still leads it, though no majority answers here: if it is alone it notices"
                                            + " within seconds; try again then"
                                    : " leads it: no data has to be given up; replace its members one by one"));
        }
        if (replicas.values().stream().anyMatch(GroupSnapshot::isSuspended)) {
            throw unsafe(
                    id, "a replica that is locked or being rewritten may have the longest log; wait until it runs");
        }
        if (!group.hasLostMajority()) {
            throw unsafe(
                    id,
                    "a majority of its members answers (" + replicas.keySet()
                            + "): they will elect a leader, and no data has to be given up");
        }
        if (replicas.isEmpty()) {
            return planSalvage(cluster, new DamagedReplicas(group), lost);
        }
        // The replica with the longest log knows the members best.
        List<String> members = Members.ids(group.longestLog().getMembersList());
        List<String> silent = members.stream()
                .filter(member -> !replicas.containsKey(member))
                .sorted()
                .toList();
        requireNamed(id, silent, lost);
        String survivor = replicas.entrySet().stream()
                .filter(replica -> group.is(ReplicaHealth.VOTING, replica.getKey()))
                .max(Map.Entry.<String, ReplicaInfo>comparingByValue(
                                Comparator.comparingLong(ReplicaInfo::getLastLogTerm)
                                        .thenComparingLong(ReplicaInfo::getLastLogIndex)
                                        .thenComparingLong(replica -> -replica.getMissingExtents()))
                        .thenComparing(Map.Entry.comparingByKey()))
                .map(Map.Entry::getKey)
                .orElseThrow(() -> unsafe(
                        id, "the replicas on " + replicas.keySet() + " have stopped: make one of them work first"));
        ReplicaInfo continues = replicas.get(survivor);
        return new GroupRecovery(
                id,
                survivor,
                cluster.node(survivor).orElseThrow().address(),
                silent,
                members.stream()
                        .filter(member -> replicas.containsKey(member) && !member.equals(survivor))
                        .sorted()
                        .toList(),
                continues.getLastLogTerm(),
                continues.getLastLogIndex(),
                continues.getCommitIndex(),
                continues.getMissingExtents(),
                group.shards().map(GroupShards::countComplete).orElse(0),
                continues.getVolumes(),
                false);
    }

    private static GroupRecovery planSalvage(ClusterSnapshot cluster, DamagedReplicas damaged, Set<String> lost) {
        GroupId id = damaged.group().id();
        List<String> members = damaged.memberIds();
        requireNamed(
                id,
                members.stream().filter(member -> damaged.log(member).isEmpty()).toList(),
                lost);
        String survivor = damaged.longest(member -> members.contains(member) && !isNamed(member, lost))
                .orElseThrow(() -> unsafe(id, "all its members are among the lost ones " + lost + "; leave one out"));
        ClosedLog log = damaged.log(survivor).orElseThrow();
        return new GroupRecovery(
                id,
                survivor,
                cluster.node(survivor).orElseThrow().address(),
                members.stream()
                        .filter(member -> !member.equals(survivor))
                        .sorted()
                        .toList(),
                List.of(),
                log.getLastTerm(),
                log.getLastIndex(),
                log.getLastIndex(),
                0,
                0,
                0,
                true);
    }

    private static boolean isNamed(String member, Set<String> lost) {
        return lost.contains(member) || lost.contains(Members.nameOf(member));
    }

    private static void requireNamed(GroupId id, List<String> silent, Set<String> lost) {
        List<String> unnamed =
                silent.stream().filter(member -> !isNamed(member, lost)).toList();
        if (!unnamed.isEmpty()) {
            throw unsafe(
                    id,
                    "its members " + unnamed + " do not answer, and are not among the lost ones " + lost
                            + ": bring them back, or name them as well if they are lost permanently");
        }
    }

    private static MoorageException unsafe(GroupId group, String why) {
        return new MoorageException(ErrorCode.ERROR_CODE_UNSAFE, "group " + group + " is not recovered: " + why);
    }
}
