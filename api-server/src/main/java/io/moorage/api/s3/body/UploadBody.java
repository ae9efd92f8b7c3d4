package io.moorage.api.s3.body;

import io.moorage.admin.checksum.BackgroundDigest;
import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.admin.checksum.RunningChecksum;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The decoded body of a request. In one pass it computes MD5 and checksum, and verifies the length, Content-MD5, the
 * signed SHA-256, the signatures of chunks and x-amz-checksum-*.
 *
 * <p>If the length is known, the last byte is returned only after everything was verified. A caller that stores the
 * bytes must call {@link #digests} before committing them. Reading throws {@link S3Exception} if the body is wrong and
 * {@link IOException} if the connection breaks. Not thread-safe.
 */
public final class UploadBody extends BulkInputStream {
    private static final Pattern BYTE_COUNT = Pattern.compile("\\d{1,18}");
    private static final long UNKNOWN = -1;
    static final String ALGORITHM_OF_SDK = "x-amz-sdk-checksum-algorithm";

    /**
     * Length and digests of a body that was received and verified.
     *
     * @param size decoded, in bytes
     * @param md5 16 bytes
     * @param checksum if the client sent one or the caller asked for one
     */
    public record Digests(long size, byte[] md5, Optional<ObjectChecksum> checksum) {
        public ContentFacts facts() {
            return new ContentFacts(size, checksum);
        }

        /** The MD5 in hex: the ETag of an object that was uploaded in one piece. */
        public String etag() {
            return HexFormat.of().formatHex(md5);
        }
    }

    /**
     * The digests that the headers of a request promise for its body.
     *
     * @param md5 Content-MD5
     * @param algorithm of the x-amz-checksum-* header, or of the trailer that x-amz-trailer announces
     * @param checksum value of the header; empty if a trailer will carry it
     * @param trailers names from x-amz-trailer in lower case
     */
    private record ExpectedDigests(
            Optional<byte[]> md5,
            Optional<ChecksumAlgorithm> algorithm,
            Optional<byte[]> checksum,
            Set<String> trailers) {

        /** @throws S3Exception InvalidDigest, InvalidRequest */
        static ExpectedDigests of(Headers headers) {
            Set<String> trailers = new TreeSet<>();
            for (String line : headers.all("x-amz-trailer")) {
                Arrays.stream(line.split(","))
                        .map(name -> name.trim().toLowerCase(Locale.ROOT))
                        .filter(name -> !name.isEmpty())
                        .forEach(trailers::add);
            }
            trailers.forEach(S3Options::checkChecksumName);
            List<ChecksumAlgorithm> inHeader = Arrays.stream(ChecksumAlgorithm.values())
                    .filter(algorithm -> headers.has(algorithm.header()))
                    .toList();
            List<ChecksumAlgorithm> inTrailer = trailers.stream()
                    .flatMap(name -> ChecksumAlgorithm.ofHeader(name).stream())
                    .toList();
            if (inHeader.size() + inTrailer.size() > 1) {
                throw new S3Exception(
                        S3ErrorCode.INVALID_REQUEST,
                        "Expecting a single x-amz-checksum- header. Multiple checksum Types are not allowed.");
            }
            Optional<ChecksumAlgorithm> algorithm =
                    inHeader.isEmpty() ? inTrailer.stream().findFirst() : Optional.of(inHeader.get(0));
            Optional<ChecksumAlgorithm> named = headers.first(ALGORITHM_OF_SDK).map(ChecksumFields::algorithm);
            if (named.isPresent() && !named.equals(algorithm)) {
                throw new S3Exception(
                        S3ErrorCode.INVALID_REQUEST,
                        algorithm.isEmpty()
                                ? "x-amz-sdk-checksum-algorithm specified, but no corresponding x-amz-checksum-* or"
                                        + " x-amz-trailer headers were found."
                                : "Value for x-amz-sdk-checksum-algorithm header is invalid: it differs from the algorithm of"
                                        + " the checksum that was sent.");
            }
            Optional<byte[]> checksum = inHeader.stream()
                    .findFirst()
                    .map(header -> ChecksumFields.decode(
                            header, headers.first(header.header()).orElse("")));
            return new ExpectedDigests(
                    headers.first("Content-MD5").map(ExpectedDigests::md5), algorithm, checksum, trailers);
        }

        private static byte[] md5(String base64) {
            try {
                byte[] md5 = Base64.getDecoder().decode(base64);
                if (md5.length == 16) {
                    return md5;
                }
            } catch (IllegalArgumentException e) {
                // Reported below.
            }
            throw new S3Exception(S3ErrorCode.INVALID_DIGEST).with("Content-MD5", base64);
        }
    }

    private final InputStream in;
    private final Optional<AwsChunkedInputStream> chunked;
    private final long length;
    private final boolean wasSentChunked;
    private final Payload payload;
    private final ExpectedDigests expected;
    private final Optional<ChecksumAlgorithm> algorithm;

    private final RunningChecksum md5 = RunningChecksum.of("MD5");
    private final Optional<RunningChecksum> sha256;
    private final Optional<RunningChecksum> checksum;
    private long maxLength = Long.MAX_VALUE;
    private long read;
    private Digests digests;

    private UploadBody(InputStream raw, Headers headers, Payload payload, Optional<ChecksumAlgorithm> defaultChecksum) {
        this.payload = payload;
        this.wasSentChunked = headers.has(HttpExchange.SENT_TRANSFER_ENCODING);
        this.expected = ExpectedDigests.of(headers);
        this.algorithm = expected.algorithm().or(() -> defaultChecksum);
        this.checksum = algorithm.map(ChecksumAlgorithm::start);
        this.sha256 = payload.sha256().map(signed -> RunningChecksum.of("SHA-256"));
        if (payload.kind().isChunked()) {
            this.length = byteCount(headers, "x-amz-decoded-content-length").orElse(UNKNOWN);
            this.chunked = Optional.of(new AwsChunkedInputStream(
                    raw, length, payload.chunks(), payload.kind().hasTrailers(), expected.trailers()));
            this.in = chunked.get();
        } else {
            if (!expected.trailers().isEmpty()) {
                throw new S3Exception(
                        S3ErrorCode.INVALID_REQUEST,
                        "x-amz-trailer needs an x-amz-content-sha256 that ends with -TRAILER.");
            }
            this.length = byteCount(headers, "Content-Length").orElse(UNKNOWN);
            this.chunked = Optional.empty();
            this.in = raw;
        }
    }

    /**
     * @param raw body after HTTP's own transfer coding was removed
     * @param defaultChecksum computed if the request brings no checksum
     * @throws S3Exception if the headers contradict each other
     */
    public static UploadBody open(
            InputStream raw, Headers headers, Payload payload, Optional<ChecksumAlgorithm> defaultChecksum) {
        return new UploadBody(raw, headers, payload, defaultChecksum);
    }

    /** Content-Encoding without aws-chunked, which describes the request and not the object. */
    public static Optional<String> contentEncoding(Headers headers) {
        String codings = Arrays.stream(
                        String.join(",", headers.all("Content-Encoding")).split(",", -1))
                .filter(coding -> !coding.trim().equalsIgnoreCase("aws-chunked"))
                .collect(Collectors.joining(","))
                .trim();
        return codings.isEmpty() ? Optional.empty() : Optional.of(codings);
    }

    /** Whether a header says which checksum the request carries, or its value. */
    public static boolean isChecksumHeader(String name) {
        return name.equalsIgnoreCase(ALGORITHM_OF_SDK)
                || ChecksumAlgorithm.ofHeader(name).isPresent();
    }

    private static Optional<Long> byteCount(Headers headers, String name) {
        return headers.first(name).map(value -> {
            if (!BYTE_COUNT.matcher(value).matches()) {
                throw S3Exception.invalidArgument(name + " must be a number of bytes", name, value);
            }
            return Long.parseLong(value);
        });
    }

    /**
     * Refuses a body above a size: at once if its length is known, and otherwise while it is read.
     *
     * @throws S3Exception EntityTooLarge
     */
    public void limitTo(long bytes) {
        maxLength = bytes;
        checkLimit(length);
    }

    private void checkLimit(long bytes) {
        if (bytes > maxLength) {
            throw new S3Exception(S3ErrorCode.ENTITY_TOO_LARGE)
                    .with("ProposedSize", Long.toString(bytes))
                    .with("MaxSizeAllowed", Long.toString(maxLength));
        }
    }

    /** Length of the decoded body in bytes; -1 if it is known only at the end. */
    public long length() {
        return length;
    }

    /** Whether the client has declared neither a length nor a digest, as with the output of a pipe. */
    public boolean isUndeclared() {
        return (length == UNKNOWN || wasSentChunked)
                && payload.kind() == Payload.Kind.UNSIGNED
                && expected.md5().isEmpty()
                && expected.algorithm().isEmpty();
    }

    @Override
    public int read(byte[] bytes, int offset, int n) throws IOException {
        if (n == 0) {
            return 0;
        }
        if (digests != null) {
            return -1;
        }
        // Documents are read in short parts, and must get each byte as it arrives, because their memory is counted.
        int got = n < BackgroundDigest.TASK_BYTES
                ? in.read(bytes, offset, n)
                : in.readNBytes(bytes, offset, BackgroundDigest.TASK_BYTES);
        if (got <= 0) {
            verify();
            return -1;
        }
        md5.update(bytes, offset, got);
        sha256.ifPresent(running -> running.update(bytes, offset, got));
        checksum.ifPresent(running -> running.update(bytes, offset, got));
        read += got;
        checkLimit(read);
        if (read == length) {
            expectEnd();
        }
        return got;
    }

    /**
     * The computed digests. Call this after reading everything and before committing it.
     *
     * @throws S3Exception if the body differs from what its headers promise
     * @throws IllegalStateException if the body was not read to its end
     */
    public Digests digests() throws IOException {
        if (digests == null) {
            if (length == UNKNOWN || read != length) {
                throw new IllegalStateException(
                        "the body was not read to its end: " + read + " of " + length + " bytes");
            }
            expectEnd();
        }
        return digests;
    }

    private void expectEnd() throws IOException {
        if (in.read() >= 0) {
            throw new S3Exception(
                    S3ErrorCode.INCOMPLETE_BODY,
                    "The body is longer than the " + length + " bytes that its headers announce.");
        }
        verify();
    }

    private void verify() {
        if (length != UNKNOWN && read != length) {
            throw new S3Exception(
                    S3ErrorCode.INCOMPLETE_BODY,
                    "The body ended after " + read + " of the " + length + " bytes that its headers announce.");
        }
        byte[] actualMd5 = md5.value();
        if (expected.md5().isPresent() && !MessageDigest.isEqual(expected.md5().get(), actualMd5)) {
            throw new S3Exception(
                            S3ErrorCode.BAD_DIGEST, "The Content-MD5 you specified did not match what we received.")
                    .with("ExpectedDigest", base64(expected.md5().get()))
                    .with("CalculatedDigest", base64(actualMd5));
        }
        sha256.ifPresent(this::verifySha256);
        Optional<byte[]> actual = checksum.map(RunningChecksum::value);
        Optional<byte[]> sent = expected.checksum().or(this::checksumInTrailer);
        if (sent.isPresent() && !MessageDigest.isEqual(sent.get(), actual.orElseThrow())) {
            throw new S3Exception(
                    S3ErrorCode.BAD_DIGEST,
                    "The " + algorithm.orElseThrow() + " you specified did not match the calculated checksum.");
        }
        digests = new Digests(
                read,
                actualMd5,
                actual.map(value ->
                        new ObjectChecksum(algorithm.orElseThrow(), ObjectChecksum.Type.FULL_OBJECT, base64(value))));
    }

    private void verifySha256(RunningChecksum running) {
        byte[] signed = payload.sha256().orElseThrow();
        byte[] actual = running.value();
        if (!MessageDigest.isEqual(signed, actual)) {
            throw new S3Exception(S3ErrorCode.X_AMZ_CONTENT_SHA256_MISMATCH)
                    .with("ClientComputedContentSHA256", HexFormat.of().formatHex(signed))
                    .with("S3ComputedContentSHA256", HexFormat.of().formatHex(actual));
        }
    }

    private Optional<byte[]> checksumInTrailer() {
        return expected.algorithm()
                .flatMap(announced -> chunked.map(stream -> stream.trailers().get(announced.header()))
                        .map(text -> ChecksumFields.decode(announced, text)));
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
