package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.commands.RestorePlan.PlannedResource;
import io.moorage.crds.ImportedKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** {@code moorage restore --keep-keys}. Backups have no secret keys, so they come from the local cluster, in one Secret for each user. */
@NullMarked
final class KeptKeys {
    /** On each of these Secrets, so that one command deletes them when the operator has imported the keys. */
    private static final String LABEL = "moorage.io/kept-key";

    private KeptKeys() {}

    /** Returns the resources with a Secret before each user and each encrypted volume whose key the local cluster still has. */
    static List<PlannedResource> addTo(List<PlannedResource> resources, LocalClusterClient local) throws IOException {
        List<PlannedResource> all = new ArrayList<>();
        Set<String> wrappingKeys = new HashSet<>();
        for (PlannedResource each : resources) {
            String wrappingKey =
                    each.resource().at("/spec/encryption/keySecretRef/name").asText();
            if (!wrappingKey.isEmpty() && wrappingKeys.add(wrappingKey)) {
                // Without the label: the volume needs this Secret for as long as it exists.
                local.find(secret(wrappingKey))
                        .ifPresent(found -> all.add(new PlannedResource(
                                secret(wrappingKey).set("data", found.path("data")),
                                ", with the key of volume " + each.name())));
            }
            Optional<JsonNode> key = each.kind().equals("StorageUser") ? findKey(each, local) : Optional.empty();
            if (key.isEmpty()) {
                all.add(each);
                continue;
            }
            String name = each.name() + "-kept-key";
            ObjectNode secret = secret(name);
            secret.withObject("/metadata/labels").put(LABEL, "true");
            for (String entry : List.of(ImportedKeys.ID, ImportedKeys.SECRET)) {
                secret.withObject("/data").set(entry, key.get().path(entry));
            }
            each.resource().withObject("/spec").putObject("importKeyFrom").put("name", name);
            all.add(new PlannedResource(secret, ""));
            all.add(new PlannedResource(each.resource(), ", with its present access key"));
        }
        return all;
    }

    /** Returns the entries of the user's Secret. */
    private static Optional<JsonNode> findKey(PlannedResource user, LocalClusterClient local) throws IOException {
        String name = local.find(user.resource())
                .map(live -> live.at("/status/secretRef/name").asText())
                .orElse("");
        return name.isEmpty()
                ? Optional.empty()
                : local.find(secret(name))
                        .map(found -> found.path("data"))
                        .filter(data -> data.has(ImportedKeys.ID) && data.has(ImportedKeys.SECRET));
    }

    private static ObjectNode secret(String name) {
        ObjectNode secret =
                JsonNodeFactory.instance.objectNode().put("apiVersion", "v1").put("kind", "Secret");
        secret.putObject("metadata").put("name", name);
        return secret;
    }
}
