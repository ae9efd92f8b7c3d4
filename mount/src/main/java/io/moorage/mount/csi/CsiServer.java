package io.moorage.mount.csi;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.moorage.protocol.DaemonThreads;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Serves gRPC on a Unix socket that only the user of this process can open. */
@NullMarked
final class CsiServer implements AutoCloseable {
    /** Calls block while they wait for the operator or an API server. */
    private static final int THREADS = 32;

    private static final int MAX_CALLS_PER_CONNECTION = 256;
    private static final long DRAIN_SECONDS = 3;

    private final Path socket;
    private final EventLoopGroup loop =
            new MultiThreadIoEventLoopGroup(1, DaemonThreads.named("csi-socket"), NioIoHandler.newFactory());
    private final ExecutorService calls = Executors.newFixedThreadPool(THREADS, DaemonThreads.named("csi-call"));
    private final Server server;

    /** Replaces the socket that an earlier process has left. */
    CsiServer(Path socket, BindableService... services) throws IOException {
        this.socket = socket;
        NettyServerBuilder builder = NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(socket))
                .channelType(NioServerDomainSocketChannel.class)
                .withChildOption(ChannelOption.SO_KEEPALIVE, null)
                .bossEventLoopGroup(loop)
                .workerEventLoopGroup(loop)
                .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
                .executor(calls);
        for (BindableService service : services) {
            builder.addService(service);
        }
        Files.deleteIfExists(socket);
        server = builder.build().start();
        Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
    }

    /** Removes the socket, and gives running calls 3 s. Their callers repeat those that take longer. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored")
    public void close() throws IOException {
        try {
            Files.deleteIfExists(socket);
            server.shutdown().awaitTermination(DRAIN_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            server.shutdownNow();
            calls.shutdown();
            loop.shutdownGracefully(0, DRAIN_SECONDS, TimeUnit.SECONDS);
        }
    }
}
