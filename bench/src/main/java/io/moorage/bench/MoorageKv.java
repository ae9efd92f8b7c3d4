package io.moorage.bench;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.Cas;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.kv.KvOperations;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Transact;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Moorage, by its client library. */
final class MoorageKv implements KvTarget {
    private static final KvPutOptions QUIET = new KvPutOptions("", 0, false);
    private static final CallOptions STRONG = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG);
    /** Writes wait for a majority, as in etcd; STRONG would wait for every replica. */
    private static final CallOptions QUORUM = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM);

    private static final CallOptions EVENTUAL = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_EVENTUAL);

    private final TlsIdentity identity;
    private final MoorageClient client;
    private final Kv kv;

    /**
     * @param volume must exist
     * @param tls directory with a certificate; null for nodes without TLS
     */
    MoorageKv(List<String> nodes, String volume, Path tls) throws ConfigException {
        this.identity = tls == null ? null : TlsIdentity.open(tls);
        this.client = new MoorageClient(nodes, 1, identity);
        VolumeRef found = findVolume(client, volume);
        this.kv = client.kv(found);
    }

    /** Asks all groups for a volume, because a benchmark has no Kubernetes to ask. */
    static VolumeRef findVolume(MoorageClient client, String name) {
        return client.admin().describe(Duration.ofSeconds(5)).stream()
                .flatMap(node -> node.replicas().stream())
                .map(replica -> GroupId.of(replica.getGroupId()))
                .distinct()
                .flatMap(group -> client.volumes(group, CallOptions.DEFAULT).stream()
                        .filter(volume -> volume.getSpec().getName().equals(name))
                        .map(volume -> new VolumeRef(
                                name, group, volume.getId(), volume.getSpec().getConsistency())))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no volume '" + name + "' on these nodes"));
    }

    @Override
    public void put(String key, byte[] value) {
        kv.put(key, UnsafeByteOperations.unsafeWrap(value), QUIET, QUORUM);
    }

    @Override
    public void get(String key, boolean strong) {
        kv.get(key, strong ? STRONG : EVENTUAL).orElseThrow(() -> new IllegalStateException("no " + key));
    }

    @Override
    public long compareAndSwap(String key, long version, byte[] value) {
        Cas cas = kv.compareAndSwap(
                version == 0 ? KvOperations.ifAbsent(key) : KvOperations.ifVersion(key, version),
                UnsafeByteOperations.unsafeWrap(value),
                QUIET,
                QUORUM);
        if (!cas.swapped()) {
            throw new IllegalStateException(key + " has version " + cas.version() + " instead of " + version);
        }
        return cas.version();
    }

    @Override
    public void transact(String absent, String[] read, String[] written, byte[] value) {
        ByteString bytes = UnsafeByteOperations.unsafeWrap(value);
        Transact.Builder transact = Transact.newBuilder().addCompare(KvOperations.ifAbsent(absent));
        for (String key : read) {
            transact.addSuccess(KvOperations.get(key));
        }
        for (String key : written) {
            transact.addSuccess(KvOperations.put(key, bytes, QUIET));
        }
        if (!kv.transact(transact.build(), QUORUM).getSucceeded()) {
            throw new IllegalStateException(absent + " exists");
        }
    }

    @Override
    public void close() {
        client.close();
        if (identity != null) {
            identity.close();
        }
    }
}
