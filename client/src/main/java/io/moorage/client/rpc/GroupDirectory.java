package io.moorage.client.rpc;

import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupKeys;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.Role;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * Caches the members and the leader of each group. It queries all nodes when a group is unknown, and when
 * {@link #refresh} is called because a route was wrong; callers that wait at the same time share one query.
 * Thread-safe.
 */
public final class GroupDirectory {
    private static final Duration DESCRIBE_TIMEOUT = Duration.ofMillis(1500);
    /** For the nodes that have not answered when half of them have. */
    private static final Duration LAST_NODES_TIMEOUT = Duration.ofMillis(200);

    private static final long MIN_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** Age at which {@link #recentSnapshot} lets a new one be taken. */
    private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The members of a group. @param leader node id; empty if unknown */
    public record Route(List<Member> members, Optional<String> leader) {
        public Optional<Member> leaderMember() {
            return leader.flatMap(
                    id -> members.stream().filter(m -> m.getNodeId().equals(id)).findFirst());
        }

        public int majority() {
            return members.size() / 2 + 1;
        }
    }

    private record Candidate(long term, Route route) {}

    private final ClusterAdmin admin;
    private final Redirects redirects = new Redirects(this::current);
    /** Guards all writes; readers use the volatile maps without it. */
    private final Object refreshing = new Object();

    private volatile Map<GroupId, Route> routes = Map.of();
    private volatile ClusterSnapshot snapshot = new ClusterSnapshot(List.of());
    /** Whether a thread takes a snapshot for {@link #recentSnapshot}. */
    private final AtomicBoolean isTakingSnapshot = new AtomicBoolean();

    private volatile long refreshedNanos = System.nanoTime() - TimeUnit.HOURS.toNanos(1);
    /** When the routes were updated, which happens more often than a snapshot is taken. */
    private long routedNanos = refreshedNanos;

    /** Ids of the nodes whose last answer was {@link NodeReport#isBeforeLastRelease}. */
    private final Set<String> outdated = ConcurrentHashMap.newKeySet();

    /** Groups with volumes below the last released format whose leaders may run that release, which would not refuse the calls itself. */
    private volatile Set<GroupId> unraised = Set.of();

    private volatile String unreachable = "";
    private volatile ClusterSnapshot routed = snapshot;

    public GroupDirectory(ClusterAdmin admin) {
        this.admin = admin;
    }

    /** Returns what this client knows of volumes that have migrated. */
    public Redirects redirects() {
        return redirects;
    }

    /** Returns a group's route; empty if no node that answers has a replica. */
    public Optional<Route> route(GroupId group) {
        Route known = routes.get(group);
        if (known == null) {
            refresh();
            known = routes.get(group);
        }
        return Optional.ofNullable(known);
    }

    /** Returns the id under which a group continues, if it was recovered after it had lost its majority; otherwise its own. */
    public GroupId current(GroupId group) {
        if (!routes.containsKey(group)) {
            refresh();
        }
        return snapshot.current(group);
    }

    /** Notes the leader that a node named. */
    public void leaderIs(GroupId group, String nodeId) {
        synchronized (refreshing) {
            Route known = routes.get(group);
            if (known != null && !known.leader().equals(Optional.of(nodeId))) {
                put(group, new Route(known.members(), Optional.of(nodeId)));
            }
        }
    }

    /** Forgets a leader that did not answer or is no longer the leader. */
    public void leaderLost(GroupId group, String nodeId) {
        synchronized (refreshing) {
            Route known = routes.get(group);
            if (known != null && known.leader().equals(Optional.of(nodeId))) {
                put(group, new Route(known.members(), Optional.empty()));
            }
        }
    }

    /** Queries all nodes, unless that was done less than 200 ms ago. */
    public void refresh() {
        synchronized (refreshing) {
            if (System.nanoTime() - refreshedNanos >= MIN_AGE_NANOS) {
                List<NodeReport> nodes = admin.describe(DESCRIBE_TIMEOUT);
                updateRoutes(nodes);
                snapshot = new ClusterSnapshot(nodes);
                refreshedNanos = System.nanoTime();
            }
        }
    }

    /** Asks all nodes now. A recent snapshot may be older than the damage that a read has just found. */
    public ClusterSnapshot presentSnapshot() {
        ClusterSnapshot present = new ClusterSnapshot(admin.describe(DESCRIBE_TIMEOUT));
        if (!present.hasAllBytes() && snapshot.hasAllBytes()) {
            // A caller that learns of a loss here may copy next, so the guards of this process must know of the loss
            // too.
            synchronized (refreshing) {
                snapshot = present;
            }
        }
        return present;
    }

    /**
     * Like {@link #recentSnapshot}, and with the same queries, but never returns the snapshot of an idle hour ago: it waits for the query
     * if the snapshot is older than 2 s. While a node is silent, a query may take long, so 10 s are allowed.
     */
    public ClusterSnapshot timelySnapshot() {
        if (System.nanoTime() - refreshedNanos > (snapshot.isComplete() ? MAX_AGE_NANOS : 5 * MAX_AGE_NANOS)) {
            refresh();
        }
        return recentSnapshot();
    }

    /**
     * Updates the leaders, unless that was done less than 200 ms ago. Does not wait for single nodes that hang, as a
     * former leader may.
     */
    void findLeaders() {
        synchronized (refreshing) {
            if (System.nanoTime() - routedNanos >= MIN_AGE_NANOS) {
                updateRoutes(admin.describe(DESCRIBE_TIMEOUT, LAST_NODES_TIMEOUT));
            }
        }
    }

    private void updateRoutes(List<NodeReport> nodes) {
        Map<GroupId, Candidate> found = new HashMap<>();
        for (NodeReport node : nodes) {
            for (ReplicaInfo replica : node.replicas()) {
                consider(found, node, replica);
            }
            if (node.isBeforeLastRelease()) {
                outdated.add(node.info().orElseThrow().getId());
            } else {
                node.info().ifPresent(info -> outdated.remove(info.getId()));
            }
        }
        Map<GroupId, Route> next = new HashMap<>(routes);
        found.forEach((group, candidate) -> next.put(group, candidate.route));
        routes = Map.copyOf(next);
        unreachable = nodes.stream()
                .filter(node -> !node.reachable())
                .map(NodeReport::address)
                .collect(Collectors.joining(", "));
        routed = new ClusterSnapshot(nodes);
        unraised = nodes.stream()
                .filter(node -> node.info()
                        .filter(info -> info.getSupportedFormat() == StoreFormat.LAST_RELEASED)
                        .isPresent())
                .flatMap(node -> node.replicas().stream())
                .filter(replica -> replica.getRole() == Role.ROLE_LEADER
                        && replica.getVolumes() > 0
                        && replica.getStoreFormat() < StoreFormat.LAST_RELEASED)
                .map(replica -> GroupId.of(replica.getGroupId()))
                .collect(Collectors.toUnmodifiableSet());
        routedNanos = System.nanoTime();
    }

    /** Whether a member might serve its group below the last released store format, and so by older rules. */
    boolean isOutdated(GroupId group, Member member) {
        return outdated.contains(member.getNodeId()) || unraised.contains(group);
    }

    /** Returns the keys of a group that was locked at the last query. */
    Optional<GroupKeys> locked(GroupId group) {
        return routed.group(group).map(GroupSnapshot::keys).filter(GroupKeys::isLocked);
    }

    /** See {@link GroupSnapshot#fullDisk}; as of the last query. */
    public Optional<String> fullDisk(GroupId group) {
        return routed.group(group).flatMap(GroupSnapshot::fullDisk);
    }

    /** @throws MoorageException KEY_UNAVAILABLE if the operator has failed to unlock the group, so that waiting is futile */
    public void checkUnlockable(GroupId group) {
        if (locked(group).isPresent()) {
            findLeaders();
            locked(group).filter(GroupKeys::isKeyUnavailable).ifPresent(keys -> {
                throw new MoorageException(ErrorCode.ERROR_CODE_KEY_UNAVAILABLE, keys.lockReason());
            });
        }
    }

    /** Addresses of the nodes that did not answer the last query, for messages; "" if all did. */
    public String unreachable() {
        return unreachable;
    }

    /**
     * Returns the cluster as of a few seconds ago, without waiting; empty before the first query. While this is called, the nodes
     * are queried every 2 s in the background.
     */
    public ClusterSnapshot recentSnapshot() {
        if (System.nanoTime() - refreshedNanos > MAX_AGE_NANOS && isTakingSnapshot.compareAndSet(false, true)) {
            Thread thread = DaemonThreads.named("cluster-snapshot").newThread(() -> {
                try {
                    refresh();
                } finally {
                    isTakingSnapshot.set(false);
                }
            });
            try {
                thread.start();
            } catch (OutOfMemoryError e) {
                isTakingSnapshot.set(false);
                throw e;
            }
        }
        return snapshot;
    }

    /** Keeps the route of the latest term; within a term the leader's own report wins. */
    private static void consider(Map<GroupId, Candidate> found, NodeReport node, ReplicaInfo replica) {
        if (replica.getMembersCount() == 0) {
            return;
        }
        GroupId group = GroupId.of(replica.getGroupId());
        Candidate known = found.get(group);
        boolean leads = replica.getRole() == Role.ROLE_LEADER;
        Optional<String> leader = leads
                ? node.info().map(info -> info.getId())
                : Optional.of(replica.getLeaderNodeId()).filter(id -> !id.isEmpty());
        boolean better = known == null
                || replica.getTerm() > known.term
                || replica.getTerm() == known.term
                        && (leads || known.route.leader().isEmpty());
        if (better) {
            found.put(group, new Candidate(replica.getTerm(), new Route(replica.getMembersList(), leader)));
        }
    }

    private void put(GroupId group, Route route) {
        Map<GroupId, Route> next = new HashMap<>(routes);
        next.put(group, route);
        routes = Map.copyOf(next);
    }
}
