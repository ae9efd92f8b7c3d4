package io.moorage.api.findings;

import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.ServedCertificates;
import io.moorage.admin.findings.Symptom;
import io.moorage.admin.findings.VolumeLimits;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.client.MoorageException;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.text.DurationText;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.sdk.model.ClusterState;
import io.moorage.sdk.model.Finding;
import io.moorage.sdk.model.TrafficReport.Growth;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Makes the list of findings from the storage nodes, the statuses of all resources, the mover and the API servers' own work. A source that
 * does not answer is a finding. It works only when it is asked. Thread-safe.
 */
@NullMarked
public final class HealthSurvey {
    /** Bounds the answer and the number of time series. One more finding counts the resources that are left out. */
    static final int MAX_PER_REASON = 20;

    private static final Duration SOURCE_WAIT = Duration.ofSeconds(2);

    /** For the sources that hang in every outage, and for the request for one volume while a former answer can be shown. */
    private static final Duration SHORT_WAIT = Duration.ofMillis(300);

    /** Programs poll a volume, so its findings reuse the answers of the sources that cover all volumes. */
    private static final Duration REUSED_FOR = Duration.ofSeconds(2);

    private static final int MAX_JOINED_MESSAGES = 5;
    private static final int MAX_DOUBTS = 100;

    /** As for the alert MoorageDiskFillsUp. */
    private static final Duration FULL_WITHIN = Duration.ofDays(4);

    private static final Set<FindingKind> OF_QUOTAS = Set.of(FindingKind.VOLUME_FULL, FindingKind.VOLUME_NEARLY_FULL);
    private static final Set<FindingKind> OF_KEYS = Set.of(FindingKind.VOLUME_LOCKED, FindingKind.KEY_UNAVAILABLE);

    /** Their messages quote grants, policies and the settings of issuers, which only administrators may read. */
    private static final Set<FindingKind> OF_RULES = Set.of(FindingKind.RULE_DOUBTFUL, FindingKind.ISSUER_UNUSABLE);

    /** The messages of these resources can name files and grants, which the role Viewer does not reveal. */
    private static final List<String> FOR_ADMINISTRATORS =
            List.of("Backup/", "ScheduledBackup/", "Restore/", "StorageUser/", "Webhook/", "VolumeMounts/");

    /**
     * What the API servers know of their own work.
     *
     * @param ofThisServer its issuers and recurring tasks; it blocks for seconds at most. The other sources may hang
     * @param isOwnWebhook given the resource of a symptom
     */
    public record ServerSources(
            Supplier<List<Symptom>> ofThisServer,
            Supplier<List<Symptom>> ofOtherServers,
            Supplier<List<Symptom>> webhooks,
            BiPredicate<String, Principal> isOwnWebhook,
            RuleSymptoms rules) {}

    /**
     * The findings for one reader.
     *
     * @param findings the worst first
     * @param doubts the messages about rules, issuers and paused webhooks, for clients that know only the field ruleWarnings
     */
    public record Result(List<Finding> findings, List<String> doubts) {}

    private final ControlPlane plane;
    private final ReportedState reported;
    private final Supplier<List<TlsIdentity>> certificates;
    private final Supplier<Optional<Growth>> growth;
    private final ServerSources servers;
    private final InstantSource clock;
    private final BoundedQuery<List<Symptom>> resources;
    private final BoundedQuery<List<Symptom>> jobs;
    private final BoundedQuery<List<Symptom>> webhooks;
    private final BoundedQuery<List<Symptom>> otherServers;

    public HealthSurvey(
            ControlPlane plane,
            ReportedState reported,
            Supplier<List<TlsIdentity>> certificates,
            Supplier<Optional<Growth>> growth,
            ServerSources servers,
            InstantSource clock) {
        this.plane = plane;
        this.reported = reported;
        this.certificates = certificates;
        this.growth = growth;
        this.servers = servers;
        this.clock = clock;
        this.resources = new BoundedQuery<>(reported::symptoms, SOURCE_WAIT, System::nanoTime);
        this.jobs = new BoundedQuery<>(this::askMover, SOURCE_WAIT, System::nanoTime);
        this.webhooks = new BoundedQuery<>(servers.webhooks(), SOURCE_WAIT, System::nanoTime);
        this.otherServers = new BoundedQuery<>(servers.ofOtherServers(), SOURCE_WAIT, System::nanoTime);
    }

    /** Returns the findings of one resource, such as StorageUser/ann, or with "" those of all. */
    public Result survey(Availability seen, ClusterRole reader, String resource) {
        List<Symptom> found = observe(seen).stream()
                .filter(each -> resource.isEmpty() || resource(each).equals(resource))
                .toList();
        return new Result(
                condense(found).stream()
                        .map(each -> finding(each, mayRead(each, reader)))
                        .toList(),
                found.stream()
                        .filter(each -> reader == ClusterRole.ADMIN
                                && (OF_RULES.contains(each.kind()) || Reason.WEBHOOK_PAUSED.is(each.reason())))
                        .map(Symptom::message)
                        .distinct()
                        .limit(MAX_DOUBTS)
                        .toList());
    }

    private static boolean mayRead(Symptom symptom, ClusterRole reader) {
        return reader == ClusterRole.ADMIN
                || (reader != ClusterRole.NONE
                        && !OF_RULES.contains(symptom.kind())
                        && FOR_ADMINISTRATORS.stream().noneMatch(symptom.resource()::startsWith));
    }

    /**
     * Returns the findings of one volume, and of the webhooks, jobs and resources that work for it. A reader without a role may have a grant
     * for only some keys, so gets only the volume's own findings, and no message that can name keys.
     *
     * @param manages whether the reader manages the whole volume, and so sees all its webhooks. Other readers see their own
     */
    public List<Finding> findingsOf(ManagedVolume volume, Principal reader, boolean manages) {
        String name = volume.volume().getSpec().getName();
        ClusterRole role = reader.clusterRole();
        Predicate<Symptom> isOwnWebhook =
                each -> manages || servers.isOwnWebhook().test(each.resource(), reader);
        List<Symptom> found = symptomsOf(volume);
        List<BoundedQuery<List<Symptom>>> sources = List.of(webhooks);
        if (role != ClusterRole.NONE) {
            found.addAll(servers.rules().ofVolumes(List.of(name)));
            sources = List.of(webhooks, jobs, resources);
        }
        sources.forEach(source -> source.renew(REUSED_FOR));
        // In an outage, the silence of a source only follows from it.
        boolean isReady = volume.phase() == ManagedVolume.Phase.READY;
        for (BoundedQuery<List<Symptom>> source : sources) {
            Optional<List<Symptom>> answer = source.await(SHORT_WAIT)
                    .or(() -> isReady ? source.await(SOURCE_WAIT) : Optional.empty())
                    .filter(symptoms ->
                            !source.equals(webhooks) || symptoms.stream().noneMatch(HealthSurvey::isSilence));
            answer.orElse(List.of()).stream()
                    .filter(each -> each.affects(name) && (role != ClusterRole.NONE || isOwnWebhook.test(each)))
                    .forEach(found::add);
            if (answer.isEmpty() && isReady) {
                found.add(FindingKind.STATE_UNKNOWN.of(
                        Symptom.volume(name),
                        "the webhooks, jobs or resources of volume " + name + " could not be checked in time"));
            }
        }
        return condense(found).stream()
                .map(each -> finding(
                        each,
                        mayRead(each, role)
                                || OF_QUOTAS.contains(each.kind())
                                || (each.kind() == FindingKind.WEBHOOK_STOPPED && isOwnWebhook.test(each))))
                .toList();
    }

    /** Whether a symptom says that a whole source is not known. */
    private static boolean isSilence(Symptom symptom) {
        return symptom.kind() == FindingKind.STATE_UNKNOWN && symptom.resource().equals(Symptom.CLUSTER);
    }

    private Finding finding(Symptom symptom, boolean showsMessage) {
        FindingKind kind = symptom.kind();
        return new Finding(
                symptom.reason(),
                kind.severity(),
                resource(symptom),
                showsMessage ? symptom.message() : "an administrator can read the details",
                kind.remedy(reported.cluster().filter(ClusterState::oneProcess).isPresent()),
                kind.runbook());
    }

    /** Returns KIND/NAME, also for the StorageCluster. */
    String resource(Symptom symptom) {
        return symptom.resource().equals(Symptom.CLUSTER)
                ? Symptom.CLUSTER + "/"
                        + reported.cluster().map(ClusterState::name).orElse("*")
                : symptom.resource();
    }

    List<Symptom> symptoms(Availability seen) {
        return condense(observe(seen));
    }

    private List<Symptom> observe(Availability seen) {
        List.of(jobs, resources, webhooks, otherServers).forEach(source -> source.renew(Duration.ZERO));
        List<Symptom> found = new ArrayList<>(seen.symptoms());
        found.addAll(servers.ofThisServer().get());
        found.addAll(ServedCertificates.judge(certificates.get(), clock.instant()));
        seen.nodes().forEach(node -> found.addAll(ScrubSymptoms.of(node, clock.instant())));
        seen.volumes().forEach(volume -> found.addAll(symptomsOf(volume)));
        found.addAll(jobs.await(SOURCE_WAIT)
                .orElseGet(
                        () -> List.of(FindingKind.MOVER_UNAVAILABLE.of("the mover has not listed its jobs in time"))));
        found.addAll(resources
                .await(SOURCE_WAIT)
                .orElseGet(() ->
                        List.of(FindingKind.STATE_UNKNOWN.of("Kubernetes has not listed the resources in time"))));
        found.addAll(readRecords(seen));
        if (seen.knowsVolumes()) {
            List<String> names = seen.volumes().stream()
                    .map(volume -> volume.volume().getSpec().getName())
                    .toList();
            Set<String> existing = Set.copyOf(names);
            found.addAll(servers.rules().ofVolumes(names));
            found.addAll(servers.rules().ofUsers(existing));
            found.removeIf(each -> JobSymptoms.waitsForDeletedVolume(each, existing));
        }
        forecast().filter(any -> seen.cluster().fullNodes().isEmpty()).ifPresent(found::add);
        if (found.stream()
                .anyMatch(each -> each.kind() == FindingKind.REPLICAS_LOST || each.kind() == FindingKind.NO_LEADER)) {
            // These only follow from it, and the advice in a condition may be outdated.
            found.removeIf(each -> each.kind() == FindingKind.REPLICAS_NOT_READY);
        }
        return found;
    }

    /** Asks the sources whose records are in a volume. In an outage, their silence only follows from it. */
    private List<Symptom> readRecords(Availability seen) {
        boolean isReady = seen.status().equals("Ready");
        Duration wait = seen.isUnavailable() ? SHORT_WAIT : SOURCE_WAIT;
        List<Symptom> found = new ArrayList<>(webhooks.await(wait)
                .orElseGet(() -> List.of(FindingKind.STATE_UNKNOWN.of("the webhooks have not been checked in time"))));
        found.removeIf(each -> !isReady && each.kind() == FindingKind.STATE_UNKNOWN);
        otherServers.await(wait).ifPresent(found::addAll);
        return found;
    }

    private List<Symptom> symptomsOf(ManagedVolume volume) {
        String name = volume.volume().getSpec().getName();
        List<Symptom> found = new ArrayList<>(reported.symptomsOf(name));
        plane.stored(volume).map(VolumeLimits::new).ifPresent(limits -> {
            // The group's answer is newer than the conditions, and a locked group gives no answer.
            if (found.stream().anyMatch(each -> each.kind() == FindingKind.VOLUME_LOCKED)) {
                found.removeIf(each -> OF_KEYS.contains(each.kind()));
            }
            found.removeIf(each -> OF_QUOTAS.contains(each.kind()) || each.kind() == FindingKind.NO_LEADER);
            limits.space().ifPresent(found::add);
            limits.readOnly(clock.instant()).ifPresent(found::add);
        });
        if (volume.phase() == ManagedVolume.Phase.UNAVAILABLE
                && found.stream()
                        .noneMatch(each ->
                                each.kind() == FindingKind.VOLUME_LOCKED || Reason.UNREADABLE.is(each.reason()))) {
            found.add(
                    volume.encryption()
                                    .filter(key -> Reason.KEY_UNAVAILABLE.is(key.reason()))
                                    .isPresent()
                            ? FindingKind.VOLUME_LOCKED
                                    .of(Symptom.volume(name), volume.reason())
                                    .because(Reason.KEY_UNAVAILABLE)
                            : FindingKind.NO_LEADER.of(Symptom.volume(name), volume.reason()));
        } else if (volume.mayHaveUnreadableFiles()) {
            found.add(FindingKind.DATA_UNAVAILABLE.of(Symptom.volume(name), volume.reason()));
        } else if (volume.phase() == ManagedVolume.Phase.DEGRADED && found.isEmpty()) {
            found.add(FindingKind.REPLICAS_NOT_READY.of(Symptom.volume(name), volume.reason()));
        }
        return found;
    }

    private List<Symptom> askMover() {
        try {
            return JobSymptoms.of(plane.jobs(false), clock.instant());
        } catch (MoorageException e) {
            return List.of(FindingKind.MOVER_UNAVAILABLE.of(Reasons.of(e)));
        }
    }

    private Optional<Symptom> forecast() {
        return reported.cluster()
                .flatMap(cluster -> growth.get().flatMap(rate -> untilFull(cluster, rate)))
                .filter(left -> left.compareTo(FULL_WITHIN) < 0)
                .map(left -> FindingKind.DISK_FILLS_UP.of(
                        "at the present growth, the disks are full in " + DurationText.roundedUp(left.toSeconds())));
    }

    /** Returns how long the free space lasts; empty if the data does not grow, or the space is not known. */
    public static Optional<Duration> untilFull(ClusterState cluster, Growth growth) {
        if (growth.bytesPerDay() <= 0 || cluster.capacityBytes() == 0) {
            return Optional.empty();
        }
        double days = (cluster.capacityBytes() - cluster.usedBytes()) / (double) growth.bytesPerDay();
        return Optional.of(
                Duration.ofSeconds(Math.round(days * Duration.ofDays(1).toSeconds())));
    }

    /** Several rules or tasks of one resource are different troubles with the same reason, so their finding names them all. */
    private static List<Symptom> joinMessages(List<Symptom> all) {
        Map<List<String>, List<Symptom>> joinable = new LinkedHashMap<>();
        List<Symptom> joined = new ArrayList<>();
        for (Symptom each : all) {
            if (OF_RULES.contains(each.kind()) || Reason.WORK_STOPPED.is(each.reason())) {
                joinable.computeIfAbsent(List.of(each.reason(), each.resource()), key -> new ArrayList<>())
                        .add(each);
            } else {
                joined.add(each);
            }
        }
        for (List<Symptom> alike : joinable.values()) {
            List<String> messages =
                    alike.stream().map(Symptom::message).distinct().toList();
            int shown = Math.min(messages.size(), MAX_JOINED_MESSAGES);
            Symptom first = alike.get(0);
            joined.add(new Symptom(
                    first.kind(),
                    first.reason(),
                    first.resource(),
                    String.join("; ", messages.subList(0, shown))
                            + (shown < messages.size() ? "; and " + (messages.size() - shown) + " more" : "")));
        }
        return joined;
    }

    /** Keeps the worst symptom for each reason and resource, and of equally bad ones the first. Sorts and bounds the list. */
    static List<Symptom> condense(List<Symptom> all) {
        Set<List<String>> seen = new HashSet<>();
        Map<Map.Entry<FindingKind, String>, List<Symptom>> byReason = new LinkedHashMap<>();
        for (Symptom each : joinMessages(all).stream()
                .sorted(Comparator.comparing(Symptom::kind).thenComparing(Symptom::resource))
                .toList()) {
            if (each.kind() == FindingKind.DATA_UNAVAILABLE) {
                // A replica cannot catch up on lost data, so the advice to wait for that would be wrong.
                seen.add(List.of(Reason.REPLICAS_NOT_READY.toString(), each.resource()));
                seen.add(List.of(Reason.DATA_NOT_READY.toString(), each.resource()));
            }
            if (seen.add(List.of(each.reason(), each.resource()))) {
                byReason.computeIfAbsent(Map.entry(each.kind(), each.reason()), key -> new ArrayList<>())
                        .add(each);
            }
        }
        List<Symptom> kept = new ArrayList<>();
        byReason.forEach((key, alike) -> {
            alike.stream().limit(MAX_PER_REASON).forEach(kept::add);
            if (alike.size() > MAX_PER_REASON) {
                kept.add(new Symptom(
                        key.getKey(),
                        key.getValue(),
                        "*/*",
                        (alike.size() - MAX_PER_REASON) + " more resources have this finding"));
            }
        });
        return kept;
    }
}
