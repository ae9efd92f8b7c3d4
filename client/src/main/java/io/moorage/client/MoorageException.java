package io.moorage.client;

import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RefusalDetail;
import java.time.Duration;

/**
 * A call failed, after all retries. The code tells the kind of failure; the message names the field, the value and the
 * remedy, and is not for programs.
 */
public class MoorageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;
    private final long currentVersion;
    private final boolean mayHaveTakenEffect;
    private final Duration retryAfter;
    private RefusalDetail refusal = RefusalDetail.getDefaultInstance();

    public MoorageException(
            ErrorCode code,
            String message,
            long currentVersion,
            boolean mayHaveTakenEffect,
            Duration retryAfter,
            Throwable cause) {
        super(message, cause);
        this.code = code;
        this.currentVersion = currentVersion;
        this.mayHaveTakenEffect = mayHaveTakenEffect;
        this.retryAfter = retryAfter;
    }

    /** A failure without effect that repeating the call does not cure. */
    public MoorageException(ErrorCode code, String message) {
        this(code, message, 0, false, Duration.ZERO, null);
    }

    /** A failure without effect that may pass: repeat the call after the given time. */
    public static MoorageException retryable(ErrorCode code, String message, Duration retryAfter) {
        return new MoorageException(code, message, 0, false, retryAfter, null);
    }

    /** Adds the reason of a group's refusal to a new exception, and returns that exception. */
    public MoorageException because(RefusalDetail detail) {
        refusal = detail;
        return this;
    }

    /** Why a group refused the call. The reason is UNSPECIFIED if only the code is known. */
    public RefusalDetail refusal() {
        return refusal;
    }

    public ErrorCode code() {
        return code;
    }

    /**
     * With PRECONDITION_FAILED the version that the key has, 0 if it does not exist; with COMPACTED the oldest version
     * from which changes are retained, 0 if unknown.
     */
    public long currentVersion() {
        return currentVersion;
    }

    /** Whether the outcome is unknown: the command was sent, and may have been applied or may still be. */
    public boolean mayHaveTakenEffect() {
        return mayHaveTakenEffect;
    }

    /** How long to wait before repeating the call; zero: repeat at once, or not at all. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
