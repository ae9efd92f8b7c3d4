package io.moorage.operator.claim;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.crds.Volume;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The statement of a bucket policy that spec.publicRead stands for. Its Sid identifies it, also among an administrator's statements. */
@NullMarked
final class PublicPolicy {
    private static final String SID = "PublicReadOfBucketClaim";

    private PublicPolicy() {}

    /** Whether the policy only denies. An administrator who has written an Allow has chosen who may read. */
    static boolean mayBeAddedTo(Volume volume) {
        JsonNode policy = read(volume);
        return policy.isObject()
                && statements(policy).stream()
                        .allMatch(each -> each.path("Effect").asText().equals("Deny"));
    }

    /** Whether the policy may deny more than reading. */
    static boolean deniesChanges(Volume volume) {
        JsonNode policy = read(volume);
        return !policy.isObject()
                || statements(policy).stream()
                        .filter(each -> each.path("Effect").asText().equals("Deny"))
                        .map(each -> each.path("Action"))
                        .flatMap(action -> action.isArray() ? action.valueStream() : Stream.of(action))
                        .anyMatch(action -> !action.asText().startsWith("s3:Get")
                                && !action.asText().startsWith("s3:List"));
    }

    /** Returns the Volume's policy with this statement added. */
    static String with(Volume volume) {
        ObjectNode policy = volume.getSpec().policy() == null
                ? JSON.createObjectNode().put("Version", "2012-10-17")
                : (ObjectNode) read(volume);
        List<JsonNode> others = statements(policy);
        policy.putArray("Statement")
                .addAll(others)
                .addObject()
                .put("Sid", SID)
                .put("Effect", "Allow")
                .put("Principal", "*")
                .put("Action", "s3:GetObject")
                .put("Resource", "arn:aws:s3:::" + volume.getMetadata().getName() + "/*");
        return policy.toString();
    }

    static boolean isIn(Volume volume) {
        return statements(read(volume)).stream().anyMatch(PublicPolicy::isOurs);
    }

    /** Returns the Volume's policy without this statement; null if it has no other. */
    static @Nullable String without(Volume volume) {
        JsonNode policy = read(volume);
        List<JsonNode> others =
                statements(policy).stream().filter(each -> !isOurs(each)).toList();
        return others.isEmpty()
                ? null
                : ((ObjectNode) policy)
                        .set("Statement", JSON.valueToTree(others))
                        .toString();
    }

    private static boolean isOurs(JsonNode statement) {
        return statement.path("Sid").asText().equals(SID);
    }

    private static List<JsonNode> statements(JsonNode policy) {
        JsonNode all = policy.path("Statement");
        return all.isObject() ? List.of(all) : all.valueStream().toList();
    }

    /** A policy that cannot be read admits nobody. */
    private static JsonNode read(Volume volume) {
        try {
            return JSON.readTree(Objects.requireNonNullElse(volume.getSpec().policy(), "{}"));
        } catch (JsonProcessingException e) {
            return JSON.missingNode();
        }
    }
}
