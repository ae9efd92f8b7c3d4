package io.moorage.sdk.model;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A committed command. Its index is the version of the entries that it wrote. */
@NullMarked
public record LogItem(long index, long term, Instant time, Command command) {
    /** A command as it was submitted. Its kind decides which fields it has. */
    @RecordBuilder
    public record Command(
            String kind,
            @Omitted @Nullable String key,
            @Omitted @Nullable String value,
            @Omitted @Nullable String valueBase64,
            @Omitted @AsText @Nullable Long lease,
            @Omitted @Nullable Long by,
            @Omitted @Nullable String prefix,
            @Omitted @Nullable String startAfter,
            @Omitted @Nullable Integer limit,
            @Omitted @Nullable Integer extents,
            @Omitted @Nullable String to,
            @Omitted @Nullable String expectedValue,
            @Omitted @Nullable String expectedValueBase64,
            @Omitted @AsText @Nullable Long expectedVersion,
            @Omitted @Nullable Boolean expectedAbsent,
            @Omitted @Nullable List<KeyComparison> compare,
            @Omitted @Nullable List<Command> then,
            @JsonProperty("else") @Omitted @Nullable List<Command> otherwise) {}

    /** A page of the log. */
    public record Page(List<LogItem> items, long next, boolean more, long horizon) {}

    /** The result of a submitted command. */
    public record Submitted(long index, boolean succeeded, KeyTransaction.Result result) {}

    /** Whether an index was committed within the wait. Has a term if it was, and else a reason. */
    public record Commitment(
            long index,
            boolean committed,
            @Omitted @Nullable Long term,
            @Omitted @Nullable String reason) {}
}
