package io.moorage.node.raft.group;

import io.moorage.node.config.NodeConfig;
import io.moorage.node.rpc.CallException;
import io.moorage.node.rpc.PeerClient;
import io.moorage.node.store.GroupStore;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CurrentTermResponse;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RaiseFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.DivisionInfo;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the store formats of the groups that this node leads, see {@link GroupStore} and {@code docs/development/design/upgrades.md}.
 *
 * <p>A group serves clients only when it has {@link StoreFormat#LAST_RELEASED}, so it goes there as soon as a majority of its members
 * support that format and no member answers that it does not. A silent member may be gone for good. If it returns with an older build,
 * its replica stops at the entry that raises the format, and continues after the upgrade of its node. The build of format 2
 * would not stop, but it has no TLS and so cannot reach the other members.
 *
 * <p>A newer format closes the way back to the last release, so it needs the answer of every member. Under an operator it also waits until
 * the operator {@linkplain #allow allows} it, because a group does not know the other nodes of the cluster.
 *
 * <p>Every store begins at the first format, because released logs do. A new group is raised before it answers its first call.
 * Thread-safe.
 */
@NullMarked
public final class FormatUpgrade {
    private static final Logger LOG = LoggerFactory.getLogger(FormatUpgrade.class);

    private final LocalGroups groups;
    private final PeerClient peers;
    private final int supported;
    private final boolean awaitsOperator;

    /** 0 until the operator has called. Not stored: the groups keep their formats, and the operator repeats its call. */
    private volatile int allowed;

    public FormatUpgrade(LocalGroups groups, PeerClient peers, NodeConfig.Storage config) {
        this.groups = groups;
        this.peers = peers;
        this.supported = config.maxFormat();
        this.awaitsOperator = config.awaitsOperator();
    }

    /** The newest store format that this node supports, for the leaders of its groups and for the operator. */
    public int supportedFormat() {
        return supported;
    }

    /** Returns the last argument of {@link #allow}, or 0; empty if this node awaits no operator. */
    public OptionalInt allowedFormat() {
        return awaitsOperator ? OptionalInt.of(allowed) : OptionalInt.empty();
    }

    /**
     * Sets the newest format that all storage nodes of the cluster support. It may be lower than the last one; no group goes back.
     *
     * @throws CallException INVALID_ARGUMENT if this node awaits no operator
     */
    public void allow(int format) {
        if (!awaitsOperator) {
            throw CallException.refused(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "this node raises store formats by itself; start it with upgrade.await-operator");
        }
        allowed = format;
    }

    private int limit() {
        return awaitsOperator ? Math.min(supported, Math.max(allowed, StoreFormat.LAST_RELEASED)) : supported;
    }

    /**
     * Proposes the newest format that may be used, if it is newer than the present one. To be called several times per second for each
     * group that this node leads. Does not block.
     *
     * @throws CallException GROUP_NOT_FOUND
     */
    public void run(UUID group) {
        raise(group).exceptionally(failure -> {
            LOG.debug("group {}: the store format was not raised, and will be later: {}", group, failure.toString());
            return null;
        });
    }

    /** Whether this node's replica of a group has a format in which it serves clients. */
    public boolean isServing(UUID group) {
        return groups.replica(group).store().format() >= StoreFormat.LAST_RELEASED;
    }

    /**
     * Like {@link #run}, but completes when the group {@linkplain #isServing serves}. Fails with UNAVAILABLE if it cannot be raised now.
     *
     * @throws CallException NOT_LEADER, GROUP_NOT_FOUND
     */
    public CompletableFuture<Void> raiseNow(UUID group) {
        DivisionInfo info = groups.division(group).getInfo();
        if (!info.isLeader()) {
            throw CallException.notLeader(Objects.toString(info.getLeaderId(), ""), true);
        }
        return raise(group).handle((raised, failure) -> {
            if (isServing(group)) {
                return null;
            }
            String obstacle = failure == null ? "most of its members do not answer" : Reasons.of(failure);
            throw CallException.refused(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "the group is being upgraded, and serves when it has store format " + StoreFormat.LAST_RELEASED
                            + ": " + obstacle + "; finish the upgrade of all storage nodes, and try again");
        });
    }

    private CompletableFuture<Void> raise(UUID group) {
        int present = groups.replica(group).store().format();
        int limit = limit();
        if (present >= limit) {
            return CompletableFuture.completedFuture(null);
        }
        // A member of a new group is silent until its replica is created. The operator has seen which format it
        // supports.
        int ofSilentMember = awaitsOperator && present == StoreFormat.FIRST ? limit : StoreFormat.LAST_RELEASED;
        return new LedGroup(groups, peers, group).askOthers().thenCompose(answers -> {
            int common = limit;
            for (Map.Entry<String, Optional<CurrentTermResponse>> member : answers.entrySet()) {
                int format = member.getValue()
                        .map(CurrentTermResponse::getSupportedFormat)
                        .orElse(ofSilentMember);
                common = Math.min(common, format);
                if (format < StoreFormat.LAST_RELEASED) {
                    return CompletableFuture.failedFuture(
                            new IllegalStateException("its member " + member.getKey() + " runs an older version"));
                }
            }
            // If the silent members run an older build, those that answer must remain a majority.
            long silent = answers.values().stream().filter(Optional::isEmpty).count();
            boolean isSafe = 2 * silent <= answers.size();
            return isSafe && common > present ? propose(group, common) : CompletableFuture.completedFuture(null);
        });
    }

    private CompletableFuture<Void> propose(UUID group, int format) {
        Command raise = Command.newBuilder()
                .setRaiseFormat(RaiseFormat.newBuilder().setFormat(format))
                .build();
        return groups.propose(group, raise)
                .thenRun(() -> LOG.info("group {}: store format {} is used from now on", group, format));
    }
}
