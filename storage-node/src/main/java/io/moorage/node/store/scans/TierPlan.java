package io.moorage.node.store.scans;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.extents.ReadTimes;
import io.moorage.node.store.history.EntryOverlay;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.Lenders;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.PlanTiersResponse;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.TierPolicy;
import io.moorage.protocol.v1.TierRule;
import io.moorage.protocol.v1.Volume;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Finds the extents of a volume that are in the wrong tier.
 *
 * <p>A policy is about entries, but what moves are extents, which copies, versions, snapshots and clones share. So every record that
 * refers to an extent casts a {@link Vote}, and the strongest one decides. The result does not depend on where the extent is, hence
 * nothing moves back and forth. One plan covers a bounded range of extents, and reads all entries for it.
 */
public final class TierPlan {
    /** About 30 MB of memory. */
    public static final int MAX_EXTENTS = 50_000;

    /** Fits into one gRPC message. */
    private static final int MAX_MOVES = 10_000;

    /** How long a read keeps an extent on the storage nodes if the policy names no age. */
    private static final Duration DEFAULT_STAY = Duration.ofDays(1);

    /** From the weakest to the strongest. Earlier states count only if no present entry refers to the extent. */
    private enum Vote {
        /** Only hidden entries refer to it, such as the parts of an unfinished upload. It stays where it is. */
        NONE,
        FORMERLY_COLD,
        FORMERLY_HOT,
        COLD,
        /** Selected, but changed lately. It stays where it is, so that copying or renaming a cold file recalls nothing. */
        YOUNG,
        HOT
    }

    private final KeyValueReader reader;
    private final Volume volume;
    private final TierPolicy policy;
    private final long nowMs;
    private final Map<UUID, Vote> votes = new HashMap<>();

    public TierPlan(KeyValueReader reader, Volume volume, TierPolicy policy, long nowMs) {
        this.reader = reader;
        this.volume = volume;
        this.policy = policy;
        this.nowMs = nowMs;
    }

    /** @param volumes all of the group */
    public PlanTiersResponse run(ListExtentsResponse page, List<Volume> volumes) {
        page.getExtentsList().forEach(each -> votes.put(id(each.getExtent()), Vote.NONE));
        if (policy.getAllowedStoresCount() > 0 && !votes.isEmpty()) {
            Lenders lenders = new Lenders(volumes);
            for (Volume user : volumes) {
                if (lenders.withLenders(user.getId()).stream().anyMatch(each -> each.getId() == volume.getId())) {
                    List.of(Family.HEAD, Family.VERSIONS, Family.HISTORY).forEach(family -> collectVotes(user, family));
                }
            }
        }
        if (policy.getRule().getMakesRoom()) {
            voteForRestoredParts();
        }
        PlanTiersResponse.Builder plan = PlanTiersResponse.newBuilder().setNowMs(nowMs);
        Set<ByteString> sampled = new HashSet<>();
        for (StoredExtent extent : page.getExtentsList()) {
            if (ColdPlaces.isCold(extent.getPlace())
                    && sampled.add(extent.getPlace().getGroupId())) {
                plan.addSamples(extent.toBuilder().clearPlain());
            }
            if (isInWrongTier(extent)) {
                plan.addMoves(extent.toBuilder().clearPlain());
            }
            plan.setNext(extent.getExtent());
            if (plan.getMovesCount() == MAX_MOVES) {
                return plan.build();
            }
        }
        return (page.getMore() ? plan : plan.clearNext()).build();
    }

    /** One file may be larger than the disks. If the rule does not select it, it is recalled when it is complete. */
    private void voteForRestoredParts() {
        byte[] parts = Keys.entry(volume.getId(), Keys.utf8(StoreLimits.RESTORED_PARTS));
        try (Cursor cursor = reader.range(Family.HEAD, parts, Keys.after(parts))) {
            for (; cursor.valid(); cursor.next()) {
                ExtentPages.flat(reader, volume.getId(), EntryRecords.parse(cursor.value()))
                        .getExtentsList()
                        .forEach(extent -> votes.replace(id(extent), Vote.NONE, Vote.COLD));
            }
        }
    }

    private void collectVotes(Volume voter, Family family) {
        long user = voter.getId();
        KeyValueReader pages = EntryOverlay.ifNeeded(reader, voter);
        try (Cursor cursor = reader.range(family, Keys.visibleFrom(user), Keys.to(user))) {
            for (; cursor.valid(); cursor.next()) {
                if (family != Family.HEAD && !VersionRecords.isVersion(cursor.key())) {
                    continue;
                }
                Entry entry = VersionRecords.entryOf(family, cursor.value());
                Vote present = vote(
                        Keys.keyOfEntry(family == Family.HEAD ? cursor.key() : Keys.entryOfVersion(cursor.key())),
                        entry);
                Vote former = present == Vote.COLD ? Vote.FORMERLY_COLD : Vote.FORMERLY_HOT;
                Vote vote = family == Family.HISTORY ? former : present;
                for (Extent extent : ExtentPages.flat(pages, user, entry).getExtentsList()) {
                    votes.computeIfPresent(id(extent), (id, other) -> vote.compareTo(other) > 0 ? vote : other);
                }
            }
        }
    }

    private Vote vote(String key, Entry entry) {
        if (ColdPlaces.restoredUntilMs(entry) > nowMs) {
            return Vote.HOT;
        }
        if (!policy.hasRule()) {
            return Vote.NONE;
        }
        if (ColdPlaces.hasColdClass(entry)) {
            return Vote.COLD;
        }
        TierRule rule = policy.getRule();
        boolean isSelected = rule.getAfterMs() > 0
                && entry.getSize() >= rule.getMinBytes()
                && (rule.getPrefixesCount() == 0
                        || rule.getPrefixesList().stream().anyMatch(key::startsWith));
        if (!isSelected) {
            return Vote.HOT;
        }
        return !rule.getMakesRoom() && entry.getModifiedAtMs() > nowMs - rule.getAfterMs() ? Vote.YOUNG : Vote.COLD;
    }

    private boolean isInWrongTier(StoredExtent extent) {
        Vote vote = votes.get(id(extent.getExtent()));
        if (ColdPlaces.isCold(extent.getPlace())) {
            return vote == Vote.HOT
                    || !policy.getAllowedStoresList().contains(extent.getPlace().getGroupId())
                    || !policy.getShortOfSpace() && wasReadLately(extent);
        }
        // An extent gets its new key first, so that no plain bytes leave a volume that is being encrypted.
        return policy.getMayOffload()
                && (ExtentForms.hasWrappedKey(extent.getPlain())
                        || extent.getPlain().getForm().getKeyGeneration()
                                == volume.getSpec().getForm().getKeyGeneration())
                && (vote == Vote.COLD || vote == Vote.FORMERLY_COLD)
                && !wasReadLately(extent);
    }

    private boolean wasReadLately(StoredExtent extent) {
        long afterMs = policy.getRule().getAfterMs();
        return ReadTimes.wasReadAfter(
                reader, volume.getId(), extent.getExtent(), nowMs - (afterMs > 0 ? afterMs : DEFAULT_STAY.toMillis()));
    }

    private static UUID id(Extent extent) {
        return new UUID(extent.getIdHigh(), extent.getIdLow());
    }
}
