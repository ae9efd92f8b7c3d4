package io.moorage.node.store.leases;

import com.google.common.collect.TreeMultimap;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.SessionState;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Lets the session of a mount outlast an outage, as the courteous server of NFSv4 does (RFC 7530, section 9.6.3.1).
 *
 * <pre>
 * active --runs out--> dormant --another writer changes its directory, or takes its lock--> forfeited --> removed
 *    ^                  |   \\--7 days--> removed
 *    +-----renewal------+
 * </pre>
 *
 * <p>A dormant session keeps its locks, its unlinked files and the position of its log, but hinders nobody. So a renewal proves that the
 * mount's caches and unsent changes are still valid. A command notes the sessions in its way while it checks its arguments, and forfeits
 * them only if it succeeds.
 */
@NullMarked
public final class DormantSessions {
    private static final long DORMANT_MS = 7L * 24 * 3600 * 1000;

    /** Bounds the records that one command rewrites. Further sessions end when they run out. */
    private static final int MAX_OF_VOLUME = 1000;

    /** Mounts that were cut off together come back together. The first must not forfeit the others with its late writes. */
    private static final long GRACE_MS = 5000;

    private record Session(long volume, long id) {}

    private final LeaseContext context;
    private final Set<Session> inTheWay = new LinkedHashSet<>();

    public DormantSessions(LeaseContext context) {
        this.context = context;
    }

    public static boolean isActive(Lease session) {
        return session.getState() == SessionState.SESSION_STATE_UNSPECIFIED;
    }

    public static boolean isDormant(Lease session) {
        return session.getState() == SessionState.SESSION_STATE_DORMANT;
    }

    static String rootOf(Lease session) {
        return session.hasExclusion() ? session.getExclusion().getRoot() : session.getRoot();
    }

    /** Makes a lease that has run out dormant. Returns false if it has to end instead. */
    boolean suspend(VolumeState volume, Lease lease) {
        if (context.format() < StoreFormat.DORMANT_SESSIONS
                || lease.getHolder().isEmpty()
                || !isActive(lease)
                || context.leases().dormant(volume.id).size() >= MAX_OF_VOLUME) {
            return false;
        }
        context.leases()
                .update(
                        context,
                        volume.id,
                        lease.toBuilder()
                                .setState(SessionState.SESSION_STATE_DORMANT)
                                .setExpiresAtMs(context.leaseMs() + DORMANT_MS));
        return true;
    }

    /** Returns a session as it is after a renewal, apart from its expiry. */
    Lease revived(Lease session) {
        return isDormant(session)
                ? session.toBuilder()
                        .clearState()
                        .setRevivedAtMs(context.leaseMs())
                        .build()
                : session;
    }

    /** Refuses a session that is not active with SLOW_DOWN, so that the mount sends its call again. */
    public static void checkActive(Lease session) {
        if (!isActive(session)) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_SLOW_DOWN,
                    "the lease " + session.getId() + " of the mount has run out, and the call waits for its renewal");
        }
    }

    public void beginCommand() {
        inTheWay.clear();
    }

    /** Notes the sessions whose directories contain a key. The writer is a session, or 0. */
    void noteKey(long volume, String key, long writer) {
        TreeMultimap<String, Long> dormant = context.leases().dormant(volume);
        if (dormant.isEmpty() || (KeyRules.isHidden(key) && !key.equals(TreePaths.ROOT_ENTRY))) {
            return;
        }
        int end = 0;
        do {
            dormant.get(key.substring(0, end)).forEach(id -> note(volume, id, writer));
            end = key.indexOf('/', end) + 1;
        } while (end > 0);
    }

    /** As {@link #noteKey}, also for the sessions below a directory. */
    public void noteTree(long volume, String key, long writer) {
        noteKey(volume, key, writer);
        if (TreePaths.isDirectory(key)) {
            context.leases().dormant(volume).asMap().tailMap(key).entrySet().stream()
                    .takeWhile(below -> below.getKey().startsWith(key))
                    .forEachOrdered(below -> below.getValue().forEach(id -> note(volume, id, writer)));
        }
    }

    /**
     * Notes a session, if it is dormant.
     *
     * @throws Refusal SLOW_DOWN if the writer was revived a moment ago
     */
    public void note(long volume, long session, long writer) {
        if (!isDormant(context.leases().find(volume, session))) {
            return;
        }
        long revivedAtMs = context.leases().find(volume, writer).getRevivedAtMs();
        if (revivedAtMs != 0 && context.leaseMs() < revivedAtMs + GRACE_MS) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_SLOW_DOWN,
                    "after an outage, the call waits 5 s for the other mounts of its directory");
        }
        inTheWay.add(new Session(volume, session));
    }

    /** For a command that has changed something. {@link Leases#expire} then removes the sessions, in bounded steps. */
    public void forfeitNoted() {
        inTheWay.forEach(session -> {
            Lease lease = context.leases().find(session.volume, session.id);
            if (isDormant(lease)) {
                forfeit(session.volume, lease);
            }
        });
    }

    public void forfeit(long volume, Lease session) {
        Lease.Builder ended = session.toBuilder().setExpiresAtMs(context.leaseMs());
        context.leases()
                .update(
                        context,
                        volume,
                        context.format() < StoreFormat.DORMANT_SESSIONS
                                ? ended
                                : ended.setState(SessionState.SESSION_STATE_FORFEITED));
    }

    /** Lets the exclusive sessions of a volume run out now. {@link Leases#expire} then ends them, in bounded steps. */
    public void expireExclusive(VolumeState volume) {
        for (Lease session : List.copyOf(context.leases().exclusive(volume.id).values())) {
            forfeit(volume.id, session);
        }
        noteTree(volume.id, "", 0);
        forfeitNoted();
    }
}
