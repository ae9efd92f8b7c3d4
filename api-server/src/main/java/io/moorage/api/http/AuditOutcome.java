package io.moorage.api.http;

import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.errors.RequestOutcome.Kind;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Decision;
import io.moorage.client.MoorageException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@link RequestOutcome} that a request or its error has stated, together with the decision about the sender's rights.
 *
 * @param status that describes what happened; the client may have got another one
 * @param isAllowed false for a refusal, and for a failure that came before the sender or any of its rights was known
 * @param rule that allowed the request, or the reason for its refusal; "" if no rule was asked
 */
@NullMarked
record AuditOutcome(Kind kind, int status, boolean isAllowed, String rule) {
    boolean isRefusal() {
        return kind == Kind.REFUSED;
    }

    boolean hasNoEffect() {
        return kind == Kind.REFUSED || kind == Kind.FAILED;
    }

    /** Describes a key of a request for many, which may lack a decision of its own. */
    static AuditOutcome ofKey(RequestOutcome stated, boolean isChange, @Nullable Decision decision) {
        boolean isAllowed = stated.kind() != Kind.REFUSED;
        String rule = stated.rule();
        if (decision != null
                && decision.allowed() == isAllowed
                && (rule.isEmpty() || rule.equals(decision.ruleWithoutKeys()))) {
            rule = decision.rule();
        }
        return new AuditOutcome(
                stated.kind() == Kind.UNKNOWN && !isChange ? Kind.FAILED : stated.kind(),
                stated.status(),
                isAllowed,
                rule.isEmpty() && !isAllowed ? "HTTP " + stated.status() : rule);
    }

    /** Describes a request that has its response. */
    static AuditOutcome of(HttpExchange exchange, Decision decision) {
        AuditDetails details = exchange.audit();
        AuditOutcome outcome = ofKey(details.outcome(exchange.outcome()), details.isChange, decision);
        if (outcome.status < 400) {
            return outcome;
        }
        if (details.hasEffect || (details.isIncomplete && !outcome.isRefusal())) {
            return outcome.isRefusal()
                    ? new AuditOutcome(Kind.PARTLY, outcome.status, false, outcome.rule)
                    : new AuditOutcome(Kind.PARTLY, outcome.status, decision.allowed(), decision.rule());
        }
        if (outcome.isRefusal() || isAdmitted(exchange)) {
            return outcome;
        }
        return new AuditOutcome(Kind.FAILED, outcome.status, false, decision.rule());
    }

    /** Whether a request that has failed came from a sender with rights for it, as far as they were checked. */
    private static boolean isAdmitted(HttpExchange exchange) {
        Authorizer authorizer = exchange.authorizer();
        if (!authorizer.lastScope().isEmpty() || exchange.audit().calls != null) {
            // Other keys of the request may have been allowed and changed.
            return true;
        }
        String volume = AuditedNames.volume(exchange);
        try {
            return !authorizer.principal().isAnonymous()
                    && (volume.isEmpty() || authorizer.sees(volume) || authorizer.mayOwn(volume));
        } catch (MoorageException e) {
            // The owners of the volumes are not known yet, so the request has not failed for lack of a right.
            return true;
        }
    }
}
