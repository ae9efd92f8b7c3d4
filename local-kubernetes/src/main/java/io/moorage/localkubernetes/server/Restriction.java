package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A rule of the program that embeds this Kubernetes, in the role of a validating admission webhook. Called while the store is locked. */
@NullMarked
public interface Restriction {
    /** Its message names the field, the value and the remedy. */
    final class RefusedException extends Exception {
        private static final long serialVersionUID = 1L;

        public RefusedException(String message) {
            super(message);
        }
    }

    /**
     * Checks a change that the schema allows.
     *
     * @param next null for a deletion
     * @param live null for a creation
     * @return warnings for the client
     */
    List<String> check(ResourceRef resource, @Nullable ObjectNode next, @Nullable ObjectNode live)
            throws RefusedException;
}
