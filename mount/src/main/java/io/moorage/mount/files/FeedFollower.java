package io.moorage.mount.files;

import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.DescribeCall;
import io.moorage.protocol.v1.Invalidation;
import io.moorage.protocol.v1.Invalidations;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.PollCall;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Polls the volume's change feed, and expires what other writers have changed. Runs on one thread until the mount ends. */
@NullMarked
final class FeedFollower implements Runnable {
    private static final Duration POLL_WAIT = Duration.ofSeconds(5);

    /** After a poll has been silent for this long, caches are no longer trusted. */
    private static final Duration POLL_LIFETIME = POLL_WAIT.plusSeconds(1);

    /** The feed also reports this mount's own changes. Without a pause, each would cost a further call. */
    private static final long PAUSE_MS = 200;

    /** A poll with this many changes may have left others behind. */
    private static final int MANY_CHANGES = 500;

    private static final long PAUSE_AFTER_FAILURE_MS = 2000;

    private final MountContext mount;
    private final Freshness freshness;
    private final Inodes inodes;

    FeedFollower(MountContext mount, Freshness freshness, Inodes inodes) {
        this.mount = mount;
        this.freshness = freshness;
        this.inodes = inodes;
    }

    @Override
    public void run() {
        Waiter waiter = mount.background();
        for (long pauseMs = 0; !waiter.hasGivenUp(); pauseMs = PAUSE_AFTER_FAILURE_MS) {
            try {
                waiter.sleep(pauseMs);
                follow(waiter);
            } catch (Errno e) {
                // The client has reported the reason. Calls that cannot use the cache get the error themselves.
                freshness.feedLives(Duration.ZERO);
            }
        }
    }

    private void follow(Waiter waiter) {
        String position = mount.client()
                .call(waiter, MountRequest.newBuilder().setDescribe(DescribeCall.getDefaultInstance()))
                .getInfo()
                .getPosition();
        freshness.feedStarts();
        freshness.feedLives(POLL_LIFETIME);
        while (true) {
            PollCall.Builder poll = PollCall.newBuilder().setPosition(position).setWaitMs((int) POLL_WAIT.toMillis());
            Invalidations found = mount.client()
                    .call(waiter, MountRequest.newBuilder().setPoll(poll))
                    .getInvalidations();
            found.getChangesList().forEach(this::expire);
            position = found.getPosition();
            if (found.getAll()) {
                freshness.feedLives(Duration.ZERO);
                waiter.sleep(PAUSE_AFTER_FAILURE_MS);
                freshness.feedStarts();
            } else {
                freshness.feedLives(POLL_LIFETIME);
                waiter.sleep(found.getChangesCount() < MANY_CHANGES ? PAUSE_MS : 0);
            }
        }
    }

    private void expire(Invalidation change) {
        inodes.expire(change.getFileId());
        if (change.getParentId() != 0) {
            freshness.changed(Freshness.ofName(change.getParentId(), change.getName()));
            inodes.expire(change.getParentId());
        }
    }
}
