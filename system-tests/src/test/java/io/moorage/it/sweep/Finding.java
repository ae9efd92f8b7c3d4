package io.moorage.it.sweep;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;

/** A broken promise. It ends its round. */
@NullMarked
final class Finding extends AssertionError {
    private static final long serialVersionUID = 1;

    /** Enough for a node to notice damage, and for the operator's next routine round. */
    static final Duration PATIENCE = Duration.ofSeconds(Long.getLong("moorage.sweep.patience", 150));

    /** The check or command that has failed. Findings are counted by it. */
    final String check;

    Finding(String check, String what) {
        super(check + ": " + what);
        this.check = check;
    }

    static void unless(boolean holds, String check, String what) {
        if (!holds) {
            throw new Finding(check, what);
        }
    }

    static void unlessSoon(String check, Callable<String> problem) {
        unlessSoon(check, PATIENCE, problem);
    }

    /** Waits until {@code problem} returns "". An exception counts as a problem that may pass, and a Finding does not. */
    static void unlessSoon(String check, Duration limit, Callable<String> problem) {
        Stopwatch waited = Stopwatch.createStarted();
        while (true) {
            String last;
            try {
                last = problem.call();
            } catch (Exception e) {
                last = e.toString();
            }
            if (last.isEmpty()) {
                return;
            }
            unless(waited.elapsed().compareTo(limit) < 0, check, last);
            Uninterruptibles.sleepUninterruptibly(waited.elapsed().dividedBy(10).plusMillis(100));
        }
    }
}
