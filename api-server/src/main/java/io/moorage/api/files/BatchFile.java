package io.moorage.api.files;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.FileBatches.SmallFile;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Precondition;
import io.moorage.sdk.model.FileBatch;
import java.io.IOException;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A file or directory of a batch, as the client wrote it in JSON. It can have only what the path and the headers of a single PUT can
 * have, because a GET returns its properties as headers.
 *
 * @param key ends with "/" for a directory
 * @param content base64
 * @param sha256 base64
 */
@NullMarked
record BatchFile(
        String key,
        @Nullable String content,
        @Nullable String contentType,
        @Nullable String sha256,
        @Nullable Map<String, String> metadata,
        @Nullable PosixBody posix) {

    static final int MAX_FILES = 256;

    /** Bounds the objects that parsing creates. */
    private static final int MAX_TOKENS = 65_536;

    private static final JsonFactory COUNTING = JsonFactory.builder()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxTokenCount(MAX_TOKENS).build())
            .build();

    /** A token of RFC 9110, section 5.6.2. */
    private static final Pattern HEADER_NAME = Pattern.compile("[-!#$%&'*+.^_`|~0-9A-Za-z]+");

    private static final Pattern HEADER_VALUE = Pattern.compile("[ -~]*");

    /** @throws Problem 400 or 413 unless the body is a batch */
    static FileBatch parse(byte[] body) throws IOException {
        checkTokens(body);
        return HttpExchange.parse(body, FileBatch.class);
    }

    /** @throws Problem 400 or 413 unless each file has a key of its own */
    static List<BatchFile> of(FileBatch batch) {
        List<FileBatch.Item> given = batch.files();
        if (given == null) {
            return List.of();
        }
        if (given.size() > MAX_FILES) {
            throw tooLarge("files has " + given.size() + " items; at most " + MAX_FILES + " are allowed");
        }
        List<BatchFile> files = new ArrayList<>();
        Set<String> keys = new HashSet<>();
        for (FileBatch.Item file : given) {
            String field = "files[" + files.size() + "]";
            if (file == null || file.key() == null || file.key().isEmpty() || !isUnicode(file.key())) {
                throw Problem.invalid(field + " needs a key, which is its path in the volume, in valid Unicode");
            }
            if (!keys.add(file.key())) {
                throw Problem.invalid(field + " has the key '" + file.key()
                        + "' of an earlier file; a batch has no order, so send only one of them");
            }
            files.add(new BatchFile(
                    file.key(),
                    file.content(),
                    file.contentType(),
                    file.sha256(),
                    file.metadata(),
                    file.posix() == null ? null : PosixBody.of(file.posix())));
        }
        return List.copyOf(files);
    }

    private static void checkTokens(byte[] body) {
        try (JsonParser parser = COUNTING.createParser(body)) {
            parser.nextToken();
            parser.skipChildren();
        } catch (StreamConstraintsException e) {
            throw tooLarge("the body has more than " + MAX_TOKENS + " JSON tokens, or too deep or long ones");
        } catch (IOException e) {
            // The parser that follows describes the syntax error.
        }
    }

    private static Problem tooLarge(String detail) {
        return new Problem(413, "too-large", detail + ": send several batches");
    }

    /** JSON can have half a surrogate pair, which UTF-8 would turn into a question mark. */
    static boolean isUnicode(String text) {
        return text.codePoints().noneMatch(c -> c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE);
    }

    boolean isDirectory() {
        return key.endsWith("/");
    }

    /** @throws Problem 400 or 413 if the file cannot be stored */
    SmallFile check(Instant now) {
        FileWrites.checkName("the key", key);
        byte[] bytes = content == null ? new byte[0] : PosixBody.base64("content", content);
        if (bytes.length > StoreLimits.MAX_INLINE_BYTES) {
            throw new Problem(
                    413,
                    "too-large",
                    "content has " + bytes.length + " bytes; in a batch at most " + StoreLimits.MAX_INLINE_BYTES
                            + " are allowed: store the file with a PUT");
        }
        String type = Objects.requireNonNullElse(contentType, "");
        if (isDirectory() && (bytes.length > 0 || !type.isEmpty() || sha256 != null)) {
            throw Problem.invalid(
                    "'" + key + "' names a directory, which has no content, type or digest; leave the '/' out");
        }
        if (!HEADER_VALUE.matcher(type).matches()) {
            throw Problem.invalid("contentType '" + type + "' must have only printable ASCII characters");
        }
        List<Digest> digests = verifiedDigests(bytes);
        List<MetadataItem> items = metadataItems();
        PutOptions options = new PutOptions(key, type, items, Precondition.getDefaultInstance(), () -> digests);
        return new SmallFile(
                posix == null ? options : options.withPosix(posix.toFields(key, items, now)),
                UnsafeByteOperations.unsafeWrap(bytes));
    }

    private List<Digest> verifiedDigests(byte[] bytes) {
        if (sha256 == null) {
            return List.of();
        }
        byte[] actual = Digests.newDigest("sha-256").digest(bytes);
        if (!MessageDigest.isEqual(actual, PosixBody.base64("sha256", sha256))) {
            throw new Problem(
                    400,
                    "digest-mismatch",
                    "sha256 '" + sha256 + "' is not the digest of the content in base64; the file was not stored");
        }
        return List.of(Digest.newBuilder()
                .setAlgorithm("sha-256")
                .setValue(ByteString.copyFrom(actual))
                .build());
    }

    private List<MetadataItem> metadataItems() {
        List<MetadataItem> items = new ArrayList<>();
        if (metadata != null) {
            metadata.forEach((name, value) -> {
                if (!HEADER_NAME.matcher(name).matches() || value == null || !isUnicode(value)) {
                    throw Problem.invalid("the metadata '" + name
                            + "' must have a name that an HTTP header can have, and a text as its value");
                }
                items.add(MetadataItem.newBuilder()
                        .setName(name.toLowerCase(Locale.ROOT))
                        .setValue(value)
                        .build());
            });
        }
        return items;
    }
}
