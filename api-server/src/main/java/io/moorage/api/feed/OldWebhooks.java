package io.moorage.api.feed;

import io.moorage.api.security.token.SignIns;
import org.jspecify.annotations.NullMarked;

/** Recognizes the records of webhooks that earlier releases wrote. {@link WebhookDelivery} completes each when it meets it. */
@NullMarked
final class OldWebhooks {
    private OldWebhooks() {}

    static boolean lacksAuthor(Webhook webhook) {
        return webhook.author() == null;
    }

    /** Returns the author of a record without one, which stands for the users that have the owners' names now. */
    static Webhook.Author presumedAuthor(Webhook webhook, SignIns signIns) {
        return Webhook.Author.now(signIns.ofPresentUsers(webhook.owners()));
    }

    /** Whether a gap was recorded without the time from which its finding expires. */
    static boolean lacksGapTime(Webhook.Progress progress) {
        return progress.missedUpTo() != null && progress.missedAt() == null;
    }
}
