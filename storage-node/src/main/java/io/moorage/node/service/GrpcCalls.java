package io.moorage.node.service;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.moorage.node.rpc.CallException;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExtentServiceGrpc;
import io.moorage.protocol.v1.ReplicaServiceGrpc;
import io.moorage.protocol.v1.StoreServiceGrpc;
import java.io.IOException;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** What the services share: deadlines, answers of unary calls, streams with flow control, and the threads that calls start on. */
public final class GrpcCalls {
    private static final long DEFAULT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long MAX_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** Methods that never block. */
    private static final Set<String> NON_BLOCKING = Set.of(
            StoreServiceGrpc.getConverseMethod().getFullMethodName(),
            ExtentServiceGrpc.getReadMethod().getFullMethodName(),
            ReplicaServiceGrpc.getCurrentTermMethod().getFullMethodName());

    private GrpcCalls() {}

    /**
     * Starts calls that never block on the network thread that receives them, because waking another thread costs more than such a call.
     * Other calls start on a handler thread. The server's own executor must be a direct one.
     */
    public static ServerCallExecutorSupplier executors(Executor handlers) {
        return new ServerCallExecutorSupplier() {
            @Override
            public <ReqT, RespT> Executor getExecutor(ServerCall<ReqT, RespT> call, Metadata headers) {
                return NON_BLOCKING.contains(call.getMethodDescriptor().getFullMethodName())
                        ? MoreExecutors.directExecutor()
                        : handlers;
            }
        };
    }

    /** Returns a deadline by System.nanoTime(). @param timeoutMs at most 10 min; 0 means 15 s */
    static long deadline(int timeoutMs) {
        long timeout = timeoutMs == 0
                ? DEFAULT_TIMEOUT_NANOS
                : TimeUnit.MILLISECONDS.toNanos(Integer.toUnsignedLong(timeoutMs));
        return System.nanoTime() + Math.min(timeout, MAX_TIMEOUT_NANOS);
    }

    /** Returns the deadline of the current gRPC call by System.nanoTime(); 15 s from now if it has none. */
    static long deadline() {
        Deadline deadline = Context.current().getDeadline();
        long timeout = deadline == null ? DEFAULT_TIMEOUT_NANOS : deadline.timeRemaining(TimeUnit.NANOSECONDS);
        return System.nanoTime() + Math.min(timeout, MAX_TIMEOUT_NANOS);
    }

    /** Reads a group id from a request. @throws CallException INVALID_ARGUMENT */
    static UUID groupId(ByteString bytes) {
        try {
            return GroupId.uuid(bytes);
        } catch (IllegalArgumentException e) {
            throw CallException.refused(ErrorCode.ERROR_CODE_INVALID_ARGUMENT, e.getMessage());
        }
    }

    /** Makes the answer of a unary call. */
    @FunctionalInterface
    interface Handler<T> {
        T handle() throws IOException;
    }

    /** Answers a unary call on another thread. */
    static <T> void answer(Executor executor, StreamObserver<T> observer, Handler<T> handler) {
        execute(executor, observer, () -> answer(observer, handler));
    }

    /** Runs the work of a call on another thread, or ends the call with SLOW_DOWN if there is none. */
    static void execute(Executor executor, StreamObserver<?> observer, Runnable work) {
        try {
            executor.execute(work);
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            observer.onError(CallErrors.toStatus(e));
        }
    }

    /** Answers a unary call, with an error if the handler throws. */
    static <T> void answer(StreamObserver<T> observer, Handler<T> handler) {
        try {
            observer.onNext(handler.handle());
            observer.onCompleted();
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            observer.onError(CallErrors.toStatus(e));
        }
    }

    /** The client cancelled the call, or took nothing for 60 s. */
    static final class ClientGoneException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private ClientGoneException() {
            super(null, null, false, false);
        }
    }

    /** Sends a stream no faster than the client takes it: {@link #send} blocks while the transport's buffer is full. */
    static final class PacedStream<T> {
        private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(60);

        private final ServerCallStreamObserver<T> call;

        PacedStream(ServerCallStreamObserver<T> call) {
            this.call = call;
            call.setOnReadyHandler(this::wake);
            call.setOnCancelHandler(this::wake);
        }

        private synchronized void wake() {
            notifyAll();
        }

        synchronized void send(T response) {
            long end = System.nanoTime() + STALL_NANOS;
            while (!call.isReady()) {
                long left = end - System.nanoTime();
                if (call.isCancelled() || left <= 0) {
                    throw new ClientGoneException();
                }
                try {
                    TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, TimeUnit.SECONDS.toNanos(1)));
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new ClientGoneException();
                }
            }
            call.onNext(response);
        }
    }
}
