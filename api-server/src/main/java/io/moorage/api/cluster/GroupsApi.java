package io.moorage.api.cluster;

import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.GroupControl;
import io.moorage.admin.membership.GroupRecovery;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.sdk.model.GroupInfo;
import io.moorage.sdk.model.Items;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/** Raft groups and manual changes of their members, at /storage/groups. */
public final class GroupsApi {
    private final ControlPlane plane;

    public GroupsApi(ControlPlane plane) {
        this.plane = plane;
    }

    public void list(HttpExchange exchange) throws IOException {
        exchange.json(
                200,
                new Items<>(plane.groups().snapshot().groups().stream()
                        .map(GroupsApi::json)
                        .toList()));
    }

    public void show(HttpExchange exchange) throws IOException {
        exchange.json(200, json(group(exchange), plane.groups().snapshot()));
    }

    private static GroupInfo json(GroupId group, ClusterSnapshot cluster) {
        return cluster.group(group)
                .map(GroupsApi::json)
                .orElseThrow(() -> Problem.notFound("no storage node that answers has a replica of group " + group));
    }

    public void add(HttpExchange exchange) throws IOException {
        String node = node(exchange);
        boolean force = exchange.flag("force");
        apply(exchange, control -> control.add(group(exchange), node, force, wait(exchange)));
    }

    public void remove(HttpExchange exchange) throws IOException {
        String node = exchange.pathParam("node");
        boolean force = exchange.flag("force");
        apply(exchange, control -> control.remove(group(exchange), node, force, wait(exchange)));
    }

    public void transfer(HttpExchange exchange) throws IOException {
        String node = node(exchange);
        apply(exchange, control -> control.transfer(group(exchange), node, wait(exchange)));
    }

    /** Returns whether the change was complete within the wait. */
    private interface Change {
        boolean apply(GroupControl control);
    }

    private void apply(HttpExchange exchange, Change change) throws IOException {
        boolean done = change.apply(plane.groups());
        if (!done) {
            exchange.context().header("Link", "</storage/groups/" + group(exchange) + ">; rel=\"monitor\"");
        }
        exchange.json(done ? 200 : 202, json(group(exchange), plane.groups().snapshot()));
    }

    public void recover(HttpExchange exchange) throws IOException {
        GroupInfo.Recovery body = exchange.body(GroupInfo.Recovery.class);
        Set<String> lost = body.lost() == null ? Set.of() : new TreeSet<>(body.lost());
        GroupRecovery plan = plane.groups().recovery(group(exchange), lost);
        exchange.json(
                200,
                new GroupInfo.RecoveryPlan(
                        plan.group().toString(),
                        plan.survivor(),
                        List.copyOf(plan.lost()),
                        List.copyOf(plan.behind()),
                        plan.lastLogTerm(),
                        plan.lastLogIndex(),
                        plan.commitIndex(),
                        plan.missingExtents(),
                        plan.volumes(),
                        plan.losses(),
                        body.acceptDataLoss() ? plane.groups().recover(plan).toString() : null));
    }

    private static GroupId group(HttpExchange exchange) {
        String text = exchange.pathParam("group");
        try {
            return GroupId.parse(text);
        } catch (IllegalArgumentException e) {
            throw Problem.invalid("group '" + text + "' is not the id of a group; /storage/groups lists them");
        }
    }

    private static String node(HttpExchange exchange) throws IOException {
        GroupInfo.NodeChoice body = exchange.body(GroupInfo.NodeChoice.class);
        if (body.node() == null || body.node().isBlank()) {
            throw Problem.invalid("'node' is missing: the name of a storage node, or its id (name.incarnation)");
        }
        return body.node();
    }

    private static Duration wait(HttpExchange exchange) {
        return exchange.waitTime().orElse(ControlPlane.DEFAULT_WAIT);
    }

    private static GroupInfo json(GroupSnapshot group) {
        ReplicaInfo description = group.description();
        Set<String> ids = new TreeSet<>(group.replicas().keySet());
        ids.addAll(group.memberIds());
        return new GroupInfo(
                group.id().toString(),
                group.leaderId().orElse(null),
                description.getTerm(),
                !group.hasLostMajority(),
                description.getVolumes(),
                description.getEntries(),
                description.getStoredBytes(),
                description.getSystem(),
                group.predecessors().stream().map(GroupId::toString).sorted().toList(),
                ids.stream().map(id -> member(id, group)).toList());
    }

    private static GroupInfo.Member member(String id, GroupSnapshot group) {
        ReplicaInfo replica = group.replica(id).orElse(null);
        boolean isMember = group.memberIds().contains(id);
        if (replica == null) {
            String reason = group.hasLostDisk(id) ? "its node runs with a new, empty disk" : "";
            return new GroupInfo.Member(
                    id, Members.nameOf(id), isMember, "unreachable", "unknown", null, null, null, reason);
        }
        return new GroupInfo.Member(
                id,
                Members.nameOf(id),
                isMember,
                lower(replica.getState().name(), "REPLICA_STATE_"),
                lower(replica.getRole().name(), "ROLE_"),
                replica.getLastLogIndex(),
                replica.getAppliedIndex(),
                (long) replica.getMissingExtents(),
                replica.getReason());
    }

    private static String lower(String name, String prefix) {
        return name.substring(prefix.length()).toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
