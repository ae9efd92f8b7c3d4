package io.moorage.api.cluster;

import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ControlPlane.Maintenance;
import io.moorage.admin.control.ControlPlane.ManagedNode;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.NodeState;
import io.moorage.protocol.v1.ReplicaInfo;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;

/** Storage nodes, at /storage/nodes. */
public final class NodesApi {
    private final ControlPlane plane;

    public NodesApi(ControlPlane plane) {
        this.plane = plane;
    }

    /** @param count number of nodes that the cluster should have; null: one more than now */
    record NewNodes(Integer count) {}

    /** @param maintenance none, cordoned or drained, as {@link #json} shows it */
    record Changes(String maintenance) {}

    public void list(HttpExchange exchange) throws IOException {
        exchange.json(
                200, Map.of("items", plane.nodes().stream().map(NodesApi::json).toList()));
    }

    public void show(HttpExchange exchange) throws IOException {
        String name = name(exchange);
        exchange.json(
                200,
                json(plane.node(name).orElseThrow(() -> Problem.notFound("there is no storage node '" + name + "'"))));
    }

    /** Changes the number of nodes. */
    public void scale(HttpExchange exchange) throws IOException {
        OptionalInt count = exchange.optionalBody(NewNodes.class)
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
        String maintenance = exchange.body(Changes.class).maintenance();
        if (maintenance == null) {
            show(exchange);
        } else {
            maintain(exchange, maintenance);
        }
    }

    /** Sets all fields. */
    public void replace(HttpExchange exchange) throws IOException {
        String maintenance = exchange.body(Changes.class).maintenance();
        maintain(exchange, maintenance == null ? "none" : maintenance);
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

    private static String name(HttpExchange exchange) {
        return exchange.pathParam("node");
    }

    public static Map<String, Object> json(ManagedNode status) {
        Map<String, Object> json = new LinkedHashMap<>();
        NodeInfo info = status.view().info().orElse(NodeInfo.getDefaultInstance());
        json.put("name", status.name());
        json.put("id", info.getId());
        json.put("incarnation", info.getIncarnation());
        json.put("address", status.view().address());
        json.put("raftAddress", info.getRaftAddress());
        json.put("version", info.getVersion());
        json.put("state", status.view().reachable() ? state(info.getState()) : "Unreachable");
        json.put("cordoned", status.cordoned());
        json.put("maintenance", status.maintenance());
        json.put("zone", info.getZone());
        json.put("capacityBytes", info.getCapacityBytes());
        json.put("freeBytes", info.getFreeBytes());
        json.put("diskId", info.getDiskId());
        json.put(
                "startedAt",
                status.view().reachable()
                        ? Instant.ofEpochMilli(info.getStartedAtMs()).toString()
                        : null);
        json.put("error", status.view().error());
        json.put(
                "replicas",
                status.view().replicas().stream().map(NodesApi::replica).toList());
        return json;
    }

    private static Map<String, Object> replica(ReplicaInfo replica) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("group", GroupId.of(replica.getGroupId()).toString());
        json.put("role", lower(replica.getRole().name(), "ROLE_"));
        json.put("term", replica.getTerm());
        json.put("leader", replica.getLeaderNodeId());
        json.put("state", lower(replica.getState().name(), "REPLICA_STATE_"));
        json.put("reason", replica.getReason());
        json.put(
                "members",
                replica.getMembersList().stream().map(m -> m.getNodeId()).toList());
        json.put("commitIndex", replica.getCommitIndex());
        json.put("appliedIndex", replica.getAppliedIndex());
        json.put("snapshotIndex", replica.getSnapshotIndex());
        json.put("lastLogIndex", replica.getLastLogIndex());
        json.put("lag", Math.max(0, replica.getCommitIndex() - replica.getAppliedIndex()));
        json.put("missingExtents", replica.getMissingExtents());
        json.put("volumes", replica.getVolumes());
        json.put("entries", replica.getEntries());
        json.put("storedBytes", replica.getStoredBytes());
        json.put("system", replica.getSystem());
        return json;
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
