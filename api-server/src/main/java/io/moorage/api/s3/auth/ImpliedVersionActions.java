package io.moorage.api.s3.auth;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The actions for versions that an import adds to an Allow of MinIO, where the plain actions cover versions too.
 *
 * <p>{@code mc anonymous set none} edits the present policy, and removes only the actions that it knows. The added ones would stay, and keep
 * every version public. So in an Allow whose Sid begins with {@link #SID}, they end together with their plain actions.
 */
@NullMarked
public final class ImpliedVersionActions {
    public static final String SID = "WithVersions";

    /** The plain action of each action for versions. */
    public static final Map<String, String> BASES = Map.of(
            "s3:ListBucketVersions", "s3:ListBucket",
            "s3:GetObjectVersion", "s3:GetObject",
            "s3:DeleteObjectVersion", "s3:DeleteObject",
            "s3:GetObjectVersionTagging", "s3:GetObjectTagging",
            "s3:PutObjectVersionTagging", "s3:PutObjectTagging",
            "s3:DeleteObjectVersionTagging", "s3:DeleteObjectTagging");

    private ImpliedVersionActions() {}

    /** Whether a list has the plain action of each of its actions for versions. */
    public static boolean haveBases(List<String> actions) {
        return actions.stream().allMatch(action -> hasBase(action, actions));
    }

    private static boolean hasBase(String action, List<String> actions) {
        return actions.stream()
                .anyMatch(pattern -> BucketPolicy.coversAction(pattern, BASES.getOrDefault(action, action)));
    }

    /** Returns a valid policy without the added actions whose plain actions are gone; empty if no policy is left. The text is otherwise unchanged. */
    public static Optional<String> withoutOrphans(String json) {
        JsonNode policy = PolicyParser.read(json);
        if (!(policy.path("Statement") instanceof ArrayNode statements)) {
            return Optional.of(json);
        }
        JsonNode before = statements.deepCopy();
        for (JsonNode statement : statements) {
            if (statement.path("Sid").asText().startsWith(SID)
                    && statement.path("Effect").asText().equals("Allow")
                    && statement.path("Action") instanceof ArrayNode actions) {
                List<String> written =
                        actions.valueStream().map(JsonNode::asText).toList();
                actions.removeIf(action -> !hasBase(action.asText(), written));
            }
        }
        if (statements.equals(before)) {
            return Optional.of(json);
        }
        statements.removeIf(statement ->
                statement.path("Action").isArray() && statement.path("Action").isEmpty());
        // mc deletes a policy in which only this is left.
        boolean isEmpty = statements
                .valueStream()
                .allMatch(statement -> statement.path("Effect").asText().equals("Allow")
                        && statement.path("Action").toString().equals("[\"s3:GetBucketLocation\"]"));
        return isEmpty ? Optional.empty() : Optional.of(policy.toString());
    }
}
