package io.moorage.client.volume;

import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.client.MoorageException;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.util.function.IntSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Finds a group's store format for a writer whose choice is permanent. Formats only rise, so a cached one that suffices is right. One that
 * does not may be outdated. A group is raised before it gets its first volume, but the group directory may reuse an answer from before that.
 */
@NullMarked
final class FormatLookup {

    private static final int UNKNOWN = 0;

    /** Longer than the time for which the group directory reuses an answer. */
    private static final Duration PAUSE = Duration.ofMillis(250);

    private FormatLookup() {}

    /**
     * Returns the cached format if it is the wanted one or higher; else the present one.
     *
     * @param query asks the storage nodes; returns 0 if none describes the group
     * @throws MoorageException UNAVAILABLE if the format stays unknown
     */
    static int find(int wanted, int cached, IntSupplier query) {
        int format = cached >= wanted ? cached : query.getAsInt();
        if (format <= StoreFormat.FIRST) {
            Uninterruptibles.sleepUninterruptibly(PAUSE);
            format = query.getAsInt();
        }
        if (format == UNKNOWN) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNAVAILABLE, "no storage node describes the volume's group; try again");
        }
        return format;
    }
}
