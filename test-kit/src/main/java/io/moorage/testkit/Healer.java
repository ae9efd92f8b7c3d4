package io.moorage.testkit;

import io.moorage.admin.audit.DoubtfulExtents;
import io.moorage.admin.membership.MembershipPlanner;
import io.moorage.admin.membership.MembershipPolicy;
import io.moorage.admin.membership.MembershipStep;
import io.moorage.admin.membership.RebalancePlanner;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ReplicaInfo;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Plans and executes membership changes once a second, as the operator does, until it is closed. Thread-safe. */
public final class Healer implements AutoCloseable {
    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(4);
    private static final Duration UNREACHABLE_LIMIT = Duration.ofMinutes(10);

    private final MoorageClient client;
    private final boolean rebalances;
    private final Consumer<String> log;
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    private volatile Set<String> draining = Set.of();
    private volatile Set<String> givenUp = Set.of();
    private String lastLogged = "";

    /** Starts healing, without rebalancing. */
    public Healer(MoorageClient client) {
        this(client, false, text -> {});
    }

    /** @param rebalances whether a healthy cluster is rebalanced, which also ends abandoned moves */
    public Healer(MoorageClient client, boolean rebalances, Consumer<String> log) {
        this.client = client;
        this.rebalances = rebalances;
        this.log = log;
        executor.scheduleWithFixedDelay(this::round, 1, 1, TimeUnit.SECONDS);
    }

    /** Moves all replicas off these nodes; an empty set ends the drain. */
    public void drain(Set<String> nodeNames) {
        draining = nodeNames;
    }

    /** Replaces the replicas of these nodes while they do not answer, without the usual wait. */
    public void giveUp(Set<String> nodeNames) {
        givenUp = nodeNames;
    }

    private ClusterSnapshot observe() {
        ClusterSnapshot cluster = new ClusterSnapshot(client.admin().describe(NODE_TIMEOUT));
        return new ClusterSnapshot(
                cluster.nodes(),
                cluster.memberIds().stream()
                        .filter(id -> cluster.node(id).isEmpty() && givenUp.contains(Members.nameOf(id)))
                        .collect(Collectors.toMap(id -> id, id -> UNREACHABLE_LIMIT.plusSeconds(1))));
    }

    private void round() {
        try {
            ClusterSnapshot cluster = observe();
            resolveDoubts(cluster);
            int replicas = TestControlPlane.replicas(cluster.nodes());
            MembershipPolicy policy = new MembershipPolicy(
                    group -> ErasureCode.of(group)
                            .map(ErasureCode::width)
                            .orElseGet(() -> Math.max(replicas, wantedReplicas(cluster, group))),
                    UNREACHABLE_LIMIT,
                    Set.of(),
                    draining);
            List<MembershipStep> plan = new MembershipPlanner(policy, cluster).plan();
            if (rebalances && plan.isEmpty() && cluster.isComplete()) {
                plan = new RebalancePlanner(policy, cluster).moveReplicas(1);
            }
            if (plan.isEmpty()) {
                plan = new MembershipPlanner(policy, cluster).storeCopies();
            }
            for (MembershipStep step : plan) {
                log(step.getClass().getSimpleName() + ", because " + step.reason());
                try {
                    step.execute(client.admin());
                } catch (MoorageException e) {
                    // As in the operator, one group holds up no other.
                    log("no change, because " + e.getMessage());
                }
            }
        } catch (MoorageException e) {
            // Tests take nodes down on purpose: the next round tries again.
            log("no change, because " + e.getMessage());
        } catch (RuntimeException e) {
            log("failed: " + e);
        }
    }

    private void resolveDoubts(ClusterSnapshot cluster) {
        DoubtfulExtents doubts = new DoubtfulExtents(client, cluster, home -> true);
        for (GroupSnapshot group : doubts.groups()) {
            try {
                doubts.resolve(group);
            } catch (MoorageException e) {
                log("extents stay doubtful, because " + e.getMessage());
            }
        }
    }

    private static int wantedReplicas(ClusterSnapshot cluster, GroupId group) {
        return cluster.group(group)
                .flatMap(GroupSnapshot::leader)
                .map(ReplicaInfo::getWantedReplicas)
                .orElse(0);
    }

    private void log(String text) {
        if (!text.equals(lastLogged)) {
            lastLogged = text;
            log.accept(text);
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
