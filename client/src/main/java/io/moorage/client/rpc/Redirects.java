package io.moorage.client.rpc;

import com.google.protobuf.ByteString;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ErrorDetail;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Follows volumes that migrate to another home group (docs/development/design/encryption.md), for callers that still name the former one.
 * The source redirects to the target from the seal on, and the target asks for a retry until it is activated. So a call waits out the
 * hand-over. Thread-safe.
 */
public final class Redirects {
    /** A group has named another one for a volume. Unless the call is repeated there, this is an ordinary UNAVAILABLE. */
    static final class Redirect extends MoorageException {
        private static final long serialVersionUID = 1;

        /** Empty: the same group, later. */
        private final transient ByteString group;

        Redirect(ByteString group, String message, boolean mayHaveTakenEffect) {
            super(ErrorCode.ERROR_CODE_UNAVAILABLE, message, 0, mayHaveTakenEffect, Duration.ofSeconds(1), null);
            this.group = group;
        }
    }

    private record Home(GroupId group, long volume) {}

    private final UnaryOperator<GroupId> presentId;

    /** Has a target only once it has served the volume. A volume migrates once, so there is at most one for each encrypted volume. */
    private final Map<Home, GroupId> targets = new ConcurrentHashMap<>();

    /** @param presentId returns the id of a group that may have been recovered */
    Redirects(UnaryOperator<GroupId> presentId) {
        this.presentId = presentId;
    }

    /** Returns a volume with the group that is known to serve it. */
    public VolumeRef current(VolumeRef volume) {
        GroupId group = current(volume.group(), volume.id());
        return group.equals(volume.group())
                ? volume
                : new VolumeRef(volume.name(), group, volume.id(), volume.consistency());
    }

    private GroupId current(GroupId group, long volume) {
        GroupId target = targets.isEmpty() ? null : targets.get(new Home(group, volume));
        return target == null ? group : presentId.apply(target);
    }

    /** Makes a call in the group that serves a volume. */
    public <T> T follow(GroupId home, long volume, Duration deadline, Function<GroupId, T> call) {
        Backoff backoff = new Backoff(deadline);
        GroupId group = current(home, volume);
        boolean mayHaveTakenEffect = false;
        while (true) {
            try {
                T result = call.apply(group);
                if (!group.equals(home)) {
                    targets.put(new Home(home, volume), group);
                }
                return result;
            } catch (Redirect redirect) {
                mayHaveTakenEffect |= redirect.mayHaveTakenEffect();
                if (group.equals(home) && !redirect.group.isEmpty()) {
                    group = presentId.apply(GroupId.of(redirect.group));
                } else if (!backoff.pause(0)) {
                    throw new Redirect(redirect.group, redirect.getMessage(), mayHaveTakenEffect);
                }
            } catch (MoorageException e) {
                if (mayHaveTakenEffect && CallFailure.isTransient(e.code())) {
                    throw new MoorageException(e.code(), e.getMessage(), 0, true, e.retryAfter(), e)
                            .because(e.refusal());
                }
                throw e;
            }
        }
    }

    /** @throws Redirect if a node has answered with one */
    static void check(ErrorDetail error, boolean mayHaveTakenEffect) {
        if (error.hasAskGroupId()) {
            throw new Redirect(error.getAskGroupId(), error.getMessage(), mayHaveTakenEffect);
        }
    }
}
