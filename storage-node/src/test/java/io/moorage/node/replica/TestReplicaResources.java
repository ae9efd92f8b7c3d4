package io.moorage.node.replica;

import io.moorage.node.encryption.NodeKeys;
import io.moorage.node.extent.Disk;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.kv.CachedKeyValueStore.ValueCache;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.rpc.PeerClient;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import org.jspecify.annotations.NullMarked;

/** Resources for a replica without a node. All tasks but maintenance run on the caller's thread. */
@NullMarked
public final class TestReplicaResources {
    private TestReplicaResources() {}

    /** Returns resources that store the replica's keys in {@code keys}. */
    public static ReplicaResources of(RocksResources rocks, PeerClient peers, Path keys) {
        Executor here = Runnable::run;
        return new ReplicaResources(
                rocks,
                new ValueCache(1 << 20),
                ExtentStore.Options.DEFAULT,
                InstantSource.system(),
                here,
                here,
                here,
                Disk.SYSTEM,
                ForkJoinPool.commonPool(),
                here,
                peers,
                new NodeKeys(group -> keys),
                new DownloadPool(here, () -> true, System::nanoTime),
                "node.1");
    }
}
