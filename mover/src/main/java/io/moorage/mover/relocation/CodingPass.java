package io.moorage.mover.relocation;

import io.moorage.admin.places.Places;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.relocation.Relocation.Batch;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * One pass over a volume's extents, which moves copies into striped groups. These keep their copies:
 *
 * <ul>
 *   <li>short extents, whose shards would save little
 *   <li>young ones. Extents never change, so data that is often written or compacted is always young
 *   <li>those that are about to be rewritten in another form
 * </ul>
 *
 * Not thread-safe.
 */
@NullMarked
public final class CodingPass {
    /** Shards take space before the copies are freed. Lower than for other moves, because coding makes room in the end. */
    private static final int MIN_FREE_PERCENT = 5;

    private final MoorageClient client;
    private final GroupId home;
    private final ExtentScan scan;

    public CodingPass(MoorageClient client, GroupId home, Volume volume) {
        this.client = client;
        this.home = home;
        this.scan = ExtentScan.fromRandom(ExtentScan.owned(client, home, volume));
    }

    public boolean isDone() {
        return scan.isDone();
    }

    /** Returns the striped group that should get the next extents; empty if none can store all shards now. */
    public static Optional<GroupSnapshot> target(ClusterSnapshot cluster, ErasureCode code) {
        return cluster.ledGroups().stream()
                .filter(group -> group.canStoreShards(code) && group.freePercent() >= MIN_FREE_PERCENT)
                .max(Comparator.comparingInt(GroupSnapshot::freePercent)
                        .thenComparingLong(group -> -group.description().getStoredBytes()));
    }

    /** Lists a page, and returns its extents that are due, with about so many bytes at most. There may be none. */
    public Batch next(ClusterSnapshot cluster, Volume volume, Duration minAge, long maxBytes) {
        Batch listed = scan.next(extent -> isCodable(volume, extent), maxBytes);
        Places places = new Places(client, cluster);
        List<StoredExtent> due = new ArrayList<>();
        listed.extents().stream()
                .collect(Collectors.groupingBy(extent -> new Source(
                        GroupId.of(places.of(home, extent).id()),
                        extent.hasPlace() ? extent.getPlace().getOwnerId() : volume.getId())))
                .forEach((source, extents) -> due.addAll(oldEnough(cluster, source, extents, minAge)));
        return new Batch(due, listed.listedAtMs());
    }

    private record Source(GroupId group, long owner) {}

    private static boolean isCodable(Volume volume, StoredExtent extent) {
        Extent place = extent.getPlace();
        boolean isCopied = !extent.hasPlace()
                || (!ColdPlaces.isCold(place)
                        && ErasureCode.of(GroupId.of(place.getGroupId())).isEmpty());
        return isCopied
                && extent.getExtent().getStoredLength() >= ErasureCode.MIN_EXTENT_BYTES
                && extent.getPlain().getForm().getRevision() == volume.getFormRevision();
    }

    /** Only the nodes that store an extent know its age. Any one of them may lack it, or may have downloaded it lately. */
    private List<StoredExtent> oldEnough(
            ClusterSnapshot cluster, Source source, List<StoredExtent> extents, Duration minAge) {
        List<Member> members = cluster.group(source.group).stream()
                .flatMap(group ->
                        group.members().stream().filter(member -> group.is(ReplicaHealth.VOTING, member.getNodeId())))
                .toList();
        List<Extent> young =
                extents.stream().map(CodingPass::idInPlace).collect(Collectors.toCollection(ArrayList::new));
        for (Member member : members) {
            if (!young.isEmpty()) {
                young.retainAll(client.extents().missing(member, source.group.toBytes(), source.owner, young, minAge));
            }
        }
        return extents.stream()
                .filter(extent -> !young.contains(idInPlace(extent)))
                .toList();
    }

    private static Extent idInPlace(StoredExtent extent) {
        return ExtentCalls.id(Places.located(extent));
    }
}
