package io.moorage.it.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.CountingInputStream;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.backup.replication.BucketMirror;
import io.moorage.backup.replication.BucketReader;
import io.moorage.backup.replication.ReplicationSender;
import io.moorage.backup.replication.ReplicationSender.SendPolicy;
import io.moorage.backup.replication.ReplicationSender.SendResult;
import io.moorage.backup.replication.StandbyConnection;
import io.moorage.backup.replication.StandbyTarget;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.SiteTypes.ReplicateTo;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.objectstore.TargetLocation;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.ChangeRetention;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.GrantLease;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvPut;
import io.moorage.protocol.v1.Original;
import io.moorage.protocol.v1.PosixChange;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.StandbyRequest;
import io.moorage.protocol.v1.StandbyResponse;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestTree;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ReplicationConfiguration;
import software.amazon.awssdk.services.s3.model.ReplicationRule;
import software.amazon.awssdk.services.s3.model.Tag;

/** Replicates between volumes of one cluster, over its REST and S3 APIs and a link that fails on demand. */
@ExtendWith(S3Fixture.class)
class SecondSiteTest {
    private static final CallOptions CALL = CallOptions.DEFAULT;
    private static final Precondition ALWAYS = Precondition.getDefaultInstance();
    private static final SendPolicy ANY_LAG = new SendPolicy(false, 0);
    private static final int LARGE = 9 << 20;
    private static final AtomicInteger NAMES = new AtomicInteger();

    private final S3Client s3 = S3Clients.alice();
    private final VolumeStore a = newVolume();
    private final VolumeStore b = newVolume();
    private final AtomicLong sentBytes = new AtomicLong();
    private final List<StandbyRequest> delivered = new CopyOnWriteArrayList<>();
    private volatile Predicate<StandbyRequest> losesRequest = request -> false;
    private volatile Predicate<StandbyRequest> losesAnswer = request -> false;

    @BeforeEach
    void pair() throws IOException {
        promote(a, "", 0);
        demote(b);
        put(a, "kept", 100_000);
    }

    @AfterEach
    void close() {
        s3.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void renamesAppendsAndTagsDoNotSendFilesAgain(boolean hasFeed) throws Exception {
        S3Fixture.client()
                .calls()
                .submit(
                        a.volume(),
                        Command.newBuilder()
                                .setUpdateVolume(UpdateVolume.newBuilder()
                                        .setSpec(a.replication().read().getSpec().toBuilder()
                                                .setChanges(ChangeRetention.newBuilder()
                                                        .setOff(!hasFeed)))),
                        CALL);
        put(a, "dir/one", 200_000);
        put(a, "dir/empty", 0);
        put(a, "log", 300_000);
        a.makeDirectory("dir/sub/", ALWAYS, CALL);
        s3.putObject(
                request -> request.bucket(name(a))
                        .key("sealed")
                        .serverSideEncryption("AES256")
                        .metadata(Map.of("by", "ada")),
                RequestBody.fromString("secret"));
        sync(a, b);
        assertThat(s3.getObjectAsBytes(request -> request.bucket(name(b)).key("sealed"))
                        .asUtf8String())
                .isEqualTo("secret");

        a.rename("dir/", "moved/", ALWAYS, ALWAYS, CALL);
        a.append("log", "", ALWAYS, new ByteArrayInputStream(new byte[10]), 10, CALL);
        s3.putObjectTagging(request -> request.bucket(name(a))
                .key("kept")
                .tagging(tags -> tags.tagSet(Tag.builder().key("k").value("v").build())));
        assertThat(sender(a).backlog(a.replication().read())).isEqualTo(new ReplicationSender.Backlog(8, 600_010));
        assertThat(sync(a, b)).isLessThan(100);
        assertThat(sender(a).backlog(a.replication().read()).entries()).isZero();
    }

    @Test
    void mountableVolumesKeepTypesFieldsAndHoles() throws Exception {
        sync(a, b);
        TestControlPlane.changeSettings(S3Fixture.client(), name(b), spec -> spec.setMountable(true));
        TestTree tree = new TestTree(S3Fixture.client(), a).withSamples();
        assertThat(sync(a, b)).as("bytes of parts that are not all hole").isLessThan(TestTree.SPARSE_BYTES * 3 / 4);
        assertThat(TestTree.describe(b))
                .usingRecursiveComparison()
                .ignoringFields("kept")
                .isEqualTo(TestTree.describe(a));
        assertThat(TestTree.allocatedBytes(b, "d/sparse")).isLessThanOrEqualTo(1 << 20);

        tree.change(tree.idOf("d/run"), PosixChange.newBuilder().setUid(0));
        tree.change(tree.idOf("kept"), PosixChange.newBuilder().setPermissions(0400));
        a.delete("d/link", ALWAYS, CALL);
        tree.create(tree.create(tree.idOf("d/"), "link", FileModes.DIRECTORY, ""), "f", FileModes.REGULAR, "");
        assertThat(sync(a, b)).isLessThan(100);
        assertThat(TestTree.describe(b)).isEqualTo(TestTree.describe(a));

        a.rename("d/", "e/", ALWAYS, ALWAYS, CALL);
        put(a, "d", 1);
        sync(a, b);
        assertThat(TestTree.describe(b)).isEqualTo(TestTree.describe(a));
        assertThat(VolumeCheck.run(S3Fixture.client(), b.volume(), false)
                        .references()
                        .getFaultsList())
                .isEmpty();
    }

    @Test
    void hardLinksSurviveRoundsAndAFailover() throws Exception {
        TestControlPlane.changeSettings(S3Fixture.client(), name(b), spec -> spec.setMountable(true));
        TestTree tree = new TestTree(S3Fixture.client(), a);
        put(a, "d/large", LARGE);
        tree.link("d/large", "large");
        sync(a, b);
        assertThat(TestTree.describe(b)).isEqualTo(TestTree.describe(a));

        tree.link("kept", "d/second");
        tree.link("d/second", "third");
        a.delete("large", ALWAYS, CALL);
        assertThat(sync(a, b)).as("bytes for new names").isLessThan(100);
        assertThat(TestTree.describe(b)).isEqualTo(TestTree.describe(a));

        tree.write(tree.idOf("kept"), 5, new byte[3]);
        put(a, "third", 1);
        a.rename("d/", "e/", ALWAYS, ALWAYS, CALL);
        sync(a, b);
        Map<String, String> replicated = TestTree.describe(a);
        assertThat(TestTree.describe(b)).isEqualTo(replicated);
        assertThat(replicated.get("kept")).endsWith("1 more names, the first e/second");

        // The promotion takes back a round that has brought all names, and no commit.
        tree.write(tree.idOf("kept"), 9, new byte[3]);
        losesRequest = StandbyRequest::hasCommit;
        assertThatThrownBy(() -> send(a, b)).hasMessageContaining("lost");
        promote(b, "", state(b).getEpoch() + 1);
        assertThat(TestTree.describe(b)).isEqualTo(replicated);
        assertThat(VolumeCheck.run(S3Fixture.client(), b.volume(), false)
                        .references()
                        .getFaultsList())
                .isEmpty();
    }

    @Test
    void standbyGetsEachDenyOfItsPrimaryAndKeepsFollowing() throws Exception {
        String deny = "{\"Effect\":\"Deny\",\"Principal\":\"*\",\"Action\":\"%s\",\"Resource\":[\"arn:aws:s3:::"
                + name(b) + "%s\"]}";
        String reads = deny.formatted("s3:Get*", "/kept");
        assertThat(sendDenials(reads)).isEmpty();
        assertThat(http("GET", "/storage/volumes/" + name(b) + "/files/kept", ""))
                .contains("forbidden");

        put(a, "later", 1);
        assertThat(sendDenials(deny.formatted("s3:*", "") + "," + deny.formatted("s3:*", "/*")))
                .isEmpty();
        assertThat(policy(b)).contains("FromPrimary", "aws:username").doesNotContain("/kept");

        put(a, "beside a policy that is refused", 1);
        assertThat(sendDenials(reads.replace("Principal", "Unknown"))).contains("cannot be changed");
        assertThat(policy(b)).contains("s3:*");

        a.delete("later", ALWAYS, CALL);
        assertThat(sendDenials("")).isEmpty();
        assertThatThrownBy(() -> policy(b)).hasMessageContaining("404");
    }

    /** Sends a round with these statements, and returns why the standby lacks them. */
    private String sendDenials(String statements) throws Exception {
        String denials = statements.isEmpty() ? "" : "{\"Statement\":[" + statements + "]}";
        List<String> problems = new CopyOnWriteArrayList<>();
        StandbyTarget target = new StandbyTarget((request, body) -> {
            StandbyResponse response =
                    connection(b).call(request.toBuilder().setDenials(denials).build(), body);
            if (response.hasDenialsProblem()) {
                problems.add(response.getDenialsProblem());
            }
            return response;
        });
        sender(a).send(target, ANY_LAG);
        assertThat(contents(b)).isEqualTo(contents(a));
        return problems.get(0);
    }

    private String policy(VolumeStore volume) {
        return s3.getBucketPolicy(request -> request.bucket(name(volume))).policy();
    }

    @Test
    void resumesWithinAFileAndAfterALostCommit() throws Exception {
        put(a, "large", LARGE);
        losesRequest = request -> request.getPutPart() > 0;
        assertThatThrownBy(() -> send(a, b)).hasMessageContaining("large");
        losesRequest = request -> false;
        losesAnswer = StandbyRequest::hasCommit;
        sentBytes.set(0);
        assertThatThrownBy(() -> send(a, b)).hasMessageContaining("lost");
        assertThat(sentBytes).hasValueLessThan(2 << 20);
        assertThat(sync(a, b)).isZero();
        assertThat(b.replication().read().getUsage().getHiddenEntries()).isZero();
    }

    @Test
    void primaryFencesItselfWhenItsWriteLeaseEnds() throws Exception {
        SendPolicy anHour = new SendPolicy(false, 3_600_000);
        sender(a).send(link(b), anHour);
        assertThat(state(a).hasLease())
                .as("the first copy may take longer than any lease")
                .isFalse();

        losesAnswer = StandbyRequest::hasCommit;
        assertThatThrownBy(() -> sender(a).send(link(b), anHour)).hasMessageContaining("lost");
        assertThat(state(a).getLease()).isEqualTo(state(b).getLease());
        put(a, "within the lease", 1);

        assertThatThrownBy(() -> sender(a).send(link(b), new SendPolicy(false, 1)))
                .hasMessageContaining("lost");
        assertThat(state(b).getLease().getDurationMs()).isEqualTo(1);
        assertReadOnly(a);
        assertThat(http("PUT", "/storage/volumes/" + name(a) + "/files/x", "x")).contains("maxLag");

        losesRequest = StandbyRequest::hasCommit;
        assertThatThrownBy(() -> sender(a).send(link(b), anHour)).hasMessageContaining("lost");
        assertReadOnly(a);

        losesRequest = request -> false;
        losesAnswer = request -> false;
        sender(a).send(link(b), anHour);
        put(a, "renewed", 1);
        sync(a, b);
        assertThat(List.of(state(a), state(b))).noneMatch(ReplicationState::hasLease);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void writeLeasesDoNotOutliveTheirEpoch(boolean isForced) throws Exception {
        SendPolicy anHour = new SendPolicy(false, 3_600_000);
        sync(a, b);
        sender(a).send(link(b), anHour);
        assertThat(List.of(state(a), state(b))).allMatch(ReplicationState::hasLease);
        if (isForced) {
            put(a, "committed unnoticed", 1);
            losesAnswer = StandbyRequest::hasCommit;
            assertThatThrownBy(() -> sender(a).send(link(b), anHour)).hasMessageContaining("lost");
            promote(b, "", 2);
            sender(a).send(link(b), anHour);
        } else {
            demote(a);
            sender(a).send(link(b), anHour);
            promote(b, state(a).getDemotionToken(), 0);
        }
        put(b, "promoted", 1);
        assertThat(List.of(state(a), state(b))).noneMatch(ReplicationState::hasLease);
    }

    @Test
    void keyThatKeepsFailingDoesNotRepeatOthers() throws Exception {
        put(a, "poison", 1);
        put(a, "quiet", 1);
        losesRequest = request -> request.getPut().getKey().equals("poison");
        assertThatThrownBy(() -> send(a, b)).hasMessageContaining("poison");
        sentBytes.set(0);
        assertThatThrownBy(() -> send(a, b)).hasMessageContaining("poison");
        assertThat(sentBytes).hasValue(0);
        sync(a, b);
    }

    @Test
    void standbyRefusesWritesOnEveryApi() throws Exception {
        sync(a, b);
        assertThat(http("PUT", "/storage/volumes/" + name(b) + "/files/x", "x")).contains("read-only");
        assertThat(http("DELETE", "/kv/" + name(b) + "/kept", "")).contains("read-only");
        assertThat(http("POST", "/leases/" + name(b), "{\"ttlMs\":5000}")).contains("read-only");
        assertThatThrownBy(
                        () -> s3.deleteObject(request -> request.bucket(name(b)).key("kept")))
                .matches(S3Clients.error("InvalidBucketState", 409));
        assertThatThrownBy(() -> s3.createMultipartUpload(
                        request -> request.bucket(name(b)).key("x")))
                .matches(S3Clients.error("InvalidBucketState", 409));
        assertThat(contents(b)).isEqualTo(contents(a));
    }

    @Test
    void tokenPromotesOnlyTheStandbyThatHasEverything() throws Exception {
        losesRequest = StandbyRequest::hasCommit;
        assertThatThrownBy(() -> send(a, b)).hasMessageContaining("lost");
        losesRequest = request -> false;
        put(a, "last", 1);
        demote(a);
        assertReadOnly(a);
        send(a, b);
        assertThat(state(a).getDemotionToken())
                .as("after the round that began before the demotion")
                .isEmpty();
        sync(a, b);
        String token = state(a).getDemotionToken();
        promote(a, token, 0);
        promote(b, "", 3);
        assertReadOnly(a);
        assertReadOnly(b);

        promote(b, token, 0);
        put(b, "new", 1);
        assertThat(sync(b, a)).isLessThan(100);
        assertThat(a.history().snapshots(CALL)).isEmpty();
        demote(b);
        sync(b, a);
        promote(b, token, 2);
        assertReadOnly(b);
    }

    @Test
    void forcedPromotionRollsBackAndFailbackKeepsDivergedWrites() throws Exception {
        put(a, "becomes-lock", 1);
        putWithLease(a, "was-lock");
        sync(a, b);
        assertThat(b.stat("was-lock", CALL)).isEmpty();
        Map<String, String> checkpoint = contents(b);
        put(a, "was-lock", 1);
        putWithLease(a, "becomes-lock");
        a.delete("kept", ALWAYS, CALL);
        losesRequest = StandbyRequest::hasCommit;
        assertThatThrownBy(() -> send(a, b)).hasMessageContaining("lost");

        long duringRound =
                b.history().createSnapshot("during-round", CALL).pin().getVersion();
        assertThat(b.stat("kept", CALL.withAsOfVersion(duringRound))).isPresent();
        promote(b, "", 2);
        for (StandbyRequest late : delivered.stream()
                .filter(each -> each.hasDelete() || each.hasBegin() || each.hasCommit())
                .toList()) {
            assertThatThrownBy(() -> connection(b).call(late, InputStream.nullInputStream()))
                    .hasMessageContaining("409");
        }
        assertThat(contents(b)).isEqualTo(checkpoint);
        put(a, "diverged", 1);
        put(b, "new", 1);
        send(a, b);
        assertReadOnly(a);
        assertThatThrownBy(() -> send(b, a)).hasMessageContaining("is not a standby");

        demote(a);
        assertThat(sync(b, a)).isLessThan(100);
        assertThat(contents(a)).containsOnlyKeys("kept", "becomes-lock", "new");
        assertThat(a.stat("diverged", inDivergedSnapshot(a))).isPresent();
    }

    @Test
    void foreignOrEmptiedSourceLeavesTheTargetAlone() throws Exception {
        Precondition old = Precondition.newBuilder()
                .setOriginal(Original.newBuilder().setModifiedAtMs(1))
                .build();
        for (int i = 0; i < 10; i++) {
            a.put(new PutOptions("old" + i, "", List.of(), old, List::of), InputStream.nullInputStream(), 0, CALL);
        }
        sync(a, b);
        VolumeStore recreated = newVolume();
        promote(recreated, "", 0);
        assertThatThrownBy(() -> send(recreated, b)).hasMessageContaining("did not come from this volume");
        a.deleteTree("", 20, CALL);
        assertThat(send(a, b)).isEqualTo(SendResult.SOURCE_EMPTIED);
        assertThat(contents(b)).hasSize(11);

        promote(b, "", 2);
        assertThat(send(b, recreated)).isEqualTo(SendResult.TWO_PRIMARIES);
        demote(recreated);
        sync(b, recreated);
        b.deleteTree("", 20, CALL);
        sender(b).send(link(recreated), new SendPolicy(true, 0));
        assertThat(contents(recreated)).isEmpty();
    }

    @Test
    void emptiedInboxIsReplicated() throws Exception {
        for (int i = 0; i < 20; i++) {
            put(a, "job" + i, 1);
        }
        sync(a, b);
        a.deleteTree("", 100, CALL);
        sync(a, b);
    }

    @Test
    void refusedFileDelaysAPlannedSwitchAndSurvivesAForcedOne() throws Exception {
        TestControlPlane.changeSettings(S3Fixture.client(), name(b), spec -> spec.setQuotaBytes(150_000));
        put(a, "big", 200_000);
        demote(a);
        send(a, b);
        assertThat(contents(b)).containsOnlyKeys("kept");
        assertThat(unsent(b)).contains("'big' is refused", "raise its quota").doesNotContain("delete");
        assertThat(state(a).getDemotionToken()).isEmpty();

        promote(b, "", 2);
        sync(b, a);
        assertThat(state(b).getIncompleteStart().getUnsent().getKeys(0).getKey())
                .isEqualTo("big");
        assertThat(a.stat("big", inDivergedSnapshot(a))).isPresent();
    }

    private static String unsent(VolumeStore volume) {
        return String.join("\n", UnsentKeys.describe(state(volume).getBase().getUnsent()));
    }

    @Test
    void outdatedSourceReplacesTheStandbyOnlyOnRequest() throws Exception {
        sync(a, b);
        a.replication()
                .update(own -> own.toBuilder()
                        .setBase(own.getBase().toBuilder().setId(2).setTimeMs(1))
                        .build());
        assertThat(send(a, b)).isEqualTo(SendResult.SOURCE_OUTDATED);

        a.replication().update(own -> own.toBuilder().clearBase().build());
        a.rename("kept", "other", ALWAYS, ALWAYS, CALL);
        sync(a, b);
        assertThat(b.stat("kept", inDivergedSnapshot(b))).isPresent();
    }

    @Test
    void damagedContentIsNotStored() {
        StandbyTarget damaging = new StandbyTarget((request, body) -> {
            byte[] bytes = body.readAllBytes();
            if (request.hasPut()) {
                bytes[0]++;
            }
            return connection(b).call(request, new ByteArrayInputStream(bytes));
        });
        assertThatThrownBy(() -> sender(a).send(damaging, ANY_LAG)).hasMessageContaining("checksum");
        assertThat(b.stat("kept", CALL)).isEmpty();
    }

    @Test
    void locksNeedAndReachAVersionedStandby() throws Exception {
        sync(a, b);
        a.versions().setLegalHold("kept", VersionedStore.newest(), true, CALL);
        send(a, b);
        assertThat(unsent(a)).contains("spec.versioning");
        s3.putBucketVersioning(
                request -> request.bucket(name(b)).versioningConfiguration(versioning -> versioning.status("Enabled")));
        sync(a, b);
        assertThat(b.stat("kept", CALL).orElseThrow().getLock().getLegalHold()).isTrue();
    }

    @Test
    void versionIdsOutliveASwitchAndARollback() throws Exception {
        for (VolumeStore site : List.of(a, b)) {
            s3.putBucketVersioning(request ->
                    request.bucket(name(site)).versioningConfiguration(versioning -> versioning.status("Enabled")));
        }
        put(a, "file", 100_000);
        put(a, "gone", 10);
        put(a, "large", LARGE);
        sync(a, b);
        a.versions().setLegalHold("file", VersionedStore.newest(), true, CALL);
        a.delete("gone", ALWAYS, CALL);
        sync(a, b);
        List<String> agreed = versionIds(a);
        assertThat(versionIds(b)).hasSize(5).isEqualTo(agreed);

        put(a, "large", 10);
        String diverged = VersionIds.of(a.stat("large", CALL).orElseThrow());
        promote(b, "", 2);
        demote(a);
        sync(b, a);
        assertThat(versionIds(a))
                .startsWith(agreed.toArray(String[]::new))
                .endsWith("large " + diverged)
                .hasSize(6);
    }

    private static List<String> versionIds(VolumeStore volume) {
        return volume
                .versions()
                .listVersions(new VersionedStore.VersionListing("", "", "", 0, 100), CALL)
                .getVersionsList()
                .stream()
                .map(version -> version.getEntry().getKey() + " " + VersionIds.of(version.getEntry()))
                .toList();
    }

    @Test
    void bucketIsMirroredIfItWasEmpty() throws Exception {
        VolumeStore bucket = newVolume();
        put(bucket, "foreign", 1);
        put(a, "large", LARGE);
        put(a, "../outside", 1);
        s3.putObject(
                request -> request.bucket(name(a)).key("sealed").serverSideEncryption("AES256"),
                RequestBody.fromString("x"));
        s3.putObject(
                request -> request.bucket(name(a))
                        .key("a page+")
                        .contentType("text/html")
                        .cacheControl("no-store")
                        .tagging("k=v")
                        .metadata(Map.of("by", "ada")),
                RequestBody.fromString("x"));
        TargetLocation location = new TargetLocation(
                "s3://" + name(bucket), Optional.of(S3Fixture.endpoint().toString()), Optional.empty(), credentials());
        try (BucketMirror mirror = new BucketMirror(location.openS3(), name(bucket))) {
            assertThatThrownBy(() -> sender(a).send(mirror, ANY_LAG))
                    .hasMessageContaining("did not come from this volume");
            bucket.delete("foreign", ALWAYS, CALL);
            sender(a).send(mirror, ANY_LAG);
            assertThat(state(a).getBase().getSkippedEntries()).isEqualTo(2);
            assertThat(TestFiles.get(bucket, "large", CALL)).isEqualTo(TestFiles.content("large", LARGE));
            assertThat(contents(bucket).get("a page+")).contains("text/html", "no-store", "k=v", "ada");

            a.delete("large", ALWAYS, CALL);
            a.delete("sealed", ALWAYS, CALL);
            sender(a).send(mirror, ANY_LAG);
            assertThat(state(a).getBase().getSkippedEntries()).isEqualTo(1);
            assertThat(bucket.stat("large", CALL)).isEmpty();

            ReplicationSender comparing = sender(a);
            try (BucketReader reader = new BucketReader(location.openS3(), name(bucket), Pace.UNLIMITED)) {
                comparing.comparison().step(reader, InstantSource.fixed(Instant.now()));
            }
            a.delete("../outside", ALWAYS, CALL);
            comparing.send(mirror, ANY_LAG);

            a.replication().update(own -> own.toBuilder().clearBase().build());
            a.delete("a page+", ALWAYS, CALL);
            sender(a).send(mirror, ANY_LAG);
            assertThat(contents(bucket)).containsOnlyKeys(".moorage-replication", "kept");
        }
    }

    @Test
    void onlyClusterAdministratorsConfigureReplicationOverS3() {
        ReplicationRule rule = ReplicationRule.builder()
                .status("Enabled")
                .destination(target -> target.bucket("arn:aws:s3:::copy"))
                .build();
        ReplicationConfiguration wanted = ReplicationConfiguration.builder()
                .role("arn:aws:iam:::role/west")
                .rules(rule)
                .build();
        assertThatThrownBy(() -> configure(s3, wanted)).matches(S3Clients.error("AccessDenied", 403));
        try (S3Client admin =
                S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build()) {
            configure(admin, wanted);
            configure(
                    admin,
                    s3.getBucketReplication(request -> request.bucket(name(a))).replicationConfiguration());
            assertThat(S3Fixture.resource(name(a)).get().getSpec().replicateTo())
                    .isEqualTo(new ReplicateTo("west", "copy", false, null));
            assertThatThrownBy(() -> configure(
                            admin,
                            wanted.copy(
                                    some -> some.rules(rule.copy(part -> part.filter(keys -> keys.prefix("docs/")))))))
                    .matches(S3Clients.error("NotImplemented", 501));
            assertThatThrownBy(() -> s3.deleteBucketReplication(request -> request.bucket(name(a))))
                    .matches(S3Clients.error("AccessDenied", 403));
            admin.deleteBucketReplication(request -> request.bucket(name(a)));
            assertThat(S3Fixture.resource(name(a)).get().getSpec().replicateTo())
                    .isNull();
        }
    }

    private void configure(S3Client client, ReplicationConfiguration configuration) {
        client.putBucketReplication(request -> request.bucket(name(a)).replicationConfiguration(configuration));
    }

    /** Heals the link, replicates, and compares the volumes. Returns the bytes of content that were sent. */
    private long sync(VolumeStore from, VolumeStore to) throws Exception {
        losesRequest = request -> false;
        losesAnswer = request -> false;
        sentBytes.set(0);
        if (send(from, to) == SendResult.TARGET_RESYNCING) {
            to.replication().rollBack(to.replication().read());
            send(from, to);
        }
        assertThat(contents(to)).isEqualTo(contents(from));
        return sentBytes.get();
    }

    private SendResult send(VolumeStore from, VolumeStore to) throws Exception {
        return sender(from).send(link(to), ANY_LAG);
    }

    private StandbyTarget link(VolumeStore to) {
        return new StandbyTarget((request, body) -> {
            if (losesRequest.test(request)) {
                throw new IOException("the request was lost");
            }
            CountingInputStream counted = new CountingInputStream(body);
            StandbyResponse response = connection(to).call(request, counted);
            sentBytes.addAndGet(counted.getCount());
            delivered.add(request);
            if (losesAnswer.test(request)) {
                throw new IOException("the answer was lost");
            }
            return response;
        });
    }

    private static StandbyConnection connection(VolumeStore to) throws IOException {
        return new StandbyConnection(S3Fixture.api().toString(), name(to), credentials());
    }

    private static Map<Credential, String> credentials() {
        return Map.of(
                Credential.ACCESS_KEY_ID,
                S3Fixture.alice().id(),
                Credential.SECRET_ACCESS_KEY,
                S3Fixture.alice().secret());
    }

    private static ReplicationSender sender(VolumeStore volume) {
        return new ReplicationSender(S3Fixture.client(), volume.volume());
    }

    private static void promote(VolumeStore volume, String token, long forceEpoch) {
        volume.replication().update(own -> RoleChanges.declarePrimary(own, token, forceEpoch));
        volume.replication().rollBack(volume.replication().read());
    }

    private static void demote(VolumeStore volume) {
        volume.replication().update(RoleChanges::declareStandby);
    }

    private static void assertReadOnly(VolumeStore volume) {
        assertThatThrownBy(() -> put(volume, "refused", 1)).hasMessageContaining("is read-only");
    }

    private static CallOptions inDivergedSnapshot(VolumeStore volume) {
        return CALL.withAsOfVersion(volume.history()
                .requireSnapshot(state(volume).getDivergedSnapshot(), CALL)
                .pin()
                .getVersion());
    }

    private static Map<String, String> contents(VolumeStore volume) throws IOException {
        Map<String, String> contents = new TreeMap<>();
        for (Entry entry : volume.list("", "", "", 1000, CALL).getEntriesList()) {
            if (entry.getLeaseId() == 0) {
                contents.put(
                        entry.getKey(),
                        Arrays.hashCode(TestFiles.get(volume, entry.getKey(), CALL))
                                + entry.getContentType()
                                + entry.getMetadataList()
                                + entry.getAttributesList()
                                + entry.getDigestsList());
            }
        }
        return contents;
    }

    private static void put(VolumeStore volume, String key, int size) throws IOException {
        TestFiles.put(volume, key, TestFiles.content(key, size), CALL);
    }

    private static void putWithLease(VolumeStore volume, String key) {
        GroupCalls calls = S3Fixture.client().calls();
        long lease = calls.submit(
                        volume.volume(),
                        Command.newBuilder()
                                .setGrantLease(GrantLease.newBuilder().setTtlMs(600_000)),
                        CALL)
                .getLease()
                .getLease()
                .getId();
        KvOperation.Builder put =
                KvOperation.newBuilder().setPut(KvPut.newBuilder().setKey(key).setLeaseId(lease));
        calls.submit(
                volume.volume(),
                Command.newBuilder().setTransact(Transact.newBuilder().addSuccess(put)),
                CALL);
    }

    private static String http(String method, String path, String body) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        S3Fixture.apiRequest(path)
                                .method(method, HttpRequest.BodyPublishers.ofString(body))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private static ReplicationState state(VolumeStore volume) {
        return volume.replication().read().getReplication();
    }

    private static String name(VolumeStore volume) {
        return volume.volume().name();
    }

    private static VolumeStore newVolume() {
        return S3Fixture.volume("site-" + NAMES.incrementAndGet());
    }
}
