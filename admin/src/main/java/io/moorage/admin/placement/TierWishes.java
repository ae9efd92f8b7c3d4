package io.moorage.admin.placement;

import com.google.protobuf.ByteString;
import io.moorage.protocol.v1.TierPolicy;
import io.moorage.protocol.v1.TieringWish;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeWish;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Turns what a Volume wishes for its cold data into the policy by which storage nodes select extents. Pure. */
@NullMarked
public final class TierWishes {
    private TierWishes() {}

    /** Returns the wish for the time in which a restore needs room: offloads wait neither for an age nor for the schedule. */
    public static VolumeWish forRestore(VolumeWish wish) {
        VolumeWish.Builder urgent = wish.toBuilder();
        if (wish.hasTiering()) {
            urgent.getTieringBuilder()
                    .setMayOffloadUntilMs(Long.MAX_VALUE)
                    .setWhenFreeBelowPercent(100)
                    .getRuleBuilder()
                    .setMakesRoom(true);
        }
        return urgent.build();
    }

    /**
     * Returns where a volume's extents belong now. If they may be offloaded, there is exactly one allowed store.
     *
     * @param wish empty if the Volume was deleted
     * @param declared the cold stores in the spec of the cluster
     * @param freePercent of the fullest disk with data of the volume
     */
    public static TierPolicy policy(
            Optional<VolumeWish> wish, List<ByteString> declared, Volume volume, int freePercent, Instant now) {
        if (wish.isPresent() && !wish.get().hasTiering()) {
            return TierPolicy.getDefaultInstance();
        }
        TieringWish tiering = wish.map(VolumeWish::getTiering).orElse(TieringWish.getDefaultInstance());
        if (!declared.contains(tiering.getStore())) {
            // Neither a deleted Volume nor a misspelled name is a reason to fill the disks.
            return TierPolicy.newBuilder().addAllAllowedStores(declared).build();
        }
        boolean isShort = freePercent < tiering.getWhenFreeBelowPercent();
        boolean awaitsEncryption = wish.orElseThrow().getWantsEncryption()
                && volume.getSpec().getForm().getKeyGeneration() == 0;
        return TierPolicy.newBuilder()
                .addAllowedStores(tiering.getStore())
                .setRule(tiering.getRule())
                .setShortOfSpace(isShort)
                .setMayOffload(now.toEpochMilli() < tiering.getMayOffloadUntilMs()
                        && (tiering.getWhenFreeBelowPercent() == 0 || isShort)
                        && !awaitsEncryption)
                .build();
    }
}
