package io.moorage.admin.audit;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.moorage.admin.audit.CheckPosition.Stage;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.UnreadableSearch;
import io.moorage.client.volume.VolumeStore.UnreadableEntries;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.Lenders;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.CheckProgress;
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
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Makes the steps of one part of a {@link VolumeCheck}, from a {@link CheckPosition}. The work of a step is bounded, whatever the size of
 * the volume: it polls one member of the home group, compares one range of extent ids, or searches one page of entries.
 *
 * <p>The members check their records one after the other, so that a majority is always undisturbed. Not thread-safe; runs once.
 */
@NullMarked
final class CheckSteps {
    private static final Duration DESCRIBE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration REPAIR_TIME = Duration.ofSeconds(10);
    private static final Duration REPAIR_POLL = Duration.ofMillis(250);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);
    private static final int MAX_RETRIES = 10;
    private static final int MAX_NAMED = 100;

    /** The audit of a volume, or of one that it borrows from. The cold store is empty for the data groups. */
    private record Audit(Volume owner, ByteString coldStore) {
        long weight() {
            return owner.getUsage().getExtents() + 1;
        }
    }

    private final MoorageClient client;
    private final VolumeRef volume;
    private final VolumeCheck.Request request;
    private final CheckPosition at;
    private final Set<String> recordFaults = new LinkedHashSet<>();
    private final Set<String> coldFaults = new LinkedHashSet<>();
    private final List<String> keys = new ArrayList<>();
    private final Set<String> elsewhere = new LinkedHashSet<>();
    private final Set<String> unchecked = new LinkedHashSet<>();
    private final Set<String> unasked = new TreeSet<>();
    private final Set<String> silent = new TreeSet<>();
    private ClusterSnapshot cluster;
    private CheckReferencesResponse counts = CheckReferencesResponse.getDefaultInstance();
    private ExtentAudit.Findings findings = ExtentAudit.Findings.NONE;
    private long coldExtents;
    private OptionalDouble done = OptionalDouble.empty();
    private MoorageException lastFailure;

    CheckSteps(MoorageClient client, VolumeRef volume, VolumeCheck.Request request) {
        this.client = client;
        this.volume = volume;
        this.request = request;
        this.at = CheckPosition.decode(request.startAfter(), volume);
        this.lastFailure = new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE, "no node that answers holds group " + volume.group());
        client.directory().refresh();
        this.cluster = describe(client);
    }

    /** The directory's snapshot may be older than the damage that a read has just found. */
    private static ClusterSnapshot describe(MoorageClient client) {
        return new ClusterSnapshot(client.admin().describe(DESCRIBE_TIMEOUT));
    }

    VolumeCheck.Part run() {
        List<Volume> owners = new Lenders(client.calls()
                        .listVolumes(
                                volume.group(),
                                ListVolumesRequest.newBuilder(),
                                CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM))
                        .getVolumesList())
                .withLenders(volume.id());
        if (request.startAfter().isEmpty()) {
            owners.forEach(this::survey);
        }
        Stage first = at.stage;
        Stopwatch time = Stopwatch.createStarted();
        do {
            done = OptionalDouble.empty();
            switch (at.stage) {
                case RECORDS -> checkRecords();
                case EXTENTS -> compareExtents(owners);
                case FILES, DONE -> searchFiles();
            }
        } while (at.stage != Stage.DONE
                && (time.elapsed().compareTo(request.time()) < 0
                        || (at.stage == Stage.FILES && !request.mayShowKeys())));
        if (keys.size() + elsewhere.size() > 0 && !silent.isEmpty()) {
            unchecked.add("these nodes do not answer, and may have the missing bytes: " + String.join(", ", silent));
        }
        VolumeCheck found = new VolumeCheck(
                counts.toBuilder().clearFaults().addAllFaults(recordFaults).build(),
                findings,
                coldExtents,
                List.copyOf(coldFaults),
                keys,
                List.copyOf(elsewhere),
                List.copyOf(unchecked),
                List.copyOf(unasked));
        return new VolumeCheck.Part(
                found, at.stage == Stage.DONE ? "" : at.encode(volume), at.stage.words, done, at.stage != first);
    }

    /** Counts the cold extents of a volume, and names the silent nodes that have its data. */
    private void survey(Volume owner) {
        ColdPlaces.inColdStores(owner).forEach(store -> coldExtents += store.getExtents());
        Stream.concat(Stream.of(cluster.current(volume.group())), cluster.dataGroups(owner))
                .flatMap(id -> cluster.group(id).stream())
                .flatMap(group -> group.memberIds().stream())
                .filter(id -> cluster.node(id).isEmpty())
                .forEach(this::noteSilent);
    }

    private void noteSilent(String nodeId) {
        unasked.add("node " + Members.nameOf(nodeId) + " does not answer, so its copies were not checked");
    }

    /** Polls the next member. All are asked, because the disk of each has its own copy of the small files. */
    private void checkRecords() {
        NavigableMap<String, Member> members = new TreeMap<>();
        client.directory()
                .route(volume.group())
                .map(GroupDirectory.Route::members)
                .orElse(List.of())
                .forEach(member -> members.put(member.getNodeId(), member));
        Map.Entry<String, Member> next = members.ceilingEntry(at.from);
        if (next == null) {
            if (!at.hasRecords || members.isEmpty()) {
                throw lastFailure;
            }
            at.begin(Stage.EXTENTS);
            return;
        }
        String id = next.getKey();
        if (!id.equals(at.from)) {
            at.moveTo(id);
        }
        boolean answers = cluster.node(id).isPresent();
        if (!answers
                && !at.isRunning
                && members.keySet().stream()
                        .anyMatch(other -> cluster.node(other).isPresent())) {
            noteSilent(id);
            at.moveTo(after(id));
            return;
        }
        try {
            // A follower must have caught up with the list of volumes.
            long minVersion = client.calls().seen(volume.group());
            CheckReferencesResponse own =
                    client.extents().pollCheck(next.getValue(), volume.group(), volume.id(), minVersion, at.id);
            if (own.hasUnfinished()) {
                at.isRunning = true;
                at.failures = 0;
                CheckProgress progress = own.getUnfinished();
                if (progress.getDone() < progress.getTotal()) {
                    done = OptionalDouble.of(
                            (members.headMap(id).size() + (double) progress.getDone() / progress.getTotal())
                                    / members.size());
                }
                return;
            }
            at.hasRecords = true;
            at.hasCompleteMember |= own.getIsComplete();
            counts = counts.getEntries() == 0 ? own : counts;
            recordFaults.addAll(own.getFaultsList());
            own.getDamagedList()
                    .forEach(key -> recordFaults.add(
                            key + ", or an earlier version of it, cannot be read from node " + Members.nameOf(id)));
        } catch (MoorageException e) {
            if (at.isRunning && awaitRetry()) {
                return;
            }
            lastFailure = e;
            if (!answers) {
                noteSilent(id);
            } else if (!ContentCheck.reportsNoReplica(client.directory(), volume.group(), next.getValue())) {
                unasked.add("the records of node " + Members.nameOf(id) + " were not checked: " + e.getMessage());
            }
        }
        at.moveTo(after(id));
    }

    /** Returns the first text that sorts after this one. */
    private static String after(String name) {
        return name + "\0";
    }

    /** Pauses unless the step has failed too often. An election or a restart must not spoil a check that has run for hours. */
    private boolean awaitRetry() {
        if (at.failures >= MAX_RETRIES) {
            return false;
        }
        at.failures++;
        Uninterruptibles.sleepUninterruptibly(RETRY_PAUSE);
        cluster = describe(client);
        return true;
    }

    /** Names the audits so that their order does not depend on which others exist. Those of cold stores come first. */
    private static NavigableMap<String, Audit> audits(List<Volume> owners) {
        NavigableMap<String, Audit> audits = new TreeMap<>();
        for (Volume owner : owners) {
            for (ExtentPlacement store : ColdPlaces.inColdStores(owner)) {
                String storeId = HexFormat.of().formatHex(store.getGroupId().toByteArray());
                audits.put("cold " + owner.getId() + " " + storeId, new Audit(owner, store.getGroupId()));
            }
            audits.put("groups " + owner.getId(), new Audit(owner, ByteString.EMPTY));
        }
        return audits;
    }

    private void compareExtents(List<Volume> owners) {
        NavigableMap<String, Audit> audits = audits(owners);
        Map.Entry<String, Audit> next = audits.ceilingEntry(at.from);
        if (next == null) {
            at.begin(Stage.FILES);
            // The checks so far may have made the nodes aware of damage.
            cluster = describe(client);
            return;
        }
        if (!next.getKey().equals(at.from)) {
            at.moveTo(next.getKey());
        }
        Audit audit = next.getValue();
        OptionalLong rest = OptionalLong.empty();
        try {
            rest = audit.coldStore().isEmpty() ? compareGroups(audit.owner()) : compareColdStore(audit);
        } catch (IOException e) {
            if (at.extent != 0 && awaitRetry()) {
                return;
            }
            coldFaults.add("its cold store cannot be checked: " + Reasons.of(e));
        } catch (MoorageException e) {
            if (at.extent != 0 && awaitRetry()) {
                return;
            }
            if (!audit.coldStore().isEmpty()) {
                throw e;
            }
            // A group that has lost files may have lost its majority too. Their names matter more.
            unchecked.add("the extents in other groups were not compared with the entries: " + e.getMessage());
            at.mayLackExtents = true;
        }
        double ofAudit = rest.isEmpty() ? 1 : ContentCheck.shareBelow(rest.getAsLong());
        done = OptionalDouble.of((weight(audits.headMap(at.from)) + ofAudit * audit.weight()) / weight(audits));
        if (rest.isEmpty()) {
            at.moveTo(after(at.from));
        } else {
            at.extent = rest.getAsLong();
            at.failures = 0;
        }
    }

    private static long weight(Map<String, Audit> audits) {
        return audits.values().stream().mapToLong(Audit::weight).sum();
    }

    private OptionalLong compareGroups(Volume owner) throws IOException {
        Optional<VolumeAudit> audit = new ExtentAudit(client, ExtentAudit.DEFAULT_GRACE, request.repair())
                .prepare(cluster, volume.group(), owner.getId());
        if (audit.isEmpty()) {
            return OptionalLong.empty();
        }
        OptionalLong reached = audit.get().stepFrom(at.extent, request.time());
        findings = findings.plus(audit.get().differences().findings());
        at.mayLackExtents |= findings.lost() > 0;
        return reached;
    }

    private OptionalLong compareColdStore(Audit of) throws IOException {
        VolumeAudit audit = VolumeAudit.ofColdStore(client, cluster, volume.group(), of.owner(), of.coldStore(), false);
        OptionalLong reached = audit.stepFrom(at.extent, request.time());
        audit.differences().unmended().stream()
                .filter(ColdPlaces::isCold)
                .limit(Math.max(0, MAX_NAMED - coldFaults.size()))
                .forEach(place -> coldFaults.add(VolumeAudit.describeLoss(place)));
        return reached;
    }

    private void searchFiles() {
        // A replica is ready only if it has all extents of its group, and the audit has shown that the groups hold all
        // of the volume.
        boolean areGroupsWhole = !at.mayLackExtents && isAtFullStrength();
        if (areGroupsWhole && at.hasCompleteMember) {
            at.begin(Stage.DONE);
            return;
        }
        UnreadableSearch search =
                new UnreadableSearch(volume, client.calls(), client.extents(), cluster, client::clusterKeys);
        UnreadableEntries page = (areGroupsWhole ? search.withoutDataGroups() : search).after(at.from);
        if (page.entries().size() + page.kept().size() > 0 && !at.hasAwaitedRepairs && isRepairing()) {
            // Copies that are damaged in different places give a good one. The next step repeats this page.
            awaitRepairs();
            return;
        }
        silent.addAll(page.silent());
        page.entries().stream().limit(Math.max(0, MAX_NAMED - at.namedKeys)).forEach(entry -> {
            keys.add(entry.getKey());
            at.namedKeys++;
        });
        page.kept().forEach(kept -> {
            if (at.namedElsewhere < MAX_NAMED
                    && elsewhere.add(kept.getEntry().getKey() + " cannot be read in " + kept.getWhere())) {
                at.namedElsewhere++;
            }
        });
        if (page.hasSkippedKept() && !areGroupsWhole) {
            unchecked.add("only current files were searched for lost bytes; finish the upgrade of the storage nodes");
        }
        boolean isCutShort = at.namedKeys >= MAX_NAMED || at.namedElsewhere >= MAX_NAMED;
        if (isCutShort) {
            unchecked.add("there may be more files that cannot be read; `moorage volume unreadable` lists all");
        }
        at.from = page.next();
        if (isCutShort || page.next().isEmpty()) {
            at.begin(Stage.DONE);
        }
    }

    /** Whether a replica has not tried yet to fetch all extents that it lacks. */
    private boolean isRepairing() {
        return cluster.groups().stream()
                .flatMap(group -> group.replicas().values().stream())
                .anyMatch(replica ->
                        replica.getMissingExtents() > replica.getUnavailableExtents() + replica.getDoubtfulExtents());
    }

    /** Waits for up to {@link #REPAIR_TIME}, once in a check. */
    private void awaitRepairs() {
        at.hasAwaitedRepairs = true;
        Stopwatch waited = Stopwatch.createStarted();
        do {
            Uninterruptibles.sleepUninterruptibly(REPAIR_POLL);
            cluster = describe(client);
        } while (isRepairing() && waited.elapsed().compareTo(REPAIR_TIME) < 0);
    }

    private boolean isAtFullStrength() {
        return cluster.isComplete()
                && cluster.groups().stream()
                        .allMatch(group ->
                                group.problem(group.replicationFactor()).isEmpty());
    }
}
