package io.moorage.api.feed;

import io.moorage.admin.control.NotificationHandover;
import org.jspecify.annotations.NullMarked;

/**
 * The record of a receiver that the notification configuration of any bucket may name.
 *
 * @param secret key of the signatures; never shown
 */
@NullMarked
record NotificationTarget(String url, String secret) {
    /** Prefix of these records; see {@link io.moorage.api.volumes.SystemRecords}. */
    static final String RECORDS = NotificationHandover.TARGET_RECORDS;
}
