package io.moorage.sdk.model;

import java.io.Serializable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The body of an error (RFC 9457).
 *
 * @param type a URL whose last part is the error's code
 * @param currentVersion after a failed condition; 0 if there is no such entry
 * @param horizon changes up to this version are no longer retained
 */
@NullMarked
public record ProblemDocument(
        String type,
        String title,
        int status,
        String detail,
        String instance,
        String requestId,
        @Omitted @AsText @Nullable Long currentVersion,
        @Omitted @AsText @Nullable Long horizon,
        @Omitted @Nullable Boolean mayHaveTakenEffect)
        implements Serializable {}
