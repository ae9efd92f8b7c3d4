package io.moorage.mount.linux;

import io.moorage.protocol.DaemonThreads;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a daemon's {@link PageRefresh}es from the holder's process. They wait for reads that the daemon has yet to answer. A daemon that
 * was killed during such a wait of its own could never exit, so no successor would start and answer those reads. Thread-safe.
 */
@NullMarked
public final class PageRefresher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PageRefresher.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int POLLS = 60;

    private final UnixSocket listener;
    private final ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("page-refresher"));
    private volatile boolean closed;

    /** Listens in a state directory, in place of any earlier holder. */
    public PageRefresher(Path stateDirectory) throws IOException {
        listener = UnixSocket.listen(socketIn(stateDirectory));
        threads.execute(this::acceptRequests);
    }

    private static Path socketIn(Path stateDirectory) {
        return stateDirectory.resolve("holder.sock");
    }

    /** For a daemon: has the holder send a refresh. Returns false if there is no holder. */
    static boolean ask(Path stateDirectory, Descriptor connection, PageRefresh refresh, BooleanSupplier isOutage) {
        try (UnixSocket holder = UnixSocket.connect(socketIn(stateDirectory))) {
            holder.send(refresh.toBytes(), connection);
            awaitAnswer(holder, TIMEOUT, isOutage);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** During an outage, reads keep their pages locked for as long as they wait for the cluster. So each outage restarts the timeout. */
    static void awaitAnswer(UnixSocket holder, Duration timeout, BooleanSupplier isOutage) throws IOException {
        for (int polls = 0; polls < POLLS; ) {
            try {
                holder.receive(timeout.dividedBy(POLLS));
                return;
            } catch (SocketTimeoutException e) {
                polls = isOutage.getAsBoolean() ? 0 : polls + 1;
            }
        }
        throw new Errno(Errno.EIO, "the kernel has not dropped outdated pages within " + timeout.toSeconds() + " s");
    }

    private void acceptRequests() {
        try {
            listener.acceptUntil(() -> closed, daemon -> threads.execute(() -> answer(daemon)));
        } finally {
            threads.shutdown();
        }
    }

    private static void answer(UnixSocket daemon) {
        try (daemon) {
            UnixSocket.Received request = daemon.receive(TIMEOUT);
            if (request.descriptor() != null) {
                try (Descriptor connection = request.descriptor()) {
                    PageRefresh.parse(request.bytes()).sendTo(connection);
                }
                daemon.send(new byte[1], null);
            }
        } catch (IOException e) {
            LOG.debug("A daemon has left", e);
        }
    }

    @Override
    public void close() {
        closed = true;
        listener.shutDown();
    }
}
