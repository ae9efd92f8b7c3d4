package io.moorage.client.volume;

import com.google.common.collect.Iterables;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.io.BaseEncoding;
import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.rpc.CallFailure;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.volume.VolumeStore.UnreadableEntries;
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
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The one list of unreadable files. It has the entries that cannot be read now, for any of these reasons:
 *
 * <ul>
 *   <li>The nodes that answer have no good copy, or too few shards, of an extent.
 *   <li>No replica can read the bytes of a small file from its state.
 *   <li>A cold store is known to have lost an object.
 *   <li>The cluster lacks the key that wraps the key of an extent.
 * </ul>
 *
 * <p>One replica of the home group lists the entries with extents that it lacks or cannot judge, and those who can judge are then asked.
 * Current files come first, then the other records. For one page; not thread-safe.
 */
@NullMarked
public final class UnreadableSearch {
    /** Begins the positions after the current files. No key of a user begins with it. */
    public static final String KEPT = "\u0001";

    private static final int MAX_ASKED = 5000;

    /** A group that stores extents, and the id by which it knows their volume. */
    private record Holder(GroupId group, long owner) {}

    private final VolumeRef volume;
    private final GroupCalls calls;
    private final ExtentCalls extents;
    private final ClusterSnapshot cluster;
    private final Supplier<ClusterKeys> keys;
    private final Set<Extent> lostCold = new HashSet<>();
    private final Set<String> silent = new TreeSet<>();

    /** The members of striped groups to which a question has failed. */
    private final Set<String> unaskedForShards = new TreeSet<>();

    private boolean asksDataGroups = true;

    public UnreadableSearch(
            VolumeRef volume,
            GroupCalls calls,
            ExtentCalls extents,
            ClusterSnapshot cluster,
            Supplier<ClusterKeys> keys) {
        this.volume = volume;
        this.calls = calls;
        this.extents = extents;
        this.cluster = cluster;
        this.keys = keys;
    }

    /** Saves asking the data groups about each extent, for a caller that knows that they have all. */
    public UnreadableSearch withoutDataGroups() {
        asksDataGroups = false;
        return this;
    }

    /**
     * Searches the next part of the volume.
     *
     * @param startAfter "" = from the first key; else a key, or {@link UnreadableEntries#next} of the part before
     * @throws MoorageException if no replica of the home group answers, or one refuses the call
     */
    public UnreadableEntries after(String startAfter) {
        ListIncompleteRequest.Builder request = request();
        List<KeptEntry> unreadable = new ArrayList<>();
        String next = "";
        if (!startAfter.startsWith(KEPT)) {
            next = search(request.setStartAfter(startAfter).build(), unreadable).getNext();
        }
        List<Entry> current = unreadable.stream()
                .map(KeptEntry::getEntry)
                .sorted(Comparator.comparing(Entry::getKeyBytes, ByteString.unsignedLexicographicalComparator()))
                .toList();
        List<KeptEntry> kept = new ArrayList<>();
        boolean hasSkippedKept = false;
        if (next.isEmpty()) {
            ListIncompleteResponse found = search(
                    request.setStartAfter("").setKeptAfter(position(startAfter)).build(), kept);
            hasSkippedKept = !found.hasNextKept();
            next = found.getNextKept().isEmpty()
                    ? ""
                    : KEPT + BaseEncoding.base64Url().encode(found.getNextKept().toByteArray());
        }
        return new UnreadableEntries(current, kept, next, List.copyOf(silent), hasSkippedKept);
    }

    /**
     * Judges the extents of one file, and asks only groups that may lack bytes. Returns empty if all can be read. Otherwise returns the
     * silent nodes that may have the unreadable ones, which are lost if there are none.
     */
    Optional<List<String>> judge(List<Extent> located) {
        if (located.stream().anyMatch(ColdPlaces::isCold) && !cluster.hasAllBytes()) {
            // This loads the losses of the cold stores.
            request();
        }
        List<Extent> doubtful = located.stream()
                .filter(extent -> !extent.getInline() && !extent.getHole())
                .filter(extent -> ColdPlaces.isCold(extent)
                        || !cluster.group(holderOf(extent).group())
                                .map(GroupSnapshot::hasAllBytes)
                                .orElse(false))
                .toList();
        Predicate<Extent> isLost =
                findLost(Stream.of(Entry.newBuilder().addAllExtents(doubtful).build()));
        List<Extent> lost = doubtful.stream().filter(isLost).toList();
        Set<String> mayHaveThem = new TreeSet<>(silent);
        mayHaveThem.addAll(unaskedForShards);
        lost.stream()
                .filter(extent -> !ColdPlaces.isCold(extent))
                .flatMap(extent -> cluster.group(holderOf(extent).group()).stream())
                .flatMap(group -> group.replicas().entrySet().stream())
                .filter(replica -> isOnlyStopped(replica.getValue()))
                .forEach(replica -> mayHaveThem.add(replica.getKey()));
        return lost.isEmpty() ? Optional.empty() : Optional.of(List.copyOf(mayHaveThem));
    }

    /** Whether a replica cannot be asked for its extents now, although it may have them, as on a full disk. */
    private static boolean isOnlyStopped(ReplicaInfo replica) {
        return switch (replica.getState()) {
            case REPLICA_STATE_FAILED, REPLICA_STATE_LOCKED, REPLICA_STATE_REWRITING -> true;
            default -> false;
        };
    }

    /** Adds the unreadable entries of one answer, each with only its lost extents, and returns that answer. */
    private ListIncompleteResponse search(ListIncompleteRequest request, List<KeptEntry> unreadable) {
        Deque<Member> members = new ArrayDeque<>(homeMembers());
        ListIncompleteResponse found = list(request, members);
        List<KeptEntry> candidates = candidates(request, found);
        Predicate<Extent> isLost = findLost(candidates.stream().map(KeptEntry::getEntry));
        Set<Extent> lostInline = inlineExtents(candidates);
        members.forEach(other -> removeReadable(lostInline, other, request, found));
        Map<KeptEntry, Entry> byName = new LinkedHashMap<>();
        candidates.forEach(each -> addLost(
                byName, each, extent -> extent.getInline() ? lostInline.contains(extent) : isLost.test(extent)));
        found.getWrappedList().forEach(each -> addLost(byName, each, this::lacksKey));
        byName.forEach(
                (name, entry) -> unreadable.add(name.toBuilder().setEntry(entry).build()));
        return found;
    }

    private static List<KeptEntry> candidates(ListIncompleteRequest request, ListIncompleteResponse found) {
        return request.hasKeptAfter()
                ? found.getKeptList()
                : found.getEntriesList().stream()
                        .map(entry -> KeptEntry.newBuilder().setEntry(entry).build())
                        .toList();
    }

    private static Set<Extent> inlineExtents(List<KeptEntry> entries) {
        return entries.stream()
                .flatMap(each -> each.getEntry().getExtentsList().stream())
                .filter(Extent::getInline)
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Each replica has its own copy of small files. Another one's pages may end elsewhere, so it is asked until it has covered the first. */
    private void removeReadable(
            Set<Extent> lostInline, Member other, ListIncompleteRequest request, ListIncompleteResponse first) {
        if (lostInline.isEmpty()) {
            return;
        }
        ByteString end = request.hasKeptAfter() ? first.getNextKept() : first.getNextBytes();
        ListIncompleteRequest.Builder rest = request.toBuilder().clearLost().clearWithWrappedKeys();
        Set<Extent> lostThere = new HashSet<>();
        ByteString reached;
        try {
            do {
                ListIncompleteResponse page = extents.listIncomplete(other, rest.build());
                lostThere.addAll(inlineExtents(candidates(request, page)));
                reached = request.hasKeptAfter() ? page.getNextKept() : page.getNextBytes();
                rest = request.hasKeptAfter() ? rest.setKeptAfter(reached) : rest.setStartAfterBytes(reached);
            } while (!reached.isEmpty()
                    && (end.isEmpty()
                            || ByteString.unsignedLexicographicalComparator().compare(reached, end) < 0));
            lostInline.retainAll(lostThere);
        } catch (MoorageException e) {
            silent.add(other.getNodeId());
        }
    }

    private boolean lacksKey(Extent extent) {
        try {
            keys.get().unwrap(extent);
            return false;
        } catch (MoorageException e) {
            return true;
        }
    }

    private static void addLost(Map<KeptEntry, Entry> byName, KeptEntry found, Predicate<Extent> isLost) {
        Entry lost = withOnly(isLost, found.getEntry());
        if (lost.getExtentsCount() > 0) {
            KeptEntry name = found.toBuilder()
                    .setEntry(Entry.newBuilder().setKey(lost.getKey()).setVersion(lost.getVersion()))
                    .build();
            byName.merge(name, lost, (one, other) -> one.getExtentsCount() < other.getExtentsCount() ? other : one);
        }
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

    /** Names the places that may have lost extents of the volume or its lenders, so that the answer has every entry that needs one of them. */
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
                .setWithWrappedKeys(true);
        for (Volume owner : new Lenders(state.getVolumesList()).withLenders(volume.id())) {
            Set<ByteString> places = new LinkedHashSet<>();
            if (asksDataGroups) {
                ColdPlaces.inGroups(owner).forEach(placement -> places.add(placement.getGroupId()));
            }
            for (StoredExtent lost : home().map(group -> extents.coldLosses(group, owner.getId()))
                    .orElse(Set.of())) {
                places.add(lost.getPlace().getGroupId());
                lostCold.add(ExtentCalls.id(lost.getPlace()));
            }
            places.forEach(place -> request.addLostBuilder().setGroupId(place).setOwnerId(owner.getOwnerId()));
        }
        return request;
    }

    private Optional<GroupSnapshot> home() {
        return cluster.group(cluster.current(volume.group()));
    }

    /** Returns the members that answer, beginning with the one that has applied most. */
    private List<Member> homeMembers() {
        return home().stream()
                .flatMap(group -> group.members().stream()
                        .filter(member -> group.is(ReplicaHealth.VOTING, member.getNodeId()))
                        .sorted(Comparator.comparingLong(member ->
                                group.lag(group.replica(member.getNodeId()).orElseThrow()))))
                .toList();
    }

    /** Takes members from the queue until one has answered. */
    private ListIncompleteResponse list(ListIncompleteRequest request, Deque<Member> members) {
        MoorageException failure = new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE, "no replica of group " + volume.group() + " answers");
        while (!members.isEmpty()) {
            try {
                return extents.listIncomplete(members.remove(), request);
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
                .filter(extent -> !ColdPlaces.isCold(extent) && !extent.getInline())
                .forEach(extent -> asked.put(holderOf(extent), ExtentCalls.id(extent)));
        SetMultimap<Holder, Extent> lost = LinkedHashMultimap.create();
        asked.asMap()
                .forEach((holder, ids) ->
                        Iterables.partition(ids, MAX_ASKED).forEach(part -> lost.putAll(holder, lostIn(holder, part))));
        return extent -> ColdPlaces.isCold(extent)
                ? lostCold.contains(ExtentCalls.id(extent))
                : lost.containsEntry(holderOf(extent), ExtentCalls.id(extent));
    }

    private Holder holderOf(Extent located) {
        return new Holder(
                cluster.current(located.getGroupId().isEmpty() ? volume.group() : GroupId.of(located.getGroupId())),
                located.getOwnerId() == 0 ? volume.id() : located.getOwnerId());
    }

    private List<Extent> lostIn(Holder holder, List<Extent> ids) {
        Optional<GroupSnapshot> group = cluster.group(holder.group());
        List<Extent> lost = group.map(found -> found.shards()
                        .map(shards -> extents.lackingShards(shards, holder.owner(), ids, unaskedForShards::add))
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
