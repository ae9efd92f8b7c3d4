package io.moorage.it.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.moorage.admin.audit.ContentCheck;
import io.moorage.admin.audit.VolumeAudit;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.places.Places;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.PutOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cold.ColdObjects;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.TierTypes;
import io.moorage.crds.TierTypes.ColdStore;
import io.moorage.crds.TierTypes.ColdStoreStatus;
import io.moorage.crds.TierTypes.Tiering;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.it.S3Fixture;
import io.moorage.it.mounts.MountCalls;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.assignment.StoreLocations;
import io.moorage.mover.jobs.ByteBudget;
import io.moorage.mover.jobs.JobRunner;
import io.moorage.mover.relocation.FormRewrite;
import io.moorage.mover.upkeep.ColdWork;
import io.moorage.mover.upkeep.SurveyJob;
import io.moorage.objectstore.ColdTargets;
import io.moorage.objectstore.IdentityGrants;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.identity.StoreCredentials;
import io.moorage.operator.mover.UpkeepWishes;
import io.moorage.operator.tiering.ColdStoreStatuses;
import io.moorage.operator.tiering.TierPolicies;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.ObjectStore;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.ClusterAccess;
import io.moorage.protocol.v1.ClusterResource;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ConfirmReleases;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentSource;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.MoveExtents;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.Volume;
import io.moorage.testkit.DocumentedMetrics;
import io.moorage.testkit.TestControlPlane;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.NoncurrentVersionTransition;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.Transition;

/** The cold store is another bucket of the same S3 server. The tests run the mover's steps themselves, with a clock of their own. */
@ExtendWith(S3Fixture.class)
class ColdTierTest {
    /** The shared cluster remembers its last confirmed owner, so all later tests must name it. */
    private static String clusterUid = "original";

    private static final AtomicInteger COUNT = new AtomicInteger();
    private static final int SIZE = 300_000;
    /** A read of cold bytes takes a pin, which lasts 90 s if its release is lost. */
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final String name = "tiered-" + COUNT.incrementAndGet();
    private final String remote = name + "-remote";
    private final ColdStore store = new ColdStore(
            "archive", "s3://" + remote + "/prefix", S3Fixture.endpoint().toString(), null, new Reference(remote));
    private final S3Client s3 = S3Clients.alice();
    private final HttpClient http = HttpClient.newHttpClient();
    private final MoorageClient operator =
            new MoorageClient(S3Fixture.client().admin().addresses(), 1);
    private final PrometheusMeterRegistry metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private Instant now = Instant.now();
    private Duration planTime = Duration.ZERO;
    private final ColdStoreStatuses statuses =
            new ColdStoreStatuses(new ClusterMemories(), new EventRecorder(S3Fixture.kubernetes(), () -> now), metrics);
    private final StoreCredentials credentials =
            new StoreCredentials(S3Fixture.kubernetes(), false, IdentityGrants.NONE);
    private final AssignedCluster assigned = new AssignedCluster(operator, new StoreLocations(false), this::readClock);
    private final Deque<Runnable> steps = new ArrayDeque<>();
    private final JobRunner runner = new JobRunner(
            new ByteBudget(System::nanoTime),
            steps::add,
            () -> now.toEpochMilli() * 1_000_000,
            () -> now,
            new SimpleMeterRegistry());
    private final ColdWork work = new ColdWork(assigned, runner);
    private final VolumeStore volume = operator.store(S3Fixture.volume(name).volume());
    private final List<io.moorage.crds.Volume> resources =
            new ArrayList<>(List.of(S3Fixture.resource(name).get()));
    private StorageCluster cluster;
    private final ClusterResource.Builder resource =
            ClusterResource.newBuilder().setUid(clusterUid);

    @BeforeEach
    void connect() {
        s3.createBucket(request -> request.bucket(remote));
        declare(List.of(store));
        S3Fixture.kubernetes()
                .resource(new SecretBuilder()
                        .withNewMetadata()
                        .withName(remote)
                        .withNamespace(cluster.getMetadata().getNamespace())
                        .endMetadata()
                        .withData(Map.of(
                                "accessKeyId",
                                base64(S3Fixture.alice().id()),
                                "secretAccessKey",
                                base64(S3Fixture.alice().secret())))
                        .build())
                .create();
        operator.coldTier().connect(coldStores());
        runner.add(new SurveyJob(assigned, runner, List.of(work)));
        setTiering(new Tiering("archive", null, null, null, null, null, null));
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> S3Fixture.client().coldTier().objects(storeId()) != null);
    }

    @AfterEach
    void disconnect() {
        declare(List.of());
        operator.close();
        s3.close();
    }

    @Test
    void rangeIsServedFromTheColdStoreAndRecallsOnlyItsExtent() throws Exception {
        byte[] content = put("secret-name", StoreLimits.EXTENT_BYTES + SIZE, "GLACIER_IR");
        put("hot", SIZE, "STANDARD");
        passUntil(() -> coldBytes("secret-name") == content.length);
        assertThat(coldBytes("hot")).isZero();
        assertThat(objects()).hasSize(2).allMatch(key -> key.matches("prefix/[0-9a-f/]+"));
        assertThat(read(volume, "secret-name", CallOptions.DEFAULT)).isEqualTo(content);
        assertThat(VolumeCheck.run(operator, volume.volume(), false))
                .matches(check -> check.coldExtents() == 2
                        && check.coldFaults().isEmpty()
                        && check.extents().lost() == 0);
        assertThat(DocumentedMetrics.exported(metrics.scrape()))
                .hasSize(2)
                .isSubsetOf(DocumentedMetrics.of("operator"));

        assertThat(s3.getObjectAsBytes(request ->
                                request.bucket(name).key("secret-name").range("bytes=70000-70009"))
                        .asByteArray())
                .isEqualTo(Arrays.copyOfRange(content, 70_000, 70_010));
        passUntil(() -> coldBytes("secret-name") == SIZE);
        assertThat(objects()).as("during the grace for readers").hasSize(2);
        passUntil(() -> objects().size() == 1);
        assertThat(read(volume, "secret-name", CallOptions.DEFAULT)).isEqualTo(content);

        s3.deleteObject(request -> request.bucket(remote).key(objects().get(0)));
        HttpResponse<String> refused = get("secret-name");
        assertThat(refused.statusCode()).as("although its first bytes are hot").isEqualTo(503);
        assertThat(refused.body()).contains("cold store").doesNotContain(remote);
        assertThat(get("hot").statusCode()).isEqualTo(200);
        assertThat(VolumeCheck.run(operator, volume.volume(), false).coldFaults())
                .singleElement()
                .asString()
                .contains("lacks objects");
        assertThat(VolumeCheck.run(operator, volume.volume(), false).unreadableKeys())
                .containsExactly("secret-name");
        passUntil(() -> status().problem() != null);
        assertThat(metrics.get("moorage.cold.store.healthy").gauge().value()).isZero();
    }

    @Test
    void rcloneRecallsNothingAndHasAColdFileReadOnce() throws Exception {
        byte[] content = new byte[SIZE];
        volume.put(
                PutOptions.of("listed")
                        .withAttributes(List.of(MetadataItem.newBuilder()
                                .setName(ColdPlaces.STORAGE_CLASS)
                                .setValue("GLACIER_IR")
                                .build())),
                new ByteArrayInputStream(content),
                SIZE,
                CallOptions.DEFAULT);
        put("read", SIZE, "GLACIER_IR");
        passUntil(() -> coldBytes("listed") == SIZE && coldBytes("read") == SIZE);
        String md5 = Base64.getEncoder()
                .encodeToString(MessageDigest.getInstance("MD5").digest(content));
        assertThat(S3Clients.md5ForRclone(s3, name, "listed")).isEqualTo(md5);
        assertThat(get("read").statusCode()).isEqualTo(200);
        passUntil(() -> coldBytes("read") == 0);
        pass();
        assertThat(coldBytes("listed")).isEqualTo(SIZE);

        deleteRemote(objects());
        try (S3Client other =
                S3Clients.of(S3Fixture.alice(), S3Fixture.otherServer()).build()) {
            assertThat(S3Clients.md5ForRclone(other, name, "listed")).isEqualTo(md5);
        }
    }

    @Test
    void damagedObjectIsNeitherServedNorRecalled() throws Exception {
        byte[] content = put("a", SIZE, "GLACIER");
        passUntil(() -> coldBytes("a") == SIZE);
        flipRemoteByte();
        assertThat(get("a").statusCode()).isEqualTo(503);
        setTiering(null);
        passUntil(() -> status().problem() != null);
        assertThat(coldBytes("a")).isEqualTo(SIZE);
        flipRemoteByte();
        passUntil(() -> objects().isEmpty() && status().problem() == null);
        assertThat(read(volume, "a", CallOptions.DEFAULT)).isEqualTo(content);
    }

    @Test
    void lostObjectsAreListedUntilTheyReturnOrTheirFilesGo() throws Exception {
        put("a", SIZE, "GLACIER");
        passUntil(() -> coldBytes("a") == SIZE);
        flipRemoteByte();
        assertThat(ContentCheck.step(operator, volume.volume(), "").badCopies()).isOne();
        assertThat(volume.unreadable("").entries())
                .extracting(entry -> entry.getKey())
                .containsExactly("a");
        assertThat(isLossReported()).isTrue();

        flipRemoteByte();
        passUntil(() -> !isLossReported());
        assertThat(volume.unreadable("").entries()).isEmpty();

        s3.deleteObject(request -> request.bucket(remote).key(objects().get(0)));
        assertThat(get("a").statusCode()).isEqualTo(503);
        assertThat(volume.unreadable("").entries()).as("after a read").hasSize(1);
        s3.deleteObject(request -> request.bucket(name).key("a"));
        // The read's pin has kept the file. The node sweeps slowly through the history that other tests have left.
        Command sweep = Command.newBuilder()
                .setSweepHistory(SweepHistory.newBuilder().setLimit(StoreLimits.MAX_SWEEP))
                .build();
        passUntil(() -> {
            operator.calls().submit(volume.volume().group(), sweep, CallOptions.DEFAULT);
            return !isLossReported();
        });
    }

    @Test
    void lostObjectStopsNoOffloadButABucketWithoutIdentityDoes() {
        put("a", SIZE, "GLACIER");
        passUntil(() -> coldBytes("a") == SIZE);
        deleteRemote(objects());
        put("b", SIZE, "GLACIER");
        passUntil(() -> coldBytes("b") == SIZE);

        deleteRemote(allObjects());
        pass();
        put("c", SIZE, "GLACIER");
        pass();
        pass();
        assertThat(allObjects()).isEmpty();
        assertThat(status().problem()).isNotNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void slowPlanDelaysOffloadsUnlessARestoreWaitsForThem(boolean isRestoring) {
        assigned.overfilling().setCount(name, isRestoring ? 1 : 0);
        planTime = Duration.ofSeconds(40);
        put("a", SIZE, "GLACIER");
        passUntil(() -> coldBytes("a") == SIZE);
        put("b", SIZE, "GLACIER");
        pass();
        assertThat(coldBytes("b")).isEqualTo(isRestoring ? SIZE : 0);
    }

    /** The tiering job reads the clock when it has got a plan. The time of the other jobs stays, since they include those of earlier tests. */
    private Instant readClock() {
        boolean hasPlanned = StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("makePlan")));
        return hasPlanned ? now.plus(planTime) : now;
    }

    /** Earlier releases wrote the same objects, but no identity. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void copyOfTheObjectsWorksUnderAnotherUrl(boolean hasIdentity) throws Exception {
        byte[] content = put("a", SIZE, "GLACIER");
        passUntil(() -> coldBytes("a") == SIZE);
        Extent place = extent().getPlace();
        for (String to : List.of("second", "third", "prefix")) {
            List<String> former = allObjects();
            copyRemote(hasIdentity ? former : objects(), to);
            deleteRemote(former);
            ColdStore moved = changeUrl(to);
            put(to, SIZE, "GLACIER");
            passUntil(() -> coldBytes(to) == SIZE && hasNoProblem());

            assertThat(TierTypes.storesOf(cluster)).containsExactly(moved);
            assertThat(read(volume, "a", CallOptions.DEFAULT)).isEqualTo(content);
            assertThat(allObjects())
                    .allMatch(key -> key.startsWith(to))
                    .anyMatch(key -> key.endsWith("/identity"))
                    .anyMatch(key -> key.contains(ColdObjects.directory(place)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void formerUrlStaysUntilTheCopyIsCompleteOrGivenUp(boolean isGivenUp) throws Exception {
        put("a", SIZE, "GLACIER");
        passUntil(() -> coldBytes("a") == SIZE);
        copyRemote(allObjects(), "second");
        byte[] late = put("late", SIZE + 1, "GLACIER");
        passUntil(() -> coldBytes("late") > 0);

        ColdStore moved = changeUrl("second");
        passUntil(() -> status().problem() != null);
        pass();
        pass();
        assertThat(TierTypes.storesOf(cluster)).containsExactly(moved, store);
        assertThat(cluster.getStatus().coldStores().get(1).problem()).startsWith("keep " + store.url());
        assertThat(metrics.scrape().lines())
                .as("the former bucket does not fail")
                .anyMatch(line ->
                        line.startsWith("moorage_cold_store_healthy") && line.endsWith(store.url() + "\"} 1.0"));

        if (isGivenUp) {
            changeUrl("prefix");
        } else {
            copyRemote(
                    objects().stream().filter(key -> key.startsWith("prefix")).toList(), "second");
        }
        passUntil(this::hasNoProblem);
        assertThat(TierTypes.storesOf(cluster)).containsExactly(isGivenUp ? store : moved);
        assertThat(read(volume, "late", CallOptions.DEFAULT)).isEqualTo(late);
    }

    private boolean hasNoProblem() {
        return cluster.getStatus().coldStores().stream().allMatch(each -> each.problem() == null);
    }

    private void copyRemote(List<String> keys, String prefix) {
        keys.forEach(key -> s3.copyObject(request -> request.sourceBucket(remote)
                .sourceKey(key)
                .destinationBucket(remote)
                .destinationKey(key.replaceFirst("\\w+", prefix))));
    }

    private ColdStore changeUrl(String prefix) {
        ColdStore moved = new ColdStore(
                store.name(), "s3://" + remote + "/" + prefix, store.endpoint(), null, store.credentialsSecretRef());
        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .coldStores(List.of(moved))
                .build());
        return moved;
    }

    @Test
    void copyOfTheClusterDeletesNothingUntilItsOwnerConfirms() throws Exception {
        put("a", SIZE, "GLACIER");
        put("b", SIZE, "GLACIER");
        passUntil(() -> status().bytes() == 2 * SIZE);
        assertThat(status().warning()).isNull();
        Extent ofOriginal = extent().getPlace().toBuilder()
                .setIdHigh(1)
                .setIdLow(ColdObjects.newIdLow(1000))
                .build();
        operator.coldTier().objects(storeId()).write(ofOriginal, 0, ByteString.copyFromUtf8("x"));
        List<String> before = allObjects();

        resource.setUid("copy");
        put("of the copy", SIZE, "GLACIER");
        assertThat(get("a").statusCode()).isEqualTo(200);
        passUntil(() -> coldBytes("a") == 0);
        for (int day = 0; day < 5; day++) {
            now = now.plus(Duration.ofDays(1));
            pass();
        }
        assertThat(allObjects()).isEqualTo(before);
        assertThat(status().warning()).contains(Moorage.SOLE_OWNER_ANNOTATION + "=");

        clusterUid = resource.getUid();
        resource.setConfirmation(status().warning().replaceAll(".*=", ""));
        pass();
        now = now.plus(Duration.ofDays(1));
        passUntil(() -> coldBytes("of the copy") == SIZE && objects().size() == 2 && status().warning() == null);
    }

    @Test
    void versionedBucketGetsAWarning() {
        s3.putBucketVersioning(
                request -> request.bucket(remote).versioningConfiguration(versioning -> versioning.status("Enabled")));
        passUntil(() -> status().warning() != null);
        assertThat(status().warning()).contains("versioning");
        assertThat(status().problem()).isNull();
    }

    private void deleteRemote(List<String> keys) {
        keys.forEach(key -> s3.deleteObject(request -> request.bucket(remote).key(key)));
    }

    private boolean isLossReported() {
        var record = io.moorage.protocol.v1.Volume.newBuilder()
                .setId(volume.volume().id())
                .build();
        return operator.directory()
                .presentSnapshot()
                .possibleLoss(volume.volume().group(), record)
                .isPresent();
    }

    @Test
    void dataStaysIfTheStoreDoesNotReturnWhatItGot() throws Exception {
        ObjectStore.Finder stores = coldStores();
        ObjectStore real = stores.find(storeId());
        operator.coldTier()
                .connect(id -> !id.equals(storeId())
                        ? stores.find(id)
                        : (ObjectStore) Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {ObjectStore.class},
                                (proxy, method, arguments) -> {
                                    if (method.getName().equals("write") && (int) arguments[2] > SIZE) {
                                        ((byte[]) arguments[1])[SIZE] ^= 1;
                                    }
                                    return method.invoke(real, arguments);
                                }));
        put("a", SIZE, "GLACIER");
        passUntil(() -> status().problem() != null);
        assertThat(status().problem()).contains("is damaged");
        assertThat(coldBytes("a")).isZero();
        assertThat(objects()).isEmpty();
    }

    @Test
    void removedStoreIsRememberedUntilTheDataOfADeletedVolumeIsBack() throws Exception {
        byte[] content = put("a", SIZE, "GLACIER");
        CallOptions snapshot = CallOptions.DEFAULT.withAsOfVersion(
                volume.history().createSnapshot("s", CallOptions.DEFAULT).pin().getVersion());
        s3.deleteObject(request -> request.bucket(name).key("a"));
        passUntil(() -> status().bytes() == SIZE);
        resources.clear();
        pass();
        assertThat(status().bytes()).isEqualTo(SIZE);
        assertThat(read(volume, "a", snapshot)).isEqualTo(content);

        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .coldStores(List.of())
                .build());
        assertThat(ColdStoreStatuses.secrets(cluster)).containsExactly(remote);
        passUntil(() -> cluster.getStatus().coldStores().isEmpty());
        assertThat(objects()).isEmpty();
        assertThat(read(volume, "a", snapshot)).isEqualTo(content);
    }

    @Test
    void onlyOldOrphansAndTheObjectsOfADeletedVolumeAreDeleted() throws Exception {
        put("a", SIZE, "GLACIER");
        long longAgo = ColdObjects.newIdLow(0) | StoreLimits.INLINE_IDS;
        passUntil(() -> coldBytes("a") == SIZE);
        StoredExtent extent = extent();
        ColdObjects cold = operator.coldTier().objects(storeId());
        Extent old = extent.getPlace().toBuilder().setIdLow(longAgo).build();
        Extent foreign = old.toBuilder().setOwnerId(-2).build();
        for (Extent place :
                List.of(old, foreign, extent.getPlace().toBuilder().setIdHigh(1).build())) {
            cold.write(place, 0, ByteString.copyFromUtf8("x"));
        }
        now = now.plus(Duration.ofDays(1));
        passUntil(() -> objects().size() < 4);
        assertThat(objects()).hasSize(3).noneMatch(key -> key.contains(ColdObjects.directory(old)));

        S3Fixture.resource(name).delete();
        submit(Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setForce(true)));
        passUntil(() -> objects().size() == 1);
        assertThat(objects().get(0)).contains(ColdObjects.directory(foreign));
    }

    @Test
    void oldCopyOfAColdExtentIsReleasedOnlyIfTheObjectIsGood() throws Exception {
        byte[] content = put("a", SIZE, "GLACIER");
        GroupId home = volume.volume().group();
        Volume state = state();
        StoredExtent extent = extent();
        Extent old = extent.getExtent().toBuilder()
                .setGroupId(storeId())
                .setOwnerId(state.getOwnerId())
                .setIdLow(ColdObjects.newIdLow(1000))
                .build();
        operator.coldTier().objects(storeId()).write(old, 0, ByteString.copyFrom(content));
        submit(ExtentCalls.swap(state, extent, old, System.currentTimeMillis()).toBuilder());
        submit(Command.newBuilder()
                .setHoldExtents(HoldExtents.newBuilder()
                        .setOwner(ExtentCalls.ownerOf(home, state))
                        .setReferenced(true)
                        .addExtents(extent.getExtent())));
        for (int copies : new int[] {1, 0}) {
            flipRemoteByte();
            VolumeAudit.ofColdStore(operator, snapshot(), home, state, storeId(), true)
                    .run();
            assertThat(operator.extents()
                            .list(home, state.getOwnerId(), null, 10, 0)
                            .getExtentsList())
                    .hasSize(copies);
        }
    }

    @Test
    void damagedObjectIsWrittenAnewFromACopyThatAGroupStillHas() throws Exception {
        byte[] content = put("a", SIZE, "GLACIER");
        GroupId home = volume.volume().group();
        StoredExtent hot = extent();
        assertThat(hot.hasPlace())
                .as("the groups share their nodes, so it is at home")
                .isFalse();
        passUntil(() -> coldBytes("a") == SIZE);
        // The former copy stays on the disks for its readers.
        Extent spare =
                hot.getExtent().toBuilder().setIdLow(StoreLimits.INLINE_IDS).build();
        GroupSnapshot group = snapshot().group(home).orElseThrow();
        ExtentSource.Builder source = ExtentSource.newBuilder()
                .setGroupId(home.toBytes())
                .addExtents(
                        hot.getExtent().toBuilder().setOwnerId(volume.volume().id()));
        group.members().forEach(member -> source.addAddresses(member.getServiceAddress()));
        submit(Command.newBuilder()
                .setHoldExtents(HoldExtents.newBuilder()
                        .setOwner(ExtentCalls.ownerOf(home, state()))
                        .setReferenced(true)
                        .setSource(source)
                        .addExtents(spare)));
        operator.extents().awaitCopies(group, ExtentCalls.ownerOf(home, state()), List.of(spare));
        List<String> damaged = objects();
        flipRemoteByte();

        now = now.plus(Duration.ofDays(1));
        passUntil(() -> coldBytes("a") == SIZE && Collections.disjoint(objects(), damaged));
        assertThat(read(volume, "a", CallOptions.DEFAULT)).isEqualTo(content);
    }

    @Test
    void auditFindsExtentsWhoseMoveARecoveredGroupForgot() throws Exception {
        byte[] content = put("a", SIZE, "GLACIER");
        passUntil(() -> coldBytes("a") == SIZE);
        Extent cold = extent().getPlace();
        misplace(volume.volume().group().toBytes());
        passUntil(() -> extent().getPlace().equals(cold));
        misplace(storeId());
        passUntil(() -> extent().getPlace().equals(cold));

        setTiering(null);
        passUntil(() -> objects().isEmpty());
        Extent hot = extent().getPlace();
        misplace(storeId());
        passUntil(() -> extent().getPlace().equals(hot));
        assertThat(read(volume, "a", CallOptions.DEFAULT)).isEqualTo(content);
    }

    /** Lets the home group name a copy that does not exist, and forget to release the real one. Makes an audit due. */
    private void misplace(ByteString place) {
        StoredExtent extent = extent();
        long version = submit(Command.newBuilder()
                        .setMoveExtents(MoveExtents.newBuilder()
                                .setListedAtMs(System.currentTimeMillis())
                                .addExtents(MovedExtent.newBuilder()
                                        .setExtent(extent.getExtent())
                                        .setFrom(extent.getPlace())
                                        .setTo(extent.getPlace().toBuilder()
                                                .setGroupId(place)
                                                .setIdLow(now.toEpochMilli())))))
                .getVersion();
        submit(Command.newBuilder()
                .setConfirmReleases(ConfirmReleases.newBuilder()
                        .setGroupId(extent.getPlace().getGroupId())
                        .setThrough(version | 4095)));
        now = now.plus(Duration.ofDays(1));
    }

    @Test
    void lifecycleOffloadsVersionsAndRestoreObjectRecalls() throws Exception {
        s3.putBucketVersioning(
                request -> request.bucket(name).versioningConfiguration(versioning -> versioning.status("Enabled")));
        byte[] first = put("a", SIZE + 1, "STANDARD");
        String firstId = s3.headObject(request -> request.bucket(name).key("a")).versionId();
        put("a", SIZE, "STANDARD");
        LifecycleRule rule = LifecycleRule.builder()
                .id("old")
                .status("Enabled")
                .filter(filter -> filter.prefix("a"))
                .transitions(
                        Transition.builder().days(0).storageClass("GLACIER").build(),
                        Transition.builder()
                                .date(Instant.parse("2999-01-01T00:00:00Z"))
                                .storageClass("DEEP_ARCHIVE")
                                .build())
                .noncurrentVersionTransitions(NoncurrentVersionTransition.builder()
                        .noncurrentDays(0)
                        .storageClass("STANDARD_IA")
                        .build())
                .build();
        s3.putBucketLifecycleConfiguration(
                request -> request.bucket(name).lifecycleConfiguration(rules -> rules.rules(rule)));
        passUntil(() -> status().bytes() == 2 * SIZE + 1);
        assertThat(s3.getBucketLifecycleConfiguration(request -> request.bucket(name))
                        .rules())
                .containsExactly(rule);
        assertThat(s3.listObjectVersions(request -> request.bucket(name)).versions())
                .extracting(ObjectVersion::storageClassAsString)
                .containsExactly("GLACIER", "STANDARD_IA");
        assertThat(s3.getObjectAsBytes(request -> request.bucket(name).key("a").versionId(firstId))
                        .asByteArray())
                .isEqualTo(first);

        assertThat(restore()).isEqualTo(202);
        assertThat(s3.headObject(request -> request.bucket(name).key("a")).restore())
                .isEqualTo("ongoing-request=\"true\"");
        passUntil(() -> coldBytes("a") == 0);
        assertThat(s3.headObject(request -> request.bucket(name).key("a")).restore())
                .startsWith("ongoing-request=\"false\", expiry-date=");
        assertThat(restore()).isEqualTo(200);
    }

    @ParameterizedTest
    @CsvSource({"CODEC_LZ4, 0, false", "CODEC_NONE, 1, false", "CODEC_ZSTD, 1, true"})
    void everyFormIsOffloadedAndOnlyANewKeyFetchesIt(Codec codec, int keyGeneration, boolean deduplicate)
            throws Exception {
        FormPolicy.Builder form = FormPolicy.newBuilder()
                .setCodec(codec)
                .setLevel(1)
                .setKeyGeneration(keyGeneration)
                .setDeduplicate(deduplicate)
                .setChunkKey(ByteString.copyFromUtf8(name));
        rewrite(form);
        String text = new Random(1)
                .longs(20_000)
                .mapToObj(number -> "confidential " + number)
                .collect(Collectors.joining());
        for (String key : List.of("a", "twin")) {
            s3.putObject(
                    request -> request.bucket(name).key(key).storageClass("GLACIER"), RequestBody.fromString(text));
        }
        passUntil(() -> coldBytes("a") + coldBytes("twin") == 2L * text.length());
        assertThat(s3.getObjectAsBytes(
                                request -> request.bucket(remote).key(objects().get(0)))
                        .asByteArray())
                .asString(StandardCharsets.ISO_8859_1)
                .matches(stored -> stored.contains("confidential") == (keyGeneration == 0));

        rewrite(form.setCodec(Codec.CODEC_ZSTD).setLevel(2).setDeduplicate(true));
        assertThat(coldBytes("a")).isEqualTo(text.length());
        assertThat(read(volume, "twin", CallOptions.DEFAULT))
                .asString(StandardCharsets.UTF_8)
                .isEqualTo(text);
        List<String> former = objects();
        rewrite(form.setKeyGeneration(2));
        assertThat(coldBytes("a")).isZero();
        passUntil(() -> coldBytes("a") == text.length() && Collections.disjoint(objects(), former));

        s3.putObject(request -> request.bucket(name).key("new"), RequestBody.fromString(text));
        assertThat(coldBytes("new")).as("new files use no cold chunks").isZero();
        assertThat(s3.getObjectAsBytes(request -> request.bucket(name).key("a").range("bytes=200000-399999"))
                        .asUtf8String())
                .isEqualTo(text.substring(200_000, 400_000));
        setTiering(null);
        passUntil(() -> objects().isEmpty());
        assertThat(get("twin").body()).isEqualTo(text);
        assertThat(VolumeCheck.run(operator, volume.volume(), false)
                        .references()
                        .getFaultsList())
                .isEmpty();
    }

    @Test
    void aMountWritesIntoAColdFileUntilItsExtentsAreInPages() throws Exception {
        byte[] content = put("a", 4 * SIZE, "GLACIER_IR");
        passUntil(() -> coldBytes("a") == content.length);
        TestControlPlane.changeSettings(operator, name, spec -> spec.setMountable(true));
        MountCalls mount = new MountCalls(S3Fixture.api(), S3Fixture.alice(), name, "");
        long root = await().atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(AssertionError.class)
                .until(mount::open, id -> id != 0);
        long file = mount.lookup(root, "a").getPosix().getFileId();
        Random random = new Random(2);
        for (int i = 0; i < 70; i++) {
            byte[] part = new byte[1000];
            random.nextBytes(part);
            int at = random.nextInt(content.length - part.length);
            mount.write(file, at, part);
            System.arraycopy(part, 0, content, at, part.length);
        }
        assertThat(coldBytes("a")).isPositive().isLessThan(content.length);
        pass();
        pass();
        assertThat(mount.read(file, 0, content.length)).isEqualTo(content);

        setTiering(null);
        passUntil(() -> coldBytes("a") == 0 && objects().isEmpty());
        assertThat(read(volume, "a", CallOptions.DEFAULT)).isEqualTo(content);
        assertThat(VolumeCheck.run(operator, volume.volume(), false)
                        .references()
                        .getFaultsList())
                .isEmpty();
    }

    private void rewrite(FormPolicy.Builder form) throws Exception {
        TestControlPlane.changeSettings(operator, name, spec -> spec.setForm(form));
        FormRewrite rewrite = new FormRewrite(operator, volume.volume().group(), state());
        rewrite.run(Pace.UNLIMITED);
        assertThat(state().getOutdatedExtents()).isZero();
    }

    private Volume state() {
        return operator.volumes(volume.volume().group(), CallOptions.DEFAULT).stream()
                .filter(each -> each.getId() == volume.volume().id())
                .findFirst()
                .orElseThrow();
    }

    private int restore() {
        return s3.restoreObject(request -> request.bucket(name)
                        .key("a")
                        .restoreRequest(restore -> restore.days(1).glacierJobParameters(job -> job.tier("Bulk"))))
                .sdkHttpResponse()
                .statusCode();
    }

    private void declare(List<ColdStore> stores) {
        cluster = S3Fixture.cluster().edit(edited -> {
            edited.setSpec(StorageClusterSpecBuilder.builder(edited.getSpec())
                    .coldStores(stores)
                    .build());
            return edited;
        });
    }

    private void setTiering(Tiering tiering) {
        resources
                .get(0)
                .setSpec(VolumeSpecBuilder.builder(resources.get(0).getSpec())
                        .tiering(tiering)
                        .build());
    }

    private ClusterSnapshot snapshot() {
        return new ClusterSnapshot(operator.admin().describe(PATIENCE));
    }

    private ObjectStore.Finder coldStores() {
        return new ColdTargets(
                id -> {
                    for (ColdStore each : TierTypes.storesOf(cluster)) {
                        if (TierPolicies.id(cluster, each).equals(id)) {
                            return Optional.of(assigned.stores().target(credentials.coldStore(cluster, each)));
                        }
                    }
                    return Optional.empty();
                },
                assigned::coldStoreAddress);
    }

    /** Lets ten minutes pass, assigns as the operator does, and makes all steps that are due. */
    private void pass() {
        now = now.plus(Places.COLD_GRACE);
        ClusterAccess.Builder access = ClusterAccess.newBuilder()
                .addAllNodes(operator.admin().addresses())
                .setBytesPerSecond(50 << 20);
        access.setResource(resource);
        for (ColdStore each : TierTypes.storesOf(cluster)) {
            access.addColdStoresBuilder()
                    .setId(TierPolicies.id(cluster, each))
                    .setName(each.name())
                    .setDeclared(cluster.getSpec().coldStores().contains(each))
                    .getLocationBuilder()
                    .setUrl(each.url());
        }
        assigned.update(MoverAssignment.newBuilder()
                .setAccess(access)
                .setUpkeep(UpkeepWishes.of(cluster, resources, snapshot(), now))
                .build());
        for (runner.dispatch(); !steps.isEmpty(); runner.dispatch()) {
            steps.remove().run();
        }
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .coldStores(statuses.status(cluster, work.survey()))
                .build());
    }

    private void passUntil(BooleanSupplier condition) {
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .atMost(PATIENCE)
                .until(() -> {
                    pass();
                    return condition.getAsBoolean();
                });
    }

    private ColdStoreStatus status() {
        return cluster.getStatus().coldStores().get(0);
    }

    private ByteString storeId() {
        return ColdPlaces.id(store.name(), store.url());
    }

    private Result submit(Command.Builder command) {
        return operator.calls().submit(volume.volume(), command, CallOptions.DEFAULT);
    }

    private StoredExtent extent() {
        return operator.extents()
                .list(volume.volume().group(), volume.volume().id(), null, 1, 0)
                .getExtents(0);
    }

    private byte[] put(String key, int size, String storageClass) {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        s3.putObject(
                request -> request.bucket(name).key(key).storageClass(storageClass), RequestBody.fromBytes(content));
        return content;
    }

    private long coldBytes(String key) {
        return volume.stat(key, CallOptions.DEFAULT).orElseThrow().getColdBytes();
    }

    /** Reads as the operator does, which recalls nothing. */
    private static byte[] read(VolumeStore from, String key, CallOptions call) throws IOException {
        try (EntryReader reader = from.open(key, call).orElseThrow()) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            reader.transferTo(0, reader.entry().getSize(), bytes);
            return bytes.toByteArray();
        }
    }

    private HttpResponse<String> get(String key) throws Exception {
        return http.send(
                S3Fixture.apiRequest("/storage/volumes/" + name + "/files/" + key)
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    /** Returns the objects that hold extents. */
    private List<String> objects() {
        return allObjects().stream()
                .filter(key -> !key.matches("\\w+/(stores|clusters)/.*"))
                .toList();
    }

    private List<String> allObjects() {
        return s3.listObjectsV2(request -> request.bucket(remote)).contents().stream()
                .map(S3Object::key)
                .toList();
    }

    private void flipRemoteByte() {
        String key = objects().get(0);
        byte[] bytes =
                s3.getObjectAsBytes(request -> request.bucket(remote).key(key)).asByteArray();
        bytes[bytes.length / 2] ^= 1;
        s3.putObject(request -> request.bucket(remote).key(key), RequestBody.fromBytes(bytes));
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
