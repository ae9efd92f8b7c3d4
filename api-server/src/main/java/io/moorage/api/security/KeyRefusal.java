package io.moorage.api.security;

import io.moorage.api.errors.HttpError;
import org.jspecify.annotations.NullMarked;

/** Names the access key that was refused. It is the cause of a response, and only the audit log reads it, so it may say more than the response. */
@NullMarked
public final class KeyRefusal extends Exception {
    private static final long serialVersionUID = 1L;

    private final String accessKeyId;
    private final boolean isProven;
    private final transient SignIn session;

    private KeyRefusal(String accessKeyId, boolean isProven, SignIn session) {
        super(null, null, false, false);
        this.session = session;
        this.accessKeyId = accessKeyId;
        this.isProven = isProven;
    }

    /** Explains the response to a sender who has shown the secret of a suspended user. */
    public static <E extends HttpError> E suspended(String accessKeyId, E response) {
        response.setCause(new KeyRefusal(accessKeyId, true, SignIn.NONE));
        response.refusedBy("the user is suspended");
        return response;
    }

    /** Explains the response to a sender who has named a key, but has not proven to have its secret. */
    public static <E extends HttpError> E unproven(String accessKeyId, E response) {
        return unproven(accessKeyId, SignIn.NONE, response);
    }

    /** Like {@link #unproven(String, HttpError)}, for a sender who has the genuine token of a session. */
    public static <E extends HttpError> E unproven(String accessKeyId, SignIn session, E response) {
        response.setCause(new KeyRefusal(accessKeyId, false, session));
        response.refusedBy(String.valueOf(response.getMessage()));
        return response;
    }

    /** Returns the sign-in from which a temporary key was derived; {@link SignIn#NONE} for another key. */
    public SignIn session() {
        return session;
    }

    /** Returns the id as it was sent. Unless it is proven, it may be any text, even a secret in the wrong place. */
    public String accessKeyId() {
        return accessKeyId;
    }

    public boolean isProven() {
        return isProven;
    }
}
