package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.model.RequestRates;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tells an upload that a rate limit slows down from one that has stalled. The network's buffers take megabytes at once, so the sender
 * sees no progress while the server slowly reads them.
 */
@NullMarked
final class PacedUploads {
    private static final Pattern VOLUME = Pattern.compile("/(?:storage/volumes|kv)/([^/?]+)/");

    /** More than the socket buffers of both sides hold by default on Linux. */
    private static final long MAX_BUFFERED_BYTES = 16 << 20;

    /** About so many transfers can share a limit before the server refuses more. */
    private static final int MAX_TRANSFERS = 32;

    /** What a volume and a user have in common. */
    record Limited(@Nullable RequestRates rateLimits) {}

    private PacedUploads() {}

    /**
     * Returns how much longer than usual a request may be silent; zero if it is no upload, or no byte limit applies.
     *
     * @param get sends a GET for a path
     */
    static Duration extraSilence(ApiRequest request, Function<String, Limited> get) {
        Matcher volume = VOLUME.matcher(request.path());
        long size = request.body().size();
        if (size == 0 || !volume.lookingAt()) {
            return Duration.ZERO;
        }
        long buffered = size < 0 ? MAX_BUFFERED_BYTES : Math.min(size, MAX_BUFFERED_BYTES);
        long seconds = 0;
        for (String path : List.of("/storage/whoami", "/storage/volumes/" + volume.group(1))) {
            RequestRates limits;
            try {
                limits = get.apply(path).rateLimits();
            } catch (ApiException e) {
                // The server is not well either, so the usual time applies.
                break;
            }
            if (limits != null && limits.bytesPerSecond() > 0) {
                seconds = Math.max(seconds, buffered * MAX_TRANSFERS / limits.bytesPerSecond());
            }
        }
        return Duration.ofSeconds(seconds);
    }
}
