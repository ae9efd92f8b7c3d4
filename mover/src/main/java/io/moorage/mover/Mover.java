package io.moorage.mover;

import com.google.common.base.Preconditions;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyServerBuilder;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.admin.jobs.MoverClient;
import io.moorage.client.form.ClusterKeys;
import io.moorage.mover.assignment.StoreLocations;
import io.moorage.mover.jobs.ByteBudget;
import io.moorage.mover.jobs.JobRunner;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.MoverServiceGrpc;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A running mover: a {@link JobRunner}, and the gRPC service by which the operator hands it work. {@code MoverMain} runs it in a pod, and
 * the supervisor of a local cluster and {@code moorage serve} in their own process.
 */
@NullMarked
public final class Mover implements AutoCloseable {
    /** After so long a caller connects again, and so finds the successor of a pod that Kubernetes has given up. */
    private static final long MAX_CONNECTION_SECONDS = 60;

    private final ExecutorService steps = Executors.newCachedThreadPool(DaemonThreads.named("job"));
    private final ExecutorService callThreads = Executors.newFixedThreadPool(4, DaemonThreads.named("mover-call"));
    private final JobRunner runner;
    private final MoverCalls calls;
    private final Server server;

    private Mover(
            ServerBuilder<?> builder,
            @Nullable TlsIdentity identity,
            @Nullable Supplier<ClusterKeys> keys,
            @Nullable Path directory,
            boolean allowsDirectories,
            MeterRegistry registry,
            InstantSource clock)
            throws IOException {
        ByteBudget budget = new ByteBudget(System::nanoTime);
        runner = new JobRunner(budget, steps, System::nanoTime, clock, registry);
        calls = new MoverCalls(
                identity, keys, directory, new StoreLocations(allowsDirectories), runner, budget, registry, clock);
        server = builder.addService(calls)
                .executor(callThreads)
                .maxInboundMessageSize(MoverClient.MAX_MESSAGE_BYTES)
                .build()
                .start();
        runner.start();
    }

    /**
     * Listens, and waits for the operator.
     *
     * @param identity certificate of this process, which the caller closes; null without TLS, which is only for a loopback address
     * @param allowsDirectories whether repositories and cold stores may be directories of this machine
     */
    public static Mover start(
            InetSocketAddress address,
            @Nullable TlsIdentity identity,
            boolean allowsDirectories,
            MeterRegistry registry)
            throws IOException {
        return start(address, identity, allowsDirectories, registry, InstantSource.system());
    }

    /** Like the other {@code start}, with the clock that jobs read. */
    public static Mover start(
            InetSocketAddress address,
            @Nullable TlsIdentity identity,
            boolean allowsDirectories,
            MeterRegistry registry,
            InstantSource clock)
            throws IOException {
        return new Mover(listener(address, identity), identity, null, null, allowsDirectories, registry, clock);
    }

    /** Starts the mover of a local cluster, whose nodes have their data below a directory. */
    public static Mover startLocal(
            InetSocketAddress address, TlsIdentity identity, Path directory, MeterRegistry registry)
            throws IOException {
        return new Mover(
                listener(address, identity), identity, null, directory, true, registry, InstantSource.system());
    }

    private static NettyServerBuilder listener(InetSocketAddress address, @Nullable TlsIdentity identity)
            throws SSLException {
        Preconditions.checkArgument(
                identity != null || address.getAddress().isLoopbackAddress(),
                "a mover without a certificate may only listen on a loopback address, not on %s",
                address);
        NettyServerBuilder builder = NettyServerBuilder.forAddress(address)
                .maxConnectionAge(MAX_CONNECTION_SECONDS, TimeUnit.SECONDS)
                .permitKeepAliveTime(5, TimeUnit.SECONDS);
        if (identity != null) {
            builder.sslContext(serverContext(identity)).intercept(new OperatorOnly());
        }
        return builder;
    }

    /** Starts a mover at {@link InProcess#MOVER}. Its repositories and cold stores may be directories of this machine. */
    public static Mover startInProcess(MeterRegistry registry) throws IOException {
        return startInProcess(registry, null, null);
    }

    /** Like the other one, with the keys for SSE-S3 that the other parts of the process use; null: those that the operator sends. The node has its data below the directory. */
    public static Mover startInProcess(
            MeterRegistry registry, @Nullable Supplier<ClusterKeys> keys, @Nullable Path directory) throws IOException {
        return new Mover(
                InProcess.server(InProcess.MOVER), null, keys, directory, true, registry, InstantSource.system());
    }

    private static SslContext serverContext(TlsIdentity identity) throws SSLException {
        return GrpcSslContexts.configure(SslContextBuilder.forServer(identity.keyManager()))
                .trustManager(identity.peers(Set.of(PeerRole.OPERATOR, PeerRole.API)))
                .clientAuth(ClientAuth.REQUIRE)
                .protocols(TlsIdentity.PEER_PROTOCOL)
                .sessionTimeout(TlsIdentity.PEER_SESSION_SECONDS)
                .build();
    }

    public int port() {
        return server.getPort();
    }

    /** Cancels all jobs, and waits up to 10 s until they have released their locks. */
    @Override
    public void close() {
        server.shutdownNow();
        callThreads.shutdownNow();
        runner.close();
        steps.shutdownNow();
        calls.close();
    }

    /** Lets API servers list jobs, and nothing else. */
    private static final class OperatorOnly implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            String method = call.getMethodDescriptor().getFullMethodName();
            if (method.equals(MoverServiceGrpc.getListJobsMethod().getFullMethodName())
                    || PeerRole.ofPeer(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
                            .equals(Optional.of(PeerRole.OPERATOR))) {
                return next.startCall(call, headers);
            }
            call.close(Status.PERMISSION_DENIED.withDescription(method + " is only for the operator"), new Metadata());
            return new ServerCall.Listener<>() {};
        }
    }
}
