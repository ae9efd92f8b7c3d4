package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiRequest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Numbers the writes of a client, so that a group applies each once (client sessions of the Raft thesis, §6.3). Thread-safe.
 *
 * <p>A group keeps the answer to each Idempotency-Key for ten minutes, but only the last answer of a session. So a session is reused, by one write at a time.
 * If a group has forgotten a session, it answers a repeated write with outcome-unknown instead of applying it again.
 */
@NullMarked
final class WriteSessions {
    private static final int MAX_VOLUMES = 256;

    /** The idle sessions by volume, least recently used first. */
    private final Map<String, Deque<Session>> idle = new LinkedHashMap<>(16, 0.75f, true);

    /** For one thread, until it is given back. */
    static final class Session {
        private String id = "";
        private long sequence;
        private boolean mayBeKnownToGroup;

        /** From now on the id stays, so that the next number fences a late copy of this write. */
        void mayHaveReachedGroup() {
            mayBeKnownToGroup = true;
        }

        /** Takes the number for the next write, or for a write whose last number has certainly had no effect. */
        void advance() {
            if (!mayBeKnownToGroup) {
                // A group takes a repeated write of an unknown session only if it is the first.
                id = UUID.randomUUID().toString();
                sequence = 0;
            }
            sequence++;
        }

        ApiRequest number(ApiRequest request, boolean mayHaveTakenEffect) {
            return request.header("Idempotency-Key", id + "-" + sequence)
                    .header("X-Moorage-Session", id + " " + sequence + " " + (mayHaveTakenEffect ? 1 : 0));
        }
    }

    synchronized Session take(String volume) {
        Deque<Session> sessions = idle.get(volume);
        return sessions == null || sessions.isEmpty() ? new Session() : sessions.pop();
    }

    synchronized void giveBack(String volume, Session session) {
        idle.computeIfAbsent(volume, name -> new ArrayDeque<>()).push(session);
        if (idle.size() > MAX_VOLUMES) {
            idle.remove(idle.keySet().iterator().next());
        }
    }
}
