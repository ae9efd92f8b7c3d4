package io.moorage.api.http;

import io.moorage.api.errors.HttpError;
import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.security.SignIn;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The facts for the {@link AuditLog} that a request's method, route and status do not show. Handlers report what they have obeyed, so
 * a client cannot disguise a request by parameters that its route ignores. The methods only store their arguments, because most requests
 * leave no line. Not thread-safe.
 */
@NullMarked
public final class AuditDetails {
    /** A key of a request for many. An empty operation and a null outcome stand for those of the request. */
    record Key(
            String volume,
            String key,
            String version,
            String operation,
            @Nullable RequestOutcome outcome) {}

    final List<Key> keys = new ArrayList<>();
    final List<String> options = new ArrayList<>();
    String operation = "";
    String source = "";
    String target = "";
    boolean isIncomplete;

    /** Whether a success leaves a line. */
    boolean isChange;

    /** Whether a step has changed something, which stays even if the request fails. */
    boolean hasEffect;

    /** Null if the status of the response describes the outcome. */
    private @Nullable RequestOutcome outcome;

    /** Of the error that has ended the request. It may name the sender. */
    @Nullable
    Throwable cause;

    SignIn signer = SignIn.NONE;

    /** What the request addresses, unless its route has that in the path; "" if that is not known. */
    String volume = "";

    String key = "";
    String resource = "";

    String issued = "";

    @Nullable
    Instant expires;

    @Nullable
    Object before;

    /** Null if the request changes no settings. */
    @Nullable
    Object after;

    /** Whether {@link #after} has only the fields that the request sets. */
    boolean isAfterPartial;

    /** Null unless the console has called an API for this request. */
    @Nullable
    ConsoleCalls calls;

    /** The lines of this request and of its console calls that had no effect, and those of them that were left out. */
    int failedLines;

    @Nullable
    AuditLine omitted;

    AuditDetails(boolean isChange) {
        this.isChange = isChange;
    }

    /** Declares that a GET changes something, signs someone in or issues a credential. */
    public void setChange() {
        isChange = true;
    }

    /** Reports the error that has ended the request. The pipeline does this for each error that a handler throws. */
    public void setFailure(HttpError error) {
        cause = error.getCause();
        isIncomplete |= error.outcome().kind() == RequestOutcome.Kind.PARTLY;
        setOutcome(error.outcome());
    }

    /** States an outcome that the response hides, such as by a redirect or by the status 200. The first one counts. */
    public void setOutcome(RequestOutcome stated) {
        if (outcome == null) {
            outcome = stated;
        }
    }

    /** Returns the outcome of the request, given the status that its response has in the logs. */
    RequestOutcome outcome(int status) {
        // A change whose answer was cut short took effect before the error.
        if (outcome == null || (isIncomplete && status < 400)) {
            return RequestOutcome.of(status);
        }
        return status < 400 ? outcome : new RequestOutcome(outcome.kind(), status, outcome.rule());
    }

    /** Reports that a step has changed something on the side, so that a later failure leaves the request partly done. */
    public void setSideEffect() {
        hasEffect = true;
    }

    /** Names the owner of a genuine credential, for the case that the request ends before it has a principal. */
    public void setSigner(SignIn owner) {
        signer = owner;
    }

    /** Names what the request addresses, for the case that it ends before a right is checked. An empty key stands for the volume. */
    public void setAddress(String ofVolume, String ofKey) {
        volume = ofVolume;
        key = ofKey;
    }

    /** Names a StorageUser as the resource, where the path does not. */
    public void setUser(String name) {
        resource = AuditedNames.USER + "/" + name;
    }

    /** Names a volume as the resource, whatever other volumes the request needs rights for. */
    public void setVolume(String name) {
        setAddress(name, "");
        resource = name + ":*";
    }

    /**
     * Reports a credential that the response contains.
     *
     * @param credential its kind, and its id if it has one; never its secret
     * @param end null if it does not expire
     */
    public void setIssued(String credential, @Nullable Instant end) {
        isChange = true;
        issued = credential;
        expires = end;
    }

    /**
     * Reports the whole settings before and after a change. Both may hold secrets; see {@link AuditedChanges}.
     *
     * @param former null if the request creates the settings
     */
    public void setChanges(@Nullable Object former, Object present) {
        before = former;
        after = present;
        isAfterPartial = false;
    }

    /** Reports the fields that a request sets. {@link HttpExchange#body} does this for each JSON body. */
    public void setRequested(Object fields) {
        after = fields;
        isAfterPartial = true;
    }

    /** Reports the settings that the {@link #setRequested requested} fields replace, so that the line omits those that stay. */
    public void setFormer(Object settings) {
        before = settings;
    }

    /** Names the operation of a route that has several, such as "move". */
    public void setOperation(String name) {
        operation = name;
    }

    /** Names a switch that is on, such as "recursive". The workers of one DeleteObjects may call it at once. */
    public synchronized void addOption(String name) {
        if (!options.contains(name)) {
            options.add(name);
        }
    }

    /** Names both ends of a copy or a move. */
    public void setTransfer(String fromVolume, String fromKey, String toVolume, String toKey) {
        source = fromVolume + ":" + fromKey;
        target = toVolume + ":" + toKey;
    }

    /** Gives a key its own line, for a request that may do different things to its keys. */
    public void addKey(String ofVolume, String ofKey, String operationOfKey) {
        keys.add(new Key(ofVolume, ofKey, "", operationOfKey, null));
    }

    /** Reports that an action of the console has left some or all of its work undone, although the response has the status 200. */
    public void setUndone() {
        setOutcome(RequestOutcome.of(409));
        if (calls != null) {
            calls.keepRefusals();
        }
    }
}
