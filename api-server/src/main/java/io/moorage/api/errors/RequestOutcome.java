package io.moorage.api.errors;

import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.ErrorCode;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * How a request, or one key of it, has ended. Each {@link HttpError} states this for the audit log, because a status does not always
 * show it: STS refuses credentials with 400, S3 refuses a rate with 503, and a hidden resource is refused with 404.
 *
 * @param rule the reason for a refusal; "" if that is the request's denied decision. It must quote no secret and no key of a volume
 */
@NullMarked
public record RequestOutcome(Kind kind, int status, String rule) {
    public static final String OBJECT_LOCK = "Object Lock";

    /** The values of the field {@code outcome}. */
    public enum Kind {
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

        private final String word = name().toLowerCase(Locale.ROOT);

        public String word() {
            return word;
        }
    }

    /** Returns the outcome that HTTP gives a status. */
    public static RequestOutcome of(int status) {
        Kind kind = switch (status) {
            case 202 -> Kind.ACCEPTED;
            case 207 -> Kind.PARTLY;
            case 401, 403, 421, 429 -> Kind.REFUSED;
            // A handler may have done some of its steps, even if the last one is known to have failed.
            case 500, 502, 503, 504 -> Kind.UNKNOWN;
            default -> status < 400 ? Kind.DONE : Kind.FAILED;
        };
        return new RequestOutcome(kind, status, "");
    }

    /** Returns the outcome of a failure of the cluster, which is answered with a status. */
    public static RequestOutcome of(int status, MoorageException failure) {
        if (failure.code() == ErrorCode.ERROR_CODE_LOCKED) {
            return refused(status, OBJECT_LOCK);
        }
        return failure.mayHaveTakenEffect() ? new RequestOutcome(Kind.UNKNOWN, status, "") : of(status);
    }

    public static RequestOutcome refused(int status, String rule) {
        return new RequestOutcome(Kind.REFUSED, status, rule);
    }
}
