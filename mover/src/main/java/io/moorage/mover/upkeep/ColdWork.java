package io.moorage.mover.upkeep;

import com.google.protobuf.ByteString;
import io.moorage.admin.placement.MisplacedExtents;
import io.moorage.admin.placement.TierWishes;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.jobs.Job;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.mover.jobs.JobKind;
import io.moorage.mover.jobs.JobRunner;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.ColdStoreAccess;
import io.moorage.protocol.v1.ColdStoreUsage;
import io.moorage.protocol.v1.ColdSurvey;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.TierPolicy;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeWish;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the work on cold stores, and collects what its jobs know about them for status.coldStores. Thread-safe. */
@NullMarked
public final class ColdWork implements SurveyJob.Finder {
    /** What a job has found to be wrong with a store. */
    private record Problem(String job, ByteString store) {}

    /** What a count has found, and the stores that the cluster had when it began. */
    private record Count(
            Map<ByteString, Boolean> isDeclared,
            Map<ByteString, Long> bytes,
            Map<ByteString, String> auditedUrls,
            boolean isComplete) {}

    /** The objects of a volume at one address of a store, which the id of its {@link ColdStoreJob} stands for. */
    record Audited(String storeJob, GroupId home, long volumeId) {}

    private final AssignedCluster cluster;
    private final JobRunner runner;
    private final Map<Problem, String> problems = new ConcurrentHashMap<>();
    private volatile ClusterView view = new ClusterView(new ClusterSnapshot(List.of()), Map.of());
    private volatile @Nullable Count count;
    /** By the id of the job. */
    private final Map<String, ColdStoreJob.Inspection> inspections = new ConcurrentHashMap<>();

    private final Set<Audited> cleanAudits = ConcurrentHashMap.newKeySet();
    private Set<String> formerStoreJobs = Set.of();
    private Set<String> formerAuditsWithLoss = Set.of();
    private volatile Map<String, VolumeWish> formerWishes = Map.of();

    public ColdWork(AssignedCluster cluster, JobRunner runner) {
        this.cluster = cluster;
        this.runner = runner;
    }

    @Override
    public void find(ClusterView present, SurveyJob.Found found) {
        view = present;
        problems.keySet().removeIf(problem -> runner.status(problem.job).isEmpty());
        boolean haveStoresChanged = keepStoreJobs(found);
        if (cluster.access().getColdStoresCount() == 0) {
            return;
        }
        Map<String, VolumeWish> wishes = new HashMap<>();
        Set<String> auditsWithLoss = new HashSet<>();
        present.forEachVolume((home, volume) -> {
            Optional<VolumeWish> wish = wish(volume);
            boolean isTiered = ColdPlaces.coldBytes(volume) > 0
                    || wish.filter(VolumeWish::hasTiering).isPresent();
            Job audit = new ColdAuditJob(cluster, this, home, volume);
            if (isTiered) {
                Job tiering = new TieringJob(cluster, this, home, volume, () -> runner.wake(audit.id()));
                found.keep(tiering);
                wishes.put(tiering.id(), wish.orElse(VolumeWish.getDefaultInstance()));
            }
            if (isTiered || wasRecovered(home)) {
                found.keep(audit);
                if (haveStoresChanged) {
                    found.wake(audit.id());
                }
            }
            if (!present.snapshot()
                    .group(home)
                    .orElseThrow()
                    .membersWithColdLoss(volume.getId())
                    .isEmpty()) {
                auditsWithLoss.add(audit.id());
                Job recheck = new ColdRecheckJob(cluster, this, home, volume);
                found.keep(recheck);
                if (haveStoresChanged) {
                    found.wake(recheck.id());
                }
            } else if (formerAuditsWithLoss.contains(audit.id())) {
                // The objects are back, and the store counts as failing until an audit has seen them.
                found.wake(audit.id());
            }
        });
        formerAuditsWithLoss = auditsWithLoss;
        wishes.keySet().stream()
                .filter(id -> !Objects.equals(wishes.get(id), formerWishes.get(id)))
                .forEach(found::wake);
        formerWishes = wishes;
        for (GroupId home : present.volumes().keySet()) {
            for (ReleaseJob job : ReleaseJob.find(cluster, present.snapshot(), home, JobKind.COLD_RELEASE)) {
                found.start(job.heldBy(() -> whyNotDelete(job.place()))
                        .reportingTo(problem -> report(
                                job.id(),
                                problem.map(text -> Map.of(job.place(), text)).orElse(Map.of()))));
            }
        }
        found.keep(new CountJob());
    }

    /** Returns whether a store was added, removed or moved since the last survey. */
    private boolean keepStoreJobs(SurveyJob.Found found) {
        Set<String> ids = new HashSet<>();
        for (ColdStoreAccess store : cluster.access().getColdStoresList()) {
            Job job = new ColdStoreJob(cluster, this, store);
            found.keep(job);
            ids.add(job.id());
        }
        inspections.keySet().retainAll(ids);
        cleanAudits.removeIf(audit -> !ids.contains(audit.storeJob)
                || (view.isComplete() && view.find(audit.home, audit.volumeId).isEmpty()));
        boolean haveChanged = !ids.equals(formerStoreJobs);
        formerStoreJobs = ids;
        if (haveChanged) {
            ids.forEach(found::wake);
        }
        return haveChanged;
    }

    void noteInspection(String job, ColdStoreJob.Inspection result) {
        if (inspections.put(job, result) == null) {
            // Tiering has waited for this.
            formerWishes.keySet().forEach(runner::wake);
        }
    }

    void noteAudit(Audited audit, boolean isClean) {
        if (isClean) {
            cleanAudits.add(audit);
        } else {
            cleanAudits.remove(audit);
        }
    }

    /** Returns the URLs of the stores in which audits have found the objects of all volumes. */
    private Map<ByteString, String> auditedUrls(ClusterView present) {
        List<ColdStoreAccess> stores = cluster.access().getColdStoresList();
        Map<ByteString, String> urls = new HashMap<>();
        stores.forEach(
                store -> urls.putIfAbsent(store.getId(), store.getLocation().getUrl()));
        // An assignment may be changing the addresses right now.
        urls.entrySet().removeIf(url -> !cluster.coldStoreAddress(url.getKey()).startsWith(url.getValue() + " "));
        present.forEachVolume((home, volume) -> ColdPlaces.inColdStores(volume).forEach(place -> {
            if (!cleanAudits.contains(
                    new Audited(ColdStoreJob.id(cluster, place.getGroupId()), home, volume.getId()))) {
                urls.remove(place.getGroupId());
            }
        }));
        return urls;
    }

    private Optional<ColdStoreJob.Inspection> inspection(ByteString store) {
        return Optional.ofNullable(inspections.get(ColdStoreJob.id(cluster, store)));
    }

    /** Whether the present location of a store has shown its identity. */
    boolean isUsable(ByteString store) {
        return inspection(store).filter(ColdStoreJob.Inspection::isUsable).isPresent();
    }

    /** Returns empty if objects of a store may be deleted. */
    Optional<String> whyNotDelete(ByteString store) {
        return isUsable(store)
                ? inspection(store).flatMap(ColdStoreJob.Inspection::doubt)
                : Optional.of("the cold store has not shown its identity; see status.coldStores");
    }

    /** Whether a new URL may yet turn out to be that of a removed store, whose data must not be recalled then. */
    private boolean mayBeMoving() {
        return stores().entrySet().stream()
                .anyMatch(store -> store.getValue()
                        && inspection(store.getKey())
                                .filter(last -> last.foundId().isEmpty())
                                .isEmpty());
    }

    /** Returns the latest count; empty if the cluster's stores have changed since it began. */
    public Optional<ColdSurvey> survey() {
        Count last = count;
        if (last == null || !last.isDeclared.equals(stores())) {
            // It must not count again if the stores change back.
            count = null;
            return Optional.empty();
        }
        Map<ByteString, ColdStoreUsage.Builder> usage = new HashMap<>();
        Function<ByteString, ColdStoreUsage.Builder> of = store ->
                usage.computeIfAbsent(store, id -> ColdStoreUsage.newBuilder().setId(id));
        last.bytes.forEach((store, bytes) -> of.apply(store).setStoredBytes(bytes));
        last.auditedUrls.forEach((store, url) -> of.apply(store).setAuditedUrl(url));
        last.isDeclared
                .keySet()
                .forEach(store -> inspection(store)
                        .ifPresent(result ->
                                of.apply(store).setWarning(result.warning()).setFoundId(result.foundId())));
        problems.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .forEach(problem -> of.apply(problem.getKey().store).setProblem(problem.getValue()));
        return Optional.of(ColdSurvey.newBuilder()
                .setComplete(last.isComplete)
                .addAllStores(usage.values().stream()
                        .map(ColdStoreUsage.Builder::build)
                        .toList())
                .build());
    }

    /** Returns the cluster's stores, and whether its spec has each. */
    Map<ByteString, Boolean> stores() {
        return cluster.access().getColdStoresList().stream()
                .collect(Collectors.toMap(ColdStoreAccess::getId, ColdStoreAccess::getDeclared, Boolean::logicalOr));
    }

    /** Returns what the latest survey has seen. */
    ClusterView view() {
        return view;
    }

    /** Replaces the problems of a job, by store. */
    void report(String job, Map<ByteString, String> present) {
        present.forEach((store, text) -> problems.put(new Problem(job, store), text));
        problems.keySet().removeIf(problem -> problem.job.equals(job) && !present.containsKey(problem.store));
    }

    /** Such a group may have forgotten offloads of any volume to any store. */
    boolean wasRecovered(GroupId home) {
        return view.snapshot().successors().containsValue(home);
    }

    /** Returns where a volume's extents belong now; empty if its cold data must be left alone. */
    Optional<TierPolicy> policy(GroupId home, Volume volume) {
        Optional<VolumeWish> wish = wish(volume);
        if (cluster.freshUpkeep().isEmpty()
                || mayBeMoving()
                || wish.filter(VolumeWish::getPaused).isPresent()) {
            return Optional.empty();
        }
        ClusterSnapshot snapshot = view.snapshot();
        int freePercent = MisplacedExtents.bytesByGroup(snapshot, home, volume).keySet().stream()
                .flatMap(id -> snapshot.group(id).stream())
                .mapToInt(GroupSnapshot::freePercent)
                .min()
                .orElse(100);
        List<ByteString> declared = cluster.access().getColdStoresList().stream()
                .filter(ColdStoreAccess::getDeclared)
                .map(ColdStoreAccess::getId)
                .toList();
        boolean needsRoom = cluster.overfilling().contains(volume.getSpec().getName());
        return Optional.of(TierWishes.policy(
                needsRoom ? wish.map(TierWishes::forRestore) : wish,
                declared,
                volume,
                freePercent,
                cluster.clock().instant()));
    }

    private Optional<VolumeWish> wish(Volume volume) {
        return volume.hasTombstone()
                ? Optional.empty()
                : cluster.wish(volume.getSpec().getName());
    }

    /** Counts what each store has. It shares its lane with the jobs that offload, so that a store that it finds empty stays empty. */
    private final class CountJob extends UpkeepJob {
        CountJob() {
            super(
                    ColdWork.this.cluster,
                    "cold-count",
                    JobKind.COLD_COUNT,
                    "",
                    "counting the bytes in cold stores",
                    "status.coldStores shows them");
        }

        @Override
        Next work(Pace pace) {
            Map<ByteString, Boolean> stores = stores();
            // Volumes before the outbox: an extent that is released in between is then in at least one of them.
            ClusterView present = ClusterView.of(cluster);
            Map<ByteString, Long> bytes = new HashMap<>();
            present.forEachVolume((home, volume) -> ColdPlaces.inColdStores(volume)
                    .forEach(placement -> bytes.merge(placement.getGroupId(), placement.getStoredBytes(), Long::sum)));
            for (GroupId home : present.volumes().keySet()) {
                cluster.client().extents().releases(home).stream()
                        .map(PendingRelease::getGroupId)
                        .filter(stores::containsKey)
                        .forEach(store -> bytes.putIfAbsent(store, 0L));
            }
            count = new Count(stores, bytes, auditedUrls(present), present.isComplete());
            return Next.idle(SurveyJob.INTERVAL);
        }
    }
}
