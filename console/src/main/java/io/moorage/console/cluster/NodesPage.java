package io.moorage.console.cluster;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.console.web.Outcome;
import io.moorage.console.web.ShellLine;
import io.moorage.console.web.Visit;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The storage nodes, and the replicas of each group on them. */
@NullMarked
public record NodesPage(List<ListedNode> nodes, List<GroupColumn> groups) {
    /** A group as the REST API shows it. The leader is a node id. */
    public record GroupColumn(
            String id, @Nullable String leader, long volumes, long storedBytes, List<ReplicaCell> members) {
        /** Returns the replicas on a node. After the loss of its disk it has two: the former and the new one. */
        public List<ReplicaCell> on(ListedNode node) {
            return members.stream()
                    .filter(member -> member.node().equals(node.name()))
                    .toList();
        }

        /** Returns how many log entries a replica is behind the foremost one. */
        public long lag(ReplicaCell replica) {
            long foremost =
                    members.stream().mapToLong(ReplicaCell::appliedIndex).max().orElse(0);
            return foremost - replica.appliedIndex();
        }
    }

    /** A member of a group. The numbers are 0 if it does not answer. */
    public record ReplicaCell(
            String id, String node, String state, String role, long appliedIndex, long missingExtents, String reason) {}

    public static void show(Visit visit) throws IOException {
        List<GroupColumn> groups = visit.api().items("/storage/groups", GroupColumn.class).stream()
                .sorted(Comparator.comparing(GroupColumn::id))
                .toList();
        visit.render("nodes", new NodesPage(visit.api().items("/storage/nodes", ListedNode.class), groups));
    }

    public static Outcome add(Visit visit) throws IOException {
        // With a count, a repeated request adds no second node. It must not become one that removes nodes.
        long count = HttpExchange.number("count", visit.required("count"), 1, Integer.MAX_VALUE);
        if (count < visit.api().items("/storage/nodes", ListedNode.class).size()) {
            throw new Problem(409, "conflict", "the cluster has more than " + count + " nodes by now; reload the page");
        }
        String name = visit.api()
                .send("POST", "/storage/nodes", Map.of("count", count))
                .path("name")
                .asText();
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
