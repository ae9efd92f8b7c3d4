package io.moorage.sdk.internal;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Who must listen on the port of a server in plain HTTP, which has no certificate to prove itself. {@link ListenerCheck} enforces it.
 *
 * @param users the ids of the users who had the port when the command began; empty if this machine does not show them
 * @param sockets the inodes of their listening sockets
 * @param pidFile begins with the process id of the server; empty if there is no such file
 * @param isFresh the user has just named the server, so a listener that cannot be seen gets the first request unasked
 */
@NullMarked
public record PortOwner(Set<Long> users, Set<Long> sockets, String pidFile, boolean isFresh) {
    /** Returns whoever has the port of a server now. */
    public static PortOwner atPresent(Endpoint server) {
        List<ListeningSocket> all =
                server.isLoopback() && !server.isEncrypted() ? ListeningSocket.on(server.port()) : List.of();
        return new PortOwner(
                all.stream().map(ListeningSocket::user).collect(Collectors.toUnmodifiableSet()),
                all.stream().map(ListeningSocket::inode).collect(Collectors.toUnmodifiableSet()),
                "",
                true);
    }

    /** Returns the process that a file names at the time of each connection. */
    public static PortOwner ofProcess(Path pidFile) {
        return new PortOwner(Set.of(), Set.of(), pidFile.toAbsolutePath().toString(), true);
    }

    /** Returns a text for another process, which may begin its work much later. */
    public String encode() {
        return users.stream().sorted().map(String::valueOf).collect(Collectors.joining(",")) + ";" + pidFile;
    }

    /** Parses the result of {@link #encode}. */
    public static PortOwner decode(String text) {
        String[] parts = text.split(";", 2);
        Set<Long> users = Stream.of(parts[0].split(",", -1))
                .filter(user -> !user.isEmpty())
                .map(Long::valueOf)
                .collect(Collectors.toUnmodifiableSet());
        return new PortOwner(users, Set.of(), parts[1], false);
    }
}
