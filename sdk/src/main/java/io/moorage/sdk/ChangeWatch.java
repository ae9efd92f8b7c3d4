package io.moorage.sdk;

import io.moorage.sdk.model.ChangeEvent;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The changes of a volume in order, each once. It holds no connection between calls. After a failure it can be called again, and continues
 * where it was. Not thread-safe.
 */
@NullMarked
public final class ChangeWatch {
    /** Below the minute after which proxies commonly end a silent request. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(20);

    /** Fetches the changes after a position, and waits if there are none. */
    interface Feed {
        ChangeEvent.Page after(String position, Duration wait);
    }

    private final Feed feed;
    private final LongSupplier nanoTime;
    private final Deque<ChangeEvent> fetched = new ArrayDeque<>();
    private String position;
    private String afterFetched;

    /** Asks at once, so that "now" becomes a position which a retry cannot move. */
    ChangeWatch(Feed feed, String since, LongSupplier nanoTime) {
        this.feed = feed;
        this.nanoTime = nanoTime;
        this.position = since;
        this.afterFetched = since;
        fetch(Duration.ZERO);
    }

    /** Waits for the next change. */
    public ChangeEvent next() {
        return poll(ChronoUnit.CENTURIES.getDuration()).orElseThrow();
    }

    /**
     * Waits at most so long for the next change.
     *
     * @throws io.moorage.sdk.http.ApiException.Compacted if the reader has fallen behind what the volume retains;
     *     list the keys, and watch anew
     */
    public Optional<ChangeEvent> poll(Duration wait) {
        long startedNanos = nanoTime.getAsLong();
        for (Duration left = wait.isNegative() ? Duration.ZERO : wait; fetched.isEmpty(); ) {
            boolean hasMore = fetch(left.compareTo(MAX_WAIT) < 0 ? left : MAX_WAIT);
            left = wait.minusNanos(nanoTime.getAsLong() - startedNanos);
            if (left.toMillis() <= 0) {
                left = Duration.ZERO;
                if (fetched.isEmpty() && !hasMore) {
                    return Optional.empty();
                }
            }
        }
        ChangeEvent change = fetched.remove();
        position = fetched.isEmpty() ? afterFetched : change.id();
        return Optional.of(change);
    }

    private boolean fetch(Duration wait) {
        ChangeEvent.Page page = feed.after(afterFetched, wait);
        fetched.addAll(page.items());
        afterFetched = page.next();
        position = fetched.isEmpty() ? afterFetched : position;
        return page.more();
    }

    /** Returns where another watch continues with the change after the last one that this has returned. */
    public String position() {
        return position;
    }
}
