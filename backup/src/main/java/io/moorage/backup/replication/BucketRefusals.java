package io.moorage.backup.replication;

import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Preconditions;
import com.google.common.base.Strings;
import com.google.protobuf.TextFormat;
import io.moorage.backup.OldBackups;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.objectstore.StoreFailures;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.protocol.v1.UnsentKey;
import io.moorage.protocol.v1.UnsentList;
import java.io.IOException;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Tells a bucket's refusals from its failures. Stores differ in the names and headers that they take, so only their answer tells.
 *
 * <p>Refused tags and the unsent keys are saved in the marker together with the position of the round, so none is forgotten. They are a
 * comment there, because earlier releases fail on fields that they do not know. Thread-safe.
 */
@NullMarked
final class BucketRefusals {
    /** Begins the line of the marker. */
    static final String COMMENT = "# refused: ";

    private static final int MAX_REASON_CHARS = 200;
    private static final Duration RETRY_AFTER = Duration.ofMinutes(5);
    private static final ObjectMapper JSON =
            JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();
    private static final Set<Integer> STATUSES = Set.of(400, 403, 405, 409, 413, 414, 422, 431, 501);
    /** Codes with one of these statuses that are about the transfer or the credentials. */
    private static final Set<String> TRANSIENT = Set.of(
            "BadDigest",
            "ConditionalRequestConflict",
            "ExpiredToken",
            "IncompleteBody",
            "InvalidAccessKeyId",
            "InvalidToken",
            "OperationAborted",
            "RequestTimeout",
            "RequestTimeTooSkewed");

    /** Empty if no object lacks its tags. */
    private String tagsReason = "";

    /** See {@link BucketMirror#confirmOwnership}. The marker keeps it, because the volume forgets a target that is removed. */
    private long ownedUntilMs;

    private long nextTagsNanos = System.nanoTime();

    /** Whether the store is expected to answer the same request in the same way again. */
    static boolean isRefusal(S3Exception failure) {
        return STATUSES.contains(failure.statusCode()) && !TRANSIENT.contains(code(failure));
    }

    private static String code(S3Exception failure) {
        return failure.awsErrorDetails() == null
                ? ""
                : Strings.nullToEmpty(failure.awsErrorDetails().errorCode());
    }

    /** Returns the exception for a key that could not be written or deleted. */
    static IOException translate(S3Exception failure) {
        String reason = StoreFailures.describe(failure);
        return isRefusal(failure)
                ? new ReplicationTarget.KeyRefusedException(shorten(reason))
                : new IOException(reason, failure);
    }

    /** Records that the store took an object only without its tags. */
    synchronized void addTags(S3Exception failure) {
        tagsReason = shorten(StoreFailures.describe(failure));
        // R2 answers 501, Amazon 403, and B2 names the header. Other refusals are about one object's tags.
        if (failure.statusCode() != 400
                || (tagsReason.contains(MirroredObjects.TAGS) && !code(failure).equals("InvalidTag"))) {
            nextTagsNanos = System.nanoTime() + RETRY_AFTER.toNanos();
        }
    }

    /** Whether an upload with tags is worth trying. */
    synchronized boolean mayTakeTags() {
        return tagsReason.isEmpty() || System.nanoTime() - nextTagsNanos >= 0;
    }

    synchronized String tagsReason() {
        return tagsReason;
    }

    synchronized long ownedUntilMs() {
        return ownedUntilMs;
    }

    synchronized void setOwnedUntilMs(long storeTimeMs) {
        ownedUntilMs = storeTimeMs;
    }

    synchronized void clear() {
        tagsReason = "";
    }

    /** Returns the text of the marker. */
    synchronized String print(ReplicationState state) throws IOException {
        ReplicationState.Builder plain = state.toBuilder();
        ObjectNode saved = JSON.createObjectNode();
        if (!tagsReason.isEmpty()) {
            saved.put("tags", tagsReason);
        }
        if (ownedUntilMs > 0) {
            saved.put("ownedUntil", ownedUntilMs);
        }
        checkpoints(plain).forEach((name, checkpoint) -> {
            if (checkpoint.hasUnsent()) {
                saved.put(name, checkpoint.getUnsent().toByteArray());
                checkpoint.clearUnsent();
            }
        });
        return TextFormat.printer().printToString(plain)
                + (saved.isEmpty() ? "" : COMMENT + JSON.writeValueAsString(saved) + "\n");
    }

    /** Reads the text of a marker, and takes over its refusal of tags. Anybody who can write to the bucket may have written it. */
    synchronized ReplicationState parse(String marker) throws IOException {
        String[] parts = marker.split("(?m)^" + COMMENT, 2);
        ReplicationState.Builder state = TextFormat.parse(parts[0], ReplicationState.class).toBuilder();
        try {
            JsonNode saved = JSON.readTree(parts.length > 1 ? parts[1] : "");
            tagsReason = shorten(saved.path("tags").asText());
            ownedUntilMs = saved.path("ownedUntil").asLong();
            for (Map.Entry<String, SiteCheckpoint.Builder> each :
                    checkpoints(state).entrySet()) {
                UnsentList.Builder list = UnsentList.newBuilder()
                        .mergeFrom(Base64.getDecoder()
                                .decode(saved.path(each.getKey()).asText()));
                OldBackups.refusedKeys(saved).entrySet().stream()
                        .filter(key -> MirroredObjects.isPortable(key.getKey()))
                        .limit(UnsentKeys.MAX_KEYS)
                        .forEach(key -> list.addKeysBuilder()
                                .setKey(key.getKey())
                                .setCause(UnsentKey.Cause.CAUSE_REFUSED)
                                .setDetail(shorten(key.getValue())));
                Preconditions.checkArgument(list.getKeysCount() <= UnsentKeys.MAX_KEYS);
                if (list.build().getSerializedSize() > 0) {
                    each.getValue().setUnsent(list);
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException(
                    "the line '" + COMMENT.strip() + "' of " + BucketMirror.MARKER + " is damaged; delete that line",
                    e);
        }
        return state.build();
    }

    private static Map<String, SiteCheckpoint.Builder> checkpoints(ReplicationState.Builder state) {
        Map<String, SiteCheckpoint.Builder> checkpoints = new TreeMap<>();
        if (state.hasBase()) {
            checkpoints.put("base", state.getBaseBuilder());
        }
        if (state.hasIncoming()) {
            checkpoints.put("incoming", state.getIncomingBuilder().getCheckpointBuilder());
        }
        return checkpoints;
    }

    private static String shorten(String reason) {
        return Ascii.truncate(CharMatcher.javaIsoControl().replaceFrom(reason, ' '), MAX_REASON_CHARS, "...");
    }
}
