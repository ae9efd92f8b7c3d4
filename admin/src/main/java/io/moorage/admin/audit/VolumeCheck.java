package io.moorage.admin.audit;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageClient;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.Members;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Proves that a volume is consistent while it is in use: entries and reference counts in its home group, reference counts and extents
 * in all groups.
 *
 * @param references the counts of one replica's state, and the faults of all that answer
 * @param extents differences between the home group and the data groups
 * @param coldFaults objects that cold stores lack, and stores that do not answer; one sentence each
 * @param unreadableKeys the first 100 current files with bytes that no node can provide now
 * @param unreadableElsewhere the same of earlier states, noncurrent versions and uploads; one sentence each, which begins with the key
 * @param unchecked what could not be checked, and why; one sentence each
 * @param unasked nodes with data of the volume that could not be asked; one sentence each
 */
public record VolumeCheck(
        CheckReferencesResponse references,
        ExtentAudit.Findings extents,
        long coldExtents,
        List<String> coldFaults,
        List<String> unreadableKeys,
        List<String> unreadableElsewhere,
        List<String> unchecked,
        List<String> unasked) {
    private static final Duration DESCRIBE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration REPAIR_TIME = Duration.ofSeconds(10);
    private static final Duration REPAIR_POLL = Duration.ofMillis(250);

    /** Returns all findings but the {@link #unreadableKeys} and the differences in {@link #extents}. */
    public List<String> faults() {
        return Stream.of(references.getFaultsList(), coldFaults, unreadableElsewhere, unchecked, unasked)
                .<String>flatMap(List::stream)
                .toList();
    }

    /** Whether everything was checked, and nothing was found. */
    public boolean isClean() {
        return faults().isEmpty() && unreadableKeys.isEmpty() && extents.lost() + extents.leftOver() == 0;
    }

    /**
     * Compares entries, reference counts and extents in all groups. Reads the whole namespace, but not the data: see {@link ContentCheck}.
     *
     * @param repair whether to repair differences between groups
     */
    public static VolumeCheck run(MoorageClient client, VolumeRef volume, boolean repair) {
        GroupCalls calls = client.calls();
        ExtentCalls extents = client.extents();
        GroupDirectory directory = client.directory();
        directory.refresh();
        // The directory's snapshot may be older than the damage that a read has just found.
        ClusterSnapshot cluster = new ClusterSnapshot(client.admin().describe(DESCRIBE_TIMEOUT));
        ExtentAudit audit = new ExtentAudit(client, ExtentAudit.DEFAULT_GRACE, repair);
        long coldExtents = 0;
        List<String> coldFaults = new ArrayList<>();
        Set<String> unasked = new TreeSet<>();
        List<Volume> volumes = calls.listVolumes(
                        volume.group(),
                        ListVolumesRequest.newBuilder(),
                        CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM))
                .getVolumesList();
        // A follower must have caught up with that read.
        CheckReferencesResponse references =
                checkReferences(volume, extents, directory, cluster, calls.seen(volume.group()), unasked);
        for (Volume owner : new Lenders(volumes).withLenders(volume.id())) {
            Stream.concat(Stream.of(cluster.current(volume.group())), cluster.dataGroups(owner))
                    .flatMap(id -> cluster.group(id).stream())
                    .flatMap(group -> group.memberIds().stream())
                    .filter(id -> cluster.node(id).isEmpty())
                    .forEach(id -> unasked.add(
                            "node " + Members.nameOf(id) + " does not answer, so its copies were not checked"));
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
        ExtentAudit.Findings findings = ExtentAudit.Findings.NONE;
        List<String> unchecked = new ArrayList<>();
        try {
            findings = audit.audit(cluster, volume);
        } catch (MoorageException e) {
            // A group that has lost files may have lost its majority too. Their names matter more.
            unchecked.add("the extents in other groups were not compared with the entries: " + e.getMessage());
        }
        // A replica is ready only if it has all extents of its group, and the audit has shown that the groups hold all
        // of the volume.
        boolean areGroupsWhole = unchecked.isEmpty() && findings.lost() == 0 && isAtFullStrength(cluster);
        // The checks above may have made the nodes aware of damage.
        ClusterSnapshot checked = new ClusterSnapshot(client.admin().describe(DESCRIBE_TIMEOUT));
        UnreadableFiles unreadable = UnreadableFiles.search(client, checked, volume, areGroupsWhole);
        if (!unreadable.isEmpty() && isRepairing(checked)) {
            // Copies that are damaged in different places give a good one.
            unreadable = UnreadableFiles.search(client, awaitRepairs(client), volume, areGroupsWhole);
        }
        if (unreadable.isCutShort()) {
            unchecked.add("there may be more files that cannot be read; `moorage volume unreadable` lists all");
        }
        if (unreadable.hasSkippedKept() && !areGroupsWhole) {
            unchecked.add("only current files were searched for lost bytes; finish the upgrade of the storage nodes");
        }
        if (!unreadable.isEmpty() && !unreadable.silent().isEmpty()) {
            unchecked.add("these nodes do not answer, and may have the missing bytes: "
                    + String.join(", ", unreadable.silent()));
        }
        return new VolumeCheck(
                references,
                findings,
                coldExtents,
                coldFaults,
                unreadable.keys(),
                unreadable.elsewhere(),
                unchecked,
                List.copyOf(unasked));
    }

    /** Whether a replica has not tried yet to fetch all extents that it lacks. */
    private static boolean isRepairing(ClusterSnapshot cluster) {
        return cluster.groups().stream()
                .flatMap(group -> group.replicas().values().stream())
                .anyMatch(replica ->
                        replica.getMissingExtents() > replica.getUnavailableExtents() + replica.getDoubtfulExtents());
    }

    /** Waits for up to {@link #REPAIR_TIME}, and returns the state then. */
    private static ClusterSnapshot awaitRepairs(MoorageClient client) {
        Stopwatch waited = Stopwatch.createStarted();
        ClusterSnapshot cluster;
        do {
            Uninterruptibles.sleepUninterruptibly(REPAIR_POLL);
            cluster = new ClusterSnapshot(client.admin().describe(DESCRIBE_TIMEOUT));
        } while (isRepairing(cluster) && waited.elapsed().compareTo(REPAIR_TIME) < 0);
        return cluster;
    }

    private static boolean isAtFullStrength(ClusterSnapshot cluster) {
        return cluster.isComplete()
                && cluster.groups().stream()
                        .allMatch(group ->
                                group.problem(group.replicationFactor()).isEmpty());
    }

    /** Asks all members, because the disk of each has its own copy of the small files. Returns the counts of one, and the faults of all. */
    private static CheckReferencesResponse checkReferences(
            VolumeRef volume,
            ExtentCalls extents,
            GroupDirectory directory,
            ClusterSnapshot cluster,
            long minVersion,
            Set<String> unasked) {
        Optional<GroupDirectory.Route> route = directory.route(volume.group());
        List<Member> members = route.map(GroupDirectory.Route::members).orElse(List.of()).stream()
                .sorted((one, other) -> Boolean.compare(isLeader(route.get(), one), isLeader(route.get(), other)))
                .toList();
        MoorageException last = new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE, "no node that answers holds group " + volume.group());
        CheckReferencesResponse counts = null;
        Set<String> faults = new LinkedHashSet<>();
        for (Member member : members) {
            try {
                if (counts == null || cluster.node(member.getNodeId()).isPresent()) {
                    CheckReferencesResponse own =
                            extents.checkReferences(member, volume.group(), volume.id(), minVersion);
                    counts = counts == null || counts.getEntries() == 0 ? own : counts;
                    faults.addAll(own.getFaultsList());
                    own.getDamagedList()
                            .forEach(key -> faults.add(key + ", or an earlier version of it, cannot be read from node "
                                    + Members.nameOf(member.getNodeId())));
                }
            } catch (MoorageException e) {
                last = e;
                if (cluster.node(member.getNodeId()).isPresent()
                        && !ContentCheck.reportsNoReplica(directory, volume.group(), member)) {
                    unasked.add("the records of node " + Members.nameOf(member.getNodeId()) + " were not checked: "
                            + e.getMessage());
                }
            }
        }
        if (counts == null) {
            throw last;
        }
        return counts.toBuilder().clearFaults().addAllFaults(faults).build();
    }

    private static boolean isLeader(GroupDirectory.Route route, Member member) {
        return route.leader().filter(member.getNodeId()::equals).isPresent();
    }
}
