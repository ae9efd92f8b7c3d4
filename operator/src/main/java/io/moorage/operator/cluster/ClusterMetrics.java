package io.moorage.operator.cluster;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.GroupMember;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.ClusterMemories.Part;
import io.moorage.operator.common.GroupMembers;
import io.moorage.operator.common.Names;
import java.time.Instant;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The statuses of all StorageClusters as metrics, for the alerts and the dashboard. The
 * labels {@code namespace}, {@code moorage_io_cluster} and {@code pod} have the same values as those of the storage nodes'
 * own metrics. Thread-safe.
 */
final class ClusterMetrics {
    /** What the last round has found. Guarded by the lock of the enclosing object. */
    private static final class Shown {
        private final Tags tags;
        private StorageClusterStatus status;
        private long promisedBytes;
        private volatile long roundSeconds;

        Shown(StorageCluster cluster) {
            tags = Names.metricTags(cluster);
        }
    }

    private final Part<Shown> clusters;
    private final MultiGauge lastRound;
    private final MultiGauge condition;
    private final MultiGauge promised;
    private final MultiGauge leader;
    private final MultiGauge replica;
    private final MultiGauge lag;

    ClusterMetrics(ClusterMemories memories, MeterRegistry registry) {
        clusters = memories.newPart(dropped -> register());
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
        Shown shown = clusters.get(cluster, () -> new Shown(cluster));
        shown.roundSeconds = now.getEpochSecond();
        if (!status.equals(shown.status) || promisedBytes != shown.promisedBytes) {
            shown.status = status;
            shown.promisedBytes = promisedBytes;
            register();
        }
    }

    private synchronized void register() {
        lastRound.register(rows(shown -> Stream.of(Row.of(shown.tags, shown, last -> last.roundSeconds))), true);
        condition.register(
                rows(shown -> shown.status.conditions().stream()
                        .map(each -> Row.of(
                                shown.tags.and("condition", each.getType(), "reason", each.getReason()),
                                each.getStatus().equals("True") ? 1 : 0))),
                true);
        promised.register(rows(shown -> Stream.of(Row.of(shown.tags, shown.promisedBytes))), true);
        leader.register(
                rows(shown -> shown.status.groups().stream()
                        .filter(group -> group.members().stream()
                                .noneMatch(member -> member.state().equals("Locked")))
                        .map(group -> Row.of(shown.tags.and("group", group.id()), group.leader() == null ? 0 : 1))),
                true);
        replica.register(
                members((tags, member) -> Stream.of(Row.of(tags.and("state", GroupMembers.stateLabel(member)), 1))),
                true);
        lag.register(
                members((tags, member) -> Stream.ofNullable(member.lag()).map(entries -> Row.of(tags, entries))), true);
    }

    private List<Row<?>> rows(Function<Shown, Stream<Row<?>>> ofCluster) {
        return clusters.all().stream().flatMap(ofCluster).toList();
    }

    private List<Row<?>> members(BiFunction<Tags, GroupMember, Stream<Row<?>>> ofMember) {
        return rows(shown -> shown.status.groups().stream()
                .flatMap(group -> group.members().stream()
                        .flatMap(member ->
                                ofMember.apply(shown.tags.and("group", group.id(), "pod", member.node()), member))));
    }
}
