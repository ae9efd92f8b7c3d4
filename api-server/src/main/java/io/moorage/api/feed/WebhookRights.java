package io.moorage.api.feed;

import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.ConditionKeys;
import io.moorage.api.security.Principal;
import io.moorage.api.security.token.InvalidTokenException;
import io.moorage.api.security.token.SignIns;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.users.Users.User;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether a webhook may deliver. A delivery acts as the webhook's owners, while the sign-in of its author is valid.
 * Its transport is secure if the receiver's URL is https. Thread-safe.
 */
@NullMarked
public final class WebhookRights {
    /**
     * Reads for the notifications of imported buckets. An administrator has started the import and registered the target, so they depend on
     * no user, whose departure would end them. A Deny of the bucket's policy binds this reader like any other.
     */
    private static final Principal OF_IMPORT = new Principal(
            Webhook.IMPORT,
            "",
            List.of(new User(
                    Webhook.IMPORT,
                    "",
                    false,
                    ClusterRole.NONE,
                    List.of(new AccessGrant("*", "", AccessGrant.Access.READ_ONLY)),
                    List.of(),
                    Instant.EPOCH)));

    private final SignIns signIns;
    private final Policies policies;

    public WebhookRights(SignIns signIns, Policies policies) {
        this.signIns = signIns;
        this.policies = policies;
    }

    /** Returns the author of a webhook. */
    Webhook.Author authorOf(Webhook webhook) {
        return OldWebhooks.lacksAuthor(webhook) ? OldWebhooks.presumedAuthor(webhook, signIns) : webhook.author();
    }

    private Principal resume(Webhook webhook) throws InvalidTokenException {
        if (webhook.isOfImport()) {
            return OF_IMPORT;
        }
        Webhook.Author author = authorOf(webhook);
        return signIns.resumeLasting(author.signIn(), webhook.owners(), Instant.ofEpochSecond(author.epochSeconds()));
    }

    /** Without users there are no grants, and only a grant opens the change feed. */
    private Principal principalOf(Webhook webhook) {
        try {
            return resume(webhook);
        } catch (InvalidTokenException e) {
            return Principal.ANONYMOUS;
        }
    }

    /** Returns the name under which the webhook's deliveries count towards limits. */
    String shareOf(Webhook webhook) {
        return principalOf(webhook).share("");
    }

    Authorizer ofOwners(Webhook webhook, String receiverUrl) {
        Principal principal = principalOf(webhook);
        return new Authorizer(
                        principal,
                        () -> ConditionKeys.withoutRequest(
                                principal, Instant.now(), Optional.of(receiverUrl.startsWith("https:"))),
                        policies)
                .renewedBy(() -> principalOf(webhook));
    }

    /** Says why the owners may not read the changes that the webhook delivers; empty if they may. */
    Optional<String> refusal(Authorizer owners, Webhook webhook, String volume) {
        String start = "none of its owners " + webhook.owners() + " may read the changes (";
        try {
            resume(webhook);
        } catch (InvalidTokenException e) {
            return Optional.of(start + e.getMessage() + "): delete the webhook, or create it anew as a user who may");
        }
        return webhook.prefixes().stream()
                .flatMap(prefix -> Stream.of(Permission.READ, Permission.LIST)
                        .map(needed -> owners.decide(needed, Scope.below(volume, prefix))))
                .filter(decision -> !decision.allowed())
                .findFirst()
                .map(
                        denial -> start + denial.rule()
                                + "): give an owner the grant and exempt that user from each Deny, or create the webhook anew as a user who may");
    }

    /** Says why a webhook may outlast the access of its author; empty if it cannot. */
    Optional<String> findMissingPerson(Webhook webhook) {
        boolean mayBeOfPerson = authorOf(webhook).signIn().name().isEmpty()
                && principalOf(webhook).users().stream()
                        .flatMap(user -> user.subjects().stream())
                        .anyMatch(subject -> subject.kind() != Subject.Kind.SERVICE_ACCOUNT);
        return mayBeOfPerson
                ? Optional.of(
                        "is from an earlier release, and may outlast the access of the person who made it; create it anew")
                : Optional.empty();
    }
}
