package io.moorage.cli.commands;

import io.moorage.cli.terminal.Units;
import io.moorage.protocol.ByteSize;
import io.moorage.sdk.model.RequestRates;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that set the rate limits of a volume or a user. */
@NullMarked
final class RateLimitOptions {
    @Option(
            names = "--requests-per-second",
            paramLabel = "N",
            description = "rate limit for requests, on each API server; 0 for no limit")
    private @Nullable Long requestsPerSecond;

    @Option(
            names = "--bytes-per-second",
            paramLabel = "SIZE",
            description =
                    "rate limit for uploads and downloads together, such as 50MiB, on each API server; 0 for no limit")
    private @Nullable String bytesPerSecond;

    /** Returns null if no option is given. */
    RequestRates.@Nullable Changes changes() {
        return requestsPerSecond == null && bytesPerSecond == null
                ? null
                : new RequestRates.Changes(
                        requestsPerSecond,
                        bytesPerSecond == null ? null : Units.parseSize("--bytes-per-second", bytesPerSecond));
    }

    /** Formats the limits of a volume or a user, as in "100 requests/s, 50.0 MiB/s". */
    static String describe(@Nullable RequestRates limits) {
        long requests = limits == null ? 0 : limits.requestsPerSecond();
        long bytes = limits == null ? 0 : limits.bytesPerSecond();
        StringJoiner text = new StringJoiner(", ").setEmptyValue("-");
        if (requests > 0) {
            text.add(Units.count(requests, "request/s", "requests/s"));
        }
        if (bytes > 0) {
            text.add(ByteSize.format(bytes) + "/s");
        }
        return text.toString();
    }
}
