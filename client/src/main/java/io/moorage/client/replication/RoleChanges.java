package io.moorage.client.replication;

import static io.moorage.protocol.v1.SiteRole.SITE_ROLE_DEMOTING;
import static io.moorage.protocol.v1.SiteRole.SITE_ROLE_FENCED;
import static io.moorage.protocol.v1.SiteRole.SITE_ROLE_PRIMARY;
import static io.moorage.protocol.v1.SiteRole.SITE_ROLE_PROMOTING;
import static io.moorage.protocol.v1.SiteRole.SITE_ROLE_RESYNCING;
import static io.moorage.protocol.v1.SiteRole.SITE_ROLE_STANDBY;

import com.google.common.base.CaseFormat;
import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.BeginRound;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ReplicationRound;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.protocol.v1.SiteRole;
import java.security.SecureRandom;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The transitions between the roles of a volume. Each method returns the next state, which the caller stores by compare-and-set.
 *
 * <pre>
 * PRIMARY   -> DEMOTING    declared a standby; can be taken back
 * PRIMARY   -> FENCED      the other site has a later epoch
 * DEMOTING  -> STANDBY     the standby has everything (issues a token), or the other site leads (issues none)
 * FENCED    -> STANDBY     declared a standby, which permits rolling back its writes
 * STANDBY   -> RESYNCING   a round starts from another state than the present one; STANDBY again after the rollback
 * STANDBY   -> PRIMARY     by token or by force; through PROMOTING if an incomplete round must be rolled back
 * FENCED    -> PRIMARY     by force
 * </pre>
 *
 * <p>Invariants: the fence is 0 only in PRIMARY. A token is issued by a volume that is read-only, and fits one standby in one epoch. So
 * without force at most one site is writable. {@link WriteLeases} extend that to forced promotions.
 * Only a volume that was declared a standby receives data, and never from an earlier epoch.
 */
public final class RoleChanges {
    private static final SecureRandom RANDOM = new SecureRandom();
    /** A larger jump of the epoch is ignored. Otherwise one message could use up all epochs, and no promotion would be possible. */
    private static final long MAX_EPOCH_STEP = 1_000_000;

    private RoleChanges() {}

    /** Returns a random id that is not 0. */
    public static long newId() {
        return RANDOM.nextLong() | 1;
    }

    /** Whether a volume sends its changes to the other site. */
    public static boolean isSender(ReplicationState state) {
        return state.getRole() == SITE_ROLE_PRIMARY || state.getRole() == SITE_ROLE_DEMOTING;
    }

    /** Whether the other site is another volume that accepts writes. */
    public static boolean isRival(ReplicationState own, ReplicationState peer) {
        return peer.getRole() == SITE_ROLE_PRIMARY && peer.getCopyId() != own.getCopyId();
    }

    /** Returns the name of a role in statuses and messages, such as "Standby". */
    public static String title(SiteRole role) {
        return CaseFormat.UPPER_UNDERSCORE.to(
                CaseFormat.UPPER_CAMEL, role.name().replace("SITE_ROLE_", ""));
    }

    /** Follows a resource that declares the volume a standby. */
    public static ReplicationState declareStandby(ReplicationState own) {
        return switch (own.getRole()) {
            case SITE_ROLE_UNSPECIFIED ->
                withRole(own, SITE_ROLE_STANDBY).setCopyId(newId()).build();
            case SITE_ROLE_PRIMARY -> withRole(own, SITE_ROLE_DEMOTING).build();
            case SITE_ROLE_FENCED -> withRole(own, SITE_ROLE_STANDBY).build();
            default -> own;
        };
    }

    /**
     * Follows a resource that declares the volume the primary. A standby stays one unless the token or the epoch fits.
     *
     * @param token the other site's demotion token, or ""
     * @param forceEpoch the epoch to begin without a token, or 0. It fits only once, so it can stay in the resource
     */
    public static ReplicationState declarePrimary(ReplicationState own, String token, long forceEpoch) {
        if (own.getRole() == SiteRole.SITE_ROLE_UNSPECIFIED || own.getLineage() == 0 && forceEpoch == 1) {
            return withRole(own, SITE_ROLE_PRIMARY)
                    .setCopyId(newId())
                    .setLineage(newId())
                    .setEpoch(1)
                    .build();
        }
        if (own.getRole() == SITE_ROLE_DEMOTING) {
            return withRole(own, SITE_ROLE_PRIMARY).build();
        }
        boolean isStandby = own.getRole() == SITE_ROLE_STANDBY;
        boolean isPlanned =
                isStandby && own.hasBase() && !own.hasIncoming() && token.equals(token(own, own.getCopyId()));
        boolean isForced = (isStandby || own.getRole() == SITE_ROLE_FENCED) && forceEpoch == own.getEpoch() + 1;
        if (!isPlanned && !isForced) {
            return own;
        }
        // An incomplete first copy has no checkpoint to return to, and may be all that is left of the data.
        ReplicationState.Builder next = own.hasIncoming() && own.hasBase()
                ? withRole(own, SITE_ROLE_PROMOTING)
                : withRole(own, SITE_ROLE_PRIMARY);
        // A former primary has the files that it could not send.
        if (!own.getHasOwnWrites() && UnsentKeys.count(own.getBase()) > 0) {
            next.setIncompleteStart(own.getBase());
        }
        return WriteLeases.clear(next)
                .setEpoch(own.getEpoch() + 1)
                .clearIncoming()
                .clearDemotionToken()
                .build();
    }

    /** Ends a demotion. The base must have been pinned while the volume was read-only, and the standby must have committed it. */
    public static ReplicationState completeDemotion(ReplicationState own, long standbyId) {
        return withRole(own, SITE_ROLE_STANDBY)
                .setHasOwnWrites(false)
                .clearLease()
                .setDemotionToken(token(own, standbyId))
                .build();
    }

    private static String token(ReplicationState state, long standbyId) {
        return String.format(
                Locale.ROOT, "%d-%016x-%016x", state.getEpoch(), state.getBase().getId(), standbyId);
    }

    /** Applies the state that the other site has reported, which may be out of date. Never makes a volume writable. */
    public static ReplicationState observe(ReplicationState own, ReplicationState peer) {
        if (own.getLineage() == 0 || own.getLineage() != peer.getLineage() || own.getCopyId() == peer.getCopyId()) {
            return own;
        }
        boolean isSuperseded = peer.getEpoch() > own.getEpoch() && peer.getEpoch() <= own.getEpoch() + MAX_EPOCH_STEP;
        // Two forced promotions can begin the same epoch. Then the site that is declared a standby yields.
        boolean yields = own.getRole() == SITE_ROLE_DEMOTING
                && peer.getRole() == SITE_ROLE_PRIMARY
                && peer.getEpoch() == own.getEpoch();
        if (!isSuperseded && !yields || own.getRole() == SITE_ROLE_PROMOTING) {
            return own;
        }
        SiteRole role = switch (own.getRole()) {
            case SITE_ROLE_PRIMARY -> SITE_ROLE_FENCED;
            case SITE_ROLE_DEMOTING -> SITE_ROLE_STANDBY;
            default -> own.getRole();
        };
        return WriteLeases.clear(withRole(own, role))
                .setEpoch(peer.getEpoch())
                .clearDemotionToken()
                .build();
    }

    /**
     * Begins or resumes a round on its receiver.
     *
     * @param isEmpty whether the volume has no entries
     * @throws MoorageException CONFLICT if it must not receive from this sender
     */
    public static ReplicationState begin(ReplicationState own, boolean isEmpty, BeginRound begin) {
        checkSender(own, isEmpty, begin);
        ReplicationRound round = begin.getRound();
        if (isSameRound(own.getIncoming(), round)) {
            return withRole(own, SITE_ROLE_STANDBY).build();
        }
        boolean isFull = round.getBaseId() == 0;
        boolean needsRollback = own.getHasOwnWrites() || own.hasIncoming() || isFull && !isEmpty;
        ReplicationState.Builder next = withRole(own, needsRollback ? SITE_ROLE_RESYNCING : SITE_ROLE_STANDBY)
                .setIncoming(round);
        if (discardsWrites(next.build())) {
            next.setDivergedSnapshot("diverged-" + own.getRevision());
        }
        if (isFull || begin.getSender().getEpoch() != own.getEpoch()) {
            next.clearLease();
        }
        if (!isFull) {
            next.setBase(findCheckpoint(own, round.getBaseId())
                    .orElseThrow(() -> conflict("lacks the checkpoint that the round starts from")));
        } else if (own.getHasOwnWrites() && !isEmpty) {
            // A forced promotion during the full copy returns to this state. It lacks the other site's later writes.
            next.setBase(SiteCheckpoint.newBuilder()
                    .setId(newId())
                    .setTimeMs(Math.max(1, own.getBase().getTimeMs())));
        }
        return next.setLineage(begin.getSender().getLineage())
                .setEpoch(begin.getSender().getEpoch())
                .clearPending()
                .clearIncompleteStart()
                .clearBucket()
                .clearDemotionToken()
                .build();
    }

    private static void checkSender(ReplicationState own, boolean isEmpty, BeginRound begin) {
        ReplicationState sender = begin.getSender();
        if (sender.getCopyId() == own.getCopyId()) {
            throw conflict("is the source itself; correct spec.replicateTo or the endpoint of the site");
        }
        boolean isRelated = own.getLineage() == sender.getLineage();
        boolean isBlank = isEmpty && !own.hasBase();
        // A lost primary that was created again from its manifest is empty, and nothing can complete its demotion.
        boolean isRecreated = own.getRole() == SITE_ROLE_DEMOTING && isBlank && !isRelated;
        if (own.getRole() != SITE_ROLE_STANDBY && !isRecreated) {
            throw conflict("is not a standby; set spec.role: Standby at the site that shall follow the other");
        }
        if (!isRelated && !isBlank) {
            throw conflict(
                    "holds data that did not come from this volume, and stays untouched. If this volume was lost and created again, promote the target; otherwise name an empty one");
        }
        if (sender.getEpoch() < (isRelated ? own.getEpoch() : 1)
                || sender.getEpoch() > own.getEpoch() + MAX_EPOCH_STEP) {
            throw conflict("is in epoch " + own.getEpoch() + " and takes nothing from epoch " + sender.getEpoch());
        }
        if (begin.getExpectedRevision() != own.getRevision()) {
            throw conflict("has changed its state meanwhile");
        }
    }

    /** Returns a state without the fields that the other site must not or need not know. */
    public static ReplicationState forPeer(ReplicationState own) {
        return own.toBuilder().clearFence().clearIncompleteStart().clearBucket().build();
    }

    /** Whether two rounds lead from the same state to the same checkpoint. */
    public static boolean isSameRound(ReplicationRound one, ReplicationRound other) {
        return one.getBaseId() == other.getBaseId()
                && one.getCheckpoint().getId() == other.getCheckpoint().getId();
    }

    /** Returns the pinned checkpoint with this id. */
    public static Optional<SiteCheckpoint> findCheckpoint(ReplicationState state, long id) {
        return Stream.of(state.getBase(), state.getPending())
                .filter(checkpoint -> id != 0 && checkpoint.getId() == id)
                .findFirst();
    }

    /** Ends RESYNCING or PROMOTING. */
    public static ReplicationState.Builder completeRollback(ReplicationState own) {
        return own.getRole() == SITE_ROLE_PROMOTING
                ? withRole(own, SITE_ROLE_PRIMARY)
                : withRole(own, SITE_ROLE_STANDBY).setHasOwnWrites(false);
    }

    /** Whether a rollback may remove more than an incomplete round. */
    public static boolean discardsWrites(ReplicationState state) {
        return state.getRole() == SITE_ROLE_RESYNCING
                && (state.getHasOwnWrites() || state.getIncoming().getBaseId() == 0);
    }

    /** Also replaces the fence, so that no write that is still on its way takes effect. */
    private static ReplicationState.Builder withRole(ReplicationState own, SiteRole role) {
        ReplicationState.Builder next = own.toBuilder().setRole(role);
        return role == SITE_ROLE_PRIMARY ? next.setFence(0).setHasOwnWrites(true) : next.setFence(newId());
    }

    public static MoorageException conflict(String predicate) {
        return new MoorageException(ErrorCode.ERROR_CODE_CONFLICT, "the target " + predicate);
    }
}
