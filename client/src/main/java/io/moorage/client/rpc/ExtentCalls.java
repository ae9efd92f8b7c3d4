package io.moorage.client.rpc;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Lists;
import com.google.common.collect.Multiset;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.GroupShards;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cold.ColdObjects;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.CheckReferencesRequest;
import io.moorage.protocol.v1.CheckReferencesResponse;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ErrorDetail;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.ExtentServiceGrpc;
import io.moorage.protocol.v1.ExtentServiceGrpc.ExtentServiceFutureStub;
import io.moorage.protocol.v1.FindMissingRequest;
import io.moorage.protocol.v1.FindMissingResponse;
import io.moorage.protocol.v1.ListColdLossesRequest;
import io.moorage.protocol.v1.ListColdLossesResponse;
import io.moorage.protocol.v1.ListDoubtfulRequest;
import io.moorage.protocol.v1.ListDoubtfulResponse;
import io.moorage.protocol.v1.ListExtentsRequest;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.ListIncompleteRequest;
import io.moorage.protocol.v1.ListIncompleteResponse;
import io.moorage.protocol.v1.ListOwnersRequest;
import io.moorage.protocol.v1.ListReleasesRequest;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.MoveExtents;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.NoteColdLossesRequest;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.PlanTiersRequest;
import io.moorage.protocol.v1.PlanTiersResponse;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ResolveDoubtfulRequest;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Reads which extents a group refers to, holds, and lacks, by moorage.v1.ExtentService. Nothing is retried. Thread-safe; calls block
 * and throw {@link MoorageException}.
 */
public final class ExtentCalls {
    private static final long TIMEOUT_SECONDS = 30;
    private static final long NOTE_TIMEOUT_SECONDS = 5;
    private static final int SHARD_PAGE = 5000;
    /** Enough for some hundred million entries. */
    private static final long CHECK_TIMEOUT_SECONDS = 3600;

    /** A replica that copies no extent for so long is given up, for example because its disk has become full. */
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final NodeChannels channels;
    private final GroupDirectory directory;

    public ExtentCalls(NodeChannels channels, GroupDirectory directory) {
        this.channels = channels;
        this.directory = directory;
    }

    /**
     * Lists a page of a volume's extents in the order of their ids, from the group's leader.
     *
     * @param volume id of the volume; in a data group its owner id
     * @param after last id of the previous page; null: the first page
     * @param minVersion version that the answer must include, so that a leader that was deposed cannot answer; 0: any
     */
    public ListExtentsResponse list(GroupId group, long volume, Extent after, int limit, long minVersion) {
        ListExtentsRequest.Builder request = ListExtentsRequest.newBuilder()
                .setGroupId(group.toBytes())
                .setVolumeId(volume)
                .setLimit(limit)
                .setMinVersion(minVersion);
        if (after != null) {
            request.setAfter(after);
        }
        return onLeader(group, stub -> stub.listExtents(request.build()));
    }

    /** Lists a page of the extents that a volume has borrowed. Needs store format 10. @param after the default instance: the first page */
    public ListExtentsResponse listBorrowed(GroupId group, long volume, Extent after, int limit) {
        ListExtentsRequest request = ListExtentsRequest.newBuilder()
                .setGroupId(group.toBytes())
                .setVolumeId(volume)
                .setBorrowed(true)
                .setAfter(after)
                .setLimit(limit)
                .build();
        return onLeader(group, stub -> stub.listExtents(request));
    }

    /** Lists extents that are in the wrong tier, from the group's leader. */
    public PlanTiersResponse planTiers(PlanTiersRequest request) {
        return onLeader(
                GroupId.of(request.getGroupId()),
                stub -> stub.withDeadlineAfter(CHECK_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .planTiers(request));
    }

    /** Returns the releases that a group has for others, the oldest ones first. */
    public List<PendingRelease> releases(GroupId group) {
        ListReleasesRequest request =
                ListReleasesRequest.newBuilder().setGroupId(group.toBytes()).build();
        return onLeader(group, stub -> stub.listReleases(request)).getReleasesList();
    }

    /**
     * Returns the oldest releases that a group has for one data group or cold store.
     *
     * @param resumeAt {@link PendingRelease#getResumeAt} of the last release that was applied, or empty
     */
    public List<PendingRelease> releases(GroupId group, ByteString place, ByteString resumeAt) {
        ListReleasesRequest request = ListReleasesRequest.newBuilder()
                .setGroupId(group.toBytes())
                .setPlace(place)
                .setResumeAt(resumeAt)
                .build();
        // Nodes before store format 17 list all places. A release that reached the wrong place could free live bytes.
        return onLeader(group, stub -> stub.listReleases(request)).getReleasesList().stream()
                .filter(release -> release.getGroupId().equals(place))
                .toList();
    }

    /** Returns the volumes of other groups for which a group stores extents. */
    public List<ExtentOwner> owners(GroupId group) {
        ListOwnersRequest request =
                ListOwnersRequest.newBuilder().setGroupId(group.toBytes()).build();
        return onLeader(group, stub -> stub.listOwners(request)).getOwnersList();
    }

    /** Lists extents that a member cannot download, and of which it does not know whether they are in use. */
    public ListDoubtfulResponse doubtful(Member member, GroupId group) {
        ListDoubtfulRequest request =
                ListDoubtfulRequest.newBuilder().setGroupId(group.toBytes()).build();
        return call(member, TIMEOUT_SECONDS, stub -> stub.listDoubtful(request));
    }

    /** Tells a member which of its {@link #doubtful} extents are in use. */
    public void resolveDoubtful(Member member, ResolveDoubtfulRequest answers) {
        call(member, TIMEOUT_SECONDS, stub -> stub.resolveDoubtful(answers));
    }

    /**
     * Tells the members of a home group which extents a cold store has lost, and which it has whole. Members that do not answer are left
     * out: the loss counts as long as one member knows it, and the mover reads lost extents again.
     */
    public void noteColdLosses(GroupId home, List<Extent> lost, List<Extent> intact) {
        GroupId group = directory.current(home);
        NoteColdLossesRequest request = NoteColdLossesRequest.newBuilder()
                .setGroupId(group.toBytes())
                .addAllLost(Lists.transform(lost, ExtentCalls::ownedId))
                .addAllIntact(Lists.transform(intact, ExtentCalls::ownedId))
                .build();
        for (Member member :
                directory.route(group).map(GroupDirectory.Route::members).orElse(List.of())) {
            try {
                call(member, NOTE_TIMEOUT_SECONDS, stub -> stub.noteColdLosses(request));
            } catch (MoorageException e) {
                LoggerFactory.getLogger(ExtentCalls.class).debug("cannot report on cold extents: {}", e.getMessage());
            }
        }
    }

    private static Extent ownedId(Extent place) {
        return id(place).toBuilder().setOwnerId(place.getOwnerId()).build();
    }

    /** Returns the lost cold extents of a volume, from all members that know of any. */
    public Set<StoredExtent> coldLosses(GroupSnapshot home, long volume) {
        Set<StoredExtent> lost = new LinkedHashSet<>();
        for (Member member : home.membersWithColdLoss(volume)) {
            ListColdLossesRequest.Builder request = ListColdLossesRequest.newBuilder()
                    .setGroupId(home.id().toBytes())
                    .setVolumeId(volume);
            ListColdLossesResponse page;
            do {
                page = call(member, TIMEOUT_SECONDS, stub -> stub.listColdLosses(request.build()));
                lost.addAll(page.getExtentsList());
                request.setAfter(page.getNext());
            } while (page.hasNext());
        }
        return lost;
    }

    /** Compares references and counts of a volume in the state of a member, and waits for the result. */
    public CheckReferencesResponse checkReferences(Member member, GroupId group, long volume, long minVersion) {
        return pollCheck(member, group, volume, minVersion, 0);
    }

    /**
     * Starts or continues a check of references; see {@link CheckReferencesRequest#getCheckId}.
     */
    public CheckReferencesResponse pollCheck(Member member, GroupId group, long volume, long minVersion, long checkId) {
        CheckReferencesRequest request = CheckReferencesRequest.newBuilder()
                .setCheckId(checkId)
                .setMinVersion(minVersion)
                .setGroupId(group.toBytes())
                .setVolumeId(volume)
                .build();
        return call(
                member, checkId == 0 ? CHECK_TIMEOUT_SECONDS : TIMEOUT_SECONDS, stub -> stub.checkReferences(request));
    }

    /** Returns those of the extents of which a member has no good copy. */
    public List<Extent> missing(Member member, ByteString group, long volume, List<Extent> extents) {
        return missing(member, group, volume, extents, Duration.ZERO);
    }

    /** Returns those of the extents of which a member has no good copy of at least this age. */
    public List<Extent> missing(Member member, ByteString group, long volume, List<Extent> extents, Duration minAge) {
        FindMissingRequest request = missingRequest(group, volume, extents)
                .setMinAgeMs(minAge.toMillis())
                .build();
        return call(member, TIMEOUT_SECONDS, stub -> stub.findMissing(request)).getExtentsList();
    }

    /** Makes a member read its copies or shards of extents, and returns the damaged and missing ones. */
    public FindMissingResponse verify(Member member, GroupId group, long volume, List<Extent> extents) {
        FindMissingRequest request =
                missingRequest(group.toBytes(), volume, extents).setVerify(true).build();
        return call(member, TIMEOUT_SECONDS, stub -> stub.findMissing(request));
    }

    public static FindMissingRequest.Builder missingRequest(ByteString group, long volume, List<Extent> extents) {
        return FindMissingRequest.newBuilder()
                .setGroupId(group)
                .setVolumeId(volume)
                .addAllExtents(extents);
    }

    /** Asks a member of a volume's home group for entries whose extents it lacks, or that are in the places which the request names. */
    public ListIncompleteResponse listIncomplete(Member member, ListIncompleteRequest request) {
        return call(member, TIMEOUT_SECONDS, stub -> stub.listIncomplete(request));
    }

    /** Waits until every member of a data group has good copies of extents. Fails at once if one does not answer. */
    public void awaitCopies(GroupSnapshot group, ExtentOwner owner, List<Extent> copies) throws InterruptedException {
        for (Member member : group.members()) {
            int left = copies.size() + 1;
            long progressNanos = System.nanoTime();
            while (left > 0) {
                int missing = missing(member, group.id().toBytes(), owner.getId(), copies)
                        .size();
                if (missing < left) {
                    left = missing;
                    progressNanos = System.nanoTime();
                } else if (System.nanoTime() - progressNanos > STALL_TIMEOUT.toNanos()) {
                    throw new MoorageException(
                            ErrorCode.ERROR_CODE_UNAVAILABLE,
                            member.getNodeId() + " does not copy " + missing + " extents of volume '"
                                    + owner.getVolumeName() + "' into group " + group.id());
                } else {
                    TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
                }
            }
        }
    }

    /** Whether the replicas that answer all lack an extent, or have too few of its shards. Asks them only if that may be so. */
    public boolean isLost(VolumeRef volume, Extent located) {
        boolean isAtHome = located.getGroupId().isEmpty();
        GroupId place = directory.current(isAtHome ? volume.group() : GroupId.of(located.getGroupId()));
        long owner = isAtHome ? volume.id() : located.getOwnerId();
        Optional<GroupSnapshot> found = directory.recentSnapshot().group(place);
        Optional<GroupShards> shards = found.flatMap(GroupSnapshot::shards);
        if (shards.isPresent()) {
            return !shards.get().hasEnough()
                    && !lackingShards(shards.get(), owner, List.of(id(located))).isEmpty();
        }
        return found.filter(group ->
                        group.replicas().values().stream().allMatch(replica -> replica.getMissingExtents() > 0))
                .filter(group -> group.members().stream()
                        .filter(member -> group.replica(member.getNodeId()).isPresent())
                        .noneMatch(member -> missing(member, place.toBytes(), owner, List.of(id(located)))
                                .isEmpty()))
                .isPresent();
    }

    /**
     * Returns the extents of which fewer than k shards can be read now.
     *
     * @param extents empty: all that members know to lack. If too few slots answer, the result is then one extent without an id
     */
    public List<Extent> lackingShards(GroupShards shards, long owner, List<Extent> extents) {
        return lackingShards(shards, owner, extents, member -> {});
    }

    /** @param onSilent takes the id of each member to which the question has failed */
    public List<Extent> lackingShards(GroupShards shards, long owner, List<Extent> extents, Consumer<String> onSilent) {
        Multiset<Extent> lacking = HashMultiset.create();
        int spare = -shards.code().data();
        for (String address : shards.addresses()) {
            Optional<Member> member = shards.group().members().stream()
                    .filter(each -> each.getServiceAddress().equals(address))
                    .filter(each -> shards.group()
                            .replica(each.getNodeId())
                            .filter(ReplicaInfo::hasSlot)
                            .isPresent())
                    .findFirst();
            try {
                if (member.isPresent()) {
                    lacking.addAll(missing(member.get(), shards.group().id().toBytes(), owner, extents));
                    spare++;
                }
            } catch (MoorageException e) {
                onSilent.accept(member.orElseThrow().getNodeId());
            }
        }
        if (spare < 0) {
            return extents.isEmpty() ? List.of(Extent.getDefaultInstance()) : extents;
        }
        int tolerated = spare;
        return lacking.elementSet().stream()
                .filter(extent -> lacking.count(extent) > tolerated)
                .toList();
    }

    /** Returns the id of an extent, without its other fields. */
    public static Extent id(Extent extent) {
        return Extent.newBuilder()
                .setIdHigh(extent.getIdHigh())
                .setIdLow(extent.getIdLow())
                .build();
    }

    /** Describes the replacement of a listed extent by a copy that a volume owns. @param copy group_id and id */
    public static MovedExtent moved(Volume volume, StoredExtent extent, Extent copy) {
        MovedExtent.Builder moved = MovedExtent.newBuilder()
                .setExtent(id(extent.getExtent()))
                .setFrom(extent.getPlace())
                .setTo(id(copy).toBuilder().setGroupId(copy.getGroupId()).setOwnerId(volume.getOwnerId()));
        return (extent.hasLenderId() ? moved.setLenderId(extent.getLenderId()) : moved).build();
    }

    /** Describes a volume to data groups. */
    public static ExtentOwner ownerOf(GroupId home, Volume volume) {
        return ExtentOwner.newBuilder()
                .setId(volume.getOwnerId())
                .setHomeGroupId(home.toBytes())
                .setVolumeId(volume.getId())
                .setVolumeName(volume.getSpec().getName())
                .setMigrations(volume.getMigrations())
                .build();
    }

    private <T> T onLeader(GroupId group, Function<ExtentServiceFutureStub, ListenableFuture<T>> call) {
        Member leader = directory
                .route(group)
                .flatMap(GroupDirectory.Route::leaderMember)
                .orElseThrow(() -> {
                    directory.refresh();
                    return MoorageException.retryable(
                            ErrorCode.ERROR_CODE_UNAVAILABLE,
                            "group " + group + " has no leader that answers"
                                    + directory
                                            .fullDisk(group)
                                            .map(why -> ": " + why)
                                            .orElse(""),
                            Duration.ofSeconds(2));
                });
        return call(leader, TIMEOUT_SECONDS, call);
    }

    private <T> T call(
            Member member, long timeoutSeconds, Function<ExtentServiceFutureStub, ListenableFuture<T>> call) {
        ExtentServiceFutureStub stub = ExtentServiceGrpc.newFutureStub(channels.retrying(member.getServiceAddress()))
                .withDeadlineAfter(timeoutSeconds, TimeUnit.SECONDS);
        try {
            return call.apply(stub).get();
        } catch (ExecutionException e) {
            ErrorDetail detail = CallFailure.detail(e.getCause());
            directory.refresh();
            throw new MoorageException(detail.getCode(), member.getNodeId() + ": " + detail.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "interrupted");
        }
    }

    /** Returns the command that replaces an extent's place by a copy, if the extent is still there. @param copy group_id and id */
    public static Command swap(Volume volume, StoredExtent extent, Extent copy, long listedAtMs) {
        MovedExtent moved = moved(volume, extent, copy);
        return Command.newBuilder()
                .setVolumeId(volume.getId())
                .setMoveExtents(MoveExtents.newBuilder().addExtents(moved).setListedAtMs(listedAtMs))
                .build();
    }

    /** Lists all extents of a volume in a shard of {@link ColdObjects#shard}. The answer has the time of the first page. */
    public ListExtentsResponse listShard(GroupId group, long volume, long minVersion, int depth, int shard) {
        ListExtentsResponse.Builder all = ListExtentsResponse.newBuilder().setNowMs(Long.MAX_VALUE);
        Extent after = Extent.newBuilder()
                .setIdHigh((long) shard << (Long.SIZE - 4 * depth))
                .build();
        while (true) {
            ListExtentsResponse page = list(group, volume, after, SHARD_PAGE, minVersion);
            all.setNowMs(Math.min(all.getNowMs(), page.getNowMs()));
            all.setHasLostRecords(all.getHasLostRecords() || page.getHasLostRecords());
            for (StoredExtent extent : page.getExtentsList()) {
                after = extent.getExtent();
                if (ColdObjects.shard(after, depth) != shard) {
                    return all.build();
                }
                all.addExtents(extent);
            }
            if (!page.getMore()) {
                return all.build();
            }
        }
    }

    /** Lists the extents of a volume whose ids have the same high half as another. They are copies of one extent. */
    public Stream<StoredExtent> withHighHalf(GroupId group, long volume, Extent id, long minVersion) {
        return list(group, volume, Extent.newBuilder().setIdHigh(id.getIdHigh()).build(), 10, minVersion)
                .getExtentsList()
                .stream()
                .filter(found -> found.getExtent().getIdHigh() == id.getIdHigh());
    }
}
