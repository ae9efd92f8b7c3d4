package io.moorage.sdk.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.sdk.model.ProblemDocument;
import io.moorage.sdk.model.Wire;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A call has failed. The nested subclasses tell how; this class itself stands for a bug, or for an answer that makes no sense. */
@NullMarked
public class ApiException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int MAX_DETAIL_LENGTH = 2000;

    private static final String MOORAGE = "https://moorage.io/problems/";

    /** Begins the code of an answer that no API server has sent. */
    private static final String FOREIGN = "http-";

    private final ProblemDocument problem;

    private ApiException(ProblemDocument problem, @Nullable Throwable cause) {
        super(problem.detail(), cause);
        this.problem = problem;
    }

    /** The request or the URL of the client is wrong, or the request is too large. */
    public static final class Invalid extends ApiException {
        private static final long serialVersionUID = 1L;

        private Invalid(ProblemDocument problem, @Nullable Throwable cause) {
            super(problem, cause);
        }
    }

    /** The credentials are wrong (status 401), or lack a right (status 403). */
    public static final class Denied extends ApiException {
        private static final long serialVersionUID = 1L;

        private Denied(ProblemDocument problem, @Nullable Throwable cause) {
            super(problem, cause);
        }
    }

    /** The volume, file, key or other thing does not exist. */
    public static final class NotFound extends ApiException {
        private static final long serialVersionUID = 1L;

        private NotFound(ProblemDocument problem, @Nullable Throwable cause) {
            super(problem, cause);
        }
    }

    /** The present state forbids the request: the name is taken, the directory is not empty, or the file is locked. */
    public static final class Conflict extends ApiException {
        private static final long serialVersionUID = 1L;

        private Conflict(ProblemDocument problem, @Nullable Throwable cause) {
            super(problem, cause);
        }
    }

    /** The condition of a write or a read does not hold. */
    public static final class ConditionFailed extends ApiException {
        private static final long serialVersionUID = 1L;

        private ConditionFailed(ProblemDocument problem, @Nullable Throwable cause) {
            super(problem, cause);
        }

        /** Returns the version that the entry has; 0 if it does not exist. */
        public OptionalLong currentVersion() {
            return number(problem().currentVersion());
        }
    }

    /** The earlier state or the changes are no longer retained. */
    public static final class Compacted extends ApiException {
        private static final long serialVersionUID = 1L;

        private Compacted(ProblemDocument problem, @Nullable Throwable cause) {
            super(problem, cause);
        }

        /** Returns the version up to which changes are gone. */
        public OptionalLong horizon() {
            return number(problem().horizon());
        }
    }

    /** A quota is exceeded, or the disks are full. */
    public static final class NoSpace extends ApiException {
        private static final long serialVersionUID = 1L;

        private NoSpace(ProblemDocument problem, @Nullable Throwable cause) {
            super(problem, cause);
        }
    }

    /** The cluster has not answered, only a gateway has, or a rate limit has applied, for the whole retry time. See {@link #mayHaveTakenEffect}. */
    public static final class Unavailable extends ApiException {
        private static final long serialVersionUID = 1L;

        private Unavailable(ProblemDocument problem, @Nullable Throwable cause) {
            super(problem, cause);
        }
    }

    /**
     * Describes a request that this client refuses to send.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public static ApiException invalid(String message) {
        return new Invalid(local("invalid-argument", message), null);
    }

    /**
     * Describes a call that got no answer.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public static ApiException unavailable(String message, @Nullable Throwable cause) {
        return new Unavailable(local("unavailable", message), cause);
    }

    /**
     * Describes an answer that has another version than the request has demanded.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public static ApiException conditionFailed(String message, long currentVersion) {
        return new ConditionFailed(
                new ProblemDocument("precondition-failed", "", 412, message, "", "", currentVersion, null, null), null);
    }

    /**
     * Describes a failure of this client that has no subclass.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public static ApiException failed(String message, @Nullable Throwable cause) {
        return new ApiException(local("failed", message), cause);
    }

    private static ProblemDocument local(String code, String message) {
        return new ProblemDocument(code, "", 0, message, "", "", null, null, null);
    }

    /**
     * Reads a response that is no success of Moorage. Unless its body is a problem document of an API server, it says nothing about the
     * volume: the result is then {@link Invalid}, {@link Denied} or {@link Unavailable}, with a code such as http-404.
     */
    public static ApiException of(int status, byte[] body, String requestId) {
        return read(status, body, requestId, FOREIGN);
    }

    /** Like {@link #of(int, byte[], String)}, for a response whose status is known to be true, such as a Status of Kubernetes. */
    static ApiException ofTrusted(int status, byte[] body, String requestId) {
        return read(status, body, requestId, "status-");
    }

    private static ApiException read(int status, byte[] body, String requestId, String otherCode) {
        ProblemDocument sent = local(otherCode + status, "");
        try {
            JsonNode json = Wire.JSON.readTree(body);
            sent = json.path("type").asText().startsWith(MOORAGE)
                    ? Wire.JSON.treeToValue(json, ProblemDocument.class)
                    : local(
                            sent.type(),
                            json.path("message")
                                    .asText(json.path("detail")
                                            .asText(json.path("reason").asText(""))));
        } catch (IOException e) {
            // The status has to suffice.
        }
        String detail = sent.detail().length() > MAX_DETAIL_LENGTH
                ? sent.detail().substring(0, MAX_DETAIL_LENGTH) + "…"
                : sent.detail();
        if (sent.type().startsWith(FOREIGN)) {
            detail = "the answer with HTTP status " + status + (detail.isEmpty() ? "" : " (" + detail + ")")
                    + " is not from Moorage; check the gateway, or is this the address of a Moorage API server?"
                    + (status / 100 == 2
                            ? " A gateway must pass the header " + AnswerOrigin.HEADER + " unchanged."
                            : "");
        }
        return of(
                new ProblemDocument(
                        sent.type(),
                        sent.title(),
                        status,
                        detail.isEmpty() ? "the server answered with HTTP status " + status : detail,
                        sent.instance(),
                        sent.requestId().isEmpty() ? requestId : sent.requestId(),
                        sent.currentVersion(),
                        sent.horizon(),
                        sent.mayHaveTakenEffect(),
                        sent.reason()),
                null);
    }

    private static ApiException of(ProblemDocument problem, @Nullable Throwable cause) {
        if (problem.type().startsWith(FOREIGN)) {
            return switch (problem.status()) {
                case 400, 411, 413, 414, 431 -> new Invalid(problem, cause);
                case 401, 403, 407 -> new Denied(problem, cause);
                default -> new Unavailable(problem, cause);
            };
        }
        return switch (problem.status()) {
            case 0 ->
                switch (problem.type()) {
                    case "unavailable" -> new Unavailable(problem, cause);
                    case "invalid-argument" -> new Invalid(problem, cause);
                    default -> new ApiException(problem, cause);
                };
            case 400, 405, 411, 413, 415, 416, 431 -> new Invalid(problem, cause);
            case 401, 403 -> new Denied(problem, cause);
            case 404 ->
                problem.type().equals(MOORAGE + ProblemDocument.NO_ROUTE)
                        ? new Invalid(problem, cause)
                        : new NotFound(problem, cause);
            case 409, 423 -> new Conflict(problem, cause);
            case 410 -> new Compacted(problem, cause);
            case 412 -> new ConditionFailed(problem, cause);
            case 408, 429, 502, 503, 504 -> new Unavailable(problem, cause);
            case 507 -> new NoSpace(problem, cause);
            default -> new ApiException(problem, cause);
        };
    }

    /**
     * Returns the same failure with another message.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public final ApiException withMessage(String message) {
        return with(message, mayHaveTakenEffect());
    }

    /**
     * Returns the same failure of a step that cannot have changed what the caller has asked for.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public final ApiException withoutEffect() {
        return with(getMessage(), false);
    }

    /**
     * Returns the same failure of a step that others have preceded with success.
     *
     * @deprecated Internal to Moorage.
     */
    @Deprecated
    public final ApiException withPossibleEffect() {
        return with(getMessage(), true);
    }

    final ApiException withCode(String code) {
        return with(MOORAGE + code, getMessage(), mayHaveTakenEffect());
    }

    final ApiException with(String message, boolean mayHaveTakenEffect) {
        return with(problem.type(), message, mayHaveTakenEffect);
    }

    private ApiException with(String type, String message, boolean mayHaveTakenEffect) {
        return of(
                new ProblemDocument(
                        type,
                        problem.title(),
                        problem.status(),
                        message,
                        problem.instance(),
                        problem.requestId(),
                        problem.currentVersion(),
                        problem.horizon(),
                        mayHaveTakenEffect,
                        problem.reason()),
                getCause());
    }

    @Override
    public final String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }

    /** Returns the HTTP status; 0 if no server has sent this error. */
    public final int status() {
        return problem.status();
    }

    /** Returns the kind of the error, such as volume-not-found or quota-exceeded. */
    public final String code() {
        return problem.type().substring(problem.type().lastIndexOf('/') + 1);
    }

    /** Whether an API server has sent this error, and not a gateway or this client. */
    public final boolean isFromMoorage() {
        return problem.type().startsWith(MOORAGE);
    }

    final boolean hasReason(String reason) {
        return isFromMoorage() && reason.equals(problem.reason());
    }

    final boolean isForeign() {
        return problem.type().startsWith(FOREIGN);
    }

    /** Returns the id of the request in the server's log; "" if it is not known. */
    public final String requestId() {
        return problem.requestId();
    }

    /** Whether a write may have been carried out, or may still be, although the call has failed. */
    public final boolean mayHaveTakenEffect() {
        return Boolean.TRUE.equals(problem.mayHaveTakenEffect());
    }

    final ProblemDocument problem() {
        return problem;
    }

    private static OptionalLong number(@Nullable Long value) {
        return Optional.ofNullable(value).map(OptionalLong::of).orElse(OptionalLong.empty());
    }
}
