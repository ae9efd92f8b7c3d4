package io.moorage.client.kv;

import io.moorage.client.MoorageException;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Transact;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A transaction has run once, but the values that it returned are gone: it was repeated too late, or a server had no memory for them.
 * {@link #mayHaveTakenEffect} tells whether the branch that ran has writes; they have taken effect then.
 */
@NullMarked
public final class AnswerLostException extends MoorageException {
    private static final long serialVersionUID = 1L;

    private AnswerLostException(Result result, boolean hasWritten) {
        super(
                ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN,
                (hasWritten ? "the request took effect" : "the request ran and changed nothing") + " at version "
                        + result.getVersion()
                        + (result.getTransact().getSucceeded() ? "" : ", where its comparisons did not hold")
                        + ", but its answer was lost, and the values in it are no longer kept; "
                        + (hasWritten ? "do not repeat it" : "send it again as a new request"),
                0,
                hasWritten,
                Duration.ZERO,
                null);
    }

    /** Throws if a result lacks values that the first answer had. */
    static void check(Transact transact, Result result) {
        if (isAbridged(result)) {
            throw of(transact, result);
        }
    }

    /** Returns the failure of a transaction whose result cannot be passed on. */
    public static AnswerLostException of(Transact transact, Result result) {
        return new AnswerLostException(
                result,
                writes(result.getTransact().getSucceeded() ? transact.getSuccessList() : transact.getOtherwiseList()));
    }

    /** A node that has restarted does not say what it has left out. So every gap counts. */
    private static boolean isAbridged(Result result) {
        return result.getReplayed()
                && !result.getWhole()
                && result.getTransact().getResultsList().stream()
                        .anyMatch(each -> lacksValue(each.getEntry())
                                || lacksValue(each.getPrevious())
                                || (each.getTruncated() && each.getEntriesCount() == 0));
    }

    private static boolean lacksValue(KeyValue key) {
        return key.getValueOmitted() && key.getEntry().getSize() <= StoreLimits.MAX_VALUE_BYTES;
    }

    static boolean writes(List<KvOperation> operations) {
        return operations.stream().anyMatch(operation -> !operation.hasGet() && !operation.hasRange());
    }
}
