package io.moorage.admin.placement;

import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.Volume;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * What erasure coding does for a volume. Pure.
 *
 * @param codedBytes stored bytes that are in striped groups
 * @param savedBytes disk space that copies of them would take in addition, on all nodes together
 */
@NullMarked
public record CodedSpace(long codedBytes, long savedBytes) {
    /** Compares with the given number of copies. */
    public static CodedSpace of(Volume volume, int replicas) {
        long coded = 0;
        long saved = 0;
        for (ExtentPlacement placement : volume.getPlacementsList()) {
            Optional<ErasureCode> code = ErasureCode.of(GroupId.of(placement.getGroupId()));
            if (code.isPresent()) {
                long bytes = placement.getStoredBytes();
                coded += bytes;
                saved += bytes * replicas
                        - bytes * code.get().width() / code.get().data();
            }
        }
        return new CodedSpace(coded, saved);
    }
}
