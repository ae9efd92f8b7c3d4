package io.moorage.node.store.trees;

import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountResponse;
import org.jspecify.annotations.NullMarked;

/** Refuses a call of a mount with an errno. The state has not changed. As in a {@code Refusal}, the message belongs to the store format. */
@NullMarked
public final class MountRefusal extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final MountError error;

    public MountRefusal(MountError error, String message) {
        super(message, null, false, false);
        this.error = error;
    }

    public MountResponse.Builder toResponse() {
        return MountResponse.newBuilder().setError(error).setMessage(String.valueOf(getMessage()));
    }
}
