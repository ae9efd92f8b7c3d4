package io.moorage.sdk.model;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Up to 256 small files and directories that one request stores. A batch is not atomic.
 *
 * @param once demands that the server obeys X-Moorage-Session; one that cannot do so refuses this field
 * @param positions repeats a part of a batch under its number in X-Moorage-Session: the position that each file had there, from 0
 */
@NullMarked
public record FileBatch(
        @Omitted @Nullable List<Item> files,
        @Omitted @Nullable Boolean once,
        @Omitted @Nullable List<Integer> positions) {
    public FileBatch(@Nullable List<Item> files, @Nullable Boolean once) {
        this(files, once, null);
    }

    public FileBatch(@Nullable List<Item> files) {
        this(files, null);
    }

    /**
     * A file of a batch.
     *
     * @param key ends with "/" for a directory
     * @param content at most 64 KiB, in base64
     * @param sha256 of the content, in base64
     */
    public record Item(
            @Omitted @Nullable String key,
            @Omitted @Nullable String content,
            @Omitted @Nullable String contentType,
            @Omitted @Nullable String sha256,
            @Omitted @Nullable Map<String, String> metadata,
            @Omitted @Nullable PosixOwner posix) {}

    /** The results, in the order of the files. */
    public record Results(List<Result> results) {}

    /** Status 200 and no other field, or the members of a {@link ProblemDocument}. */
    public record Result(
            String key,
            int status,
            @Omitted @Nullable String type,
            @Omitted @Nullable String title,
            @Omitted @Nullable String detail,
            @Omitted @Nullable String instance,
            @Omitted @Nullable String requestId,
            @Omitted @AsText @Nullable Long currentVersion,
            @Omitted @AsText @Nullable Long horizon,
            @Omitted @Nullable Boolean mayHaveTakenEffect) {
        public static Result stored(String key) {
            return new Result(key, 200, null, null, null, null, null, null, null, null);
        }

        /** Returns this result for a batch that the server may have got before. The file may have passed a limit then that refuses it now. */
        public Result ofRepetition() {
            return status == 200 || status == 400 || status == 403 || status == 413
                    ? this
                    : new Result(key, status, type, title, detail, instance, requestId, currentVersion, horizon, true);
        }

        public static Result refused(String key, ProblemDocument why) {
            return new Result(
                    key,
                    why.status(),
                    why.type(),
                    why.title(),
                    why.detail(),
                    why.instance(),
                    why.requestId(),
                    why.currentVersion(),
                    why.horizon(),
                    why.mayHaveTakenEffect());
        }
    }
}
