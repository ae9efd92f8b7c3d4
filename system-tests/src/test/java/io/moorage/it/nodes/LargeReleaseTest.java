package io.moorage.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.CallOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.Outboxes;
import io.moorage.mover.relocation.OutboxDelivery;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.Put;
import io.moorage.testkit.InProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One command releases more extents than a listing of the outbox has. They are in a group that does not exist, and have no bytes. */
@NullMarked
class LargeReleaseTest {
    private static final GroupId PLACE = new GroupId(new UUID(1, 1));

    @Test
    void isDeliveredInPartsAndConfirmedAfterTheLast(@TempDir Path directory) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, 1, Map.of())) {
            MoorageClient client = cluster.client();
            VolumeStore store = cluster.volume("v");
            GroupId home = store.volume().group();
            for (int file = 1; file <= 8; file++) {
                ExtentList.Builder extents = ExtentList.newBuilder().setOpenedAtMs(System.currentTimeMillis());
                for (int i = 1; i <= 10_000; i++) {
                    extents.addExtentsBuilder()
                            .setGroupId(PLACE.toBytes())
                            .setIdHigh(-file)
                            .setIdLow(-i)
                            .setLength(1)
                            .setStoredLength(1);
                }
                Put.Builder put = Put.newBuilder()
                        .setKey("f" + file)
                        .setContent(Content.newBuilder().setStored(extents));
                client.calls().submit(store.volume(), Command.newBuilder().setPut(put), CallOptions.DEFAULT);
            }
            store.deleteTree("", 10, CallOptions.DEFAULT);
            ClusterSnapshot snapshot = new ClusterSnapshot(client.admin().describe(Duration.ofSeconds(30)));

            // A mover that stops after the first part has confirmed nothing. A part is a listing, six releases and a
            // confirmation.
            OutboxDelivery stopped = new OutboxDelivery(client, home, PLACE.toBytes());
            for (int step = 0; step < 8; step++) {
                assertThat(stopped.step(() -> snapshot, Instant.EPOCH)).isEqualTo(OutboxDelivery.Delivery.MORE);
            }
            assertThat(client.extents().releases(home)).hasSize(8);

            assertThat(Outboxes.deliver(
                            client, new ClusterSnapshot(client.admin().describe(Duration.ofSeconds(30)))))
                    .isEqualTo(8 + 2 * 2);
            assertThat(client.extents().releases(home)).isEmpty();
        }
    }
}
