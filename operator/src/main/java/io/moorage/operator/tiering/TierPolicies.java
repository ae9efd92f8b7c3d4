package io.moorage.operator.tiering;

import com.google.protobuf.ByteString;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.TierTypes;
import io.moorage.crds.TierTypes.ColdStore;
import io.moorage.crds.TierTypes.Tiering;
import io.moorage.crds.Volume;
import io.moorage.operator.common.CronSchedule;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.GoDuration;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.v1.TierPolicy;
import io.moorage.protocol.v1.TierRule;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Interprets spec.tiering of a Volume together with spec.coldStores of its cluster. */
public final class TierPolicies {
    private TierPolicies() {}

    static ByteString id(ColdStore store) {
        return ColdPlaces.id(store.name(), store.url());
    }

    /**
     * Returns where a volume's extents belong now. If they may be offloaded, there is exactly one allowed store.
     *
     * @param resource empty if the Volume was deleted
     * @param freePercent of the fullest disk with data of the volume
     */
    static TierPolicy of(Optional<Volume> resource, StorageCluster cluster, int freePercent, Instant now) {
        Optional<Tiering> declared = resource.map(volume -> volume.getSpec().tiering());
        if (resource.isPresent() && declared.isEmpty()) {
            return TierPolicy.getDefaultInstance();
        }
        Optional<ByteString> store = declared.flatMap(tiering -> storeOf(tiering, cluster));
        if (store.isEmpty()) {
            // Neither a deleted Volume nor a misspelled name is a reason to fill the disks.
            return TierPolicy.newBuilder()
                    .addAllAllowedStores(cluster.getSpec().coldStores().stream()
                            .map(TierPolicies::id)
                            .toList())
                    .build();
        }
        Tiering tiering = declared.orElseThrow();
        // The status keeps the location when the spec loses it, so it must have it before any data goes there.
        boolean isRecorded = TierTypes.statusOf(cluster).stream()
                .anyMatch(status -> id(status.store()).equals(store.get()));
        boolean isShort = tiering.whenFreeBelowPercent() != null && freePercent < tiering.whenFreeBelowPercent();
        return TierPolicy.newBuilder()
                .addAllowedStores(store.get())
                .setShortOfSpace(isShort)
                .setMayOffload(
                        isRecorded && isScheduled(tiering, now) && (tiering.whenFreeBelowPercent() == null || isShort))
                .setRule(TierRule.newBuilder()
                        .setAfterMs(
                                tiering.after() == null
                                        ? 0
                                        : GoDuration.parse(tiering.after()).toMillis())
                        .setMinBytes(PromisedSpace.bytes(tiering.minSize()))
                        .addAllPrefixes(tiering.prefixes()))
                .build();
    }

    private static Optional<ByteString> storeOf(Tiering tiering, StorageCluster cluster) {
        return cluster.getSpec().coldStores().stream()
                .filter(store -> store.name().equals(tiering.coldStore()))
                .map(TierPolicies::id)
                .findFirst();
    }

    private static boolean isScheduled(Tiering tiering, Instant now) {
        return tiering.schedule() == null
                || scheduleMistake(tiering, now).isEmpty()
                        && CronSchedule.parse(tiering.schedule(), tiering.timeZone())
                                .atOrBefore(now)
                                .filter(minute -> now.isBefore(minute.plusSeconds(60)))
                                .isPresent();
    }

    private static Optional<String> scheduleMistake(Tiering tiering, Instant now) {
        return Optional.ofNullable(tiering.schedule())
                .flatMap(schedule -> CronSchedule.findMistake(schedule, tiering.timeZone(), now));
    }

    /** Returns why the cold data of a volume cannot be read or moved, for its condition Degraded. */
    public static Optional<Explanation> findProblem(
            Volume resource, StorageCluster cluster, io.moorage.protocol.v1.Volume volume) {
        Optional<Tiering> tiering = Optional.ofNullable(resource.getSpec().tiering());
        Set<ByteString> used = new HashSet<>();
        ColdPlaces.inColdStores(volume).forEach(placement -> used.add(placement.getGroupId()));
        String field =
                "spec.coldStores of StorageCluster " + cluster.getMetadata().getName();
        if (!TierTypes.storesOf(cluster).stream().map(TierPolicies::id).toList().containsAll(used)) {
            return Optional.of(new Explanation(
                    "ColdStoreNotFound",
                    "it has data in a cold store that " + field
                            + " lacks; add the store again, with its former name and url"));
        }
        Optional<ByteString> target = tiering.flatMap(each -> storeOf(each, cluster));
        if (tiering.isPresent() && target.isEmpty()) {
            return Optional.of(new Explanation(
                    "ColdStoreNotFound",
                    "spec.tiering.coldStore is " + tiering.get().coldStore() + "; add a store of this name to "
                            + field));
        }
        target.ifPresent(used::add);
        return TierTypes.statusOf(cluster).stream()
                .filter(status -> status.problem() != null && used.contains(id(status.store())))
                .map(status -> new Explanation(
                        "ColdStoreFailing", "cold store " + status.store().name() + ": " + status.problem()))
                .findFirst()
                .or(() -> tiering.flatMap(each -> scheduleMistake(each, Instant.now()))
                        .map(mistake -> new Explanation(
                                "InvalidSchedule", "spec.tiering.schedule: " + mistake + "; nothing is offloaded")));
    }
}
