package io.moorage.client;

import com.google.common.util.concurrent.ListenableFuture;
import io.moorage.client.VolumeStore.UnreadableEntries;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.rpc.CallFailure;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.rpc.NodeChannels;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.Lenders;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ErrorDetail;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.ExtentServiceGrpc;
import io.moorage.protocol.v1.ListIncompleteRequest;
import io.moorage.protocol.v1.ListIncompleteResponse;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Finds entries that cannot be read, because no replica has a good copy of all their extents. Data groups are asked which extents
 * all their replicas lack. Then every replica of the home group lists the entries that need one of these or lack extents there, and
 * the answers are intersected. Thread-safe.
 */
final class UnreadableSearch {
    private static final long TIMEOUT_SECONDS = 30;

    private final VolumeRef volume;
    private final GroupCalls calls;
    private final ExtentCalls extents;
    private final GroupDirectory directory;
    private final NodeChannels channels;

    UnreadableSearch(
            VolumeRef volume, GroupCalls calls, ExtentCalls extents, GroupDirectory directory, NodeChannels channels) {
        this.volume = volume;
        this.calls = calls;
        this.extents = extents;
        this.directory = directory;
        this.channels = channels;
    }

    /**
     * Searches the next part of the volume.
     *
     * @param startAfter key after which to start; "" = at the first key
     * @throws MoorageException if no replica answers, or one refuses the call
     */
    UnreadableEntries after(String startAfter) {
        List<Extent> lost = lostInDataGroups();
        Map<String, ListenableFuture<ListIncompleteResponse>> calls = new LinkedHashMap<>();
        for (Member member : directory
                .route(volume.group())
                .map(GroupDirectory.Route::members)
                .orElse(List.of())) {
            calls.put(
                    member.getNodeId(),
                    ExtentServiceGrpc.newFutureStub(channels.retrying(member.getServiceAddress()))
                            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                            .listIncomplete(ListIncompleteRequest.newBuilder()
                                    .setGroupId(volume.group().toBytes())
                                    .setVolumeId(volume.id())
                                    .setStartAfter(startAfter)
                                    .addAllLost(lost)
                                    .build()));
        }
        List<ListIncompleteResponse> answers = new ArrayList<>();
        List<String> silent = new ArrayList<>();
        calls.forEach((node, call) -> {
            try {
                answers.add(call.get());
            } catch (ExecutionException e) {
                ErrorDetail detail = CallFailure.detail(e.getCause());
                if (!CallFailure.isTransient(detail.getCode())) {
                    throw new MoorageException(detail.getCode(), detail.getMessage());
                }
                silent.add(node);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "interrupted");
            }
        });
        if (answers.isEmpty()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNAVAILABLE, "no replica of group " + volume.group() + " answers");
        }
        return common(answers, silent);
    }

    /** Returns the places of extents that no replica of their group has, or that have too few shards. */
    private List<Extent> lostInDataGroups() {
        List<Extent> lost = new ArrayList<>();
        List<Volume> volumes = calls.listVolumes(
                        volume.group(),
                        ListVolumesRequest.newBuilder(),
                        CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_EVENTUAL))
                .getVolumesList();
        for (Volume found : new Lenders(volumes).withLenders(volume.id())) {
            for (ExtentPlacement placement : ColdPlaces.inGroups(found)) {
                GroupId group = directory.current(GroupId.of(placement.getGroupId()));
                for (Extent extent : lostIn(group, found.getOwnerId())) {
                    lost.add(extent.toBuilder()
                            .setGroupId(placement.getGroupId())
                            .setOwnerId(found.getOwnerId())
                            .build());
                }
            }
        }
        return lost;
    }

    private Collection<Extent> lostIn(GroupId group, long owner) {
        if (ErasureCode.of(group).isPresent()) {
            directory.refresh();
            return directory
                    .recentSnapshot()
                    .group(directory.current(group))
                    .flatMap(GroupSnapshot::shards)
                    .map(shards -> extents.lackingShards(shards, owner, List.of()))
                    .orElse(List.of(Extent.getDefaultInstance()));
        }
        Set<Extent> missing = null;
        for (Member member :
                directory.route(group).map(GroupDirectory.Route::members).orElse(List.of())) {
            try {
                List<Extent> here = extents.missing(member, group.toBytes(), owner, List.of());
                if (missing == null) {
                    missing = new HashSet<>(here);
                } else {
                    missing.retainAll(here);
                }
            } catch (MoorageException e) {
                // A replica that does not answer now may have good copies.
                return Set.of();
            }
        }
        return missing == null ? Set.of() : missing;
    }

    /** Intersects the answers, up to the last key that every replica has searched. */
    static UnreadableEntries common(List<ListIncompleteResponse> answers, List<String> silent) {
        String next = answers.stream()
                .map(ListIncompleteResponse::getNext)
                .filter(key -> !key.isEmpty())
                .min(StoreLimits.KEY_ORDER)
                .orElse("");
        Map<String, Entry> common = byKey(answers.get(0));
        for (ListIncompleteResponse answer : answers.subList(1, answers.size())) {
            Map<String, Entry> others = byKey(answer);
            common.replaceAll((key, entry) -> common(entry, others.get(key)));
        }
        return new UnreadableEntries(
                common.values().stream()
                        .filter(entry -> entry.getExtentsCount() > 0)
                        .filter(entry -> next.isEmpty() || StoreLimits.KEY_ORDER.compare(entry.getKey(), next) <= 0)
                        .toList(),
                next,
                silent);
    }

    private static Map<String, Entry> byKey(ListIncompleteResponse answer) {
        Map<String, Entry> entries = new LinkedHashMap<>();
        answer.getEntriesList().forEach(entry -> entries.put(entry.getKey(), entry));
        return entries;
    }

    /** Returns the entry with the extents that both lack; with none if they report different versions. */
    private static Entry common(Entry one, Entry other) {
        Entry.Builder both = one.toBuilder().clearExtents();
        if (other != null && other.getVersion() == one.getVersion()) {
            Set<Extent> missing = new HashSet<>(other.getExtentsList());
            one.getExtentsList().stream().filter(missing::contains).forEach(both::addExtents);
        }
        return both.build();
    }
}
