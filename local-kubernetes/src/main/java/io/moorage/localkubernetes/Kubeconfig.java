package io.moorage.localkubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.moorage.localkubernetes.server.PrivateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/**
 * The address and credentials of the Kubernetes API, in the file that kubectl and Kubernetes clients read.
 *
 * @param server URL
 * @param certificateAuthority in PEM
 * @param token bearer token, which allows everything
 */
public record Kubeconfig(String server, String certificateAuthority, String token) {
    /** Name of the file in the directory of a local cluster. */
    public static final String FILE = "kubeconfig";

    private static final String NAME = "moorage";
    private static final ObjectMapper YAML = new YAMLMapper();

    void write(Path file) throws IOException {
        String ca = Base64.getEncoder().encodeToString(certificateAuthority.getBytes(StandardCharsets.UTF_8));
        PrivateFiles.replace(
                file,
                YAML.writeValueAsBytes(Map.of(
                        "apiVersion",
                        "v1",
                        "kind",
                        "Config",
                        "clusters",
                        List.of(Map.of(
                                "name", NAME, "cluster", Map.of("server", server, "certificate-authority-data", ca))),
                        "users",
                        List.of(Map.of("name", NAME, "user", Map.of("token", token))),
                        "contexts",
                        List.of(Map.of(
                                "name",
                                NAME,
                                "context",
                                Map.of("cluster", NAME, "user", NAME, "namespace", "default"))),
                        "current-context",
                        NAME)));
    }

    /** Reads a file that {@link LocalKubernetes} has written. */
    public static Kubeconfig read(Path file) throws IOException {
        JsonNode config = YAML.readTree(file.toFile());
        JsonNode cluster = config.at("/clusters/0/cluster");
        byte[] ca = cluster.path("certificate-authority-data").binaryValue();
        JsonNode token = config.at("/users/0/user/token");
        if (ca == null || !cluster.path("server").isTextual() || !token.isTextual()) {
            throw new IOException(file + " lacks the server, its CA or the token");
        }
        return new Kubeconfig(cluster.path("server").asText(), new String(ca, StandardCharsets.UTF_8), token.asText());
    }

    /** Without the token. */
    @Override
    public String toString() {
        return "kubeconfig of " + server;
    }
}
