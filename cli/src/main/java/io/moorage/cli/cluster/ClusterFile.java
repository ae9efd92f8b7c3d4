package io.moorage.cli.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.process.PortPlan;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.localkubernetes.server.PrivateFiles;
import io.moorage.protocol.BuildVersion;
import io.moorage.sdk.internal.wire.Wire;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The file cluster.json: settings that a local cluster was created with. Everything that changes while it runs is in
 * its Kubernetes.
 *
 * @param formatVersion version of this file and of the directory's layout. A new version must also replace the copy
 * @param program always "moorage"
 * @param madeBy version of the program that created the cluster
 * @param nodes number of storage nodes that the cluster was created with
 * @param portBase see {@link PortPlan#base}
 * @param heapMiB heap of each storage node and API server
 * @param tls whether REST and S3 are served by HTTPS. Missing in the files of older versions, and left out if false, so
 *     that they can read it, like the following ones
 * @param allAddresses whether REST and S3 listen on all addresses of this machine, and not only on 127.0.0.1
 * @param logs directory of the logs; null = run/ in the cluster's directory
 * @param serveHost address at which commands reach {@code moorage serve}; null for a cluster of {@code moorage up}
 * @param serveCertificate file with the certificate that its user gave it; null for one of the cluster's CA
 */
public record ClusterFile(
        int formatVersion,
        String program,
        String madeBy,
        int nodes,
        int apiPort,
        int portBase,
        int heapMiB,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean tls,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean allAddresses,
        @JsonInclude(JsonInclude.Include.NON_NULL) String logs,
        @JsonInclude(JsonInclude.Include.NON_NULL) String serveHost,
        @JsonInclude(JsonInclude.Include.NON_NULL) String serveCertificate) {
    /** Format 1 had no Kubernetes; storage nodes kept the list of volumes. */
    public static final int FORMAT_VERSION = 2;

    static final String NAME = "cluster.json";
    static final String COPY = "config/cluster.copy";

    private static final String PROGRAM = "moorage";

    static ClusterFile create(String madeBy, int nodes, int apiPort, int portBase, int heapMiB) {
        return new ClusterFile(
                FORMAT_VERSION, PROGRAM, madeBy, nodes, apiPort, portBase, heapMiB, false, false, null, null, null);
    }

    /** @param certificate null for one of the cluster's CA */
    public static ClusterFile ofServe(String host, int apiPort, boolean tls, String certificate) {
        return new ClusterFile(
                FORMAT_VERSION, PROGRAM, BuildVersion.CURRENT, 1, apiPort, 0, 0, tls, false, null, host, certificate);
    }

    /**
     * Reads the file of a directory, or its copy if the file is missing or damaged; empty if there is none.
     *
     * @throws Failure if it has another format, or is not of this program
     */
    static Optional<ClusterFile> read(Path directory) throws IOException {
        try {
            Optional<ClusterFile> found = parse(directory.resolve(NAME));
            return found.or(() -> parseIfWhole(directory.resolve(COPY)));
        } catch (Failure e) {
            return Optional.of(parseIfWhole(directory.resolve(COPY)).orElseThrow(() -> e));
        }
    }

    private static Optional<ClusterFile> parseIfWhole(Path file) {
        try {
            return parse(file);
        } catch (IOException | Failure e) {
            return Optional.empty();
        }
    }

    private static Optional<ClusterFile> parse(Path file) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        JsonNode json;
        try {
            json = Wire.JSON.readTree(Files.readAllBytes(file));
        } catch (com.fasterxml.jackson.core.JsonProcessingException e) {
            throw refuse(file, "is damaged: " + e.getOriginalMessage(), e);
        } catch (CharConversionException e) {
            throw refuse(file, "is damaged: " + e.getMessage(), e);
        }
        if (!PROGRAM.equals(json.path("program").asText())) {
            throw refuse(file, "is not the file of a Moorage cluster", null);
        }
        int format = json.path("formatVersion").asInt();
        if (format != FORMAT_VERSION) {
            throw refuse(
                    file,
                    "has format " + format + " (made by version "
                            + json.path("madeBy").asText("unknown") + "), but this version of moorage needs format "
                            + FORMAT_VERSION + "; use the version that created it to get your files out",
                    null);
        }
        for (Map.Entry<String, JsonNode> field : json.properties()) {
            if (!isValid(field.getKey(), field.getValue())) {
                throw refuse(file, "is damaged: " + field.getKey() + " cannot be " + field.getValue(), null);
            }
        }
        // Jackson's data binding would delay every command.
        return Optional.of(new ClusterFile(
                format,
                PROGRAM,
                json.path("madeBy").textValue(),
                json.path("nodes").intValue(),
                json.path("apiPort").intValue(),
                json.path("portBase").intValue(),
                json.path("heapMiB").intValue(),
                json.path("tls").booleanValue(),
                json.path("allAddresses").booleanValue(),
                json.path("logs").textValue(),
                json.path("serveHost").textValue(),
                json.path("serveCertificate").textValue()));
    }

    private static boolean isValid(String field, JsonNode value) {
        return switch (field) {
            case "formatVersion", "nodes", "apiPort", "portBase", "heapMiB" -> value.isInt();
            case "tls", "allAddresses" -> value.isBoolean();
            case "program", "madeBy", "logs", "serveHost", "serveCertificate" -> value.isTextual() || value.isNull();
            default -> false;
        };
    }

    private static Failure refuse(Path file, String why, Throwable cause) {
        return Failure.of(
                ExitCode.CONFLICT,
                file + " " + why + "; choose another directory with --data to keep it untouched"
                        + (Files.isDirectory(file.resolveSibling("data/node"))
                                ? ". If it is damaged, move it away, and restart `moorage serve`"
                                : ""),
                cause);
    }

    void write(Path directory) throws IOException {
        for (Path file : List.of(directory.resolve(NAME), directory.resolve(COPY))) {
            if (!parseIfWhole(file).equals(Optional.of(this))) {
                PrivateFiles.replace(
                        file, Wire.JSON.writerWithDefaultPrettyPrinter().writeValueAsString(this) + "\n");
            }
        }
    }

    ClusterFile with(int newHeapMiB, boolean newTls, boolean newAllAddresses, String newLogs) {
        return new ClusterFile(
                formatVersion,
                program,
                madeBy,
                nodes,
                apiPort,
                portBase,
                newHeapMiB,
                newTls,
                newAllAddresses,
                newLogs,
                serveHost,
                serveCertificate);
    }

    /** The address that REST and S3 listen on. */
    public String host() {
        return allAddresses ? ClusterConfig.ALL_ADDRESSES : ClusterConfig.LOOPBACK;
    }

    public PortPlan ports() {
        return new PortPlan(apiPort, portBase);
    }
}
