package io.moorage.api.config;

import org.jspecify.annotations.NullMarked;

/**
 * The syntax of a setting that {@code moorage serve} also accepts under other names.
 *
 * @param expected describes a valid value, for messages
 */
@NullMarked
public record S3Syntax(String pattern, String expected) {
    public static final S3Syntax REGION =
            new S3Syntax("[a-z0-9-]{1,63}", "letters, digits and dashes, such as us-east-1");
    public static final S3Syntax CORS_ORIGIN = new S3Syntax(
            "(?=.*(\\*|://))(?!.*\\*.*\\*)([^/\\s]+://)?[^/\\s]+",
            "an origin without a path and with at most one *, such as http://localhost:3000, https://*.example.org or *");
}
