package io.moorage.sdk.model;

import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The owner and the extended attributes that a write gives an entry of a mountable volume.
 *
 * @param attributes values in base64, by names that begin with "user."
 */
@NullMarked
public record PosixOwner(
        @Omitted @Nullable Long uid,
        @Omitted @Nullable Long gid,
        @Omitted @Nullable Map<String, String> attributes) {}
