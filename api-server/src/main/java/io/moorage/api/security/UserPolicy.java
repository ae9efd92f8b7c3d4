package io.moorage.api.security;

import io.moorage.api.security.Authorizer.Scope;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A user's own policy, or its permissions boundary. Each principal here acts as that user alone. Thread-safe. */
@NullMarked
public interface UserPolicy {
    /** Whether the policy allows an IAM action for everything in a scope. */
    boolean allows(Principal user, Map<String, String> conditions, String action, Scope scope);

    /** Whether a Deny applies to an action on one key or bucket. That is more than the lack of an Allow. */
    boolean denies(Principal user, Map<String, String> conditions, String action, Scope scope);

    /** Whether the policy may allow something in a volume, judged without its conditions. */
    boolean concerns(Principal user, String volume);

    /** Returns the beginnings of the values that the policy compares s3:prefix with. */
    List<String> namedPrefixes(Principal user);

    /** Says why the policy cannot be read, so that it denies everything; empty if it can. */
    Optional<String> findSyntaxError();

    /** Like {@link #findSyntaxError}, but also finds a Deny that can match no request. */
    Optional<String> findMistake();
}
