package io.moorage.mover.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.UnknownFieldSet;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.admin.lifecycle.LifecycleDay;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.admin.lifecycle.UploadDirectory;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.client.VolumeRef;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.volume.VolumeHistory.RestoreOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.assignment.StoreLocations;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.ClusterAccess;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ExpiryRule;
import io.moorage.protocol.v1.ExpiryTransition;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Original;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Upkeep;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeWish;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.LoggedDeletions;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestMounts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Steps jobs by hand, with pages of two entries and a fake clock. */
class LifecycleJobTest {
    private static final int PAGE = 2;
    private static final ExpiryRule EXPIRE = rule().setExpirationDays(1).build();

    private static InProcessCluster nodes;
    private static int volumes;

    @RegisterExtension
    final LoggedDeletions deletions = new LoggedDeletions();

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final VolumeStore store = nodes.volume("volume-" + ++volumes);
    private Instant now = Instant.now();
    private final AssignedCluster cluster =
            AssignedCluster.connect(nodes.serviceAddresses(), null, new StoreLocations(false), () -> now);
    private final LifecycleJob job = new LifecycleJob(cluster, store.volume(), registry, PAGE);

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        nodes = new InProcessCluster(directory, 1, Map.of());
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @AfterEach
    void disconnect() {
        cluster.close();
    }

    private static ExpiryRule.Builder rule() {
        return ExpiryRule.newBuilder().setId("rule").setEnabled(true);
    }

    private VolumeWish.Builder wish(ExpiryRule... rules) {
        VolumeRef volume = store.volume();
        return VolumeWish.newBuilder()
                .setName(volume.name())
                .setGroupId(volume.group().toBytes())
                .setVolumeId(volume.id())
                .addAllLifecycle(List.of(rules));
    }

    private void assign(VolumeWish.Builder wish) {
        cluster.update(MoverAssignment.newBuilder()
                .setAccess(ClusterAccess.newBuilder().addAllNodes(nodes.serviceAddresses()))
                .setUpkeep(Upkeep.newBuilder().addVolumes(wish))
                .build());
    }

    private void assignAfter(Duration time, ExpiryRule... rules) {
        now = now.plus(time);
        assign(wish(rules));
    }

    private Next step() {
        return job.step(Pace.UNLIMITED);
    }

    /** Returns what follows the scan. */
    private Next finishScan() {
        for (int steps = 0; steps < 20; steps++) {
            Next next = step();
            if (!next.equals(Next.MORE)) {
                return next;
            }
        }
        throw new AssertionError("the scan does not end");
    }

    private long put(String key) throws IOException {
        return put(key, Precondition.getDefaultInstance());
    }

    private long put(String key, Precondition precondition) throws IOException {
        PutOptions options = new PutOptions(key, "", List.of(), precondition, List::of);
        return store.hidden()
                .put(options, InputStream.nullInputStream(), 0, CallOptions.DEFAULT)
                .getEntry()
                .getVersion();
    }

    private void putAll(String... keys) throws IOException {
        for (String key : keys) {
            put(key);
        }
    }

    private List<Entry> versions() {
        return store
                .versions()
                .listVersions(new VersionListing("", "", "", 0, 100), CallOptions.DEFAULT)
                .getVersionsList()
                .stream()
                .map(EntryVersion::getEntry)
                .toList();
    }

    private List<String> keys() {
        return versions().stream().map(Entry::getKey).toList();
    }

    private double removed() {
        return registry.get("moorage.s3.lifecycle.removed").counter().count();
    }

    private void enableVersioning() {
        TestControlPlane.setVersioning(nodes.client(), store.volume(), VersioningState.VERSIONING_STATE_ENABLED);
    }

    @Test
    void filesOfAnExclusiveMountWaitForALaterScan() throws IOException {
        putAll("a", "held/f", "z");
        long lease = TestMounts.hold(nodes.client(), store, "held/").getInfo().getSession();
        assignAfter(Duration.ofDays(3), EXPIRE);
        Next next = finishScan();
        assertThat(next.waitsFor()).contains("'held/' is mounted exclusively by pod db-0");
        assertThat(next.pause()).isPositive();
        assertThat(keys()).containsExactly("held/", "held/f");

        store.mounts().exclusive().end(lease);
        assignAfter(Duration.ofDays(1), EXPIRE);
        assertThat(finishScan().state()).isEqualTo(JobState.JOB_STATE_IDLE);
        assertThat(keys()).isEmpty();
    }

    @Test
    void aFileThatWasJustRestoredStaysHoweverItCameBack() throws IOException {
        enableVersioning();
        Precondition old = Precondition.newBuilder()
                .setOriginal(Original.newBuilder().setModifiedAtMs(1))
                .build();
        List<String> restored = List.of("backup", "copied-state", "copied-version", "snapshot", "undeleted");
        Map<String, Long> written = new HashMap<>();
        for (String key : restored) {
            written.put(key, put(key, old));
        }
        put("unwanted", old);
        long state =
                store.history().createSnapshot("s", CallOptions.DEFAULT).pin().getVersion();
        ExpiryRule[] rules = {
            rule().setExpirationDays(9).build(),
            rule().setId("date").setExpirationDate("2020-01-01").build()
        };
        assignAfter(Duration.ofHours(2), rules);
        finishScan();
        assertThat(currentKeys()).isEmpty();

        put("backup", old.toBuilder().setReproduces(true).build());
        store.history().restore(new RestoreOptions(state, "snapshot", "undo"), CallOptions.DEFAULT);
        copy("copied-state", VersionSelector.getDefaultInstance(), CallOptions.DEFAULT.withAsOfVersion(state));
        copy("copied-version", VersionedStore.version(written.get("copied-version")), CallOptions.DEFAULT);
        Entry marker = versions().get(keys().indexOf("undeleted"));
        store.versions()
                .deleteVersion("undeleted", VersionedStore.version(marker.getVersion()), false, CallOptions.DEFAULT);
        put("written");
        assignAfter(Duration.ofDays(8), rules);
        finishScan();
        assertThat(currentKeys()).isEqualTo(restored);

        assignAfter(Duration.ofDays(3), rules);
        finishScan();
        assertThat(currentKeys()).isEmpty();
    }

    private void copy(String key, VersionSelector version, CallOptions call) {
        store.versions()
                .copy(
                        new VersionedStore.CopyOptions(
                                key,
                                version,
                                Optional.empty(),
                                key,
                                Optional.empty(),
                                Optional.empty(),
                                List.of(),
                                ObjectLock.getDefaultInstance(),
                                Precondition.getDefaultInstance(),
                                Precondition.getDefaultInstance()),
                        call);
    }

    private List<String> currentKeys() {
        return store.list("", "", "", 100, CallOptions.DEFAULT).getEntriesList().stream()
                .map(Entry::getKey)
                .toList();
    }

    @Test
    void eachDeletionIsLoggedWithItsRule() throws IOException {
        enableVersioning();
        putAll("old/it's\u2028", "stays");
        ExpiryRule current =
                rule().setId("a").setPrefix("old/").setExpirationDays(1).build();
        ExpiryRule noncurrent = rule().setId("b").setNoncurrentDays(1).build();
        for (int scan = 0; scan < 2; scan++) {
            assignAfter(Duration.ofDays(3), noncurrent, current);
            finishScan();
        }
        String key = " '" + store.volume().name() + ":old/it\\'s\\u2028'; rule: spec.lifecycle ";
        assertThat(deletions.lines())
                .containsExactly(
                        "deleted file" + key + "'a'",
                        "deleted noncurrent version" + key + "'b'",
                        "deleted delete marker" + key + "'a'");
    }

    @Test
    void theLogHasNoKeyOfAnEncryptedVolume() throws IOException {
        putAll("a", "b", "c");
        now = now.plus(Duration.ofDays(3));
        assign(wish(EXPIRE).setWantsEncryption(true));
        finishScan();
        assertThat(deletions.lines())
                .containsExactly("deleted 3 files in '" + store.volume().name() + ":...'; rule: spec.lifecycle 'rule'");
    }

    @Test
    void manyDeletionsShareOneLineAMinute() {
        ScanDeletions scan = new ScanDeletions("v", () -> false, registry.counter("removed"), now);
        ScanDeletions.Cause cause = ScanDeletions.Cause.byRule(ScanDeletions.Kind.FILE, "r");
        for (int i = 0; i < 150_000; i++) {
            scan.flushIfDue(now.plusMillis(i));
            scan.add(cause, "k" + i);
        }
        scan.flush();
        assertThat(deletions
                        .lines()
                        .subList(
                                ScanDeletions.MAX_SINGLE_LINES - 1,
                                deletions.lines().size()))
                .containsExactly(
                        "deleted file 'v:k999'; rule: spec.lifecycle 'r'",
                        "deleted 59000 files from 'v:k1000' to 'v:k59999'; rule: spec.lifecycle 'r'",
                        "deleted 60000 files from 'v:k60000' to 'v:k119999'; rule: spec.lifecycle 'r'",
                        "deleted 30000 files from 'v:k120000' to 'v:k149999'; rule: spec.lifecycle 'r'");
    }

    @Test
    void sparedVersionsAreCountedAcrossPages() throws IOException {
        enableVersioning();
        putAll("a", "b", "b");
        List<Long> spared = List.of(put("b"), put("b"), put("b"));
        assignAfter(
                Duration.ofDays(3),
                rule().setNoncurrentDays(1).setNewerNoncurrentVersions(2).build());

        assertThat(step()).as("uploads").isEqualTo(Next.MORE);
        assertThat(step()).as("a, and the current version of b").isEqualTo(Next.MORE);
        assertThat(step()).as("the two spared versions").isEqualTo(Next.MORE);
        assertThat(removed()).isZero();
        // After a failure the runner closes the job. The key then begins again, so no version is counted twice.
        job.close();
        assertThat(finishScan().state()).isEqualTo(JobState.JOB_STATE_IDLE);

        assertThat(versions())
                .filteredOn(entry -> entry.getKey().equals("b"))
                .extracting(Entry::getVersion)
                .containsExactlyInAnyOrderElementsOf(spared);
        assertThat(removed()).isEqualTo(2);
    }

    @Test
    void aDeleteMarkerStaysWhileTheNextPageHasAVersionOfItsKey() throws IOException {
        enableVersioning();
        putAll("a", "b");
        store.delete("b", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
        ExpiryRule markers = rule().setExpiredObjectDeleteMarker(true).build();

        assignAfter(Duration.ofDays(3), markers);
        finishScan();
        assertThat(keys()).containsExactly("a", "b", "b");

        assign(wish(markers.toBuilder().setNoncurrentDays(1).build()));
        finishScan();
        assertThat(keys()).containsExactly("a");
    }

    @Test
    void expiryRevivesNoFileOfAnUnfinishedRestore() throws IOException {
        enableVersioning();
        Original.Builder old = Original.newBuilder().setModifiedAtMs(1).setReplacedAtMs(2);
        // The rule spares the first file, because it was replaced only now.
        put(
                "a",
                restored(old.clone()
                        .setVersionId("1")
                        .setReplacedAtMs(now.plus(Duration.ofDays(3)).toEpochMilli())));
        store.delete("a", restored(old.clone().setVersionId("2")), CallOptions.DEFAULT);
        put("a", restored(old.clone().setVersionId("3")));

        assignAfter(Duration.ofDays(3), rule().setNoncurrentDays(1).build());
        finishScan();

        assertThat(versions()).extracting(Entry::getVersionId).containsExactly("2", "1");
        assertThat(currentKeys()).isEmpty();
    }

    private static Precondition restored(Original.Builder original) {
        return Precondition.newBuilder().setOriginal(original).build();
    }

    @Test
    void aRuleThatIsRemovedBetweenStepsDeletesNoMore() throws IOException {
        putAll("a", "b", "c", "d");
        assignAfter(Duration.ofDays(3), EXPIRE);
        step();
        assertThat(step()).isEqualTo(Next.MORE);

        assign(wish());

        assertThat(finishScan().state()).isEqualTo(JobState.JOB_STATE_IDLE);
        assertThat(keys()).containsExactly("c", "d");
    }

    @Test
    void changedRulesBeginAgainWithTheFirstKey() throws IOException {
        putAll("a", "b", "c", "d");
        assignAfter(Duration.ofDays(3), EXPIRE.toBuilder().setPrefix("d").build());
        step();
        assertThat(step()).isEqualTo(Next.MORE);

        assign(wish(EXPIRE.toBuilder().setPrefix("a").build()));
        finishScan();

        assertThat(keys()).containsExactly("b", "c", "d");
    }

    @Test
    void aScanWaitsWhileTheUpkeepIsStale() throws IOException {
        putAll("a", "b", "c", "d");
        assignAfter(Duration.ofDays(3), EXPIRE);
        step();
        step();

        now = now.plus(AssignedCluster.FRESH_FOR);
        assertThat(step().waitsFor()).isEqualTo(AssignedCluster.NO_FRESH_UPKEEP);
        assertThat(keys()).containsExactly("c", "d");

        assign(wish(EXPIRE));
        finishScan();
        assertThat(keys()).isEmpty();
    }

    @Test
    void onlyAUsableWishForThisVolumeDeletes() throws IOException {
        put("a");
        assign(wish(EXPIRE));
        finishScan();
        now = now.plus(Duration.ofDays(3));
        UnknownFieldSet condition = UnknownFieldSet.newBuilder()
                .addField(999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();

        for (VolumeWish.Builder wish : List.of(
                wish(EXPIRE).setPaused(true),
                wish(EXPIRE).setVolumeId(store.volume().id() + 1),
                wish(EXPIRE).setGroupId(GroupId.random().toBytes()),
                wish(EXPIRE).setName("another"),
                wish(EXPIRE.toBuilder().setUnknownFields(condition).build()))) {
            assign(wish);
            assertThat(step().state()).as("%s", wish).isEqualTo(JobState.JOB_STATE_WAITING);
        }

        assertThat(keys()).containsExactly("a");
    }

    @Test
    void thePartsOfAStoppedRestoreStayForSevenDays() throws IOException {
        String part = StoreLimits.RESTORED_PARTS + "file/0";
        putAll(part, "a");
        assignAfter(Duration.ofDays(6));
        finishScan();
        assertThat(store.hidden().stat(part, CallOptions.DEFAULT)).isPresent();

        assignAfter(Duration.ofDays(2));
        finishScan();
        assertThat(store.hidden().stat(part, CallOptions.DEFAULT)).isEmpty();
        assertThat(keys()).containsExactly("a");
    }

    @Test
    void aVolumeWithoutRulesLosesOnlyUploadsOfMoreThanThirtyDays() throws IOException {
        UploadDirectory old = new UploadDirectory("dir/a", UploadDirectory.newId(now));
        UploadDirectory recent = new UploadDirectory("dir/a", UploadDirectory.newId(now.plus(Duration.ofDays(2))));
        UploadDirectory last = new UploadDirectory("z", UploadDirectory.newId(now));
        for (UploadDirectory upload : List.of(old, recent, last)) {
            putAll(upload.path() + "upload", upload.path() + "00001", upload.path() + "00002");
        }
        put("a");
        now = now.plus(Duration.ofDays(31));
        assertThat(step().state()).as("without an upkeep").isEqualTo(JobState.JOB_STATE_IDLE);
        assertThat(removed()).isZero();

        assign(wish());
        finishScan();

        assertThat(store.hidden()
                        .list(UploadDirectory.ROOT, "", "", 100, CallOptions.DEFAULT)
                        .getEntriesList())
                .hasSize(3)
                .allMatch(entry -> entry.getKey().startsWith(recent.path()));
        assertThat(keys()).containsExactly("a");
        assertThat(removed()).isEqualTo(2);
        assertThat(deletions.lines()).hasSize(2).allMatch(line -> line.endsWith("rule: uploads expire after 30 days"));
    }

    @Test
    void rulesSelectByStoredTagsAndChangeTheClass() throws IOException {
        putAll("a", "b");
        MetadataItem tags = MetadataItem.newBuilder()
                .setName(ObjectRecords.TAGS)
                .setValue("empty=&kind=a%20b%3D")
                .build();
        store.versions()
                .setAttributes(
                        "b",
                        VersionedStore.newest(),
                        List.of(tags),
                        List.of(),
                        Precondition.getDefaultInstance(),
                        CallOptions.DEFAULT);

        assignAfter(
                Duration.ofDays(3),
                rule().putTags("kind", "a b=")
                        .putTags("empty", "")
                        .addTransitions(ExpiryTransition.newBuilder()
                                .setStorageClass("GLACIER")
                                .setDays(1))
                        .build());
        finishScan();

        assertThat(versions()).extracting(ObjectRecords::storageClass).containsExactly("STANDARD", "GLACIER");
    }

    @Test
    void aStandbyIsSkippedWithoutAFailure() throws IOException {
        put("a");
        store.replication().update(RoleChanges::declareStandby);

        assignAfter(Duration.ofDays(3), EXPIRE);

        assertThat(finishScan().state()).isEqualTo(JobState.JOB_STATE_IDLE);
        assertThat(keys()).containsExactly("a");
    }

    @Test
    void aStandbyExpiresOnlyNoncurrentVersions() throws IOException {
        enableVersioning();
        putAll("a", "b");
        long current = put("a");
        long marker = store.delete("b", Precondition.getDefaultInstance(), CallOptions.DEFAULT)
                .getDeleteMarker()
                .getVersion();
        store.replication().update(RoleChanges::declareStandby);
        Map.of("a", current, "b", marker)
                .forEach((key, newest) -> assertThatThrownBy(() -> store.versions()
                                .deleteVersion(key, VersionedStore.version(newest), false, CallOptions.DEFAULT))
                        .hasMessageContaining("read-only"));

        assignAfter(Duration.ofDays(3), EXPIRE.toBuilder().setNoncurrentDays(1).build());
        finishScan();

        assertThat(store.stat("a", CallOptions.DEFAULT).orElseThrow().getVersion())
                .isEqualTo(current);
        assertThat(store.replication().read().getUsage().getKeptVersions()).isZero();
    }

    @Test
    void scansAreAnHourApartAndSpreadOverIt() {
        assign(wish());
        Duration first = step().pause();
        assignAfter(first);
        assertThat(finishScan()).isEqualTo(Next.idle(Duration.ofHours(1)));

        assertThat(IntStream.range(0, 600)
                        .mapToObj(id ->
                                new VolumeRef("spread", store.volume().group(), id, Consistency.CONSISTENCY_QUORUM))
                        .map(volume -> new LifecycleJob(cluster, volume, registry)
                                .step(Pace.UNLIMITED)
                                .pause())
                        .collect(Collectors.groupingBy(Duration::toMinutes, Collectors.counting())))
                .hasSizeGreaterThan(55)
                .allSatisfy((minute, scans) -> assertThat(scans).isLessThan(30));
    }

    @Test
    void aShortDayCountsOnlyWhileItIsRenewed() throws IOException {
        VolumeStore system = nodes.client().store(TestControlPlane.reference(nodes.status(VolumeRef.SYSTEM)));
        put("a");
        LifecycleDay.write(system, Duration.ofSeconds(1));
        try {
            now = Instant.now();
            assignAfter(Duration.ofSeconds(3), EXPIRE);
            assertThat(finishScan().pause()).isLessThanOrEqualTo(Duration.ofMillis(500));
            assertThat(keys()).isEmpty();

            put("b");
            assignAfter(Duration.ofHours(2), EXPIRE);
            finishScan();
            assertThat(keys()).containsExactly("b");
        } finally {
            system.deleteTree("", 100, CallOptions.DEFAULT);
        }
    }
}
