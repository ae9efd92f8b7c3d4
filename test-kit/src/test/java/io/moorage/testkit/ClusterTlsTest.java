package io.moorage.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.moorage.client.EntryReader;
import io.moorage.client.rpc.NodeChannels;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.bulk.BulkChannel;
import io.moorage.protocol.bulk.BulkMethods;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.ExtentServiceGrpc;
import io.moorage.protocol.v1.NodeServiceGrpc;
import io.moorage.protocol.v1.ReadExtentsRequest;
import io.moorage.protocol.v1.ReplicaServiceGrpc;
import io.moorage.protocol.v1.StoreServiceGrpc;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A cluster whose nodes and client use TLS: who may call what, and replacing certificates and CAs under load. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClusterTlsTest {
    private static final String CLUSTER = "test";
    private static final Set<PeerRole> CALLERS =
            EnumSet.of(PeerRole.NODE, PeerRole.API, PeerRole.OPERATOR, PeerRole.MOVER);
    private static final byte[] HTTP2_PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** For clients that only the server shall refuse. */
    private static final TrustManager ANY_SERVER =
            InsecureTrustManagerFactory.INSTANCE.getTrustManagers()[0];

    @TempDir
    static Path directory;

    private TestCertificates authority = new TestCertificates();
    private InProcessCluster cluster;

    /** A node does not start while its key has been replaced and its certificate has not. */
    private final Semaphore filesOfFirstNode = new Semaphore(1, true);

    @BeforeAll
    void start() throws Exception {
        cluster = new InProcessCluster(directory, 3, Map.of(), authority);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    static Stream<MethodDescriptor<?, ?>> methods() {
        return Stream.of(
                        StoreServiceGrpc.getServiceDescriptor(),
                        ExtentServiceGrpc.getServiceDescriptor(),
                        NodeServiceGrpc.getServiceDescriptor(),
                        ReplicaServiceGrpc.getServiceDescriptor())
                .map(ServiceDescriptor::getMethods)
                .flatMap(Collection::stream);
    }

    private static Set<PeerRole> allowed(MethodDescriptor<?, ?> method) {
        if (method.getServiceName().equals(ReplicaServiceGrpc.SERVICE_NAME)) {
            return EnumSet.of(PeerRole.NODE);
        }
        if (method.equals(NodeServiceGrpc.getRewriteReplicaMethod())) {
            return EnumSet.of(PeerRole.NODE, PeerRole.OPERATOR, PeerRole.MOVER);
        }
        if (Set.of("GetKeys", "SetKeys").contains(method.getBareMethodName())) {
            return EnumSet.of(PeerRole.NODE, PeerRole.OPERATOR);
        }
        if (Set.of("ListDoubtful", "ResolveDoubtful").contains(method.getBareMethodName())) {
            return EnumSet.of(PeerRole.API, PeerRole.OPERATOR);
        }
        if (Set.of("EraseReplica", "AllowFormat").contains(method.getBareMethodName())) {
            return EnumSet.of(PeerRole.OPERATOR);
        }
        boolean isForAll =
                method.equals(NodeServiceGrpc.getDescribeMethod()) || method.equals(ExtentServiceGrpc.getReadMethod());
        if (isForAll) {
            return CALLERS;
        }
        boolean isAdministration = method.getServiceName().equals(NodeServiceGrpc.SERVICE_NAME)
                && !method.equals(NodeServiceGrpc.getTransferLeadershipMethod());
        return isAdministration
                ? EnumSet.of(PeerRole.API, PeerRole.OPERATOR)
                : EnumSet.of(PeerRole.API, PeerRole.OPERATOR, PeerRole.MOVER);
    }

    @ParameterizedTest
    @MethodSource("methods")
    void everyMethodIsForItsRolesOnly(MethodDescriptor<? extends Message, ?> method) throws Exception {
        for (PeerRole role : CALLERS) {
            try (TlsIdentity identity = TlsIdentity.open(authority.issue(directory, role))) {
                Status status = callAs(identity, method);
                Status.Code answer = status.getCode();
                if (allowed(method).contains(role)) {
                    assertThat(answer)
                            .as(role + ": " + status)
                            .isNotIn(Status.Code.PERMISSION_DENIED, Status.Code.UNAVAILABLE);
                } else {
                    assertThat(answer).as(role + ": " + status).isEqualTo(Status.Code.PERMISSION_DENIED);
                }
            }
        }
        // Without TLS.
        assertThat(callAs(null, method).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    /** Calls a method with an empty request. */
    private <T extends Message> Status callAs(TlsIdentity identity, MethodDescriptor<T, ?> method) throws Exception {
        ManagedChannel channel = Grpc.newChannelBuilder(
                        cluster.serviceAddresses().get(0), TlsIdentity.credentialsForNodes(identity))
                .build();
        try {
            return call(channel, method);
        } finally {
            channel.shutdownNow();
        }
    }

    private static <T extends Message, R> Status call(ManagedChannel channel, MethodDescriptor<T, R> method)
            throws Exception {
        return call(channel, method, CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS));
    }

    @SuppressWarnings("unchecked")
    private static <T, R> Status call(Channel channel, MethodDescriptor<T, R> method, CallOptions options)
            throws Exception {
        CompletableFuture<Status> result = new CompletableFuture<>();
        ClientCall<T, R> call = channel.newCall(method, options);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        result.complete(status);
                    }
                },
                new Metadata());
        call.request(Integer.MAX_VALUE);
        if (method.getType().clientSendsOneMessage()) {
            call.sendMessage((T)
                    ((MethodDescriptor.PrototypeMarshaller<T>) method.getRequestMarshaller()).getMessagePrototype());
        }
        call.halfClose();
        return result.get(30, TimeUnit.SECONDS);
    }

    @Test
    void bulkConnectionsCheckRolesToo() throws Exception {
        for (PeerRole role : CALLERS) {
            try (TlsIdentity identity = TlsIdentity.open(authority.issue(directory, role));
                    NodeChannels channels = new NodeChannels(identity, 4)) {
                BulkChannel channel = awaitBulkConnection(channels);

                assertThat(call(channel, BulkMethods.READ, CallOptions.DEFAULT).getCode())
                        .as(role.name())
                        .isEqualTo(Status.Code.INVALID_ARGUMENT);
                assertThat(call(channel, BulkMethods.WRITE, CallOptions.DEFAULT).getCode())
                        .as(role.name())
                        .isEqualTo(role == PeerRole.NODE ? Status.Code.PERMISSION_DENIED : Status.Code.OK);
            }
        }
    }

    /** Reads a file from node 0, until that has led to a bulk connection. */
    private BulkChannel awaitBulkConnection(NodeChannels channels) throws IOException {
        VolumeStore volume = cluster.volume("load");
        TestFiles.put(volume, "bulk", new byte[100_000], io.moorage.client.CallOptions.DEFAULT);
        ReadExtentsRequest.Builder read = ReadExtentsRequest.newBuilder()
                .setGroupId(volume.volume().group().toBytes())
                .setVolumeId(volume.volume().id());
        try (EntryReader file =
                volume.open("bulk", io.moorage.client.CallOptions.DEFAULT).orElseThrow()) {
            read.addAllRanges(file.entry().getExtentsList());
        }
        BulkChannel channel = channels.bulk(cluster.serviceAddresses().get(0));
        await().atMost(Duration.ofSeconds(30))
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .until(() -> {
                    ExtentServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(20, TimeUnit.SECONDS)
                            .read(read.build())
                            .forEachRemaining(part -> {});
                    return channel.hasBulkConnection();
                });
        return channel;
    }

    @Test
    void bulkConnectionsRefuseStrangers() throws Exception {
        Path peer = authority.issue(directory, PeerRole.API);
        assertThat(admitsBulk(peer(peer))).isTrue();

        new TestCertificates().issue(peer, PeerRole.API.uri(CLUSTER, "default"), Duration.ofHours(1));
        assertThat(admitsBulk(peer(peer))).as("of another CA").isFalse();
        assertThat(admitsBulk(peer(authority.issue(directory, PeerRole.METRICS))))
                .as("of another role")
                .isFalse();
        assertThat(admitsBulk(peer(null, ANY_SERVER))).as("without certificate").isFalse();
    }

    /** Returns whether node 0 sends a heartbeat. */
    private boolean admitsBulk(SSLContext peer) throws IOException {
        try (Socket plain = new Socket("127.0.0.1", cluster.port(0, "SERVICE"))) {
            plain.setSoTimeout(10_000);
            plain.getOutputStream().write("MOORAGE1".getBytes(StandardCharsets.US_ASCII));
            try (Socket socket = peer.getSocketFactory().createSocket(plain, "127.0.0.1", plain.getPort(), true)) {
                return socket.getInputStream().read() >= 0;
            }
        } catch (SSLException | SocketException e) {
            return false;
        }
    }

    @ParameterizedTest
    @CsvSource({"SERVICE, NODE API OPERATOR MOVER", "RAFT, NODE", "METRICS, OPERATOR METRICS"})
    void everyPortRefusesStrangers(String port, String allowed) throws Exception {
        int number = cluster.port(0, port);
        for (PeerRole role : PeerRole.values()) {
            assertThat(admits(number, peer(authority.issue(directory, role))))
                    .as(role.name())
                    .isEqualTo(List.of(allowed.split(" ")).contains(role.name()));
        }
        PeerRole role = PeerRole.valueOf(allowed.split(" ")[0]);
        String uri = role.uri(CLUSTER, "default");
        Path peer = authority.issue(directory, role);
        new TestCertificates().issue(peer, uri, Duration.ofHours(1));
        assertThat(admits(number, peer(peer))).as("of another CA").isFalse();
        authority.issue(peer, uri, Duration.ofSeconds(-1));
        assertThat(admits(number, peer(peer))).as("expired").isFalse();
        authority.issue(peer, role.uri("other", "default"), Duration.ofHours(1));
        assertThat(admits(number, peer(peer))).as("of another cluster").isFalse();
        assertThat(admits(number, peer(null, ANY_SERVER)))
                .as("without certificate")
                .isFalse();
    }

    private static SSLContext peer(Path certificate) throws Exception {
        try (TlsIdentity identity = TlsIdentity.open(certificate)) {
            return peer(identity.keyManager(), ANY_SERVER);
        }
    }

    /** Returns a client that resumes sessions if the server lets it. */
    private static SSLContext peer(KeyManager certificate, TrustManager trust) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(certificate == null ? null : new KeyManager[] {certificate}, new TrustManager[] {trust}, null);
        return context;
    }

    /** Returns whether the server answers anything. */
    private static boolean admits(int port, SSLContext peer) throws IOException {
        try (SSLSocket socket = (SSLSocket) peer.getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.setSoTimeout(10_000);
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            socket.getOutputStream().write(HTTP2_PREFACE);
            return socket.getInputStream().read() >= 0;
        } catch (SSLException | SocketException e) {
            return false;
        }
    }

    @Test
    void healthPortServesNothingElse() throws Exception {
        ManagedChannel channel = Grpc.newChannelBuilderForAddress(
                        "127.0.0.1", cluster.port(0, "HEALTH"), InsecureChannelCredentials.create())
                .build();
        try {
            assertThat(HealthGrpc.newBlockingStub(channel)
                            .check(HealthCheckRequest.getDefaultInstance())
                            .getStatus())
                    .isEqualTo(ServingStatus.SERVING);
            assertThat(call(channel, NodeServiceGrpc.getDescribeMethod()).getCode())
                    .isEqualTo(Status.Code.UNIMPLEMENTED);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void certificatesAreReplacedUnderLoad() throws Exception {
        Duration lifetime = Duration.ofSeconds(12);
        Instant firstExpiry = Instant.now().plus(lifetime);
        try (Load load = new Load("renewal")) {
            CompletableFuture<Void> restart = CompletableFuture.runAsync(
                    () -> {
                        await().atMost(lifetime.multipliedBy(2))
                                .until(() -> Instant.now().isAfter(firstExpiry));
                        assertThat(cluster.identity().expires())
                                .isBefore(Instant.now().plus(lifetime));
                        restartNode();
                    },
                    Thread::startVirtualThread);
            await().atMost(Duration.ofMinutes(1))
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofSeconds(3))
                    .until(() -> {
                        reissue(authority, lifetime);
                        return restart.isDone();
                    });
            restart.join();
            reissue(authority, Duration.ofDays(1));
            load.awaitMore();
        }
    }

    /** Trusts the new CA beside the old one, replaces all certificates, and withdraws the old CA. */
    @Test
    void authorityIsReplacedUnderLoad() throws Exception {
        TestCertificates next = new TestCertificates();
        Map<String, SSLContext> oldPeers = peers(authority);
        Map<String, SSLContext> newPeers = peers(next);
        awaitAdmission(oldPeers, true);
        try (Load load = new Load("authority");
                TlsIdentity onlyNext = TlsIdentity.open(next.issue(directory, PeerRole.API))) {
            trust(authority, next);
            awaitAdmission(newPeers, true);
            await().until(() -> cluster.identity().peers(CALLERS).getAcceptedIssuers().length == 2);
            load.awaitMore();

            reissue(next, Duration.ofHours(40));
            SSLContext peer = peer(onlyNext.keyManager(), onlyNext.servers(EnumSet.of(PeerRole.NODE)));
            awaitAdmission(Map.of("SERVICE", peer), true);
            await().until(() ->
                    cluster.identity().expires().isAfter(Instant.now().plus(Duration.ofHours(30))));
            load.awaitMore();

            trust(next);
            awaitAdmission(oldPeers, false);
            awaitAdmission(newPeers, true);
            assertThat(admitsBulk(oldPeers.get("SERVICE"))).isFalse();
            try (NodeChannels channels = new NodeChannels(cluster.identity(), 4)) {
                awaitBulkConnection(channels);
            }
            restartNode();
            load.awaitMore();
        } finally {
            authority = next;
        }
    }

    /** Returns a client for each port. */
    private static Map<String, SSLContext> peers(TestCertificates issuer) throws Exception {
        return Map.of(
                "SERVICE", peer(issuer.issue(directory, PeerRole.API)),
                "RAFT", peer(issuer.issue(directory, PeerRole.NODE)),
                "METRICS", peer(issuer.issue(directory, PeerRole.METRICS)));
    }

    private void awaitAdmission(Map<String, SSLContext> peers, boolean isAdmitted) {
        for (int i = 0; i < 3; i++) {
            int node = i;
            peers.forEach((port, peer) -> await(port + " of node " + node)
                    .atMost(Duration.ofSeconds(20))
                    .until(() -> admits(cluster.port(node, port), peer) == isAdmitted));
        }
    }

    private void reissue(TestCertificates issuer, Duration lifetime) throws IOException {
        List<Path> directories = cluster.tlsDirectories();
        for (Path tls : directories) {
            PeerRole role = tls.equals(directories.get(3)) ? PeerRole.API : PeerRole.NODE;
            if (!tls.equals(directories.getFirst())) {
                issuer.issue(tls, role.uri(CLUSTER, "default"), lifetime);
            } else if (filesOfFirstNode.tryAcquire()) {
                try {
                    issuer.issue(tls, role.uri(CLUSTER, "default"), lifetime);
                } finally {
                    filesOfFirstNode.release();
                }
            }
        }
    }

    private void trust(TestCertificates... authorities) throws IOException {
        for (Path tls : cluster.tlsDirectories()) {
            TestCertificates.trust(tls, authorities);
        }
    }

    /** All connections of the node are new ones then. */
    private void restartNode() {
        cluster.stop(0);
        filesOfFirstNode.acquireUninterruptibly();
        try {
            cluster.start(0);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        } finally {
            filesOfFirstNode.release();
        }
        cluster.awaitReady("load");
    }

    /** Writes and reads through one client, and through a new one for each file. */
    private final class Load implements AutoCloseable {
        private final AtomicInteger files = new AtomicInteger();
        private final List<CompletableFuture<Void>> workers = new ArrayList<>();
        private volatile boolean isStopped;

        private Load(String prefix) {
            VolumeStore volume = cluster.volume("load");
            workers.add(run(() -> store(volume, prefix + "/old")));
            workers.add(run(() -> {
                try (MoorageClient client = new MoorageClient(cluster.serviceAddresses(), 1, cluster.identity())) {
                    store(client.store(volume.volume()), prefix + "/new");
                }
                return null;
            }));
        }

        private CompletableFuture<Void> run(Callable<Void> step) {
            return CompletableFuture.runAsync(
                    () -> {
                        while (!isStopped) {
                            try {
                                step.call();
                            } catch (Exception e) {
                                throw new IllegalStateException(e);
                            }
                            files.incrementAndGet();
                        }
                    },
                    task -> new Thread(task, "load").start());
        }

        /** Writes 100 KB, which go into extents on all nodes, and reads them. */
        private Void store(VolumeStore volume, String key) throws IOException {
            byte[] content = TestFiles.content(key, 100_000);
            TestFiles.put(volume, key, content, io.moorage.client.CallOptions.DEFAULT);
            assertThat(TestFiles.get(volume, key, io.moorage.client.CallOptions.DEFAULT))
                    .isEqualTo(content);
            return null;
        }

        /** Waits for 20 more files; fails if one could not be stored. */
        private void awaitMore() {
            int before = files.get();
            await().atMost(Duration.ofSeconds(60)).until(() -> {
                workers.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
                return files.get() >= before + 20;
            });
        }

        @Override
        public void close() {
            isStopped = true;
            workers.forEach(CompletableFuture::join);
        }
    }
}
