package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.moorage.admin.membership.MembershipStep;
import io.moorage.admin.membership.MembershipWaits;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.LossTolerance;
import io.moorage.client.cluster.Members;
import io.moorage.node.extent.ExtentKey;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The invariants of a {@link ModelCluster}, judged by the files on its disks:
 *
 * <ol>
 *   <li>No deletion makes an extent unreadable that is in use.
 *   <li>Every claim about health is true, and every wait has a reason.
 *   <li>A settled group is at full strength, unless it lacks a majority, its data, a node or space.
 *   <li>With space on all nodes, no single move would let a settled group lose more.
 * </ol>
 *
 * The first two take damage that nothing has read for a good file, because the cluster cannot know better.
 */
@NullMarked
final class HealingOracle {
    /** A good copy or shard. Each copy has a slot of its own. */
    private record Holder(ModelNode node, int slot) {}

    private enum Domain {
        DISK,
        MACHINE,
        ZONE;

        String of(ModelNode node) {
            return switch (this) {
                case DISK -> node.disk.id;
                case MACHINE -> node.machine;
                case ZONE -> node.zone;
            };
        }
    }

    private final ModelCluster cluster;

    HealingOracle(ModelCluster cluster) {
        this.cluster = cluster;
    }

    private List<Holder> holders(
            ModelGroup group, List<ModelReplica> replicas, ExtentKey extent, boolean trustsUnread) {
        List<Holder> holders = new ArrayList<>();
        for (ModelReplica replica : replicas) {
            for (int slot = 0; slot < (group.code.isPresent() ? group.width : 1); slot++) {
                if (replica.shares.has(group.share(slot).keyOf(extent), trustsUnread)) {
                    holders.add(new Holder(
                            replica.node, group.code.isPresent() ? slot : cluster.nodes.indexOf(replica.node)));
                }
            }
        }
        return holders;
    }

    private static int slots(Stream<Holder> holders) {
        return Integer.bitCount(holders.mapToInt(holder -> 1 << holder.slot).reduce(0, (all, one) -> all | one));
    }

    /**
     * Returns the extents in use that all disks together cannot give. A member's shard of a former slot counts only while the owner of that
     * slot has left: nothing reads it, and the member cannot know whether the owner lacks it.
     */
    private List<ExtentKey> lost(ModelGroup group) {
        return cluster.volume.usedIn(group).stream()
                .filter(extent -> slots(holders(group, group.replicas(), extent, true).stream()
                                .filter(holder -> !isSuperseded(group, holder)))
                        < group.needed())
                .toList();
    }

    /** Returns the extents in use that these replicas cannot give. Nothing reads the shards of a former slot. */
    List<ExtentKey> unreadable(ModelGroup group, List<ModelReplica> replicas) {
        return cluster.volume.usedIn(group).stream()
                .filter(extent -> slots(holders(group, replicas, extent, false).stream()
                                .filter(holder -> group.code.isEmpty() || holder.slot == slotOf(group, holder.node)))
                        < group.needed())
                .toList();
    }

    private static boolean isSuperseded(ModelGroup group, Holder holder) {
        return group.code.isPresent()
                && group.isMember(holder.node)
                && holder.slot != slotOf(group, holder.node)
                && Members.ids(group.members())
                        .contains(group.redundancy().getSlots(holder.slot).getOwner());
    }

    private static int slotOf(ModelGroup group, ModelNode node) {
        return Share.of(group.id.uuid(), node.id(), group.redundancy()).slot();
    }

    /** Returns the fewest copies or different shards that the voters have of an extent in use. */
    int fewestShares(ModelGroup group) {
        return cluster.volume.usedIn(group).stream()
                .mapToInt(extent -> slots(holders(group, group.voters(), extent, false).stream()))
                .min()
                .orElse(group.width);
    }

    void checkDeletion(ModelGroup group, ModelNode node, Runnable deletion) {
        List<ExtentKey> before = lost(group);
        deletion.run();
        assertThat(lost(group))
                .as("the last good copy is deleted: %s on %s", group, node)
                .isEqualTo(before);
    }

    void checkClaims(ClusterSnapshot snapshot, List<MembershipStep> steps) {
        for (GroupSnapshot claims : snapshot.groups()) {
            ModelGroup group = cluster.group(claims.id());
            List<ModelReplica> voters = group.voters();
            boolean claimsFullStrength = claims.problem(group.width).isEmpty();
            LossTolerance bytes = LossTolerance.ofBytes(snapshot, group.id, Volume.getDefaultInstance());
            List<List<Holder>> extents = cluster.volume.usedIn(group).stream()
                    .map(extent -> holders(group, voters, extent, true))
                    .distinct()
                    .toList();
            boolean isWhole = extents.stream().allMatch(holders -> slots(holders.stream()) >= group.width);
            require(isWhole || !claimsFullStrength, "a false claim of full strength", group);
            for (List<Holder> holders : extents) {
                checkTolerance(group, bytes, holders, group.needed());
                require(
                        slots(holders.stream()) >= group.needed() || !claims.hasHealthyMajority(),
                        "a false claim of a healthy majority",
                        group);
            }
            checkTolerance(
                    group,
                    LossTolerance.ofNames(snapshot, group.id),
                    seats(voters.stream().map(replica -> replica.node).toList()),
                    group.members().size() / 2 + 1);

            boolean isAsItShouldBe = isWhole && isPlaced(group);
            require(
                    isAsItShouldBe
                            || steps.stream().anyMatch(step -> step.group().equals(group.id))
                            || new MembershipWaits(cluster.policy(), snapshot)
                                    .reason(claims)
                                    .isPresent(),
                    "a wait without a reason",
                    group);
        }
    }

    private static List<Holder> seats(List<ModelNode> nodes) {
        return IntStream.range(0, nodes.size())
                .mapToObj(i -> new Holder(nodes.get(i), i))
                .toList();
    }

    private static void checkTolerance(ModelGroup group, LossTolerance claim, List<Holder> holders, int needed) {
        if (!survives(holders, needed, Domain.DISK, claim.disks())
                || !survives(holders, needed, Domain.MACHINE, claim.machines())
                || !survives(holders, needed, Domain.ZONE, claim.zones())) {
            throw new AssertionError(
                    "a false claim of " + claim + ": " + group + " needs " + needed + " of " + holders);
        }
    }

    /** Tries every way to lose so many failure domains. To tolerate no loss is no claim. */
    private static boolean survives(List<Holder> holders, int needed, Domain domain, int losses) {
        if (losses == 0) {
            return true;
        }
        Set<String> domains = holders.stream().map(Holder::node).map(domain::of).collect(Collectors.toSet());
        return losses < domains.size()
                && Sets.combinations(domains, losses).stream()
                        .allMatch(lost ->
                                slots(holders.stream().filter(holder -> !lost.contains(domain.of(holder.node))))
                                        >= needed);
    }

    /** Whether the group has just its members, and all of them vote and stay. */
    private boolean isPlaced(ModelGroup group) {
        return group.members().size() == group.width && staying(group).size() == group.width;
    }

    private List<ModelReplica> staying(ModelGroup group) {
        return group.voters().stream()
                .filter(replica -> !cluster.draining.contains(replica.node.name))
                .toList();
    }

    /** To be called when the cluster has settled. */
    void checkHealed() {
        ClusterSnapshot snapshot = cluster.snapshot();
        for (ModelGroup group : cluster.groups) {

            require(
                    group.leader().isEmpty()
                            || unreadable(group, group.voters()).isEmpty()
                            || snapshot.group(group.id)
                                    .orElseThrow()
                                    .possibleLoss()
                                    .isPresent(),
                    "a loss is not reported",
                    group);
            if (canHeal(group)) {
                require(isPlaced(group) && fewestShares(group) >= group.width, "it could heal, and has not", group);
                assertThat(snapshot.group(group.id).orElseThrow().problem(group.width))
                        .as("the problem of the healed %s", group)
                        .isEmpty();
            }
        }
    }

    private boolean canHeal(ModelGroup group) {
        if (group.leader().isEmpty()) {
            return false;
        }
        ModelReplica leader = group.leader().orElseThrow();
        // The owner of a slot can join again with its shards. A former member's copies are only kept.
        List<ModelReplica> sources = group.replicas().stream()
                .filter(replica -> replica.votes() || (replica.node.isUp() && slotOf(group, replica.node) >= 0))
                .toList();
        if (!unreadable(group, sources).isEmpty()
                || sources.stream()
                        .anyMatch(replica ->
                                replica.node.disk.isFull() && (!replica.votes() || replica.reconciler.missing() > 0))) {
            return false;
        }
        // Nodes that share a disk count once, so that each has the room for itself.
        long takers = cluster.nodes.stream()
                .filter(node -> node.isUp() && !group.isMember(node) && !cluster.draining.contains(node.name))
                .filter(node -> roomBytes(node.disk) >= leader.storedBytes())
                .map(Domain.DISK::of)
                .distinct()
                .count();
        return staying(group).size() + takers >= group.width;
    }

    private static long roomBytes(ModelNode.Disk disk) {
        long owedBytes = disk.replicas()
                .filter(ModelReplica::votes)
                .mapToLong(replica ->
                        replica.group.code.isPresent() && replica.share().isNothing()
                                ? replica.storedBytes()
                                : replica.reconciler.missingBytes())
                .sum();
        return disk.freeBytes() - ModelNode.RESERVE_BYTES - owedBytes;
    }

    /** To be called when the cluster has settled, all nodes are up, and all have space. */
    void checkPlacement() {
        for (ModelGroup group : cluster.groups) {
            List<ModelNode> members =
                    cluster.nodes.stream().filter(group::isMember).toList();
            List<Integer> present = tolerance(group, members);
            for (ModelNode from : members) {
                for (ModelNode to : cluster.nodes.stream()
                        .filter(node -> !group.isMember(node))
                        .toList()) {
                    List<Integer> moved = tolerance(
                            group,
                            members.stream()
                                    .map(node -> node == from ? to : node)
                                    .toList());
                    if (!moved.equals(present)
                            && IntStream.range(0, moved.size()).allMatch(i -> moved.get(i) >= present.get(i))) {
                        throw new AssertionError("an unsafe placement stays: " + group + " may lose " + present
                                + " disks, machines and zones, and " + moved + " after a move from " + from + " to "
                                + to);
                    }
                }
            }
        }
    }

    private static List<Integer> tolerance(ModelGroup group, List<ModelNode> members) {
        List<Holder> holders = seats(members);
        return Stream.of(Domain.values())
                .map(domain -> (int) IntStream.rangeClosed(1, group.width)
                        .takeWhile(losses -> survives(holders, group.needed(), domain, losses))
                        .count())
                .toList();
    }

    private static void require(boolean condition, String violation, ModelGroup group) {
        if (!condition) {
            throw new AssertionError(violation + ": " + group);
        }
    }
}
