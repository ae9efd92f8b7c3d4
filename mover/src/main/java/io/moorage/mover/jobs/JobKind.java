package io.moorage.mover.jobs;

import io.moorage.protocol.tasks.ExponentialBackoff;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * The kinds of jobs, in the order of their priority, and how the runner treats each.
 *
 * <p>Jobs wait only for others of their lane, so no number of backups delays a restore. The limits of the lanes bound memory and
 * threads. Jobs that run at the same time share the byte budget by their weights. Strict priorities would let a long restore stop
 * replication, and with it the writes to volumes that have a write lease.
 */
@NullMarked
public enum JobKind {
    // spotless:off
    RESTORE(     "restore",     2, 16, Turn.WHOLE_ATTEMPT),
    /** Has a lane for each site, so that a dead site delays no other. */
    REPLICATION( "replication", 4, 16, Turn.ONE_STEP),
    /** Rolls a volume back for its role, and measures its lag. Both must work while its site is unreachable. */
    SITE_ROLE(   "site-role",   4, 16, Turn.ONE_STEP),
    /** Moves extents out of groups that have the wrong number of replicas or the wrong erasure code, or are being removed. */
    REDUNDANCY(  "move",        1, 16, Turn.ONE_STEP),
    /** Only reports: storage nodes fetch their missing extents by themselves, outside the budget. */
    HEALING(     "healing",     1,  1, Turn.ONE_STEP),
    RELEASE(     "release",     1,  4, Turn.ONE_STEP),
    BACKUP(      "backup",      2,  4, Turn.WHOLE_ATTEMPT),
    IMPORT(      "import",      2,  4, Turn.WHOLE_ATTEMPT),
    /** Has a lane for each group, because clones of one source must get their own copies one after the other. */
    MIGRATION(   "migration",   1,  4, Turn.ONE_STEP),
    REWRITE(     "rewrite",     1,  4, Turn.ONE_STEP),
    COMPACTION(  "compaction",  2,  4, Turn.ONE_STEP),
    CODING(      "coding",      1,  4, Turn.ONE_STEP),
    BALANCE(     "move",        1,  1, Turn.ONE_STEP),
    /** All work on cold stores has one lane, so that no offload is under way while their bytes are counted. */
    TIERING(     "cold",        1,  1, Turn.ONE_STEP),
    COLD_RELEASE("cold",        1,  1, Turn.ONE_STEP),
    COLD_AUDIT(  "cold",        1,  1, Turn.ONE_STEP),
    COLD_COUNT(  "cold",        1,  1, Turn.ONE_STEP),
    /** Extends object locks in a repository, verifies it, and prunes it. Backups and restores wait for its lock. */
    MAINTENANCE( "maintenance", 2,  4, Turn.WHOLE_ATTEMPT),
    LIFECYCLE(   "lifecycle",   2,  1, Turn.ONE_STEP),
    BUCKET_AUDIT("bucket-audit", 2, 1, Turn.ONE_STEP),
    AUDIT(       "audit",       1,  1, Turn.WHOLE_ATTEMPT),
    /** Looks for work, and starts the other jobs. */
    SURVEY(      "survey",      2,  1, Turn.ONE_STEP);
    // spotless:on

    private enum Turn {
        ONE_STEP,
        /** Until the job ends, fails or pauses. For jobs whose steps share an open repository, or a listing that must not age. */
        WHOLE_ATTEMPT
    }

    private final String lane;
    private final int atOnce;
    private final int weight;
    private final Turn turn;

    JobKind(String lane, int atOnce, int weight, Turn turn) {
        this.lane = lane;
        this.atOnce = atOnce;
        this.weight = weight;
        this.turn = turn;
    }

    /** Returns the name in lists and metrics, such as cold-audit. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    String lane() {
        return lane;
    }

    /** Returns how many jobs of a lane may run at the same time, which is the lane's number of slots. */
    int atOnce() {
        return atOnce;
    }

    int weight() {
        return weight;
    }

    boolean keepsTurn() {
        return turn == Turn.WHOLE_ATTEMPT;
    }

    /** The delays after failed steps. A write lease must be renewed soon after a link is back. */
    ExponentialBackoff backOff() {
        return ExponentialBackoff.ofSeconds(1, this == REPLICATION || this == SITE_ROLE || this == SURVEY ? 10 : 30);
    }
}
