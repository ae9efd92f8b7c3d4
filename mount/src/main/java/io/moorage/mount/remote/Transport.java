package io.moorage.mount.remote;

import io.moorage.mount.control.ApiAccess;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Carries single attempts of calls to the cluster. {@link MountClient} decides whether to repeat them. Thread-safe. */
@NullMarked
public interface Transport {
    /** One attempt. It fails if no byte moves for {@code silenceMs}, or when the waiter gives up. */
    record Attempt(
            Waiter waiter,
            ApiAccess access,
            MountRequest request,
            MountClient.@Nullable Payload payload,
            MountClient.Receiver receiver,
            long silenceMs) {}

    /** How far a failed attempt has come. */
    enum Stage {
        UNSENT,
        /** The cluster may have carried it out. */
        SENT,
        /** A server has failed while it worked on the call. */
        ANSWERED
    }

    /** An attempt without a whole response. */
    final class Failure extends Exception {
        private static final long serialVersionUID = 1L;

        final Stage stage;
        final int status;
        final boolean timedOut;

        /** @param status of HTTP, if a server has refused the attempt; else 0 */
        public Failure(String reason, Stage stage, int status, boolean timedOut) {
            super(reason, null, false, false);
            this.stage = stage;
            this.status = status;
            this.timedOut = timedOut;
        }
    }

    /** Returns the response. Unless that has an error, the receiver has got it first. */
    MountResponse send(Attempt attempt) throws Failure;

    /** Must be called a few times a second. It ends attempts that are stuck. */
    default void tick() {}

    /** Closes the connections that no attempt uses. */
    default void closeIdle() {}
}
