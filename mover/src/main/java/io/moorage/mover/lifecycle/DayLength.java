package io.moorage.mover.lifecycle;

import com.google.common.collect.MapMaker;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.admin.lifecycle.LifecycleDay;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.assignment.AssignedCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Caches the {@link LifecycleDay} of a cluster for the jobs of all its volumes. Thread-safe. */
@NullMarked
final class DayLength {
    private static final Logger LOG = LoggerFactory.getLogger(DayLength.class);
    private static final Duration CACHED_FOR = Duration.ofSeconds(5);
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Map<AssignedCluster, DayLength> BY_CLUSTER =
            new MapMaker().weakKeys().makeMap();

    @GuardedBy("this")
    private Duration day = LifecycleDay.DEFAULT;

    @GuardedBy("this")
    private Instant readAt = Instant.EPOCH;

    /** Null until it is found, and after a failure. */
    @GuardedBy("this")
    private @Nullable VolumeRef system;

    private DayLength() {}

    /** Returns the default if the system volume cannot be read: no day is longer, so nothing is deleted too early. */
    static Duration of(AssignedCluster cluster) {
        return BY_CLUSTER.computeIfAbsent(cluster, _ -> new DayLength()).get(cluster);
    }

    private synchronized Duration get(AssignedCluster cluster) {
        Instant now = cluster.clock().instant();
        if (Duration.between(readAt, now).abs().compareTo(CACHED_FOR) >= 0) {
            try {
                day = findSystemVolume(cluster.client())
                        .map(found -> LifecycleDay.read(cluster.client().store(found), now))
                        .orElse(LifecycleDay.DEFAULT);
            } catch (MoorageException e) {
                LOG.debug("The length of a day cannot be read, so the default applies: {}", e.getMessage());
                day = LifecycleDay.DEFAULT;
                system = null;
            }
            readAt = cluster.clock().instant();
        }
        return day;
    }

    @GuardedBy("this")
    private Optional<VolumeRef> findSystemVolume(MoorageClient client) {
        if (system == null) {
            client.directory().refresh();
            system = client.directory().recentSnapshot().systemGroup().stream()
                    .flatMap(group -> client.volumes(group.id(), CallOptions.DEFAULT.withDeadline(TIMEOUT)).stream()
                            .filter(volume -> volume.getSpec().getName().equals(VolumeRef.SYSTEM))
                            .map(volume -> VolumeRef.of(group.id(), volume)))
                    .findFirst()
                    .orElse(null);
        }
        return Optional.ofNullable(system);
    }
}
