package io.moorage.it.nemesis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.moorage.client.MoorageException;
import io.moorage.it.nemesis.LockWorkload.FencedWrite;
import io.moorage.it.nemesis.history.History;
import io.moorage.it.nemesis.history.RegisterModel;
import io.moorage.it.nemesis.history.RegisterModel.Delete;
import io.moorage.it.nemesis.history.RegisterModel.Output;
import io.moorage.it.nemesis.history.RegisterModel.Read;
import io.moorage.it.nemesis.history.RegisterModel.Swap;
import io.moorage.it.nemesis.history.RegisterModel.Write;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.sdk.HeldLock;
import io.moorage.sdk.KeysClient;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.KeyComparison;
import io.moorage.sdk.model.KeyEntry;
import io.moorage.sdk.model.KeyOperation;
import io.moorage.sdk.model.KeyTransaction;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/** The register and the lock, through the Java client of applications and the REST API. */
final class SdkWorkloads {
    private SdkWorkloads() {}

    static List<Workload> of(KeysClient keys) {
        KeysClient strong = keys.withConsistency("strong");
        return List.of(new Register(strong), new FencedCounter(strong));
    }

    /** Tells the history whether a call that a fault has ended may have taken effect. Other errors are anomalies. */
    private static <T> History.Call<T> recorded(Supplier<T> call) {
        return () -> {
            try {
                return call.get();
            } catch (ApiException.Unavailable e) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_UNAVAILABLE, e.getMessage(), 0, e.mayHaveTakenEffect(), Duration.ZERO, e);
            }
        };
    }

    private static final class Register extends RegisterWorkload {
        private final KeysClient kv;

        Register(KeysClient kv) {
            super(null);
            this.kv = kv;
        }

        @Override
        public String name() {
            return "sdk-register";
        }

        @Override
        Optional<String> read(String key, int client) throws IOException {
            return history.run(
                            key,
                            client,
                            new Read(),
                            recorded(() -> kv.get(key)
                                    .map(found -> new Output(true, found.text(), found.version()))
                                    .orElse(new Output(true, null, 0))))
                    .map(Output::value);
        }

        @Override
        void put(String key, int client, String value) throws IOException {
            history.run(key, client, new Write(value), recorded(() -> outputOf(kv.put(key, value))));
        }

        @Override
        void swap(String key, int client, String expected, String value) throws IOException {
            KeyComparison test = expected == null ? KeyComparison.absent(key) : KeyComparison.hasValue(key, expected);
            history.run(key, client, new Swap(expected, value), recorded(() -> {
                KeyEntry.Swapped cas = kv.compareAndSwap(test, value.getBytes(UTF_8));
                return new Output(cas.swapped(), RegisterModel.NOT_TOLD, cas.swapped() ? cas.version() : 0);
            }));
        }

        @Override
        void delete(String key, int client) throws IOException {
            history.run(key, client, new Delete(), recorded(() -> outputOf(kv.delete(key))));
        }

        private static Output outputOf(KeyEntry.Written written) {
            String previous = written.previous() != null && written.previous().hasValue()
                    ? written.previous().text()
                    : RegisterModel.NOT_TOLD;
            return new Output(
                    true, written.existed() ? previous : null, Objects.requireNonNullElse(written.version(), 0L));
        }
    }

    private static final class FencedCounter extends LockWorkload {
        private static final String KEY = "sdk-counter";

        private final KeysClient kv;

        FencedCounter(KeysClient kv) {
            super(null);
            this.kv = kv;
        }

        @Override
        public String name() {
            return "sdk-lock";
        }

        @Override
        public void step(int client, SplittableRandom random) throws IOException {
            try (HeldLock lock = kv.tryLock(name(), TTL, WAIT).orElse(null)) {
                if (lock != null) {
                    use(client, lock.token(), lock::isHeld, recorded(() -> increment(lock)));
                }
            } catch (ApiException.Unavailable e) {
                history.refused();
            }
        }

        private String increment(HeldLock lock) {
            long next = kv.get(KEY).map(entry -> Long.parseLong(entry.text())).orElse(0L) + 1;
            KeyTransaction.Outcome outcome =
                    kv.commit(KeyTransaction.when(lock.condition()).thenDo(KeyOperation.put(KEY, Long.toString(next))));
            if (outcome.succeeded()) {
                writes.add(new FencedWrite(lock.token(), next, outcome.version()));
            }
            return outcome.succeeded() ? "counter is " + next : "lock is lost";
        }
    }
}
