package io.moorage.api.errors;

import io.javalin.http.Context;
import io.moorage.client.MoorageException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/** An error response, thrown by handlers. Each front end has one subclass, which knows its document format. */
public abstract class HttpError extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;
    private Throwable cause;
    private transient RequestOutcome outcome;
    private final transient Map<String, String> headers = new LinkedHashMap<>();

    /** @param message for the client: what is wrong, with which value, and what helps */
    protected HttpError(int status, String message) {
        super(message, null, false, false);
        this.status = status;
        this.outcome = RequestOutcome.of(status);
    }

    public final int status() {
        return status;
    }

    /** What this error means for its request. Unless it states another outcome, that is the one of its status. */
    public final RequestOutcome outcome() {
        return outcome;
    }

    /** States that the request is refused, whatever the status is. See {@link RequestOutcome#rule} for the rule. */
    public final HttpError refusedBy(String rule) {
        outcome = RequestOutcome.refused(status, rule);
        return this;
    }

    /** States an outcome other than a refusal. */
    public final HttpError endsAs(RequestOutcome.Kind kind) {
        outcome = new RequestOutcome(kind, status, "");
        return this;
    }

    /** Takes the cause and the outcome of an error that this one words for another API. */
    public final HttpError translates(HttpError original) {
        setCause(original.getCause());
        outcome = new RequestOutcome(original.outcome.kind(), status, original.outcome.rule());
        return this;
    }

    /** Takes the outcome of the failure of the cluster that this error answers. */
    protected final void answers(MoorageException failure) {
        outcome = RequestOutcome.of(status, failure);
    }

    /** Replaces {@link #initCause}, which an exception without a stack trace refuses. */
    public final synchronized void setCause(Throwable cause) {
        this.cause = cause;
    }

    @Override
    public final synchronized Throwable getCause() {
        return cause;
    }

    /** Response headers, in the order in which they were added. */
    public final Map<String, String> headers() {
        return Collections.unmodifiableMap(headers);
    }

    /** Adds a response header. */
    public HttpError header(String name, String value) {
        headers.put(name, value);
        return this;
    }

    /** Writes the whole response. */
    public abstract void write(Context context, String requestId);

    /** Writes the status and the headers. */
    protected final void writeHead(Context context) {
        headers.forEach(context::header);
        context.status(status);
    }
}
