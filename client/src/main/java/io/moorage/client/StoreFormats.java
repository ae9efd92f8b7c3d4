package io.moorage.client;

import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.util.function.IntSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Finds a group's store format for a writer whose choice is permanent. Formats only rise, so a cached one that suffices is right. One that
 * does not may be outdated: every group begins with the first format, and its leader raises that a moment after the election.
 */
@NullMarked
final class StoreFormats {

    private static final int UNKNOWN = 0;
    private static final int FIRST = 2;
    private static final int MAX_QUERIES = 10;

    /** Longer than the time for which the group directory reuses an answer. */
    private static final Duration PAUSE = Duration.ofMillis(250);

    private StoreFormats() {}

    /**
     * Returns the cached format if it is the wanted one or higher; else the present one, for which it waits up to about 2 s in a new group.
     *
     * @param query asks the storage nodes; returns 0 if none describes the group
     * @throws MoorageException UNAVAILABLE if the format stays unknown
     */
    static int find(int wanted, int cached, IntSupplier query) {
        int format = cached >= wanted ? cached : query.getAsInt();
        for (int queries = 1; format <= FIRST && format < wanted && queries < MAX_QUERIES; queries++) {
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
