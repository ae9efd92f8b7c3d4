package io.moorage.objectstore;

import com.google.api.client.http.HttpTransport;
import com.google.api.client.http.LowLevelHttpRequest;
import com.google.api.client.http.LowLevelHttpResponse;
import com.google.common.base.Strings;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import io.moorage.protocol.http.BoundedCall;
import io.moorage.protocol.http.BoundedClient;
import io.moorage.protocol.http.BoundedClient.Reply;
import io.moorage.protocol.http.BoundedRequest;
import io.moorage.protocol.http.BoundedRequest.Body;
import io.moorage.protocol.http.BoundedRequest.Limits;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sends the requests of Google's libraries through a {@link BoundedClient}. The libraries choose the timeouts. Thread-safe. */
@NullMarked
final class GoogleTransport extends HttpTransport {
    /** For the metadata server and the token services. The CAs of a store's Secret are not for them. */
    static final GoogleTransport FOR_TOKENS = new GoogleTransport(BoundedClient.create(), false);

    private final BoundedClient http;
    private final boolean isForStore;

    private GoogleTransport(BoundedClient http, boolean isForStore) {
        this.http = http;
        this.isForStore = isForStore;
    }

    static GoogleTransport forStore(BoundedClient http) {
        return new GoogleTransport(http, true);
    }

    @Override
    protected LowLevelHttpRequest buildRequest(String method, String url) throws IOException {
        try {
            return new Outgoing(method, URI.create(url));
        } catch (IllegalArgumentException e) {
            throw new IOException("the endpoint or the target of a redirect is not a URL");
        }
    }

    private final class Outgoing extends LowLevelHttpRequest {
        private final String method;
        private final URI uri;
        private final ListMultimap<String, String> headers = LinkedListMultimap.create();
        private Duration connect = CloudLimits.TOKEN.connect();
        private Duration silence = CloudLimits.TOKEN.silence();

        Outgoing(String method, URI uri) {
            this.method = method;
            this.uri = uri;
        }

        @Override
        public void addHeader(String name, String value) {
            headers.put(name, value);
        }

        @Override
        public void setTimeout(int connectMs, int readMs) {
            connect = Duration.ofMillis(connectMs);
            silence = Duration.ofMillis(readMs);
        }

        @Override
        @SuppressWarnings("deprecation") // The library offers a body only as its deprecated StreamingContent.
        public LowLevelHttpResponse execute() throws IOException {
            Optional<Body> body = Optional.ofNullable(getStreamingContent())
                    .map(content -> new Body(getContentLength(), content::writeTo));
            if (body.isPresent()) {
                Optional.ofNullable(getContentType()).ifPresent(type -> addHeader("Content-Type", type));
                Optional.ofNullable(getContentEncoding()).ifPresent(coding -> addHeader("Content-Encoding", coding));
            }
            BoundedCall call = http.prepare(new BoundedRequest(method, uri, headers, body, limits()));
            Reply reply = call.send();
            // The library would decompress without a limit.
            boolean isCompressed = reply.body().length > 0
                    && reply.header("Content-Encoding").orElse("").matches("(?i)(x-)?gzip");
            return new Incoming(isCompressed ? new Reply(reply.status(), reply.headers(), call.gunzip(reply)) : reply);
        }

        private Limits limits() {
            if (!isForStore) {
                return new Limits(connect, silence, CloudLimits.TOKEN.time(), 0, CloudLimits.TOKEN.maxBodyBytes());
            }
            boolean isContent = Strings.nullToEmpty(uri.getRawQuery()).contains("alt=media");
            return CloudLimits.store(
                    connect,
                    silence,
                    CloudLimits.MAX_LAG,
                    isContent
                            ? CloudLimits.maxContentBytes(
                                    headers.get("Range").stream().findFirst())
                            : CloudLimits.MAX_DOCUMENT_BYTES);
        }
    }

    private static final class Incoming extends LowLevelHttpResponse {
        private final Reply reply;

        Incoming(Reply reply) {
            this.reply = reply;
        }

        @Override
        public InputStream getContent() {
            return new ByteArrayInputStream(reply.body());
        }

        @Override
        public @Nullable String getContentEncoding() {
            return null;
        }

        @Override
        public long getContentLength() {
            return reply.body().length;
        }

        @Override
        public @Nullable String getContentType() {
            return reply.header("Content-Type").orElse(null);
        }

        @Override
        public @Nullable String getStatusLine() {
            return null;
        }

        @Override
        public int getStatusCode() {
            return reply.status();
        }

        @Override
        public @Nullable String getReasonPhrase() {
            return null;
        }

        @Override
        public int getHeaderCount() {
            return reply.headers().size();
        }

        @Override
        public String getHeaderName(int index) {
            return reply.headers().get(index).getKey();
        }

        @Override
        public String getHeaderValue(int index) {
            return reply.headers().get(index).getValue();
        }
    }
}
