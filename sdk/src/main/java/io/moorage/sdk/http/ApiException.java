package io.moorage.sdk.http;

import io.moorage.sdk.internal.wire.ProblemDocuments;
import io.moorage.sdk.model.ProblemDocument;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A call has failed. The nested subclasses tell how; this class itself stands for a bug, or for an answer that makes no sense. */
@NullMarked
public class ApiException extends RuntimeException {
    private static final long serialVersionUID = 1L;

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

    /** Describes a request that this client refuses to send. */
    static ApiException invalid(String message) {
        return new Invalid(ProblemDocuments.local("invalid-argument", message), null);
    }

    /**
     * Reads a response that is no success of Moorage. Unless its body is a problem document of an API server, it says nothing about the
     * volume: the result is then {@link Invalid}, {@link Denied} or {@link Unavailable}, with a code such as http-404.
     */
    public static ApiException of(int status, byte[] body, String requestId) {
        return of(ProblemDocuments.read(status, body, requestId, ProblemDocuments.FOREIGN), null);
    }

    /** Returns the subclass that fits the status and the type of a problem. */
    public static ApiException of(ProblemDocument problem, @Nullable Throwable cause) {
        if (problem.type().startsWith(ProblemDocuments.FOREIGN)) {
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
                problem.type().equals(ProblemDocuments.MOORAGE + ProblemDocument.NO_ROUTE)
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
        return problem.type().startsWith(ProblemDocuments.MOORAGE);
    }

    /** Returns the id of the request in the server's log; "" if it is not known. */
    public final String requestId() {
        return problem.requestId();
    }

    /** Whether a write may have been carried out, or may still be, although the call has failed. */
    public final boolean mayHaveTakenEffect() {
        return Boolean.TRUE.equals(problem.mayHaveTakenEffect());
    }

    /** Returns the error as the REST API describes it. */
    public final ProblemDocument problem() {
        return problem;
    }

    private static OptionalLong number(@Nullable Long value) {
        return Optional.ofNullable(value).map(OptionalLong::of).orElse(OptionalLong.empty());
    }
}
