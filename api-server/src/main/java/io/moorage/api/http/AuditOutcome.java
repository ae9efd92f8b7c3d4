package io.moorage.api.http;

import io.moorage.api.errors.Problem;
import io.moorage.api.limits.LimitExceededException;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Decision;
import io.moorage.api.security.KeyRefusal;
import io.moorage.api.security.token.InvalidTokenException;
import io.moorage.client.MoorageException;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.v1.ErrorCode;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How a request, or one key of it, has ended. The status alone does not tell: S3 and STS refuse credentials with 400 and rates with 503, and
 * the console refuses with a redirect.
 *
 * @param status that describes what happened; the client may have got another one
 * @param isAllowed false for a refusal, and for a failure that came before the sender or any of its rights was known
 * @param rule that allowed the request, or the reason for its refusal; "" if that is not known
 */
@NullMarked
record AuditOutcome(Kind kind, int status, boolean isAllowed, String rule) {
    /** The values of the field {@code outcome}. */
    enum Kind {
        DONE,
        /** The change is stored, and the operator carries it out. */
        ACCEPTED,
        PARTLY,
        /** Because of the sender's credentials, rights or rate, or of a lock. It had no effect. */
        REFUSED,
        /** For another reason. It had no effect. */
        FAILED,
        /** A change has failed in a way that leaves open whether it took effect. */
        UNKNOWN;

        final String word = name().toLowerCase(Locale.ROOT);
    }

    private static final int UNAUTHORIZED = 401;
    private static final int NOT_FOUND = 404;

    boolean isRefusal() {
        return kind == Kind.REFUSED;
    }

    boolean hasNoEffect() {
        return kind == Kind.REFUSED || kind == Kind.FAILED;
    }

    /** Judges a key of a request for many, which has only a status and perhaps a decision of its own. */
    static AuditOutcome ofKey(int status, boolean isChange, @Nullable Decision decision) {
        Kind kind = kindOf(status, isChange);
        boolean isAllowed = kind != Kind.REFUSED;
        return new AuditOutcome(
                kind, status, isAllowed, decision != null && decision.allowed() == isAllowed ? decision.rule() : "");
    }

    private static Kind kindOf(int status, boolean isChange) {
        return switch (status) {
            case 202 -> Kind.ACCEPTED;
            case 207 -> Kind.PARTLY;
            case 401, 403, 421, 423, 429 -> Kind.REFUSED;
            // A handler may have done some of its steps, even if the last one is known to have failed.
            case 500, 502, 503, 504 -> isChange ? Kind.UNKNOWN : Kind.FAILED;
            default -> status < 400 ? Kind.DONE : Kind.FAILED;
        };
    }

    /** Judges a request that has its response. */
    static AuditOutcome of(HttpExchange exchange, int status) {
        AuditDetails details = exchange.audit();
        Decision decision = exchange.authorizer().lastDecision();
        Kind kind = kindOf(status, details.isChange);
        if (details.refusal != null) {
            return refused(status < 400 ? UNAUTHORIZED : status, details.refusal);
        }
        if (status < 400) {
            return new AuditOutcome(kind, status, true, decision.allowed() ? decision.rule() : "");
        }
        if (details.isIncomplete && (details.isChange || kind != Kind.REFUSED)) {
            return new AuditOutcome(Kind.PARTLY, status, true, decision.rule());
        }
        String reason = refusalIn(details.failure);
        if (reason != null) {
            return refused(status, reason);
        }
        if (!decision.allowed() && kind != Kind.UNKNOWN) {
            return refused(status, decision.rule());
        }
        if (kind == Kind.REFUSED && !hasCode(details.failure, ErrorCode.ERROR_CODE_KEY_UNAVAILABLE)) {
            return refused(status, "");
        }
        return ofFailure(exchange, status, kind == Kind.UNKNOWN || mayHaveTakenEffect(details.failure));
    }

    private static AuditOutcome ofFailure(HttpExchange exchange, int status, boolean mayHaveEffect) {
        Authorizer authorizer = exchange.authorizer();
        Kind kind = mayHaveEffect ? Kind.UNKNOWN : Kind.FAILED;
        if (!authorizer.lastScope().isEmpty() || exchange.audit().calls != null) {
            return new AuditOutcome(
                    kind, status, true, authorizer.lastDecision().rule());
        }
        if (authorizer.principal().isAnonymous()) {
            return new AuditOutcome(Kind.FAILED, status, false, "");
        }
        String volume = AuditedNames.volume(exchange);
        if (volume.isEmpty() || maySee(authorizer, volume)) {
            return new AuditOutcome(kind, status, true, "");
        }
        // A caller without rights is told that the volume does not exist.
        return status == NOT_FOUND
                ? refused(status, "no grant shows the volume")
                : new AuditOutcome(kind, status, false, "");
    }

    private static boolean maySee(Authorizer authorizer, String volume) {
        try {
            return authorizer.sees(volume) || authorizer.mayOwn(volume);
        } catch (MoorageException e) {
            // The owners of the volumes are not known yet, so the request was not refused for lack of a right.
            return true;
        }
    }

    private static AuditOutcome refused(int status, String reason) {
        return new AuditOutcome(Kind.REFUSED, status, false, reason);
    }

    /** Returns the reason if an error is a refusal whatever its status; else null. Other messages could quote a secret or a key. */
    private static @Nullable String refusalIn(@Nullable Throwable failure) {
        if (failure == null) {
            return null;
        }
        Throwable cause = failure instanceof LimitExceededException ? failure : failure.getCause();
        if (cause instanceof LimitExceededException
                || cause instanceof InvalidTokenException
                || cause instanceof KeyRefusal) {
            return Reasons.of(cause);
        }
        return hasCode(failure, ErrorCode.ERROR_CODE_LOCKED) ? "Object Lock" : null;
    }

    private static boolean hasCode(@Nullable Throwable failure, ErrorCode code) {
        return failure instanceof MoorageException ofCluster && ofCluster.code() == code;
    }

    private static boolean mayHaveTakenEffect(@Nullable Throwable failure) {
        return (failure instanceof MoorageException ofCluster && ofCluster.mayHaveTakenEffect())
                || (failure instanceof Problem problem && problem.mayHaveTakenEffect());
    }
}
