package io.moorage.operator.keys;

import com.google.protobuf.ByteString;
import io.moorage.protocol.DataKey;

/** A key outside of the storage nodes that encrypts data keys. Calls may block for seconds. */
interface WrappingKey {
    /** @param isCurrent false if an earlier version of the wrapping key was needed */
    record Unwrapped(DataKey key, boolean isCurrent) {}

    ByteString wrap(DataKey key) throws UnusableKeyException;

    Unwrapped unwrap(ByteString wrapped) throws UnusableKeyException;

    /** Why a wrapping key cannot be used. */
    enum Cause {
        /** The source has answered that the key does not exist. */
        GONE,
        /** The source has a key, but not the one that wrapped the data key. */
        OTHER_KEY,
        /** The source does not answer, refuses the operator, or is set up wrongly. The key may exist. */
        UNKNOWN
    }

    /** The message names the source and the remedy, and is shown to users. */
    final class UnusableKeyException extends Exception {
        private static final long serialVersionUID = 1L;
        private final Cause why;

        UnusableKeyException(Cause why, String message) {
            super(message);
            this.why = why;
        }

        boolean is(Cause cause) {
            return why == cause;
        }
    }
}
