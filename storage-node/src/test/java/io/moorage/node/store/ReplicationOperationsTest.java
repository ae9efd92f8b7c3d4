package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.SetReplication;
import io.moorage.protocol.v1.SiteCheckpoint;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The fence and the checkpoints of a volume that was written in the former store format. */
class ReplicationOperationsTest {
    private static final long FENCE = 7;

    private final MemoryKeyValueStore records = new MemoryKeyValueStore();
    private final SingleVolume volume = new SingleVolume(records, 5);
    private ReplicationState standby;

    @BeforeEach
    void becomeStandby() {
        volume.apply(SingleVolume.put("a", "of format 5"));
        volume.raise(6);
        standby = set(ReplicationState.newBuilder()
                        .setFence(FENCE)
                        .setBase(SiteCheckpoint.newBuilder().setId(1)))
                .getVolume()
                .getReplication();
    }

    private Result set(ReplicationState.Builder state) {
        return volume.apply(Command.newBuilder()
                .setSetReplication(SetReplication.newBuilder().setState(state)));
    }

    @Test
    void onlyTheTokenWritesAlsoAfterARestart() {
        volume.store.flush();
        CommandBatch.Builder batch = CommandBatch.newBuilder();
        for (long fence : new long[] {0, FENCE + 1, FENCE}) {
            batch.addCommands(SingleVolume.put("a", "new").setFence(fence));
        }
        assertThat(new GroupStore(records.crash()).apply(1, 100, batch.build()).results())
                .extracting(result -> result.getFailure().getCode())
                .containsExactly(
                        ErrorCode.ERROR_CODE_READ_ONLY,
                        ErrorCode.ERROR_CODE_READ_ONLY,
                        ErrorCode.ERROR_CODE_UNSPECIFIED);
    }

    @Test
    void exactlyTheCheckpointsArePinned() {
        ReplicationState sending = set(standby.toBuilder()
                        .setPending(SiteCheckpoint.newBuilder().setId(2)))
                .getVolume()
                .getReplication();
        assertThat(volume.store.view().pins(SingleVolume.ID)).hasSize(2);
        assertThat(set(standby.toBuilder()).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_CONFLICT);

        set(sending.toBuilder().setBase(sending.getPending()).clearPending());
        assertThat(volume.store.view().pins(SingleVolume.ID))
                .extracting(Pin::getVersion)
                .containsExactly(sending.getPending().getVersion());
    }

    /** See {@link StoreFormatTest}. */
    @Test
    void writesTheSameBytesAsAllBuildsOfFormat6() {
        volume.apply(SingleVolume.put("a", "new").setFence(FENCE));
        Result refused = volume.apply(SingleVolume.put("a", "refused"));
        set(standby.toBuilder().setBase(SiteCheckpoint.newBuilder().setId(2)));
        assertThat(volume.store.position().hash() + Arrays.hashCode(refused.toByteArray()))
                .isEqualTo(4018738456324441524L);
    }
}
