package io.moorage.sdk.internal;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Opens a TCP connection. It starts another attempt every 250 ms, at the host's addresses in turn, and takes the first that succeeds
 * (RFC 8305, §5). That also helps with a single address: a Kubernetes Service chooses a server for each attempt, and goes on choosing one
 * whose machine has died.
 */
@NullMarked
final class ConnectRace {
    private static final long ATTEMPT_DELAY_MS = 250;

    private final List<InetSocketAddress> addresses;
    private final List<SocketChannel> pending = new ArrayList<>();
    private int started;
    private IOException failure = new SocketTimeoutException("Connect timed out");

    ConnectRace(List<InetSocketAddress> addresses) {
        this.addresses = addresses;
    }

    static ConnectRace to(String host, int port) throws IOException {
        return new ConnectRace(Stream.of(InetAddress.getAllByName(host))
                .map(address -> new InetSocketAddress(address, port))
                .toList());
    }

    /** Returns a blocking channel. Fails early if every address has refused. */
    SocketChannel run(long timeoutMs, BooleanSupplier isCancelled) throws IOException {
        SocketChannel winner;
        try (Selector selector = Selector.open()) {
            winner = race(selector, timeoutMs, isCancelled);
            pending.remove(winner);
        } finally {
            for (SocketChannel loser : pending) {
                loser.close();
            }
        }
        winner.configureBlocking(true);
        return winner;
    }

    private SocketChannel race(Selector selector, long timeoutMs, BooleanSupplier isCancelled) throws IOException {
        long startedNanos = System.nanoTime();
        long nextMs = 0;
        while (true) {
            if (isCancelled.getAsBoolean() || Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("the attempt to connect was ended");
            }
            long nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos);
            if (nowMs >= timeoutMs || (pending.isEmpty() && started >= addresses.size())) {
                throw failure;
            }
            if (pending.isEmpty() || nowMs >= nextMs) {
                start(selector);
                nextMs = nowMs + ATTEMPT_DELAY_MS;
            } else {
                selector.select(nextMs - nowMs);
                selector.selectedKeys().clear();
            }
            for (SocketChannel channel : List.copyOf(pending)) {
                try {
                    if (channel.finishConnect()) {
                        return channel;
                    }
                } catch (IOException e) {
                    drop(channel, e);
                }
            }
        }
    }

    private void start(Selector selector) throws IOException {
        SocketChannel channel = SocketChannel.open();
        pending.add(channel);
        try {
            channel.configureBlocking(false).register(selector, SelectionKey.OP_CONNECT);
            channel.connect(addresses.get(started++ % addresses.size()));
        } catch (IOException e) {
            drop(channel, e);
        } catch (UnsupportedAddressTypeException e) {
            drop(channel, new IOException("this JVM has no IPv6", e));
        }
    }

    private void drop(SocketChannel channel, IOException cause) throws IOException {
        failure = cause;
        pending.remove(channel);
        channel.close();
    }
}
