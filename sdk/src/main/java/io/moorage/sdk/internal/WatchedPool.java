package io.moorage.sdk.internal;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;

/** Ticks a {@link ConnectionPool} while it has connections. All pools share one daemon thread, which ends when it is idle. Thread-safe. */
@NullMarked
final class WatchedPool {
    private static final long TICK_MS = 250;
    private static final int MAX_IDLE = 64;

    private static final ScheduledThreadPoolExecutor TIMER =
            new ScheduledThreadPoolExecutor(1, task -> daemon("moorage-connections", task));

    static {
        TIMER.setKeepAliveTime(1, TimeUnit.SECONDS);
        TIMER.allowCoreThreadTimeOut(true);
    }

    final ConnectionPool connections;
    final ProxyLogins proxyLogins = new ProxyLogins();
    private final AtomicBoolean isTicking = new AtomicBoolean();
    private volatile boolean isClosed;

    WatchedPool(ConnectionPool.Trust trust) {
        connections = new ConnectionPool(trust, MAX_IDLE, true);
    }

    static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    ApiConnection take(Endpoint endpoint, LongPredicate givesUp) {
        ApiConnection connection = connections.take(endpoint, silentMs -> isClosed || givesUp.test(silentMs));
        keepTicking();
        return connection;
    }

    void release(ApiConnection connection, boolean isReadToEnd) {
        connections.release(connection, isReadToEnd && !isClosed);
        keepTicking();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A tick does not fail.
    private void keepTicking() {
        if (!isTicking.get() && !connections.isEmpty() && isTicking.compareAndSet(false, true)) {
            TIMER.schedule(this::tick, TICK_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void tick() {
        connections.tick();
        isTicking.set(false);
        keepTicking();
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Also ends the running attempts. */
    void close() {
        isClosed = true;
        connections.closeIdle();
    }
}
