package io.moorage.operator.replication;

import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.Condition;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.replication.WriteLeases;
import io.moorage.crds.ReplicationStatusBuilder;
import io.moorage.crds.SiteTypes.ReplicateTo;
import io.moorage.crds.SiteTypes.ReplicationStatus;
import io.moorage.crds.SiteTypes.Site;
import io.moorage.crds.SiteTypes.SiteType;
import io.moorage.crds.SiteTypes.VolumeRole;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeStatus;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.StatusConditions;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.v1.BucketScan;
import io.moorage.protocol.v1.ReplicationLag;
import io.moorage.protocol.v1.ReplicationProblem;
import io.moorage.protocol.v1.ReplicationResult;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.protocol.v1.SiteRole;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/** Adds {@code status.replication} and the condition Replicating to the status of a Volume. */
record ReplicationReport(Volume resource, VolumeStatus status) {
    static final String CONDITION = "Replicating";

    private static final Explanation SENDING = new Explanation(Reason.SENDING, "the other site follows this volume");
    private static final Explanation FOLLOWING = new Explanation(
            Reason.FOLLOWING, "the volume is a read-only copy; status.replication.checkpointTime says how recent");

    /** Reasons that are steps of a first copy or of a switch. */
    private static final Set<Reason> TRANSIENT = Set.of(
            Reason.CONNECTING,
            Reason.FIRST_COPY,
            Reason.CATCHING_UP,
            Reason.DEMOTING,
            Reason.DEMOTED,
            Reason.RESYNCING,
            Reason.PROMOTING);

    static boolean isProblem(Condition condition) {
        return condition.getStatus().equals("False") && !TRANSIENT.contains(Reason.of(condition.getReason()));
    }

    VolumeStatus of(ReplicationState state, Optional<Site> site, ReplicationResult job, PromotionGuard guard) {
        ReplicationStatusBuilder replication = ReplicationStatusBuilder.builder()
                .role(RoleChanges.title(state.getRole()))
                .epoch(state.getEpoch())
                .demotionToken(Strings.emptyToNull(state.getDemotionToken()))
                .divergedSnapshot(Strings.emptyToNull(state.getDivergedSnapshot()));
        if (state.hasBase()) {
            replication.checkpointTime(
                    Instant.ofEpochMilli(state.getBase().getTimeMs()).toString());
        }
        WriteLeases.end(state).ifPresent(end -> replication.writableUntil(end.toString()));
        addGaps(state, replication);
        if (job.hasLag() && state.getHasOwnWrites()) {
            addLag(job.getLag(), state.getBase(), replication);
        }
        return with(
                replication.build(), problem(job.getLocalProblem()).orElseGet(() -> explain(state, site, job, guard)));
    }

    /** Leaves empty lists null, as they are in a status that was read. */
    private static void addGaps(ReplicationState state, ReplicationStatusBuilder replication) {
        Optional.of(UnsentKeys.describe(state.getBase().getUnsent()))
                .filter(keys -> !keys.isEmpty())
                .ifPresent(replication::unsentKeys);
        if (state.hasIncompleteStart()) {
            replication.lackedAtPromotion(
                    UnsentKeys.describe(state.getIncompleteStart().getUnsent()));
        }
        if (state.getBucket().hasLast()) {
            BucketScan last = state.getBucket().getLast();
            replication
                    .comparisonTime(Instant.ofEpochMilli(last.getStartedMs()).toString())
                    .differingObjects(last.getDiffering());
        }
    }

    private static void addLag(ReplicationLag lag, SiteCheckpoint base, ReplicationStatusBuilder replication) {
        long entries = lag.getEntries() + UnsentKeys.count(base);
        long sinceMs = base.hasUnsent() ? base.getUnsent().getSinceMs() : lag.getSinceMs();
        replication
                .lagEntries(entries)
                .lagBytes(lag.getLogicalBytes())
                .lagSeconds(entries == 0 ? 0 : Math.max(0, System.currentTimeMillis() - sinceMs) / 1000 + 1);
    }

    private static Optional<Explanation> problem(ReplicationProblem problem) {
        return problem.getReason().isEmpty()
                ? Optional.empty()
                : Optional.of(new Explanation(Reason.of(problem.getReason()), problem.getMessage()));
    }

    /** Keeps role and checkpoint as they were last seen, and leaves out the lag, which is unknown. */
    VolumeStatus failed(Explanation why) {
        return with(
                status.replication() == null
                        ? null
                        : ReplicationStatusBuilder.builder(status.replication())
                                .lagSeconds(null)
                                .lagBytes(null)
                                .lagEntries(null)
                                .build(),
                why);
    }

    VolumeStatus withoutReplication() {
        return VolumeStatusBuilder.builder(status)
                .replication(null)
                .conditions(status.conditions().stream()
                        .filter(condition -> !condition.getType().equals(CONDITION))
                        .toList())
                .build();
    }

    private VolumeStatus with(ReplicationStatus replication, Explanation why) {
        StatusConditions conditions =
                new StatusConditions(status.conditions(), resource.getMetadata().getGeneration(), Instant.now());
        // Some stores have no tags, so their lack is no problem that should raise an alert for ever.
        conditions.set(
                CONDITION,
                why.equals(SENDING) || why.equals(FOLLOWING) || why.reason() == Reason.SENDING_WITHOUT_TAGS,
                why);
        return VolumeStatusBuilder.builder(status)
                .replication(replication)
                .conditions(conditions.list())
                .build();
    }

    private Explanation explain(
            ReplicationState state, Optional<Site> site, ReplicationResult job, PromotionGuard guard) {
        if (state.getRole() == SiteRole.SITE_ROLE_PRIMARY
                && WriteLeases.end(state).filter(Instant.now()::isAfter).isPresent()) {
            return new Explanation(
                    Reason.MAX_LAG_EXCEEDED,
                    "the volume is read-only until the other site has caught up. If that site is lost and will not be promoted, remove spec.replicateTo.maxLag"
                            + problem(job.getSendProblem())
                                    .or(() -> CopyGaps.unsent(state.getBase()))
                                    .map(problem -> ". Cause: " + problem.message())
                                    .orElse(""));
        }
        Optional<Explanation> objection = guard.objection(state, resource.getSpec());
        if (objection.isPresent() && resource.getSpec().role() != VolumeRole.STANDBY) {
            return objection.get();
        }
        if (state.getRole() == SiteRole.SITE_ROLE_PRIMARY
                && state.hasIncompleteStart()
                && state.getIncompleteStart().getId() == state.getBase().getId()) {
            Explanation lack = CopyGaps.atPromotion(state.getIncompleteStart());
            return new Explanation(
                    lack.reason(),
                    lack.message()
                            + problem(job.getSendProblem())
                                    .map(problem -> ". Nothing is sent yet: " + problem.message())
                                    .orElse(""));
        }
        return switch (state.getRole()) {
            case SITE_ROLE_PRIMARY, SITE_ROLE_DEMOTING ->
                problem(job.getSendProblem())
                        .orElseGet(() ->
                                explainSender(state, site, resource.getSpec().replicateTo(), job));
            case SITE_ROLE_FENCED ->
                new Explanation(
                        Reason.FENCED,
                        "the other site was promoted to epoch " + state.getEpoch()
                                + ", so this volume is read-only. Set spec.role: Standby to follow it; a snapshot will keep the writes that it lacks");
            case SITE_ROLE_RESYNCING, SITE_ROLE_PROMOTING ->
                new Explanation(
                        state.getRole() == SiteRole.SITE_ROLE_RESYNCING ? Reason.RESYNCING : Reason.PROMOTING,
                        "rolling back to the latest state that both sites have"
                                + problem(job.getSendProblem())
                                        .filter(problem -> problem.reason() == Reason.MOVER_UNAVAILABLE)
                                        .map(problem -> ", but " + problem.message())
                                        .orElse(""));
            default -> explainStandby(state);
        };
    }

    static Explanation explainSender(
            ReplicationState state, Optional<Site> site, ReplicateTo target, ReplicationResult job) {
        if (site.isEmpty()) {
            return new Explanation(
                    Reason.SITE_NOT_FOUND,
                    "spec.replicateTo.site is not in spec.sites of the StorageCluster; add it there");
        }
        if (state.getRole() == SiteRole.SITE_ROLE_DEMOTING) {
            return site.get().type() == SiteType.S3
                    ? new Explanation(
                            Reason.DEMOTION_REFUSED,
                            "the volume is read-only, but a bucket cannot take over; set spec.role: Primary")
                    : UnsentKeys.count(state.getBase()) > 0
                            ? CopyGaps.atDemotion(state.getBase())
                            : new Explanation(Reason.DEMOTING, "the volume is read-only and sends its last writes");
        }
        if (job.getRefusedKeys() > 0) {
            return new Explanation(
                    Reason.ENTRIES_REFUSED,
                    "the bucket refuses '" + job.getFirstRefusedKey() + "'"
                            + (job.getRefusedKeys() == 1 ? "" : " and " + (job.getRefusedKeys() - 1) + " more")
                            + ": " + job.getFirstRefusal()
                            + ". Other entries are sent. Correct the bucket's permissions, or the name or metadata of the entry; it is tried again every 5 minutes");
        }
        Optional<Explanation> gap = CopyGaps.unsent(state.getBase()).or(() -> CopyGaps.compared(state.getBucket()));
        if (gap.isPresent()) {
            return gap.get();
        }
        if (!job.getDenialsProblem().isEmpty()) {
            return new Explanation(
                    Reason.DENY_NOT_COPIED,
                    "files are sent, but the standby may not have the present Deny statements of spec.policy, because "
                            + job.getDenialsProblem()
                            + ". Remove the cause at that site, and until then keep each Deny in the standby's spec.policy yourself");
        }
        if (state.hasBase() && !state.hasLease() && target.maxLag() != null) {
            return new Explanation(
                    Reason.CATCHING_UP, "spec.replicateTo.maxLag is not in force until the lag is below half of it");
        }
        return state.hasBase()
                ? (job.getTagsRefusal().isEmpty() ? SENDING : withoutTags(job.getTagsRefusal()))
                : new Explanation(
                        Reason.FIRST_COPY,
                        "copying all entries to site " + site.get().name());
    }

    private static Explanation withoutTags(String refusal) {
        return new Explanation(
                Reason.SENDING_WITHOUT_TAGS,
                "the bucket follows this volume, but objects lack their tags: " + refusal
                        + ". If the store has tags, allow s3:PutObjectTagging, then remove spec.replicateTo and add it again");
    }

    private Explanation explainStandby(ReplicationState state) {
        if (resource.getSpec().role() != VolumeRole.STANDBY) {
            return new Explanation(
                    Reason.PROMOTION_REFUSED,
                    "the volume stays a standby. Set spec.promotion.token to the present status.replication.demotionToken of the other site; if that site is lost, set spec.promotion.forceEpoch: "
                            + (state.getEpoch() + 1));
        }
        if (!state.getDemotionToken().isEmpty()) {
            return new Explanation(
                    Reason.DEMOTED, "the other site has all writes; promote it with status.replication.demotionToken");
        }
        if (state.getHasOwnWrites()) {
            return new Explanation(Reason.RESYNCING, "waiting for the primary to begin; its status reports problems");
        }
        boolean isFullCopy =
                !state.hasBase() || state.hasIncoming() && state.getIncoming().getBaseId() == 0;
        return isFullCopy
                ? new Explanation(
                        Reason.FIRST_COPY, "the copy is not complete; the status of the primary reports problems")
                : UnsentKeys.count(state.getBase()) > 0 ? CopyGaps.atStandby(state.getBase()) : FOLLOWING;
    }
}
