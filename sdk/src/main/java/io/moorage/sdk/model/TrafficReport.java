package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The traffic of all API servers in the last hour.
 *
 * @param problem why the figures of other servers may be missing; "" if they are not
 */
@NullMarked
public record TrafficReport(
        List<Point> minutes,
        List<Rate> volumes,
        List<Rate> users,
        @Nullable Growth growth,
        String problem) {
    /** Average rates of one minute. The latencies are null without requests, and the space if it is not known. */
    public record Point(
            String time,
            double requestsPerSecond,
            double errorsPerSecond,
            long readBytesPerSecond,
            long writtenBytesPerSecond,
            @Nullable Double medianMs,
            @Nullable Double p99Ms,
            @Nullable Long usedBytes) {}

    /** The traffic of a volume or a user. */
    public record Rate(String name, double requestsPerSecond, double bytesPerSecond) {}

    /** How fast the stored data with all its replicas has grown since a time; negative if it has shrunk. */
    public record Growth(long bytesPerDay, String since) {}
}
