package io.moorage.sdk.model;

import org.jspecify.annotations.NullMarked;

/**
 * A trouble of the cluster or of one of its resources.
 *
 * @param reason a word for programs, such as VolumeFull. Later releases add reasons
 * @param severity critical (respond now), warning (respond within a working day) or info
 * @param resource KIND/NAME, such as Volume/photos
 * @param message what is wrong
 * @param remedy what to do
 * @param runbook URL of longer instructions
 */
@NullMarked
public record Finding(String reason, String severity, String resource, String message, String remedy, String runbook) {}
