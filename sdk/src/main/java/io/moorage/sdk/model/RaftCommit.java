package io.moorage.sdk.model;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A commit as the small API of many Raft key-value stores shows it. The nested records are the other messages of that API.
 *
 * @param command a {@link LogItem.Command} with names in snake case
 */
@NullMarked
public record RaftCommit(long index, long term, JsonNode command) {
    /** A put, get, cas or delete. Without a value to compare with, cas needs the key to be absent. */
    public record Submission(
            @Omitted @Nullable String kind,
            @Omitted @Nullable String key,
            @Omitted @Nullable String value,

            @JsonProperty("compare_value") @Omitted @Nullable
            String compareValue) {}

    /** The answer to a get. */
    public record Got(
            @JsonProperty("log_index") long logIndex,
            @JsonProperty("is_leader") boolean isLeader,
            boolean succeeded,
            boolean existed,
            @Nullable String value,
            @JsonProperty("value_base64") @Omitted @Nullable String valueBase64,

            @JsonProperty("value_omitted") @Omitted @Nullable
            Boolean valueOmitted,

            @Omitted @Nullable Boolean encrypted) {}

    /** The answer to a put, a cas or a delete. */
    public record Replaced(
            @JsonProperty("log_index") long logIndex,
            @JsonProperty("is_leader") boolean isLeader,
            boolean succeeded,
            boolean existed,
            @JsonProperty("previous_value") @Nullable String previousValue,

            @JsonProperty("previous_value_base64") @Omitted @Nullable
            String previousValueBase64,

            @JsonProperty("previous_value_omitted") @Omitted @Nullable
            Boolean previousValueOmitted,

            @Omitted @Nullable Boolean encrypted) {}

    /** Asks to wait for a commit, for 10,000 ms by default. */
    public record Wait(
            @JsonProperty("log_index") @Omitted @Nullable Long logIndex,
            @JsonProperty("timeout_ms") @Omitted @Nullable Long timeoutMs) {}

    /** Up to 1000 commits in order. */
    public record Page(List<RaftCommit> commits, int count, boolean more) {}

    /** Whether commands can be committed now. */
    public record Leadership(@JsonProperty("is_leader") boolean isLeader) {}
}
