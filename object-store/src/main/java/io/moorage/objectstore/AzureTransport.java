package io.moorage.objectstore;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.HttpMethod;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.ProxyOptions;
import com.azure.core.util.Configuration;
import com.azure.core.util.CoreUtils;
import com.google.common.base.Strings;
import com.google.common.collect.ImmutableListMultimap;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.http.BoundedCall;
import io.moorage.protocol.http.BoundedClient;
import io.moorage.protocol.http.BoundedClient.PeerLimitException;
import io.moorage.protocol.http.BoundedClient.Reply;
import io.moorage.protocol.http.BoundedRequest;
import io.moorage.protocol.http.BoundedRequest.Body;
import io.moorage.protocol.http.BoundedRequest.HttpProxy;
import io.moorage.protocol.http.BoundedRequest.Limits;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Sends the requests of Microsoft's libraries through a {@link BoundedClient}. Thread-safe. */
@NullMarked
record AzureTransport(BoundedClient http, Function<HttpRequest, Limits> limits) implements HttpClient {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
    private static final HttpHeaderName RANGE = HttpHeaderName.fromString("x-ms-range");
    private static final Pattern NAMES_OPERATION = Pattern.compile("(^|&)(comp|restype)=");

    /** Reactor's threads must not block, and its own pool for blocking work would limit the parallel requests. */
    private static final Executor THREADS = Executors.newCachedThreadPool(DaemonThreads.named("azure-requests"));

    static AzureTransport forStore(BoundedClient http) {
        return new AzureTransport(http, request -> {
            boolean isContent = request.getHttpMethod() == HttpMethod.GET
                    && !NAMES_OPERATION
                            .matcher(Strings.nullToEmpty(request.getUrl().getQuery()))
                            .find();
            return CloudLimits.store(
                    CONNECT_TIMEOUT,
                    CloudLimits.MAX_LAG,
                    CloudLimits.MAX_LAG,
                    isContent
                            ? CloudLimits.maxContentBytes(
                                    Optional.ofNullable(request.getHeaders().getValue(RANGE)))
                            : CloudLimits.MAX_DOCUMENT_BYTES);
        });
    }

    static AzureTransport forTokens() {
        return new AzureTransport(BoundedClient.create(), request -> CloudLimits.TOKEN);
    }

    @Override
    public Mono<HttpResponse> send(HttpRequest request) {
        return Mono.create(result -> THREADS.execute(() -> {
            try {
                BoundedCall call = http.prepare(convert(request));
                result.onCancel(call::abort);
                result.success(new WholeResponse(request, call.send()));
            } catch (PeerLimitException e) {
                // With an IOException as its cause, the library would repeat the request.
                result.error(new IllegalStateException(e.getMessage()));
            } catch (IOException | RuntimeException | Error e) {
                result.error(e);
            }
        }));
    }

    private BoundedRequest convert(HttpRequest request) {
        ImmutableListMultimap.Builder<String, String> headers = ImmutableListMultimap.builder();
        request.getHeaders().stream()
                .filter(header -> header.getValue() != null)
                .forEach(header -> headers.put(header.getName(), header.getValue()));
        return new BoundedRequest(
                request.getHttpMethod().name(),
                URI.create(request.getUrl().toString()),
                headers.build(),
                Optional.ofNullable(request.getBodyAsBinaryData()).map(content -> Body.of(content.toBytes())),
                limits.apply(request),
                proxy(request.getUrl().getHost()));
    }

    /** Returns the proxy that the library's own clients take from system properties. */
    private static Optional<HttpProxy> proxy(String host) {
        return Optional.ofNullable(ProxyOptions.fromConfiguration(Configuration.getGlobalConfiguration(), true))
                .filter(proxy -> proxy.getNonProxyHosts() == null || !host.matches("(?i)" + proxy.getNonProxyHosts()))
                .map(proxy -> new HttpProxy(
                        proxy.getAddress().getHostString(),
                        proxy.getAddress().getPort(),
                        Strings.nullToEmpty(proxy.getUsername()),
                        Strings.nullToEmpty(proxy.getPassword())));
    }

    private static final class WholeResponse extends HttpResponse {
        private final Reply reply;
        private final HttpHeaders headers = new HttpHeaders();

        WholeResponse(HttpRequest request, Reply reply) {
            super(request);
            // The library cannot decode the error page of a proxy, and would not even report its status.
            boolean isErrorPage = reply.status() >= 300
                    && reply.header("Content-Type").orElse("").matches("(?i)text/(html|plain).*");
            this.reply = isErrorPage ? new Reply(reply.status(), reply.headers(), new byte[0]) : reply;
            reply.headers()
                    .forEach(header -> headers.add(HttpHeaderName.fromString(header.getKey()), header.getValue()));
        }

        @Override
        public int getStatusCode() {
            return reply.status();
        }

        @Override
        @SuppressWarnings("deprecation") // It is abstract.
        public @Nullable String getHeaderValue(String name) {
            return headers.getValue(name);
        }

        @Override
        public HttpHeaders getHeaders() {
            return headers;
        }

        @Override
        public Flux<ByteBuffer> getBody() {
            return getBodyAsByteArray().map(ByteBuffer::wrap).flux();
        }

        @Override
        public Mono<byte[]> getBodyAsByteArray() {
            return reply.body().length == 0 ? Mono.empty() : Mono.just(reply.body());
        }

        @Override
        public Mono<String> getBodyAsString() {
            return getBodyAsByteArray()
                    .map(bytes -> CoreUtils.bomAwareToString(bytes, headers.getValue(HttpHeaderName.CONTENT_TYPE)));
        }

        @Override
        public Mono<String> getBodyAsString(Charset charset) {
            return getBodyAsByteArray().map(bytes -> new String(bytes, charset));
        }
    }
}
