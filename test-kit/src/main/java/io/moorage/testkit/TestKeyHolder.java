package io.moorage.testkit;

import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.rpc.ClusterAdmin;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.KeyRing;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.UnwrappedRing;
import io.moorage.protocol.v1.WrappedKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** Encrypts groups with one data key, and unlocks their replicas as the operator does, until it is closed. Thread-safe. */
public final class TestKeyHolder implements AutoCloseable {
    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);

    private final ClusterAdmin admin;
    private final UnwrappedRing keys;
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    private final MoorageClient client;

    public TestKeyHolder(MoorageClient client) {
        this.client = client;
        this.admin = client.admin();
        DataKey key = DataKey.random();
        keys = UnwrappedRing.newBuilder()
                .addSecrets(key.secret())
                .setRing(KeyRing.newBuilder()
                        .setRevision(1)
                        .setActiveId(key.id())
                        .setCompleteGeneration(1)
                        .setSource("{}")
                        .addKeys(WrappedKey.newBuilder().setId(key.id()).setGeneration(1)))
                .build();
    }

    /** Encrypts a group without volumes, and creates an encrypted volume in it. */
    public VolumeRef createVolume(GroupId group, String name) {
        ClusterSnapshot cluster = Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(
                        () -> new ClusterSnapshot(admin.describe(NODE_TIMEOUT)),
                        now -> now.isComplete()
                                && now.group(group).orElseThrow().replicas().values().stream()
                                        .allMatch(replica -> replica.getStoreFormat() >= StoreFormat.ENCRYPTION));
        List<String> addresses = cluster.group(group).orElseThrow().members().stream()
                .map(Member::getServiceAddress)
                .toList();
        UnwrappedRing inactive = keys.toBuilder()
                .setRing(keys.getRing().toBuilder().clearActiveId())
                .build();
        addresses.forEach(address -> admin.setKeys(address, group, inactive));
        addresses.forEach(address -> admin.setKeys(address, group, keys));
        addresses.forEach(address -> admin.rewriteReplica(address, group, 0));
        executor.scheduleWithFixedDelay(() -> unlock(group), 1, 1, TimeUnit.SECONDS);
        long id = TestControlPlane.createVolume(client, group, name, Consistency.CONSISTENCY_QUORUM)
                .getId();
        TestControlPlane.changeSettings(
                client, name, spec -> spec.setForm(spec.getForm().toBuilder().setKeyGeneration(1)));
        return new VolumeRef(name, group, id, Consistency.CONSISTENCY_QUORUM);
    }

    private void unlock(GroupId group) {
        ClusterSnapshot cluster = new ClusterSnapshot(admin.describe(NODE_TIMEOUT));
        cluster.group(cluster.current(group))
                .ifPresent(found -> found.replicas().forEach((node, replica) -> {
                    try {
                        if (replica.getState() == ReplicaState.REPLICA_STATE_LOCKED) {
                            admin.setKeys(cluster.node(node).orElseThrow().address(), found.id(), keys);
                        }
                    } catch (MoorageException e) {
                        // Tests take nodes down on purpose: the next round tries again.
                    }
                }));
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
