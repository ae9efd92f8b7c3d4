package io.moorage.cli.cluster;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.process.PortPlan;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.UnaryOperator;

/**
 * Settings for {@code moorage up}, from a YAML file or from options. Every one may be missing (null).
 *
 * @param nodes number of storage nodes of a new cluster
 * @param host address that REST and S3 listen on: {@link #LOOPBACK} or {@link #ALL_ADDRESSES}
 * @param tls whether REST and S3 are served by HTTPS
 * @param heapMiB heap of each storage node and API server
 */
public record ClusterConfig(
        Integer nodes, String host, Boolean tls, Integer heapMiB, Ports ports, Directories directories) {
    public static final String LOOPBACK = "127.0.0.1";
    public static final String ALL_ADDRESSES = "0.0.0.0";
    public static final int DEFAULT_NODES = 3;
    public static final int DEFAULT_API_PORT = 8000;
    public static final int DEFAULT_HEAP_MIB = 512;
    /** In the cluster's directory. */
    public static final Path DEFAULT_LOGS = Path.of("run");

    private static final int MIN_HEAP_MIB = 128;
    private static final int MIN_BASE = 1024;
    private static final int MAX_BASE = 65_000;
    private static final int MAX_PORT = 65_535;

    /**
     * @param api port of the REST API
     * @param base first of the other ports; 0 = the standard ones
     */
    public record Ports(Integer api, Integer base) {}

    /**
     * @param data directory of the cluster, with everything in it; in a file relative to that
     * @param logs directory of the logs, relative to data
     */
    public record Directories(Path data, Path logs) {
        /** Jackson would take a text with a colon for a URI. */
        @JsonCreator
        static Directories parse(@JsonProperty("data") String data, @JsonProperty("logs") String logs) {
            return new Directories(path(data), path(logs));
        }

        private static Path path(String text) {
            if (text == null) {
                return null;
            }
            return text.startsWith("file:/") ? Path.of(URI.create(text)) : UserText.path(text);
        }
    }

    public ClusterConfig {
        host = host != null && host.strip().equalsIgnoreCase("localhost") ? LOOPBACK : host;
        ports = ports == null ? new Ports(null, null) : ports;
        directories = directories == null ? new Directories(null, null) : directories;
    }

    /**
     * Reads a file.
     *
     * @throws Failure that names the field which is unknown or invalid
     */
    public static ClusterConfig read(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw Failure.usage("there is no file " + file + "; `moorage config " + file + "` writes one");
        }
        ClusterConfig config;
        try {
            String text = UserText.read(file);
            JsonNode document = Documents.readYaml(text, file.toString());
            if (document.isMissingNode()) {
                return new ClusterConfig(null, null, null, null, null, null);
            }
            if (!document.isObject()) {
                throw Failure.usage(file + " must have lines such as nodes: 3");
            }
            config = Documents.readYaml(text, ClusterConfig.class, file.toString());
        } catch (Documents.InvalidException | UserText.NotTextException e) {
            throw Failure.usage(e.getMessage());
        }
        config.check(field -> field + " in " + file);
        Path data = config.directories().data();
        Path absolute =
                data == null ? null : file.toAbsolutePath().resolveSibling(data).normalize();
        return new ClusterConfig(
                config.nodes(),
                config.host(),
                config.tls(),
                config.heapMiB(),
                config.ports(),
                new Directories(absolute, config.directories().logs()));
    }

    /** @param names how the user has named a field, for messages @throws Failure if a value is out of its range */
    public void check(UnaryOperator<String> names) {
        checkRange(names.apply("nodes"), nodes, 1, PortPlan.MAX_NODES);
        checkRange(names.apply("ports.api"), ports.api(), 1, MAX_PORT);
        if (ports.base() != null && ports.base() != 0) {
            checkRange(names.apply("ports.base"), ports.base(), MIN_BASE, MAX_BASE);
        }
        if (heapMiB != null && heapMiB < MIN_HEAP_MIB) {
            throw Failure.usage(
                    names.apply("heapMiB") + " is " + heapMiB + "; it must be " + MIN_HEAP_MIB + " (MiB) or more");
        }
        if (host != null && !host.equals(LOOPBACK) && !host.equals(ALL_ADDRESSES)) {
            throw Failure.usage(names.apply("host") + " is '" + host + "'; it must be " + LOOPBACK
                    + " (this machine only) or " + ALL_ADDRESSES + " (all addresses of this machine)");
        }
    }

    private static void checkRange(String name, Integer value, int min, int max) {
        if (value != null && (value < min || value > max)) {
            throw Failure.usage(name + " is " + value + "; it must be " + min + " to " + max);
        }
    }

    /** Returns these settings, with the missing ones taken from the argument. */
    public ClusterConfig or(ClusterConfig other) {
        return new ClusterConfig(
                first(nodes, other.nodes),
                first(host, other.host),
                first(tls, other.tls),
                first(heapMiB, other.heapMiB),
                new Ports(first(ports.api(), other.ports.api()), first(ports.base(), other.ports.base())),
                new Directories(
                        first(directories.data(), other.directories.data()),
                        first(directories.logs(), other.directories.logs())));
    }

    private static <T> T first(T one, T other) {
        return one != null ? one : other;
    }

    /** Returns a file with all settings, their defaults, and comments. @param data the default directory */
    public static String template(Path data) {
        return """
                # A Moorage cluster on this machine: moorage up --config FILE
                # Every setting may be left out. These are the defaults. Options of `moorage up` win over this file.

                # Storage nodes of a new cluster, 1 to %d. `moorage node add` and `moorage node rm` change the number later.
                nodes: %d

                # Heap of each storage node and API server in MiB, from %d. Applies from their next start.
                heapMiB: %d

                # Address that REST and S3 listen on: %s for this machine only, or %s for all addresses of this
                # machine, which needs tls. The certificate is for localhost; for other names, put one of your own in
                # spec.api.tls of the StorageCluster.
                host: %s

                # Whether REST and S3 are served by HTTPS.
                tls: false

                # The ports of an existing cluster cannot change.
                ports:
                  # REST API
                  api: %d
                  # First of all other ports, which follow within 100: %d to %d. 0: the standard ones, which are 8100
                  # (Kubernetes), 9000 to 9003 (S3), and some from 9091 to 9319 (storage nodes, metrics).
                  base: 0

                directories:
                  # Everything of the cluster, relative to this file. Other commands find it by --data or MOORAGE_DATA.
                  data: %s
                  # Logs of all processes, relative to data. Can change while the cluster is stopped.
                  logs: %s
                """.formatted(
                        PortPlan.MAX_NODES,
                        DEFAULT_NODES,
                        MIN_HEAP_MIB,
                        DEFAULT_HEAP_MIB,
                        LOOPBACK,
                        ALL_ADDRESSES,
                        LOOPBACK,
                        DEFAULT_API_PORT,
                        MIN_BASE,
                        MAX_BASE,
                        quoted(data),
                        DEFAULT_LOGS);
    }

    /** A YAML string with single quotes, in which any path is valid. */
    private static String quoted(Path path) {
        return "'" + path.toString().replace("'", "''") + "'";
    }
}
