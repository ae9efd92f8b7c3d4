package io.moorage.api.cluster;

import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ControlPlane.ManagedNode;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.users.Users;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.DamagedReplicas;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.sdk.model.HealthReport;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Liveness and readiness of this server, and the health of the whole cluster, at /storage/health. */
public final class HealthApi {
    private static final int MAX_NAMED_VOLUMES = 10;
    private static final long MIN_SHOWN_BYTES = 1 << 20;
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    /** Readiness needs no credentials, so the cluster's answer is cached for this time. */
    private static final long PROBE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Duration ELECTION_PATIENCE = Duration.ofSeconds(3);
    private static final Duration ELECTION_POLL = Duration.ofMillis(250);

    private final ControlPlane plane;
    private final Policies policies;
    private final RuleWarnings rules;
    private final Supplier<List<String>> runningChecks;
    private final ReentrantLock probing = new ReentrantLock();
    private volatile Probe last;

    /** @param failure null if the cluster has answered */
    private record Probe(long nanos, String failure) {}

    public HealthApi(
            ControlPlane plane,
            Policies policies,
            Users users,
            Supplier<List<String>> pausedWebhooks,
            Supplier<List<String>> runningChecks) {
        this.runningChecks = runningChecks;
        this.rules = new RuleWarnings(users, policies, pausedWebhooks);
        this.policies = policies;
        this.plane = plane;
    }

    public void live(HttpExchange exchange) throws IOException {
        exchange.json(200, new HealthReport.Probe("live", null));
    }

    /** Ready means that a leader of the cluster answers this server. The Kubernetes API is not needed. */
    public void ready(HttpExchange exchange) throws IOException {
        String failure = probe().failure();
        if (failure == null) {
            exchange.json(200, new HealthReport.Probe("ready", null));
        } else {
            exchange.context().header("Retry-After", "2");
            exchange.json(503, new HealthReport.Probe("not ready", failure));
        }
    }

    private Probe probe() {
        Probe known = last;
        if (known != null && (System.nanoTime() - known.nanos() < PROBE_INTERVAL_NANOS || probing.isLocked())) {
            return known;
        }
        probing.lock();
        try {
            if (last == known) {
                last = new Probe(System.nanoTime(), ask());
            }
            return last;
        } finally {
            probing.unlock();
        }
    }

    private String ask() {
        try {
            plane.probe(PROBE_TIMEOUT);
            return null;
        } catch (MoorageException e) {
            return e.getMessage();
        }
    }

    /** Names the volumes that may have lost files; "" if there are none. */
    private static String possibleLoss(ClusterSnapshot cluster, List<ManagedVolume> volumes) {
        List<String> names = volumes.stream()
                .filter(volume -> volume.phase() == ManagedVolume.Phase.DEGRADED && volume.group() != null)
                .filter(volume ->
                        cluster.possibleLoss(volume.group(), volume.volume()).isPresent())
                .map(volume -> volume.volume().getSpec().getName())
                .toList();
        return names.isEmpty()
                ? ""
                : "files may be unreadable; run `moorage fsck` for "
                        + names.stream().limit(MAX_NAMED_VOLUMES).collect(Collectors.joining(", "))
                        + (names.size() > MAX_NAMED_VOLUMES
                                ? " and " + (names.size() - MAX_NAMED_VOLUMES) + " more volumes"
                                : "");
    }

    /**
     * Reports Unavailable if a volume is, or if the volumes are not known; Degraded if a volume is, a node does not answer, a group
     * lacks a member, or the control plane has trouble; else Ready.
     */
    public void report(HttpExchange exchange) throws IOException {
        boolean unavailable = false;
        boolean degraded = false;
        String reason = "";
        List<ManagedVolume> volumes = List.of();
        try {
            volumes = volumesAfterElections();
            unavailable = volumes.stream().anyMatch(volume -> volume.phase() == ManagedVolume.Phase.UNAVAILABLE);
            degraded = volumes.stream().anyMatch(volume -> volume.phase() == ManagedVolume.Phase.DEGRADED);
        } catch (MoorageException e) {
            unavailable = true;
            reason = e.getMessage();
        }
        List<ManagedNode> nodes = plane.nodes();
        degraded |= nodes.stream().anyMatch(node -> !node.view().reachable());
        ClusterSnapshot cluster =
                new ClusterSnapshot(nodes.stream().map(ManagedNode::view).toList());
        String stopped = cluster.groups().stream()
                .flatMap(group -> new DamagedReplicas(group).advice().stream())
                .findFirst()
                .orElse(unavailable ? stoppedReplica(cluster) : "");
        for (String trouble :
                List.of(stopped, possibleLoss(cluster, volumes), plane.trouble(), plane.missingReplicas())) {
            if (!trouble.isEmpty()) {
                degraded = true;
                reason = reason.isEmpty() ? trouble : reason + "; " + trouble;
            }
        }

        // They quote grants and policies, which only administrators may read.
        boolean showsRules = !unavailable && exchange.authorizer().principal().clusterRole() == Users.ClusterRole.ADMIN;
        List<String> names = volumes.stream()
                .map(volume -> volume.volume().getSpec().getName())
                .toList();
        exchange.json(
                200,
                new HealthReport(
                        unavailable ? "Unavailable" : degraded ? "Degraded" : "Ready",
                        reason,
                        plane.rebalancing(),
                        plane.healing(),
                        spaceWarning(cluster),
                        publicVolumes(volumes),
                        showsRules ? rules.list(names) : List.of(),
                        volumes.stream().map(VolumeJson::of).toList(),
                        NodesApi.json(nodes),
                        freeing(cluster),
                        unavailable ? List.of() : runningChecks.get(),
                        plane.isUnreachable()));
    }

    /**
     * Says how much deleted data is still on the disks, from the nodes' counters; "" if there is next to none. The outboxes of home groups
     * do not know the sizes of the extents that they release.
     */
    static String freeing(ClusterSnapshot cluster) {
        long bytes =
                cluster.nodes().stream().mapToLong(NodeReport::reclaimableBytes).sum();
        boolean hasMore = cluster.nodes().stream()
                .flatMap(node -> node.replicas().stream())
                .anyMatch(ReplicaInfo::getHasReleases);
        if (bytes < MIN_SHOWN_BYTES) {
            return hasMore ? "deleted data waits to be freed; its size is not known yet" : "";
        }
        return (hasMore || !cluster.isComplete() ? "at least " : "") + ByteSize.format(bytes)
                + " of deleted data waits to be freed" + (cluster.nodes().size() > 1 ? ", counting all copies" : "");
    }

    /** The operator cannot record its warning if the resources are on the full disk too, as in a local cluster. */
    private String spaceWarning(ClusterSnapshot cluster) {
        String recorded = plane.spaceWarning();
        return !recorded.isEmpty() || cluster.fullNodes().isEmpty()
                ? recorded
                : "the disk of " + String.join(", ", cluster.fullNodes())
                        + " is full, and takes no new data; delete data or other files from it, or enlarge it";
    }

    /** Says why a replica has stopped, which explains an outage better than the missing leader does; "" if none has. */
    private static String stoppedReplica(ClusterSnapshot cluster) {
        for (GroupSnapshot group : cluster.groups()) {
            Optional<String> why = group.fullDisk()
                    .or(() -> group.replicas().values().stream()
                            .filter(replica -> replica.getState() == ReplicaState.REPLICA_STATE_FAILED)
                            .findFirst()
                            .map(replica -> "group " + group.id() + ": " + replica.getReason()));
            if (group.leader().isEmpty() && why.isPresent()) {
                return why.get();
            }
        }
        return "";
    }

    /** A group has no leader while it elects one, as after each transfer of leadership. That is no outage, so this waits for it. */
    private List<ManagedVolume> volumesAfterElections() {
        long deadline = System.nanoTime() + ELECTION_PATIENCE.toNanos();
        List<ManagedVolume> volumes = plane.volumes();
        while (volumes.stream().anyMatch(HealthApi::isElecting) && System.nanoTime() - deadline < 0) {
            Uninterruptibles.sleepUninterruptibly(ELECTION_POLL);
            volumes = plane.volumes();
        }
        return volumes;
    }

    static boolean isElecting(ManagedVolume volume) {
        long voters = volume.members().stream()
                .filter(member ->
                        member.state().equals("ready") || member.state().equals("catching-up"))
                .count();
        return volume.phase() == ManagedVolume.Phase.UNAVAILABLE
                && 2 * voters > volume.members().size();
    }

    private Map<String, String> publicVolumes(List<ManagedVolume> volumes) {
        Map<String, String> byName = new LinkedHashMap<>();
        for (ManagedVolume volume : volumes) {
            String why = VolumesApi.publicAccess(policies, volume);
            if (!why.isEmpty()) {
                byName.put(volume.volume().getSpec().getName(), why);
            }
        }
        return byName;
    }
}
