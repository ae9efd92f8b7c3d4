package io.moorage.api.s3.importing;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.base.Splitter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.jspecify.annotations.NullMarked;

/** The files of MinIO's {@code GET /minio/admin/v3/export-iam}. Each is a JSON object by names. Immutable. */
@NullMarked
final class IamArchive {
    /** Of all files together, unpacked. That is room for 10,000 service accounts with their policies. */
    private static final int MAX_BYTES = 16 << 20;

    private static final int MAX_FILES = 100;
    private static final JsonMapper JSON = new JsonMapper();
    private static final String DIRECTORY = "iam-assets/";

    private static final String POLICIES = "policies.json";
    private static final String USERS = "users.json";
    private static final String GROUPS = "groups.json";
    private static final String SERVICE_ACCOUNTS = "svcaccts.json";
    private static final String POLICIES_OF_USERS = "user_mappings.json";
    private static final String POLICIES_OF_GROUPS = "group_mappings.json";
    private static final String POLICIES_OF_SESSIONS = "stsuser_mappings.json";

    private final Map<String, JsonNode> files;

    private IamArchive(Map<String, JsonNode> files) {
        this.files = files;
    }

    static IamArchive read(byte[] archive) throws IOException {
        Map<String, JsonNode> files = new HashMap<>();
        try (ZipInputStream zip = new ZipInputStream(new ByteArrayInputStream(archive))) {
            int left = MAX_BYTES;
            int count = 0;
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                byte[] content = zip.readNBytes(left + 1);
                left -= content.length;
                count++;
                if (left < 0 || count > MAX_FILES) {
                    throw new IOException("MinIO's export of its users has more than 16 MiB or " + MAX_FILES
                            + " files; delete unused keys there, or import no users");
                }
                String name = entry.getName();
                if (name.startsWith(DIRECTORY) && name.endsWith(".json")) {
                    files.put(name.substring(DIRECTORY.length()), parse(name, content));
                }
            }
        } catch (IllegalArgumentException e) {
            throw new IOException("MinIO's export of its users has a malformed file name", e);
        }
        // After a failure, MinIO ends the archive early, with the status 200. A missing file may be the one with a
        // Deny.
        for (String name : List.of(POLICIES, USERS, GROUPS, SERVICE_ACCOUNTS, POLICIES_OF_USERS, POLICIES_OF_GROUPS)) {
            if (!files.containsKey(name)) {
                throw new IOException("MinIO's export of its users lacks " + DIRECTORY + name
                        + "; check that `mc admin cluster iam export` works");
            }
        }
        return new IamArchive(files);
    }

    private static JsonNode parse(String name, byte[] content) throws IOException {
        JsonNode json;
        try {
            json = JSON.readTree(content);
        } catch (JsonProcessingException e) {
            // The parser's message may quote a secret.
            json = MissingNode.getInstance();
        }
        if (!json.isObject() && !json.isNull()) {
            throw new IOException(name + " in MinIO's export of its users is no JSON object");
        }
        return json;
    }

    private JsonNode file(String name) {
        return files.getOrDefault(name, MissingNode.getInstance());
    }

    JsonNode users() {
        return file(USERS);
    }

    JsonNode serviceAccounts() {
        return file(SERVICE_ACCOUNTS);
    }

    JsonNode groups() {
        return file(GROUPS);
    }

    Stream<JsonNode> policiesOfUser(String name) {
        JsonNode own = file(POLICIES_OF_USERS).path(name);
        return policies(own.isMissingNode() ? file(POLICIES_OF_SESSIONS).path(name) : own);
    }

    Stream<JsonNode> policiesOfGroup(String name) {
        return policies(file(POLICIES_OF_GROUPS).path(name));
    }

    /** MinIO ignores the name of a policy that was deleted. */
    private Stream<JsonNode> policies(JsonNode mapping) {
        return Splitter.on(',')
                .trimResults()
                .splitToStream(mapping.path("policy").asText())
                .sorted()
                .map(file(POLICIES)::path)
                .filter(JsonNode::isObject);
    }
}
