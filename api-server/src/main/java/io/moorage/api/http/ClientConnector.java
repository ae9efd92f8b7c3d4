package io.moorage.api.http;

import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.EndPoint;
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
    private final IdleConnections idle;

    ClientConnector(Server jetty, IdleConnections idle, ConnectionFactory... protocols) {
        super(jetty, protocols);
        this.idle = idle;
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
        SocketChannelEndPoint socket = new ClientSocket(
                channel, selector, key, getScheduler(), getExecutor(), getIdleTimeout(), this::isShutdown);
        socket.setIdleTimeout(getIdleTimeout());
        return socket;
    }

    @Override
    protected void onEndPointOpened(EndPoint socket) {
        super.onEndPointOpened(socket);
        idle.add((ClientSocket) socket);
        if (isShutdown()) {
            // Jetty has shortened only the timeouts of the sockets that were open.
            socket.setIdleTimeout(getShutdownIdleTimeout());
        }
    }

    @Override
    protected void onEndPointClosed(EndPoint socket) {
        idle.remove(socket);
        super.onEndPointClosed(socket);
    }
}
