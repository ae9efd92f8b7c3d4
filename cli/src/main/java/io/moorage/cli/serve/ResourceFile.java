package io.moorage.cli.serve;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.moorage.cli.serve.SettingSource.Setting;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads the file of {@code --resources}: YAML documents, as for {@code kubectl apply}. */
final class ResourceFile {
    private static final int MAX_DOCUMENTS = 1000;

    private ResourceFile() {}

    static List<ObjectNode> read(Setting setting) {
        List<ObjectNode> documents = new ArrayList<>();
        try (MappingIterator<JsonNode> all = new YAMLMapper()
                .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)
                .readerFor(JsonNode.class)
                .readValues(UserText.read(setting.file()))) {
            while (all.hasNextValue()) {
                JsonNode document = all.nextValue();
                if (document instanceof ObjectNode resource
                        && resource.at("/metadata/name").isTextual()) {
                    documents.add(resource);
                } else if (document != null && !document.isNull() && !document.equals(TextNode.valueOf(""))) {
                    throw setting.refuse(
                            "its document " + (documents.size() + 1) + " must have apiVersion, kind and metadata.name");
                }
                if (documents.size() > MAX_DOCUMENTS) {
                    throw setting.refuse("it may have at most " + MAX_DOCUMENTS + " documents");
                }
            }
        } catch (JsonProcessingException e) {
            // The parser's own message quotes the line, which may be that of a Secret.
            throw setting.refuse("it is not valid YAML, or repeats a key"
                    + (e.getLocation() == null
                            ? ""
                            : ", near line " + e.getLocation().getLineNr()));
        } catch (IOException e) {
            throw setting.refuse("that file cannot be read: " + Reasons.of(e));
        }
        return documents;
    }
}
