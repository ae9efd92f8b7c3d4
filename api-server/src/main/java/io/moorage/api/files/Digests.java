package io.moorage.api.files;

import com.google.protobuf.ByteString;
import io.javalin.http.Context;
import io.moorage.api.errors.Problem;
import io.moorage.protocol.BulkCrypto;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Content-Digest and Repr-Digest (RFC 9530). Uploads are whole representations without content coding, so both headers mean the
 * same there. Algorithms are sha-256 and sha-512; others are ignored beside one of these. Not thread-safe.
 */
final class Digests {
    private static final Map<String, String> JAVA_NAMES = Map.of("sha-256", "SHA-256", "sha-512", "SHA-512");

    private final Map<String, byte[]> expected = new TreeMap<>();
    private final Map<String, MessageDigest> running = new TreeMap<>();

    private Digests() {}

    /** The digests that an upload announces in its headers. */
    static Digests ofUpload(Context context) {
        Digests digests = new Digests();
        for (String header : List.of("Content-Digest", "Repr-Digest")) {
            String value = context.header(header);
            if (value != null) {
                parse(header, value).forEach((algorithm, bytes) -> {
                    byte[] other = digests.expected.put(algorithm, bytes);
                    if (other != null && !Arrays.equals(other, bytes)) {
                        throw Problem.invalid("Content-Digest and Repr-Digest disagree about " + algorithm);
                    }
                    digests.running.put(algorithm, newDigest(algorithm));
                });
            }
        }
        return digests;
    }

    /** Parses a dictionary of byte sequences (RFC 8941 §3.2, §3.3.5): sha-256=:base64:, ... */
    private static Map<String, byte[]> parse(String header, String value) {
        Map<String, byte[]> parsed = new LinkedHashMap<>();
        for (String member : value.split(",")) {
            String[] parts = member.trim().split("=", 2);
            String bytes = parts.length == 2 ? parts[1].trim() : "";
            if (bytes.length() < 2 || !bytes.startsWith(":") || !bytes.endsWith(":")) {
                throw Problem.invalid(header + " '" + value + "' must look like sha-256=:<base64>:");
            }
            String algorithm = parts[0].trim();
            if (JAVA_NAMES.containsKey(algorithm)) {
                try {
                    parsed.put(algorithm, Base64.getDecoder().decode(bytes.substring(1, bytes.length() - 1)));
                } catch (IllegalArgumentException e) {
                    throw Problem.invalid(header + ": the value of " + algorithm + " is not base64");
                }
            }
        }
        if (parsed.isEmpty()) {
            throw Problem.invalid(header + " '" + value + "' cannot be verified; give sha-256 or sha-512");
        }
        return parsed;
    }

    /** Computes the announced digests while the body is read. */
    InputStream compute(InputStream body) {
        InputStream computing = body;
        for (MessageDigest digest : running.values()) {
            computing = new DigestInputStream(computing, digest);
        }
        return computing;
    }

    boolean isEmpty() {
        return running.isEmpty();
    }

    /** Computes the announced digests of the bytes that are written. */
    OutputStream sink() {
        OutputStream computing = OutputStream.nullOutputStream();
        for (MessageDigest digest : running.values()) {
            computing = new DigestOutputStream(computing, digest);
        }
        return computing;
    }

    /**
     * Compares the digests once the body has been read.
     *
     * @return the digests to store with the entry
     * @throws Problem 400 if one differs
     */
    List<Digest> verify() {
        List<Digest> verified = new ArrayList<>();
        running.forEach((algorithm, digest) -> {
            byte[] actual = digest.digest();
            if (!MessageDigest.isEqual(actual, expected.get(algorithm))) {
                throw new Problem(
                        400,
                        "digest-mismatch",
                        "the " + algorithm + " of the body is "
                                + Base64.getEncoder().encodeToString(actual)
                                + ", which is not the one in its headers; nothing was stored");
            }
            verified.add(Digest.newBuilder()
                    .setAlgorithm(algorithm)
                    .setValue(ByteString.copyFrom(actual))
                    .build());
        });
        return verified;
    }

    /** The supported algorithm that a Want-Repr-Digest or Want-Content-Digest header prefers. */
    static Optional<String> preferred(Context context, String header) {
        String value = context.header(header);
        if (value == null) {
            return Optional.empty();
        }
        String best = null;
        int bestWeight = 0;
        for (String member : value.split(",")) {
            String[] parts = member.trim().split("=", 2);
            int weight =
                    parts.length == 2 && parts[1].trim().matches("\\d{1,2}") ? Integer.parseInt(parts[1].trim()) : 1;
            if (JAVA_NAMES.containsKey(parts[0].trim()) && weight > bestWeight) {
                best = parts[0].trim();
                bestWeight = weight;
            }
        }
        return Optional.ofNullable(best);
    }

    /** The digest that was stored with the entry. */
    static Optional<byte[]> stored(Entry entry, String algorithm) {
        return entry.getDigestsList().stream()
                .filter(digest -> digest.getAlgorithm().equals(algorithm))
                .map(digest -> digest.getValue().toByteArray())
                .findFirst();
    }

    static MessageDigest newDigest(String algorithm) {
        return BulkCrypto.digest(JAVA_NAMES.get(algorithm));
    }

    static String header(String algorithm, byte[] value) {
        return algorithm + "=:" + Base64.getEncoder().encodeToString(value) + ":";
    }
}
