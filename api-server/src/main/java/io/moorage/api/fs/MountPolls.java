package io.moorage.api.fs;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.kv.ChangeJson;
import io.moorage.api.kv.Watchers;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Position;
import io.moorage.client.volume.VolumeMounts;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Invalidations;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.PollCall;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Turns the change feed of a volume into what a mount has to drop from its caches. Thread-safe. */
@NullMarked
final class MountPolls {

    private static final int MAX_WAIT_MS = 30_000;
    private static final int PAGE = 1000;

    private final Watchers watchers;

    MountPolls(Watchers watchers) {
        this.watchers = watchers;
    }

    /** Waits for changes in the mounted directory. */
    MountResponse await(HttpExchange exchange, Kv feed, MountRequest request) {
        PollCall poll = request.getPoll();
        if (poll.getWaitMs() < 0 || poll.getWaitMs() > MAX_WAIT_MS) {
            throw Problem.invalid(
                    "wait_ms is " + Integer.toUnsignedString(poll.getWaitMs()) + "; it must be 0 to " + MAX_WAIT_MS);
        }
        Kv.ChangeQuery query =
                new Kv.ChangeQuery(Optional.of(ChangeJson.position(poll.getPosition())), request.getRoot(), PAGE, true);
        Invalidations.Builder invalidations = Invalidations.newBuilder();
        try {
            Kv.ChangeSet changes = watchers.await(exchange, feed, query, Duration.ofMillis(poll.getWaitMs()));
            changes.changes().forEach(change -> VolumeMounts.addInvalidations(change, invalidations));
            invalidations.setPosition(changes.next().toString());
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_COMPACTED) {
                throw e;
            }
            invalidations
                    .setAll(true)
                    .setPosition(
                            Position.after(feed.await(0, CallOptions.DEFAULT).getAppliedVersion())
                                    .toString());
        }
        return MountResponse.newBuilder().setInvalidations(invalidations).build();
    }
}
