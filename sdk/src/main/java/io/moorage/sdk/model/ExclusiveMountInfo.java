package io.moorage.sdk.model;

import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/**
 * A directory that one mount writes exclusively.
 *
 * @param directory ends with "/"; empty for the whole volume
 * @param remainingMs until the lease runs out, unless the mount renews it
 */
@NullMarked
public record ExclusiveMountInfo(
        @AsText long lease, String directory, String holder, Instant since, long remainingMs) {}
