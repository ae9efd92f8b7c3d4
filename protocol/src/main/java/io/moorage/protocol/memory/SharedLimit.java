package io.moorage.protocol.memory;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds something that users share, so that no user can lock out the others. Thread-safe.
 *
 * <p>Any user gets from the {@code limit}, so a user who is alone can take all of it. A reserve of a quarter as much lies beyond. A user
 * gets from the reserve only while having less than the reserve has free. So the user who exhausted the limit gets none, and every other
 * one leaves about half of what they found (the dynamic thresholds with which switches share packet buffers; Choudhury and Hahne, 1998).
 */
@NullMarked
public final class SharedLimit {
    /** Where it is bound, it turns each wait that the present thread asks for into the wait that applies. */
    public static final ScopedValue<UnaryOperator<Duration>> WAIT_RULE = ScopedValue.newInstance();

    /** Ends the name of a share that anybody can use. All such shares together get at most half of the reserve. */
    public static final String ANONYMOUS = " (anonymous)";

    private record Waiter(String user, int amount, Condition admitted) {}

    private final int limit;
    private final ReentrantLock lock = new ReentrantLock();
    private final Deque<Waiter> waiters = new ArrayDeque<>();

    /** Has only users who hold something. */
    private final Map<String, Integer> takenByUser = new HashMap<>();

    private int taken;
    private volatile int waiting;

    public SharedLimit(int limit) {
        this.limit = limit;
    }

    /** Returns how much all users together can have. */
    public static int withReserve(int limit) {
        return limit + Math.max(1, limit / 4);
    }

    /** Returns the limit that makes up a total together with its reserve. */
    public static int withoutReserve(int total) {
        return total / 5 * 4;
    }

    /** Whether a user who has {@code own} of a {@code total} may have one more. For callers that count by themselves. */
    public static boolean admits(int limit, long total, long own) {
        return total < limit || own < withReserve(limit) - total;
    }

    /** Takes an amount without waiting. If it returns true, the caller must {@link #release} it. */
    public boolean tryAcquire(String user, int amount) {
        lock.lock();
        try {
            return take(user, amount, waiters.isEmpty());
        } finally {
            lock.unlock();
        }
    }

    /** Like {@link #tryAcquire(String, int)}, but waits. Waiters get from the limit in the order of their arrival. */
    public boolean tryAcquire(String user, int amount, Duration wait) throws InterruptedException {
        if (tryAcquire(user, amount)) {
            return true;
        }
        Duration allowed = WAIT_RULE.orElse(UnaryOperator.identity()).apply(wait);
        Waiter turn = new Waiter(user, amount, lock.newCondition());
        lock.lock();
        try {
            waiters.add(turn);
            waiting = waiters.size();
            for (long leftNanos = allowed.toNanos(); !take(user, amount, turn.equals(waiters.peek())); ) {
                if (leftNanos <= 0) {
                    return false;
                }
                leftNanos = turn.admitted().awaitNanos(leftNanos);
            }
            return true;
        } finally {
            waiters.remove(turn);
            waiting = waiters.size();
            wakeAdmitted();
            lock.unlock();
        }
    }

    /** Takes an amount that the user can do without, but only from the first half of the limit. */
    public boolean tryAcquireSpare(String user, int amount) {
        lock.lock();
        try {
            return taken + amount <= limit / 2 && take(user, amount, waiters.isEmpty());
        } finally {
            lock.unlock();
        }
    }

    /** Returns how many callers wait. Takes no lock. */
    public int waiting() {
        return waiting;
    }

    /** Returns how much all users have. */
    public int taken() {
        lock.lock();
        try {
            return taken;
        } finally {
            lock.unlock();
        }
    }

    /** Leaves the others asleep, because one user may have hundreds of waiters. */
    private void wakeAdmitted() {
        boolean isNext = true;
        for (Waiter waiter : waiters) {
            if (hasRoom(waiter.user(), waiter.amount(), isNext)) {
                waiter.admitted().signal();
            }
            isNext = false;
        }
    }

    private boolean hasRoom(String user, int amount, boolean isNext) {
        int most = user.endsWith(ANONYMOUS) ? limit + (withReserve(limit) - limit) / 2 : withReserve(limit);
        return (isNext && taken + amount <= limit) || takenByUser.getOrDefault(user, 0) + amount <= most - taken;
    }

    private boolean take(String user, int amount, boolean isNext) {
        if (!hasRoom(user, amount, isNext)) {
            return false;
        }
        taken += amount;
        takenByUser.merge(user, amount, Integer::sum);
        return true;
    }

    public void release(String user, int amount) {
        lock.lock();
        try {
            taken -= amount;
            takenByUser.computeIfPresent(user, (name, own) -> own == amount ? null : own - amount);
            wakeAdmitted();
        } finally {
            lock.unlock();
        }
    }
}
