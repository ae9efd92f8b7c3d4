package io.moorage.api.s3.auth;

import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.Query;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.NullMarked;

/**
 * A signature of Version 2, in a header or a link (Amazon S3 user guide, "Signing and authenticating REST requests"). It covers the
 * method, Content-MD5, Content-Type, the date, all x-amz-* options, the path and the sub-resources, but neither the host nor the body.
 *
 * @param date what stands for the date in the string to sign
 */
@NullMarked
record SignatureV2(String accessKeyId, String signature, String date, boolean isLink) {
    static final String SCHEME = "AWS ";

    /** The parameters that all clients sign. */
    private static final Set<String> SUBRESOURCES = Set.of("""
            accelerate acl analytics cors delete inventory lifecycle location logging metrics notification object-lock partNumber
            policy replication requestPayment response-cache-control response-content-disposition response-content-encoding
            response-content-language response-content-type response-expires restore select select-type tagging torrent uploadId
            uploads versionId versioning versions website
            """.strip().split("\\s+"));

    /**
     * Sub-resources that are younger than Version 2. Few clients sign them, but a link must: otherwise its holder could turn an upload
     * into the change of a legal hold.
     */
    private static final Set<String> LATER_SUBRESOURCES = Set.of(
            "attributes",
            "complete",
            "encryption",
            "legal-hold",
            "ownershipControls",
            "policyStatus",
            "publicAccessBlock",
            "renameObject",
            "retention");

    /** Whether a query string has such a signature, or a part of one. */
    static boolean isIn(Query query) {
        return query.has("AWSAccessKeyId") || query.has("Signature");
    }

    /** @throws S3Exception InvalidArgument, AccessDenied, RequestTimeTooSkewed */
    static SignatureV2 fromHeader(String authorization, RequestHead options) {
        int colon = authorization.lastIndexOf(':');
        if (colon <= SCHEME.length()) {
            throw S3Exception.invalidArgument(
                    "AWS authorization header is invalid.  Expected AwsAccessKeyId:signature", "Authorization", "AWS");
        }
        Optional<String> amzDate = options.headers().first("x-amz-date");
        String date = options.headers().first("Date").orElse("");
        // Some clients send a wrong day of the week, which has no meaning.
        Instant signedAt = HttpDates.parse(
                        amzDate.orElse(date).replaceFirst("^[A-Za-z]{3}, ", "").replaceFirst(" UTC$", " GMT"))
                .filter(time -> time.isAfter(Instant.EPOCH))
                .orElseThrow(SignatureClaim::noDate);
        SignatureV4Verifier.checkSkew(options, signedAt, amzDate.orElse(date));
        return new SignatureV2(
                authorization.substring(SCHEME.length(), colon).trim(),
                authorization.substring(colon + 1),
                date,
                false);
    }

    /** @throws S3Exception AccessDenied */
    static SignatureV2 fromQuery(RequestHead options) {
        Query query = options.query();
        String expires = query.first("Expires").orElse("");
        if (!query.has("AWSAccessKeyId") || !query.has("Signature") || !expires.matches("\\d{1,11}")) {
            throw new S3Exception(
                    S3ErrorCode.ACCESS_DENIED,
                    "Query-string authentication requires the Signature, Expires and AWSAccessKeyId parameters; Expires is in seconds since 1970");
        }
        Instant end = Instant.ofEpochSecond(Long.parseLong(expires));
        if (options.received().isAfter(end)) {
            throw new S3Exception(S3ErrorCode.ACCESS_DENIED, "Request has expired")
                    .with("Expires", HttpDates.toXml(end))
                    .with("ServerTime", HttpDates.toXml(options.received()));
        }
        // A plus that was not encoded has become a blank.
        return new SignatureV2(
                query.first("AWSAccessKeyId").orElseThrow(),
                query.first("Signature").orElseThrow().replace(' ', '+'),
                expires,
                true);
    }

    /**
     * @param options the request with the options of its query among the headers
     * @param paths that the client may have signed, each with the bucket
     * @throws S3Exception SignatureDoesNotMatch
     */
    void verify(String secret, RequestHead options, Iterable<String> paths) {
        List<String> tried = new ArrayList<>();
        for (String path : paths) {
            if (fits(secret, options, path)) {
                return;
            }
            tried.add(path);
        }
        List<String> signedHeaders = Stream.concat(
                        Stream.of("content-md5", "content-type", "date"), amzHeaders(options.headers()))
                .toList();
        S3Exception mismatch = Mismatches.explain(
                options,
                signedHeaders,
                List.of(),
                original -> tried.stream().anyMatch(path -> fits(secret, original, path)));
        throw SignatureV4Verifier.withSigned(
                mismatch,
                accessKeyId,
                stringsToSign(options, tried.get(0)).iterator().next(),
                signature);
    }

    private boolean fits(String secret, RequestHead options, String path) {
        return stringsToSign(options, path).stream()
                .anyMatch(text -> SignatureV4.matches(sign(secret, text), signature));
    }

    /** Returns what clients may have signed, beginning with what AWS specifies. */
    private Set<String> stringsToSign(RequestHead options, String path) {
        // Beside x-amz-date, AWS specifies an empty date. boto3 signs the header Date all the same.
        List<String> dates = !isLink && options.headers().has("x-amz-date") ? List.of("", date) : List.of(date);
        Set<String> candidates = new LinkedHashSet<>();
        for (String signedDate : dates) {
            String start = start(options, signedDate) + path;
            candidates.add(start + subresources(options.query(), true));
            candidates.add(start + subresources(options.query(), isLink));
        }
        return candidates;
    }

    private static Stream<String> amzHeaders(Headers headers) {
        return headers.names().stream()
                .map(name -> name.toLowerCase(Locale.ROOT))
                .filter(name -> name.startsWith("x-amz-"))
                .sorted();
    }

    private static String start(RequestHead options, String date) {
        Headers headers = options.headers();
        StringBuilder text = new StringBuilder(String.join(
                "\n",
                options.method(),
                headers.first("Content-MD5").orElse(""),
                headers.first("Content-Type").orElse(""),
                date,
                ""));
        amzHeaders(headers)
                .forEach(name -> text.append(name)
                        .append(':')
                        .append(headers.all(name).stream().map(String::trim).collect(Collectors.joining(",")))
                        .append('\n'));
        return text.toString();
    }

    private static String subresources(Query query, boolean withLater) {
        String text = query.parameters().stream()
                .filter(parameter -> SUBRESOURCES.contains(parameter.name())
                        || (withLater && LATER_SUBRESOURCES.contains(parameter.name())))
                .sorted(Comparator.comparing(Query.Parameter::name))
                .map(parameter ->
                        parameter.value().isEmpty() ? parameter.name() : parameter.name() + "=" + parameter.value())
                .collect(Collectors.joining("&"));
        return text.isEmpty() ? "" : "?" + text;
    }

    /** Returns the HMAC-SHA1 in base64. */
    static String sign(String secret, String text) {
        try {
            Mac mac = Mac.getInstance("HmacSHA1");
            mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), "HmacSHA1"));
            return Base64.getEncoder().encodeToString(mac.doFinal(text.getBytes(StandardCharsets.UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has HMAC-SHA1", e);
        }
    }
}
