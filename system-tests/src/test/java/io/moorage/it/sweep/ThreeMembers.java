package io.moorage.it.sweep;

import com.google.common.base.Splitter;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.membership.GroupRecovery;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Precondition;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** One group on three storage nodes in this JVM, the writes that it has acknowledged, and an administrator who follows its advice. */
@NullMarked
final class ThreeMembers implements AutoCloseable {
    enum Harm {
        NONE,
        EMPTY_TERM,
        EMPTY_MEMBERS,
        EMPTY_TERM_AND_MEMBERS,
        NO_TERM,
        NO_TERM_AND_EXTENTS,
        FLIPPED_LOG,
        NO_TABLES,
        NO_DATA
    }

    static final List<Integer> NODES = List.of(0, 1, 2);
    static final Duration LIMIT = Duration.ofSeconds(60);

    private static final Pattern ADVICE = Pattern.compile("`moorage recover \\S+(?: --lost )?([^`]*)`, and repeat it");

    final InProcessCluster cluster;
    private final Map<String, byte[]> acknowledged = new LinkedHashMap<>();
    private final long volumeId;
    private GroupId group;
    private int writes;
    private boolean wasRecovered;

    ThreeMembers(Path directory, boolean isEncrypted) throws Exception {
        cluster = InProcessCluster.withoutGroups(
                directory, "node-", NODES.size(), Map.of("MOORAGE_RAFT_ELECTION_TIMEOUT", "500ms"));
        if (isEncrypted) {
            VolumeRef volume = cluster.encryptedVolume("v").volume();
            group = volume.group();
            volumeId = volume.id();
        } else {
            group = TestControlPlane.createGroup(cluster.client(), GroupId.random());
            volumeId = TestControlPlane.createVolume(cluster.client(), group, "v", Consistency.CONSISTENCY_STRONG)
                    .getId();
        }
    }

    GroupId group() {
        return group;
    }

    boolean wasRecovered() {
        return wasRecovered;
    }

    int countAcknowledged() {
        return acknowledged.size();
    }

    private VolumeStore volume() {
        return cluster.client().store(new VolumeRef("v", group, volumeId, Consistency.CONSISTENCY_STRONG));
    }

    /** Writes one file each into a table, a blob and an extent. */
    void write(Duration limit) throws IOException {
        for (int size : List.of(100, 20_000, 200_000)) {
            String key = "file-" + writes++;
            byte[] content = TestFiles.content(key, size);
            TestFiles.put(volume(), key, content, CallOptions.DEFAULT.withDeadline(limit));
            acknowledged.put(key, content);
        }
    }

    /** Writes, and waits until all running nodes have these files. */
    void writeEverywhere() throws IOException {
        write(LIMIT);
        int[] running = NODES.stream().filter(this::runs).mapToInt(node -> node).toArray();
        cluster.awaitApplied(group, running);
        Finding.unlessSoon(
                "fill", LIMIT, () -> look().count(ReplicaHealth.COMPLETE) == running.length ? "" : describe());
    }

    private boolean runs(int node) {
        return cluster.node(node) != null;
    }

    void stopAll() {
        NODES.stream().filter(this::runs).forEach(cluster::stop);
    }

    void startAll() throws Exception {
        for (int node : NODES) {
            if (!runs(node)) {
                cluster.start(node);
            }
        }
    }

    Path log(int node) {
        return cluster.directory(node).resolve("raft/" + group + "/current");
    }

    /** Damages the replica of a stopped node. */
    void inflict(int node, Harm harm) throws IOException {
        switch (harm) {
            case NONE -> {}
            case EMPTY_TERM -> Files.write(log(node).resolve("raft-meta"), new byte[0]);
            case EMPTY_MEMBERS -> Files.write(log(node).resolve("raft-meta.conf"), new byte[0]);
            case EMPTY_TERM_AND_MEMBERS -> {
                inflict(node, Harm.EMPTY_TERM);
                inflict(node, Harm.EMPTY_MEMBERS);
            }
            case NO_TERM -> Files.delete(log(node).resolve("raft-meta"));
            case FLIPPED_LOG -> {
                for (Path segment : DiskDamage.find(log(node), name -> name.startsWith("log_"))) {
                    if (Files.size(segment) > 20) {
                        DiskDamage.flipBit(segment, 20);
                    }
                }
            }
            case NO_TERM_AND_EXTENTS -> {
                inflict(node, Harm.NO_TERM);
                delete(cluster.directory(node, group), ".ext");
            }
            case NO_TABLES -> delete(cluster.directory(node, group).resolve("state"), ".sst");
            case NO_DATA -> DiskDamage.deleteTree(cluster.directory(node, group));
        }
    }

    private static void delete(Path directory, String suffix) throws IOException {
        for (Path file : DiskDamage.find(directory, name -> name.endsWith(suffix))) {
            Files.delete(file);
        }
    }

    ClusterSnapshot snapshot() {
        return new ClusterSnapshot(cluster.client().admin().describe(Duration.ofSeconds(2)));
    }

    GroupSnapshot look() {
        return snapshot().group(group).orElseThrow();
    }

    private String describe() {
        return look().replicas().entrySet().stream()
                .map(each -> each.getKey() + " " + each.getValue().getState() + " "
                        + each.getValue().getReason())
                .toList()
                .toString();
    }

    /** Does what {@code moorage recover --accept-data-loss} does. */
    void recover(Set<String> lost) {
        GroupRecovery plan = GroupRecovery.plan(snapshot(), group, lost);
        group = cluster.client().admin().recoverGroup(plan.survivorAddress(), group, plan.excluded());
        wasRecovered = true;
    }

    /** Follows the advice that {@code moorage status} prints, until three members follow a leader. Then checks all writes. */
    void followAdvice() throws IOException {
        try (Healer healer = new Healer(cluster.client())) {
            Finding.unlessSoon("available", LIMIT, () -> {
                GroupSnapshot found = look();
                String problem = found.problem(NODES.size()).orElse("");
                Matcher advice = ADVICE.matcher(problem);
                if (advice.find()) {
                    recover(Set.copyOf(Splitter.on(',').splitToList(advice.group(1))));
                } else if (describe().contains("delete the files that `moorage fsck` names")) {
                    // A salvage leaves a note if it cannot tell where the log has ended.
                    VolumeCheck.run(cluster.client(), volume().volume(), false)
                            .unreadableKeys()
                            .forEach(key ->
                                    volume().delete(key, Precondition.getDefaultInstance(), CallOptions.DEFAULT));
                }
                return found.leader().isPresent() && found.count(ReplicaHealth.FOLLOWING) == NODES.size()
                        ? ""
                        : problem + ": " + describe();
            });
            checkWrites();
        }
    }

    /** Checks that the group takes writes, and has all that it has acknowledged. */
    void checkWrites() throws IOException {
        write(LIMIT);
        acknowledged.forEach((key, content) -> Finding.unlessSoon("lost write", LIMIT, () -> {
            Finding.unless(
                    Arrays.equals(content, TestFiles.get(volume(), key, CallOptions.DEFAULT)), "wrong bytes", key);
            return "";
        }));
    }

    @Override
    public void close() {
        cluster.close();
    }
}
