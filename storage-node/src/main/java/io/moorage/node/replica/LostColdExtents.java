package io.moorage.node.replica;

import com.google.common.collect.Comparators;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.command.Refusal;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListColdLossesRequest;
import io.moorage.protocol.v1.ListColdLossesResponse;
import io.moorage.protocol.v1.NoteColdLossesRequest;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers which extents of the group's volumes a cold store has lost, as readers, audits and fsck report them. Like the damage of local
 * extents, this is no part of the replicated state. It holds up to 100,000 extents, and forgets those that are no longer in use. Thread-safe.
 */
@NullMarked
public final class LostColdExtents {
    /** Look-ups in the state for one call. */
    private static final int MAX_LOOKUPS = 2000;

    private static final int MAX_WITH_SAME_HIGH_HALF = 10;
    private static final Comparator<ExtentKey> BY_ID =
            Comparator.comparingLong(ExtentKey::high).thenComparingLong(ExtentKey::low);

    /** By owner id, and id in the cold store. */
    private final DamagedExtents noted;

    LostColdExtents(Path file) {
        noted = new DamagedExtents(file);
        noted.load();
    }

    public void note(NoteColdLossesRequest report) {
        noted.removeAll(
                report.getIntactList().stream().map(LostColdExtents::keyOf).collect(Collectors.toSet()));
        noted.addAll(report.getLostList().stream().map(LostColdExtents::keyOf).toList());
    }

    private static ExtentKey keyOf(Extent place) {
        return new ExtentKey(place.getOwnerId(), place.getIdHigh(), place.getIdLow());
    }

    /** Returns the ids of the volumes that still use a lost extent. That usually takes one look-up for each of them. */
    public Set<Long> volumes(StoreView view, List<Volume> volumes) {
        Map<Long, Volume> byOwner = new HashMap<>();
        volumes.forEach(volume -> byOwner.put(volume.getOwnerId(), volume));
        Set<Long> hit = new TreeSet<>();
        Set<ExtentKey> unused = new HashSet<>();
        for (ExtentKey key : noted.all()) {
            Volume volume = byOwner.get(key.volume());
            if (volume == null) {
                unused.add(key);
            } else if (hit.contains(volume.getId()) || unused.size() >= MAX_LOOKUPS || mayBeUsed(view, volume, key)) {
                hit.add(volume.getId());
            } else {
                unused.add(key);
            }
        }
        noted.removeAll(unused);
        return hit;
    }

    /** The status must not fail because a volume migrates, or a record is damaged. */
    private static boolean mayBeUsed(StoreView view, Volume volume, ExtentKey key) {
        try {
            return find(view, volume.getId(), key).isPresent();
        } catch (Refusal | StoreIoException e) {
            return true;
        }
    }

    public ListColdLossesResponse list(StoreView view, ListColdLossesRequest request) {
        long owner = view.volume(request.getVolumeId()).map(Volume::getOwnerId).orElse(0L);
        List<ExtentKey> keys = noted.all().stream()
                .filter(key -> key.volume() == owner)
                .filter(key -> !request.hasAfter() || BY_ID.compare(key, keyOf(request.getAfter())) > 0)
                .collect(Comparators.least(MAX_LOOKUPS, BY_ID));
        ListColdLossesResponse.Builder page = ListColdLossesResponse.newBuilder();
        keys.forEach(key -> find(view, request.getVolumeId(), key).ifPresent(page::addExtents));
        if (keys.size() == MAX_LOOKUPS) {
            ExtentKey last = keys.get(MAX_LOOKUPS - 1);
            page.getNextBuilder().setIdHigh(last.high()).setIdLow(last.low());
        }
        return page.build();
    }

    /** An extent keeps the high half of its id in all places. */
    private static Optional<StoredExtent> find(StoreView view, long volume, ExtentKey key) {
        return view
                .extents(volume, Extent.newBuilder().setIdHigh(key.high()).build(), MAX_WITH_SAME_HIGH_HALF)
                .getExtentsList()
                .stream()
                .filter(extent -> extent.getExtent().getIdHigh() == key.high()
                        && extent.getPlace().getIdLow() == key.low())
                .findFirst();
    }
}
