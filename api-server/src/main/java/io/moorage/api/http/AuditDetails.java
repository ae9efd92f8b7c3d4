package io.moorage.api.http;

import io.moorage.api.security.SignIn;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The facts for the {@link AuditLog} that a request's method, route and status do not show. Handlers report what they have obeyed, so
 * a client cannot disguise a request by parameters that its route ignores. Not thread-safe.
 */
@NullMarked
public final class AuditDetails {
    /** A key of a request for many. An empty operation and the status 0 stand for those of the request. */
    record Key(String volume, String key, String version, String operation, int status) {}

    final List<Key> keys = new ArrayList<>();
    final List<String> options = new ArrayList<>();
    String operation = "";
    String source = "";
    String target = "";
    boolean isIncomplete;
    SignIn refused = SignIn.NONE;

    /** 0: that of the response. */
    int status;

    /** Names the owner of a genuine credential that gives no access, so that the request has no principal. */
    public void setRefused(SignIn signIn) {
        refused = signIn;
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
    public void addKey(String volume, String key, String operationOfKey) {
        keys.add(new Key(volume, key, "", operationOfKey, 0));
    }

    /** Reports that a comparison failed and nothing was written, although the response has the status 200. */
    public void setConditionFailed() {
        status = 412;
    }

    /** Reports that the request failed after it had done a part of its work, or had sent a part of its answer. */
    public void setIncomplete() {
        isIncomplete = true;
    }
}
