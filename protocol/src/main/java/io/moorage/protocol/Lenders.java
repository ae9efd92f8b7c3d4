package io.moorage.protocol;

import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Finds the volumes of a group that store extents for one another. Immutable. */
public final class Lenders {
    private final Map<Long, Volume> byId = new LinkedHashMap<>();

    /** @param volumes all of one group, with its tombstones */
    public Lenders(List<Volume> volumes) {
        volumes.forEach(volume -> byId.put(volume.getId(), volume));
    }

    /** Returns a volume and those from which it borrows; none if it does not exist. */
    public List<Volume> withLenders(long id) {
        return Stream.ofNullable(byId.get(id))
                .flatMap(volume -> Stream.concat(Stream.of(volume), of(volume)))
                .toList();
    }

    /** Returns the volumes and tombstones that borrow from a volume, or may do so, oldest first. */
    public List<Volume> borrowersOf(long id) {
        return byId.values().stream()
                .filter(borrower -> of(borrower).anyMatch(lender -> lender.getId() == id))
                .toList();
    }

    /** Returns all volumes, with {@code borrower_replicas} and {@code lender_groups} set. A tombstone gets the erasure code of its borrowers. */
    public List<Volume> describeAll() {
        Map<Long, Integer> replicas = new HashMap<>();
        Map<Long, String> codes = new HashMap<>();
        for (Volume borrower : byId.values()) {
            of(borrower)
                    .forEach(lender ->
                            replicas.merge(lender.getId(), borrower.getSpec().getReplicas(), Math::max));
            if (!borrower.getSpec().getErasureCode().isEmpty()) {
                of(borrower)
                        .filter(Volume::hasTombstone)
                        .forEach(lender -> codes.putIfAbsent(
                                lender.getId(), borrower.getSpec().getErasureCode()));
            }
        }
        return byId.values().stream()
                .map(volume -> volume.toBuilder()
                        .mergeSpec(VolumeSpec.newBuilder()
                                .setErasureCode(codes.getOrDefault(volume.getId(), ""))
                                .build())
                        .setBorrowerReplicas(replicas.getOrDefault(volume.getId(), 0))
                        .addAllLenderGroups(of(volume)
                                .flatMap(lender -> ColdPlaces.inGroups(lender).stream())
                                .map(ExtentPlacement::getGroupId)
                                .distinct()
                                .toList())
                        .build())
                .toList();
    }

    private Stream<Volume> of(Volume borrower) {
        if (!borrower.hasCopying()) {
            return ofLoans(borrower);
        }
        // An unfinished clone also reads extents that it has not borrowed yet.
        return Stream.concat(
                        ofLoans(borrower), withLenders(borrower.getCopying().getSourceId()).stream())
                .distinct();
    }

    private Stream<Volume> ofLoans(Volume borrower) {
        if (borrower.getBorrowedExtents() > 0 && borrower.getLoansCount() == 0) {
            // It began to borrow before store format 6, so any lender may be one of its own.
            return byId.values().stream()
                    .filter(other -> other.getLentExtents() > 0 && other.getId() != borrower.getId());
        }
        return borrower.getLoansList().stream().map(loan -> byId.get(loan.getLenderId()));
    }
}
