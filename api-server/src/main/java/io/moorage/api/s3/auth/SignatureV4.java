package io.moorage.api.s3.auth;

import io.moorage.api.s3.http.Headers;
import io.moorage.protocol.Hashes;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The calculations of AWS Signature Version 4 (Amazon S3 API reference, "Authenticating requests"). Pure functions. */
final class SignatureV4 {
    static final String ALGORITHM = "AWS4-HMAC-SHA256";
    static final String SHA256_OF_EMPTY_BODY = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

    private static final String SCOPE_END = "aws4_request";
    private static final Pattern DAY = Pattern.compile("\\d{8}");
    private static final DateTimeFormatter TIMESTAMP =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** A busy server gets the same timestamp many times in a row, and parsing it costs as much as an HMAC. */
    private static volatile Map.Entry<String, Instant> lastParsed = Map.entry("19700101T000000Z", Instant.EPOCH);

    private SignatureV4() {}

    /** Day, region and service that a signing key is valid for. @param date yyyyMMdd */
    record Scope(String date, String region, String service) {
        @Override
        public String toString() {
            return date + "/" + region + "/" + service + "/" + SCOPE_END;
        }
    }

    /** The Credential field of a signature: access key id and scope. */
    record Credential(String accessKeyId, Scope scope) {
        /** Empty: the text is not of the form ID/yyyyMMdd/REGION/SERVICE/aws4_request. The id may contain slashes. */
        static Optional<Credential> parse(String text) {
            String[] parts = text.split("/", -1);
            int n = parts.length;
            if (n < 5
                    || !parts[n - 1].equals(SCOPE_END)
                    || !DAY.matcher(parts[n - 4]).matches()) {
                return Optional.empty();
            }
            String accessKeyId = String.join("/", Arrays.asList(parts).subList(0, n - 4));
            return accessKeyId.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new Credential(accessKeyId, new Scope(parts[n - 4], parts[n - 3], parts[n - 2])));
        }
    }

    /** Formats as 20130524T000000Z. */
    static String timestamp(Instant instant) {
        return TIMESTAMP.format(instant);
    }

    /** @throws java.time.DateTimeException if the text is not of the form 20130524T000000Z */
    static Instant parseTimestamp(String timestamp) {
        Map.Entry<String, Instant> parsed = lastParsed;
        if (!parsed.getKey().equals(timestamp)) {
            parsed = Map.entry(timestamp, TIMESTAMP.parse(timestamp, Instant::from));
            lastParsed = parsed;
        }
        return parsed.getValue();
    }

    static byte[] signingKey(String secret, Scope scope) {
        byte[] date = Hashes.hmacSha256(("AWS4" + secret).getBytes(StandardCharsets.UTF_8), scope.date());
        byte[] region = Hashes.hmacSha256(date, scope.region());
        byte[] service = Hashes.hmacSha256(region, scope.service());
        return Hashes.hmacSha256(service, SCOPE_END);
    }

    /**
     * @param path percent-encoded
     * @param query canonical
     * @param signedHeaders names in lower case, in the order of SignedHeaders
     * @param payload the value of x-amz-content-sha256
     */
    static String canonicalRequest(
            String method,
            String path,
            String query,
            Headers headers,
            Collection<String> signedHeaders,
            String payload) {
        StringBuilder canonical = new StringBuilder(512);
        canonical
                .append(method)
                .append('\n')
                .append(path)
                .append('\n')
                .append(query)
                .append('\n');
        for (String name : signedHeaders) {
            canonical.append(name).append(':');
            canonical.append(headers.all(name).stream()
                    .map(SignatureV4::collapseWhitespace)
                    .collect(Collectors.joining(",")));
            canonical.append('\n');
        }
        canonical
                .append('\n')
                .append(String.join(";", signedHeaders))
                .append('\n')
                .append(payload);
        return canonical.toString();
    }

    /** Trims a header value and replaces each run of white space in it by one blank. */
    private static String collapseWhitespace(String value) {
        StringBuilder out = new StringBuilder(value.length());
        boolean blank = false;
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c == ' ' || c == '\t' || c == '\r' || c == '\n') {
                blank = out.length() > 0;
            } else {
                if (blank) {
                    out.append(' ');
                    blank = false;
                }
                out.append(c);
            }
        }
        return out.toString();
    }

    static String stringToSign(String timestamp, Scope scope, String canonicalRequest) {
        return ALGORITHM + "\n" + timestamp + "\n" + scope + "\n"
                + HexFormat.of().formatHex(Hashes.sha256(canonicalRequest));
    }

    /** The signature in lower-case hex. */
    static String sign(byte[] signingKey, String stringToSign) {
        return HexFormat.of().formatHex(Hashes.hmacSha256(signingKey, stringToSign));
    }

    /** Compares signatures in constant time. */
    static boolean matches(String expected, String provided) {
        return MessageDigest.isEqual(
                expected.getBytes(StandardCharsets.UTF_8), provided.getBytes(StandardCharsets.UTF_8));
    }
}
