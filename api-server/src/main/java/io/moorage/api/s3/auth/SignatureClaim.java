package io.moorage.api.s3.auth;

import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.auth.SignatureV4.Credential;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.Query;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The fields of a signature as a request states them; nothing is verified yet. They are in the Authorization header
 * (Amazon S3 API reference, "Using the Authorization header") or in the X-Amz-* parameters of a presigned URL ("Using
 * query parameters").
 *
 * @param timestamp of the signature, as 20130524T000000Z
 * @param signedHeaders names in lower case, in the order of SignedHeaders
 * @param signature hex
 * @param expiresSeconds lifetime of a presigned URL; empty: the signature is in a header
 */
record SignatureClaim(
        Credential credential,
        String timestamp,
        Instant signedAt,
        List<String> signedHeaders,
        String signature,
        Optional<Long> expiresSeconds) {

    static final String SIGNATURE_PARAMETER = "X-Amz-Signature";

    private static final String ALGORITHM = "X-Amz-Algorithm";
    private static final String EXPIRES = "X-Amz-Expires";
    private static final List<String> REQUIRED_PARAMETERS =
            List.of(ALGORITHM, "X-Amz-Credential", SIGNATURE_PARAMETER, "X-Amz-Date", "X-Amz-SignedHeaders", EXPIRES);
    private static final Pattern SECONDS = Pattern.compile("-?\\d{1,18}");
    private static final long MAX_EXPIRES_SECONDS = 7 * 24 * 3600;

    private static final String EXPECTED_CREDENTIAL =
            "the Credential is mal-formed; expecting \"<YOUR-AKID>/YYYYMMDD/REGION/SERVICE/aws4_request\".";

    /**
     * @param service that the signature must be for: s3 or sts
     * @throws S3Exception AuthorizationHeaderMalformed; InvalidRequest or InvalidArgument for schemes other than
     *     Version 4
     */
    static SignatureClaim fromHeader(String authorization, Headers headers, String service) {
        int blank = authorization.indexOf(' ');
        String scheme = blank < 0 ? authorization : authorization.substring(0, blank);
        if (!scheme.equals(SignatureV4.ALGORITHM)) {
            throw unsupported(scheme);
        }
        Map<String, String> fields = new HashMap<>();
        for (String field : authorization.substring(scheme.length()).split(",")) {
            String[] parts = field.trim().split("=", 2);
            fields.put(parts[0], parts.length == 2 ? parts[1].trim() : "");
        }
        for (String name : List.of("Credential", "SignedHeaders", "Signature")) {
            if (fields.getOrDefault(name, "").isEmpty()) {
                throw malformedHeader("the " + name + " field is missing.");
            }
        }
        Credential credential =
                Credential.parse(fields.get("Credential")).orElseThrow(() -> malformedHeader(EXPECTED_CREDENTIAL));
        if (!credential.scope().service().equals(service)) {
            throw malformedHeader(wrongService(credential, service));
        }
        Instant signedAt = signedAt(headers);
        String timestamp = SignatureV4.timestamp(signedAt);
        if (!timestamp.startsWith(credential.scope().date())) {
            throw malformedHeader(wrongDate(credential, timestamp));
        }
        return new SignatureClaim(
                credential,
                timestamp,
                signedAt,
                names(fields.get("SignedHeaders")),
                fields.get("Signature"),
                Optional.empty());
    }

    /** Whether a query string has a signature of Version 4, or a part of one. */
    static boolean isIn(Query query) {
        return query.has(ALGORITHM) || query.has(SIGNATURE_PARAMETER);
    }

    /** @throws S3Exception AuthorizationQueryParametersError */
    static SignatureClaim fromQuery(Query query) {
        for (String name : REQUIRED_PARAMETERS) {
            if (query.first(name).orElse("").isEmpty()) {
                throw malformedQuery("Query-string authentication version 4 requires the X-Amz-Algorithm,"
                        + " X-Amz-Credential, X-Amz-Signature, X-Amz-Date, X-Amz-SignedHeaders, and X-Amz-Expires"
                        + " parameters.");
            }
        }
        if (!query.first(ALGORITHM).orElseThrow().equals(SignatureV4.ALGORITHM)) {
            throw malformedQuery("X-Amz-Algorithm only supports \"AWS4-HMAC-SHA256\"");
        }
        String errorPrefix = "Error parsing the X-Amz-Credential parameter; ";
        Credential credential = Credential.parse(query.first("X-Amz-Credential").orElseThrow())
                .orElseThrow(() -> malformedQuery(errorPrefix + EXPECTED_CREDENTIAL));
        if (!credential.scope().service().equals("s3")) {
            throw malformedQuery(errorPrefix + wrongService(credential, "s3"));
        }
        String timestamp = query.first("X-Amz-Date").orElseThrow();
        Instant signedAt;
        try {
            signedAt = SignatureV4.parseTimestamp(timestamp);
        } catch (DateTimeException e) {
            throw malformedQuery("X-Amz-Date must be in the ISO8601 Long Format \"yyyyMMdd'T'HHmmss'Z'\"");
        }
        if (!timestamp.startsWith(credential.scope().date())) {
            throw malformedQuery(wrongDate(credential, timestamp));
        }
        return new SignatureClaim(
                credential,
                timestamp,
                signedAt,
                names(query.first("X-Amz-SignedHeaders").orElseThrow()),
                query.first(SIGNATURE_PARAMETER).orElseThrow(),
                Optional.of(expiresSeconds(query.first(EXPIRES).orElseThrow())));
    }

    boolean isPresigned() {
        return expiresSeconds.isPresent();
    }

    private static List<String> names(String signedHeaders) {
        return List.of(signedHeaders.toLowerCase(Locale.ROOT).split(";"));
    }

    private static Instant signedAt(Headers headers) {
        Optional<String> amzDate = headers.first("x-amz-date");
        if (amzDate.isPresent()) {
            try {
                return SignatureV4.parseTimestamp(amzDate.get());
            } catch (DateTimeException e) {
                return HttpDates.parse(amzDate.get()).orElseThrow(SignatureClaim::noDate);
            }
        }
        return headers.first("Date").flatMap(HttpDates::parse).orElseThrow(SignatureClaim::noDate);
    }

    private static long expiresSeconds(String text) {
        if (!SECONDS.matcher(text).matches()) {
            throw malformedQuery("X-Amz-Expires should be a number");
        }
        long seconds = Long.parseLong(text);

        if (seconds > MAX_EXPIRES_SECONDS) {
            throw malformedQuery("X-Amz-Expires must be less than a week (in seconds); that is, the given X-Amz-Expires"
                    + " must be less than 604800 seconds");
        }
        // A link with a negative lifetime has expired.
        return Math.max(0, seconds);
    }

    static S3Exception noDate() {
        return new S3Exception(
                S3ErrorCode.ACCESS_DENIED, "AWS authentication requires a valid Date or x-amz-date header");
    }

    private static S3Exception unsupported(String scheme) {
        if (scheme.startsWith("AWS")) {
            return SignatureV4Verifier.unsupportedVersion();
        }
        // Only the scheme: the rest of the header may be a secret.
        return S3Exception.invalidArgument(
                "Unsupported Authorization Type. S3 needs an AWS Signature Version 4: use an S3 client, or add"
                        + " --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD to curl.",
                "Authorization",
                scheme);
    }

    private static String wrongService(Credential credential, String service) {
        return "incorrect service \"" + credential.scope().service() + "\". This endpoint belongs to \"" + service
                + "\".";
    }

    private static String wrongDate(Credential credential, String timestamp) {
        return "Invalid credential date \"" + credential.scope().date()
                + "\". This date is not the same as X-Amz-Date: \"" + timestamp.substring(0, 8) + "\".";
    }

    private static S3Exception malformedHeader(String why) {
        return new S3Exception(
                S3ErrorCode.AUTHORIZATION_HEADER_MALFORMED, "The authorization header is malformed; " + why);
    }

    private static S3Exception malformedQuery(String why) {
        return new S3Exception(S3ErrorCode.AUTHORIZATION_QUERY_PARAMETERS_ERROR, why);
    }
}
