package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.wire.ProblemDocuments;
import io.moorage.sdk.model.ProblemDocument;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Creates the errors of this client, and derives one error from another. */
@NullMarked
public final class ApiErrors {
    private ApiErrors() {}

    /** Describes a request that this client refuses to send. */
    public static ApiException invalid(String message) {
        return ApiException.of(ProblemDocuments.local("invalid-argument", message), null);
    }

    /** Describes a call that got no answer. */
    public static ApiException unavailable(String message, @Nullable Throwable cause) {
        return ApiException.of(ProblemDocuments.local("unavailable", message), cause);
    }

    /** Describes an answer that has another version than the request has demanded. */
    public static ApiException conditionFailed(String message, long currentVersion) {
        return ApiException.of(
                new ProblemDocument("precondition-failed", "", 412, message, "", "", currentVersion, null, null), null);
    }

    /** Describes a failure of this client that has no subclass. */
    public static ApiException failed(String message, @Nullable Throwable cause) {
        return ApiException.of(ProblemDocuments.local("failed", message), cause);
    }

    /** Describes a body that has grown or shrunk since the request named its size. */
    public static IOException wrongSize(long size) {
        return new IOException("the content does not have its " + size + " bytes any more; nothing was stored");
    }

    /** Reads a response whose status is known to be true, such as a Status of Kubernetes. */
    static ApiException ofTrusted(int status, byte[] body, String requestId) {
        return ApiException.of(ProblemDocuments.read(status, body, requestId, "status-"), null);
    }

    public static ApiException withMessage(ApiException error, String message) {
        return with(error, message, error.mayHaveTakenEffect());
    }

    public static ApiException withEffect(ApiException error, boolean mayHaveTakenEffect) {
        return with(error, error.getMessage(), mayHaveTakenEffect);
    }

    static ApiException withCode(ApiException error, String code, String message) {
        return copy(error, ProblemDocuments.MOORAGE + code, message, error.mayHaveTakenEffect());
    }

    static ApiException with(ApiException error, String message, boolean mayHaveTakenEffect) {
        return copy(error, error.problem().type(), message, mayHaveTakenEffect);
    }

    private static ApiException copy(ApiException error, String type, String message, boolean mayHaveTakenEffect) {
        ProblemDocument problem = error.problem();
        return ApiException.of(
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
                error.getCause());
    }

    static boolean hasReason(ApiException error, String reason) {
        return error.isFromMoorage() && reason.equals(error.problem().reason());
    }

    /** Whether the error stands for an answer that no API server has sent. */
    static boolean isForeign(ApiException error) {
        return error.problem().type().startsWith(ProblemDocuments.FOREIGN);
    }
}
