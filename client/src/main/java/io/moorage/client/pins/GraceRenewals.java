package io.moorage.client.pins;

import com.google.common.collect.Iterators;
import io.grpc.StatusRuntimeException;
import io.moorage.client.VolumeRef;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.rpc.NodeChannels;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentServiceGrpc;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.RenewGraceRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks replicas to begin the reader grace of extents anew, for reads that no pin covers. That needs no leader and no log entry. Each
 * replica is asked on a thread of its own. Failed calls are not repeated, because a grace has room for four renewals. Thread-safe.
 */
@NullMarked
final class GraceRenewals {
    static final long MAX_INTERVAL_NANOS = Duration.ofSeconds(15).toNanos();

    private static final Logger LOG = LoggerFactory.getLogger(GraceRenewals.class);
    private static final long MIN_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long UNKNOWN = Long.MAX_VALUE;
    private static final int EXTENTS_PER_CALL = 2000;
    private static final long TIMEOUT_SECONDS = 10;

    /** An entry with the places of its extents. */
    record Content(VolumeRef volume, Entry entry) {}

    /** @param owner id of the volume in the extent's group */
    private record Owned(long owner, Extent extent) {
        Extent id() {
            return ExtentCalls.id(extent).toBuilder().setOwnerId(owner).build();
        }
    }

    private final NodeChannels channels;
    private final GroupDirectory directory;
    private final Executor threads;

    /** The shortest grace that a node has named. */
    private final AtomicLong graceNanos = new AtomicLong(UNKNOWN);

    GraceRenewals(NodeChannels channels, GroupDirectory directory, Executor threads) {
        this.channels = channels;
        this.directory = directory;
        this.threads = threads;
    }

    /** Returns the time between two renewals for one read: a quarter of the nodes' grace, from 1 s to 15 s. */
    long intervalNanos() {
        long grace = graceNanos.get();
        return grace == UNKNOWN ? MIN_INTERVAL_NANOS : Math.clamp(grace / 4, MIN_INTERVAL_NANOS, MAX_INTERVAL_NANOS);
    }

    /** Does not block. */
    void renew(List<Content> contents) {
        if (!contents.isEmpty()) {
            threads.execute(() -> byGroup(Set.copyOf(contents))
                    .forEach((group, extents) -> threads.execute(() -> renew(group, extents))));
        }
    }

    private Map<GroupId, List<Owned>> byGroup(Set<Content> contents) {
        Map<GroupId, List<Owned>> groups = new HashMap<>();
        for (Content content : contents) {
            VolumeRef home = directory.redirects().current(content.volume());
            for (Extent extent : content.entry().getExtentsList()) {
                if (!extent.getInline() && !extent.getHole() && !ColdPlaces.isCold(extent)) {
                    GroupId group = extent.getGroupId().isEmpty() ? home.group() : GroupId.of(extent.getGroupId());
                    groups.computeIfAbsent(group, id -> new ArrayList<>())
                            .add(new Owned(extent.getOwnerId() == 0 ? home.id() : extent.getOwnerId(), extent));
                }
            }
        }
        return groups;
    }

    private void renew(GroupId place, List<Owned> extents) {
        GroupId group = directory.current(place);
        for (Member member :
                directory.route(group).map(GroupDirectory.Route::members).orElse(List.of())) {
            threads.execute(() -> renew(member, group, extents));
        }
    }

    private void renew(Member member, GroupId group, List<Owned> extents) {
        try {
            Iterator<List<Owned>> parts = Iterators.partition(extents.iterator(), EXTENTS_PER_CALL);
            while (parts.hasNext()) {
                RenewGraceRequest.Builder request =
                        RenewGraceRequest.newBuilder().setGroupId(group.toBytes());
                parts.next().forEach(owned -> request.addExtents(owned.id()));
                long graceMs = ExtentServiceGrpc.newBlockingStub(channels.retrying(member.getServiceAddress()))
                        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .renewGrace(request.build())
                        .getGraceMs();
                graceNanos.accumulateAndGet(TimeUnit.MILLISECONDS.toNanos(graceMs), Math::min);
            }
        } catch (StatusRuntimeException e) {
            LOG.debug(
                    "{} does not renew the grace of extents in group {}: {}", member.getNodeId(), group, e.toString());
            // The group may have other members by now. This starts a query.
            directory.recentSnapshot();
        }
    }
}
