package io.moorage.mount;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.moorage.mount.control.ControlMessage;
import io.moorage.mount.linux.UnixSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the connected holders what happens to the mounts of a daemon. Thread-safe. */
@NullMarked
final class HolderEvents {
    private static final Logger LOG = LoggerFactory.getLogger(MountDaemon.class);
    private static final Duration REPEAT_AFTER = Duration.ofSeconds(30);

    /** The most warnings of one mount in that time. */
    private static final int MAX_WARNINGS = 20;

    private final Set<UnixSocket> holders = ConcurrentHashMap.newKeySet();

    /** The holders, and the commands that wait for the end of a mount. */
    private final Set<UnixSocket> listeners = ConcurrentHashMap.newKeySet();

    boolean hasListener() {
        return !listeners.isEmpty();
    }

    boolean hasHolder() {
        return !holders.isEmpty();
    }

    /** Sends a holder the served mounts, and then events. Blocks until the holder leaves. */
    void serve(UnixSocket holder, Set<String> incarnations) throws IOException {
        holders.add(holder);
        try {
            follow(holder, incarnations);
        } finally {
            holders.remove(holder);
        }
    }

    /** As {@link #serve}, for a process that holds no mount. */
    void follow(UnixSocket holder, Set<String> incarnations) throws IOException {
        try {
            // The socket's lock makes events wait for the first message.
            synchronized (holder) {
                listeners.add(holder);
                new ControlMessage(ControlMessage.OK, String.join(" ", incarnations)).send(holder);
            }
            holder.receive(null);
        } finally {
            listeners.remove(holder);
        }
    }

    /** A holder that does not read is disconnected, and catches up when it connects again. */
    void send(ControlMessage event) {
        for (UnixSocket holder : listeners) {
            try {
                event.send(holder);
            } catch (IOException e) {
                holder.shutDown();
            }
        }
    }

    /** Returns where the warnings of a mount go. Programs repeat failing calls, so repeated warnings are left out. */
    Consumer<String> warningsOf(String incarnation, Path path) {
        Cache<String, Boolean> recent = Caffeine.newBuilder()
                .executor(Runnable::run)
                .expireAfterWrite(REPEAT_AFTER)
                .build();
        return message -> {
            recent.cleanUp();
            if (recent.estimatedSize() < MAX_WARNINGS && recent.asMap().putIfAbsent(message, true) == null) {
                LOG.warn("{}: {}", path, message.replaceAll("\\p{Cntrl}", "?"));
                send(new ControlMessage(ControlMessage.WARNING, incarnation + " " + message));
            }
        };
    }
}
