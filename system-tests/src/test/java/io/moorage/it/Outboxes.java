package io.moorage.it;

import com.google.protobuf.ByteString;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.relocation.OutboxDelivery;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.v1.PendingRelease;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;

/** Delivers releases at once, as the mover does by turns. */
public final class Outboxes {
    private Outboxes() {}

    /** Delivers what all groups have released in other groups, as far as those have leaders. Returns the number of steps. */
    public static int deliver(MoorageClient client, ClusterSnapshot cluster) {
        int steps = 0;
        for (GroupSnapshot home : cluster.ledGroups()) {
            List<PendingRelease> pending =
                    home.description().getHasReleases() ? client.extents().releases(home.id()) : List.of();
            for (ByteString place : pending.stream()
                    .map(PendingRelease::getGroupId)
                    .filter(id -> !ColdPlaces.isCold(id))
                    .distinct()
                    .toList()) {
                steps += deliver(new OutboxDelivery(client, home.id(), place), cluster, Instant.EPOCH);
            }
        }
        return steps;
    }

    /** Makes steps until a delivery has to wait or is complete, and returns their number. */
    public static int deliver(OutboxDelivery delivery, ClusterSnapshot cluster, Instant now) {
        int steps = 0;
        try {
            while (delivery.step(() -> cluster, now) == OutboxDelivery.Delivery.MORE) {
                steps++;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return steps;
    }
}
