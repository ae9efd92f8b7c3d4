package io.moorage.api.s3.body;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.Query;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Exception;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Makes one set of options from the three places where S3 clients put them: headers, the query of a presigned URL, and the fields of a
 * form. Handlers and policies see only the result, as headers.
 */
@NullMarked
public final class S3Options {
    private static final String CHECKSUM = "x-amz-checksum-";

    /** Looks like metadata, but asks MinIO to store the files in the archive instead of the archive. */
    private static final String SNOWBALL = "x-amz-meta-snowball-auto-extract";

    /** Parts of a signature, which say nothing about the operation. */
    private static final Set<String> OF_SIGNATURE = Set.of(
            "x-amz-algorithm",
            "x-amz-content-sha256",
            "x-amz-credential",
            "x-amz-date",
            "x-amz-expires",
            "x-amz-security-token",
            "x-amz-signature",
            "x-amz-signedheaders");

    /** The fields of a form without the prefix x-amz- that mean the same as the header of that name. */
    private static final Set<String> HEADER_FIELDS = Set.of(
            "cache-control",
            "content-type",
            "content-disposition",
            "content-encoding",
            "content-language",
            "content-md5",
            "expires");

    /** Beginnings of the options of AWS that are not implemented, and would be dropped in silence. */
    private static final List<String> NOT_IMPLEMENTED =
            List.of("x-amz-mfa", "x-amz-object-lock-event-hold", "x-amz-bucket-namespace");

    private S3Options() {}

    /**
     * Returns a request with the options of its query among its headers.
     *
     * @throws S3Exception InvalidArgument, InvalidRequest or NotImplemented for options that cannot be obeyed
     */
    public static RequestHead of(RequestHead head) {
        RequestHead merged = head.withQueryAsHeaders(name -> !OF_SIGNATURE.contains(name)
                && !name.equals(UploadBody.ALGORITHM_OF_SDK)
                && !isChecksumOfNothing(name, head.query()));
        check(merged.headers());
        return merged;
    }

    /** SDKs presign an upload before they have its body, and put the checksum of no bytes into the URL. AWS ignores it. */
    private static boolean isChecksumOfNothing(String name, Query query) {
        return ChecksumAlgorithm.ofHeader(name)
                .map(algorithm ->
                        Base64.getEncoder().encodeToString(algorithm.start().value()))
                .filter(nothing -> query.parameters().stream()
                        .filter(parameter -> parameter.name().equalsIgnoreCase(name))
                        .allMatch(parameter -> parameter.value().equals(nothing)))
                .isPresent();
    }

    /**
     * Returns the fields of a form that are options, under the names of their headers. The caller adds the field tagging.
     *
     * @param fields by names in lower case
     */
    public static Headers ofForm(Map<String, String> fields) {
        if (fields.containsKey("x-minio-fanout-list")) {
            throw S3Exception.notImplemented(
                    "MinIO's fan-out is not implemented, and nothing was stored; upload the object once, and copy it.");
        }
        Map<String, String> options = new TreeMap<>();
        fields.forEach((name, value) -> {
            if (HEADER_FIELDS.contains(name) || name.startsWith("x-amz-") || name.equals("acl")) {
                Headers.checkField(name, value);
                options.put(name.equals("acl") ? "x-amz-acl" : name, value);
            }
        });
        Headers headers = Headers.of().with(options);
        check(headers);
        return headers;
    }

    private static void check(Headers headers) {
        if (headers.all(SNOWBALL).stream().anyMatch(value -> !value.equalsIgnoreCase("false"))) {
            throw S3Exception.notImplemented("Unpacking a Snowball archive is not implemented, and nothing was stored;"
                    + " upload the files one by one, or omit " + SNOWBALL + " to store the archive itself.");
        }
        for (String header : headers.names()) {
            String name = header.toLowerCase(Locale.ROOT);
            checkChecksumName(name);
            if (name.startsWith("x-amz-")
                    && NOT_IMPLEMENTED.stream().anyMatch(name::startsWith)
                    && !headers.first(name).orElse("").equals("global")) {
                throw S3Exception.notImplemented("The header " + name + " is not implemented; omit it.");
            }
        }
    }

    /** Throws InvalidRequest if a header or trailer carries a checksum of an unknown algorithm. */
    static void checkChecksumName(String name) {
        if (name.startsWith(CHECKSUM)
                && !Set.of("algorithm", "mode", "type").contains(name.substring(CHECKSUM.length()))) {
            ChecksumFields.algorithm(name.substring(CHECKSUM.length()));
        }
    }
}
