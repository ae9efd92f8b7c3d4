package io.moorage.api.s3.bucket;

import io.moorage.api.http.HttpExchange;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.crds.BucketTypes.CorsMethod;
import io.moorage.crds.BucketTypes.CorsRule;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The CORS rules of a bucket, of which the first that matches applies (Amazon S3 user guide, "Using cross-origin
 * resource sharing"). Immutable.
 */
public record CorsConfiguration(List<CorsRule> rules) {
    private static final int MAX_RULES = 100;

    /** Browsers take the * for all headers, except in requests with cookies (Fetch standard, "CORS protocol and credentials"). */
    private static final List<String> EXPOSED = List.of(
            "ETag",
            "Accept-Ranges",
            "Content-Range",
            "Content-Disposition",
            "Date",
            "x-amz-request-id",
            "x-amz-version-id",
            "*");

    private static boolean allows(CorsRule rule, String origin, String method) {
        return rule.allowedMethods().stream().anyMatch(allowed -> allowed.name().equals(method))
                && rule.allowedOrigins().stream().anyMatch(pattern -> matches(pattern, origin));
    }

    private static boolean allowsHeaders(CorsRule rule, List<String> requested) {
        return requested.stream()
                .map(name -> name.toLowerCase(Locale.ROOT))
                .allMatch(name -> rule.allowedHeaders().stream()
                        .anyMatch(pattern -> matches(pattern.toLowerCase(Locale.ROOT), name)));
    }

    private static boolean matches(String pattern, String text) {
        int star = pattern.indexOf('*');
        return star < 0
                ? pattern.equals(text)
                : text.length() >= pattern.length() - 1
                        && text.startsWith(pattern.substring(0, star))
                        && text.endsWith(pattern.substring(star + 1));
    }

    private static Map<String, String> responseHeaders(CorsRule rule, String origin) {
        boolean anyOrigin = rule.allowedOrigins().contains("*");
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put("Access-Control-Allow-Origin", anyOrigin ? "*" : origin);
        headers.put("Access-Control-Allow-Methods", methods(rule));
        if (!rule.exposeHeaders().isEmpty()) {
            headers.put("Access-Control-Expose-Headers", String.join(", ", rule.exposeHeaders()));
        }
        if (!anyOrigin) {
            headers.put("Access-Control-Allow-Credentials", "true");
        }
        headers.put("Vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
        return headers;
    }

    private static String methods(CorsRule rule) {
        return rule.allowedMethods().stream().map(CorsMethod::name).collect(Collectors.joining(", "));
    }

    public CorsConfiguration {
        rules = List.copyOf(rules);
    }

    private static void check(CorsRule rule) {
        if (rule.allowedMethods().isEmpty() || rule.allowedOrigins().isEmpty()) {
            throw XmlReader.malformed("a CORSRule needs at least one AllowedMethod and one AllowedOrigin");
        }
        rule.allowedOrigins().forEach(origin -> checkWildcards("AllowedOrigin", origin));
        rule.allowedHeaders().forEach(header -> checkWildcards("AllowedHeader", header));
        for (String header : rule.exposeHeaders()) {
            if (header.contains("*")) {
                throw invalid("ExposeHeader \"" + header
                        + "\" contains wildcard. We currently do not support wildcard for ExposeHeader.");
            }
        }
    }

    private static void checkWildcards(String element, String value) {
        if (value.indexOf('*') != value.lastIndexOf('*')) {
            throw invalid(element + " \"" + value + "\" can not have more than one wildcard.");
        }
    }

    private static S3Exception invalid(String message) {
        return new S3Exception(S3ErrorCode.INVALID_REQUEST, message);
    }

    /** Serves OPTIONS. A missing bucket is answered like one without rules. */
    public static void preflight(S3Exchange exchange, BucketRegistry registry) {
        String origin = exchange.header("Origin")
                .orElseThrow(() -> new S3Exception(
                        S3ErrorCode.BAD_REQUEST, "Insufficient information. Origin request header needed."));
        String method = exchange.header("Access-Control-Request-Method")
                .orElseThrow(
                        () -> new S3Exception(S3ErrorCode.BAD_REQUEST, "Invalid Access-Control-Request-Method: null"));
        String requestHeaders =
                exchange.header("Access-Control-Request-Headers").orElse("");
        registry.cors(exchange.target().bucket())
                .flatMap(cors -> cors.preflight(origin, method, requestHeaders))
                .orElseThrow(() -> new S3Exception(
                                S3ErrorCode.ACCESS_FORBIDDEN,
                                "CORSResponse: This CORS request is not allowed. This is usually because the evalution of Origin,"
                                        + " request method / Access-Control-Request-Method or Access-Control-Request-Headers are"
                                        + " not whitelisted by the resource's CORS spec.")
                        .refusedBy("the CORS rules of the bucket"))
                .forEach(exchange::setHeader);
        exchange.respond(200);
    }

    /** Sets the CORS headers of a response before the signature is checked, so that scripts can read every error. */
    public static void setHeaders(HttpExchange http, RequestHead head, String bucket, BucketRegistry registry) {
        Optional<String> origin = head.headers().first("Origin");
        if (origin.isPresent() && !head.method().equals("OPTIONS")) {
            String method =
                    head.headers().first("Access-Control-Request-Method").orElse(head.method());
            registry.cors(bucket)
                    .ifPresent(
                            cors -> cors.responseHeaders(origin.get(), method).forEach(http.context()::header));
        }
    }

    /** Returns a rule that allows some origins every request; empty if there are none. */
    static Optional<CorsConfiguration> ofOrigins(List<String> origins) {
        return origins.isEmpty()
                ? Optional.empty()
                : Optional.of(new CorsConfiguration(List.of(
                        new CorsRule(null, List.of(CorsMethod.values()), origins, List.of("*"), EXPOSED, null))));
    }

    /**
     * Response headers of a preflight request.
     *
     * @param requestHeaders Access-Control-Request-Headers; empty if missing
     * @return empty: no rule allows the request
     */
    Optional<Map<String, String>> preflight(String origin, String method, String requestHeaders) {
        List<String> requested = Arrays.stream(requestHeaders.split(","))
                .map(String::trim)
                .filter(name -> !name.isEmpty())
                .toList();
        return rules.stream()
                .filter(rule -> allows(rule, origin, method) && allowsHeaders(rule, requested))
                .findFirst()
                .map(rule -> {
                    Map<String, String> headers = responseHeaders(rule, origin);
                    if (!requested.isEmpty()) {
                        headers.put("Access-Control-Allow-Headers", String.join(", ", requested));
                    }
                    if (rule.maxAgeSeconds() != null) {
                        headers.put(
                                "Access-Control-Max-Age", rule.maxAgeSeconds().toString());
                    }
                    return headers;
                });
    }

    /** Additional response headers of a cross-origin request; none if no rule allows it. */
    Map<String, String> responseHeaders(String origin, String method) {
        return rules.stream()
                .filter(rule -> allows(rule, origin, method))
                .findFirst()
                .map(rule -> responseHeaders(rule, origin))
                .orElse(Map.of());
    }

    /** @throws S3Exception MalformedXML, InvalidRequest */
    public static CorsConfiguration read(InputStream body) throws IOException {
        return XmlReader.read(body, "CORSConfiguration", xml -> {
            List<CorsRule> rules = new ArrayList<>();
            xml.children(name -> {
                if (!name.equals("CORSRule")) {
                    throw XmlReader.unexpected(name);
                }
                rules.add(readRule(xml));
            });
            if (rules.isEmpty() || rules.size() > MAX_RULES) {
                throw XmlReader.malformed(
                        "a CORS configuration has 1 to " + MAX_RULES + " rules; this one has " + rules.size());
            }
            rules.forEach(CorsConfiguration::check);
            return new CorsConfiguration(rules);
        });
    }

    private static CorsRule readRule(XmlReader xml) {
        Map<String, List<String>> values = new LinkedHashMap<>();
        for (String name :
                List.of("ID", "AllowedMethod", "AllowedOrigin", "AllowedHeader", "ExposeHeader", "MaxAgeSeconds")) {
            values.put(name, new ArrayList<>());
        }
        xml.children(name -> {
            if (!values.containsKey(name)) {
                throw XmlReader.unexpected(name);
            }
            values.get(name).add(name.equals("ID") ? xml.text() : xml.text().trim());
        });
        return new CorsRule(
                last(values.get("ID")).orElse(null),
                values.get("AllowedMethod").stream()
                        .map(CorsConfiguration::method)
                        .toList(),
                values.get("AllowedOrigin"),
                values.get("AllowedHeader"),
                values.get("ExposeHeader"),
                last(values.get("MaxAgeSeconds")).map(CorsConfiguration::maxAge).orElse(null));
    }

    private static CorsMethod method(String name) {
        try {
            return CorsMethod.valueOf(name);
        } catch (IllegalArgumentException e) {
            throw invalid("Found unsupported HTTP method in CORS config. Unsupported method is " + name);
        }
    }

    private static Optional<String> last(List<String> values) {
        return values.isEmpty() ? Optional.empty() : Optional.of(values.get(values.size() - 1));
    }

    private static long maxAge(String seconds) {
        try {
            return Long.parseLong(seconds);
        } catch (NumberFormatException e) {
            throw XmlReader.malformed("MaxAgeSeconds '" + seconds + "' must be a whole number of at most 18 digits");
        }
    }

    XmlDocument document() {
        return xml -> xml.root(
                "CORSConfiguration",
                () -> rules.forEach(rule -> xml.element("CORSRule", () -> {
                    xml.optional("ID", Optional.ofNullable(rule.id()));
                    rule.allowedMethods().forEach(method -> xml.text("AllowedMethod", method));
                    rule.allowedOrigins().forEach(origin -> xml.text("AllowedOrigin", origin));
                    rule.allowedHeaders().forEach(header -> xml.text("AllowedHeader", header));
                    rule.exposeHeaders().forEach(header -> xml.text("ExposeHeader", header));
                    // SDKs read the element into 32 bits. Browsers keep an answer for a day at most.
                    xml.optional(
                            "MaxAgeSeconds",
                            Optional.ofNullable(rule.maxAgeSeconds())
                                    .map(seconds -> Math.min(seconds, Integer.MAX_VALUE)));
                })));
    }
}
