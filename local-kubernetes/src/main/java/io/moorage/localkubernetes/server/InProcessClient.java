package io.moorage.localkubernetes.server;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.http.AsyncBody;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.http.StandardHttpClient;
import io.fabric8.kubernetes.client.http.StandardHttpClientBuilder;
import io.fabric8.kubernetes.client.http.StandardHttpRequest;
import io.fabric8.kubernetes.client.http.StandardWebSocketBuilder;
import io.fabric8.kubernetes.client.http.WebSocket;
import io.fabric8.kubernetes.client.http.WebSocketResponse;
import io.moorage.crds.Moorage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.util.Fields;
import org.eclipse.jetty.util.UrlEncoded;
import org.jspecify.annotations.NullMarked;

/**
 * An HTTP client for Fabric8 that calls a {@link KubernetesApi} of this process, without a socket. Requests run on threads of their own:
 * an interrupt of the caller would close the file of the store.
 */
@NullMarked
public final class InProcessClient
        extends StandardHttpClient<InProcessClient, InProcessClient.Connector, InProcessClient.ClientBuilder> {
    private static final Executor THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "kubernetes");
        thread.setDaemon(true);
        return thread;
    });

    private final KubernetesApi api;

    private InProcessClient(ClientBuilder builder, KubernetesApi api, AtomicBoolean closed) {
        super(builder, closed);
        this.api = api;
    }

    /** Returns a client of all of Kubernetes' API, whose default namespace is "default". */
    public static KubernetesClient of(KubernetesApi api) {
        Config config = Config.empty();
        config.setMasterUrl("http://in-process/");
        config.setNamespace("default");
        config.setOnlyHttpWatches(true);
        // A late answer only means that the machine is busy, and Fabric8 does not retry an informer that has timed out.
        config.setRequestTimeout(0);
        return Moorage.clientBuilder(false)
                .withConfig(config)
                .withHttpClientFactory(new Connector(api))
                .build();
    }

    @Override
    public CompletableFuture<HttpResponse<AsyncBody>> consumeBytesDirect(
            StandardHttpRequest request, AsyncBody.Consumer<List<ByteBuffer>> consumer) {
        Fields query = new Fields(true);
        if (request.uri().getRawQuery() != null) {
            UrlEncoded.decodeUtf8To(
                    request.uri().getRawQuery(), 0, request.uri().getRawQuery().length(), query);
        }
        InProcessResponse response = new InProcessResponse(request, consumer, THREADS);
        THREADS.execute(() -> api.handle(
                new KubernetesExchange(request.method(), request.uri().getRawPath(), query, response)));
        return response.started();
    }

    @Override
    public CompletableFuture<WebSocketResponse> buildWebSocketDirect(
            StandardWebSocketBuilder request, WebSocket.Listener listener) {
        return CompletableFuture.failedFuture(new IOException("the local Kubernetes serves no WebSockets"));
    }

    /** Closing the API ends the watches. */
    @Override
    protected void doClose() {}

    record Connector(KubernetesApi api) implements HttpClient.Factory {
        @Override
        public ClientBuilder newBuilder() {
            return new ClientBuilder(this);
        }

        /** Leaves out TLS, proxies and credentials. */
        @Override
        public ClientBuilder newBuilder(Config config) {
            return newBuilder();
        }
    }

    static final class ClientBuilder extends StandardHttpClientBuilder<InProcessClient, Connector, ClientBuilder> {
        ClientBuilder(Connector connector) {
            super(connector);
        }

        @Override
        public InProcessClient build() {
            return new InProcessClient(
                    this, clientFactory.api(), client == null ? new AtomicBoolean() : client.getClosed());
        }

        @Override
        protected ClientBuilder newInstance(Connector connector) {
            return new ClientBuilder(connector);
        }
    }
}
