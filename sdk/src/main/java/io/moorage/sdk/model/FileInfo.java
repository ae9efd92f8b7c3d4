package io.moorage.sdk.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A file or a directory.
 *
 * @param kind file or directory
 * @param version grows with each change; 0 for a directory that exists only because there is something in it
 * @param digests in base64, by algorithm
 * @param posix only in a mountable volume
 * @param content in base64; only in a listing that asks for contents
 * @param s3 only if S3 has stored headers or tags with the entry
 */
@NullMarked
public record FileInfo(
        String key,
        String kind,
        long size,
        @AsText long version,
        String etag,
        @Omitted @Nullable String contentType,
        @Omitted @Nullable Instant createdAt,
        @Omitted @Nullable Instant modifiedAt,
        Map<String, String> metadata,
        Map<String, String> digests,
        @Omitted @Nullable Posix posix,
        @Omitted @Nullable String content,
        @Omitted @Nullable S3Fields s3) {
    /** Describes an entry without stored headers and tags. */
    public FileInfo(
            String key,
            String kind,
            long size,
            long version,
            String etag,
            @Nullable String contentType,
            @Nullable Instant createdAt,
            @Nullable Instant modifiedAt,
            Map<String, String> metadata,
            Map<String, String> digests,
            @Nullable Posix posix,
            @Nullable String content) {
        this(
                key,
                kind,
                size,
                version,
                etag,
                contentType,
                createdAt,
                modifiedAt,
                metadata,
                digests,
                posix,
                content,
                null);
    }

    /**
     * What mounts show of a file.
     *
     * @param type file, directory, symlink, fifo or socket
     * @param mode in octal
     * @param modeInherited whether no client has chosen the mode
     * @param attributes values in base64, by name
     */
    public record Posix(
            String type,
            String mode,
            boolean modeInherited,
            long uid,
            long gid,
            Instant mtime,
            @Omitted @Nullable Map<String, String> attributes) {}

    /** Describes a directory that exists only because there is something in it. */
    public static FileInfo ofImpliedDirectory(String key) {
        return new FileInfo(key, "directory", 0, 0, "\"0\"", null, null, null, Map.of(), Map.of(), null, null);
    }

    @JsonIgnore
    public boolean isDirectory() {
        return kind.equals("directory");
    }
}
