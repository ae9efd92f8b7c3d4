package io.moorage.testkit;

import com.google.protobuf.ByteString;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP gateway before a server on a loopback port, which fails as nginx, Envoy and cloud gateways do. A seed chooses the {@link Fault}
 * of each request, unless a test has scripted it. It holds whole requests and answers in memory. Thread-safe.
 */
@NullMarked
public final class FaultProxy implements AutoCloseable {
    /** What happens to one request. */
    public enum Fault {
        NONE,
        /** The connection ends, and the server gets nothing. */
        DROP_REQUEST,
        /** The connection ends after the server has answered. */
        DROP_ANSWER,
        /** The connection ends within the body. */
        CUT,
        /** Likewise, and the answer has no length. */
        CUT_UNFRAMED,
        /** The answer has the length of the part that the gateway has got. */
        CUT_REFRAMED,
        DELAY,
        /** The server gets the request twice, and the client the second answer. */
        REPEAT_REQUEST,
        /** Likewise, but the second copy meets a server that is overloaded. */
        REPEAT_AT_FULL_SERVER,
        /** The client gets the answer to an earlier request. */
        REPEAT_ANSWER,
        /** The gateway answers by itself, and the server gets nothing. */
        PAGE_INSTEAD,
        /** The gateway replaces the server's answer. */
        PAGE_AFTER,
        /** The gateway answers by itself, and the server gets the request after the next one. */
        PAGE_BEFORE
    }

    /** An answer of the gateway itself. Some echo the request id, as Envoy can. */
    private record Page(int status, String type, String body, boolean echoesId) {}

    private static final String HTML = "text/html";
    private static final String TEXT = "text/plain";
    private static final String JSON = "application/json";
    private static final String PROBLEM = "application/problem+json";

    private static final List<Page> PAGES = List.of(
            new Page(502, HTML, "<html><h1>502 Bad Gateway</h1>nginx</html>", false),
            new Page(504, HTML, "<html><h1>504 Gateway Time-out</h1>nginx</html>", false),
            new Page(500, HTML, "<html><h1>500 Internal Server Error</h1>nginx</html>", false),
            new Page(404, HTML, "<html><h1>404 Not Found</h1>nginx</html>", false),
            new Page(413, HTML, "<html><h1>413 Request Entity Too Large</h1>nginx</html>", false),
            new Page(400, HTML, "<html><h1>400 Bad Request</h1>nginx</html>", false),
            new Page(200, HTML, "<html>Down for maintenance</html>", false),
            new Page(503, TEXT, "upstream connect error or disconnect/reset before headers", true),
            new Page(429, TEXT, "local_rate_limited", true),
            new Page(404, TEXT, "", true),
            new Page(204, TEXT, "", true),
            new Page(200, JSON, "{}", true),
            new Page(200, JSON, "{\"status\":\"ok\",\"items\":[]}", false),
            new Page(403, JSON, "{\"message\":\"Forbidden\"}", false),
            new Page(429, JSON, "{\"message\":\"Too Many Requests\"}", false),
            new Page(412, JSON, "{\"code\":412,\"message\":\"Precondition failed\"}", false),
            new Page(416, TEXT, "", false),
            new Page(502, PROBLEM, "{\"type\":\"about:blank\",\"status\":502}", true),
            new Page(404, PROBLEM, "{\"type\":\"https://gateway.example/problems/not-found\",\"status\":404}", true));

    private static final String OVERLOADED =
            "{\"type\":\"https://moorage.io/problems/slow-down\",\"status\":503,\"detail\":\"retry\"}";
    private static final List<Fault> FAULTS = List.of(Fault.values());
    private static final int MAX_DELAY_MS = 100;

    private final int serverPort;
    private final Random random;
    private final ServerSocket listener = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
    private final Queue<Fault> script = new ConcurrentLinkedQueue<>();
    private final Queue<HttpMessage> late = new ConcurrentLinkedQueue<>();
    private final List<String> log = new CopyOnWriteArrayList<>();
    private volatile double faultRate;
    private volatile Runnable afterServer = () -> {};
    private volatile @Nullable HttpMessage lastAnswer;

    /** It has no faults until {@link #setFaultRate} or {@link #script} is called. */
    public FaultProxy(int serverPort, long seed) throws IOException {
        this.serverPort = serverPort;
        this.random = new Random(seed);
        background(this::accept);
    }

    public String url() {
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    /** Sets the share of requests with a fault, from 0 to 1. */
    public void setFaultRate(double rate) {
        faultRate = rate;
    }

    /** Chooses the faults of the next requests. */
    public void script(Fault... faults) {
        script.addAll(List.of(faults));
    }

    /** Sets what runs whenever the server has answered, before the client learns of it. */
    public void afterServer(Runnable action) {
        afterServer = action;
    }

    /** Returns each request so far with its fault, for the message of a failed test. */
    public List<String> log() {
        return List.copyOf(log);
    }

    /** Gives the server the requests that {@link Fault#PAGE_BEFORE} has held back. */
    public void deliverLateRequests() throws IOException {
        synchronized (late) {
            for (HttpMessage request = late.poll(); request != null; request = late.poll()) {
                forward(request);
            }
        }
    }

    private static void background(Runnable work) {
        Thread thread = new Thread(work, "fault-proxy");
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                clients.add(client);
                background(() -> serve(client));
            }
        } catch (IOException e) {
            // The proxy is closed.
        }
    }

    private void serve(Socket client) {
        try (client) {
            client.setTcpNoDelay(true);
            InputStream in = new BufferedInputStream(client.getInputStream());
            OutputStream out = client.getOutputStream();
            boolean staysOpen = true;
            while (staysOpen) {
                HttpMessage head = HttpMessage.readHead(in);
                if (head.header("Expect").isPresent()) {
                    new HttpMessage(List.of("HTTP/1.1 100 Continue"), ByteString.EMPTY).writeTo(out);
                }
                Optional<HttpMessage> answer = handle(head.without("Expect").readBody(in, false));
                if (answer.isPresent()) {
                    answer.get().writeTo(out);
                }
                staysOpen = answer.filter(whole -> whole.header("Content-Length")
                                .equals(Optional.of(
                                        Integer.toString(whole.body().size()))))
                        .isPresent();
            }
        } catch (IOException | InterruptedException e) {
            // One side has closed its connection, which the client sees.
        } finally {
            clients.remove(client);
        }
    }

    /** Returns empty to end the connection without an answer. */
    private Optional<HttpMessage> handle(HttpMessage request) throws IOException, InterruptedException {
        Random dice = new Random(random.nextLong());
        Fault fault = Objects.requireNonNullElse(
                script.poll(), dice.nextDouble() < faultRate ? FAULTS.get(dice.nextInt(1, FAULTS.size())) : Fault.NONE);
        Page page = PAGES.get(dice.nextInt(PAGES.size()));
        log.add(fault + (fault.name().startsWith("PAGE") ? " " + page.status : "") + " "
                + request.lines().get(0));
        if (fault == Fault.PAGE_BEFORE) {
            late.add(request);
        }
        if (fault == Fault.DROP_REQUEST || fault == Fault.PAGE_INSTEAD || fault == Fault.PAGE_BEFORE) {
            return fault == Fault.DROP_REQUEST ? Optional.empty() : Optional.of(render(page, request));
        }
        HttpMessage earlier = lastAnswer;
        HttpMessage real = forward(request);
        lastAnswer = real;
        deliverLateRequests();
        Thread.sleep(fault == Fault.DELAY ? dice.nextInt(MAX_DELAY_MS) : 0);
        int kept = dice.nextInt(Math.max(1, real.body().size()));
        return Optional.ofNullable(
                switch (fault) {
                    case DROP_ANSWER -> null;
                    case CUT -> real.cut(kept);
                    case CUT_UNFRAMED -> real.cut(kept).without("Content-Length");
                    case CUT_REFRAMED -> real.withBody(real.cut(kept).body());
                    case REPEAT_REQUEST -> forward(request);
                    case REPEAT_AT_FULL_SERVER -> overloaded(real);
                    case REPEAT_ANSWER -> earlier;
                    case PAGE_AFTER -> render(page, request);
                    default -> real;
                });
    }

    private HttpMessage forward(HttpMessage request) throws IOException {
        HttpMessage answer;
        try (Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort)) {
            request.with("Connection", "close").writeTo(server.getOutputStream());
            InputStream in = new BufferedInputStream(server.getInputStream());
            answer = HttpMessage.readHead(in).readBody(in, true).without("Connection");
        }
        afterServer.run();
        return answer;
    }

    private static HttpMessage render(Page page, HttpMessage request) {
        HttpMessage answer = new HttpMessage(List.of("HTTP/1.1 " + page.status + " -"), ByteString.EMPTY)
                .with("Content-Type", page.type)
                .withBody(ByteString.copyFromUtf8(page.body));
        return page.echoesId
                ? answer.with("X-Request-Id", request.header("X-Request-Id").orElse("1"))
                : answer;
    }

    private static HttpMessage overloaded(HttpMessage real) {
        List<String> lines = new ArrayList<>(real.lines());
        lines.set(0, "HTTP/1.1 503 Service Unavailable");
        return new HttpMessage(lines, ByteString.EMPTY)
                .with("Content-Type", PROBLEM)
                .withBody(ByteString.copyFromUtf8(OVERLOADED));
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket client : clients) {
            client.close();
        }
    }
}
