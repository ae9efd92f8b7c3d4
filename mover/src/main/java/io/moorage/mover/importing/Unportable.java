package io.moorage.mover.importing;

import io.moorage.objectstore.RepositoryException;
import org.jspecify.annotations.NullMarked;

/** A version cannot be carried over, and another attempt would not change that. The message completes "The object …". */
@NullMarked
final class Unportable extends RepositoryException {
    private static final long serialVersionUID = 1L;

    Unportable(String predicate) {
        super(predicate);
    }
}
