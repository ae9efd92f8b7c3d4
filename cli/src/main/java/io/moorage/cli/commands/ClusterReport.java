package io.moorage.cli.commands;

import com.google.common.collect.Iterables;
import io.moorage.admin.control.ControlPlane.ManagedNode;
import io.moorage.api.cluster.NodesApi;
import io.moorage.api.config.ApiConfig;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.cluster.SupervisorCheck;
import io.moorage.cli.process.ManagedProcess;
import io.moorage.cli.rest.Clients;
import io.moorage.cli.terminal.Failure;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.model.Finding;
import io.moorage.sdk.model.HealthReport;
import io.moorage.sdk.model.NodeStatus;
import io.moorage.sdk.model.VolumeInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The state of a cluster, from its API server. For the local cluster it includes the processes; if the API server does
 * not answer, the storage nodes are asked directly.
 *
 * @param directory directory of the local cluster; null for a remote one
 * @param status Ready, Degraded, Unavailable or Stopped
 * @param reason why the status is not Ready, or ""
 * @param publicVolumes what makes each public volume so, by its name
 * @param ruleWarnings grants and rules that match nothing
 * @param apiServers empty for a remote cluster
 * @param supervisor null for a remote cluster
 * @param volumes as the API describes them
 * @param findings null unless an API server has reported them
 */
record ClusterReport(
        String directory,
        String api,
        String status,
        String reason,
        String rebalancing,
        String healing,
        String spaceWarning,
        String freeing,
        List<String> checks,
        Map<String, String> publicVolumes,
        List<String> ruleWarnings,
        List<ProcessReport> nodes,
        List<ProcessReport> apiServers,
        ProcessReport supervisor,
        List<VolumeInfo> volumes,
        List<Finding> findings) {

    private static final HealthReport NO_REPORT =
            new HealthReport("Unavailable", "", "", "", "", Map.of(), List.of(), List.of(), List.of());
    private static final Set<String> STOPPED = Set.of("failed", "damaged", "locked", "rewriting");
    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);

    /**
     * A process of the cluster.
     *
     * @param pid null if the process is not running, or is on another machine
     * @param state what a storage node reports (Ready, Full, Stopping, Unreachable); otherwise running, starting or stopped
     * @param node the storage node's report; missing if there is none
     */
    record ProcessReport(String name, Long pid, String state, String address, NodeStatus node) {
        /** Number of groups that the node leads. */
        long leads() {
            return replicas().filter(replica -> replica.role().equals("leader")).count();
        }

        private Stream<NodeStatus.Replica> replicas() {
            return node == null ? Stream.empty() : node.replicas().stream();
        }

        long groups() {
            return replicas().count();
        }

        /** Committed log entries that the node has not applied, in the group that is furthest behind. */
        long lag() {
            return replicas().mapToLong(NodeStatus.Replica::lag).max().orElse(0);
        }

        long missingExtents() {
            return replicas().mapToLong(NodeStatus.Replica::missingExtents).sum();
        }

        long storedBytes() {
            return replicas().mapToLong(NodeStatus.Replica::storedBytes).sum();
        }

        /** Whether {@link #storedBytes} is complete: a replica that has stopped reports no size. */
        boolean knowsStoredBytes() {
            return hasReport()
                    && replicas().noneMatch(replica -> replica.storedBytes() == 0 && STOPPED.contains(replica.state()));
        }

        boolean hasReport() {
            return node != null && node.capacityBytes() > 0;
        }

        Map<String, Object> json() {
            Map<String, Object> json = new LinkedHashMap<>();
            json.put("name", name);
            json.put("pid", pid);
            json.put("state", state);
            json.put("address", address);
            if (hasReport()) {
                json.put("groups", groups());
                json.put("leads", leads());
                json.put("lag", lag());
                json.put("missingExtents", missingExtents());
                json.put("storedBytes", storedBytes());
                json.put("storedBytesKnown", knowsStoredBytes());
                json.put("freeBytes", node.freeBytes());
                json.put("reclaimableBytes", node.reclaimableBytes());
                json.put("capacityBytes", node.capacityBytes());
                json.put("cordoned", node.cordoned());
                json.put("version", node.version());
                json.put("verifiedAt", Objects.toString(node.verifiedAt(), null));
                json.put("clockAheadMs", node.clockAheadMs());
            }
            return json;
        }
    }

    /** Reports on the local cluster. @param moorage the command with the options that select it */
    static ClusterReport of(LocalCluster cluster, String moorage) throws IOException {
        HealthReport health = NO_REPORT;
        String reason = "";
        boolean anyRuns = cluster.isAnythingRunning();
        if (cluster.apiServer().isRunning()) {
            try {
                health = Clients.of(cluster.api(), Duration.ZERO, "see `moorage logs api`")
                        .cluster()
                        .health();
                reason = health.reason();
            } catch (Failure | ApiException e) {
                reason = e.getMessage();
            }
        } else if (anyRuns) {
            reason = "the API server is not running; start it with `" + moorage + " up`";
        }
        String status = anyRuns ? health.status() : "Stopped";
        if (anyRuns && !cluster.supervisor().isRunning()) {
            // What the API server says about Kubernetes only follows from this.
            reason = SupervisorCheck.describe(moorage)
                    + (status.equals("Unavailable") && !reason.isEmpty() ? "; " + reason : "");
            status = status.equals("Ready") ? "Degraded" : status;
        }
        // The findings say so only while the supervisor and an API server run.
        for (ManagedProcess process :
                Iterables.concat(cluster.nodes(), List.of(cluster.apiServer(), cluster.supervisor()))) {
            if (!cluster.isOneProcess() && process.hasExhaustedHeap()) {
                reason = process.name() + " has ended, because its heap was exhausted"
                        + (reason.isEmpty() ? "" : "; " + reason);
            }
        }
        Map<String, NodeStatus> byName = new LinkedHashMap<>();
        if (health != NO_REPORT) {
            health.nodes().forEach(node -> byName.put(node.name(), node));
        } else if (anyRuns) {
            byName.putAll(askNodes(cluster));
        }
        List<ProcessReport> nodes = new ArrayList<>();
        for (ManagedProcess process : cluster.nodes()) {
            nodes.add(process(cluster, process, byName.get(process.name())));
        }
        return new ClusterReport(
                cluster.directory().toString(),
                cluster.apiUrl(),
                status,
                reason,
                health.rebalancing(),
                health.healing(),
                health.spaceWarning(),
                health.freeing(),
                health.checks(),
                health.publicVolumes(),
                health.ruleWarnings(),
                nodes,
                apiServers(cluster),
                process(cluster, cluster.supervisor(), null),
                health.volumes(),
                health.findings());
    }

    /** Reports on a remote cluster. @throws Failure if its API server does not answer */
    static ClusterReport of(MoorageApi api) {
        HealthReport health = api.cluster().health();
        List<ProcessReport> nodes = health.nodes().stream()
                .map(node -> new ProcessReport(node.name(), null, node.state(), node.address(), node))
                .toList();
        return new ClusterReport(
                null,
                api.http().url(),
                health.status(),
                health.reason(),
                health.rebalancing(),
                health.healing(),
                health.spaceWarning(),
                health.freeing(),
                health.checks(),
                health.publicVolumes(),
                health.ruleWarnings(),
                nodes,
                List.of(),
                null,
                health.volumes(),
                health.findings());
    }

    private static List<ProcessReport> apiServers(LocalCluster cluster) throws IOException {
        // The first one has been asked for the health of the cluster already.
        List<ProcessReport> servers = new ArrayList<>(List.of(process(cluster, cluster.apiServer(), null)));
        int count = !cluster.isOneProcess() && cluster.supervisor().isRunning()
                ? new LocalClusterClient(cluster).apiServers()
                : 1;
        for (int ordinal = 1; ordinal < count; ordinal++) {
            ManagedProcess server = cluster.apiServer(ordinal);
            String state = server.isRunning() && isReady(cluster.api(server)) ? "running" : "starting";
            servers.add(process(cluster, server, state, null));
        }
        return servers;
    }

    private static boolean isReady(Endpoint server) {
        try {
            Clients.of(server, Duration.ZERO, "")
                    .cluster()
                    .probing(NODE_TIMEOUT)
                    .awaitReady();
            return true;
        } catch (Failure | ApiException e) {
            return false;
        }
    }

    /** Asks with the certificate of the API server, which the owner of the cluster can read. */
    private static Map<String, NodeStatus> askNodes(LocalCluster cluster) throws IOException {
        Map<String, NodeStatus> byName = new LinkedHashMap<>();
        List<String> addresses = cluster.nodeAddresses();
        Path config = cluster.configFile(cluster.apiServer());
        if (addresses.isEmpty() || !Files.exists(config)) {
            return byName;
        }
        try (TlsIdentity identity = identity(ApiConfig.loadOfOtherProcess(config));
                MoorageClient client = new MoorageClient(addresses, 1, identity)) {
            List<ManagedNode> nodes = new ArrayList<>();
            ClusterSnapshot snapshot = new ClusterSnapshot(client.admin().describe(NODE_TIMEOUT));
            for (NodeReport view : snapshot.nodes()) {
                view.info()
                        .ifPresent(info -> nodes.add(new ManagedNode(info.getName(), false, "none", view, snapshot)));
            }
            NodesApi.json(nodes).forEach(node -> byName.put(node.name(), node));
        } catch (ConfigException e) {
            throw new IOException("the storage nodes cannot be asked: " + e.getMessage(), e);
        }
        return byName;
    }

    /** Returns null for a cluster of an older version, whose nodes have no certificates. */
    private static TlsIdentity identity(ApiConfig config) throws ConfigException {
        String directory = config.tls().directory();
        return directory == null ? null : TlsIdentity.open(Path.of(directory));
    }

    private static ProcessReport process(LocalCluster cluster, ManagedProcess process, NodeStatus node)
            throws IOException {
        return process(cluster, process, node == null ? "running" : node.state(), node);
    }

    private static ProcessReport process(LocalCluster cluster, ManagedProcess process, String state, NodeStatus node)
            throws IOException {
        var pid = process.pid();
        return new ProcessReport(
                process.name(),
                pid.isPresent() ? Long.valueOf(pid.getAsLong()) : null,
                pid.isPresent() ? state : "stopped",
                cluster.address(process),
                pid.isPresent() ? node : null);
    }

    boolean isAvailable() {
        return status.equals("Ready") || status.equals("Degraded");
    }

    /** Whether every process runs, and every replica of every volume is present and up to date. */
    boolean isComplete() {
        return status.equals("Ready")
                && otherProcesses().stream().allMatch(process -> process.state().equals("running"))
                && nodes.stream()
                        .allMatch(node -> node.state().equals("Ready")
                                && node.missingExtents() == 0
                                && node.lag() <= ReplicaHealth.UP_TO_DATE.maxLag())
                && volumes.stream().allMatch(volume -> volume.status().phase().equals("Ready"));
    }

    /** The local processes other than storage nodes. */
    List<ProcessReport> otherProcesses() {
        return Stream.concat(apiServers.stream(), Stream.ofNullable(supervisor)).toList();
    }

    Map<String, Object> json() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("data", directory);
        json.put("api", api);
        json.put("status", status);
        json.put("reason", reason);
        json.put("findings", findings);
        json.put("rebalancing", rebalancing);
        json.put("healing", healing);
        json.put("spaceWarning", spaceWarning);
        json.put("freeing", freeing);
        json.put("checks", checks);
        json.put("publicVolumes", publicVolumes);
        json.put("ruleWarnings", ruleWarnings);
        json.put("nodes", nodes.stream().map(ProcessReport::json).toList());
        json.put("apiServer", apiServers.isEmpty() ? null : apiServers.get(0).json());
        json.put("apiServers", apiServers.stream().map(ProcessReport::json).toList());
        json.put("supervisor", supervisor == null ? null : supervisor.json());
        json.put("volumes", volumes);
        return json;
    }
}
