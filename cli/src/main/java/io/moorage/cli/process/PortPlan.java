package io.moorage.cli.process;

import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The ports of a local cluster. Pods have no addresses of their own here, so that each has a slot, and each slot its
 * own ports.
 *
 * @param apiPort port of the first API server
 * @param base 0 for the standard ports; otherwise all ports but apiPort are offsets from it
 */
public record PortPlan(int apiPort, int base) {
    public static final int MAX_NODES = 20;
    public static final int MAX_API_SERVERS = 4;

    private static final int HIGHEST_PORT = 65_535;
    private static final long POLL_INTERVAL_MS = 50;

    /** @param owner what needs the port, for messages */
    public record Port(int number, String owner) {}

    private int port(int standard, int offset) {
        return base == 0 ? standard : base + offset;
    }

    /** Port of the Kubernetes API. */
    public int kubernetes() {
        return port(8100, 2);
    }

    /** Port of a storage node's gRPC services. */
    public int nodeServices(int slot) {
        return port(9200, 10) + slot;
    }

    public int nodeRaft(int slot) {
        return port(9300, 30) + slot;
    }

    public int nodeMetrics(int slot) {
        return port(9100, 50) + slot;
    }

    /** Port of a storage node's gRPC health service. */
    public int nodeHealth(int slot) {
        return port(9170, 74) + slot;
    }

    /** Port of an API server's REST API. */
    public int api(int slot) {
        return slot == 0 ? apiPort : port(8000, 2) + slot;
    }

    /** Port of an API server's S3 API. */
    public int s3(int slot) {
        return port(9000, 70) + slot;
    }

    public int apiMetrics(int slot) {
        return slot == 0 ? port(9091, 1) : port(9091, 5) + slot;
    }

    /** Port of an API server's liveness and readiness. */
    public int apiHealth(int slot) {
        return port(9190, 94) + slot;
    }

    /** @param pod name of the pod, for messages */
    public List<Port> ofNode(int slot, String pod) {
        return List.of(
                new Port(nodeServices(slot), pod + " (services)"),
                new Port(nodeRaft(slot), pod + " (Raft)"),
                new Port(nodeMetrics(slot), pod + " (metrics)"),
                new Port(nodeHealth(slot), pod + " (health)"));
    }

    /** @param pod name of the pod, for messages */
    public List<Port> ofApiServer(int slot, String pod) {
        return List.of(
                new Port(api(slot), pod),
                new Port(s3(slot), pod + " (S3)"),
                new Port(apiMetrics(slot), pod + " (metrics)"),
                new Port(apiHealth(slot), pod + " (health)"));
    }

    public Port ofSupervisor() {
        return new Port(kubernetes(), "the supervisor (Kubernetes API)");
    }

    /** @throws Failure if a port is out of range, or has two owners */
    public static void checkDistinct(List<Port> ports) {
        Map<Integer, String> owners = new HashMap<>();
        for (Port port : ports) {
            if (port.number() < 1 || port.number() > HIGHEST_PORT) {
                throw Failure.usage("port " + port.number() + " for " + port.owner()
                        + " is out of range; choose a smaller --port-base");
            }
            String other = owners.put(port.number(), port.owner());
            if (other != null) {
                throw Failure.usage("port " + port.number() + " is needed by both " + other + " and " + port.owner()
                        + "; choose another --port or --port-base");
            }
        }
    }

    /** Waits until all ports are free. @throws Failure that names the ports in use, when the timeout has passed */
    public static void awaitFree(List<Port> ports, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        List<String> used = inUse(ports);
        while (!used.isEmpty() && System.nanoTime() < deadline) {
            try {
                Thread.sleep(POLL_INTERVAL_MS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw Failure.of(ExitCode.FAILED, "interrupted", e);
            }
            used = inUse(ports);
        }
        if (!used.isEmpty()) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    (used.size() == 1 ? "a port is in use: " : "ports are in use: ") + String.join(", ", used)
                            + ". Nothing was started. Stop the programs that use them, or create a cluster on other"
                            + " ports: moorage up --data DIR --port-base 21000");
        }
    }

    /** Describes the ports that are in use, as in "9200 for node-0 (services)". */
    public static List<String> inUse(List<Port> ports) {
        return ports.stream()
                .filter(port -> !isFree(port.number()))
                .map(port -> port.number() + " for " + port.owner())
                .toList();
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            // As servers do: connections in TIME_WAIT do not keep them from binding.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
