package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A URL that gets the changes of a volume, and how far it has got.
 *
 * @param url only its scheme, host and port, unless the sender may delete the webhook
 * @param failures failed attempts since the last delivery
 * @param missedUpTo changes up to this version were compacted before they could be delivered
 */
@NullMarked
public record WebhookInfo(
        String name,
        String url,
        String prefix,
        String format,
        List<String> owners,
        @Nullable String position,
        long delivered,
        long failures,
        String lastError,
        @Nullable String lastDeliveredAt,
        @AsText @Nullable Long missedUpTo) {
    /** Asks for a webhook. The format is changes or s3, and the secret has at least 16 characters. */
    public record Request(
            @Omitted @Nullable String url,
            @Omitted @Nullable String secret,
            @Omitted @Nullable String prefix,
            @Omitted @Nullable String format,
            @Omitted @Nullable String since) {}

    /** A receiver that the notification configuration of any bucket may name. */
    public record Receiver(String name, String url, String arn) {}

    /** Asks for a {@link Receiver}. */
    public record NewReceiver(
            @Omitted @Nullable String url,
            @Omitted @Nullable String secret) {}
}
