package io.moorage.protocol.http;

import com.google.common.io.ByteStreams;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.http.BoundedClient.OpenReply;
import io.moorage.protocol.http.BoundedClient.PeerLimitException;
import io.moorage.protocol.http.BoundedClient.Reply;
import io.moorage.protocol.http.BoundedRequest.Body;
import io.moorage.protocol.http.BoundedRequest.HttpProxy;
import io.moorage.protocol.http.BoundedRequest.Limits;
import io.moorage.protocol.tasks.Timers;
import io.moorage.protocol.text.DurationText;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import org.apache.hc.client5.http.auth.AuthScope;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.auth.BasicScheme;
import org.apache.hc.client5.http.impl.auth.CredentialsProviderBuilder;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.HttpHeaders;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.MessageConstraintException;
import org.apache.hc.core5.http.io.entity.EntityTemplate;
import org.apache.hc.core5.io.Closer;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One request of a {@link BoundedClient}. One thread sends it, once; any thread may abort it. */
@NullMarked
public final class BoundedCall {
    /** More of an error's body, or of one that is not needed, is not read. */
    private static final int MAX_ERROR_BYTES = 64 << 10;

    /** Bodies move in steps of this size, so that a slow link shows progress. */
    private static final int STEP_BYTES = 64 << 10;

    private static final long CHECK_INTERVAL_MS = 250;
    private static final ScheduledThreadPoolExecutor DEADLINES = Timers.named("http-deadlines");

    static {
        DEADLINES.setRemoveOnCancelPolicy(true);
    }

    private final CloseableHttpClient http;
    private final BoundedRequest request;
    private final ProxyChoice proxies;
    private final Limits limits;
    private final Runnable afterwards;
    private final HttpUriRequestBase message;
    private volatile long deadlineNanos;
    private volatile boolean isOverdue;
    private @Nullable ScheduledFuture<?> watch;
    private @Nullable ClassicHttpResponse response;

    private interface BodyReader {
        byte[] read(int status, HttpEntity entity) throws IOException;
    }

    /** Returns the proxy of a request; empty leaves the choice to the client's route planner. */
    interface ProxyChoice {
        Optional<HttpProxy> of(BoundedRequest request) throws IOException;
    }

    BoundedCall(CloseableHttpClient http, BoundedRequest request, ProxyChoice proxies, Runnable afterwards) {
        this.proxies = proxies;
        this.http = http;
        this.request = request;
        this.limits = request.limits();
        this.afterwards = afterwards;
        this.message = new HttpUriRequestBase(request.method(), request.uri());
    }

    /**
     * Returns the response, whatever its status.
     *
     * @throws PeerLimitException if it exceeds a limit
     */
    public Reply send() throws IOException {
        return exchange((status, entity) -> {
            if (status >= 300) {
                return read(entity, MAX_ERROR_BYTES);
            }
            if (entity.getContentLength() > limits.maxBodyBytes()) {
                throw bodyTooLong();
            }
            return checkLength(read(entity, limits.maxBodyBytes() + 1));
        });
    }

    /** Like {@link #send}, but ignores the body, also one that is broken or endless. */
    public int sendForStatus() throws IOException {
        return exchange((status, entity) -> {
                    // Reading a short body saves the connection for the next request.
                    if (entity.getContentLength() >= 0 && entity.getContentLength() < MAX_ERROR_BYTES) {
                        try {
                            return read(entity, MAX_ERROR_BYTES);
                        } catch (IOException e) {
                            // The status has arrived.
                        }
                    }
                    return new byte[0];
                })
                .status();
    }

    /** Returns the body of a reply to this call that has the Content-Encoding gzip. The limit applies to the result too. */
    public byte[] gunzip(Reply reply) throws IOException {
        try (InputStream plain = new GZIPInputStream(new ByteArrayInputStream(reply.body()))) {
            return reply.status() >= 300
                    ? plain.readNBytes(MAX_ERROR_BYTES)
                    : checkLength(plain.readNBytes(limits.maxBodyBytes() + 1));
        }
    }

    /** Makes the sending thread fail with an IOException. Does nothing once the response has been read to its end. */
    public void abort() {
        message.cancel();
    }

    /**
     * Returns a response whose body the caller reads as a stream, without the limit of its length. The caller must close the body. The body
     * of a response that is not successful ends after 64 KiB.
     */
    public OpenReply open() throws IOException {
        try {
            ClassicHttpResponse head = begin();
            HttpEntity entity = head.getEntity();
            InputStream content = entity == null ? InputStream.nullInputStream() : entity.getContent();
            return new OpenReply(
                    head.getCode(),
                    headers(head),
                    new OpenBody(head.getCode() >= 300 ? ByteStreams.limit(content, MAX_ERROR_BYTES) : content));
        } catch (IOException | IllegalStateException e) {
            end();
            throw explain(e);
        }
    }

    /** Reading it to its end gives the connection back to the pool. */
    private final class OpenBody extends FilterInputStream {
        OpenBody(InputStream content) {
            super(content);
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            try {
                int count = in.read(bytes, offset, length);
                earnTime(Math.max(0, count));
                return count;
            } catch (IOException | IllegalStateException e) {
                throw explain(e);
            }
        }

        @Override
        public void close() {
            end();
        }
    }

    private Reply exchange(BodyReader reader) throws IOException {
        try {
            ClassicHttpResponse head = begin();
            HttpEntity entity = head.getEntity();
            return new Reply(
                    head.getCode(), headers(head), entity == null ? new byte[0] : reader.read(head.getCode(), entity));
        } catch (IOException | IllegalStateException e) {
            throw explain(e);
        } finally {
            end();
        }
    }

    private ClassicHttpResponse begin() throws IOException {
        HttpClientContext context = compose();
        deadlineNanos = System.nanoTime() + limits.time().toNanos();
        watch = DEADLINES.scheduleWithFixedDelay(
                this::abortIfOverdue, CHECK_INTERVAL_MS, CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
        ClassicHttpResponse head = http.executeOpen(null, message, context);
        response = head;
        if (context.getRequest() == null) {
            // The request was not sent, because there is no tunnel.
            // HttpClient returns the proxy's answer as the peer's, and a 404 would pass for a missing object.
            throw new IOException("the proxy refused to connect to "
                    + request.peer() + " (status " + head.getCode()
                    + "); check its password and rules, or add the host to NO_PROXY");
        }
        return head;
    }

    private static List<Map.Entry<String, String>> headers(ClassicHttpResponse head) {
        return Arrays.stream(head.getHeaders())
                .map(header -> Map.entry(header.getName(), header.getValue()))
                .toList();
    }

    private void end() {
        if (watch != null) {
            watch.cancel(false);
        }
        // Closing alone would read the rest of the body.
        abort();
        Closer.closeQuietly(response);
        afterwards.run();
    }

    @SuppressWarnings("deprecation") // The replacement of setConnectTimeout applies to a whole client.
    private HttpClientContext compose() throws IOException {
        request.headers().forEach(message::addHeader);
        message.removeHeaders(HttpHeaders.CONTENT_LENGTH);
        request.body()
                .ifPresent(body ->
                        message.setEntity(new EntityTemplate(body.length(), null, null, out -> write(body, out))));
        HttpClientContext context = HttpClientContext.create();
        RequestConfig.Builder config = RequestConfig.custom()
                .setConnectionRequestTimeout(Timeout.of(limits.connect()))
                .setConnectTimeout(Timeout.of(limits.connect()))
                .setResponseTimeout(Timeout.of(limits.silence()))
                .setAuthenticationEnabled(false)
                // Some proxies refuse the offer to upgrade plain HTTP to TLS.
                .setProtocolUpgradeEnabled(false);
        proxies.of(request).ifPresent(proxy -> {
            config.setProxy(new HttpHost(proxy.host(), proxy.port()))
                    .setAuthenticationEnabled(!proxy.user().isEmpty());
            context.setCredentialsProvider(CredentialsProviderBuilder.create()
                    .add(
                            new AuthScope(proxy.host(), proxy.port()),
                            proxy.user(),
                            proxy.password().toCharArray())
                    .build());
            if (!proxy.user().isEmpty() && "http".equals(request.uri().getScheme())) {
                // Without a tunnel, the proxy would refuse each request once, with its body.
                BasicScheme basic = new BasicScheme();
                basic.initPreemptive(new UsernamePasswordCredentials(
                        proxy.user(), proxy.password().toCharArray()));
                context.resetAuthExchange(new HttpHost(proxy.host(), proxy.port()), basic);
            }
        });
        message.setConfig(config.build());
        return context;
    }

    private void write(Body body, OutputStream out) throws IOException {
        var metered = new OutputStream() {
            long written;

            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                for (int done = 0; done < length; done += STEP_BYTES) {
                    int step = Math.min(STEP_BYTES, length - done);
                    out.write(bytes, offset + done, step);
                    earnTime(step);
                }
                written += length;
            }
        };
        body.source().writeTo(metered);
        if (metered.written < body.length()) {
            throw new EOFException("the content has only " + metered.written + " of its " + body.length() + " bytes");
        }
    }

    /** Reads at most a number of bytes. Reaching the end of the body gives the connection back to the pool. */
    private byte[] read(HttpEntity entity, int maxBytes) throws IOException {
        InputStream in = entity.getContent();
        long announced = entity.getContentLength();
        byte[] bytes = new byte[(int) Math.min(maxBytes, announced < 0 ? STEP_BYTES : announced)];
        int length = 0;
        while (length < maxBytes) {
            if (length == announced) {
                in.close();
                break;
            }
            if (length == bytes.length) {
                bytes = Arrays.copyOf(bytes, (int) Math.min(maxBytes, 2L * length));
            }
            int count = in.read(bytes, length, bytes.length - length);
            if (count < 0) {
                break;
            }
            length += count;
            earnTime(count);
        }
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }

    private byte[] checkLength(byte[] body) throws PeerLimitException {
        if (body.length > limits.maxBodyBytes()) {
            throw bodyTooLong();
        }
        return body;
    }

    private PeerLimitException bodyTooLong() {
        return tooMuch("a body of more than " + ByteSize.format(limits.maxBodyBytes()));
    }

    private PeerLimitException tooMuch(String what) {
        return new PeerLimitException(request.peer() + " answered with " + what);
    }

    private void earnTime(int bytes) {
        if (limits.minBytesPerSecond() > 0) {
            long now = System.nanoTime();
            long left = deadlineNanos - now + TimeUnit.SECONDS.toNanos(bytes) / limits.minBytesPerSecond();
            deadlineNanos = now + Math.min(left, limits.time().toNanos());
        }
    }

    private void abortIfOverdue() {
        if (System.nanoTime() - deadlineNanos > 0) {
            isOverdue = true;
            abort();
        }
    }

    private IOException explain(Exception thrown) {
        // HttpClient reports an abort between two of its steps by an IllegalStateException.
        IOException failure = thrown instanceof IOException io ? io : new IOException(thrown.getMessage(), thrown);
        boolean hasHead = response != null;
        if (isOverdue) {
            String time = DurationText.format(limits.time());
            return new PeerLimitException(request.peer()
                    + (limits.minBytesPerSecond() == 0
                            ? " did not finish its answer within " + time
                            : " fell " + time + " behind a rate of " + ByteSize.format(limits.minBytesPerSecond())
                                    + "/s"));
        }
        if (failure instanceof MessageConstraintException) {
            return tooMuch(
                    hasHead
                            ? "more than " + BoundedConnection.MAX_TRAILERS
                                    + " trailers, or a chunk header or trailer of more than "
                                    + ByteSize.format(BoundedConnection.MAX_LINE_BYTES)
                            : Reasons.of(failure));
        }
        // HttpCore quotes some malformed headers in full.
        String reason = Reasons.of(failure);
        String harmless = Reasons.foreign(reason);
        return harmless.equals(reason) ? failure : new IOException(harmless);
    }
}
