package io.moorage.it.nemesis.health;

import static org.awaitility.Awaitility.await;

import io.moorage.admin.membership.GroupRecovery;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Storage nodes in this JVM, on disks that are each a small tmpfs; that needs the right to mount. It has a home group, a data group and a
 * striped group, on seeded nodes, so that some placements begin crowded. A {@link Healer} plays the operator on request. Not thread-safe,
 * except for {@link #snapshot} and the client.
 */
final class SmallCluster implements AutoCloseable {
    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration SCRUB_LIMIT = Duration.ofMinutes(2);
    private static final String PREFIX = "node-";
    private static final int COPIES = 3;
    private static final Pattern ALERTING =
            Pattern.compile("(?m)^(moorage_extents_missing|moorage_disk_full) (?!0\\.0$).*$");

    private final Path work;
    private final Layout layout;
    private final Consumer<String> log;
    private final InProcessCluster nodes;
    private final List<GroupId> groups = new ArrayList<>();
    private final Set<Integer> stopped = new TreeSet<>();
    private final Set<Integer> draining = new TreeSet<>();
    private @Nullable Healer healer;

    SmallCluster(Path work, Layout layout, Consumer<String> log) throws Exception {
        this.work = work;
        this.layout = layout;
        this.log = log;
        for (String disk : layout.domainsOf(Layout.Domain.DISK, layout.nodes())) {
            Path directory = Files.createDirectories(work.resolve(disk));
            run("mount", "-t", "tmpfs", "-o", "size=256m", "moorage-test", directory.toString());
        }
        this.nodes = InProcessCluster.withoutGroups(work, PREFIX, layout.nodes().size(), this::settings);
    }

    private Map<String, String> settings(int node) {
        return Map.of(
                "MOORAGE_STORAGE_DIRECTORY", directory(node).toString(),
                "MOORAGE_STORAGE_RESERVE_BYTES", "32MiB",
                "MOORAGE_NODE_ZONE", layout.nameOf(Layout.Domain.ZONE, node),
                "MOORAGE_NODE_MACHINE", layout.nameOf(Layout.Domain.MACHINE, node),
                "MOORAGE_EXTENTS_READER_GRACE", "0s");
    }

    void createGroups(Random random) {
        List<NodeReport> all = new ArrayList<>(await().atMost(SCRUB_LIMIT)
                .until(this::snapshot, ClusterSnapshot::isComplete)
                .nodes());
        for (GroupId group :
                List.of(GroupId.random(), GroupId.random(), layout.code().groupId(UUID.randomUUID()))) {
            Collections.shuffle(all, random);
            List<NodeReport> chosen = all.subList(0, width(group));
            List<Member> members = chosen.stream()
                    .map(node -> Members.on(node.info().orElseThrow(), node.equals(chosen.get(0)) ? 1 : 0))
                    .toList();
            chosen.forEach(node -> client().admin().createGroup(node.address(), group, members));
            groups.add(group);
        }
    }

    /** Returns the number of members that a group should have. */
    static int width(GroupId group) {
        return ErasureCode.of(group).map(ErasureCode::width).orElse(COPIES);
    }

    Layout layout() {
        return layout;
    }

    MoorageClient client() {
        return nodes.client();
    }

    ClusterSnapshot snapshot() {
        return new ClusterSnapshot(client().admin().describe(NODE_TIMEOUT));
    }

    /** Returns the present ids of the home group, the data group and the striped group. */
    List<GroupId> groups() {
        return List.copyOf(groups);
    }

    List<Integer> membersOf(GroupId group) {
        return snapshot().group(group).stream()
                .flatMap(found -> found.memberIds().stream())
                .map(id -> Integer.valueOf(Members.nameOf(id).substring(PREFIX.length())))
                .sorted()
                .toList();
    }

    List<Integer> running() {
        return layout.nodes().stream().filter(node -> !stopped.contains(node)).toList();
    }

    Set<Integer> draining() {
        return draining;
    }

    private Path disk(int node) {
        return work.resolve(layout.nameOf(Layout.Domain.DISK, node));
    }

    private Path directory(int node) {
        return disk(node).resolve(PREFIX + node);
    }

    List<Path> files(int node, GroupId group, Predicate<String> name) throws IOException {
        return DiskDamage.find(directory(node).resolve("groups").resolve(group.toString()), name);
    }

    /** Stops those that run. */
    void stop(List<Integer> chosen) {
        for (int node : chosen) {
            if (stopped.add(node)) {
                nodes.stop(node);
            }
        }
    }

    /** Starts those that are stopped. */
    void start(List<Integer> chosen) throws Exception {
        for (int node : chosen) {
            if (stopped.contains(node)) {
                nodes.start(node);
                stopped.remove(node);
            }
        }
    }

    void replaceDisks(List<Integer> chosen) throws Exception {
        stop(chosen);
        for (int node : chosen) {
            DiskDamage.deleteTree(directory(node));
        }
        start(chosen);
    }

    /** Fills a node's disk up to so many free bytes, as another program would. */
    void fill(int node, long freeBytes) throws IOException {
        Path ballast = disk(node).resolve("ballast");
        byte[] zeros = new byte[1 << 18];
        try (OutputStream out = Files.newOutputStream(ballast, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            while (ballast.toFile().getUsableSpace() > freeBytes) {
                out.write(zeros);
            }
        } catch (IOException e) {
            if (!String.valueOf(e.getMessage()).contains("No space left")) {
                throw e;
            }
        }
    }

    void removeBallast(int node) throws IOException {
        Files.deleteIfExists(disk(node).resolve("ballast"));
    }

    boolean hasBallast() {
        return layout.nodes().stream().anyMatch(node -> Files.exists(disk(node).resolve("ballast")));
    }

    /** Blocks until these nodes have verified all their data. */
    void scrub(List<Integer> chosen) {
        for (int node : chosen) {
            Instant due = Instant.now();
            await().atMost(SCRUB_LIMIT)
                    .pollInterval(Duration.ofMillis(300))
                    .ignoreException(MoorageException.class)
                    .until(() -> {
                        client().admin().startScrub(nodes.serviceAddresses().get(node), due);
                        return snapshot()
                                .nodes()
                                .get(node)
                                .info()
                                .map(NodeInfo::getScrub)
                                .filter(scrub -> scrub.getDueMs() == due.toEpochMilli() && scrub.getFinishedMs() > 0)
                                .isPresent();
                    });
        }
    }

    /** Starts the operator. It replaces stopped nodes at once. */
    void startOperator() {
        stopOperator();
        healer = new Healer(client(), true, text -> log.accept("operator: " + text));
        healer.giveUp(names(stopped));
        healer.drain(names(draining));
    }

    void stopOperator() {
        if (healer != null) {
            healer.close();
            healer = null;
        }
    }

    private static Set<String> names(Set<Integer> chosen) {
        return chosen.stream().map(node -> PREFIX + node).collect(Collectors.toSet());
    }

    /** Does what {@code moorage recover} does, for each group that has lost its majority. All nodes must run. */
    void recoverGroups() {
        ClusterSnapshot cluster = snapshot();
        groups.replaceAll(cluster::current);
        for (GroupSnapshot group : cluster.groups()) {
            if (cluster.isComplete() && group.leader().isEmpty() && group.hasLostMajority()) {
                GroupRecovery plan = GroupRecovery.plan(cluster, group.id(), cluster.memberIds());
                log.accept("recover " + group.id() + " on " + plan.survivor());
                GroupId successor = client().admin().recoverGroup(plan.survivorAddress(), group.id(), plan.excluded());
                Collections.replaceAll(groups, group.id(), successor);
            }
        }
    }

    /** Returns the samples on which the chart's alerts about lost data and full disks fire, if they last. */
    List<String> alerts() {
        List<String> alerts = new ArrayList<>();
        ClusterSnapshot cluster = snapshot();
        groups.stream().filter(group -> !cluster.hasLeader(group)).forEach(group -> alerts.add(leaderAlert(group)));
        stopped.forEach(node -> alerts.add("up 0 on " + PREFIX + node));
        for (int node : running()) {
            try (InputStream in = URI.create("http://" + nodes.metricsAddress(node) + "/metrics")
                    .toURL()
                    .openStream()) {
                ALERTING.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                        .results()
                        .forEach(sample -> alerts.add(sample.group() + " on " + PREFIX + node));
            } catch (IOException e) {
                alerts.add("up 0 on " + PREFIX + node);
            }
        }
        return alerts;
    }

    /** The operator derives this gauge from its snapshot. */
    static String leaderAlert(GroupId group) {
        return "moorage_group_has_leader 0 for " + group;
    }

    /** Describes all replicas, with what changes only while the cluster is not settled. */
    String describe() {
        StringBuilder text = new StringBuilder();
        for (GroupSnapshot group : snapshot().groups()) {
            text.append("\n  group " + group.id() + " (" + groups.indexOf(group.id()) + ") of " + group.memberIds()
                    + ", led by " + group.leaderId().orElse("nobody"));
            group.replicas()
                    .forEach((id, replica) -> text.append("\n    " + id + " " + replica.getState()
                            + (replica.hasSlot() ? ", slot " + replica.getSlot() : "") + ", "
                            + replica.getMissingExtents() + " missing, "
                            + replica.getDoubtfulExtents() + " doubtful"));
        }
        return text.toString();
    }

    private static void run(String... command) throws IOException {
        if (new ProcessBuilder(command).inheritIO().start().onExit().join().exitValue() != 0) {
            throw new IOException(String.join(" ", command) + " failed");
        }
    }

    @Override
    public void close() throws IOException {
        stopOperator();
        nodes.close();
        for (String disk : layout.domainsOf(Layout.Domain.DISK, layout.nodes())) {
            // Ratis may still have a log file open whose last write failed.
            run("umount", "--lazy", work.resolve(disk).toString());
        }
    }
}
