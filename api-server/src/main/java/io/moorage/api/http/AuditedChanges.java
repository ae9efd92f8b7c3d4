package io.moorage.api.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.collect.Sets;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Describes a change of settings for the audit log, as {@code {"clusterRole": {"from": "Viewer", "to": "Admin"}}}. The names of nested
 * fields are joined by dots. "from" is missing if the former value is not known, and null stands for a field that is not set. A long
 * list has "removed" and "added" instead.
 *
 * <p>Only numbers, switches and the fields in {@link #PLAIN} show their values. All others show "...", so a new field is safe by default.
 * URLs hold tokens, a policy may hold a secret Referer, and the prefix of a rule may be a name in an encrypted volume.
 */
@NullMarked
final class AuditedChanges {
    private static final Set<String> PLAIN = Set.of(
            "name",
            "from",
            "clusterRole",
            "grants",
            "subjects",
            "expirationTime",
            "log.level",
            "maintenance",
            "node",
            "lost",
            "format",
            "size",
            "consistency",
            "compression",
            "erasureCoding",
            "versioning",
            "historyWindow",
            "role",
            "retention",
            "deletionPolicy",
            "cloneFrom.volume",
            "cloneFrom.snapshot",
            "cloneFrom.at",
            "replicateTo.site",
            "replicateTo.volume",
            "objectLock.defaultRetention.mode",
            "s3.owner",
            "s3.acls.grants");

    /** The names in these maps are the user's text, and have no limit. */
    private static final Set<String> MAPS = Set.of("labels", "s3.tags");

    private static final int MAX_VALUE_CHARS = 2048;

    private final ObjectNode changes = HttpExchange.JSON.createObjectNode();
    private final boolean knowsFormer;
    private final boolean isPartial;
    private final Predicate<String> isEncrypted;

    private AuditedChanges(boolean knowsFormer, boolean isPartial, Predicate<String> isEncrypted) {
        this.isEncrypted = isEncrypted;
        this.knowsFormer = knowsFormer;
        this.isPartial = isPartial;
    }

    /**
     * Compares two records or JSON objects.
     *
     * @param isPartial whether a field that {@code after} lacks has kept its value
     * @param isEncrypted tests the volume of a grant
     */
    static ObjectNode between(@Nullable Object before, Object after, boolean isPartial, Predicate<String> isEncrypted) {
        AuditedChanges result = new AuditedChanges(before != null, isPartial, isEncrypted);
        result.compareFields("", tree(before), tree(after));
        return result.changes;
    }

    private static JsonNode tree(@Nullable Object settings) {
        return settings == null ? NullNode.instance : HttpExchange.JSON.valueToTree(settings);
    }

    private void compareFields(String prefix, JsonNode before, JsonNode after) {
        Set<String> names = new LinkedHashSet<>();
        after.fieldNames().forEachRemaining(names::add);
        before.fieldNames().forEachRemaining(names::add);
        for (String name : names) {
            if (after.hasNonNull(name) || !isPartial) {
                compare(prefix + name, valueOf(before, name), valueOf(after, name));
            }
        }
    }

    private static JsonNode valueOf(JsonNode parent, String name) {
        return parent.hasNonNull(name) ? parent.get(name) : NullNode.instance;
    }

    private void compare(String path, JsonNode before, JsonNode after) {
        if (isSame(before, after)) {
            return;
        }
        int count = changes.size();
        if ((before.isObject() || after.isObject()) && !MAPS.contains(path)) {
            compareFields(path + ".", before, after);
            // An empty object may be a setting by itself.
            if (isPartial || changes.size() > count || (before.isObject() && after.isObject())) {
                return;
            }
        }
        ObjectNode change = changes.putObject(path);
        if (before.isArray() && after.isArray() && (isLong(before) || isLong(after))) {
            // The cut could hide the difference.
            change.set("removed", shown(path, without(before, after)));
            change.set("added", shown(path, without(after, before)));
            return;
        }
        if (knowsFormer) {
            change.set("from", shown(path, before));
        }
        change.set("to", shown(path, after));
    }

    private static boolean isLong(JsonNode value) {
        return value.toString().length() > MAX_VALUE_CHARS;
    }

    private static JsonNode without(JsonNode list, JsonNode others) {
        return HttpExchange.JSON
                .createArrayNode()
                .addAll(Sets.difference(Sets.newLinkedHashSet(list), Sets.newHashSet(others)));
    }

    /** Nodes of the same number differ by their Java type. A request removes a limit by 0, and an answer omits such a limit. */
    private boolean isSame(JsonNode before, JsonNode after) {
        if (after.isNumber()) {
            return after.asText().equals(before.isNull() && knowsFormer && isPartial ? "0" : before.asText());
        }
        return before.equals(after);
    }

    private JsonNode withoutEncryptedPrefixes(JsonNode grants) {
        JsonNode copy = grants.deepCopy();
        for (JsonNode grant : copy) {
            if (grant instanceof ObjectNode fields
                    && !grant.path("prefix").asText("").isEmpty()
                    && isEncrypted.test(grant.path("volume").asText())) {
                fields.put("prefix", "...");
            }
        }
        return copy;
    }

    private JsonNode shown(String path, JsonNode actual) {
        JsonNode value = path.equals("grants") ? withoutEncryptedPrefixes(actual) : actual;
        if (value.isNull() || value.isNumber() || value.isBoolean() || (value.isContainerNode() && value.isEmpty())) {
            return value;
        }
        String text = PLAIN.contains(path) ? value.toString() : "";
        return text.isEmpty() || text.length() > MAX_VALUE_CHARS
                ? TextNode.valueOf(text.substring(0, Math.min(text.length(), MAX_VALUE_CHARS)) + "...")
                : value;
    }
}
