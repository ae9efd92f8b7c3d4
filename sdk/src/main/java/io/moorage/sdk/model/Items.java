package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A list that is not paged. */
@NullMarked
public record Items<T>(List<T> items) {}
