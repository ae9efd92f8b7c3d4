package io.moorage.api.http;

import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.VirtualThreads;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.NullMarked;

/** A port for clients, with the workarounds for threads and idle timeouts that {@code docs/development/upstream/jetty.md} describes. */
@NullMarked
final class ClientConnector extends ServerConnector {
    ClientConnector(Server jetty, ConnectionFactory... protocols) {
        super(jetty, protocols);
    }

    /**
     * Returns the executor of virtual threads, if the pool has one. Connections run a request here if its bytes are buffered already:
     * after the search for a PROXY header, or behind another request. Jetty would use the few platform threads of the selectors.
     */
    @Override
    public Executor getExecutor() {
        return VirtualThreads.getExecutor(super.getExecutor());
    }

    @Override
    protected SelectorManager newSelectorManager(Executor ofRequests, Scheduler scheduler, int selectors) {
        return super.newSelectorManager(getServer().getThreadPool(), scheduler, selectors);
    }

    @Override
    protected SocketChannelEndPoint newEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
        SocketChannelEndPoint socket = new SlowReaderEndPoint(channel, selector, key, getScheduler());
        socket.setIdleTimeout(getIdleTimeout());
        return socket;
    }

    /**
     * Distinguishes a slow reader from an idle one. Buffers hide a reader's progress in two ways:
     *
     * <ul>
     *   <li>Linux reports a socket as writable only when a third of its buffer is free, but accepts bytes sooner. So the check for
     *       idleness first retries the blocked write.
     *   <li>The client's kernel and proxies also ask for more only when much of their buffers is free. They hold no more than was sent,
     *       so a blocked write may wait longer on a connection that has sent more.
     * </ul>
     */
    private static final class SlowReaderEndPoint extends SocketChannelEndPoint {
        private static final long SENT_BYTES_PER_TIMEOUT = 2 << 20;
        private static final long MAX_TIMEOUTS = 10;

        SlowReaderEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler) {
            super(channel, selector, key, scheduler);
        }

        /** Returns the milliseconds until the next check. */
        @Override
        protected long checkIdleTimeout() {
            if (getWriteFlusher().isPending()) {
                getWriteFlusher().completeWrite();
                long timeouts = Math.min(MAX_TIMEOUTS, 1 + getConnection().getBytesOut() / SENT_BYTES_PER_TIMEOUT);
                if (getIdleFor() < timeouts * getIdleTimeout()) {
                    return getIdleTimeout();
                }
            }
            return super.checkIdleTimeout();
        }
    }
}
