package io.moorage.api.cluster;

import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ControlPlane.Maintenance;
import io.moorage.admin.control.ControlPlane.ManagedNode;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.NodeState;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.sdk.model.Items;
import io.moorage.sdk.model.NodeStatus;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;

/** Storage nodes, at /storage/nodes. */
public final class NodesApi {
    private final ControlPlane plane;

    public NodesApi(ControlPlane plane) {
        this.plane = plane;
    }

    public void list(HttpExchange exchange) throws IOException {
        exchange.json(200, new Items<>(json(plane.nodes())));
    }

    public void show(HttpExchange exchange) throws IOException {
        String name = name(exchange);
        ManagedNode node =
                plane.node(name).orElseThrow(() -> Problem.notFound("there is no storage node '" + name + "'"));
        exchange.json(200, json(node));
    }

    /** Changes the number of nodes. */
    public void scale(HttpExchange exchange) throws IOException {
        OptionalInt count = exchange.optionalBody(NodeStatus.Scaling.class)
                .filter(body -> body.count() != null)
                .map(body -> OptionalInt.of(body.count()))
                .orElse(OptionalInt.empty());
        accepted(exchange, plane.scale(count));
    }

    public void remove(HttpExchange exchange) throws IOException {
        accepted(exchange, plane.remove(name(exchange)));
    }

    /** The operator carries the change out. GET of the node shows the progress, and answers 404 once it is removed. */
    private static void accepted(HttpExchange exchange, ManagedNode node) throws IOException {
        exchange.context().header("Location", "/storage/nodes/" + node.name());
        exchange.json(202, json(node));
    }

    /** Changes the fields that the body has. */
    public void update(HttpExchange exchange) throws IOException {
        String maintenance = exchange.body(NodeStatus.Changes.class).maintenance();
        if (maintenance == null) {
            show(exchange);
        } else {
            maintain(exchange, maintenance);
        }
    }

    /** Sets all fields. */
    public void replace(HttpExchange exchange) throws IOException {
        String maintenance = exchange.body(NodeStatus.Changes.class).maintenance();
        String wanted = maintenance == null ? "none" : maintenance;
        exchange.audit().setRequested(new NodeStatus.Changes(wanted));
        maintain(exchange, wanted);
    }

    private void maintain(HttpExchange exchange, String maintenance) throws IOException {
        Maintenance wanted = switch (maintenance) {
            case "none" -> Maintenance.NONE;
            case "cordoned" -> Maintenance.CORDON;
            case "draining", "drained" -> Maintenance.DRAIN;
            default -> throw Problem.invalid("maintenance '" + maintenance + "' must be none, cordoned or drained");
        };
        maintain(exchange, wanted);
    }

    private void maintain(HttpExchange exchange, Maintenance maintenance) throws IOException {
        exchange.json(maintenance == Maintenance.DRAIN ? 202 : 200, json(plane.maintain(name(exchange), maintenance)));
    }

    public void cordon(HttpExchange exchange) throws IOException {
        exchange.json(200, json(plane.cordon(name(exchange))));
    }

    public void uncordon(HttpExchange exchange) throws IOException {
        maintain(exchange, Maintenance.NONE);
    }

    public void drain(HttpExchange exchange) throws IOException {
        maintain(exchange, Maintenance.DRAIN);
    }

    /** Returns the name of the node whose name or id the path has. The id of a node that was replaced finds no node. */
    private String name(HttpExchange exchange) {
        String given = exchange.pathParam("node");
        return plane.nodes().stream()
                .filter(node -> node.view()
                        .info()
                        .filter(info -> info.getId().equals(given))
                        .isPresent())
                .map(ManagedNode::name)
                .findFirst()
                .orElse(given);
    }

    public static List<NodeStatus> json(List<ManagedNode> nodes) {
        return nodes.stream().map(NodesApi::json).toList();
    }

    private static NodeStatus json(ManagedNode status) {
        NodeInfo info = status.view().info().orElse(NodeInfo.getDefaultInstance());
        boolean answers = status.view().reachable();
        return new NodeStatus(
                status.name(),
                info.getId(),
                info.getIncarnation(),
                status.view().address(),
                info.getRaftAddress(),
                info.getVersion(),
                answers ? state(info.getState()) : "Unreachable",
                status.cordoned(),
                status.maintenance(),
                info.getZone(),
                info.getCapacityBytes(),
                info.getFreeBytes(),
                info.getDiskId(),
                answers ? Instant.ofEpochMilli(info.getStartedAtMs()) : null,
                status.view().error(),
                status.view().replicas().stream()
                        .map(replica -> replica(replica, status.cluster()))
                        .toList(),
                info.getVerifiedMs() == 0 ? null : Instant.ofEpochMilli(info.getVerifiedMs()),
                info.getClockAheadMs(),
                status.view().reclaimableBytes());
    }

    private static NodeStatus.Replica replica(ReplicaInfo replica, ClusterSnapshot cluster) {
        // The snapshot omits a group that a recovery has replaced. Its replicas have nothing to catch up with.
        long lag = cluster.group(GroupId.of(replica.getGroupId()))
                .map(group -> group.lag(replica))
                .orElse(0L);
        return new NodeStatus.Replica(
                GroupId.of(replica.getGroupId()).toString(),
                lower(replica.getRole().name(), "ROLE_"),
                replica.getTerm(),
                replica.getLeaderNodeId(),
                lower(replica.getState().name(), "REPLICA_STATE_"),
                replica.getReason(),
                replica.getMembersList().stream().map(m -> m.getNodeId()).toList(),
                replica.getCommitIndex(),
                replica.getAppliedIndex(),
                replica.getSnapshotIndex(),
                replica.getLastLogIndex(),
                lag,
                replica.getMissingExtents(),
                replica.getVolumes(),
                replica.getEntries(),
                replica.getStoredBytes(),
                replica.getSystem());
    }

    private static String state(NodeState state) {
        return switch (state) {
            case NODE_STATE_READY -> "Ready";
            case NODE_STATE_FULL -> "Full";
            case NODE_STATE_STOPPING -> "Stopping";
            default -> "Unknown";
        };
    }

    private static String lower(String name, String prefix) {
        return name.substring(prefix.length()).toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
