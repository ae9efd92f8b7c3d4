package io.moorage.mount.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.mount.linux.Descriptor;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.linux.FuseConnection;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The kernel's end of /dev/fuse: it queues requests for a daemon, and keeps those that are unanswered for the next one. */
abstract class FuseQueue implements FuseConnection {
    private static final long RESENT = Long.MIN_VALUE;
    private static final int THREAD = 4711;

    private static final class Request {
        final ByteBuffer bytes;
        ByteBuffer reply;
        int errno;

        Request(ByteBuffer bytes) {
            this.bytes = bytes;
        }
    }

    final MountSimulation world;
    final Machine machine;
    final boolean canResend;
    private final Deque<Request> pending = new ArrayDeque<>();
    private final Map<Long, Request> processing = new TreeMap<>();
    private Runnable reader;
    private long lastId;
    private int calls;

    FuseQueue(MountSimulation world, Machine machine) {
        this.world = world;
        this.machine = machine;
        this.canResend = world.random.nextBoolean();
    }

    static ByteBuffer struct(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns a structure, and C strings after it. */
    static ByteBuffer named(ByteBuffer struct, String... names) {
        byte[] text = (String.join("\0", names) + "\0").getBytes(StandardCharsets.UTF_8);
        return struct(struct.capacity() + text.length).put(struct.clear()).put(text);
    }

    /** Sends a request, and returns the body of its reply or throws its errno. Anything may happen before and after. */
    ByteBuffer call(int opcode, long node, ByteBuffer arguments) {
        calls++;
        try {
            world.meanwhile();
            Request request = new Request(struct(40 + arguments.capacity()));
            lastId += 2;
            request.bytes
                    .putInt(request.bytes.capacity())
                    .putInt(opcode)
                    .putLong(lastId)
                    .putLong(node);
            request.bytes.putInt(32, THREAD).position(40).put(arguments.clear());
            pending.add(request);
            while (request.reply == null) {
                runDaemon();
            }
            world.note(machine + ": request " + opcode + " for node " + node + " gives " + request.errno);
            world.meanwhile();
            if (request.errno != 0) {
                throw new Errno(request.errno);
            }
            return request.reply;
        } finally {
            calls--;
        }
    }

    private void runDaemon() {
        Runnable parked = pending.isEmpty() ? null : reader;
        if (parked != null) {
            reader = null;
            machine.enter(parked);
        } else {
            assertThat(machine.runTask("RequestLoop"::equals))
                    .as("a thread works on the request")
                    .isTrue();
        }
    }

    /** Before Linux 6.9, a write fails if its daemon dies before it has stored the bytes. */
    boolean wouldLoseWrite() {
        return !canResend && processing.values().stream().anyMatch(request -> request.bytes.getInt(4) == 16);
    }

    boolean isInCall() {
        return calls > 0;
    }

    /** For the end of a daemon. */
    void disconnect() {
        reader = null;
    }

    @Override
    public boolean awaitRequest(Runnable resume) {
        reader = pending.isEmpty() ? resume : null;
        return reader == null;
    }

    @Override
    public int read(ByteBuffer buffer) {
        Request request = pending.remove();
        processing.put(request.bytes.getLong(8), request);
        buffer.put(0, request.bytes, 0, request.bytes.capacity());
        return request.bytes.capacity();
    }

    @Override
    public void reply(long unique, int errno, ByteBuffer body) {
        Request request = processing.remove(unique);
        if (request != null) {
            request.errno = errno;
            request.reply = struct(body.remaining()).put(body.duplicate()).flip();
        }
    }

    @Override
    public void reply(long unique, List<ByteBuffer> parts) {
        ByteBuffer body = struct(parts.stream().mapToInt(ByteBuffer::remaining).sum());
        parts.forEach(part -> body.put(part.duplicate()));
        reply(unique, 0, body.flip());
    }

    @Override
    public boolean resend() {
        if (canResend) {
            processing.forEach((id, request) -> request.bytes.putLong(8, id | RESENT));
            pending.addAll(processing.values());
            processing.clear();
        }
        return canResend;
    }

    @Override
    public void stopWaiting() {
        throw new UnsupportedOperationException("simulated daemons only crash");
    }

    @Override
    public Descriptor descriptor() {
        throw new UnsupportedOperationException("simulated daemons have no holder");
    }

    @Override
    public void close() {
        throw new UnsupportedOperationException("simulated mounts do not end");
    }
}
