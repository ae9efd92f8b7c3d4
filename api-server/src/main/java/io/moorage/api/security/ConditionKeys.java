package io.moorage.api.security;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** The condition keys of policies that need no request, with their values. */
@NullMarked
public final class ConditionKeys {
    /** The one account to which all users and volumes belong. */
    public static final String ACCOUNT = "000000000000";

    /** In a context, this prefix marks a condition key whose value nothing can tell. That differs from a key that a request lacks. */
    public static final String UNKNOWN = "unknown:";

    /**
     * A context with this key asks what the most favourable request would get. A condition on an unknown key then holds for an Allow and
     * fails for a Deny. No context that decides about a real request has this key.
     */
    public static final String AT_BEST = "at-best";

    private ConditionKeys() {}

    /**
     * The condition keys of work that a principal has ordered, and that runs without a request. Those about the client are unknown.
     *
     * @param isSecure whether the data travels over TLS; empty if that is unknown too
     */
    public static Map<String, String> withoutRequest(Principal principal, Instant now, Optional<Boolean> isSecure) {
        Map<String, String> context = of(principal, now);
        for (String key : List.of("aws:SourceIp", "aws:Referer", "aws:UserAgent", "s3:TlsVersion")) {
            context.put(UNKNOWN + key, "");
        }
        isSecure.ifPresentOrElse(
                secure -> context.put("aws:SecureTransport", secure.toString()),
                () -> context.put(UNKNOWN + "aws:SecureTransport", ""));
        return context;
    }

    /** Returns a modifiable map of the keys about the kind of principal and the time. Its keys are case-insensitive. */
    public static Map<String, String> of(Principal principal, Instant now) {
        Map<String, String> context = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        context.put("aws:CurrentTime", now.toString());
        context.put("aws:EpochTime", Long.toString(now.getEpochSecond()));
        context.put("aws:ResourceAccount", ACCOUNT);
        context.put("s3:ResourceAccount", ACCOUNT);
        context.put("aws:PrincipalType", principal.isAnonymous() ? "Anonymous" : "User");
        context.put("aws:PrincipalAccount", principal.isAnonymous() ? "anonymous" : ACCOUNT);
        return context;
    }
}
