package io.moorage.protocol.bulk;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.protocol.v1.BulkFrameType;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BulkSenderTest {
    private static final int WINDOW = BulkConnection.REQUEST_WINDOW_BYTES;

    private boolean isScarce;
    private boolean wasWoken;

    @Test
    void scarceMemoryHalvesTheWindowAndAWaitingCallIsAlwaysWoken() {
        BulkSender sender = new BulkSender(
                new EmbeddedChannel(), new BulkSender.Limits(WINDOW, WINDOW, true), null, () -> isScarce);
        BulkSender.Lane lane = sender.openLane(() -> wasWoken = true);
        ByteString bytes = ByteString.copyFrom(new byte[WINDOW / 2]);
        Random random = new Random(1);
        int unsettled = 0;
        for (int step = 0; step < 2000; step++) {
            isScarce = random.nextBoolean();
            assertThat(lane.isReady()).isEqualTo(unsettled < (isScarce ? WINDOW / 2 : WINDOW));
            if (lane.isReady()) {
                int length = 1 + random.nextInt(bytes.size());
                lane.add(BulkFrame.of(BulkFrameType.BULK_FRAME_TYPE_MESSAGE, 1, bytes.substring(0, length)));
                unsettled += length;
            } else {
                // A server gives credit whenever it has processed half a window.
                wasWoken = false;
                while (!wasWoken) {
                    assertThat(unsettled).isGreaterThanOrEqualTo(WINDOW / 2);
                    isScarce = random.nextBoolean();
                    lane.settle(WINDOW / 2);
                    unsettled -= WINDOW / 2;
                }
            }
        }
    }
}
