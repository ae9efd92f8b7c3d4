package io.moorage.operator.volume;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.crds.FormerUsers;
import io.moorage.crds.PolicyText;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The settings that open or delete data, which a new Volume gets from a deleted one only on request. Whoever creates it may not know
 * that the name was in use. All methods take specs as JSON.
 */
@NullMarked
final class LeftOutSettings {
    private static final List<String> EXPIRY = List.of(
            "expirationDays",
            "expirationDate",
            "expiredObjectDeleteMarker",
            "noncurrentDays",
            "newerNoncurrentVersions");

    /** All annotations of a resource together may have 256 KiB. */
    private static final int MAX_LIFECYCLE_CHARS = 48 * 1024;

    private LeftOutSettings() {}

    /** Removes them from the spec of a deleted Volume, with the whole policy. Lifecycle rules keep their other actions. */
    static void removeFrom(ObjectNode former) {
        former.remove(List.of("policy", "deletionPolicy"));
        if (former.get("s3") instanceof ObjectNode s3
                && s3.remove(List.of("acls", "owner")).isEmpty()) {
            former.remove("s3");
        }
        if (former.get("lifecycle") instanceof ArrayNode rules) {
            rules.forEach(rule -> ((ObjectNode) rule).remove(EXPIRY));
            rules.removeIf(rule -> !rule.has("transitions") && !rule.has("abortUploadDays"));
            if (rules.isEmpty()) {
                former.remove("lifecycle");
            }
        }
    }

    /**
     * Returns the former values of those that the new Volume lacks.
     *
     * @param hasOwnAcls whether its {@code s3.acls} are meant for new objects only
     */
    static ObjectNode find(ObjectNode former, ObjectNode present, boolean hasOwnAcls) {
        ObjectNode left = JSON.createObjectNode();
        if (PolicyText.allowsMoreThan(
                former.path("policy").textValue(), present.path("policy").textValue())) {
            left.set("policy", former.get("policy"));
        }
        JsonNode acls = former.at("/s3/acls");
        if (acls.isObject() && (hasOwnAcls || !present.at("/s3/acls").isObject())) {
            left.withObjectProperty("s3").set("acls", acls);
        }
        JsonNode owner = former.at("/s3/owner");
        if (owner.isTextual() && !owner.equals(present.at("/s3/owner"))) {
            left.withObjectProperty("s3").set("owner", owner);
        }
        JsonNode rules = former.path("lifecycle");
        List<String> own =
                present.path("lifecycle").valueStream().map(JsonNode::toString).toList();
        if (rules.valueStream().anyMatch(rule -> expires(rule) && !own.contains(rule.toString()))) {
            left.set("lifecycle", rules.toString().length() > MAX_LIFECYCLE_CHARS ? JSON.nullNode() : rules);
        }
        if (former.path("deletionPolicy").asText().equals("Delete")
                && !present.path("deletionPolicy").asText().equals("Delete")) {
            left.put("deletionPolicy", "Delete");
        }
        return left;
    }

    /** Removes what a result of {@link #find} gives to the users in the items of {@link FormerUsers#ANNOTATION}. */
    static void removeRights(ObjectNode left, List<String> formerUsers) {
        VolumeSpec rest = FormerUsers.withoutRights(
                formerUsers,
                VolumeSpecBuilder.builder()
                        .policy(left.path("policy").textValue())
                        .s3(SavedSettings.s3In(left))
                        .build());
        if (left.has("policy")) {
            left.put("policy", rest.policy());
        }
        if (left.has("s3")) {
            ObjectNode s3 = JSON.valueToTree(rest.s3());
            if (left.putObject("s3").setAll(s3.retain("acls", "owner")).isEmpty()) {
                left.remove("s3");
            }
        }
    }

    private static boolean expires(JsonNode rule) {
        return EXPIRY.stream()
                .anyMatch(field -> rule.has(field) && !rule.get(field).asText().equals("false"));
    }
}
