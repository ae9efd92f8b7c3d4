package io.moorage.mover.importing;

import io.moorage.protocol.v1.ImportPass;
import io.moorage.protocol.v1.ImportStep;
import org.jspecify.annotations.NullMarked;

/**
 * Decides from the passes of a job whether another one follows. Not thread-safe.
 *
 * <p>To finish, a thorough pass must compare everything. If it changes something, a plain pass follows, which shows whether applications
 * still write. If that one changes something too, the next pass is thorough again.
 */
@NullMarked
final class PassSeries {
    /** A pass with at most so many changes takes little longer than one without. */
    private static final int FEW_CHANGES = 100;

    /** So many passes in a row may fail to read some objects before these count as obstacles. */
    private static final int MAX_FAILING_PASSES = 4;

    /** With more passes that change something, the applications have not stopped. */
    private static final int MAX_CHANGING_PASSES = 4;

    private final ImportStep step;
    private long formerChanges = Long.MAX_VALUE;
    private int failingPasses;
    private int changingPasses;
    private boolean isThorough;
    private boolean isSettled;
    private boolean isVerified;

    PassSeries(ImportStep step) {
        this.step = step;
        this.isThorough = step == ImportStep.IMPORT_STEP_FINISH;
    }

    /** Whether the next pass compares tags, locks and headers even if that takes a request for each version. */
    boolean isThorough() {
        return isThorough;
    }

    boolean wouldVerify(ImportPass pass) {
        return step == ImportStep.IMPORT_STEP_FINISH
                && pass.getChanges() == 0
                && pass.getBlocking().getCount() == 0;
    }

    void add(ImportPass pass) {
        boolean hasFailed = pass.getFailures() > 0;
        failingPasses = hasFailed ? failingPasses + 1 : 0;
        boolean awaitsRetry = (hasFailed && failingPasses < MAX_FAILING_PASSES) || pass.getUnfinished();
        isVerified = wouldVerify(pass);
        if (step == ImportStep.IMPORT_STEP_FINISH) {
            changingPasses += pass.getChanges() > 0 && !awaitsRetry ? 1 : 0;
            isSettled = !awaitsRetry
                    && (pass.getChanges() == 0
                            || pass.getBlocking().getCount() > 0
                            || changingPasses >= MAX_CHANGING_PASSES);
            isThorough = hasFailed || !isThorough;
        } else {
            // A source that changes as fast as it is copied never has few changes.
            boolean hasFewChanges = pass.getChanges() <= FEW_CHANGES || pass.getChanges() > formerChanges / 2;
            isSettled = step == ImportStep.IMPORT_STEP_PLAN || (hasFewChanges && !awaitsRetry);
        }
        formerChanges = pass.getChanges();
    }

    /** Whether another pass at once would gain little. */
    boolean isSettled() {
        return isSettled;
    }

    boolean isVerified() {
        return isVerified;
    }
}
