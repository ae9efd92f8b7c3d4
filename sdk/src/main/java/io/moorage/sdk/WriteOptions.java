package io.moorage.sdk;

import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.wire.Wire;
import io.moorage.sdk.model.PosixOwner;
import io.moorage.sdk.model.S3Fields;
import io.moorage.sdk.model.WithValue;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The condition of a write, and what it stores besides the content. Immutable.
 *
 * @param headers of the request
 * @param version that the file must have; 0 if it must not exist, and null without a condition
 */
@NullMarked
public record WriteOptions(
        Map<String, String> headers, @Nullable Long version) {
    public static final WriteOptions NONE = new WriteOptions(Map.of(), null);

    /** Writes only if the file does not exist. */
    public static WriteOptions ifAbsent() {
        return ifVersion(0);
    }

    /** Writes only if the file has this {@link io.moorage.sdk.model.FileInfo#etag}. */
    public static WriteOptions ifMatch(String etag) {
        return NONE.with("If-Match", etag);
    }

    /** Writes only if the file has this version. A version can recur after a restore, so a client that waits long uses {@link #ifMatch}. */
    public static WriteOptions ifVersion(long version) {
        return new WriteOptions(Map.of(), version);
    }

    public WriteOptions withContentType(String type) {
        return with("Content-Type", type);
    }

    public WriteOptions withMetadata(Map<String, String> metadata) {
        WriteOptions options = this;
        for (Map.Entry<String, String> item : metadata.entrySet()) {
            options = options.with("X-Moorage-Meta-" + item.getKey(), ApiRequest.encode(item.getValue()));
        }
        return options;
    }

    /** Makes the server verify the content, and keep the digest. */
    public WriteOptions withSha256(byte[] digest) {
        return with("Repr-Digest", "sha-256=:" + WithValue.base64(digest) + ":");
    }

    /** Sets the owner of a file in a mountable volume. The server accepts 16 KiB of headers. */
    public WriteOptions withOwner(PosixOwner owner) {
        return with("X-Moorage-Posix", headerOf(owner));
    }

    /** Stores the headers and tags that S3 returns. Only a single put takes them, and an upload in parts does not. */
    public WriteOptions withS3(S3Fields fields) {
        return with("X-Moorage-S3", asHeader(fields));
    }

    /** Returns an owner as the header X-Moorage-Posix has it. */
    public static String headerOf(PosixOwner owner) {
        return asHeader(owner);
    }

    private static String asHeader(Record value) {
        String encoded = ApiRequest.encode(Wire.JSON.valueToTree(value).toString());
        // Base64 and the syntax of JSON stay readable, and short.
        for (char plain : "{}\":,/+=".toCharArray()) {
            encoded = encoded.replace(ApiRequest.encode(String.valueOf(plain)), String.valueOf(plain));
        }
        return encoded;
    }

    private WriteOptions with(String name, String value) {
        Map<String, String> more = new TreeMap<>(headers);
        more.put(name, value);
        return new WriteOptions(Map.copyOf(more), version);
    }

    ApiRequest applyTo(ApiRequest request) {
        ApiRequest result = request;
        for (Map.Entry<String, String> header : headers.entrySet()) {
            result = result.header(header.getKey(), header.getValue());
        }
        if (version == null) {
            return result;
        }
        return version == 0 ? result.header("If-None-Match", "*") : result.header("If-Match", "\"" + version + "\"");
    }
}
