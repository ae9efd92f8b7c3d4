package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.VolumeInfo;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Parts count for a quota beside the file that they will replace, which a single request does not. */
@NullMarked
public final class PartQuota {
    private PartQuota() {}

    /**
     * Returns false if the quota is known to lack room for an upload in parts, and for other uploads that run meanwhile.
     *
     * @param bytes the size of the upload; empty to assume the size of the file that it replaces
     */
    public static boolean hasRoom(
            Supplier<Optional<FileInfo>> target, Supplier<VolumeInfo> volume, OptionalLong bytes) {
        try {
            long replaced = target.get().map(FileInfo::size).orElse(0L);
            return replaced == 0 || volume.get().hasRoomFor(bytes.orElse(replaced) + 3 * replaced);
        } catch (ApiException e) {
            // A user may have the right to write only.
            return true;
        }
    }
}
