package io.moorage.objectstore;

import com.google.common.base.Strings;
import com.google.common.collect.ImmutableListMultimap;
import com.google.common.primitives.Longs;
import io.moorage.protocol.http.BoundedCall;
import io.moorage.protocol.http.BoundedClient;
import io.moorage.protocol.http.BoundedClient.PeerLimitException;
import io.moorage.protocol.http.BoundedClient.Reply;
import io.moorage.protocol.http.BoundedRequest;
import io.moorage.protocol.http.BoundedRequest.Body;
import io.moorage.protocol.http.BoundedRequest.HttpProxy;
import io.moorage.protocol.http.BoundedRequest.Limits;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.utils.ProxyConfigProvider;

/** Sends the requests of Amazon's library through a {@link BoundedClient}. Thread-safe. */
@NullMarked
record AwsTransport(BoundedClient http, Function<SdkHttpRequest, Limits> limits) implements SdkHttpClient {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(30);

    /** S3 sends only white space while it completes a multipart upload, which can take many minutes. */
    private static final Duration MAX_COMPLETION_LAG = Duration.ofHours(1);

    static AwsTransport forStore(BoundedClient http) {
        return new AwsTransport(http, request -> {
            boolean isCompletion = request.method() == SdkHttpMethod.POST
                    && request.rawQueryParameters().containsKey("uploadId");
            boolean isContent = request.method() == SdkHttpMethod.GET
                    && request.rawQueryParameters().isEmpty();
            return CloudLimits.store(
                    CONNECT_TIMEOUT,
                    SILENCE_TIMEOUT,
                    isCompletion ? MAX_COMPLETION_LAG : CloudLimits.MAX_LAG,
                    isContent
                            ? CloudLimits.maxContentBytes(request.firstMatchingHeader("Range"))
                            : CloudLimits.MAX_DOCUMENT_BYTES);
        });
    }

    static AwsTransport forTokens() {
        return new AwsTransport(BoundedClient.create(), request -> CloudLimits.TOKEN);
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest execution) {
        SdkHttpRequest request = execution.httpRequest();
        ImmutableListMultimap.Builder<String, String> headers = ImmutableListMultimap.builder();
        request.forEachHeader(headers::putAll);
        long length = request.firstMatchingHeader("Content-Length")
                .map(Longs::tryParse)
                .orElse(-1L);
        BoundedCall call = http.prepare(new BoundedRequest(
                request.method().name(),
                request.getUri(),
                headers.build(),
                execution
                        .contentStreamProvider()
                        .map(content ->
                                new Body(length, out -> content.newStream().transferTo(out))),
                limits.apply(request),
                proxy(request.host())));
        return new ExecutableHttpRequest() {
            @Override
            public HttpExecuteResponse call() throws IOException {
                try {
                    return convert(call.send());
                } catch (PeerLimitException e) {
                    // With an IOException as its cause, the library would repeat the request.
                    throw SdkClientException.create(e.getMessage());
                }
            }

            @Override
            public void abort() {
                call.abort();
            }
        };
    }

    /** Returns the proxy that the library's own clients take from http.proxyHost or HTTP_PROXY. */
    private static Optional<HttpProxy> proxy(String host) {
        return Optional.ofNullable(ProxyConfigProvider.fromSystemEnvironmentSettings(true, true, "http"))
                .filter(proxy -> !Strings.isNullOrEmpty(proxy.host()))
                .filter(proxy -> proxy.nonProxyHosts().stream().noneMatch(host.toLowerCase(Locale.ROOT)::matches))
                .map(proxy -> new HttpProxy(
                        proxy.host(),
                        proxy.port(),
                        proxy.userName().orElse(""),
                        proxy.password().orElse("")));
    }

    private static HttpExecuteResponse convert(Reply reply) {
        SdkHttpResponse.Builder head = SdkHttpResponse.builder().statusCode(reply.status());
        reply.headers().forEach(header -> head.appendHeader(header.getKey(), header.getValue()));
        return HttpExecuteResponse.builder()
                .response(head.build())
                .responseBody(AbortableInputStream.create(new ByteArrayInputStream(reply.body())))
                .build();
    }

    @Override
    public void close() {
        // Running requests may finish, and idle connections close by themselves.
    }
}
