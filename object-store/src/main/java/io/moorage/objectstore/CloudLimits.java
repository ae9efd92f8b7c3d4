package io.moorage.objectstore;

import io.moorage.protocol.http.BoundedRequest.Limits;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The limits of requests to object stores and to the token services of clouds. */
@NullMarked
final class CloudLimits {
    /** Limits of one request for a token. */
    static final Limits TOKEN =
            new Limits(Duration.ofSeconds(10), WorkloadIdentity.TIMEOUT, WorkloadIdentity.TIMEOUT, 0, 1 << 20);

    /** A link may be slow, so a request to a store has no fixed end. It may fall this far behind the minimum rate. */
    static final Duration MAX_LAG = Duration.ofMinutes(5);

    /** The longest document is a page of Azure's listing: 5,000 names of up to 1 KiB, with their properties. */
    static final int MAX_DOCUMENT_BYTES = 16 << 20;

    /** Limit of a file that is read whole. Those are a repository's keys, locks, snapshots and index files, which have a few MiB. */
    private static final int MAX_FILE_BYTES = 64 << 20;

    private static final int MIN_BYTES_PER_SECOND = 1 << 10;
    private static final Pattern RANGE = Pattern.compile("bytes=(\\d{1,18})-(\\d{1,18})");

    private CloudLimits() {}

    /** Returns the limits of a request to a store. */
    static Limits store(Duration connect, Duration silence, Duration maxLag, int maxBodyBytes) {
        return new Limits(connect, silence, maxLag, MIN_BYTES_PER_SECOND, maxBodyBytes);
    }

    /** Returns the limit of a response with an object's content, for a request with or without a header Range. */
    static int maxContentBytes(Optional<String> range) {
        return range.map(RANGE::matcher)
                .filter(Matcher::matches)
                .map(bounds -> Math.toIntExact(Long.parseLong(bounds.group(2)) - Long.parseLong(bounds.group(1)) + 1))
                .orElse(MAX_FILE_BYTES);
    }
}
