package io.moorage.node.raft.ratis;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.NullMarked;

/**
 * Wakes the thread that applies a group's log. Ratis' own signal is lost if it comes just before the thread waits, so the thread looks
 * for work ten times a second: {@code docs/development/upstream/ratis.md#lost-signal}. This signal is kept until the thread waits.
 * Thread-safe.
 */
@NullMarked
public final class UpdaterSignal extends AwaitForSignal {
    /** For work that Ratis does not signal. None is known. */
    private static final long LONGEST_WAIT_MS = 2000;

    private final Semaphore signals = new Semaphore(1);

    UpdaterSignal(Object name) {
        super(name);
    }

    /** Replaces the signal of a division that has started, unless that has been done. Ratis has no public way to it. */
    public static void install(RaftServer.Division division) throws ReflectiveOperationException {
        Object updater = get(get(division, "getState"), "getStateMachineUpdater");
        Field field = updater.getClass().getDeclaredField("awaitForSignal");
        field.setAccessible(true);
        if (!(field.get(updater) instanceof UpdaterSignal)) {
            field.set(updater, new UpdaterSignal(updater));
        }
    }

    private static Object get(Object owner, String getter) throws ReflectiveOperationException {
        Method method = owner.getClass().getDeclaredMethod(getter);
        method.setAccessible(true);
        return method.invoke(owner);
    }

    @Override
    public boolean await(long ignoredTime, TimeUnit ignoredUnit) throws InterruptedException {
        boolean isSignaled = signals.tryAcquire(LONGEST_WAIT_MS, TimeUnit.MILLISECONDS);
        signals.drainPermits();
        return isSignaled;
    }

    @Override
    public void signal() {
        signals.release();
    }
}
