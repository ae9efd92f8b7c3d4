package io.moorage.it.nemesis;

import com.google.protobuf.ByteString;
import io.moorage.client.kv.Kv.Cas;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.kv.KvOperations;
import io.moorage.it.nemesis.history.History;
import io.moorage.it.nemesis.history.History.Anomaly;
import io.moorage.it.nemesis.history.Linearizability;
import io.moorage.it.nemesis.history.RegisterModel;
import io.moorage.it.nemesis.history.RegisterModel.Delete;
import io.moorage.it.nemesis.history.RegisterModel.Input;
import io.moorage.it.nemesis.history.RegisterModel.Output;
import io.moorage.it.nemesis.history.RegisterModel.Read;
import io.moorage.it.nemesis.history.RegisterModel.Swap;
import io.moorage.it.nemesis.history.RegisterModel.Write;
import io.moorage.it.nemesis.history.Timeline;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvResult;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;

/**
 * Puts, swaps, deletes and reads keys. Every key must be a linearizable register, also in the previous values that
 * writes return.
 */
class RegisterWorkload implements Workload {
    private final VolumeClients volume;
    private final RotatingKeys keys = new RotatingKeys(name() + "/", 3, 60);
    private final AtomicLong values = new AtomicLong();
    final History<Input, Output> history = new History<>();
    /** The value that each client read last: what it expects in its next swap. */
    private final String[] lastRead = new String[clients()];

    RegisterWorkload(VolumeClients volume) {
        this.volume = volume;
    }

    @Override
    public String name() {
        return "register";
    }

    @Override
    public int clients() {
        return 5;
    }

    @Override
    public void step(int client, SplittableRandom random) throws IOException {
        String key = keys.next(random);
        String value = client + "-" + values.incrementAndGet();
        switch (random.nextInt(10)) {
            case 0, 1, 2 -> put(key, client, value);
            case 3, 4 -> swap(key, client, lastRead[client], value);
            case 5 -> delete(key, client);
            default -> lastRead[client] = read(key, client).orElse(null);
        }
    }

    Optional<String> read(String key, int client) throws IOException {
        return history.run(key, client, new Read(), () -> {
                    Optional<KeyValue> found = volume.kv(client).get(key, VolumeClients.READ);
                    return new Output(
                            true,
                            found.map(RegisterWorkload::value).orElse(null),
                            found.map(f -> f.getEntry().getVersion()).orElse(0L));
                })
                .map(Output::value);
    }

    void put(String key, int client, String value) throws IOException {
        history.run(key, client, new Write(value), () -> {
            KvResult result = volume.kv(client)
                    .put(key, ByteString.copyFromUtf8(value), KvPutOptions.DEFAULT, VolumeClients.WRITE);
            return new Output(
                    true, previous(result), result.getEntry().getEntry().getVersion());
        });
    }

    void swap(String key, int client, String expected, String value) throws IOException {
        history.run(key, client, new Swap(expected, value), () -> {
            Cas cas = volume.kv(client)
                    .compareAndSwap(
                            expected == null
                                    ? KvOperations.ifAbsent(key)
                                    : KvOperations.ifValue(key, ByteString.copyFromUtf8(expected)),
                            ByteString.copyFromUtf8(value),
                            KvPutOptions.DEFAULT,
                            VolumeClients.WRITE);
            return new Output(cas.swapped(), RegisterModel.NOT_TOLD, cas.swapped() ? cas.version() : 0);
        });
    }

    void delete(String key, int client) throws IOException {
        history.run(
                key,
                client,
                new Delete(),
                () -> new Output(true, previous(volume.kv(client).delete(key, VolumeClients.WRITE)), 0));
    }

    private static String previous(KvResult result) {
        if (!result.getExisted()) {
            return null;
        }
        return result.hasPrevious() ? value(result.getPrevious()) : RegisterModel.NOT_TOLD;
    }

    /** The answer to a request that was sent twice omits the value. */
    private static String value(KeyValue entry) {
        return entry.getValueOmitted()
                ? RegisterModel.NOT_TOLD
                : entry.getValue().toStringUtf8();
    }

    @Override
    public List<Anomaly> check(Timeline timeline) {
        return Linearizability.check(name(), new RegisterModel(), history, timeline);
    }

    @Override
    public LongStream answerTimes(boolean writes) {
        return history.answerTimes(input -> input instanceof Read != writes);
    }

    @Override
    public History.Counts counts() {
        return history.counts();
    }
}
