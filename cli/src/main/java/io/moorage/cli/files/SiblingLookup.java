package io.moorage.cli.files;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.rest.ApiClient;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the entries of files that come directory by directory, with one listing for each directory. Holds one page; a file that this
 * page does not settle costs a request of its own. Not thread-safe.
 */
@NullMarked
final class SiblingLookup {
    private final ApiClient api;
    private final Map<String, JsonNode> entries = new HashMap<>();
    private Optional<String> listedKey = Optional.empty();
    private boolean isComplete;

    SiblingLookup(ApiClient api) {
        this.api = api;
    }

    Optional<JsonNode> find(RemotePath file) {
        String directory = file.key().substring(0, file.key().lastIndexOf('/') + 1);
        if (!listedKey.equals(Optional.of(directory))) {
            list(file.withKey(directory));
        }
        JsonNode entry = entries.get(file.key());
        return entry != null || isComplete ? Optional.ofNullable(entry) : new RemoteFiles(api).find(file);
    }

    private void list(RemotePath directory) {
        listedKey = Optional.of(directory.key());
        entries.clear();
        isComplete = false;
        try {
            JsonNode page = api.get(directory.url("recursive=false"));
            page.path("items").forEach(item -> entries.put(item.path("key").asText(), item));
            isComplete = !page.path("truncated").asBoolean();
        } catch (Failure e) {
            // A grant may cover files without their directory.
            if (e.exitCode() == ExitCode.UNAVAILABLE) {
                throw e;
            }
        }
    }
}
