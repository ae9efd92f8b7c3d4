package io.moorage.api.s3.auth;

import com.google.common.base.Ascii;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Explains why a signature does not match. The secret is often right, and a proxy has changed the request.
 *
 * <p>This class undoes the common changes, one at a time. A signature that fits such an original proves that its sender knows the secret. The
 * request is still refused, but it is no guess. Guessing gets no easier: a signature fits only one secret, and each signature that fits no
 * original counts as a failure.
 */
@NullMarked
final class Mismatches {
    /** Element of the error that names the changed header, or the method. It is there only if the secret is proven. */
    private static final String CHANGED = "ChangedAfterSigning";

    private static final String METHOD = "method";
    private static final int MAX_QUOTED_LENGTH = 200;

    /** @param part a header's name in lower case, or {@link #METHOD} */
    private record Original(String part, String value, String arrived, RequestHead head) {}

    private Mismatches() {}

    /**
     * Returns SignatureDoesNotMatch with the most exact message that is known.
     *
     * @param signedHeaders names in lower case
     * @param missingHeaders those of them that the client says it has sent, and that did not arrive
     * @param fits whether the signature fits a request
     */
    static S3Exception explain(
            RequestHead head, List<String> signedHeaders, List<String> missingHeaders, Predicate<RequestHead> fits) {
        return originals(head, signedHeaders).stream()
                .filter(original -> fits.test(original.head()))
                .findFirst()
                .map(Mismatches::changed)
                .orElseGet(() -> missingHeaders.isEmpty() ? unexplained(head, signedHeaders) : missing(missingHeaders));
    }

    /** Whether the sender of a mismatch has shown that it knows the secret. */
    static boolean provesSecret(S3Exception mismatch) {
        return mismatch.elements().containsKey(CHANGED);
    }

    /** Returns the error for signed headers that did not arrive. It says nothing about the secret. */
    static S3Exception missing(List<String> headers) {
        return mismatch("These headers are signed, but did not arrive: " + quoted(String.join(", ", headers))
                + ". Let each proxy pass them on unchanged, or let the client leave them unsigned.");
    }

    private static S3Exception changed(Original original) {
        String remedy = original.part().equals(METHOD)
                ? "Sign the request for the method that arrives."
                : "Send the header as it was signed, and let each proxy pass it on unchanged.";
        return mismatch("The secret is right, but the " + (original.part().equals(METHOD) ? "" : "header ")
                        + original.part() + " was signed as " + quoted(original.value()) + " and arrived as "
                        + quoted(original.arrived()) + ". " + remedy)
                .with(CHANGED, original.part());
    }

    private static S3Exception unexplained(RequestHead head, List<String> signedHeaders) {
        return new S3Exception(
                S3ErrorCode.SIGNATURE_DOES_NOT_MATCH,
                S3ErrorCode.SIGNATURE_DOES_NOT_MATCH.message()
                        + " If the secret is right, a proxy may have changed the path, the query or one of the signed headers "
                        + quoted(String.join(", ", signedHeaders)) + "."
                        + (signedHeaders.contains("host") ? " The host arrived as " + quoted(head.host()) + "." : ""));
    }

    private static S3Exception mismatch(String reason) {
        return new S3Exception(S3ErrorCode.SIGNATURE_DOES_NOT_MATCH, "The request signature does not match. " + reason);
    }

    private static String quoted(String text) {
        return "'" + Ascii.truncate(text, MAX_QUOTED_LENGTH, "...") + "'";
    }

    private static List<Original> originals(RequestHead head, List<String> signedHeaders) {
        List<Original> originals = new ArrayList<>();
        for (String name : signedHeaders.stream().distinct().toList()) {
            String arrived = String.join(",", head.headers().all(name));
            for (String value : usualValues(head, name, arrived)) {
                if (!value.equals(arrived)) {
                    originals.add(new Original(
                            name,
                            value,
                            arrived,
                            head.withHeaders(head.headers().with(Map.of(name, value)))));
                }
            }
        }
        // Players probe a link with HEAD, and caches turn HEAD into GET.
        if (head.method().equals("GET") || head.method().equals("HEAD")) {
            String other = head.method().equals("GET") ? "HEAD" : "GET";
            originals.add(new Original(
                    METHOD,
                    other,
                    head.method(),
                    new RequestHead(other, head.rawPath(), head.query(), head.headers(), head.received())));
        }
        return originals;
    }

    /** Returns what clients commonly sign for a header that proxies and HTTP libraries commonly change. */
    private static List<String> usualValues(RequestHead head, String name, String arrived) {
        return switch (name) {
            case "accept-encoding" -> List.of("identity", "gzip");
            case "expect" -> List.of("100-continue");
            case "content-length" -> List.of("0");
            case "content-type" -> List.of("", before(';', arrived));
            case "host" -> {
                String host =
                        before(',', head.headers().first("X-Forwarded-Host").orElse(arrived));
                String bare = host.replaceFirst(":\\d+$", "");
                yield head.headers()
                        .first("X-Forwarded-Port")
                        .map(port -> List.of(host, bare, bare + ":" + before(',', port)))
                        .orElseGet(() -> List.of(host, bare));
            }
            default -> List.of();
        };
    }

    private static String before(char separator, String text) {
        int end = text.indexOf(separator);
        return end < 0 ? text : text.substring(0, end);
    }
}
