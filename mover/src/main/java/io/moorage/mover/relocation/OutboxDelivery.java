package io.moorage.mover.relocation;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.moorage.admin.places.Place;
import io.moorage.admin.places.Place.ReleaseStep;
import io.moorage.admin.places.Places;
import io.moorage.client.CallOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ConfirmReleases;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.PendingRelease;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Delivers what one home group has released in one place, in order, and then confirms that to the home group. Repeating a delivery does no
 * harm. Not thread-safe.
 *
 * <p>The outbox has no times. So the grace for readers begins when this object sees a version of the home group, and anew after a restart.
 */
@NullMarked
public final class OutboxDelivery {
    /** What a step has found. */
    public enum Delivery {
        MORE,
        /** The outbox has nothing for the place. */
        EMPTY,
        /** Running reads may still need the copies. */
        IN_GRACE,
        /** The place is a group without a leader. */
        UNREACHABLE
    }

    private final MoorageClient client;
    private final GroupId home;
    private final ByteString place;

    /** What is left of the releases that were listed last. The final step confirms them. */
    private final Deque<ReleaseStep> steps = new ArrayDeque<>();

    /** Not empty while only a part of the releases of one log entry is delivered. They can only be confirmed together. */
    private ByteString resumeAt = ByteString.EMPTY;

    /** Releases up to this version are older than {@link #seenAt}. */
    private long seenVersion;

    private Instant seenAt = Instant.EPOCH;

    /** The place has the id by which the outbox names it. */
    public OutboxDelivery(MoorageClient client, GroupId home, ByteString place) {
        this.client = client;
        this.home = home;
        this.place = place;
    }

    /**
     * Makes one request to the place, or lists the next releases.
     *
     * @param cluster is asked after the listing, so that it knows every group that a release can name
     * @throws IOException if a cold store fails; the next call repeats the request
     */
    public Delivery step(Supplier<ClusterSnapshot> cluster, Instant now) throws IOException {
        if (steps.isEmpty()) {
            return plan(cluster, now);
        }
        List<ReleaseStep> parts = steps.element().run();
        steps.remove();
        Lists.reverse(parts).forEach(steps::push);
        return Delivery.MORE;
    }

    private Delivery plan(Supplier<ClusterSnapshot> cluster, Instant now) {
        List<PendingRelease> pending = client.extents().releases(home, place, resumeAt);
        if (pending.isEmpty()) {
            resumeAt = ByteString.EMPTY;
            return Delivery.EMPTY;
        }
        Place target = new Places(client, cluster.get()).of(place);
        List<PendingRelease> due =
                target.graceForReaders().isZero() ? pending : afterGrace(pending, target.graceForReaders(), now);
        if (due.isEmpty()) {
            return Delivery.IN_GRACE;
        }
        List<Optional<ReleaseStep>> releases =
                due.stream().map(each -> target.release(each.getRelease())).toList();
        if (releases.stream().anyMatch(Optional::isEmpty)) {
            return Delivery.UNREACHABLE;
        }
        releases.forEach(release -> steps.add(release.orElseThrow()));
        PendingRelease last = due.get(due.size() - 1);
        ConfirmReleases confirmation = ConfirmReleases.newBuilder()
                .setGroupId(place)
                .setThrough(last.getPosition() - (last.getResumeAt().isEmpty() ? 0 : 1))
                .build();
        steps.add(() -> {
            client.submit(
                    home, Command.newBuilder().setConfirmReleases(confirmation).build(), CallOptions.DEFAULT);
            resumeAt = last.getResumeAt();
            return List.of();
        });
        return Delivery.MORE;
    }

    /** Returns the releases whose grace has ended. If all of those are delivered, begins the grace of the others. */
    private List<PendingRelease> afterGrace(List<PendingRelease> pending, Duration grace, Instant now) {
        if (now.isBefore(seenAt.plus(grace))) {
            return List.of();
        }
        List<PendingRelease> due = pending.stream()
                .filter(release -> release.getPosition() <= seenVersion)
                .toList();
        if (due.isEmpty()) {
            seenVersion = client.calls()
                    .listVolumes(
                            home,
                            ListVolumesRequest.newBuilder(),
                            CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM))
                    .getAppliedVersion();
            seenAt = now;
        }
        return due;
    }
}
