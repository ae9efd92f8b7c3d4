package io.moorage.node.replica;

import io.moorage.node.replica.ModelReplica.State;
import io.moorage.protocol.stripe.ErasureCode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * One run of a {@link ModelCluster}. The seed chooses its machines, its groups, how frequent each {@link Event} is, and their order. Faults
 * may destroy data, but leave each group a majority that can return, because nothing here recovers a group.
 */
@NullMarked
final class HealingSimulation {
    private static final int ROUNDS = 120;
    private static final int MAX_FILES = 12;
    private static final int MAX_GROUPS = 4;
    private static final List<ErasureCode> CODES = List.of(
            new ErasureCode(2, 1),
            new ErasureCode(2, 2),
            new ErasureCode(3, 2),
            new ErasureCode(4, 1),
            new ErasureCode(4, 2));

    private enum Event {
        UPLOAD,
        ABANDON_UPLOAD,
        DELETE,
        CHANGE_CODE,
        AUDIT,
        SCRUB,
        KILL_NODE,
        KILL_MACHINE,
        START,
        RESTART,
        WIPE,
        DAMAGE_LOG,
        DAMAGE_FILE,
        STALL,
        FILL,
        EMPTY,
        DRAIN,
        END_DRAINS,
        WAIT_MINUTES,
        WAIT_A_DAY
    }

    private final ModelCluster cluster;
    private final Random random;

    private HealingSimulation(ModelCluster cluster) {
        this.cluster = cluster;
        this.random = cluster.random;
    }

    /** Returns the events and the final state. */
    static String run(long seed) throws IOException {
        try (ModelCluster cluster = new ModelCluster(seed)) {
            return new HealingSimulation(cluster).simulate(seed);
        }
    }

    private String simulate(long seed) {
        try {
            build();
            disturb();
            healAsItIs();
            healWithHelp();
            return cluster.describe();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage() + "\n" + cluster.describe(), e);
        }
    }

    private void build() {
        int nodes = 4 + random.nextInt(6);
        int zones = 1 + random.nextInt(4);
        for (int machine = 0; cluster.nodes.size() < nodes; machine++) {
            String zone = "z" + machine % zones;
            ModelNode first = cluster.addNode(zone, "m" + machine, newDisk());
            if (random.nextInt(4) == 0) {
                cluster.addNode(zone, first.machine, random.nextInt(3) == 0 ? first.disk : newDisk());
            }
        }
        addGroup(Optional.empty(), 3);
        if (random.nextBoolean()) {
            addGroup(Optional.empty(), nodes >= 5 && random.nextBoolean() ? 5 : 3);
        }
        IntStream.range(0, MAX_FILES / 2).forEach(file -> upload(false));
        if (random.nextInt(4) > 0) {
            changeCode();
        }
        IntStream.range(0, MAX_FILES).forEach(round -> cluster.round(3));
    }

    private ModelNode.Disk newDisk() {
        return new ModelNode.Disk("d" + cluster.nodes.size(), (50L + random.nextInt(150)) << 20);
    }

    /** The members are any nodes, so that the planners have unsafe placements to repair. */
    private ModelGroup addGroup(Optional<ErasureCode> code, int width) {
        List<ModelNode> nodes = new ArrayList<>(cluster.nodes);
        Collections.shuffle(nodes, random);
        return cluster.addGroup(code, nodes.subList(0, width));
    }

    private void disturb() {
        List<Event> events = new ArrayList<>(List.of(Event.START, Event.START, Event.WAIT_MINUTES));
        for (Event event : Event.values()) {
            events.addAll(Collections.nCopies(random.nextInt(4), event));
        }
        int eventsInTenRounds = 3 + random.nextInt(12);
        for (int round = 0; round < ROUNDS; round++) {
            for (int chance = 0; chance < 2; chance++) {
                if (random.nextInt(20) < eventsInTenRounds) {
                    Event event = cluster.pick(events);
                    ModelNode node = cluster.pick(cluster.nodes);
                    cluster.note(event + " " + node.id());
                    happen(event, node);
                    cluster.groups.forEach(ModelGroup::elect);
                }
            }
            cluster.round(3);
        }
    }

    private void happen(Event event, ModelNode node) {
        switch (event) {
            case UPLOAD -> upload(false);
            case ABANDON_UPLOAD -> upload(true);
            case DELETE -> any(cluster.volume.used()).ifPresent(cluster.volume::delete);
            case CHANGE_CODE -> changeCode();
            case AUDIT -> cluster.volume.audit();
            case SCRUB -> cluster.scrub();
            case KILL_NODE -> node.kill();
            case KILL_MACHINE ->
                cluster.nodes.stream()
                        .filter(other -> other.machine.equals(node.machine))
                        .forEach(ModelNode::kill);
            case START ->
                any(cluster.nodes.stream().filter(other -> !other.isUp()).toList())
                        .ifPresent(ModelNode::start);
            case RESTART -> {
                node.kill();
                node.start();
            }
            case WIPE -> {
                if (node.replicas.values().stream().allMatch(HealingSimulation::leavesMajority)) {
                    node.wipe();
                }
            }
            case DAMAGE_LOG ->
                anyReplica(node)
                        .filter(replica -> replica.state == State.MEMBER && leavesMajority(replica))
                        .ifPresent(replica -> replica.state = State.DAMAGED);
            case DAMAGE_FILE ->
                anyReplica(node).ifPresent(replica -> any(replica.shares.keys()).ifPresent(replica.shares::damage));
            case STALL ->
                node.stalledUntilMs =
                        cluster.nowMs + Duration.ofMinutes(random.nextInt(60)).toMillis();
            case FILL ->
                node.disk.foreignBytes += Math.max(0, node.disk.freeBytes() - ((5L + random.nextInt(40)) << 20));
            case EMPTY -> node.disk.foreignBytes = 0;
            case DRAIN -> cluster.draining.add(node.name);
            case END_DRAINS -> cluster.draining.clear();
            case WAIT_MINUTES -> cluster.nowMs += ModelCluster.REPLACE_AFTER.toMillis();
            case WAIT_A_DAY -> cluster.nowMs += Duration.ofHours(25).toMillis();
        }
    }

    private <T> Optional<T> any(List<T> choice) {
        return choice.isEmpty() ? Optional.empty() : Optional.of(cluster.pick(choice));
    }

    private Optional<ModelReplica> anyReplica(ModelNode node) {
        return any(List.copyOf(node.replicas.values()));
    }

    private static boolean leavesMajority(ModelReplica lost) {
        return lost.group.replicas().stream()
                        .filter(replica -> replica != lost && replica.state == State.MEMBER)
                        .count()
                > lost.group.members().size() / 2;
    }

    private void upload(boolean givesUp) {
        if (cluster.volume.used().size() < MAX_FILES) {
            cluster.volume.upload(
                    cluster.pick(cluster.groups.stream()
                            .filter(group -> group.code.isEmpty())
                            .toList()),
                    givesUp);
        }
    }

    /** Moves the extents to a new striped group, or back to a former code or to copies. Groups are created while all nodes answer. */
    private void changeCode() {
        if (cluster.groups.size() < MAX_GROUPS && cluster.nodes.stream().allMatch(ModelNode::isUp)) {
            ErasureCode code = cluster.pick(CODES.stream()
                    .filter(each -> each.width() <= cluster.nodes.size())
                    .toList());
            cluster.moveTarget = Optional.of(addGroup(Optional.of(code), code.width()));
        } else {
            cluster.moveTarget = Optional.of(cluster.pick(cluster.groups));
        }
    }

    /** Some nodes stay down, and disks stay full. */
    private void healAsItIs() {
        cluster.note("the faults end");
        cluster.moveTarget = Optional.empty();
        cluster.nodes.stream().filter(node -> random.nextInt(3) > 0).forEach(ModelNode::start);
        cluster.settle();
        cluster.oracle.checkHealed();
    }

    /** Does what the reasons in the status ask for. Afterwards every group must be at full strength, and well placed. */
    private void healWithHelp() {
        cluster.note("all nodes start, and get large disks");
        cluster.draining.clear();
        for (ModelNode node : cluster.nodes) {
            node.start();
            node.disk.capacityBytes = 1L << 40;
        }
        cluster.settle();
        cluster.oracle.checkHealed();

        cluster.note("unreadable files are deleted");
        cluster.volume.used().stream()
                .filter(file -> cluster.oracle
                        .unreadable(file.group(), file.group().voters())
                        .contains(file.key()))
                .toList()
                .forEach(cluster.volume::delete);
        cluster.settle();
        cluster.oracle.checkHealed();
        cluster.oracle.checkPlacement();
    }
}
