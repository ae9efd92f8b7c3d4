package io.moorage.api.security;

import io.moorage.api.errors.HttpError;
import org.jspecify.annotations.NullMarked;

/** Why an access key gives no access. It is the cause of a response, and only the audit log reads it, so it may say more than the response. */
@NullMarked
public final class KeyRefusal extends Exception {
    private static final long serialVersionUID = 1L;

    private final String accessKeyId;
    private final boolean isProven;

    private KeyRefusal(String accessKeyId, boolean isProven, String message) {
        super(message, null, false, false);
        this.accessKeyId = accessKeyId;
        this.isProven = isProven;
    }

    /** Explains the response to a sender who has shown the secret of a suspended user. */
    public static <E extends HttpError> E suspended(String accessKeyId, E response) {
        response.setCause(new KeyRefusal(accessKeyId, true, "the user is suspended"));
        return response;
    }

    /** Explains the response to a sender who has named a key, but has not proven to have its secret. */
    public static <E extends HttpError> E unproven(String accessKeyId, E response) {
        response.setCause(new KeyRefusal(accessKeyId, false, String.valueOf(response.getMessage())));
        return response;
    }

    /** Returns the id as it was sent. Unless it is proven, it may be any text, even a secret in the wrong place. */
    public String accessKeyId() {
        return accessKeyId;
    }

    public boolean isProven() {
        return isProven;
    }
}
