package io.moorage.it.nemesis;

import com.google.protobuf.ByteString;
import io.moorage.client.MoorageException;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.kv.KvOperations;
import io.moorage.client.kv.Lock;
import io.moorage.it.nemesis.history.History;
import io.moorage.it.nemesis.history.History.Anomaly;
import io.moorage.it.nemesis.history.Timeline;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Transact;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * Increments a counter under a lock, with the lock's fencing token as a condition of the write. No increment must get
 * lost, tokens must not go back, and no two clients may be sure to hold the lock at the same time.
 */
class LockWorkload implements Workload {
    private static final String COUNTER = "locked-counter";
    static final Duration TTL = Duration.ofSeconds(2);
    static final Duration WAIT = Duration.ofSeconds(2);
    private static final int INCREMENTS_PER_HOLD = 5;

    /** An acknowledged write of the counter. */
    record FencedWrite(long token, long count, long version) {}

    /** A period, by System.nanoTime(), in which a client was sure to hold the lock. */
    record Hold(int client, long token, long fromNanos, long untilNanos) {}

    private final VolumeClients volume;
    final History<String, String> history = new History<>();
    final List<FencedWrite> writes = Collections.synchronizedList(new ArrayList<>());
    private final List<Hold> holds = Collections.synchronizedList(new ArrayList<>());

    LockWorkload(VolumeClients volume) {
        this.volume = volume;
    }

    @Override
    public String name() {
        return "lock";
    }

    @Override
    public int clients() {
        return 2;
    }

    @Override
    public void step(int client, SplittableRandom random) throws IOException {
        Optional<Lock.Held> taken;
        try {
            taken = volume.kv(client).lock("lock", TTL).tryLock(WAIT);
        } catch (MoorageException e) {
            history.refused();
            return;
        }
        if (taken.isPresent()) {
            try (Lock.Held lock = taken.get()) {
                use(client, lock);
            }
        }
    }

    private void use(int client, Lock.Held lock) throws IOException {
        use(client, lock.token(), lock::isHeld, () -> increment(client, lock));
    }

    void use(int client, long token, BooleanSupplier isHeld, History.Call<String> increment) throws IOException {
        long from = System.nanoTime();
        long until = isHeld.getAsBoolean() ? from : Long.MIN_VALUE;
        for (int i = 0; i < INCREMENTS_PER_HOLD; i++) {
            history.run(COUNTER, client, "increment with token " + token, increment);
            // Read the clock first: isHeld() then covers the moment that is recorded.
            long now = System.nanoTime();
            until = isHeld.getAsBoolean() ? now : until;
        }
        if (until > from) {
            holds.add(new Hold(client, token, from, until));
        }
    }

    private String increment(int client, Lock.Held lock) {
        Kv kv = volume.kv(client);
        long next = kv.get(COUNTER, VolumeClients.READ)
                        .map(entry -> Long.parseLong(Workload.text(entry)))
                        .orElse(0L)
                + 1;
        Result result = kv.submit(
                Transact.newBuilder()
                        .addCompare(lock.condition())
                        .addSuccess(KvOperations.put(
                                COUNTER, ByteString.copyFromUtf8(Long.toString(next)), KvPutOptions.DEFAULT))
                        .build(),
                VolumeClients.WRITE);
        if (result.getTransact().getSucceeded()) {
            writes.add(new FencedWrite(lock.token(), next, result.getVersion()));
        }
        return result.getTransact().getSucceeded() ? "counter is " + next : "lock is lost";
    }

    @Override
    public List<Anomaly> check(Timeline timeline) {
        return check(List.copyOf(writes), List.copyOf(holds));
    }

    static List<Anomaly> check(List<FencedWrite> writes, List<Hold> holds) {
        List<Anomaly> anomalies = new ArrayList<>();
        Map<Long, FencedWrite> byCount = new HashMap<>();
        FencedWrite before = null;
        for (FencedWrite write : writes.stream()
                .sorted(Comparator.comparingLong(FencedWrite::version))
                .toList()) {
            if (before != null && write.token() < before.token()) {
                anomalies.add(anomaly("an older token wrote after a newer one", before + "\n" + write));
            }
            FencedWrite same = byCount.put(write.count(), write);
            if (same != null || before != null && write.count() <= before.count()) {
                anomalies.add(anomaly("an increment was lost", before + "\n" + write));
            }
            before = write;
        }
        List<Hold> byTime =
                holds.stream().sorted(Comparator.comparingLong(Hold::fromNanos)).toList();
        for (int i = 1; i < byTime.size(); i++) {
            if (byTime.get(i).fromNanos() < byTime.get(i - 1).untilNanos()) {
                anomalies.add(anomaly("two clients held the lock", byTime.get(i - 1) + "\n" + byTime.get(i)));
            }
        }
        return anomalies;
    }

    private static Anomaly anomaly(String what, String evidence) {
        return new Anomaly("lock", what, evidence);
    }

    @Override
    public History.Counts counts() {
        return history.counts();
    }
}
