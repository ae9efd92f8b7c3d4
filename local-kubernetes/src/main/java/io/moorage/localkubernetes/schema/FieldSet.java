package io.moorage.localkubernetes.schema;

import static io.moorage.localkubernetes.schema.ResourceCatalog.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A set of fields, in the format of {@code metadata.managedFields[].fieldsV1}: a tree whose edges are path elements.
 * {@code f:NAME} is a field, {@code k:{KEYS}} an element of a list that is a map, {@code v:VALUE} an element of a set.
 * Not thread-safe.
 */
final class FieldSet {
    /** Fields of metadata that no manager owns. */
    private static final Set<String> UNOWNED_METADATA = Set.of(
            "name",
            "namespace",
            "uid",
            "resourceVersion",
            "creationTimestamp",
            "generation",
            "managedFields",
            "selfLink",
            "deletionTimestamp",
            "deletionGracePeriodSeconds");

    private final Map<String, FieldSet> children = new TreeMap<>();
    /** Whether the set contains this field itself, not only fields below it. */
    private boolean member;

    static FieldSet parse(JsonNode fieldsV1) {
        FieldSet set = new FieldSet();
        fieldsV1.properties().forEach(field -> {
            if (field.getKey().equals(".")) {
                set.member = true;
            } else {
                set.children.put(field.getKey(), parse(field.getValue()));
            }
        });
        set.member |= set.children.isEmpty();
        return set;
    }

    ObjectNode json() {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        if (member && !children.isEmpty()) {
            json.putObject(".");
        }
        children.forEach((name, child) -> json.set(name, child.json()));
        return json;
    }

    /**
     * Collects the fields that a resource sets.
     *
     * @param status whether to collect the status only; otherwise everything but the status
     */
    static FieldSet of(JsonNode resource, StructuralSchema schema, boolean hasStatus, boolean status) {
        FieldSet set = new FieldSet();
        for (Map.Entry<String, JsonNode> field : resource.properties()) {
            String name = field.getKey();
            if (name.equals("apiVersion") || name.equals("kind") || hasStatus && name.equals("status") != status) {
                continue;
            }
            JsonNode value = field.getValue();
            if (name.equals("metadata")) {
                ObjectNode owned = value.deepCopy();
                owned.remove(UNOWNED_METADATA);
                value = owned;
                if (owned.isEmpty()) {
                    continue;
                }
            }
            set.child("f:" + name).collect(value, schema.field(name));
        }
        return set;
    }

    private FieldSet child(String element) {
        return children.computeIfAbsent(element, key -> new FieldSet());
    }

    private void collect(JsonNode value, StructuralSchema schema) {
        if (value.isObject() && !value.isEmpty() && !schema.isAtomicMap()) {
            collectFields(value, schema);
        } else if (value.isArray() && !value.isEmpty() && (schema.isListMap() || schema.isSet())) {
            for (JsonNode item : value) {
                FieldSet child = child(element(item, schema));
                child.member = true;
                if (schema.isListMap()) {
                    child.collectFields(item, schema.items());
                }
            }
        } else {
            member = true;
        }
    }

    private void collectFields(JsonNode object, StructuralSchema schema) {
        object.properties()
                .forEach(field -> child("f:" + field.getKey()).collect(field.getValue(), schema.field(field.getKey())));
    }

    /** Returns the path element of an item of a list. */
    static String element(JsonNode item, StructuralSchema list) {
        try {
            if (list.isSet()) {
                return "v:" + JSON.writeValueAsString(item);
            }
            Map<String, JsonNode> keys = new TreeMap<>();
            for (String key : list.keys()) {
                JsonNode value = item.has(key) ? item.get(key) : list.items().defaultOf(key);
                if (!value.isMissingNode()) {
                    keys.put(key, value);
                }
            }
            return "k:" + JSON.writeValueAsString(keys);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }

    Map<String, FieldSet> children() {
        return children;
    }

    boolean isMember() {
        return member;
    }

    /** Whether the set has no node at all; a set that lost its last member may still have inner nodes. */
    boolean isEmpty() {
        return !member && children.isEmpty();
    }

    boolean hasMembers() {
        return member || children.values().stream().anyMatch(FieldSet::hasMembers);
    }

    /** Returns the part of the set below a path element; an empty set if there is none. */
    FieldSet below(String element) {
        FieldSet child = children.get(element);
        return child == null ? new FieldSet() : child;
    }

    void addAll(FieldSet other) {
        member |= other.member;
        other.children.forEach((element, child) -> child(element).addAll(child));
    }

    void removeAll(FieldSet other) {
        member &= !other.member;
        other.children.forEach((element, theirs) -> {
            FieldSet ours = children.get(element);
            if (ours != null) {
                ours.removeAll(theirs);
                if (ours.isEmpty()) {
                    children.remove(element);
                }
            }
        });
    }

    FieldSet copy() {
        FieldSet copy = new FieldSet();
        copy.addAll(this);
        return copy;
    }

    FieldSet minus(FieldSet other) {
        FieldSet rest = copy();
        rest.removeAll(other);
        return rest;
    }

    /** Calls the consumer with the path of every member. */
    void forEachPath(Consumer<List<String>> consumer) {
        forEachPath(List.of(), consumer);
    }

    private void forEachPath(List<String> path, Consumer<List<String>> consumer) {
        if (member) {
            consumer.accept(path);
        }
        children.forEach((element, child) -> {
            List<String> longer = new ArrayList<>(path);
            longer.add(element);
            child.forEachPath(longer, consumer);
        });
    }

    void add(List<String> path) {
        FieldSet at = this;
        for (String element : path) {
            at = at.child(element);
        }
        at.member = true;
    }

    boolean contains(List<String> path) {
        FieldSet at = this;
        for (String element : path) {
            at = at.children.get(element);
            if (at == null) {
                return false;
            }
        }
        return at.member;
    }
}
