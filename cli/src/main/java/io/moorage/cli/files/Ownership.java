package io.moorage.cli.files;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The owner and the extended attributes of a file, named as the REST API names them.
 *
 * @param attributes values in base64, by names that begin with "user."
 */
@NullMarked
public record Ownership(long uid, long gid, Map<String, String> attributes) {

    /** Reads the member {@code posix} of an entry; empty if the volume is not mountable. */
    static Optional<Ownership> of(JsonNode entry) {
        JsonNode posix = entry.path("posix");
        if (!posix.isObject()) {
            return Optional.empty();
        }
        Map<String, String> attributes = new TreeMap<>();
        for (Map.Entry<String, JsonNode> each : posix.path("attributes").properties()) {
            attributes.put(each.getKey(), each.getValue().asText());
        }
        return Optional.of(
                new Ownership(posix.path("uid").asLong(), posix.path("gid").asLong(), attributes));
    }

    /** Whether an entry of a mountable volume comes from an API server that neither takes owners nor sends attributes. */
    static boolean isFromFormerRelease(JsonNode entry) {
        return entry.has("posix") && !entry.path("posix").has("attributes");
    }

    Ownership withoutAttributes() {
        return new Ownership(uid, gid, Map.of());
    }
}
