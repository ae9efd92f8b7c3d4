package io.moorage.api.s3.auth;

import io.moorage.api.http.ClientConnection;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.security.Principal;
import java.time.Instant;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A request as policies see it.
 *
 * @param action IAM action, such as s3:GetObject
 * @param context values of condition keys, by case-insensitive name; keys that the request lacks are absent
 */
public record PolicyRequest(Principal principal, String action, S3Target target, Map<String, String> context) {
    /** The supported condition keys. Those for headers are "s3:" and the header's name. */
    static final Set<String> KEYS = Set.of(
            "aws:sourceip",
            "aws:securetransport",
            "aws:username",
            "aws:referer",
            "aws:useragent",
            "s3:prefix",
            "s3:delimiter",
            "s3:max-keys",
            "s3:versionid",
            "s3:authtype",
            "s3:signatureversion",
            "s3:x-amz-acl",
            "s3:x-amz-copy-source",
            "s3:x-amz-metadata-directive",
            "s3:x-amz-server-side-encryption",
            "s3:x-amz-server-side-encryption-aws-kms-key-id",
            "s3:x-amz-storage-class",
            "s3:x-amz-content-sha256",
            "s3:object-lock-mode",
            "s3:object-lock-legal-hold");

    public PolicyRequest {
        Map<String, String> copy = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        copy.putAll(context);
        context = Collections.unmodifiableMap(copy);
    }

    /**
     * The condition keys of a request to the JSON APIs, with their values. It has none of S3's: a client could add headers
     * and parameters that these APIs ignore.
     */
    public static Map<String, String> conditions(HttpExchange exchange, Principal principal) {
        RequestHead head = RequestHead.of(exchange.context().req(), Instant.now());
        Map<String, String> context = conditions(head, exchange.client(), principal);
        context.keySet().removeIf(key -> !key.startsWith("aws:"));
        return context;
    }

    /** The condition keys of a request to S3, with their values. */
    public static Map<String, String> conditions(RequestHead head, ClientConnection client, Principal principal) {
        Map<String, String> context = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        context.put("aws:SourceIp", client.address());
        context.put("aws:SecureTransport", Boolean.toString(client.isSecure()));
        if (!principal.isAnonymous()) {
            context.put("aws:username", principal.name());
            context.put("s3:authType", SignatureClaim.isIn(head.query()) ? "REST-QUERY-STRING" : "REST-HEADER");
            context.put("s3:signatureversion", "AWS4-HMAC-SHA256");
        }
        head.headers().first("Referer").ifPresent(value -> context.put("aws:Referer", value));
        head.headers().first("User-Agent").ifPresent(value -> context.put("aws:UserAgent", value));
        for (String parameter : new String[] {"prefix", "delimiter", "max-keys", "versionId"}) {
            head.query().first(parameter).ifPresent(value -> context.put("s3:" + parameter, value));
        }
        for (String name : head.headers().names()) {
            String lower = name.toLowerCase(Locale.ROOT);
            String key = "s3:" + (lower.startsWith("x-amz-object-lock-") ? lower.substring("x-amz-".length()) : lower);
            if (lower.startsWith("x-amz-") && KEYS.contains(key)) {
                String value = head.headers().first(name).orElse("");
                // Many ARNs and aliases name the same key, so policies see only its name.
                context.put(key, key.endsWith("kms-key-id") ? value.substring(value.lastIndexOf('/') + 1) : value);
            }
        }
        return context;
    }
}
