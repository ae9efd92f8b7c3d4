package io.moorage.sdk.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketOption;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a machine that has died from a server that is slow. The kernel of a slow server still acknowledges packets, so only TCP can tell.
 *
 * <p>While all sent bytes are acknowledged, keep-alive probes make the kernel end the connection. They pause while bytes are
 * unacknowledged, and Java cannot set TCP_USER_TIMEOUT. So on Linux this class reads how often the kernel has retransmitted in vain, from
 * {@code /proc/net/tcp}. Elsewhere, such a connection ends by its limit of silence.
 */
@NullMarked
final class PeerWatch {
    /** How long a network may lose all packets before the connection is given up. It depends on what a repetition costs. */
    enum Patience {
        /** 2 to 3 s. */
        SHORT(2, 3, 1800),
        /** 7 to 8 s. */
        MEDIUM(7, 5, 7000),
        /** About a minute. */
        LONG(59, 8, 55_000);

        private final int probes;
        private final int retransmissions;
        private final long silentMs;

        /** Probes leave once a second. Retransmissions begin after 200 ms, and their pauses double. */
        Patience(int probes, int retransmissions, long silentMs) {
            this.probes = probes;
            this.retransmissions = retransmissions;
            this.silentMs = silentMs;
        }
    }

    private static final List<Path> TABLES = List.of(Path.of("/proc/net/tcp6"), Path.of("/proc/net/tcp"));

    /** The kernel walks all of its sockets for a table, so connections share a reading. */
    private static final long MAX_READING_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /** An established connection with unacknowledged bytes: local port, end of the remote address, retransmissions, window probes. */
    private static final Pattern UNACKNOWLEDGED = Pattern.compile(
            ": \\w+:(\\w{4}) \\w*(\\w{8}:\\w{4}) 01 (?!0{8})\\w{8}:\\w+ \\w+:\\w+ (\\p{XDigit}{8}) +\\d+ +(\\d{1,9}) ");

    private static Map<String, Long> reading = Map.of();
    private static long readNanos = System.nanoTime() - MAX_READING_AGE_NANOS;

    private final Socket socket;
    private final String name;
    private volatile Patience patience;

    /** The wait of the last look, and its silence at which the next one is due. Only the thread of the pool uses them. */
    private long lastWait;

    private long nextLookMs;

    PeerWatch(Socket connected, Patience patience) throws IOException {
        this.socket = connected;
        this.patience = patience;
        this.name = nameOf(connected.getLocalPort(), connected.getInetAddress(), connected.getPort());
        set("TCP_KEEPIDLE", 1);
        set("TCP_KEEPINTERVAL", 1);
        set("TCP_KEEPCOUNT", patience.probes);
        connected.setKeepAlive(true);
    }

    void setPatience(Patience wanted) throws IOException {
        if (wanted != patience) {
            patience = wanted;
            set("TCP_KEEPCOUNT", wanted.probes);
        }
    }

    /** Finds the option by its name, because a runtime image may lack the module jdk.net, and a platform the option. */
    @SuppressWarnings("unchecked") // These options are integers.
    private void set(String option, int value) throws IOException {
        for (SocketOption<?> supported : socket.supportedOptions()) {
            if (supported.name().equals(option)) {
                socket.setOption((SocketOption<Integer>) supported, value);
            }
        }
    }

    /** @param wait identifies the present wait for the network */
    boolean isDead(long wait, long silentMs) {
        if (silentMs < patience.silentMs || (wait == lastWait && silentMs < nextLookMs)) {
            return false;
        }
        Long unanswered = unanswered().get(name);
        lastWait = wait;
        // A reading may miss a row while sockets come and go.
        nextLookMs = unanswered == null ? 2 * silentMs : unanswered == 0 ? silentMs + 1000 : 0;
        return unanswered != null && unanswered >= patience.retransmissions;
    }

    private static synchronized Map<String, Long> unanswered() {
        if (System.nanoTime() - readNanos >= MAX_READING_AGE_NANOS) {
            reading = new HashMap<>();
            for (Path table : TABLES) {
                try (Stream<String> rows = Files.lines(table)) {
                    reading.putAll(parse(rows));
                } catch (IOException | UncheckedIOException | SecurityException e) {
                    // This is not Linux, or it has no IPv6.
                }
            }
            readNanos = System.nanoTime();
        }
        return reading;
    }

    /** Returns how many packets in a row have got no answer, for each connection with unacknowledged bytes. See proc_net(5). */
    static Map<String, Long> parse(Stream<String> rows) {
        Map<String, Long> found = new HashMap<>();
        rows.map(UNACKNOWLEDGED::matcher)
                .filter(Matcher::find)
                .forEach(row -> found.put(
                        row.group(1) + " " + row.group(2),
                        Math.max(Long.parseLong(row.group(3), 16), Long.parseLong(row.group(4)))));
        return found;
    }

    /** The tables print addresses as words of the machine. The last word is the same for IPv4 and for its form in IPv6. */
    static String nameOf(int localPort, InetAddress remote, int remotePort) {
        byte[] address = remote.getAddress();
        int word = ByteBuffer.wrap(address).order(ByteOrder.nativeOrder()).getInt(address.length - Integer.BYTES);
        return String.format(Locale.ROOT, "%04X %08X:%04X", localPort, word, remotePort);
    }
}
