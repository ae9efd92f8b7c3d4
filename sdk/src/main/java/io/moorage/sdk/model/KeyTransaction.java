package io.moorage.sdk.model;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs the operations of {@code then} if all comparisons hold, and else those of {@code otherwise}, atomically. Each list has at most 128 items. */
@NullMarked
public record KeyTransaction(
        @Omitted @Nullable List<KeyComparison> compare,
        @Omitted @Nullable List<KeyOperation> then,
        @JsonProperty("else") @Omitted @Nullable List<KeyOperation> otherwise) {
    /** Begins a transaction. */
    public static KeyTransaction when(KeyComparison... comparisons) {
        return new KeyTransaction(List.of(comparisons), null, null);
    }

    /** Adds operations that run if all comparisons hold. */
    public KeyTransaction thenDo(KeyOperation... operations) {
        return new KeyTransaction(compare, joined(then, operations), otherwise);
    }

    /** Adds operations that run if a comparison does not hold. */
    public KeyTransaction elseDo(KeyOperation... operations) {
        return new KeyTransaction(compare, then, joined(otherwise, operations));
    }

    private static List<KeyOperation> joined(@Nullable List<KeyOperation> earlier, KeyOperation[] more) {
        return Stream.concat(earlier == null ? Stream.empty() : earlier.stream(), List.of(more).stream())
                .toList();
    }

    /** Which branch has run, and one result for each of its operations. */
    public record Outcome(boolean succeeded, @AsText long version, List<Result> results) {}

    /**
     * The result of one operation. A put and a deletion have the fields of {@link KeyEntry.Written}, and an increment has {@code number}.
     * A get has {@code existed} and the fields of a {@link KeyEntry}. A range has {@code items} and {@code truncated}.
     */
    public record Result(
            @Omitted @Nullable String key,
            @Omitted @Nullable Long number,
            @Omitted @AsText @Nullable Long version,
            @Omitted @Nullable Boolean existed,
            @Omitted @Nullable KeyEntry previous,
            @Omitted @Nullable Long size,
            @Omitted @AsText @Nullable Long lease,
            @Omitted @Nullable String contentType,
            @Omitted @Nullable Boolean encrypted,
            @Omitted @Nullable Boolean valueOmitted,
            @Omitted @Nullable String value,
            @Omitted @Nullable String valueBase64,
            @Omitted @Nullable List<KeyEntry> items,
            @Omitted @Nullable Boolean truncated)
            implements WithValue {
        public static Result of(KeyEntry.Written written) {
            return new Result(
                    written.key(),
                    null,
                    written.version(),
                    written.existed(),
                    written.previous(),
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null);
        }

        public static Result of(KeyEntry.Incremented sum) {
            return new Result(
                    sum.key(),
                    sum.number(),
                    sum.version(),
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null);
        }

        public static Result of(KeyEntry found) {
            return new Result(
                    found.key(),
                    null,
                    found.version(),
                    true,
                    null,
                    found.size(),
                    found.lease(),
                    found.contentType(),
                    found.encrypted(),
                    found.valueOmitted(),
                    found.value(),
                    found.valueBase64(),
                    null,
                    null);
        }

        public static Result ofRange(List<KeyEntry> items, boolean truncated) {
            return new Result(null, null, null, null, null, null, null, null, null, null, null, null, items, truncated);
        }
    }
}
