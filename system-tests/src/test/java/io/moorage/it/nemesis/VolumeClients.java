package io.moorage.it.nemesis;

import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Result;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Several independent clients of one volume. Each caches the leader for itself, so one may still ask an old leader when
 * another knows the new one. Threads choose a client by their number, modulo the number of clients.
 */
final class VolumeClients {
    /** Options of operations under faults: reads of the default level, which must be linearizable. */
    static final CallOptions READ =
            CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM).withDeadline(Duration.ofSeconds(4));

    static final CallOptions WRITE = READ.withConsistency(Consistency.CONSISTENCY_QUORUM);

    /** Options of operations before and after the faults. */
    static final CallOptions PATIENT_READ = READ.withDeadline(Duration.ofSeconds(60));

    static final CallOptions PATIENT_WRITE = PATIENT_READ.withConsistency(WRITE.consistency());

    private final List<Kv> kvs;
    private final List<VolumeStore> stores;
    private final Function<Command.Builder, Result> submit;

    VolumeClients(List<Kv> kvs, List<VolumeStore> stores, Function<Command.Builder, Result> submit) {
        this.kvs = kvs;
        this.stores = stores;
        this.submit = submit;
    }

    static VolumeClients of(VolumeRef volume, List<MoorageClient> clients) {
        return new VolumeClients(
                clients.stream().map(client -> client.kv(volume)).toList(),
                clients.stream().map(client -> client.store(volume)).toList(),
                command -> clients.get(0)
                        .submit(volume.group(), command.setVolumeId(volume.id()).build(), WRITE));
    }

    Kv kv(int client) {
        return kvs.get(client % kvs.size());
    }

    VolumeStore files(int client) {
        return stores.get(client % stores.size());
    }

    Result submit(Command.Builder command) {
        return submit.apply(command);
    }
}
