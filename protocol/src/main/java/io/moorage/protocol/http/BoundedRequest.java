package io.moorage.protocol.http;

import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.ListMultimap;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A request of a {@link BoundedClient}.
 *
 * @param headers a Content-Length among them is ignored
 * @param proxy is used if the {@link ProxyRules} neither name a proxy for the URL nor forbid one
 */
@NullMarked
public record BoundedRequest(
        String method,
        URI uri,
        ListMultimap<String, String> headers,
        Optional<Body> body,
        Limits limits,
        Optional<HttpProxy> proxy) {
    /**
     * The time and the memory that a request may take.
     *
     * @param connect limit of setting up a TCP connection, and of waiting for a free one
     * @param silence limit of each wait for the peer's next bytes
     * @param time limit of the whole request
     * @param minBytesPerSecond 0, or a rate at which moving bodies earns the time back; no more than {@code time} can be saved up
     * @param maxBodyBytes limit of a successful response's body, also after decompression
     */
    public record Limits(Duration connect, Duration silence, Duration time, int minBytesPerSecond, int maxBodyBytes) {}

    /** The content of a request. Its length is in bytes, or -1 if it is not known. */
    public record Body(long length, Source source) {
        public static Body of(byte[] bytes) {
            return new Body(bytes.length, out -> out.write(bytes));
        }

        /** Writes the whole body, each time that it is called. */
        @FunctionalInterface
        public interface Source {
            void writeTo(OutputStream out) throws IOException;
        }
    }

    /** A forward proxy. The user is empty if it needs no credentials. */
    public record HttpProxy(String host, int port, String user, String password) {
        @Override
        public String toString() {
            return host + ":" + port;
        }
    }

    public BoundedRequest {
        headers = ImmutableListMultimap.copyOf(headers);
    }

    public BoundedRequest(
            String method, URI uri, ListMultimap<String, String> headers, Optional<Body> body, Limits limits) {
        this(method, uri, headers, body, limits, Optional.empty());
    }

    /** Returns the peer's host and port. The rest of a request may hold secrets. */
    public String peer() {
        String authority = String.valueOf(uri.getRawAuthority());
        return authority.substring(authority.lastIndexOf('@') + 1);
    }

    @Override
    public String toString() {
        return method + " to " + peer();
    }
}
