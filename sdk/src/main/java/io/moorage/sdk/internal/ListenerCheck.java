package io.moorage.sdk.internal;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps credentials from a program that has taken the port of a stopped server. It decides about each new connection in plain HTTP, before
 * the first request. Thread-safe.
 *
 * <p>A socket that has passed before passes again. Any other one must belong to the {@link PortOwner}'s user, to this user or to root.
 * That keeps out other users, whatever they answer; the accepted ones could read the key anyway. Against their unrelated programs, the
 * socket must belong to the server's process, or else answer a request without credentials as Moorage does.
 *
 * <p>Only Linux shows the sockets, and only those of its own machine. Elsewhere that request follows each failure to connect.
 */
@NullMarked
final class ListenerCheck {
    /** Something that is done on the network. */
    interface Step<T> {
        T run() throws IOException;
    }

    /** The connection is open, but leads to the wrong program. */
    static final class Refusal extends ConnectException {
        private static final long serialVersionUID = 1L;

        Refusal(String reason) {
            super(reason);
        }
    }

    private static final Path PROC = Path.of("/proc");

    private final Endpoint server;
    private final PortOwner owner;
    private final Supplier<List<ListeningSocket>> sockets;

    /** The inode of the socket that has passed last; 0 for none. */
    private volatile long passed;

    private volatile boolean mayHaveChanged;

    ListenerCheck(Endpoint server, PortOwner owner) {
        this(server, owner, () -> server.isLoopback() ? ListeningSocket.on(server.port()) : List.of());
    }

    /** The last argument lists the sockets on the server's port. */
    ListenerCheck(Endpoint server, PortOwner owner, Supplier<List<ListeningSocket>> sockets) {
        this.sockets = sockets;
        this.server = server;
        this.owner = owner;
        this.mayHaveChanged = !owner.isFresh();
    }

    boolean isFor(Endpoint other) {
        return server.url().equals(other.url()) && owner.equals(other.portOwner());
    }

    /**
     * Connects, and throws a {@link Refusal} unless the other end may get credentials.
     *
     * @param connect returns the address that has accepted the connection
     * @param answersAsMoorage sends a request without credentials on that connection
     */
    void connect(Step<InetAddress> connect, Step<Boolean> answersAsMoorage) throws IOException {
        List<ListeningSocket> before = sockets.get();
        InetAddress address;
        try {
            address = connect.run();
        } catch (IOException e) {
            mayHaveChanged = true;
            throw e;
        }
        Optional<ListeningSocket> listener = ListeningSocket.serving(sockets.get(), address);
        // A program could accept the connection, and then give the port up.
        if (!listener.equals(ListeningSocket.serving(before, address))
                || (listener.isEmpty() && (passed != 0 || !owner.users().isEmpty()))) {
            throw new Refusal("the program on its port has just changed");
        }
        if (listener.isEmpty()) {
            if (!owner.pidFile().isEmpty() && ProcessHandle.of(pid()).isEmpty()) {
                throw taken();
            }
            if (mayHaveChanged && !answersAsMoorage.run()) {
                throw taken();
            }
            mayHaveChanged = false;
            return;
        }
        long inode = listener.get().inode();
        if (inode != passed && !owner.sockets().contains(inode)) {
            checkUser(listener.get().user());
            if (!isOfServerProcess(inode, answersAsMoorage)) {
                throw taken();
            }
            passed = inode;
        }
    }

    private void checkUser(long user) throws IOException {
        boolean isAccepted = user == 0
                || owner.users().contains(user)
                || user == userOf(PROC.resolve("self"))
                || (!owner.pidFile().isEmpty() && user == userOf(Path.of(owner.pidFile())));
        if (!isAccepted) {
            throw new Refusal("a program of the user " + user
                    + " has taken its port, and gets no credentials; stop that program, and start the server");
        }
    }

    /** Returns -1 for a file that does not exist. */
    private static long userOf(Path file) throws IOException {
        try {
            return Integer.toUnsignedLong((Integer) Files.getAttribute(file, "unix:uid"));
        } catch (NoSuchFileException e) {
            return -1;
        }
    }

    /** Asks the listener instead if the process is unknown, or hides its files from this one. */
    private boolean isOfServerProcess(long inode, Step<Boolean> answersAsMoorage) throws IOException {
        if (owner.pidFile().isEmpty()) {
            return answersAsMoorage.run();
        }
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(PROC.resolve(pid() + "/fd"))) {
            for (Path descriptor : descriptors) {
                if (targetOf(descriptor).equals("socket:[" + inode + "]")) {
                    return true;
                }
            }
            return false;
        } catch (AccessDeniedException e) {
            return answersAsMoorage.run();
        } catch (NoSuchFileException | DirectoryIteratorException e) {
            return false;
        }
    }

    private static String targetOf(Path descriptor) throws IOException {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (NoSuchFileException e) {
            // It was closed meanwhile.
            return "";
        }
    }

    private long pid() throws IOException {
        try {
            String text = Files.readString(Path.of(owner.pidFile()), StandardCharsets.ISO_8859_1);
            return Long.parseLong(text.strip().split(" ", 2)[0]);
        } catch (NoSuchFileException | NumberFormatException e) {
            throw taken();
        }
    }

    private static Refusal taken() {
        return new Refusal(
                "another program answers on its port, and gets no credentials; stop that program, and start the server");
    }
}
