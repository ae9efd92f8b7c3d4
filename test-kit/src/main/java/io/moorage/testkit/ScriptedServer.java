package io.moorage.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.URLDecoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An HTTP server on a loopback port. Unlike the JDK's, it can refuse a request that has "Expect: 100-continue" before the body. */
@NullMarked
public class ScriptedServer implements AutoCloseable {
    /** A request. Its body is empty while {@link #refusals} looks at it. */
    public record Request(
            String method, String path, Map<String, String> query, Map<String, String> headers, ByteString body) {
        public String header(String name) {
            return headers.getOrDefault(name, "");
        }
    }

    /** An answer. */
    public record Response(int status, Map<String, String> headers, ByteString body) {
        public static Response of(int status, String body) {
            String type = body.startsWith("{") ? "application/json" : "application/xml";
            return new Response(status, Map.of("Content-Type", type), ByteString.copyFromUtf8(body));
        }

        public static Response error(int status, String code, String message) {
            return of(status, "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>");
        }

        public Response with(String header, String value) {
            Map<String, String> all = new HashMap<>(headers);
            all.put(header, value);
            return new Response(status, all, body);
        }
    }

    /** Answers by the headers alone; if it returns empty, {@link #answers} answers. */
    public volatile Function<Request, Optional<Response>> refusals = request -> Optional.empty();

    public volatile Function<Request, Response> answers = request -> Response.of(404, "");
    /** Whether the connection ends without reading a refused body. */
    public volatile boolean dropsRefusedBodies;
    /** The requests that were not refused. */
    public final List<Request> requests = new CopyOnWriteArrayList<>();

    private final ServerSocket listener;

    public ScriptedServer() throws IOException {
        this(new ServerSocket(0, 100, InetAddress.getLoopbackAddress()));
    }

    /** Serves one request after the other. */
    public ScriptedServer(ServerSocket listener) {
        this.listener = listener;
        Thread thread = new Thread(this::accept, "scripted-server");
        thread.setDaemon(true);
        thread.start();
    }

    public int port() {
        return listener.getLocalPort();
    }

    public String endpoint() {
        return "http://127.0.0.1:" + port();
    }

    private void accept() {
        while (!listener.isClosed()) {
            try (Socket socket = listener.accept()) {
                serve(new BufferedInputStream(socket.getInputStream()), socket.getOutputStream());
            } catch (IOException e) {
                // The client has gone, or the server was closed.
            }
        }
    }

    private void serve(InputStream in, OutputStream out) throws IOException {
        List<String> start = Splitter.on(' ').splitToList(line(in));
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String line = line(in); !line.isEmpty(); line = line(in)) {
            int colon = line.indexOf(':');
            headers.put(line.substring(0, colon), line.substring(colon + 1).strip());
        }
        URI uri = URI.create(start.get(1));
        Request head = new Request(start.get(0), uri.getPath(), form(uri.getRawQuery()), headers, ByteString.EMPTY);
        int length = Integer.parseInt(headers.getOrDefault("Content-Length", "0"));
        Optional<Response> refusal = refusals.apply(head);
        Response response;
        if (refusal.isPresent()) {
            in.skipNBytes(headers.containsKey("Expect") || dropsRefusedBodies ? 0 : length);
            response = refusal.get();
        } else {
            if (headers.containsKey("Expect")) {
                out.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(ISO_8859_1));
            }
            Request request = new Request(
                    head.method(), head.path(), head.query(), headers, ByteString.copyFrom(in.readNBytes(length)));
            requests.add(request);
            response = answers.apply(request);
        }
        ByteString body = head.method().equals("HEAD") ? ByteString.EMPTY : response.body();
        StringBuilder text = new StringBuilder("HTTP/1.1 " + response.status() + " -\r\nConnection: close\r\n");
        Map<String, String> sent = new HashMap<>(response.headers());
        sent.putIfAbsent("Content-Length", Integer.toString(body.size()));
        sent.forEach((name, value) -> text.append(name + ": " + value + "\r\n"));
        text.append("\r\n");
        out.write(ByteString.copyFromUtf8(text.toString()).concat(body).toByteArray());
    }

    /** Parses a query or a form, which may be null. */
    public static Map<String, String> form(@Nullable String encoded) {
        Map<String, String> values = new HashMap<>();
        for (String pair : Splitter.on('&').omitEmptyStrings().split(encoded == null ? "" : encoded)) {
            String[] parts = pair.split("=", 2);
            values.put(parts[0], parts.length == 1 ? "" : URLDecoder.decode(parts[1], UTF_8));
        }
        return values;
    }

    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException();
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
