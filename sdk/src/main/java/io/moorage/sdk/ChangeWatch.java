package io.moorage.sdk;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.model.ChangeEvent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The changes of a volume in order, each once. It holds no connection between calls, so it need not be closed. After a failure it can be
 * called again, and continues where it was. Only {@link #close} is thread-safe.
 */
@NullMarked
public final class ChangeWatch implements AutoCloseable {
    /** Below the 15 s after which Envoy ends a request by default. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(10);

    /** Fetches the changes after a position, and waits if there are none. It fails if that takes longer than the wait and the slack. */
    interface Feed {
        ChangeEvent.Page after(String position, Duration wait, Duration slack);
    }

    private final Feed feed;
    private final Runnable closing;
    private final LongSupplier nanoTime;
    private final Deque<ChangeEvent> fetched = new ArrayDeque<>();
    private String position;
    private String afterFetched;

    /** The end of each position, with the epoch of the volume. Empty until a server has named one. */
    private String epoch;

    private volatile boolean isClosed;

    /** Asks at once, so that "now" becomes a position which a retry cannot move. */
    ChangeWatch(Feed feed, Runnable closing, String since, LongSupplier nanoTime) {
        this.feed = feed;
        this.closing = closing;
        this.nanoTime = nanoTime;
        int at = since.indexOf('@');
        this.epoch = at < 0 ? "" : since.substring(at);
        this.position = at < 0 ? since : since.substring(0, at);
        this.afterFetched = position;
        fetch(Duration.ZERO, Durations.UNLIMITED);
        if (position.equals("now")) {
            position = Long.toString(fetched.element().version() - 1);
        }
    }

    /** Waits for the next change. */
    public ChangeEvent next() {
        return poll(Durations.UNLIMITED).orElseThrow();
    }

    /**
     * Waits at most so long for the next change.
     *
     * @throws ApiException.Compacted if the reader has fallen behind what the volume retains, or the volume is another one of the same
     *     name; start a new watch, and then list the keys
     * @throws ApiException.Unavailable if the cluster has not answered 5 s after the wait, or for the retry time
     */
    public Optional<ChangeEvent> poll(Duration wait) {
        if (isClosed) {
            throw ApiErrors.failed("the watch is closed", null);
        }
        long startedNanos = nanoTime.getAsLong();
        for (Duration left = Durations.left(wait, 0); fetched.isEmpty(); ) {
            Duration step = Durations.min(left, MAX_WAIT);
            boolean hasMore = fetch(step, left.minus(step).plus(Durations.GRACE));
            left = Durations.left(wait, nanoTime.getAsLong() - startedNanos);
            if (left.isZero() && fetched.isEmpty() && !hasMore) {
                return Optional.empty();
            }
        }
        ChangeEvent change = fetched.remove();
        position = fetched.isEmpty() ? afterFetched : change.id();
        return Optional.of(change);
    }

    private boolean fetch(Duration wait, Duration slack) {
        ChangeEvent.Page page = feed.after(afterFetched + epoch, wait, slack);
        fetched.addAll(page.items());
        afterFetched = page.next();
        position = fetched.isEmpty() ? afterFetched : position;
        epoch = page.epoch() == null ? epoch : "@" + page.epoch();
        return page.more();
    }

    /** Returns where another watch continues with the change after the last one that this has returned. No other volume accepts it. */
    public String position() {
        return position + epoch;
    }

    /** Ends a wait in another thread, and all later ones, with an {@link ApiException}. */
    @Override
    public void close() {
        isClosed = true;
        closing.run();
    }
}
