package io.moorage.sdk.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A TCP socket of this machine that accepts connections, as Linux lists it. See proc_net(5). */
@NullMarked
record ListeningSocket(InetAddress address, long user, long inode) {
    private static final List<Path> TABLES = List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"));
    private static final String LISTEN = "0A";

    /** Returns the sockets on a port; none on other systems than Linux. */
    static List<ListeningSocket> on(int port) {
        List<ListeningSocket> found = new ArrayList<>();
        for (Path table : TABLES) {
            try (Stream<String> rows = Files.lines(table)) {
                found.addAll(parse(rows, port));
            } catch (IOException | UncheckedIOException | SecurityException e) {
                // This is not Linux, or it has no IPv6.
            }
        }
        return found;
    }

    /** A table has the listening sockets first, so the connections of a busy machine are not read. */
    static List<ListeningSocket> parse(Stream<String> rows, int port) {
        return rows.skip(1)
                .map(row -> row.strip().split("[ :]+", -1))
                .takeWhile(fields -> fields.length > 13 && fields[5].equals(LISTEN))
                .filter(fields -> Integer.parseInt(fields[2], 16) == port)
                .map(fields -> new ListeningSocket(
                        addressOf(fields[1]), Long.parseLong(fields[11]), Long.parseLong(fields[13])))
                .toList();
    }

    /** The tables print addresses as words of the machine. */
    private static InetAddress addressOf(String digits) {
        ByteBuffer bytes = ByteBuffer.allocate(digits.length() / 2).order(ByteOrder.nativeOrder());
        for (int at = 0; at < digits.length(); at += 8) {
            bytes.putInt(HexFormat.fromHexDigits(digits, at, at + 8));
        }
        try {
            return InetAddress.getByAddress(bytes.array());
        } catch (UnknownHostException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the socket that gets the connections to an address. The kernel prefers an exact address, and then IPv4 for IPv4. */
    static Optional<ListeningSocket> serving(List<ListeningSocket> sockets, InetAddress target) {
        return sockets.stream()
                .filter(socket -> socket.address.equals(target)
                        || (socket.address.isAnyLocalAddress() && socket.addressBytes() >= target.getAddress().length))
                .min(Comparator.comparing((ListeningSocket socket) -> socket.address.isAnyLocalAddress())
                        .thenComparingInt(ListeningSocket::addressBytes));
    }

    private int addressBytes() {
        return address.getAddress().length;
    }
}
