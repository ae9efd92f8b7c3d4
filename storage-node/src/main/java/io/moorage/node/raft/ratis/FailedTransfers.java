package io.moorage.node.raft.ratis;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Ends a leadership transfer whose target cannot be reached, so that the leader accepts writes again. An idle Ratis leader
 * starts one transfer after the other to a preferred member that has died, and keeps each pending until its timeout, or for ever:
 * {@code docs/development/upstream/ratis.md#stuck-transfer}.
 *
 * <p>Ratis has no public way to end a transfer, so this class calls {@code TransferLeadership.complete} by reflection. A version of
 * Ratis without that method fails in the constructor, when the node starts. Thread-safe.
 */
final class FailedTransfers {
    private static final String PACKAGE = "org.apache.ratis.server.impl.";

    private final RaftServer server;
    private final Method getTransfer;
    private final Method getTarget;
    private final Method complete;
    private final Constructor<?> failure;

    FailedTransfers(RaftServer server) {
        this.server = server;
        try {
            Class<?> result = Class.forName(PACKAGE + "TransferLeadership$Result");
            getTransfer = Class.forName(PACKAGE + "RaftServerImpl").getDeclaredMethod("getTransferLeadership");
            getTarget = getTransfer.getReturnType().getDeclaredMethod("getTransferee");
            complete = getTransfer.getReturnType().getDeclaredMethod("complete", result);
            failure = result.getDeclaredConstructor(Throwable.class);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis has another TransferLeadership than 3.3", e);
        }
        getTransfer.setAccessible(true);
        getTarget.setAccessible(true);
        complete.setAccessible(true);
        failure.setAccessible(true);
    }

    /** Ends the transfer that sent a request, if it is still pending. */
    void end(RaftRpcRequestProto request, Throwable cause) {
        try {
            Object transfer = getTransfer.invoke(server.getDivision(
                    RaftGroupId.valueOf(request.getRaftGroupId().getId())));
            if (getTarget.invoke(transfer).equals(Optional.of(RaftPeerId.valueOf(request.getReplyId())))) {
                complete.invoke(transfer, failure.newInstance(cause));
            }
        } catch (IOException | ReflectiveOperationException e) {
            cause.addSuppressed(e);
        }
    }
}
