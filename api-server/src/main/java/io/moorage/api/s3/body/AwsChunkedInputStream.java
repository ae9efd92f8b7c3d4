package io.moorage.api.s3.body;

import io.moorage.api.s3.body.Payload.ChunkVerifier;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decodes aws-chunked bodies (Amazon S3 API reference, "Transferring payload in multiple chunks"):
 *
 * <pre>
 * 10000;chunk-signature=ad80…        size in hex, signature
 * (65,536 bytes)
 * 0;chunk-signature=b6c6…            the last chunk is empty
 * x-amz-checksum-crc32c:sOO8/Q==     trailers, announced by x-amz-trailer
 * x-amz-trailer-signature:d81f…
 * </pre>
 *
 * <p>Bytes are returned before the signature of their chunk is verified, so that chunks of any size need only a small
 * buffer. Callers must not commit anything before the stream has ended without an exception. Not thread-safe.
 */
final class AwsChunkedInputStream extends BulkInputStream {
    private static final int BUFFER_BYTES = 1024;
    private static final int MAX_CHUNK_HEADER_BYTES = 4 * 1024;
    /** Of all trailers together. */
    private static final int MAX_TRAILER_BYTES = 16 * 1024;

    private static final String SIGNATURE = "chunk-signature=";
    private static final String TRAILER_SIGNATURE = "x-amz-trailer-signature";

    private final InputStream in;
    private final long decodedLength;
    private final Optional<ChunkVerifier> verifier;
    private final boolean expectsTrailers;
    private final Set<String> declaredTrailers;
    private final Map<String, String> trailers = new LinkedHashMap<>();

    private long decoded;
    private long leftInChunk;
    private String signature;
    private boolean ended;

    /**
     * @param decodedLength x-amz-decoded-content-length; negative if it is not known
     * @param verifier empty: chunks are not signed
     * @param declaredTrailers names from x-amz-trailer in lower case; all must arrive, and no others
     */
    AwsChunkedInputStream(
            InputStream raw,
            long decodedLength,
            Optional<ChunkVerifier> verifier,
            boolean expectsTrailers,
            Set<String> declaredTrailers) {
        this.in = new BufferedInputStream(raw, BUFFER_BYTES);
        this.decodedLength = decodedLength;
        this.verifier = verifier;
        this.expectsTrailers = expectsTrailers;
        this.declaredTrailers = declaredTrailers;
    }

    /** Trailers by lower-case name; complete at the end of the stream. */
    Map<String, String> trailers() {
        return Collections.unmodifiableMap(trailers);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (leftInChunk == 0 && !ended) {
            beginChunk();
        }
        if (ended) {
            return -1;
        }
        int n = in.read(bytes, offset, (int) Math.min(length, leftInChunk));
        if (n < 0) {
            throw incomplete("the body ended within a chunk");
        }
        verifier.ifPresent(chunk -> chunk.update(bytes, offset, n));
        decoded += n;
        leftInChunk -= n;
        if (leftInChunk == 0) {
            expectEndOfLine();
            verifier.ifPresent(chunk -> chunk.endOfChunk(signature));
        }
        return n;
    }

    private void beginChunk() throws IOException {
        String line = line(MAX_CHUNK_HEADER_BYTES)
                .orElseThrow(() -> incomplete("the body ended without a chunk of length 0"));
        String[] parts = line.split(";", -1);
        leftInChunk = length(parts[0].trim());
        signature = "";
        for (int i = 1; i < parts.length; i++) {
            // Unknown chunk extensions are ignored (RFC 9112 §7.1.1).
            String extension = parts[i].trim();
            if (extension.startsWith(SIGNATURE)) {
                signature = extension.substring(SIGNATURE.length());
            }
        }
        if (leftInChunk == 0) {
            end();
        }
    }

    private long length(String hex) {
        if (hex.isEmpty() || hex.length() > 16 || !hex.chars().allMatch(c -> c < 128 && Character.digit(c, 16) >= 0)) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "The aws-chunked body has a chunk whose length is not a hexadecimal number.");
        }
        long length = Long.parseUnsignedLong(hex, 16);
        if (length < 0 || decodedLength >= 0 && length > decodedLength - decoded) {
            throw incomplete("the chunks hold more");
        }
        return length;
    }

    private void end() throws IOException {
        verifier.ifPresent(chunk -> chunk.endOfChunk(signature));
        if (decodedLength >= 0 && decoded != decodedLength) {
            throw incomplete("the chunks hold " + decoded);
        }
        readTrailers();
        ended = true;
    }

    /** Reads up to an empty line or the end of the body, because some clients omit the empty line. */
    private void readTrailers() throws IOException {
        StringBuilder canonical = new StringBuilder();
        String trailerSignature = "";
        int left = MAX_TRAILER_BYTES;
        for (Optional<String> line = line(left); line.isPresent() && !line.get().isEmpty(); line = line(left)) {
            left -= line.get().length();
            int colon = line.get().indexOf(':');
            if (colon <= 0 || !expectsTrailers) {
                throw new S3Exception(S3ErrorCode.MALFORMED_TRAILER);
            }
            String name = line.get().substring(0, colon).trim().toLowerCase(Locale.ROOT);
            String value = line.get().substring(colon + 1).trim();
            if (name.equals(TRAILER_SIGNATURE)) {
                trailerSignature = value;
            } else {
                if (!declaredTrailers.contains(name) || trailers.put(name, value) != null) {
                    throw new S3Exception(
                            S3ErrorCode.MALFORMED_TRAILER,
                            "The trailer '" + name + "' is repeated or missing from x-amz-trailer.");
                }
                canonical.append(name).append(':').append(value).append('\n');
            }
        }
        for (String declared : declaredTrailers) {
            if (!trailers.containsKey(declared)) {
                throw new S3Exception(
                        S3ErrorCode.MALFORMED_TRAILER,
                        "The trailer '" + declared + "' is announced by x-amz-trailer but missing from the body.");
            }
        }
        if (expectsTrailers && verifier.isPresent()) {
            verifier.get().endOfTrailers(canonical.toString(), trailerSignature);
        }
    }

    private void expectEndOfLine() throws IOException {
        if (!line(2).orElse("").isEmpty()) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "The aws-chunked body has a chunk that is longer than its header says.");
        }
    }

    /** Reads a line that ends with CR LF or LF, and returns it without them. Empty: the body has ended. */
    private Optional<String> line(int max) throws IOException {
        byte[] bytes = new byte[128];
        int n = 0;
        for (int b = in.read(); b != '\n'; b = in.read()) {
            if (b < 0) {
                return n == 0 ? Optional.empty() : Optional.of(new String(bytes, 0, n, StandardCharsets.ISO_8859_1));
            }
            if (n == max) {
                throw new S3Exception(
                        S3ErrorCode.INVALID_REQUEST, "The aws-chunked body has a line of more than " + max + " bytes.");
            }
            if (n == bytes.length) {
                bytes = Arrays.copyOf(bytes, 2 * n);
            }
            bytes[n++] = (byte) b;
        }
        if (n > 0 && bytes[n - 1] == '\r') {
            n--;
        }
        return Optional.of(new String(bytes, 0, n, StandardCharsets.ISO_8859_1));
    }

    private S3Exception incomplete(String why) {
        return new S3Exception(
                S3ErrorCode.INCOMPLETE_BODY,
                (decodedLength < 0
                                ? "The aws-chunked body is incomplete: "
                                : "x-amz-decoded-content-length is " + decodedLength + ", but ")
                        + why + ".");
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
