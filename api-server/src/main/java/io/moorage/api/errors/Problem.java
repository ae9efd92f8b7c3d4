package io.moorage.api.errors;

import io.javalin.http.Context;
import io.moorage.client.BodyLengthException;
import io.moorage.client.MoorageException;
import io.moorage.client.kv.AnswerLostException;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.sdk.internal.wire.Wire;
import io.moorage.sdk.model.ProblemDocument;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Set;

/** An error response of the JSON APIs: a problem document (RFC 9457). */
public final class Problem extends HttpError {
    private static final long serialVersionUID = 1L;

    private static final String TYPE_BASE = "https://moorage.io/problems/";

    /** The group remembers these temporary refusals, so a retry needs a new request number. */
    private static final Set<RefusalReason> BUSY = Set.of(
            RefusalReason.REFUSAL_REASON_VOLUME_RESTORING,
            RefusalReason.REFUSAL_REASON_CLONE_COPYING,
            RefusalReason.REFUSAL_REASON_CLONE_UNFINISHED);

    private final String code;
    private Long currentVersion;
    private Long horizon;
    private Boolean mayHaveTakenEffect;
    private String reason;

    /** @param code kebab-case, the end of the problem's type */
    public Problem(int status, String code, String detail) {
        super(status, detail);
        this.code = code;
    }

    public static Problem invalid(String detail) {
        return new Problem(400, "invalid-argument", detail);
    }

    public static Problem notFound(String detail) {
        return new Problem(404, "not-found", detail);
    }

    /** @param rule for the audit log; see {@link RequestOutcome#rule} */
    public static Problem forbidden(String rule, String detail) {
        Problem problem = new Problem(403, "forbidden", detail);
        problem.refusedBy(rule);
        return problem;
    }

    /** @param detail is also the rule in the audit log, so it must not quote the credentials */
    public static Problem unauthenticated(String detail) {
        Problem problem = new Problem(401, "unauthenticated", detail);
        problem.refusedBy(detail);
        return problem;
    }

    /** The response to a path that this server does not serve. */
    public static Problem noRoute(String detail) {
        Problem problem = notFound(detail);
        problem.reason = ProblemDocument.NO_ROUTE;
        return problem;
    }

    /** The response to a repeated completion of an upload whose first attempt is still running. */
    public static Problem stillVerifying() {
        Problem problem = new Problem(
                503, "unavailable", "an earlier request is still verifying the digest of this upload; repeat this one");
        problem.reason = ProblemDocument.VERIFYING;
        return problem.withPossibleEffect().header("Retry-After", "1");
    }

    /** The response to a failure of the cluster. */
    public static Problem of(MoorageException e) {
        String code = e.code()
                .name()
                .substring("ERROR_CODE_".length())
                .toLowerCase(Locale.ROOT)
                .replace('_', '-');
        String detail = Reasons.of(e);
        if (e instanceof BodyLengthException) {
            code = "length-mismatch";
        }
        if (e.mayHaveTakenEffect() && !(e instanceof AnswerLostException)) {
            detail += ". It may nevertheless have taken effect, or may yet do so: look before you repeat it";
        }
        Problem problem = new Problem(status(e.code()), known(code), detail);
        problem.answers(e);
        if (e.code() == ErrorCode.ERROR_CODE_PRECONDITION_FAILED) {
            problem.currentVersion = e.currentVersion();
        }
        if (e.code() == ErrorCode.ERROR_CODE_COMPACTED && e.currentVersion() > 0) {
            problem.horizon = e.currentVersion();
        }
        if (BUSY.contains(e.refusal().getReason())) {
            problem.reason = ProblemDocument.VOLUME_BUSY;
        }
        if (e.mayHaveTakenEffect()) {
            problem.mayHaveTakenEffect = true;
        }
        return problem;
    }

    private static String known(String code) {
        return switch (code) {
            case "group-not-found", "not-leader", "extent-missing", "corrupt" -> "unavailable";
            default -> code;
        };
    }

    private static int status(ErrorCode code) {
        return switch (code) {
            case ERROR_CODE_INVALID_ARGUMENT -> 400;
            case ERROR_CODE_NOT_FOUND, ERROR_CODE_VOLUME_NOT_FOUND -> 404;
            case ERROR_CODE_UPLOAD_EXPIRED -> 408;
            case ERROR_CODE_ALREADY_EXISTS, ERROR_CODE_NOT_EMPTY, ERROR_CODE_UNSAFE, ERROR_CODE_CONFLICT -> 409;
            case ERROR_CODE_READ_ONLY, ERROR_CODE_MOUNTED_EXCLUSIVELY -> 409;
            case ERROR_CODE_COMPACTED -> 410;
            case ERROR_CODE_PRECONDITION_FAILED -> 412;
            case ERROR_CODE_TOO_LARGE -> 413;
            case ERROR_CODE_LOCKED, ERROR_CODE_KEY_UNAVAILABLE -> 423;
            case ERROR_CODE_QUOTA_EXCEEDED, ERROR_CODE_DISK_FULL -> 507;
            case ERROR_CODE_INTERNAL, ERROR_CODE_UNSPECIFIED, UNRECOGNIZED -> 500;
            default -> 503;
        };
    }

    public Problem withCurrentVersion(long version) {
        currentVersion = version;
        return this;
    }

    public Problem withPossibleEffect() {
        mayHaveTakenEffect = true;
        endsAs(RequestOutcome.Kind.UNKNOWN);
        return this;
    }

    @Override
    public Problem header(String name, String value) {
        super.header(name, value);
        return this;
    }

    @Override
    public void write(Context context, String requestId) {
        writeHead(context);
        context.contentType("application/problem+json");
        try {
            context.result(Wire.JSON.writeValueAsBytes(body(context.req().getRequestURI(), requestId)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The JSON document. */
    public ProblemDocument body(String instance, String requestId) {
        String title = Character.toUpperCase(code.charAt(0)) + code.substring(1).replace('-', ' ');
        return new ProblemDocument(
                TYPE_BASE + code,
                title,
                status(),
                getMessage(),
                instance,
                requestId,
                currentVersion,
                horizon,
                mayHaveTakenEffect,
                reason);
    }
}
