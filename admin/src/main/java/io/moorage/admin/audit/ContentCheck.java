package io.moorage.admin.audit;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multiset;
import io.moorage.admin.places.Places;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.Lenders;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * One step of reading all extents of a volume. Each member reads its own copy or shard, so no byte crosses the network.
 * A node reports a damaged one as missing and repairs it, and a {@link VolumeCheck} then names the files that are beyond repair. Extents in
 * cold stores are downloaded, and their home group learns which of them are lost.
 *
 * @param bytes stored bytes of the extents that were read
 * @param badCopies copies and shards that were damaged or missing
 * @param unverified extents that lack a good copy, or enough shards, unless a skipped member has them
 * @param skipped members and cold stores that could not be asked, and why; one sentence each
 * @param next where the next step starts; "" after the last one
 * @param done how much of the volume's extents all steps so far have read, from 0 to 1
 */
@NullMarked
public record ContentCheck(
        long bytes, long badCopies, long unverified, List<String> skipped, String next, double done) {
    private static final int STEP_EXTENTS = 500;
    private static final long STEP_BYTES = 128L << 20;

    /** Each takes at least one round trip to an object store. */
    private static final int STEP_COLD_EXTENTS = 50;

    /** An index in {@link #sources}, and the id of the last extent that was read. */
    private static final Pattern POSITION = Pattern.compile("(\\d{1,6})(?:-([0-9a-f]{16})([0-9a-f]{16}))?");

    /** A list of extents in the home group. */
    private record Source(Volume volume, boolean isBorrowed) {
        long extents() {
            return isBorrowed ? volume.getBorrowedExtents() : volume.getUsage().getExtents();
        }
    }

    private record Holder(GroupId group, long owner) {}

    private record Counts(long badCopies, long unverified) {}

    /**
     * Reads the next 128 MiB.
     *
     * @param startAfter "" or the {@link #next} of the step before
     */
    public static ContentCheck step(MoorageClient client, VolumeRef ref, String startAfter) {
        Matcher position = POSITION.matcher(startAfter.isEmpty() ? "0" : startAfter);
        if (!position.matches()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "startAfter is not the `next` of an earlier answer; leave it out to begin");
        }
        if (startAfter.isEmpty()) {
            // The snapshot of an idle client may lack a node that has returned since. Later steps keep it recent.
            client.directory().refresh();
        }
        List<Source> sources = sources(client, ref);
        int index = Integer.parseInt(position.group(1));
        if (index >= sources.size()) {
            return new ContentCheck(0, 0, 0, List.of(), "", 1);
        }
        Extent.Builder after = Extent.newBuilder();
        if (position.group(2) != null) {
            after.setIdHigh(HexFormat.fromHexDigitsToLong(position.group(2)))
                    .setIdLow(HexFormat.fromHexDigitsToLong(position.group(3)));
        }
        long volume = sources.get(index).volume().getId();
        ListExtentsResponse page = sources.get(index).isBorrowed()
                ? client.extents().listBorrowed(ref.group(), volume, after.build(), STEP_EXTENTS)
                : client.extents().list(ref.group(), volume, after.build(), STEP_EXTENTS, 0);
        ListMultimap<Holder, Extent> batches = ArrayListMultimap.create();
        long bytes = 0;
        int taken = 0;
        List<Extent> cold = new ArrayList<>();
        for (; taken < page.getExtentsCount() && bytes < STEP_BYTES && cold.size() < STEP_COLD_EXTENTS; taken++) {
            StoredExtent extent = page.getExtents(taken);
            bytes += extent.getExtent().getStoredLength();
            if (ColdPlaces.isCold(extent.getPlace())) {
                cold.add(Places.located(extent));
            } else {
                batches.put(holderOf(extent, ref.group(), volume), ExtentCalls.id(Places.located(extent)));
            }
        }
        String next = index + 1 < sources.size() ? Integer.toString(index + 1) : "";
        double doneOfSource = 1;
        if (page.getMore() || taken < page.getExtentsCount()) {
            Extent last = page.getExtents(taken - 1).getExtent();
            next = String.format(Locale.ROOT, "%d-%016x%016x", index, last.getIdHigh(), last.getIdLow());
            doneOfSource = shareBelow(last.getIdHigh());
        }
        Set<String> skipped = new TreeSet<>();
        long badCopies = cold.isEmpty() ? 0 : readCold(client, ref.group(), cold, skipped);
        long unverified = 0;
        for (Holder holder : batches.keySet()) {
            Counts counts = read(client, holder, batches.get(holder), skipped);
            badCopies += counts.badCopies();
            unverified += counts.unverified();
        }
        double done = (extents(sources.subList(0, index))
                        + doneOfSource * sources.get(index).extents())
                / Math.max(1, extents(sources));
        return new ContentCheck(bytes, badCopies, unverified, List.copyOf(skipped), next, done);
    }

    /** Returns which share of all extents comes before an id in a listing. Ids are random, and listed in unsigned order. */
    static double shareBelow(long idHigh) {
        return (idHigh >>> 11) * 0x1p-53;
    }

    private static long extents(List<Source> sources) {
        return sources.stream().mapToLong(Source::extents).sum();
    }

    /** Returns how many of the extents are lost. */
    private static int readCold(MoorageClient client, GroupId home, List<Extent> extents, Set<String> skipped) {
        List<Extent> lost = new ArrayList<>();
        List<Extent> intact = new ArrayList<>();
        try {
            for (Extent extent : extents) {
                (client.coldTier().objects(extent.getGroupId()).isIntact(extent) ? intact : lost).add(extent);
            }
        } catch (IOException e) {
            LoggerFactory.getLogger(ContentCheck.class).warn("cannot read cold data: {}", e.toString());
            skipped.add("a cold store fails; the API server's log has the cause");
        }
        client.extents().noteColdLosses(home, lost, intact);
        return lost.size();
    }

    /** Whether a node answers, and says that its replica does not work. Its copies are then known to be missing, and not unchecked. */
    static boolean reportsNoReplica(GroupDirectory directory, GroupId group, Member member) {
        ClusterSnapshot now = directory.presentSnapshot();
        return now.node(member.getNodeId()).isPresent()
                && now.group(now.current(group))
                        .filter(found -> found.is(ReplicaHealth.VOTING, member.getNodeId()))
                        .isEmpty();
    }

    /** An unfinished clone may use all extents of its lenders. */
    private static List<Source> sources(MoorageClient client, VolumeRef ref) {
        List<Volume> owners = new Lenders(client.calls()
                        .listVolumes(
                                ref.group(),
                                ListVolumesRequest.newBuilder(),
                                CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM))
                        .getVolumesList())
                .withLenders(ref.id());
        if (owners.size() > 1 && !owners.get(0).hasCopying()) {
            return List.of(new Source(owners.get(0), false), new Source(owners.get(0), true));
        }
        return owners.stream().map(owner -> new Source(owner, false)).toList();
    }

    private static Holder holderOf(StoredExtent extent, GroupId home, long volume) {
        return extent.hasPlace()
                ? new Holder(
                        GroupId.of(extent.getPlace().getGroupId()),
                        extent.getPlace().getOwnerId())
                : new Holder(home, extent.hasLenderId() ? extent.getLenderId() : volume);
    }

    private static Counts read(MoorageClient client, Holder holder, List<Extent> extents, Set<String> skipped) {
        ClusterSnapshot cluster = client.directory().recentSnapshot();
        GroupId id = cluster.current(holder.group());
        List<Member> members =
                client.directory().route(id).map(GroupDirectory.Route::members).orElse(List.of());
        if (members.isEmpty()) {
            skipped.add("no storage node that answers has group " + id);
        }
        Multiset<Extent> bad = HashMultiset.create();
        int readers = 0;
        long ofStoppedReplicas = 0;
        for (Member member : members) {
            String node = "node " + Members.nameOf(member.getNodeId());
            if (cluster.group(id).isPresent()
                    && cluster.node(member.getNodeId()).isEmpty()) {
                skipped.add(node + " does not answer");
                continue;
            }
            try {
                bad.addAll(client.extents()
                        .verify(member, id, holder.owner(), extents)
                        .getExtentsList());
                readers++;
            } catch (MoorageException e) {
                if (reportsNoReplica(client.directory(), id, member)) {
                    ofStoppedReplicas += extents.size();
                } else {
                    skipped.add(e.getMessage());
                }
            }
        }
        int spare = readers - ErasureCode.of(id).map(ErasureCode::data).orElse(1);
        boolean haveAllRead = readers > 0 && readers == members.size();
        return new Counts(
                bad.size() + ofStoppedReplicas,
                haveAllRead
                        ? 0
                        : extents.stream()
                                .filter(extent -> bad.count(extent) > spare)
                                .count());
    }
}
