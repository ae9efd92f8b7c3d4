package io.moorage.it.nemesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.volume.MoorageClient;
import io.moorage.it.nemesis.cluster.NodeCluster;
import io.moorage.it.nemesis.cluster.NodeHandle;
import io.moorage.it.nemesis.history.Timeline;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Role;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reads at a leader that is partitioned from its peers, but not from clients, after the peers have elected another one.
 *
 * <p>To keep the old leader in office for long, its election timeout is 20 s, far above that of its peers. Neither strong reads
 * nor quorum reads may be stale then.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs all addresses of 127.0.0.0/8, and POSIX signals")
class ReplacedLeaderReadsTest {
    private static final String KEY = "k";
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int READS = 3;
    private static final int ATTEMPTS = 3;
    private static final Map<String, String> SLOW_TO_STEP_DOWN = Map.of("MOORAGE_RAFT_ELECTION_TIMEOUT", "20s");

    @TempDir
    Path directory;

    @Test
    void readAtAReplacedLeaderIsNeverStale() throws Exception {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            if (readAtAReplacedLeader(Files.createDirectory(directory.resolve("attempt-" + attempt)))) {
                return;
            }
        }
        fail("the old leader has always stepped down before its peers had stored a value");
    }

    /** Returns false if no read has met the old leader in office, as on a machine that stalls for 20 s. */
    private static boolean readAtAReplacedLeader(Path directory) throws Exception {
        try (NodeCluster cluster =
                new NodeCluster(directory, 3, 1, node -> node == 0 ? SLOW_TO_STEP_DOWN : Map.of(), new Timeline())) {
            NodeHandle old = cluster.nodes().get(0);
            await().atMost(LIMIT).ignoreExceptions().until(() -> leads(cluster, old) || makeLeader(cluster, old));
            try (MoorageClient oldLeaderClient = cluster.newClientOf(old);
                    MoorageClient peerClient =
                            cluster.newClientOf(cluster.nodes().get(1))) {
                Kv reader = oldLeaderClient.kv(cluster.volume());
                Kv writer = peerClient.kv(cluster.volume());
                put(writer, "before");
                for (Consistency each : List.of(Consistency.CONSISTENCY_STRONG, Consistency.CONSISTENCY_QUORUM)) {
                    await().atMost(LIMIT).until(() -> read(reader, each).equals("before"));
                }

                cluster.network().partitionFromPeers(old.number());
                put(writer, "after");

                Map<String, Integer> strong = new TreeMap<>();
                Map<String, Integer> quorum = new TreeMap<>();
                for (int i = 0; i < READS && leads(cluster, old); i++) {
                    quorum.merge(read(reader, Consistency.CONSISTENCY_QUORUM), 1, Integer::sum);
                    strong.merge(read(reader, Consistency.CONSISTENCY_STRONG), 1, Integer::sum);
                }
                System.out.println("reads at a replaced leader: strong " + strong + ", quorum " + quorum);
                assertThat(strong).doesNotContainKey("before");
                assertThat(quorum).doesNotContainKey("before");

                cluster.network().heal();
                await().atMost(LIMIT)
                        .until(() ->
                                read(reader, Consistency.CONSISTENCY_STRONG).equals("after"));
                return !strong.isEmpty();
            }
        }
    }

    private static boolean leads(NodeCluster cluster, NodeHandle node) {
        return cluster.replica(node)
                .filter(replica -> replica.getRole() == Role.ROLE_LEADER)
                .isPresent();
    }

    private static boolean makeLeader(NodeCluster cluster, NodeHandle node) {
        String id = cluster.admin()
                .describe(Duration.ofSeconds(2))
                .get(node.number())
                .info()
                .orElseThrow()
                .getId();
        cluster.admin().transferLeadership(cluster.volume().group(), Optional.of(id), Duration.ofSeconds(5));
        return leads(cluster, node);
    }

    private static void put(Kv kv, String value) {
        kv.put(KEY, ByteString.copyFromUtf8(value), KvPutOptions.DEFAULT, VolumeClients.PATIENT_WRITE);
    }

    /** Returns the value, or the error code if there is no answer within 700 ms. */
    private static String read(Kv kv, Consistency consistency) {
        try {
            return kv.get(KEY, CallOptions.DEFAULT.withConsistency(consistency).withDeadline(Duration.ofMillis(700)))
                    .map(entry -> entry.getValue().toStringUtf8())
                    .orElse("nothing");
        } catch (MoorageException e) {
            return e.code().name();
        }
    }
}
