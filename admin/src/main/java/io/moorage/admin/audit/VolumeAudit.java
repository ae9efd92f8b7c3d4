package io.moorage.admin.audit;

import com.google.common.base.Stopwatch;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.moorage.admin.places.Place;
import io.moorage.admin.places.Place.Held;
import io.moorage.admin.places.Place.Presence;
import io.moorage.admin.places.Places;
import io.moorage.client.CallOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cold.ColdObjects;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.ReleaseExtents;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Compares what the home group of one volume refers to with what some {@link Place}s hold for it, and mends differences. In normal operation
 * there are none, except for what interrupted uploads and relocations leave.
 *
 * <ul>
 *   <li><b>lost</b>: the place does not hold an extent that the home group refers to. A group, which may have been recovered from an old
 *       state, holds it again, and its replicas download what is left
 *   <li><b>moved</b>: the copy that the home group refers to is gone or damaged, and another one is here. The home group may have been
 *       recovered from a state before the extent moved. The audit tells it where the extent is. Such an extent counts as lost
 *   <li><b>left over</b>: nothing refers to a copy, and it is too old for any command to do so ({@link StoreLimits#MAX_UPLOAD_TIME}). It is
 *       released, unless it may be the last good one
 * </ul>
 *
 * <p>An extent keeps the high half of its id in all places. So a step compares the ids that begin with the same digits, about 50,000 at
 * most. A copy whose extent is in a cold store that this audit does not cover is left alone. Not thread-safe; runs once.
 */
@NullMarked
public final class VolumeAudit {
    private static final int STEP_EXTENTS = 50_000;
    private static final int MAX_ORPHANS = 10_000;
    private static final int MAX_UNMENDED = 100;
    private static final int MAX_NOTED = 10_000;

    /**
     * What an audit has found.
     *
     * @param unmended the places of the first 100 extents that are still lost
     * @param orphans the first 10,000 left-over copies in places that do not keep released ones for readers. The caller deletes them later
     */
    public record Differences(ExtentAudit.Findings findings, List<Extent> unmended, List<Extent> orphans) {}

    private record Copy(Place place, Held held) {
        Extent id() {
            return ExtentCalls.id(held.extent());
        }
    }

    private final MoorageClient client;
    private final ClusterSnapshot cluster;
    private final Places places;
    private final GroupId home;
    private final Volume volume;
    private final List<Place> covered;
    private final Duration grace;
    private final boolean mends;
    private final List<Extent> unmended = new ArrayList<>();
    private final List<Extent> orphans = new ArrayList<>();

    /** Extents that this step has found missing in cold stores. */
    private final List<Extent> lostCold = new ArrayList<>();

    private long referenced;
    private long lost;
    private long leftOver;

    /** Number of digits that the ids of one step share; -1 before the first step. */
    private int depth = -1;

    private int digits;

    /** The earliest clock of the groups that this step has listed. */
    private long listedAtMs;

    /**
     * The home group's releases; null until they are needed. They are listed after the records of a step, so they have every copy
     * that was given up before. A later change of an extent makes its swap fail.
     */
    private @Nullable List<PendingRelease> outbox;

    /**
     * Prepares an audit.
     *
     * @param covered ids of groups and cold stores
     * @param grace age at which a copy without a reference is left over
     * @param mends false: only counts differences
     */
    public VolumeAudit(
            MoorageClient client,
            ClusterSnapshot cluster,
            GroupId home,
            Volume volume,
            Collection<ByteString> covered,
            Duration grace,
            boolean mends) {
        this.client = client;
        this.cluster = cluster;
        this.places = new Places(client, cluster);
        this.home = home;
        this.volume = volume;
        this.covered = covered.stream().map(places::of).distinct().toList();
        this.grace = grace;
        this.mends = mends;
    }

    /** Returns an audit of a cold store, and of the groups, which may have other copies of its extents. */
    public static VolumeAudit ofColdStore(
            MoorageClient client,
            ClusterSnapshot cluster,
            GroupId home,
            Volume volume,
            ByteString store,
            boolean mends) {
        List<ByteString> covered = new ArrayList<>(List.of(store));
        cluster.ledGroups().forEach(group -> covered.add(group.id().toBytes()));
        return new VolumeAudit(client, cluster, home, volume, covered, ExtentAudit.DEFAULT_GRACE, mends);
    }

    public static String describeLoss(Extent coldPlace) {
        return "the cold store lacks objects below " + ColdObjects.directory(coldPlace)
                + "; restore them there, or the file from a backup";
    }

    /** Makes all steps. Throws an IOException if a cold store fails. */
    public Differences run() throws IOException {
        Optional<Differences> result = step();
        while (result.isEmpty()) {
            result = step();
        }
        return result.get();
    }

    /** Compares the next range of ids. Returns the differences after the last one. */
    public Optional<Differences> step() throws IOException {
        depth = depth < 0 ? depth() : depth;
        compareRange(0, () -> false);
        return ++digits < 1 << (4 * depth) ? Optional.empty() : Optional.of(differences());
    }

    /**
     * Makes one step where another audit has stopped. Each lost extent costs several calls, so a step that finds some ends after a time.
     *
     * @param from the lowest high half of an id that is still to be compared, unsigned
     * @return the same for the next step; empty after the last one
     */
    OptionalLong stepFrom(long from, Duration time) throws IOException {
        depth = depth();
        digits = ColdObjects.shard(Extent.newBuilder().setIdHigh(from).build(), depth);
        Stopwatch watch = Stopwatch.createStarted();
        OptionalLong stop = compareRange(from, () -> lost > 0 && watch.elapsed().compareTo(time) >= 0);
        return stop.isPresent() || digits + 1 == 1 << (4 * depth)
                ? stop
                : OptionalLong.of((digits + 1L) << (Long.SIZE - 4 * depth));
    }

    /** Compares the ids that begin with {@link #digits}, from a high half on. Returns the high half before which it has ended early. */
    private OptionalLong compareRange(long from, BooleanSupplier isTimeUp) throws IOException {
        // Records first: an extent that moves in between has a young copy, which is no difference.
        ListExtentsResponse known = client.extents().listShard(home, volume.getId(), presentVersion(), depth, digits);
        listedAtMs = known.getNowMs();
        outbox = null;
        ListMultimap<Long, Copy> copies = ArrayListMultimap.create();
        for (Place place : covered) {
            Place.Listing listing = place.list(volume.getOwnerId(), depth, digits);
            listedAtMs = Math.min(listedAtMs, listing.nowMs());
            listing.copies().forEach(held -> copies.put(held.extent().getIdHigh(), new Copy(place, held)));
        }
        List<Copy> unused = new ArrayList<>();
        NavigableMap<Long, List<StoredExtent>> byHighHalf = known.getExtentsList().stream()
                .collect(Collectors.groupingBy(
                        extent -> extent.getExtent().getIdHigh(),
                        () -> new TreeMap<>(Long::compareUnsigned),
                        Collectors.toList()));
        copies.keySet().removeIf(high -> Long.compareUnsigned(high, from) < 0);
        OptionalLong stop = OptionalLong.empty();
        for (Map.Entry<Long, List<StoredExtent>> same :
                byHighHalf.tailMap(from, true).entrySet()) {
            if (isTimeUp.getAsBoolean()) {
                stop = OptionalLong.of(same.getKey());
                copies.keySet().removeIf(high -> Long.compareUnsigned(high, same.getKey()) >= 0);
                break;
            }
            compare(same.getValue(), copies.removeAll(same.getKey()), unused);
        }
        Lists.partition(lostCold, MAX_NOTED).forEach(part -> client.extents().noteColdLosses(home, part, List.of()));
        lostCold.clear();
        // After a salvage, a copy without a record may be all that is left of a file.
        if (!known.getHasLostRecords()) {
            unused.addAll(copies.values());
        }
        release(unused.stream().filter(this::isOld).toList());
        return stop;
    }

    /** Returns what the steps so far have found. */
    Differences differences() {
        return new Differences(new ExtentAudit.Findings(referenced, lost, leftOver), unmended, orphans);
    }

    /** With a backlog of releases, a place has an unknown number of further copies. */
    private int depth() {
        long count = volume.getUsage().getExtents();
        if (!covered.stream().allMatch(Place::isOnNodes)) {
            count += volume.getUsage().getStoredBytes() / ColdObjects.PART_BYTES;
        }
        int needed = covered.stream().flatMap(this::releases).anyMatch(PendingRelease::getMore) ? 2 : 0;
        while (needed < ColdObjects.MAX_DEPTH && count >> (4 * needed) > STEP_EXTENTS) {
            needed++;
        }
        return needed;
    }

    /** Compares the extents and the copies that have one high half. Adds the copies that none of them needs to {@code unused}. */
    private void compare(List<StoredExtent> extents, List<Copy> copies, List<Copy> unused) throws IOException {
        List<Copy> others = new ArrayList<>(copies);
        others.removeIf(copy -> extents.stream().anyMatch(extent -> isAt(extent, copy)));
        boolean areOthersUnused = true;
        for (StoredExtent extent : extents) {
            Optional<Copy> own = copies.stream()
                    .filter(copy -> isAt(extent, copy) && copy.place.isWhole(copy.held, extent.getExtent()))
                    .findFirst();
            boolean isCovered = extent.hasPlace() && covered.contains(places.of(home, extent));
            referenced += isCovered ? 1 : 0;
            if (isCovered && own.isEmpty()) {
                mendLoss(extent, others);
                areOthersUnused = false;
            } else if (!others.isEmpty()) {
                areOthersUnused &= isSafeWithout(extent, own, others);
            }
        }
        if (areOthersUnused) {
            unused.addAll(others);
        }
    }

    private boolean isAt(StoredExtent extent, Copy copy) {
        return extent.hasPlace()
                && extent.getPlace().getIdLow() == copy.held.extent().getIdLow()
                && places.of(home, extent).equals(copy.place);
    }

    /** Handles an extent that its place has not listed. */
    private void mendLoss(StoredExtent extent, List<Copy> others) throws IOException {
        Place place = places.of(home, extent);
        // Looks again: the extent may have been written, released or moved while the lists were read.
        if (place.find(volume.getOwnerId(), Places.located(extent)) != Presence.NONE || !isUnchanged(extent)) {
            return;
        }
        if (replace(extent, others, Presence.SOME)) {
            return;
        }
        lost++;
        Extent copy = extent.getExtent().toBuilder()
                .mergeFrom(ExtentCalls.id(extent.getPlace()))
                .build();
        if (!mends || !place.holdAgain(ExtentCalls.ownerOf(home, volume), List.of(copy))) {
            noteUnmended(extent.getPlace());
        }
    }

    /** Whether the copy that the home group refers to is so safe that others may go. Replaces it by one of them if it is gone or damaged. */
    private boolean isSafeWithout(StoredExtent extent, Optional<Copy> own, List<Copy> others) throws IOException {
        Place place = places.of(home, extent);
        if (place.isOnNodes()) {
            if (cluster.group(GroupId.of(place.id())).isEmpty()) {
                return false;
            }
            Presence presence = findOnNodes(place, extent);
            if (presence == Presence.NONE && isUnchanged(extent)) {
                replace(extent, others, Presence.SOME);
            }
            return presence == Presence.ALL;
        }
        if (own.isEmpty() || others.stream().noneMatch(this::isOld)) {
            return false;
        }
        if (place.isCopyOf(volume.getOwnerId(), own.get().held, extent.getExtent())) {
            // Objects are trusted only when they have lasted.
            return (isOld(own.get()) || others.stream().noneMatch(copy -> copy.place.isOnNodes()))
                    && isUnchanged(extent);
        }
        if (isUnchanged(extent)) {
            // All replicas, because the store may only have failed to answer.
            replace(extent, others.stream().filter(this::isOld).toList(), Presence.ALL);
        }
        return false;
    }

    private Presence findOnNodes(Place place, StoredExtent extent) throws IOException {
        return place.find(extent.hasPlace() ? extent.getPlace().getOwnerId() : volume.getId(), Places.located(extent));
    }

    /** Counts the extent as lost, and makes the home group refer to another copy of it. Returns false, and does neither, if none is usable. */
    private boolean replace(StoredExtent extent, List<Copy> candidates, Presence least) throws IOException {
        for (Copy copy : candidates) {
            Extent there = extent.getExtent().toBuilder()
                    .mergeFrom(copy.id())
                    .setGroupId(copy.place.id())
                    .setOwnerId(volume.getOwnerId())
                    .build();
            if (!mayBeReleased(copy)
                    && copy.place.isCopyOf(volume.getOwnerId(), copy.held, extent.getExtent())
                    && copy.place.find(volume.getOwnerId(), there).compareTo(least) >= 0) {
                lost++;
                if (mends) {
                    client.submit(home, ExtentCalls.swap(volume, extent, there, listedAtMs), CallOptions.DEFAULT);
                } else {
                    noteUnmended(ColdPlaces.isCold(there) ? there : extent.getPlace());
                }
                return true;
            }
        }
        return false;
    }

    private void noteUnmended(Extent place) {
        if (ColdPlaces.isCold(place)) {
            lostCold.add(place);
        }
        if (unmended.size() < MAX_UNMENDED) {
            unmended.add(place);
        }
    }

    private void release(List<Copy> copies) throws IOException {
        leftOver += copies.size();
        for (Place place : covered) {
            List<Copy> here =
                    copies.stream().filter(copy -> copy.place.equals(place)).toList();
            if (!place.graceForReaders().isZero()) {
                here.stream().limit(MAX_ORPHANS - orphans.size()).forEach(copy -> orphans.add(copy.held.extent()));
            } else if (mends) {
                for (List<Copy> part : Lists.partition(here, StoreLimits.MAX_RELEASED_EXTENTS)) {
                    ReleaseExtents release = ReleaseExtents.newBuilder()
                            .setOwnerId(volume.getOwnerId())
                            .addAllExtents(Lists.transform(part, Copy::id))
                            .setHeldBeforeMs(dueMs())
                            .build();
                    Optional<Place.ReleaseStep> step = place.release(release);
                    if (step.isPresent()) {
                        step.get().run();
                    }
                }
            }
        }
    }

    /** No command can begin to refer to a copy that was made before this time. */
    private long dueMs() {
        return listedAtMs - grace.toMillis();
    }

    private boolean isOld(Copy copy) {
        return copy.held.sinceMs() < dueMs();
    }

    /** Whether a copy may be about to be freed. The home group must not refer to it again. */
    private boolean mayBeReleased(Copy copy) {
        return releases(copy.place)
                .anyMatch(pending -> pending.getMore()
                        || pending.getRelease().getExtentsList().contains(copy.id()));
    }

    private Stream<PendingRelease> releases(Place place) {
        if (outbox == null) {
            outbox = client.extents().releases(home);
        }
        return outbox.stream().filter(release -> places.of(release.getGroupId()).equals(place));
    }

    private boolean isUnchanged(StoredExtent extent) {
        return client.extents()
                .withHighHalf(home, volume.getId(), extent.getExtent(), presentVersion())
                .anyMatch(extent::equals);
    }

    /** Linearizable: a replica that is behind must not say that an extent is unknown. */
    private long presentVersion() {
        return client.calls()
                .listVolumes(
                        home,
                        ListVolumesRequest.newBuilder().setId(volume.getId()),
                        CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG))
                .getAppliedVersion();
    }
}
