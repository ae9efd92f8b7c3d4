package io.moorage.protocol.bulk;

import static io.moorage.protocol.v1.BulkFrameType.BULK_FRAME_TYPE_CREDIT;
import static io.moorage.protocol.v1.BulkFrameType.BULK_FRAME_TYPE_GO_AWAY;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.moorage.protocol.errors.Overload;
import io.moorage.protocol.v1.BulkCredit;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server's end of a bulk connection. It runs gRPC's handlers and interceptors, with the callbacks of each call one after the other on
 * the call's executor. Listeners get no {@code onComplete}. Thread-safe.
 */
@NullMarked
final class BulkServerConnection extends BulkConnection {

    private static final Logger LOG = LoggerFactory.getLogger(BulkServerConnection.class);
    /** The window holds all that a download requests in one call, so the thread that reads it need not wait for the socket. */
    private static final BulkSender.Limits LIMITS = new BulkSender.Limits(2 << 20, 16 << 20, false);

    /** Far more than the uploads and the range reads that a client has at once. */
    private static final int MAX_CALLS = 16_384;

    /** Most credit that waits for other frames to travel with. */
    private static final int MAX_DELAYED_CREDIT_BYTES = 4 << 20;

    private final AtomicInteger delayedCredit = new AtomicInteger();
    private final Map<String, ServerMethodDefinition<?, ?>> methods;
    private final ServerCallExecutorSupplier executors;
    private final ReceiveBudget budget;
    private final Map<Integer, Call<?, ?>> calls = new ConcurrentHashMap<>();

    BulkServerConnection(
            Channel channel,
            Map<String, ServerMethodDefinition<?, ?>> methods,
            ServerCallExecutorSupplier executors,
            ReceiveBudget budget,
            SendBudget sendBudget,
            Duration heartbeatPeriod) {
        super(channel, LIMITS, sendBudget, heartbeatPeriod);
        this.methods = methods;
        this.executors = executors;
        this.budget = budget;
    }

    /** Asks the client to start no more calls, and to close the connection after the running ones. */
    void goAway() {
        sender.sendUrgent(BulkFrame.of(BULK_FRAME_TYPE_GO_AWAY, 0));
    }

    @Override
    void onFrame(BulkFrame frame) throws IOException {
        switch (frame.type()) {
            case BULK_FRAME_TYPE_HEARTBEAT -> {}
            case BULK_FRAME_TYPE_OPEN -> open(frame.call(), frame.fields().toStringUtf8());
            default -> {
                Call<?, ?> call = calls.get(frame.call());
                if (call != null) {
                    call.onFrame(frame);
                }
            }
        }
    }

    private void open(int id, String name) throws ProtocolException {
        if (calls.containsKey(id)) {
            throw new ProtocolException("call " + id + " was opened twice");
        }
        ServerMethodDefinition<?, ?> method = methods.get(name);
        if (method == null || !BulkMethods.includes(method.getMethodDescriptor())) {
            refuse(id, Status.UNIMPLEMENTED.withDescription("bulk connections do not serve this method"));
        } else if (calls.size() >= MAX_CALLS) {
            refuse(id, Status.UNAVAILABLE.withDescription("the connection has " + MAX_CALLS + " calls already"));
        } else {
            Call<?, ?> call = new Call<>(id, method);
            calls.put(id, call);
            call.start();
        }
    }

    private void refuse(int id, Status status) {
        sender.sendUrgent(BulkFrame.ofStatus(id, status, new Metadata()));
    }

    @Override
    void onEnd(Throwable cause) {
        calls.values().forEach(Call::cancel);
    }

    private final class Call<Q, R> extends ServerCall<Q, R> {

        private final int id;
        private final ServerMethodDefinition<Q, R> method;
        private final BulkSender.Lane lane;

        /** Requests that the listener has not got. The thread that takes one out releases it. */
        private final Queue<BulkFrame> inbox = new ConcurrentLinkedQueue<>();

        /** Bytes of requests for which the client has got no credit. */
        private final AtomicInteger uncredited = new AtomicInteger();

        /** Requests that the listener has asked for. One counts until the listener has returned from it. */
        private final AtomicInteger demand = new AtomicInteger();

        private volatile boolean hasStarted;
        private volatile boolean isHalfClosed;
        private volatile boolean isCancelled;
        private volatile boolean hasEnded;

        /** Only for the event loop. */
        private Executor callbacks = MoreExecutors.directExecutor();

        /** Only for callbacks, as is {@link #processed}. */
        private Listener<Q> listener = new Listener<>() {};

        /** The part of {@link #uncredited} that the listener has got. */
        private int processed;

        /** Only for callbacks. */
        private boolean hasDeliveredHalfClose;

        Call(int id, ServerMethodDefinition<Q, R> method) {
            this.id = id;
            this.method = method;
            this.lane = sender.openLane(this::onReady, BulkMethods.isConversation(method.getMethodDescriptor()));
        }

        private void start() {
            Metadata headers = new Metadata();
            callbacks = MoreExecutors.newSequentialExecutor(
                    Objects.requireNonNullElse(executors.getExecutor(this, headers), callbacks));
            callBack(() -> {
                listener = method.getServerCallHandler().startCall(this, headers);
                hasStarted = true;
                listener.onReady();
            });
        }

        private void onFrame(BulkFrame frame) throws ProtocolException {
            switch (frame.type()) {
                case BULK_FRAME_TYPE_MESSAGE -> {
                    if (uncredited.getAndAdd(frame.messageBytes()) >= REQUEST_WINDOW_BYTES) {
                        throw new ProtocolException("call " + id + " has sent more than its window");
                    }
                    budget.take(channel, frame.memoryBytes());
                    inbox.add(frame.retained());
                    callBack(this::deliver);
                    if (hasEnded) {
                        clearInbox();
                    }
                }
                case BULK_FRAME_TYPE_HALF_CLOSE -> {
                    isHalfClosed = true;
                    callBack(this::deliver);
                }
                case BULK_FRAME_TYPE_CANCEL -> cancel();
                default -> throw new ProtocolException("the client has sent " + frame.type());
            }
        }

        private void deliver() {
            for (BulkFrame frame = takeDemanded(); frame != null; frame = takeDemanded()) {
                deliver(frame);
                demand.decrementAndGet();
            }
            if (isHalfClosed && inbox.isEmpty() && !hasDeliveredHalfClose) {
                hasDeliveredHalfClose = true;
                deliverHalfClose();
            }
        }

        private @Nullable BulkFrame takeDemanded() {
            return demand.get() > 0 ? takeNext() : null;
        }

        private @Nullable BulkFrame takeNext() {
            BulkFrame frame = inbox.poll();
            if (frame != null) {
                budget.giveBack(frame.memoryBytes());
            }
            return frame;
        }

        private void deliver(BulkFrame frame) {
            try {
                processed += frame.messageBytes();
                if (!hasEnded) {
                    listener.onMessage(frame.toMessage(getMethodDescriptor().getRequestMarshaller()));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                frame.release();
            }
            if (processed >= BulkSender.SCARCE_WINDOW_BYTES && !isHalfClosed) {
                queueCredit();
                sender.flush();
            }
        }

        private void deliverHalfClose() {
            if (!hasEnded) {
                listener.onHalfClose();
            }
            // The end of an upload waits for a sync. Its bytes must not count as the client's backlog meanwhile.
            if (processed > 0
                    && !getMethodDescriptor().getType().clientSendsOneMessage()
                    && delayedCredit.addAndGet(queueCredit()) >= MAX_DELAYED_CREDIT_BYTES) {
                delayedCredit.set(0);
                sender.flush();
            }
        }

        /** Returns its bytes. */
        private int queueCredit() {
            BulkCredit credit = BulkCredit.newBuilder().setBytes(processed).build();
            processed = 0;
            uncredited.addAndGet(-credit.getBytes());
            lane.add(BulkFrame.of(BULK_FRAME_TYPE_CREDIT, id, credit.toByteString()));
            return credit.getBytes();
        }

        private void onReady() {
            callBack(() -> listener.onReady());
        }

        /** For the event loop. */
        private void cancel() {
            if (end()) {
                isCancelled = true;
                lane.discard();
                callBack(() -> listener.onCancel());
            }
        }

        /** Returns false if the call had ended already. */
        private boolean end() {
            hasEnded = true;
            clearInbox();
            return calls.remove(id, this);
        }

        private void clearInbox() {
            for (BulkFrame frame = takeNext(); frame != null; frame = takeNext()) {
                frame.release();
            }
        }

        private void callBack(Runnable callback) {
            try {
                callbacks.execute(() -> {
                    try {
                        callback.run();
                    } catch (RuntimeException | OutOfMemoryError e) {
                        fail(e);
                    }
                });
            } catch (RejectedExecutionException | OutOfMemoryError e) {
                close(Status.UNAVAILABLE.withDescription("the node is overloaded or stopping"), new Metadata());
            }
        }

        private void fail(Throwable cause) {
            LOG.error("a call of {} failed", getMethodDescriptor().getFullMethodName(), cause);
            Metadata trailers = new Metadata();
            close(Overload.statusOf(cause, trailers), trailers);
            if (!isCancelled) {
                isCancelled = true;
                listener.onCancel();
            }
        }

        @Override
        public void request(int messages) {
            if (demand.getAndAdd(messages) == 0 && !inbox.isEmpty()) {
                // Not on this thread, which may hold locks.
                channel.eventLoop().execute(() -> callBack(this::deliver));
            }
        }

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(R message) {
            lane.add(BulkFrame.ofMessage(id, Objects.requireNonNull(message)));
            // A greeting travels with the next frame of the connection, at the latest with a heartbeat.
            if (hasStarted) {
                sender.flush();
            }
        }

        @Override
        public boolean isReady() {
            return lane.isReady();
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (end()) {
                lane.end(BulkFrame.ofStatus(id, status, trailers));
            }
        }

        @Override
        public boolean isCancelled() {
            return isCancelled;
        }

        @Override
        public Attributes getAttributes() {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            return tls == null
                    ? Attributes.EMPTY
                    : Attributes.newBuilder()
                            .set(Grpc.TRANSPORT_ATTR_SSL_SESSION, tls.engine().getSession())
                            .build();
        }

        @Override
        public MethodDescriptor<Q, R> getMethodDescriptor() {
            return method.getMethodDescriptor();
        }
    }
}
