package io.moorage.api.http;

import io.moorage.client.NamedLimit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What one request has taken from a limit of memory that all requests share. For one thread. */
@NullMarked
public final class HeldMemory {
    private final NamedLimit limit;
    private final List<NamedLimit.Held> parts = new ArrayList<>(0);
    private long heldBytes;

    public HeldMemory(NamedLimit limit) {
        this.limit = limit;
    }

    /** Makes the request hold at least so many bytes, or the whole limit. Throws SLOW_DOWN if they are not free within the wait. */
    public void growTo(long bytes, String client, Duration wait) {
        long more = limit.counted(bytes) - heldBytes;
        if (more > 0) {
            parts.add(limit.take(client, more, wait));
            heldBytes += more;
        }
    }

    public void release() {
        parts.forEach(NamedLimit.Held::close);
    }
}
