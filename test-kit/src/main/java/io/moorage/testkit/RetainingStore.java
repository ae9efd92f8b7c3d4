package io.moorage.testkit;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.GZIPInputStream;

/**
 * One bucket of a cloud with a default retention, on a loopback port. The vendors' emulators enforce no retention, so the subclasses
 * follow the vendors' documentation. They check no signatures. Thread-safe.
 */
public abstract sealed class RetainingStore implements AutoCloseable permits RetainingAzureStore, RetainingGoogleStore {
    /** The default retention of a new store. */
    public static final int DAYS = 10;

    /** A version of an object. @param until end of its own retention; null if it has none */
    public record Version(String name, byte[] content, Instant created, Instant until, boolean isLocked) {
        Version retained(Instant end, boolean locks) {
            return new Version(name, content, created, end, locks);
        }
    }

    record Request(HttpExchange exchange, String method, String path, Map<String, String> query, byte[] body) {
        String header(String name) {
            return exchange.getRequestHeaders().getFirst(name);
        }
    }

    record Response(int status, Map<String, String> headers, byte[] body) {
        static Response of(int status, String contentType, String body) {
            return new Response(status, Map.of("Content-Type", contentType), body.getBytes(StandardCharsets.UTF_8));
        }

        static Response empty(int status, Map<String, String> headers) {
            return new Response(status, headers, new byte[0]);
        }
    }

    /** The default retention; 0 for none. */
    public volatile int days = DAYS;
    /** Whether the default policy is locked. */
    public volatile boolean isLocked;
    /** Whether a protected object can become a hidden version. */
    public volatile boolean hasVersions = true;
    /** Whether the credentials have the rights that only extending needs. */
    public volatile boolean maySetRetention = true;

    final NavigableMap<String, Version> current = new TreeMap<>();
    private final List<Version> hidden = new ArrayList<>();
    private final HttpServer server;
    private Duration ahead = Duration.ZERO;

    RetainingStore() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::serve);
    }

    /** Starts to answer requests. */
    public void start() {
        server.start();
    }

    public String endpoint() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Returns the time of the store, in whole seconds. */
    public synchronized Instant now() {
        return Instant.now().plus(ahead).truncatedTo(ChronoUnit.SECONDS);
    }

    public synchronized void passDays(int count) {
        ahead = ahead.plusDays(count);
    }

    /** Returns the current versions whose names begin with a prefix. */
    public synchronized List<Version> current(String prefix) {
        return List.copyOf(current.subMap(prefix, prefix + Character.MAX_VALUE).values());
    }

    /** Returns the versions that were replaced or deleted. */
    public synchronized List<Version> hidden() {
        return List.copyOf(hidden);
    }

    /** Replaces the current version. @param next null to delete it */
    void replace(String name, Version next) {
        Version former = next == null ? current.remove(name) : current.put(name, next);
        if (former != null && hasVersions) {
            hidden.add(former);
        }
    }

    /** @param range the header of this name; may be null */
    static Response download(Version version, String range) {
        byte[] content = version.content();
        if (range == null) {
            return new Response(200, Map.of("ETag", "\"1\""), content);
        }
        String[] ends = range.substring("bytes=".length()).split("-");
        int from = Integer.parseInt(ends[0]);
        int to = Math.min(content.length, Integer.parseInt(ends[1]) + 1);
        return from >= to
                ? Response.empty(416, Map.of())
                : new Response(
                        206,
                        Map.of(
                                "ETag",
                                "\"1\"",
                                "Content-Range",
                                "bytes " + from + "-" + (to - 1) + "/" + content.length),
                        Arrays.copyOfRange(content, from, to));
    }

    abstract Response answer(Request request) throws IOException;

    private synchronized void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Map<String, String> query = new HashMap<>();
            for (String pair :
                    String.valueOf(exchange.getRequestURI().getRawQuery()).split("&")) {
                String[] parts = pair.split("=", 2);
                query.put(parts[0], URLDecoder.decode(parts[parts.length - 1], StandardCharsets.UTF_8));
            }
            InputStream body = "gzip".equals(exchange.getRequestHeaders().getFirst("Content-Encoding"))
                    ? new GZIPInputStream(exchange.getRequestBody())
                    : exchange.getRequestBody();
            Response response = answer(new Request(
                    exchange,
                    exchange.getRequestMethod(),
                    exchange.getRequestURI().getPath(),
                    query,
                    body.readAllBytes()));
            response.headers().forEach(exchange.getResponseHeaders()::set);
            // On a connection that stays open, Nagle's algorithm delays each body by 40 ms.
            exchange.getResponseHeaders().set("Connection", "close");
            boolean hasBody =
                    response.body().length > 0 && !exchange.getRequestMethod().equals("HEAD");
            exchange.sendResponseHeaders(response.status(), hasBody ? response.body().length : -1);
            if (hasBody) {
                exchange.getResponseBody().write(response.body());
            }
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
