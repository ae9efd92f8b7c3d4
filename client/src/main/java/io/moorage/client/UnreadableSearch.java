package io.moorage.client;

import org.jspecify.annotations.NullMarked;
import com.google.common.collect.Iterables;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.io.BaseEncoding;
import com.google.protobuf.ByteString;
import io.moorage.client.VolumeStore.UnreadableEntries;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.rpc.CallFailure;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.Lenders;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.KeptEntry;
import io.moorage.protocol.v1.ListIncompleteRequest;
import io.moorage.protocol.v1.ListIncompleteResponse;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.ListVolumesResponse;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.Volume;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds entries that cannot be read now, because the nodes that answer have no good copy, or too few shards, of one of their extents. One
 * replica of the home group lists the entries with extents that it lacks or that are in other groups. The members of these groups are then
 * asked for each extent. Current files come first, then the other records. For one page; not thread-safe.
 */
@NullMarked
public final class UnreadableSearch {
    /** Begins the positions after the current files. No key of a user begins with it. */
    private static final String KEPT = "\u0001";

    private static final int MAX_ASKED = 5000;

    /** A group that stores extents, and the id by which it knows their volume. */
    private record Holder(GroupId group, long owner) {}

    private final VolumeRef volume;
    private final GroupCalls calls;
    private final ExtentCalls extents;
    private final ClusterSnapshot cluster;
    private final List<Extent> lostCold;
    private final Set<String> silent = new TreeSet<>();

    /** @param lostCold places of extents that cold stores are known to lack */
    public UnreadableSearch(
            VolumeRef volume, GroupCalls calls, ExtentCalls extents, ClusterSnapshot cluster, List<Extent> lostCold) {
        this.volume = volume;
        this.calls = calls;
        this.extents = extents;
        this.cluster = cluster;
        this.lostCold = lostCold;
    }

    /**
     * Searches the next part of the volume.
     *
     * @param startAfter "" = from the first key; else a key, or {@link UnreadableEntries#next} of the part before
     * @throws MoorageException if no replica of the home group answers, or one refuses the call
     */
    public UnreadableEntries after(String startAfter) {
        ListIncompleteRequest.Builder request = request();
        ListIncompleteResponse.Builder found = ListIncompleteResponse.newBuilder();
        if (!startAfter.startsWith(KEPT)) {
            found.mergeFrom(list(request.setStartAfter(startAfter).build()));
        }
        String next = found.getNext();
        boolean hasSkippedKept = false;
        if (next.isEmpty()) {
            found.mergeFrom(list(request.setStartAfter("")
                            .setKeptAfter(position(startAfter))
                            .build())
                    .toBuilder()
                    .clearEntries()
                    .build());
            hasSkippedKept = !found.hasNextKept();
            next = found.getNextKept().isEmpty()
                    ? ""
                    : KEPT + BaseEncoding.base64Url().encode(found.getNextKept().toByteArray());
        }
        Predicate<Extent> isLost = findLost(Stream.concat(
                found.getEntriesList().stream(), found.getKeptList().stream().map(KeptEntry::getEntry)));
        return new UnreadableEntries(
                found.getEntriesList().stream()
                        .map(entry -> withOnly(isLost, entry))
                        .filter(entry -> entry.getExtentsCount() > 0)
                        .toList(),
                found.getKeptList().stream()
                        .map(kept -> kept.toBuilder()
                                .setEntry(withOnly(isLost, kept.getEntry()))
                                .build())
                        .filter(kept -> kept.getEntry().getExtentsCount() > 0)
                        .toList(),
                next,
                List.copyOf(silent),
                hasSkippedKept);
    }

    private static ByteString position(String startAfter) {
        String text = startAfter.startsWith(KEPT) ? startAfter.substring(KEPT.length()) : "";
        if (!BaseEncoding.base64Url().canDecode(text)) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "startAfter is neither a key nor the `next` of an earlier page");
        }
        return ByteString.copyFrom(BaseEncoding.base64Url().decode(text));
    }

    /** Names all groups with extents of the volume or its lenders, so that the answer has every entry that needs one of them. */
    private ListIncompleteRequest.Builder request() {
        ListVolumesResponse state = calls.listVolumes(
                volume.group(),
                ListVolumesRequest.newBuilder(),
                CallOptions.DEFAULT.withConsistency(
                        cluster.hasLeader(cluster.current(volume.group()))
                                ? Consistency.CONSISTENCY_QUORUM
                                : Consistency.CONSISTENCY_EVENTUAL));
        ListIncompleteRequest.Builder request = ListIncompleteRequest.newBuilder()
                .setGroupId(cluster.current(volume.group()).toBytes())
                .setVolumeId(volume.id())
                .setMinVersion(state.getAppliedVersion())
                .addAllLost(lostCold);
        for (Volume owner : new Lenders(state.getVolumesList()).withLenders(volume.id())) {
            ColdPlaces.inGroups(owner)
                    .forEach(placement -> request.addLostBuilder()
                            .setGroupId(placement.getGroupId())
                            .setOwnerId(owner.getOwnerId()));
        }
        return request;
    }

    /** Asks the replica that has applied most, and the others only if that fails. */
    private ListIncompleteResponse list(ListIncompleteRequest request) {
        Optional<GroupSnapshot> home = cluster.group(GroupId.of(request.getGroupId()));
        List<Member> members = home.stream()
                .flatMap(group -> group.members().stream()
                        .filter(member -> group.is(ReplicaHealth.VOTING, member.getNodeId()))
                        .sorted(Comparator.comparingLong(member ->
                                group.lag(group.replica(member.getNodeId()).orElseThrow()))))
                .toList();
        MoorageException failure = new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE, "no replica of group " + volume.group() + " answers");
        for (Member member : members) {
            try {
                return extents.listIncomplete(member, request);
            } catch (MoorageException e) {
                if (!CallFailure.isTransient(e.code())) {
                    throw e;
                }
                failure = e;
            }
        }
        throw failure;
    }

    private Predicate<Extent> findLost(Stream<Entry> candidates) {
        SetMultimap<Holder, Extent> asked = LinkedHashMultimap.create();
        candidates
                .flatMap(entry -> entry.getExtentsList().stream())
                .filter(extent -> !ColdPlaces.isCold(extent))
                .forEach(extent -> asked.put(holderOf(extent), ExtentCalls.id(extent)));
        SetMultimap<Holder, Extent> lost = LinkedHashMultimap.create();
        asked.asMap()
                .forEach((holder, ids) ->
                        Iterables.partition(ids, MAX_ASKED).forEach(part -> lost.putAll(holder, lostIn(holder, part))));
        return extent -> ColdPlaces.isCold(extent) || lost.containsEntry(holderOf(extent), ExtentCalls.id(extent));
    }

    private Holder holderOf(Extent located) {
        return new Holder(
                cluster.current(located.getGroupId().isEmpty() ? volume.group() : GroupId.of(located.getGroupId())),
                located.getOwnerId() == 0 ? volume.id() : located.getOwnerId());
    }

    private List<Extent> lostIn(Holder holder, List<Extent> ids) {
        Optional<GroupSnapshot> group = cluster.group(holder.group());
        List<Extent> lost = group.map(found -> found.shards()
                        .map(shards -> extents.lackingShards(shards, holder.owner(), ids))
                        .orElseGet(() -> lackingCopies(found, holder.owner(), ids)))
                .orElse(ids);
        if (!lost.isEmpty()) {
            group.ifPresentOrElse(
                    found -> found.memberIds().stream()
                            .filter(id -> found.replica(id).isEmpty())
                            .forEach(silent::add),
                    () -> cluster.nodes().stream()
                            .filter(node -> !node.reachable())
                            .forEach(node -> silent.add(node.address())));
        }
        return lost;
    }

    private List<Extent> lackingCopies(GroupSnapshot group, long owner, List<Extent> ids) {
        List<Extent> lacking = ids;
        for (Member member : group.members()) {
            if (!lacking.isEmpty() && group.replica(member.getNodeId()).isPresent()) {
                try {
                    lacking = extents.missing(member, group.id().toBytes(), owner, lacking);
                } catch (MoorageException e) {
                    silent.add(member.getNodeId());
                }
            }
        }
        return lacking;
    }

    private static Entry withOnly(Predicate<Extent> isLost, Entry entry) {
        return entry.toBuilder()
                .clearExtents()
                .addAllExtents(entry.getExtentsList().stream().filter(isLost).toList())
                .build();
    }
}
