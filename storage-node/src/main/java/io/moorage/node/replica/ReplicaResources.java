package io.moorage.node.replica;

import io.moorage.node.encryption.NodeKeys;
import io.moorage.node.extent.Disk;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.kv.CachedKeyValueStore.ValueCache;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.rpc.PeerClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.Executor;

/**
 * What all replicas of a node share: caches, clocks, thread pools, connections.
 *
 * @param recent cache of entries that were read or written lately
 * @param calls runs reads
 * @param proposals hands batches of commands to Raft, which may block
 * @param syncer syncs extent files and flushes states
 * @param disk makes extent files durable
 * @param maintenance a single thread for audits and for freeing extents
 * @param transfers copies states from other nodes
 * @param downloads copies extents from other nodes
 */
public record ReplicaResources(
        RocksResources rocks,
        ValueCache recent,
        ExtentStore.Options extentOptions,
        InstantSource clock,
        Executor calls,
        Executor proposals,
        Executor syncer,
        Disk disk,
        Executor maintenance,
        Executor transfers,
        PeerClient peers,
        NodeKeys keys,
        DownloadPool downloads,
        String nodeId) {

    ExtentStore openExtents(Path directory) throws IOException {
        return ExtentStore.open(directory, extentOptions, clock, syncer, disk, rocks);
    }
}
