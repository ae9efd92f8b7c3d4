package io.moorage.backup.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.moorage.backup.replication.ReplicationSender.SendPolicy;
import io.moorage.backup.replication.ReplicationSender.SendResult;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.replication.WriteLeases;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.TargetLocation;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.BeginRound;
import io.moorage.protocol.v1.BucketScan;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.ReplicationRound;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.UnsentKey;
import io.moorage.testkit.OneNodeCluster;
import io.moorage.testkit.ScriptedServer.Response;
import io.moorage.testkit.SparseBucket;
import io.moorage.testkit.SparseBucket.Stored;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import software.amazon.awssdk.services.s3.S3Client;

/** Replicates to buckets that behave like those of Amazon, R2, B2 and MinIO. */
class BucketMirrorTest {
    private static final int IN_PARTS = (8 << 20) + 1;
    private static final Precondition ALWAYS = Precondition.getDefaultInstance();

    @RegisterExtension
    static final OneNodeCluster CLUSTER = new OneNodeCluster();

    private SparseBucket bucket;
    private VolumeStore volume;

    @BeforeEach
    void start() throws IOException {
        bucket = new SparseBucket();
        volume = CLUSTER.newVolume();
        volume.replication().update(own -> RoleChanges.declarePrimary(own, "", 0));
        put("z", 1, "");
    }

    @AfterEach
    void stop() throws IOException {
        bucket.close();
    }

    private void put(String key, int size, String tags) throws IOException {
        List<MetadataItem> attributes = tags.isEmpty()
                ? List.of()
                : List.of(MetadataItem.newBuilder()
                        .setName("s3.tags")
                        .setValue(tags)
                        .build());
        PutOptions options = new PutOptions(
                key,
                "",
                List.of(),
                Precondition.getDefaultInstance(),
                List::of,
                () -> attributes,
                ObjectLock.getDefaultInstance());
        volume.put(options, new ByteArrayInputStream(new byte[size]), size, CallOptions.DEFAULT);
    }

    private BucketMirror mirror() throws IOException {
        return new BucketMirror(connect(), "bucket");
    }

    private S3Client connect() throws IOException {
        TargetLocation location = new TargetLocation(
                "s3://bucket",
                Optional.of(bucket.endpoint()),
                Optional.empty(),
                Map.of(Credential.ACCESS_KEY_ID, "id", Credential.SECRET_ACCESS_KEY, "secret"));
        return location.openS3();
    }

    /** The details of the unsent keys, and why objects lack their tags. */
    private record Shortfall(Map<String, String> keys, Optional<String> tags) {
        static final Shortfall NONE = new Shortfall(Map.of(), Optional.empty());
    }

    /** Runs a round as a restarted operator would. */
    private Shortfall send() throws IOException, InterruptedException {
        try (BucketMirror mirror = mirror()) {
            assertThat(new ReplicationSender(CLUSTER.client(), volume.volume()).send(mirror, new SendPolicy(true, 0)))
                    .isEqualTo(SendResult.DONE);
            return new Shortfall(
                    volume.replication().read().getReplication().getBase().getUnsent().getKeysList().stream()
                            .collect(Collectors.toMap(UnsentKey::getKey, UnsentKey::getDetail)),
                    Optional.of(mirror.tagsRefusal()).filter(reason -> !reason.isEmpty()));
        }
    }

    private void compareTwoDaysLater() throws Exception {
        bucket.now = bucket.now.plus(Duration.ofDays(2));
        put("passing", 1, "");
        volume.delete("passing", ALWAYS, CallOptions.DEFAULT);
        send();
        compare(Instant.now());
        bucket.now = bucket.now.plusSeconds(1);
    }

    private ReplicationSender compare(Instant now) throws Exception {
        ReplicationSender sender = new ReplicationSender(CLUSTER.client(), volume.volume());
        try (BucketMirror mirror = mirror();
                BucketReader reader = new BucketReader(connect(), "bucket", Pace.UNLIMITED)) {
            sender.comparison().step(reader, () -> now);
            sender.send(mirror, new SendPolicy(true, 0));
        }
        return sender;
    }

    private void forceFullCopy() {
        volume.replication().update(own -> own.toBuilder().clearBase().build());
    }

    @Test
    void bucketWithDataBehindEmptyPagesIsNotClaimed() {
        bucket.add("foreign");
        assertThatThrownBy(this::send).hasMessageContaining("did not come from this volume");
        assertThat(bucket.objects).containsOnlyKeys("foreign");
    }

    @Test
    void bucketWhoseListingCannotContinueIsNotClaimed() {
        bucket.refusals = request -> Optional.of(SparseBucket.page("", true, ""))
                .filter(page -> request.query().containsKey("list-type"));
        assertThatThrownBy(this::send).hasMessageContaining("cut a listing short");
        assertThat(bucket.objects).isEmpty();
    }

    @Test
    void objectsAndUploadsBehindEmptyPagesAreFound() throws Exception {
        bucket.uploads.put("interrupted", new Stored("large", ""));
        put("large", IN_PARTS, "");
        send();
        assertThat(bucket.uploads).isEmpty();

        compareTwoDaysLater();
        volume.delete("large", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
        bucket.uploads.put("abandoned", new Stored("gone", ""));
        forceFullCopy();
        send();
        assertThat(bucket.objects).containsOnlyKeys(BucketMirror.MARKER, "z");
        assertThat(bucket.uploads).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"501, NotImplemented, 1", "400, InvalidArgument, 1", "403, AccessDenied, " + IN_PARTS})
    void refusedTagsAreLeftOutAndReported(int status, String code, int size) throws Exception {
        bucket.refusals = request -> Optional.of(Response.error(status, code, "Unsupported header x-amz-tagging"))
                .filter(refusal -> request.headers().containsKey("x-amz-tagging"));
        put("tagged", size, "k=v");
        assertThat(send().tags().orElseThrow()).contains(code);
        assertThat(bucket.objects).containsKeys("tagged", "z");
        assertThat(bucket.objects.get("tagged").content().size()).isEqualTo(size);

        bucket.refusals = request -> Optional.empty();
        assertThat(send().tags()).as("the object still lacks them").isPresent();
        forceFullCopy();
        assertThat(send()).isEqualTo(Shortfall.NONE);
        assertThat(bucket.objects.get("tagged").tags()).isEqualTo("k=v");
    }

    @ParameterizedTest
    @CsvSource({"400, XMinioInvalidObjectName", "403, AccessDenied", "409, XMinioObjectExistsAsDirectory"})
    void refusedKeysAreReportedAndTriedAgain(int status, String code) throws Exception {
        bucket.refusals = request -> Optional.of(Response.error(status, code, "no"))
                .filter(refusal -> request.path().contains("bad"));
        put("bad \"ü\"", 1, "k=v");
        put("bad too", 1, "");
        Shortfall shortfall = send();
        assertThat(shortfall.keys()).containsOnlyKeys("bad \"ü\"", "bad too");
        assertThat(shortfall.keys().get("bad too")).contains(code);
        assertThat(shortfall.tags()).isEmpty();
        assertThat(bucket.objects).containsOnlyKeys(BucketMirror.MARKER, "z");
        String marker = bucket.objects.get(BucketMirror.MARKER).content().toStringUtf8();
        assertThat(TextFormat.parse(marker, ReplicationState.class).hasBase())
                .as("earlier releases read the marker")
                .isTrue();
        assertThat(send()).isEqualTo(shortfall);

        volume.delete("bad too", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
        assertThat(send().keys()).as("the bucket has no such object").doesNotContainKey("bad too");

        bucket.refusals = request -> Optional.empty();
        put("y", 1, "");
        assertThat(send()).isEqualTo(Shortfall.NONE);
        assertThat(bucket.objects).containsOnlyKeys(BucketMirror.MARKER, "bad \"ü\"", "y", "z");
    }

    @Test
    void refusalsInTheMarkerOfAnEarlierReleaseAreTriedAgain() throws Exception {
        send();
        bucket.objects.remove("z");
        bucket.objects
                .get(BucketMirror.MARKER)
                .parts()
                .put(2, ByteString.copyFromUtf8("# refused: {\"tags\":\"\",\"keys\":{\"z\":\"AccessDenied\"}}\n"));
        assertThat(send()).isEqualTo(Shortfall.NONE);
        assertThat(bucket.objects).containsKey("z");
    }

    @ParameterizedTest
    @CsvSource({"bad", "zz bad"})
    void formerNameStaysWhileTheNewOneIsRefused(String name) throws Exception {
        send();
        bucket.refusals = request -> Optional.of(Response.error(403, "AccessDenied", "no"))
                .filter(refusal -> request.path().endsWith("bad"));
        volume.rename(
                "z", name, Precondition.getDefaultInstance(), Precondition.getDefaultInstance(), CallOptions.DEFAULT);
        assertThat(send().keys()).containsOnlyKeys("z", name);
        assertThat(bucket.objects).containsKey("z");

        bucket.refusals = request -> Optional.empty();
        send();
        assertThat(send()).isEqualTo(Shortfall.NONE);
        assertThat(bucket.objects).containsOnlyKeys(BucketMirror.MARKER, name);
    }

    @Test
    void formerNamesOutliveAFullCopyAndForeignObjectsOutliveTheirDeletion() throws Exception {
        int files = UnsentKeys.MAX_KEYS / 5 + 2;
        for (int i = 0; i < files; i++) {
            put("old" + i, 1, "");
        }
        send();
        compareTwoDaysLater();
        assertThat(bucket.requests)
                .as("the listing suffices for old objects")
                .noneMatch(request ->
                        request.method().equals("HEAD") && request.path().contains("old"));
        bucket.add("foreign");
        String skipped = "x".repeat(1025);
        for (int i = 0; i < files; i++) {
            volume.rename("old" + i, skipped + i, ALWAYS, ALWAYS, CallOptions.DEFAULT);
        }
        send();
        forceFullCopy();
        send();
        assertThat(bucket.objects).hasSize(files + 3);

        for (int i = 0; i < files; i++) {
            volume.delete(skipped + i, ALWAYS, CallOptions.DEFAULT);
        }
        assertThat(send()).isEqualTo(Shortfall.NONE);
        assertThat(bucket.objects).containsOnlyKeys(BucketMirror.MARKER, "foreign", "z");
    }

    @Test
    void renamesBeyondTheMemoryForHintsHaveSuccessors() throws Exception {
        put("log", 2, "");
        send();
        long from = volume.replication().read().getReplication().getBase().getVersion();
        volume.rename("z", "a", ALWAYS, ALWAYS, CallOptions.DEFAULT);
        volume.rename("log", "log.1", ALWAYS, ALWAYS, CallOptions.DEFAULT);
        put("log", 3, "");
        long to = volume.replication()
                .update(own ->
                        own.toBuilder().setPending(WriteLeases.newCheckpoint(0)).build())
                .getPending()
                .getVersion();
        assertThat(new ChangedKeys(volume, CLUSTER.client().kv(volume.volume()), 1).between(from, to, ""))
                .toIterable()
                .map(key -> key.key() + ">" + key.successor())
                .containsExactly("a>", "log>log.1", "log.1>", "z>a");
    }

    @Test
    void comparisonMendsLostObjectsAndKeepsForeignOnes() throws Exception {
        send();
        bucket.objects.remove("z");
        bucket.add("foreign");
        Instant now = Instant.now();
        ReplicationSender sender = compare(now);
        assertThat(bucket.objects).containsKeys("z", "foreign");
        BucketScan scan = lastComparison();
        assertThat(scan.getDiffering()).isEqualTo(1);
        assertThat(scan.getFirstForeign()).isEqualTo("foreign");
        assertThat(sender.comparison().isDue(now.plus(Duration.ofHours(23)))).isFalse();
        assertThat(sender.comparison().isDue(now.plus(Duration.ofDays(1)))).isTrue();
    }

    @Test
    void archivedObjectsStayUnverifiedUntilTheyAreSentAgain() throws Exception {
        put("archived", 1, "");
        send();
        bucket.archived.add("archived");
        bucket.objects.remove("z");
        compare(Instant.now());
        assertThat(bucket.objects).as("the comparison has passed it").containsKey("z");
        assertThat(lastComparison().getDiffering()).isEqualTo(1);
        assertThat(lastComparison().getUnverified()).isEqualTo(1);

        // The objects are old enough to be trusted by the second of these comparisons.
        compareTwoDaysLater();
        bucket.requests.clear();
        compareTwoDaysLater();
        assertThat(lastComparison().getUnverified()).isEqualTo(1);
        assertThat(bucket.requests).noneMatch(request -> request.path().contains("archived"));

        bucket.archived.clear();
        bucket.objects.remove("archived");
        compareTwoDaysLater();
        assertThat(bucket.objects).containsKey("archived");
        assertThat(lastComparison().getUnverified()).isZero();
    }

    @Test
    void archivedObjectThatIsOlderThanItsFileIsSentAgain() throws Exception {
        bucket.now = Instant.now().minus(Duration.ofHours(1));
        send();
        bucket.archived.add("z");
        compare(Instant.now());
        assertThat(lastComparison().getDiffering()).isEqualTo(1);
        assertThat(lastComparison().getUnverified()).isZero();
    }

    private BucketScan lastComparison() {
        return volume.replication().read().getReplication().getBucket().getLast();
    }

    @Test
    void tooManyRefusalsStopTheRoundAndNoneIsForgotten() throws Exception {
        bucket.refusals = request -> Optional.of(Response.error(403, "AccessDenied", "no"))
                .filter(refusal -> request.path().contains("bad"));
        for (int i = 0; i <= UnsentKeys.MAX_KEYS; i++) {
            put("bad" + i, 1, "");
        }
        assertThatThrownBy(this::send).hasMessageContainingAll("cannot send 'bad", "AccessDenied", "100 other keys");
        bucket.refusals = request -> Optional.empty();
        // A round retries unsent keys for a limited time, so a busy machine needs several rounds.
        Shortfall left = send();
        for (int round = 0; round < UnsentKeys.MAX_KEYS && !left.equals(Shortfall.NONE); round++) {
            left = send();
        }
        assertThat(left).isEqualTo(Shortfall.NONE);
        assertThat(bucket.objects).hasSize(UnsentKeys.MAX_KEYS + 3);
    }

    /** What the user does about the files that have stopped the replication. */
    enum Remedy {
        DELETE_ALL,
        DELETE_THE_FIRST,
        RENAME_ALL
    }

    @ParameterizedTest
    @EnumSource
    void replicationResumesWhenRefusedFilesAreGone(Remedy remedy) throws Exception {
        send();
        bucket.refusals = request -> Optional.of(Response.error(403, "AccessDenied", "no"))
                .filter(refusal -> request.path().contains("bad"));
        // Long keys fill the list sooner.
        List<String> keys = IntStream.range(10, 40)
                .mapToObj(i -> "bad" + i + "x".repeat(900))
                .toList();
        for (String key : keys) {
            put(key, 1, "");
        }
        assertThatThrownBy(this::send).hasMessageContaining("replication waits");
        assertThatThrownBy(this::send).hasMessageContaining("replication waits");

        int gone = remedy == Remedy.DELETE_THE_FIRST ? keys.size() / 2 : keys.size();
        for (String key : keys.subList(0, gone)) {
            if (remedy == Remedy.RENAME_ALL) {
                volume.rename(key, key.replace("bad", "good"), ALWAYS, ALWAYS, CallOptions.DEFAULT);
            } else {
                volume.delete(key, ALWAYS, CallOptions.DEFAULT);
            }
        }
        put("later", 1, "");
        bucket.requests.clear();

        assertThat(send().keys()).as("the stopped round ends incomplete").isNotEmpty();
        assertThat(send().keys()).containsOnlyKeys(keys.subList(gone, keys.size()));
        assertThat(bucket.objects).containsKey("later").hasSize(remedy == Remedy.RENAME_ALL ? gone + 3 : 3);
        assertThat(bucket.requests)
                .as("no full copy")
                .noneMatch(request -> request.path().endsWith("/z"));

        bucket.refusals = request -> Optional.empty();
        for (int round = 0;
                volume.replication().read().getReplication().getBase().hasUnsent();
                round++) {
            assertThat(round).isLessThan(keys.size());
            put("later", 1, "");
            send();
        }
        assertThat(bucket.objects).hasSize(3 + keys.size() - (remedy == Remedy.RENAME_ALL ? 0 : gone));
    }

    @Test
    void filesThatAreDeletedAfterARefusedRenameStillCountAsCopies() throws Exception {
        for (int i = 0; i < 30; i++) {
            put("old/" + i + "x".repeat(900), 1, "");
        }
        send();
        long copies = volume.replication().read().getReplication().getBase().getEntries();
        bucket.refusals = request -> Optional.of(Response.error(403, "AccessDenied", "no"))
                .filter(refusal -> request.path().contains("bad"));
        volume.rename("old/", "bad/", ALWAYS, ALWAYS, CallOptions.DEFAULT);
        assertThatThrownBy(this::send).hasMessageContaining("replication waits");
        for (int i = 0; i < 30; i++) {
            volume.delete("bad/" + i + "x".repeat(900), ALWAYS, CallOptions.DEFAULT);
        }
        send();
        // The guard against mass deletions compares the next round with this count.
        assertThat(volume.replication().read().getReplication().getBase().getEntries())
                .isEqualTo(copies);
    }

    @Test
    void replicationResumesWhenAFileThatAlwaysFailsIsGone() throws Exception {
        bucket.refusals = request -> Optional.of(Response.error(507, "XMinioStorageFull", "no"))
                .filter(refusal -> request.query().containsKey("partNumber"));
        put("huge", IN_PARTS, "");
        ReplicationSender sender = new ReplicationSender(CLUSTER.client(), volume.volume());
        SendPolicy policy = new SendPolicy(false, 0);
        try (BucketMirror mirror = mirror()) {
            for (int attempt = 0; attempt < 4; attempt++) {
                assertThatThrownBy(() -> sender.send(mirror, policy)).hasMessageContaining("cannot send 'huge'");
            }
            volume.delete("huge", ALWAYS, CallOptions.DEFAULT);
            sender.send(mirror, policy);
        }
        assertThat(send()).isEqualTo(Shortfall.NONE);
        assertThat(bucket.objects).containsOnlyKeys(BucketMirror.MARKER, "z");
        assertThat(bucket.uploads).isEmpty();
    }

    @Test
    void markerIsWrittenSeldomAndWaitsForTheRateLimit() throws Exception {
        AtomicLong nextWrite = new AtomicLong(System.nanoTime());
        bucket.refusals = request -> {
            if (request.method().equals("PUT")) {
                if (System.nanoTime() - nextWrite.get() < 0) {
                    return Optional.of(
                            Response.error(429, "ServiceUnavailable", "Reduce your rate for the same object."));
                }
                nextWrite.set(System.nanoTime() + Duration.ofSeconds(1).toNanos());
            }
            return Optional.empty();
        };
        try (BucketMirror mirror = mirror()) {
            BeginRound begin = BeginRound.newBuilder()
                    .setSender(ReplicationState.newBuilder().setLineage(1))
                    .setRound(ReplicationRound.newBuilder().setBaseId(1))
                    .build();
            ReplicationState session = mirror.begin(begin);
            mirror.passBatch(session, begin.getRound());
            mirror.commit(session, begin.getRound());
        }
        assertThat(bucket.requests)
                .filteredOn(request -> request.method().equals("PUT"))
                .hasSize(2);
    }
}
