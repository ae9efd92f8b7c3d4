package io.moorage.mover;

import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.config.ConfigSource;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of the mover's program. It names no cluster: the operator assigns one by gRPC.
 *
 * @param bind the address to listen on
 * @param healthPort the only port without TLS
 * @param tlsDirectory holds the files of a {@link io.moorage.protocol.tls.TlsIdentity}
 */
@NullMarked
public record MoverConfig(String bind, int servicePort, int metricsPort, int healthPort, Path tlsDirectory) {
    /** Reads a YAML file, if there is one, and the environment, which wins. The exception lists all problems. */
    public static MoverConfig load(@Nullable Path file, Map<String, String> environment) throws ConfigException {
        ConfigSource settings = ConfigSource.read(file, environment);
        MoverConfig config = build(settings);
        settings.check(true);
        return config;
    }

    /** Returns all keys with their defaults, ranges and descriptions, for the reference. */
    public static List<ConfigSource.Key> describeKeys() throws ConfigException {
        ConfigSource settings = ConfigSource.read(null, Map.of());
        build(settings);
        return settings.keys();
    }

    private static MoverConfig build(ConfigSource settings) {
        String tlsDirectory =
                settings.path("tls.directory", "", "Required. Directory with tls.crt, tls.key and ca.crt.");
        if (tlsDirectory.isBlank()) {
            settings.addProblem("tls.directory is missing: set it to a directory with tls.crt, tls.key and ca.crt");
        }
        MoverConfig config = new MoverConfig(
                settings.text("network.bind", "0.0.0.0", "Address to listen on."),
                (int) settings.number(
                        "network.service-port", 9400, 0, 65_535, "gRPC for the operator and the API servers."),
                (int) settings.number("network.metrics-port", 9091, 0, 65_535, "Prometheus metrics."),
                (int) settings.number("network.health-port", 9190, 0, 65_535, "Probes; the only port without TLS."),
                Path.of(tlsDirectory));
        if (config.address(0).isUnresolved()) {
            settings.addProblem(
                    "network.bind '" + config.bind + "' is no address: set it to one of this machine, or to 0.0.0.0");
        }
        return config;
    }

    InetSocketAddress address(int port) {
        return new InetSocketAddress(bind, port);
    }
}
