package io.moorage.protocol.bulk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds the memory for data that waits for a server's handlers, over all its connections. The windows bound that of each client, but the
 * slowest member of a group has the full windows of all clients.
 *
 * <p>A connection that brings data beyond the limit is not read until there is room again. If the disk hangs, the connection therefore
 * counts as silent and ends, which releases its data. Thread-safe.
 */
@NullMarked
final class ReceiveBudget {
    private final long limitBytes;

    @GuardedBy("this")
    private final List<Channel> paused = new ArrayList<>();

    @GuardedBy("this")
    private long usedBytes;

    ReceiveBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Counts bytes that have arrived on a channel. For its event loop. */
    synchronized void take(Channel channel, int bytes) {
        usedBytes += bytes;
        if (bytes > 0 && usedBytes >= limitBytes && channel.config().isAutoRead()) {
            channel.config().setAutoRead(false);
            paused.removeIf(each -> !each.isOpen());
            paused.add(channel);
        }
    }

    synchronized void giveBack(int bytes) {
        usedBytes -= bytes;
        if (usedBytes < limitBytes && !paused.isEmpty()) {
            for (Channel channel : paused) {
                if (channel.isOpen()) {
                    channel.eventLoop().execute(() -> channel.config().setAutoRead(true));
                }
            }
            paused.clear();
        }
    }

    synchronized long usedBytes() {
        return usedBytes;
    }
}
