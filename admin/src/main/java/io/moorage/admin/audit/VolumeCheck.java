package io.moorage.admin.audit;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageClient;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.Lenders;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.v1.CheckReferencesResponse;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Proves that a volume is consistent while it is in use: entries and reference counts in its home group, reference counts and extents
 * in all groups.
 *
 * @param references of one replica's state; the others have the same, or they would have stopped
 * @param extents differences between the home group and the data groups
 * @param coldFaults objects that cold stores lack, and stores that do not answer; one sentence each
 * @param unreadableKeys the first 100 files with bytes that no replica can provide
 */
public record VolumeCheck(
        CheckReferencesResponse references,
        ExtentAudit.Findings extents,
        long coldExtents,
        List<String> coldFaults,
        List<String> unreadableKeys) {
    private static final int MAX_UNREADABLE = 100;

    /**
     * Compares entries, reference counts and extents in all groups. Reads the whole namespace, but not the data.
     *
     * @param repair whether to repair differences between groups
     */
    public static VolumeCheck run(MoorageClient client, VolumeRef volume, boolean repair) {
        GroupCalls calls = client.calls();
        ExtentCalls extents = client.extents();
        GroupDirectory directory = client.directory();
        directory.refresh();
        ClusterSnapshot cluster = directory.recentSnapshot();
        ExtentAudit audit = new ExtentAudit(client, ExtentAudit.DEFAULT_GRACE, repair);
        long coldExtents = 0;
        List<String> coldFaults = new ArrayList<>();
        List<Volume> volumes = calls.listVolumes(
                        volume.group(),
                        ListVolumesRequest.newBuilder(),
                        CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM))
                .getVolumesList();
        // A follower must have caught up with that read.
        CheckReferencesResponse references = checkReferences(volume, extents, directory, calls.seen(volume.group()));
        for (Volume owner : new Lenders(volumes).withLenders(volume.id())) {
            for (ExtentPlacement store : ColdPlaces.inColdStores(owner)) {
                coldExtents += store.getExtents();
                try {
                    VolumeAudit.ofColdStore(client, cluster, volume.group(), owner, store.getGroupId(), false)
                            .run()
                            .unmended()
                            .stream()
                            .filter(ColdPlaces::isCold)
                            .forEach(place -> coldFaults.add(VolumeAudit.describeLoss(place)));
                } catch (IOException e) {
                    coldFaults.add("its cold store cannot be checked: " + Reasons.of(e));
                }
            }
        }
        List<String> unreadable = unreadableKeys(client, cluster, volume);
        ExtentAudit.Findings findings = ExtentAudit.Findings.NONE;
        try {
            findings = audit.audit(cluster, volume);
        } catch (MoorageException e) {
            // A group that has lost files may have lost its majority too. Their names matter more.
            if (unreadable.isEmpty()) {
                throw e;
            }
        }
        return new VolumeCheck(references, findings, coldExtents, coldFaults, unreadable);
    }

    /** Reads all entries once more, unless all groups are at full strength. */
    private static List<String> unreadableKeys(MoorageClient client, ClusterSnapshot cluster, VolumeRef volume) {
        List<String> keys = new ArrayList<>();
        if (cluster.isComplete()
                && cluster.groups().stream()
                        .allMatch(group ->
                                group.problem(group.replicationFactor()).isEmpty())) {
            return keys;
        }
        String after = "";
        do {
            var page = client.store(volume).unreadable(after);
            page.entries().stream().limit(MAX_UNREADABLE - keys.size()).forEach(entry -> keys.add(entry.getKey()));
            after = page.next();
        } while (!after.isEmpty() && keys.size() < MAX_UNREADABLE);
        return keys;
    }

    /** Asks a follower if there is one, because the leader has more to do. */
    private static CheckReferencesResponse checkReferences(
            VolumeRef volume, ExtentCalls extents, GroupDirectory directory, long minVersion) {
        Optional<GroupDirectory.Route> route = directory.route(volume.group());
        List<Member> members = route.map(GroupDirectory.Route::members).orElse(List.of()).stream()
                .sorted((one, other) -> Boolean.compare(isLeader(route.get(), one), isLeader(route.get(), other)))
                .toList();
        MoorageException last = new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE, "no node that answers holds group " + volume.group());
        for (Member member : members) {
            try {
                return extents.checkReferences(member, volume.group(), volume.id(), minVersion);
            } catch (MoorageException e) {
                last = e;
            }
        }
        throw last;
    }

    private static boolean isLeader(GroupDirectory.Route route, Member member) {
        return route.leader().filter(member.getNodeId()::equals).isPresent();
    }
}
