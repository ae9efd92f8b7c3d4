package io.moorage.it.sweep;

import static io.moorage.it.sweep.ThreeMembers.NODES;

import io.moorage.client.MoorageException;
import io.moorage.it.sweep.ThreeMembers.Harm;
import io.moorage.testkit.DiskDamage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;

/**
 * Lets one of {@link ThreeMembers} lag, fills disks during starts, damages replicas, and follows the advice. One disk always keeps each
 * acknowledged write, so all must survive. Full disks and the empty files that they leave must not even need a recovery.
 */
@NullMarked
final class RecoveryRound {
    private static final List<Harm> OF_FULL_DISKS =
            List.of(Harm.NONE, Harm.EMPTY_TERM, Harm.EMPTY_TERM, Harm.EMPTY_MEMBERS, Harm.EMPTY_TERM_AND_MEMBERS);

    /** The writes to the log's directory are few and matter most, so they get turns of their own. */
    private static final List<String> COUNTED = List.of("", "raft", "raft");

    final List<String> faults = new ArrayList<>();

    private final List<String> story = new ArrayList<>();
    private final ThreeMembers members;
    private final Random random;

    /** The first node lags, and the last one keeps all writes. */
    private final List<Integer> order = new ArrayList<>(NODES);

    /** How many writes a start and the first files take, for each of {@link #COUNTED}. */
    private final List<Integer> writesOfStart;

    RecoveryRound(ThreeMembers members, long seed, List<Integer> writesOfStart) {
        this.members = members;
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.writesOfStart = writesOfStart;
        Collections.shuffle(order, random);
    }

    /** Measures {@link #writesOfStart}, rounded up, so that a seed usually chooses the same write again. */
    static List<Integer> countWrites(ThreeMembers members) throws Exception {
        members.writeEverywhere();
        members.stopAll();
        NODES.forEach(node ->
                FillingDisks.limit(node, members.cluster.directory(node), COUNTED.get(node), Integer.MAX_VALUE));
        members.startAll();
        members.writeEverywhere();
        return NODES.stream()
                .map(node -> (Integer.MAX_VALUE - FillingDisks.free(node) + 7) / 8 * 8)
                .toList();
    }

    /** Throws the first {@link Finding}. */
    void run() throws Exception {
        members.writeEverywhere();
        if (random.nextInt(5) > 0) {
            story.add("node-" + order.get(0) + " lags");
            members.cluster.stop(order.get(0));
        }
        members.writeEverywhere();
        members.stopAll();
        int flushed = members.countAcknowledged();
        int starts = random.nextInt(3);
        for (int start = 0; start < starts; start++) {
            boolean keepsRunning = start == starts - 1 && random.nextInt(3) == 0;
            startOnFillingDisks(keepsRunning);
            if (keepsRunning) {
                story.add("the disks get space while the nodes run");
                finish(false);
                return;
            }
        }
        boolean isSevere = random.nextInt(3) > 0;
        for (int node : order) {
            List<Harm> harms = isSevere ? severeHarms(node, flushed == members.countAcknowledged()) : OF_FULL_DISKS;
            Harm harm = harms.get(random.nextInt(harms.size()));
            if (harm != Harm.NONE) {
                faults.add(harm.name());
                story.add(harm + " on node-" + node);
                members.inflict(node, harm);
            }
        }
        if (random.nextInt(4) == 0) {
            story.add("two starts");
            members.startAll();
            members.stopAll();
        }
        finish(isSevere);
    }

    private List<Harm> severeHarms(int node, boolean isAllFlushed) throws IOException {
        List<Harm> harms = new ArrayList<>(List.of(Harm.EMPTY_TERM, Harm.NO_TERM));
        boolean isExpendable = isAllFlushed && node != order.get(2);
        if (isAllFlushed) {
            harms.add(Harm.FLIPPED_LOG);
        }
        if (isExpendable
                || !DiskDamage.find(members.log(node), name -> name.matches("log_(inprogress_0|0-.*)"))
                        .isEmpty()) {
            harms.add(Harm.NO_TABLES);
        }
        if (isExpendable) {
            harms.addAll(List.of(Harm.NO_DATA, Harm.NO_TERM_AND_EXTENTS));
        }
        if (node == order.get(0)) {
            harms.addAll(Collections.nCopies(harms.size(), Harm.NONE));
        }
        return harms;
    }

    /** A node that stops on a full disk flushes nothing, as if it were killed. */
    private void startOnFillingDisks(boolean keepsRunning) throws IOException {
        try {
            for (int node : order.subList(random.nextInt(2), order.size())) {
                startOnFillingDisk(node);
            }
            try {
                members.write(Duration.ofSeconds(3));
            } catch (MoorageException | IOException e) {
                story.add("a write fails");
            }
            if (!keepsRunning) {
                members.stopAll();
            }
        } finally {
            NODES.forEach(FillingDisks::free);
        }
        for (int node : NODES) {
            Path term = members.log(node).resolve("raft-meta");
            Finding.unless(Files.exists(term), "full disk", "node-" + node + " has given up its log");
            Finding.unless(Files.size(term) > 0, "empty term file", term.toString());
        }
    }

    private void startOnFillingDisk(int node) {
        int kind = random.nextInt(COUNTED.size());
        int writes = (int) (random.nextDouble() * writesOfStart.get(kind));
        faults.add("FULL_DISK");
        story.add("node-" + node + "/" + COUNTED.get(kind) + " fills after " + writes + " writes");
        FillingDisks.limit(node, members.cluster.directory(node), COUNTED.get(kind), writes);
        try {
            members.cluster.start(node);
        } catch (Exception e) {
            Finding.unless(FillingDisks.free(node) < 0, "start", e.toString());
            story.add("it does not start");
        }
    }

    private void finish(boolean mayNeedRecovery) throws Exception {
        members.startAll();
        members.followAdvice();
        Finding.unless(mayNeedRecovery || !members.wasRecovered(), "advice", "intact logs needed a recovery");
    }

    @Override
    public String toString() {
        return story + (members.wasRecovered() ? ", recovered as advised" : "");
    }
}
