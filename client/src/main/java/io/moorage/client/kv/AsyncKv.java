package io.moorage.client.kv;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.kv.Kv.Cas;
import io.moorage.client.kv.Kv.ChangeQuery;
import io.moorage.client.kv.Kv.ChangeSet;
import io.moorage.client.kv.Kv.KvPage;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.v1.Compare;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvResult;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.TransactResult;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The calls of {@link Kv} with futures, which fail with a {@link io.moorage.client.MoorageException} as their cause. A call beyond the
 * limit runs in the caller's thread, which slows a caller that is faster than the cluster. Thread-safe.
 *
 * @deprecated Applications use the client in {@code moorage-sdk}, with an executor of their own.
 */
@Deprecated
@NullMarked
public final class AsyncKv implements AutoCloseable {
    private static final int MAX_CALLS = 4096;

    private final Kv kv;
    private final ExecutorService executor;

    /** Creates an instance that runs up to {@code maxCalls} calls at once, 1 to 4096. */
    public AsyncKv(Kv kv, int maxCalls) {
        if (maxCalls < 1 || maxCalls > MAX_CALLS) {
            throw new IllegalArgumentException("maxCalls is " + maxCalls + "; it must be from 1 to " + MAX_CALLS);
        }
        this.kv = kv;
        this.executor = new ThreadPoolExecutor(
                0,
                maxCalls,
                10,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                DaemonThreads.named("kv"),
                (call, pool) -> {
                    // CallerRunsPolicy would drop the call, and its future would never complete.
                    if (pool.isShutdown()) {
                        throw new RejectedExecutionException("this AsyncKv is closed");
                    }
                    call.run();
                });
    }

    public CompletableFuture<Optional<KeyValue>> get(String key, CallOptions call) {
        return CompletableFuture.supplyAsync(() -> kv.get(key, call), executor);
    }

    public CompletableFuture<KvResult> put(String key, ByteString value, KvPutOptions options, CallOptions call) {
        return CompletableFuture.supplyAsync(() -> kv.put(key, value, options, call), executor);
    }

    public CompletableFuture<Cas> compareAndSwap(
            Compare expected, ByteString value, KvPutOptions options, CallOptions call) {
        return CompletableFuture.supplyAsync(() -> kv.compareAndSwap(expected, value, options, call), executor);
    }

    public CompletableFuture<KvResult> delete(String key, CallOptions call) {
        return CompletableFuture.supplyAsync(() -> kv.delete(key, call), executor);
    }

    public CompletableFuture<TransactResult> transact(Transact transact, CallOptions call) {
        return CompletableFuture.supplyAsync(() -> kv.transact(transact, call), executor);
    }

    public CompletableFuture<KvPage> range(
            String prefix, String startAfter, int limit, boolean keysOnly, CallOptions call) {
        return CompletableFuture.supplyAsync(() -> kv.range(prefix, startAfter, limit, keysOnly, call), executor);
    }

    public CompletableFuture<ChangeSet> changes(ChangeQuery query, Duration wait) {
        return CompletableFuture.supplyAsync(() -> kv.changes(query, wait), executor);
    }

    /** Refuses further calls. Running ones continue. */
    @Override
    public void close() {
        executor.shutdown();
    }
}
