package io.moorage.mover.relocation;

import io.moorage.admin.placement.RelocationRules;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.relocation.Relocation.Batch;
import io.moorage.protocol.Lenders;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * Ends the loans of a volume that is migrating, because the reference counts of a shared extent must be in one log
 * (docs/development/design/encryption.md).
 *
 * <p>It is a {@link Relocation} whose copies belong to a borrower. The volume gets a copy of each extent that it borrows. Of each extent
 * that it lends, the oldest borrower gets a copy, which the other borrowers then share. A copy is made in the group or cold store that has
 * the extent, and has its form. Entries, versions and snapshots do not change.
 *
 * <p>The loans that are left are the only progress, so this process may end at any point. Not thread-safe.
 */
@NullMarked
public final class VolumeSeparation {

    private final MoorageClient client;
    private final ClusterSnapshot cluster;
    private final GroupSnapshot home;
    private final Pace pace;
    private final long maxBytes;

    /** By borrower. Loans from other lenders stay, and are not to be listed for each batch again. */
    private final Map<Long, ExtentScan> scans = new HashMap<>();

    VolumeSeparation(MoorageClient client, ClusterSnapshot cluster, GroupSnapshot home, Pace pace, long maxBytes) {
        this.client = client;
        this.cluster = cluster;
        this.home = home;
        this.pace = pace;
        this.maxBytes = maxBytes;
    }

    /**
     * Copies a batch of shared extents. Returns false if there is nothing to do now. The loans of deleted volumes end by sweeps.
     *
     * @param volumes all of the group, with its tombstones
     * @throws IOException if a cold store fails
     */
    boolean step(Volume volume, List<Volume> volumes) throws IOException, InterruptedException {
        if (RelocationRules.unfinishedClone(volume, volumes).isPresent()
                || RelocationRules.obstacle(cluster, home.id(), volume).isPresent()) {
            return false;
        }
        if (volume.getBorrowedExtents() > 0) {
            return copyNext(volume, lender -> true);
        }
        for (Volume borrower : new Lenders(volumes).borrowersOf(volume.getId())) {
            if (!borrower.hasTombstone() && copyNext(borrower, lender -> lender == volume.getId())) {
                return true;
            }
        }
        return false;
    }

    /** Returns false if the borrower has no further loans from these lenders. */
    private boolean copyNext(Volume borrower, LongPredicate lenders) throws IOException, InterruptedException {
        ExtentScan scan = scans.computeIfAbsent(
                borrower.getId(),
                id -> ExtentScan.fromFirst((last, limit) -> client.extents()
                        .listBorrowed(
                                home.id(), id, Objects.requireNonNullElse(last, Extent.getDefaultInstance()), limit)));
        Batch batch = scan.nextNonEmpty(extent -> extent.hasLenderId() && lenders.test(extent.getLenderId()), maxBytes);
        try {
            // Cold extents stay in their store, because the storage nodes may have no room for all of them.
            new Relocation(client, cluster, home.id(), borrower, pace).copyInPlace(batch);
        } catch (IOException e) {
            throw new IOException(
                    "cannot copy shared data of volume '" + borrower.getSpec().getName() + "' within its cold store: "
                            + Reasons.of(e) + "; see status.coldStores of the StorageCluster",
                    e);
        }
        return !batch.extents().isEmpty();
    }
}
