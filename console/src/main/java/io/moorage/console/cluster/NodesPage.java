package io.moorage.console.cluster;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.console.web.Outcome;
import io.moorage.console.web.ShellLine;
import io.moorage.console.web.Visit;
import io.moorage.protocol.PercentCoding;
import io.moorage.sdk.model.ClusterState;
import io.moorage.sdk.model.Finding;
import io.moorage.sdk.model.GroupInfo;
import io.moorage.sdk.model.NodeStatus;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The storage nodes, and the replicas of each group on them. Troubles of several nodes are findings of the StorageCluster. */
@NullMarked
public record NodesPage(List<NodeStatus> nodes, List<GroupInfo> groups, boolean isOneProcess, List<Finding> findings) {
    /** Returns the replicas of a group that are on a node. There are two while one replaces the other. */
    public static List<GroupInfo.Member> on(GroupInfo group, NodeStatus node) {
        return group.members().stream()
                .filter(member -> member.node().equals(node.name()))
                .toList();
    }

    /** Returns by how many log entries a replica is behind the foremost one. */
    public static long lag(GroupInfo group, GroupInfo.Member replica) {
        return group.members().stream().mapToLong(NodesPage::applied).max().orElse(0) - applied(replica);
    }

    private static long applied(GroupInfo.Member replica) {
        return Objects.requireNonNullElse(replica.appliedIndex(), 0L);
    }

    public static void show(Visit visit) throws IOException {
        List<GroupInfo> groups = visit.api().items("/storage/groups", GroupInfo.class).stream()
                .sorted(Comparator.comparing(GroupInfo::id))
                .toList();
        boolean isOneProcess =
                visit.api().get("/storage/cluster", ClusterState.class).oneProcess();
        List<Finding> findings = OverviewPage.findingsOf(visit, "").stream()
                .filter(each -> each.resource().matches("Storage(Node|Cluster)/.*"))
                .toList();
        visit.render(
                "nodes",
                new NodesPage(visit.api().items("/storage/nodes", NodeStatus.class), groups, isOneProcess, findings));
    }

    public static Outcome add(Visit visit) throws IOException {
        // With a count, a repeated request adds no second node. It must not become one that removes nodes.
        long count = HttpExchange.number("count", visit.required("count"), 1, Integer.MAX_VALUE);
        if (count < visit.api().items("/storage/nodes", NodeStatus.class).size()) {
            throw new Problem(409, "conflict", "the cluster has more than " + count + " nodes by now; reload the page");
        }
        String name = visit.api()
                .send("POST", "/storage/nodes", new NodeStatus.Scaling((int) count), NodeStatus.class)
                .name();
        return Outcome.done(
                "nodes",
                "Storage node " + name + " is starting. Replicas move to it when it is ready.",
                "moorage node add --count " + count);
    }

    public static Outcome maintain(Visit visit) throws IOException {
        String node = visit.required("node");
        String verb = visit.required("do");
        String result = switch (verb) {
            case "cordon" -> "gets no new replicas";
            case "drain" -> "is being drained: its replicas move to other nodes";
            case "uncordon" -> "takes replicas again";
            default -> throw Problem.invalid("do '" + verb + "' must be cordon, drain or uncordon");
        };
        visit.api().send("POST", "/storage/nodes/" + PercentCoding.encode(node) + "/" + verb);
        return Outcome.done(
                "nodes", "Storage node " + node + " " + result + ".", ShellLine.of("moorage node", verb, node));
    }
}
