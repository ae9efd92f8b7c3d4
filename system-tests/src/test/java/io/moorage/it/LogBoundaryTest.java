package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.client.CallOptions;
import io.moorage.client.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.testkit.InProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Followers that Ratis alone would leave behind, at the start of the leader's log and at its end. */
@NullMarked
class LogBoundaryTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** A member takes a snapshot when it stops, and the next term begins a segment right after it. */
    @Test
    void memberWhoseStateEndsJustBeforeTheLeadersLogCatchesUp(@TempDir Path directory) throws Exception {
        Map<String, String> shortLog =
                Map.of("MOORAGE_RAFT_SNAPSHOT_LOG_ENTRIES", "100", "MOORAGE_RAFT_PRESERVE_LOG_ENTRIES", "0");
        try (InProcessCluster cluster = new InProcessCluster(directory, 3, shortLog)) {
            VolumeStore volume = cluster.volume("v");
            GroupId group = volume.volume().group();
            put(volume, "first", content(10), CallOptions.DEFAULT);
            int former = cluster.leader(group);
            int away = (former + 1) % 3;
            int other = (former + 2) % 3;
            await().atMost(LIMIT).until(() -> applied(cluster, away, group) == applied(cluster, former, group));
            cluster.stop(away);
            cluster.stop(other);
            cluster.stop(former);
            cluster.start(former);
            cluster.start(other);

            await().pollInterval(Duration.ofMillis(1)).atMost(LIMIT).until(() -> {
                put(volume, "again", content(10), CallOptions.DEFAULT);
                return firstInLog(cluster, former, group) > 0 && firstInLog(cluster, other, group) > 0;
            });
            long written = applied(cluster, former, group);
            cluster.start(away);

            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(applied(cluster, away, group)).isGreaterThanOrEqualTo(written));
        }
    }

    @Test
    void memberThatHasLostAcknowledgedEntriesOfAnIdleGroupCatchesUp(@TempDir Path directory) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 3, Map.of())) {
            VolumeStore volume = cluster.volume("v");
            GroupId group = volume.volume().group();
            int leader = cluster.leader(group);
            int forgetful = (leader + 1) % 3;
            Path disk = cluster.directory(forgetful);
            Path earlier = directory.resolve("earlier");
            cluster.stop(forgetful);
            try (Stream<Path> files = Files.walk(disk)) {
                for (Path file : files.toList()) {
                    Files.copy(file, earlier.resolve(disk.relativize(file)));
                }
            }
            cluster.start(forgetful);
            put(volume, "lost", content(10), CallOptions.DEFAULT);
            await().atMost(LIMIT).until(() -> applied(cluster, forgetful, group) == applied(cluster, leader, group));
            long written = applied(cluster, forgetful, group);

            cluster.stop(forgetful);
            Files.move(disk, directory.resolve("later"));
            Files.move(earlier, disk);
            cluster.start(forgetful);

            await().atMost(LIMIT).until(() -> applied(cluster, forgetful, group) >= written);
        }
    }

    private static long applied(InProcessCluster cluster, int node, GroupId group) {
        return cluster.replica(node, group).map(info -> info.getAppliedIndex()).orElse(-1L);
    }

    private static long firstInLog(InProcessCluster cluster, int node, GroupId group) throws IOException {
        Path segments = cluster.directory(node).resolve("raft").resolve(group.toString());
        try (Stream<Path> files = Files.list(segments.resolve("current"))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("log_"))
                    .mapToLong(name -> Long.parseLong(name.replaceAll("log_(?:inprogress_)?(\\d+).*", "$1")))
                    .min()
                    .orElse(0);
        }
    }
}
