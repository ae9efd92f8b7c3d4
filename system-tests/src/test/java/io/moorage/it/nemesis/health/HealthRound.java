package io.moorage.it.nemesis.health;

import static org.awaitility.Awaitility.await;

import io.moorage.admin.control.ManagedVolume;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupShards;
import io.moorage.client.cluster.LossTolerance;
import io.moorage.it.Outboxes;
import io.moorage.it.nemesis.health.HealthFault.Injected;
import io.moorage.it.nemesis.health.HealthOracle.Told;
import io.moorage.it.nemesis.health.Layout.Domain;
import io.moorage.it.nemesis.health.StoredFile.Outcome;
import io.moorage.it.nemesis.health.StoredFile.Reading;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The life of one cluster. Each step begins and ends with a healthy one:
 *
 * <ol>
 *   <li>One or two faults are injected while the operator is stopped, so that it cannot heal what a false statement would hide.
 *   <li>The operator works while the faults last. It must heal the cluster if nothing is unreadable and enough disks are left.
 *   <li>The faults end. An administrator recovers groups without a majority, and deletes the files that fsck names. All must be well again.
 * </ol>
 *
 * After each of these, the {@link HealthOracle} compares statements with reads, and a claim that n more domains may be lost is tried.
 */
final class HealthRound {
    /** For what takes seconds on an idle machine. */
    private static final Duration LIMIT = Duration.ofSeconds(150);
    /** Longer than an election, and than the time after which a replica counts an extent as missing. */
    private static final Duration QUIET = Duration.ofSeconds(4);

    private static final CallOptions BRIEF = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(3));
    private static final CallOptions PATIENT = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(20));

    /** A broken promise. It ends the round. */
    static final class Finding extends Exception {
        private static final long serialVersionUID = 1;

        Finding(String message) {
            super(message);
        }
    }

    /** What is counted over all rounds. */
    enum Count {
        CLUSTERS,
        FAULTS,
        FAULTS_BEYOND_TOLERANCE,
        COMPARISONS,
        CLAIMS_TRIED,
        LOST_FILES_DELETED,
        TOTAL_LOSSES,
        FINDINGS
    }

    private final SmallCluster cluster;
    private final Inventory inventory;
    private final Random random;
    private final Consumer<Count> counter;
    private final Consumer<String> log;

    HealthRound(
            SmallCluster cluster, Inventory inventory, Random random, Consumer<Count> counter, Consumer<String> log) {
        this.cluster = cluster;
        this.inventory = inventory;
        this.random = random;
        this.counter = counter;
        this.log = log;
    }

    void begin() throws Exception {
        cluster.createGroups(random);
        cluster.startOperator();
        require("the groups do not start", this::groupProblems);
        settle();
        inventory.fill(random);
        heal(Set.copyOf(inventory.files()));
    }

    /** Returns whether the cluster is fit for another step. */
    boolean step(List<HealthFault> possible) throws Exception {
        List<ManagedVolume> before = inventory.statuses();
        List<Injected> faults = inject(possible);
        if (before.stream().anyMatch(status -> !isWithin(status, faults))) {
            faults.forEach(fault -> counter.accept(Count.FAULTS_BEYOND_TOLERANCE));
        }
        List<StoredFile> unreadable = compare();
        tryClaim(random.nextLong());

        long claimSeed = random.nextLong();
        if (cluster.running().size() < cluster.layout().nodes().size()
                || cluster.hasBallast()
                || !cluster.draining().isEmpty()) {
            boolean canHeal = unreadable.isEmpty() && hasMeansToHeal();
            cluster.startOperator();
            if (canHeal) {
                require("it does not heal on the disks that are left", this::groupProblems);
            }
            settle();
            cluster.stopOperator();
            compare();
            tryClaim(claimSeed);
        }

        for (Injected fault : faults) {
            fault.repair().run();
        }
        log.accept("the faults have ended");
        List<Injected> permanent = faults.stream().filter(Injected::isPermanent).toList();
        Set<StoredFile> safe = new HashSet<>(inventory.files());
        for (ManagedVolume status : before) {
            if (!isWithin(status, permanent)) {
                unreadable.stream().filter(file -> file.isIn(status)).forEach(safe::remove);
            }
        }
        return heal(safe);
    }

    private List<Injected> inject(List<HealthFault> possible) throws Exception {
        Set<HealthFault> chosen = EnumSet.noneOf(HealthFault.class);
        for (int i = random.nextInt(3) == 0 ? 2 : 1; i > 0; i--) {
            chosen.add(possible.get(random.nextInt(possible.size())));
        }
        List<Injected> faults = new ArrayList<>();
        for (HealthFault fault : chosen) {
            Injected injected = fault.inject(cluster, new Random(random.nextLong()));
            log.accept(injected.text());
            counter.accept(Count.FAULTS);
            faults.add(injected);
        }
        return faults;
    }

    private boolean isWithin(ManagedVolume status, List<Injected> faults) {
        return cluster.layout()
                .isWithin(
                        status.coding().bytes(),
                        faults.stream().flatMap(fault -> fault.nodes().stream()).toList());
    }

    private boolean hasMeansToHeal() {
        List<Integer> usable = cluster.running().stream()
                .filter(node -> !cluster.draining().contains(node))
                .toList();
        int disks = cluster.layout().domainsOf(Domain.DISK, usable).size();
        ClusterSnapshot snapshot = cluster.snapshot();
        return !cluster.hasBallast()
                && cluster.groups().stream()
                        .allMatch(group -> snapshot.hasLeader(group) && disks >= SmallCluster.width(group));
    }

    /** Asks first and reads then, because a read shows damage to the nodes. Returns the files that cannot be read. */
    private List<StoredFile> compare() throws Exception {
        counter.accept(Count.COMPARISONS);
        settle();
        List<StoredFile> unreadable = new ArrayList<>();
        require("false alarm", () -> {
            List<Told> told = inventory.ask();
            List<Reading> readings = inventory.read(inventory.files(), BRIEF);
            if (!judge(told, readings, HealthOracle::lies).isEmpty()) {
                // A busy machine can make a read miss its deadline.
                readings = inventory.read(failed(readings), PATIENT);
            }
            List<String> lies = judge(told, readings, HealthOracle::lies);
            if (!lies.isEmpty()) {
                throw new Finding(String.join("\n  ", lies) + "\n  "
                        + errors(readings).stream().findFirst().orElse(""));
            }
            unreadable.clear();
            unreadable.addAll(failed(readings));
            log.accept(unreadable.size() + " of " + inventory.files().size() + " files are unreadable; fsck names "
                    + unreadable.stream().filter(file -> isNamed(told, file)).count() + "; volumes are "
                    + told.stream().map(Told::phase).distinct().toList());
            return judge(told, readings, HealthOracle::falseAlarms);
        });
        return unreadable;
    }

    private static List<String> judge(
            List<Told> told, List<Reading> readings, BiFunction<Told, List<Reading>, List<String>> rule) {
        return told.stream()
                .flatMap(each -> rule.apply(each, readings).stream())
                .toList();
    }

    private static boolean isNamed(List<Told> told, StoredFile file) {
        return told.stream()
                .anyMatch(each ->
                        each.volume().equals(file.volume()) && each.fsck().names(file));
    }

    /** @throws Finding if a read has returned wrong bytes, which no second attempt excuses */
    private static List<StoredFile> failed(List<Reading> readings) throws Finding {
        for (Reading reading : readings) {
            if (reading.outcome() == Outcome.WRONG) {
                throw new Finding("a read of " + reading.file() + " returns wrong bytes");
            }
        }
        return readings.stream()
                .filter(reading -> reading.outcome() == Outcome.FAILED)
                .map(Reading::file)
                .toList();
    }

    private static List<String> errors(List<Reading> readings) throws Finding {
        List<StoredFile> failed = failed(readings);
        return readings.stream()
                .filter(reading -> failed.contains(reading.file()))
                .map(reading -> reading.file() + ": " + reading.error())
                .toList();
    }

    /**
     * Stops as many domains as some volume claims to survive. Then any replica must have the bytes of each volume that claims this of its
     * bytes, and a majority must serve the small files of each that claims it of its names.
     */
    private void tryClaim(long seed) throws Exception {
        Random choice = new Random(seed);
        List<ManagedVolume> statuses = inventory.statuses();
        List<Map.Entry<Domain, Integer>> claims = statuses.stream()
                .flatMap(status ->
                        Stream.of(status.coding().bytes(), status.coding().names()))
                .flatMap(tolerance -> Stream.of(Domain.values()).map(domain -> Map.entry(domain, domain.in(tolerance))))
                .filter(claim -> claim.getValue() > 0)
                .distinct()
                .toList();
        if (claims.isEmpty()) {
            return;
        }
        Map.Entry<Domain, Integer> claim = claims.get(choice.nextInt(claims.size()));
        List<Integer> running = cluster.running();
        List<Integer> nodes = cluster.layout().choose(claim.getKey(), claim.getValue(), running, choice).stream()
                .filter(running::contains)
                .toList();
        Function<Function<ManagedVolume.Coding, LossTolerance>, List<StoredFile>> covered = part -> statuses.stream()
                .filter(status -> claim.getKey().in(part.apply(status.coding())) >= claim.getValue())
                .flatMap(status -> inventory.files().stream().filter(file -> file.isIn(status)))
                .toList();
        List<StoredFile> bytes = covered.apply(ManagedVolume.Coding::bytes);
        List<StoredFile> names = covered.apply(ManagedVolume.Coding::names).stream()
                .filter(file -> file.kind() == StoredFile.Kind.SMALL)
                .toList();
        String text = "may lose " + claim + ", tried with nodes " + nodes;
        log.accept(text + " for " + bytes.size() + " files and " + names.size() + " names");
        counter.accept(Count.CLAIMS_TRIED);
        cluster.stop(nodes);
        require(
                "its bytes " + text,
                () -> errors(inventory.read(bytes, BRIEF.withConsistency(Consistency.CONSISTENCY_EVENTUAL))));
        require(
                "its names " + text,
                () -> errors(inventory.read(names, BRIEF.withConsistency(Consistency.CONSISTENCY_STRONG))));
        cluster.start(nodes);
        settle();
    }

    /**
     * Lets the operator and an administrator work until all is well. Returns false if a group has lost all its replicas, or few files are left.
     *
     * @param safe files that must not be lost
     */
    private boolean heal(Set<StoredFile> safe) throws Exception {
        settle();
        List<GroupId> gone = goneGroups();
        if (gone.contains(cluster.groups().get(0))) {
            compare();
            counter.accept(Count.TOTAL_LOSSES);
            return false;
        }
        cluster.startOperator();
        require("groups have no leader", () -> {
            cluster.recoverGroups();
            ClusterSnapshot snapshot = cluster.snapshot();
            return cluster.groups().stream()
                    .filter(group -> !gone.contains(group) && !snapshot.hasLeader(group))
                    .map(GroupId::toString)
                    .toList();
        });
        if (!safe.containsAll(inventory.files())) {
            deleteLostFiles(safe);
        }
        require("health does not return", () -> {
            Outboxes.deliver(cluster.client(), cluster.snapshot());
            List<String> problems = gone.isEmpty() ? groupProblems() : List.of();
            return problems.isEmpty()
                    ? inventory.ask().stream()
                            .flatMap(told -> HealthOracle.complaints(told).stream())
                            .filter(text ->
                                    gone.stream().noneMatch(group -> text.equals(SmallCluster.leaderAlert(group))))
                            .toList()
                    : problems;
        });
        settle();
        cluster.stopOperator();
        compare();
        require("files stay unreadable", () -> errors(inventory.read(inventory.files(), BRIEF)));
        if (random.nextInt(3) == 0) {
            tryClaim(random.nextLong());
        }
        return gone.isEmpty()
                && inventory.files().stream()
                                .filter(file -> file.kind() != StoredFile.Kind.SMALL)
                                .count()
                        > 12;
    }

    private List<GroupId> goneGroups() {
        ClusterSnapshot snapshot = await().atMost(LIMIT).until(cluster::snapshot, ClusterSnapshot::isComplete);
        return cluster.groups().stream()
                .filter(id -> snapshot.group(id)
                        .filter(group -> !group.members().isEmpty())
                        .isEmpty())
                .toList();
    }

    private void deleteLostFiles(Set<StoredFile> safe) throws Exception {
        List<StoredFile> lost = new ArrayList<>();
        require("fsck and the reads do not agree on what is lost", () -> {
            settle();
            List<Told> told = inventory.ask();
            List<Reading> readings = inventory.read(inventory.files(), BRIEF);
            lost.clear();
            lost.addAll(failed(readings));
            List<String> problems = new ArrayList<>(judge(told, readings, HealthOracle::falseAlarms));
            problems.addAll(judge(told, readings, HealthOracle::lies));
            lost.stream().filter(safe::contains).forEach(file -> problems.add(file + " should have survived"));
            lost.stream().filter(file -> !isNamed(told, file)).forEach(file -> problems.add(file + " is not named"));
            // The operator's condition for lost data has the same source as this reason.
            inventory.statuses().stream()
                    .filter(status -> lost.stream().anyMatch(file -> file.isIn(status))
                            && !status.reason().contains("unreadable"))
                    .forEach(status -> problems.add("a volume has lost files, and says only: " + status.reason()));
            return problems;
        });
        log.accept("delete " + lost.size() + " lost files");
        lost.forEach(file -> counter.accept(Count.LOST_FILES_DELETED));
        inventory.delete(lost);
    }

    private List<String> groupProblems() {
        ClusterSnapshot snapshot = cluster.snapshot();
        List<String> problems = new ArrayList<>();
        for (GroupId id : cluster.groups()) {
            snapshot.group(id)
                    .map(group -> group.problem(SmallCluster.width(id))
                            .or(() -> Optional.of("it changes its members")
                                    .filter(text -> group.isChangingMembers()
                                            || !group.shards()
                                                    .map(GroupShards::areAllComplete)
                                                    .orElse(true))))
                    .orElse(Optional.of("no node has it"))
                    .ifPresent(problem -> problems.add("group " + id + ": " + problem));
        }
        cluster.draining().stream()
                .filter(node -> !snapshot.nodes().get(node).replicas().isEmpty())
                .forEach(node -> problems.add("node " + node + " is not drained"));
        return problems;
    }

    /** Waits until no replica has changed its state for a while, at most for a minute. */
    private void settle() throws InterruptedException {
        long start = System.nanoTime();
        long changed = start;
        String last = cluster.describe();
        while (System.nanoTime() - changed < QUIET.toNanos()
                && System.nanoTime() - start < TimeUnit.MINUTES.toNanos(1)) {
            TimeUnit.SECONDS.sleep(1);
            String now = cluster.describe();
            changed = now.equals(last) ? changed : System.nanoTime();
            last = now;
        }
    }

    /** Repeats a check until it returns no problem. */
    private static void require(String what, Callable<List<String>> check) throws Exception {
        long start = System.nanoTime();
        while (true) {
            boolean isLast = System.nanoTime() - start > LIMIT.toNanos();
            List<String> problems;
            try {
                problems = check.call();
            } catch (MoorageException e) {
                problems = List.of(e.toString());
            }
            if (problems.isEmpty()) {
                return;
            }
            if (isLast) {
                throw new Finding(what + ":\n  " + String.join("\n  ", problems));
            }
            TimeUnit.SECONDS.sleep(1);
        }
    }
}
