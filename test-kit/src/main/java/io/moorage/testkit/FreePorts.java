package io.moorage.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/**
 * Hands out free TCP ports from 11,000 to 31,999. That is below Linux's ephemeral range (from 32,768), so an outgoing
 * connection cannot take the port of a server that a test restarts. Each JVM reserves a block of its own, so parallel
 * forks and builds do not collide. No port is handed out twice before the block is used up. Thread-safe.
 */
public final class FreePorts {
    private static final int BLOCK = 1500;

    /** Listens on the first port of the block until the JVM ends. */
    private static final ServerSocket RESERVATION = reserveBlock();

    private static final int FIRST = RESERVATION.getLocalPort() + 1;
    private static final int END = RESERVATION.getLocalPort() + BLOCK;

    private static int next = FIRST;

    private FreePorts() {}

    /** Returns one free port. */
    public static int one() {
        return range(1);
    }

    /** Returns the first of 100 free ports in a row: enough for `moorage up --port-base`. */
    public static int cluster() {
        return range(100);
    }

    private static ServerSocket reserveBlock() {
        for (int first = 11_000; first + BLOCK <= 32_000; first += BLOCK) {
            try {
                return new ServerSocket(first, 1, InetAddress.getLoopbackAddress());
            } catch (IOException e) {
                // Another JVM has this block.
            }
        }
        throw new IllegalStateException(
                "all blocks of ports from 11,000 to 31,999 are reserved; run fewer tests at once");
    }

    private static synchronized int range(int count) {
        for (int tried = 0; tried < END - FIRST; tried += count) {
            int first = next + count > END ? FIRST : next;
            next = first + count;
            if (areFree(first, count)) {
                return first;
            }
        }
        throw new IllegalStateException("no " + count + " free ports in a row from " + FIRST + " to " + END);
    }

    private static boolean areFree(int first, int count) {
        for (int port = first; port < first + count; port++) {
            try {
                new ServerSocket(port).close();
            } catch (IOException e) {
                return false;
            }
        }
        return true;
    }
}
