package io.moorage.protocol.bulk;

import static io.moorage.protocol.v1.BulkFrameType.BULK_FRAME_TYPE_CANCEL;
import static io.moorage.protocol.v1.BulkFrameType.BULK_FRAME_TYPE_HALF_CLOSE;
import static io.moorage.protocol.v1.BulkFrameType.BULK_FRAME_TYPE_OPEN;

import com.google.protobuf.ByteString;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.moorage.protocol.v1.BulkCredit;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The client's end of a bulk connection. Listeners run on the event loop, and must not block. Responses have no flow control: a caller must
 * have memory for all that it requests. Thread-safe.
 */
@NullMarked
final class BulkClientConnection extends BulkConnection {

    private static final BulkSender.Limits LIMITS = new BulkSender.Limits(REQUEST_WINDOW_BYTES, 32 << 20, true);

    private final Runnable onSilence;

    /** Only the event loop removes calls, so each is closed once, and after its last message. */
    private final Map<Integer, Call<?, ?>> calls = new ConcurrentHashMap<>();

    private final AtomicInteger lastId = new AtomicInteger();

    private volatile boolean hasAnswered;
    private volatile boolean isGoingAway;

    /** Why the connection has ended; null until then. */
    private volatile @Nullable Status failure;

    /** @param onSilence is called if the connection has worked, and ends because the server sends nothing */
    BulkClientConnection(Channel channel, Duration heartbeatPeriod, Runnable onSilence) {
        super(channel, LIMITS, null, heartbeatPeriod);
        this.onSilence = onSilence;
    }

    boolean acceptsCalls() {
        return hasAnswered && !isGoingAway && failure == null;
    }

    <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method) {
        return new Call<>(method);
    }

    @Override
    void onFrame(BulkFrame frame) throws IOException {
        switch (frame.type()) {
            case BULK_FRAME_TYPE_HEARTBEAT -> hasAnswered = true;
            case BULK_FRAME_TYPE_GO_AWAY -> {
                isGoingAway = true;
                closeIfDrained();
            }
            default -> {
                Call<?, ?> call = calls.get(frame.call());
                if (call != null) {
                    call.onFrame(frame);
                }
            }
        }
    }

    private void closeIfDrained() {
        if (isGoingAway && calls.isEmpty()) {
            close();
        }
    }

    @Override
    void onEnd(Throwable cause) {
        Status status =
                Status.UNAVAILABLE.withDescription("the connection has ended").withCause(cause);
        failure = status;
        if (hasAnswered && cause instanceof SocketTimeoutException) {
            onSilence.run();
        }
        calls.values().forEach(call -> call.finish(status, new Metadata()));
    }

    private final class Call<Q, R> extends ClientCall<Q, R> {

        private final MethodDescriptor<Q, R> method;
        private final BulkSender.Lane lane = sender.openLane(this::onReady);
        private volatile Listener<R> listener = new Listener<>() {};
        private volatile int id;

        Call(MethodDescriptor<Q, R> method) {
            this.method = method;
        }

        @Override
        public void start(Listener<R> responses, Metadata headers) {
            listener = responses;
            do {
                id = lastId.incrementAndGet();
            } while (calls.putIfAbsent(id, this) != null);
            // Travels with the first request.
            lane.add(BulkFrame.of(BULK_FRAME_TYPE_OPEN, id, ByteString.copyFromUtf8(method.getFullMethodName())));
            Status ended = failure;
            if (ended != null) {
                channel.eventLoop().execute(() -> finish(ended, new Metadata()));
            }
        }

        /** Responses are delivered as they arrive. */
        @Override
        public void request(int messages) {}

        @Override
        public boolean isReady() {
            return lane.isReady();
        }

        @Override
        public void sendMessage(Q message) {
            lane.add(BulkFrame.ofMessage(id, Objects.requireNonNull(message)));
            if (!method.getType().clientSendsOneMessage()) {
                sender.flush();
            }
        }

        @Override
        public void halfClose() {
            lane.end(BulkFrame.of(BULK_FRAME_TYPE_HALF_CLOSE, id));
        }

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
            channel.eventLoop().execute(() -> {
                if (finish(Status.CANCELLED.withDescription(message).withCause(cause), new Metadata())) {
                    sender.sendUrgent(BulkFrame.of(BULK_FRAME_TYPE_CANCEL, id));
                }
            });
        }

        private void onReady() {
            listener.onReady();
        }

        private void onFrame(BulkFrame frame) throws IOException {
            switch (frame.type()) {
                case BULK_FRAME_TYPE_MESSAGE -> listener.onMessage(frame.toMessage(method.getResponseMarshaller()));
                case BULK_FRAME_TYPE_CREDIT ->
                    lane.settle(Integer.toUnsignedLong(
                            BulkCredit.parseFrom(frame.fields()).getBytes()));
                case BULK_FRAME_TYPE_CLOSE -> {
                    Metadata trailers = new Metadata();
                    finish(frame.toStatus(trailers), trailers);
                }
                default -> throw new ProtocolException("the server has sent " + frame.type());
            }
        }

        /** Returns false if the call had ended already. */
        private boolean finish(Status status, Metadata trailers) {
            if (!calls.remove(id, this)) {
                return false;
            }
            lane.discard();
            listener.onClose(status, trailers);
            closeIfDrained();
            return true;
        }
    }
}
