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
import io.moorage.protocol.v1.WriteLease;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    /** Each clock must end the lease alone: the wall clock may be set back, and the lease time stands still while the group is down. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void writeLeaseEndsByEitherClockAlsoAfterARestart(boolean byWallClock) {
        volume.raise(9);
        holdLease();
        volume.store.flush();
        GroupStore restarted = new GroupStore(records.crash());
        long startMs = restarted.position().timeMs();
        long index = restarted.position().index();
        List<ErrorCode> codes = new ArrayList<>();
        for (int step = 1; step <= 2; step++) {
            CommandBatch.Builder batch = CommandBatch.newBuilder()
                    .setTimestampMs(byWallClock ? startMs + step * 3000 : 0)
                    .setElapsedMs(byWallClock ? 0 : 3000)
                    .addCommands(SingleVolume.put("a", "new"));
            codes.add(restarted
                    .apply(1, index + step, batch.build())
                    .results()
                    .get(0)
                    .getFailure()
                    .getCode());
        }
        assertThat(codes).containsExactly(ErrorCode.ERROR_CODE_UNSPECIFIED, ErrorCode.ERROR_CODE_READ_ONLY);
    }

    /** Earlier builds store the lease as an unknown field, and must not diverge from this one. */
    @Test
    void formerFormatIgnoresWriteLeases() {
        volume.raise(8);
        assertThat(holdLease().getLease().getStartTimeMs()).isZero();
        assertThat(volume.apply(SingleVolume.put("a", "new")).hasFailure()).isFalse();
    }

    /** Makes the volume a primary with a lease of 5 s. */
    private ReplicationState holdLease() {
        ReplicationState pinned = set(standby.toBuilder()
                        .clearFence()
                        .setPending(SiteCheckpoint.newBuilder()
                                .setId(2)
                                .setLease(WriteLease.newBuilder().setDurationMs(5000))))
                .getVolume()
                .getReplication();
        return set(pinned.toBuilder().setLease(pinned.getPending().getLease()))
                .getVolume()
                .getReplication();
    }

    /** See {@link StoreFormatTest}. */
    @Test
    void writesTheSameBytesAsAllBuildsOfFormat9() {
        volume.raise(9);
        ReplicationState primary = holdLease();
        set(primary.toBuilder().setLease(WriteLease.getDefaultInstance()));
        Result refused = volume.apply(SingleVolume.put("a", "refused"));
        assertThat(refused.getFailure().getMessage()).contains("maxLag");
        assertThat(volume.store.position().hash() + Arrays.hashCode(refused.toByteArray()))
                .isEqualTo(8239670138269971418L);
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
