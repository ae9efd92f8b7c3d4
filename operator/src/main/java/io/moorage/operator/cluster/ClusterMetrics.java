package io.moorage.operator.cluster;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.GroupMember;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * The statuses of all StorageClusters as metrics, for the alerts and the dashboard. The
 * labels {@code namespace}, {@code moorage_io_cluster} and {@code pod} have the same values as those of the storage nodes'
 * own metrics. Thread-safe.
 */
final class ClusterMetrics {
    private final Map<ResourceID, StorageClusterStatus> statuses = new HashMap<>();
    private final Map<ResourceID, Instant> rounds = new HashMap<>();
    private final Map<ResourceID, Long> promises = new HashMap<>();
    private final MultiGauge lastRound;
    private final MultiGauge condition;
    private final MultiGauge promised;
    private final MultiGauge leader;
    private final MultiGauge replica;
    private final MultiGauge lag;

    ClusterMetrics(MeterRegistry registry) {
        lastRound = gauge(
                registry,
                "moorage.cluster.last.round.seconds",
                "Unix time at which the operator last went through all its tasks for the cluster");
        condition = gauge(
                registry,
                "moorage.cluster.condition",
                "Condition of the StorageCluster: 1 if it is True, 0 if not; with its reason");
        promised = gauge(registry, "moorage.cluster.promised.bytes", "Sum of size times replicas of all Volumes");
        leader = gauge(registry, "moorage.group.has.leader", "1 if the Raft group has a leader, 0 if not");
        replica = gauge(
                registry,
                "moorage.replica.state",
                "1 for the state that the replica is in: Ready, CatchingUp, Joining, Locked, Rewriting,"
                        + " Failed or Unreachable");
        lag = gauge(
                registry,
                "moorage.replica.lag.entries",
                "Committed log entries that the replica has not applied yet; 0 below 1,000");
    }

    private static MultiGauge gauge(MeterRegistry registry, String name, String description) {
        return MultiGauge.builder(name).description(description).register(registry);
    }

    /** To be called at the end of each round. */
    synchronized void update(StorageCluster cluster, StorageClusterStatus status, long promisedBytes, Instant now) {
        ResourceID id = ResourceID.fromResource(cluster);
        rounds.put(id, now);
        boolean hasOtherPromises = !Long.valueOf(promisedBytes).equals(promises.put(id, promisedBytes));
        if (!status.equals(statuses.put(id, status)) || hasOtherPromises) {
            register();
        }
    }

    synchronized void forget(StorageCluster cluster) {
        ResourceID id = ResourceID.fromResource(cluster);
        rounds.remove(id);
        promises.remove(id);
        statuses.remove(id);
        register();
    }

    private void register() {
        lastRound.register(rows((id, status) -> Stream.of(Row.of(tags(id), id, this::lastRoundSeconds))), true);
        condition.register(
                rows((id, status) -> status.conditions().stream()
                        .map(each -> Row.of(
                                tags(id).and("condition", each.getType(), "reason", each.getReason()),
                                each.getStatus().equals("True") ? 1 : 0))),
                true);
        promised.register(rows((id, status) -> Stream.of(Row.of(tags(id), promises.get(id)))), true);
        leader.register(
                rows((id, status) -> status.groups().stream()
                        .filter(group -> group.members().stream()
                                .noneMatch(member -> member.state().equals("Locked")))
                        .map(group -> Row.of(tags(id, group), group.leader() == null ? 0 : 1))),
                true);
        replica.register(members((tags, member) -> Stream.of(Row.of(tags.and("state", member.state()), 1))), true);
        lag.register(
                members((tags, member) -> Stream.ofNullable(member.lag()).map(entries -> Row.of(tags, entries))), true);
    }

    private synchronized double lastRoundSeconds(ResourceID id) {
        Instant last = rounds.get(id);
        return last == null ? Double.NaN : last.getEpochSecond();
    }

    private List<Row<?>> rows(BiFunction<ResourceID, StorageClusterStatus, Stream<Row<?>>> ofCluster) {
        return statuses.entrySet().stream()
                .flatMap(cluster -> ofCluster.apply(cluster.getKey(), cluster.getValue()))
                .toList();
    }

    private List<Row<?>> members(BiFunction<Tags, GroupMember, Stream<Row<?>>> ofMember) {
        return rows((id, status) -> status.groups().stream()
                .flatMap(group -> group.members().stream()
                        .flatMap(member -> ofMember.apply(tags(id, group).and("pod", member.node()), member))));
    }

    private static Tags tags(ResourceID cluster) {
        return Tags.of("namespace", cluster.getNamespace().orElse(""), "moorage_io_cluster", cluster.getName());
    }

    private static Tags tags(ResourceID cluster, GroupStatus group) {
        return tags(cluster).and("group", group.id());
    }
}
