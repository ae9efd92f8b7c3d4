package io.moorage.it;

import static org.awaitility.Awaitility.await;

import io.moorage.api.config.ApiConfig;
import io.moorage.client.cache.CacheSettings;
import io.moorage.client.cache.ExtentCache;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.testkit.InProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** An {@link ApiServerFixture} with an extent cache and three real storage nodes, all in this JVM. */
public final class RestCluster extends ApiServerFixture {
    final InProcessCluster nodes;

    public RestCluster(Path directory, ApiConfig.Limits limits) throws Exception {
        this(directory, limits, Map.of());
    }

    /** @param settings environment variables of the storage nodes */
    public RestCluster(Path directory, ApiConfig.Limits limits, Map<String, String> settings) throws Exception {
        this(new InProcessCluster(directory, 3, settings), limits);
    }

    private RestCluster(InProcessCluster nodes, ApiConfig.Limits limits) throws Exception {
        super(nodes.client(), group(nodes.client()), limits, null);
        this.nodes = nodes;
        ExtentCache cache = ExtentCache.start(CacheSettings.inMemory(CacheSettings.MIN_BYTES));
        client.setExtentCache(cache);
        server.export(cache);
        server.export(client.callCounts());
    }

    private static GroupId group(MoorageClient client) {
        return await().atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .until(
                        () -> client.admin().describe(Duration.ofSeconds(2)).stream()
                                .flatMap(node -> node.replicas().stream())
                                .filter(replica -> !replica.getSystem())
                                .map(ReplicaInfo::getGroupId)
                                .map(GroupId::of)
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    @Override
    public void close() {
        super.close();
        nodes.close();
    }
}
