package io.moorage.node.replica;

import io.moorage.admin.membership.MembershipPlanner;
import io.moorage.admin.membership.MembershipPolicy;
import io.moorage.admin.membership.MembershipStep;
import io.moorage.admin.membership.RebalancePlanner;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.node.disk.DurableFiles;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * A storage cluster on one thread, with its own clock. The planners, the stores, the reconcilers and the claims about health are the real
 * ones. Raft, disks, the network, the mover and the operator's loop are models. {@link HealingOracle} checks each round.
 */
@NullMarked
final class ModelCluster implements AutoCloseable {
    static final Duration REPLACE_AFTER = Duration.ofMinutes(10);
    private static final long ROUND_MS = 20_000;
    private static final int MAX_MOVES = 2;
    private static final int MAX_SETTLING_ROUNDS = 400;

    /** Longer than the back-off of downloads. */
    private static final int QUIET_ROUNDS = 5;

    final Random random;
    final List<ModelNode> nodes = new ArrayList<>();
    final List<ModelGroup> groups = new ArrayList<>();
    final Set<String> draining = new TreeSet<>();
    final HealingOracle oracle = new HealingOracle(this);
    final List<String> trace = new ArrayList<>();
    long nowMs = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();
    final ModelVolume volume = new ModelVolume(this);

    /** The group to which the mover brings all extents; empty while it rests. */
    Optional<ModelGroup> moveTarget = Optional.empty();

    private final Path directory;
    private int rounds;

    ModelCluster(long seed) throws IOException {
        directory = Files.createTempDirectory("moorage-healing");
        // Neighbouring seeds of Random begin alike.
        random = new Random(new SplittableRandom(seed).nextLong());
    }

    /** Returns a directory for the notes of a reconciler. */
    Path newDirectory() {
        try {
            return Files.createTempDirectory(directory, "replica");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        DurableFiles.deleteTree(directory);
    }

    long nanoTime() {
        return TimeUnit.MILLISECONDS.toNanos(nowMs);
    }

    <T> T pick(List<T> choice) {
        return choice.get(random.nextInt(choice.size()));
    }

    void note(String event) {
        trace.add(rounds + ": " + event);
    }

    ModelNode addNode(String zone, String machine, ModelNode.Disk disk) {
        ModelNode node = new ModelNode(this, "n" + nodes.size(), zone, machine, disk);
        nodes.add(node);
        return node;
    }

    /** @param code empty for a group of copies */
    ModelGroup addGroup(Optional<ErasureCode> code, List<ModelNode> members) {
        UUID uuid = new UUID(0, groups.size());
        ModelGroup group =
                new ModelGroup(this, code.map(each -> each.groupId(uuid)).orElse(new GroupId(uuid)), members);
        groups.add(group);
        note(group + " is created on " + Members.ids(group.members()));
        return group;
    }

    ModelNode node(String name) {
        return nodes.get(Integer.parseInt(name.substring(1)));
    }

    ModelGroup group(GroupId id) {
        return groups.get((int) id.uuid().getLeastSignificantBits());
    }

    MembershipPolicy policy() {
        return new MembershipPolicy(id -> group(id).width, REPLACE_AFTER, Set.of(), draining);
    }

    ClusterSnapshot snapshot() {
        groups.forEach(ModelGroup::elect);
        Map<String, Duration> silentFor = new HashMap<>();
        groups.stream()
                .flatMap(group -> group.members().stream())
                .filter(member -> !node(member.getServiceAddress()).isUp())
                .forEach(member -> silentFor.put(
                        member.getNodeId(), node(member.getServiceAddress()).silence()));
        return new ClusterSnapshot(nodes.stream().map(ModelNode::report).toList(), silentFor);
    }

    /**
     * Lets the nodes, the mover and the operator work once. Returns whether anything has changed.
     *
     * @param maxDownloads of each node
     */
    boolean round(int maxDownloads) {
        rounds++;
        nowMs += ROUND_MS;
        groups.forEach(ModelGroup::elect);
        boolean hasDownloaded = false;
        for (ModelNode node : nodes) {
            if (node.isUp()) {
                long freeBytes = node.disk.freeBytes();
                node.work(1 + random.nextInt(maxDownloads), rounds % 50 == 0);
                hasDownloaded |= node.disk.freeBytes() != freeBytes;
            }
        }
        volume.finishMoves();
        volume.deliverReleases();
        resolveDoubts();

        ClusterSnapshot snapshot = snapshot();
        List<MembershipStep> steps = plan(snapshot);
        oracle.checkClaims(snapshot, steps);
        moveTarget
                .filter(target ->
                        snapshot.group(target.id).filter(this::takesMoves).isPresent())
                .ifPresent(volume::startMove);
        steps.removeIf(MembershipStep.Blocked.class::isInstance);
        for (MembershipStep step : steps) {
            note(group(step.group()) + ": " + step.what() + ", because " + step.reason());
            group(step.group()).execute(step);
        }
        return hasDownloaded || !steps.isEmpty();
    }

    private boolean takesMoves(GroupSnapshot group) {
        return group.code()
                .map(group::canStoreShards)
                .orElseGet(() -> group.problem(group(group.id()).width).isEmpty() && !group.hasFullMember());
    }

    /** Follows {@code DoubtfulExtents}. */
    private void resolveDoubts() {
        for (ModelGroup group : groups) {
            for (ModelReplica replica : group.voters()) {
                replica.reconciler
                        .doubtful()
                        .forEach(key -> replica.reconciler.resolveDoubt(
                                key, volume.usedIn(group).contains(key)));
            }
        }
    }

    /** Asks the planners in the order of the operator's {@code GroupManager}. */
    List<MembershipStep> plan(ClusterSnapshot snapshot) {
        MembershipPlanner planner = new MembershipPlanner(policy(), snapshot);
        List<MembershipStep> steps = new ArrayList<>(planner.plan());
        if (steps.isEmpty() && snapshot.isComplete()) {
            RebalancePlanner balance = new RebalancePlanner(policy(), snapshot);
            steps.addAll(balance.moveReplicas(MAX_MOVES));
            if (steps.isEmpty()) {
                steps.addAll(balance.moveLeaders());
            }
        }
        Set<GroupId> busy = steps.stream().map(MembershipStep::group).collect(Collectors.toSet());
        planner.storeCopies().stream()
                .filter(step -> !busy.contains(step.group()))
                .forEach(steps::add);
        return steps;
    }

    void scrub() {
        groups.forEach(group -> group.voters().forEach(ModelReplica::scrub));
    }

    /** Runs without faults until nothing changes any more, also after every silent node is due for replacement. */
    void settle() {
        nodes.forEach(node -> node.stalledUntilMs = 0);
        int last = rounds + MAX_SETTLING_ROUNDS;
        for (int quiet = 0; quiet < QUIET_ROUNDS; ) {
            if (quiet == 1) {
                nowMs += REPLACE_AFTER.toMillis();
                scrub();
            }
            quiet = round(100) ? 0 : quiet + 1;
            if (rounds > last) {
                throw new AssertionError("the cluster does not settle");
            }
        }
    }

    /** Describes the state, and the events that led to it. */
    String describe() {
        StringBuilder text = new StringBuilder(String.join("\n", trace));
        text.append("\nnodes: ").append(nodes).append("\ndraining: ").append(draining);
        for (ModelGroup group : groups) {
            text.append("\n").append(group).append(": ").append(Members.ids(group.members()));
            group.leader()
                    .ifPresent(leader -> text.append(" led by ")
                            .append(leader.node.id())
                            .append(", slots ")
                            .append(group.redundancy().getSlotsList().stream()
                                    .map(slot -> slot.getOwner() + ">" + slot.getSuccessor())
                                    .toList()));
            group.replicas().forEach(replica -> text.append("\n  ").append(replica));
        }
        return text.toString();
    }
}
