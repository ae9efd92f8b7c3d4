package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.localkubernetes.schema.ResourceType;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/**
 * The form in which a client wants resources: whole, as the rows of a table ({@code kubectl get}), or their metadata
 * only.
 *
 * @param includeObject what a table's rows contain of their resources: None, Metadata or Object
 * @param clock for the ages in tables
 */
record ResponseFormat(Form form, String includeObject, InstantSource clock) {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    enum Form {
        FULL,
        TABLE,
        METADATA
    }

    /** Chooses the first form in an Accept header that is supported. @throws StatusException 406 if there is none */
    static ResponseFormat negotiate(String accept, String includeObject, InstantSource clock) {
        String objects = includeObject.isEmpty() ? "Metadata" : includeObject;
        if (accept == null || accept.isBlank()) {
            return new ResponseFormat(Form.FULL, objects, clock);
        }
        for (String range : accept.split(",")) {
            String type = range.split(";")[0].strip();
            if (!type.equals("application/json") && !type.equals("*/*") && !type.equals("application/*")) {
                continue;
            }
            String as = parameter(range, "as");
            String version = parameter(range, "v");
            if (as.isEmpty()) {
                return new ResponseFormat(Form.FULL, objects, clock);
            } else if (as.equals("Table") && version.equals("v1")) {
                return new ResponseFormat(Form.TABLE, objects, clock);
            } else if (as.startsWith("PartialObjectMetadata") && version.equals("v1")) {
                return new ResponseFormat(Form.METADATA, objects, clock);
            }
        }
        throw new StatusException(
                406,
                "NotAcceptable",
                "only the following media types are accepted: application/json,"
                        + " application/json;as=Table;g=meta.k8s.io;v=v1,"
                        + " application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1");
    }

    private static String parameter(String range, String name) {
        for (String part : range.split(";")) {
            String text = part.strip();
            if (text.startsWith(name + "=")) {
                return text.substring(name.length() + 1);
            }
        }
        return "";
    }

    JsonNode one(ResourceType type, ObjectNode object) {
        return switch (form) {
            case TABLE ->
                table(
                        type,
                        List.of(object),
                        object.at("/metadata/resourceVersion").asText(),
                        true);
            case METADATA -> metadata(object);
            case FULL -> type.convert(object);
        };
    }

    JsonNode list(ResourceType type, List<ObjectNode> objects, String version) {
        if (form == Form.TABLE) {
            return table(type, objects, version, true);
        }
        boolean metadata = form == Form.METADATA;
        ObjectNode list = NODES.objectNode();
        list.put("kind", metadata ? "PartialObjectMetadataList" : type.kind() + "List")
                .put("apiVersion", metadata ? "meta.k8s.io/v1" : type.apiVersion());
        list.putObject("metadata").put("resourceVersion", version);
        ArrayNode items = list.putArray("items");
        objects.forEach(object -> items.add(metadata ? metadata(object) : type.convert(object)));
        return list;
    }

    private static ObjectNode metadata(ObjectNode object) {
        ObjectNode partial = NODES.objectNode();
        partial.put("kind", "PartialObjectMetadata").put("apiVersion", "meta.k8s.io/v1");
        partial.set("metadata", object.path("metadata"));
        return partial;
    }

    /** @param withColumns whether to describe the columns; a watch does so in its first event only */
    ObjectNode table(ResourceType type, List<ObjectNode> objects, String version, boolean withColumns) {
        Instant now = clock.instant();
        List<PrinterColumns.Column> columns = PrinterColumns.of(type);
        ObjectNode table = NODES.objectNode();
        table.put("kind", "Table").put("apiVersion", "meta.k8s.io/v1");
        table.putObject("metadata").put("resourceVersion", version);
        ArrayNode definitions = table.putArray("columnDefinitions");
        if (withColumns) {
            columns.forEach(column -> definitions
                    .addObject()
                    .put("name", column.name())
                    .put("type", column.type().equals("date") ? "string" : column.type())
                    .put("format", column.format())
                    .put("description", column.description())
                    .put("priority", column.priority()));
        }
        ArrayNode rows = table.putArray("rows");
        for (ObjectNode object : objects) {
            ObjectNode row = rows.addObject();
            ArrayNode cells = row.putArray("cells");
            columns.forEach(column -> cells.add(column.cell().apply(object, now)));
            switch (includeObject) {
                case "None" -> {}
                case "Object" -> row.set("object", object);
                default -> row.set("object", metadata(object));
            }
        }
        return table;
    }
}
