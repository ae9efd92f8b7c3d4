package io.moorage.localkubernetes.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.moorage.crds.Moorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Moorage's CustomResourceDefinitions as one JSON file, because parsing their YAML would delay each start. The build writes that file.
 */
@NullMarked
public final class PackedDefinitions {
    private static final String FILE = "/io/moorage/localkubernetes/definitions.json";

    private PackedDefinitions() {}

    /** The only argument is the directory of this module's classes. */
    public static void main(String[] arguments) throws IOException {
        Path file = Path.of(arguments[0] + FILE);
        byte[] json = new ObjectMapper().writeValueAsBytes(readOriginals());
        // A newer file would renew the jar, and with it the class archives.
        if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), json)) {
            Files.write(file, json);
        }
    }

    static List<JsonNode> readOriginals() {
        YAMLMapper yaml = new YAMLMapper();
        return Moorage.resources().stream()
                .map(type -> ResourceCatalog.read(
                        Moorage.DEFINITIONS + HasMetadata.getFullResourceName(type) + ".yaml", yaml))
                .toList();
    }

    static List<ObjectNode> read(ObjectMapper json) {
        return ResourceCatalog.read(FILE, json)
                .valueStream()
                .map(ObjectNode.class::cast)
                .toList();
    }
}
