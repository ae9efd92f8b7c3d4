package io.moorage.node.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.moorage.node.service.GrpcCalls;
import io.moorage.protocol.bulk.BulkServer;
import io.moorage.protocol.v1.CurrentTermRequest;
import io.moorage.protocol.v1.CurrentTermResponse;
import io.moorage.protocol.v1.ReplicaServiceGrpc;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Asks for the term of a peer of this release, which offers bulk connections, and of an earlier one. */
class PeerClientTest {
    private static final long TERM_BY_HTTP2 = 1;
    private static final long TERM_BY_BULK = 2;

    private final PeerClient client = new PeerClient(null);
    private final List<ServerCallStreamObserver<CurrentTermResponse>> unanswered = new CopyOnWriteArrayList<>();
    private volatile boolean isSilent;
    private BulkServer bulk;
    private Server server;

    @AfterEach
    void stop() {
        client.close();
        bulk.close();
        server.shutdownNow();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSilentPeerConfirmsNothingAndIsAskedAgainLater(boolean offersBulk) throws IOException {
        long term = offersBulk ? TERM_BY_BULK : TERM_BY_HTTP2;
        start(offersBulk);
        awaitTerm(term);

        isSilent = true;
        for (var answer : Stream.generate(() -> ask("peer")).limit(40).toList()) {
            assertThat(answer).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(Optional.empty());
        }
        await().untilAsserted(
                        () -> assertThat(unanswered).isNotEmpty().allMatch(ServerCallStreamObserver::isCancelled));

        isSilent = false;
        awaitTerm(term);
        assertThat(ask("the former node at this address").join()).isEmpty();
    }

    @Test
    void http2TakesOverWhenTheBulkConnectionEnds() throws IOException {
        start(true);
        awaitTerm(TERM_BY_BULK);
        bulk.close();
        awaitTerm(TERM_BY_HTTP2);
    }

    private void awaitTerm(long term) {
        await().untilAsserted(() ->
                assertThat(ask("peer").join().map(CurrentTermResponse::getTerm)).hasValue(term));
    }

    private CompletableFuture<Optional<CurrentTermResponse>> ask(String nodeId) {
        return client.currentTerm(nodeId, "127.0.0.1:" + server.getPort(), ByteString.EMPTY);
    }

    private void start(boolean offersBulk) throws IOException {
        bulk = new BulkServer(answering(TERM_BY_BULK), GrpcCalls.executors(Runnable::run), null);
        server = NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), bulk.credentials())
                .addService(offersBulk ? BulkServer.offer(answering(TERM_BY_HTTP2)) : answering(TERM_BY_HTTP2))
                .build()
                .start();
    }

    private ServerServiceDefinition answering(long term) {
        return new ReplicaServiceGrpc.ReplicaServiceImplBase() {
            @Override
            public void currentTerm(CurrentTermRequest request, StreamObserver<CurrentTermResponse> observer) {
                if (isSilent) {
                    unanswered.add((ServerCallStreamObserver<CurrentTermResponse>) observer);
                } else {
                    observer.onNext(CurrentTermResponse.newBuilder()
                            .setNodeId("peer")
                            .setTerm(term)
                            .build());
                    observer.onCompleted();
                }
            }
        }.bindService();
    }
}
