package io.moorage.api.http;

import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.security.Authorizer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The GET or PUT of one file within a request for many. It has its own decision, and its own line in the audit log. Not thread-safe. */
@NullMarked
public final class BatchedRequest {
    static final String ROUTE = "/storage/volumes/{volume}/files/*";

    private final Authorizer authorizer;
    private final String method;
    private final String volume;
    private final String key;
    /** 0 until the file has a result. */
    private @Nullable RequestOutcome outcome;

    public BatchedRequest(HttpExchange outer, String method, String volume, String key) {
        this.authorizer = outer.authorizer().withoutDecisions();
        this.method = method;
        this.volume = volume;
        this.key = key;
    }

    public Authorizer authorizer() {
        return authorizer;
    }

    /** Returns the path that a request for this file alone would have. */
    public String path() {
        return path(EntryPath.encode(key));
    }

    String path(String shownKey) {
        return "/storage/volumes/" + volume + "/files/" + shownKey;
    }

    String method() {
        return method;
    }

    String volume() {
        return volume;
    }

    public void setOutcome(RequestOutcome stated) {
        outcome = stated;
    }

    /** Null if the file shares the outcome of its request. */
    @Nullable
    RequestOutcome outcome() {
        return outcome;
    }
}
