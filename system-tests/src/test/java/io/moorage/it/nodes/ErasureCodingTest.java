package io.moorage.it.nodes;

import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.moorage.admin.audit.ContentCheck;
import io.moorage.admin.audit.ExtentAudit;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.membership.GroupRecovery;
import io.moorage.admin.membership.ManualChanges;
import io.moorage.admin.placement.CodedSpace;
import io.moorage.admin.placement.MisplacedExtents;
import io.moorage.admin.placement.SpaceBalance;
import io.moorage.admin.places.ExtentCopy;
import io.moorage.admin.places.Places;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.LossTolerance;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.it.FakeOperator;
import io.moorage.it.Outboxes;
import io.moorage.mover.relocation.CodingPass;
import io.moorage.mover.relocation.GroupMove;
import io.moorage.mover.relocation.Relocation;
import io.moorage.node.extent.Disk;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.extent.ExtentWriter;
import io.moorage.node.kv.RocksResources;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Striped groups on real storage nodes: coding, reads around losses, healing, drains, recovery, and the way back. */
class ErasureCodingTest {
    private static final int MIB = 1 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final ErasureCode FOUR_TWO = new ErasureCode(4, 2);
    private static final ErasureCode TWO_TWO = new ErasureCode(2, 2);

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private MoorageClient client;
    private Healer healer;
    private VolumeStore store;
    private GroupId striped;
    private final Map<String, byte[]> files = new TreeMap<>();

    @AfterEach
    void stop() {
        healer.close();
        cluster.close();
    }

    /** The volume's home group is on the last nodes, and the striped group on the first ones. */
    private void start(int nodes, ErasureCode code) throws Exception {
        cluster =
                InProcessCluster.withoutGroups(directory, "node-", nodes, Map.of("MOORAGE_EXTENTS_READER_GRACE", "0s"));
        client = cluster.client();
        healer = new Healer(client);
        GroupId home = GroupId.random();
        List<NodeReport> last = client.admin().describe(TIMEOUT).subList(nodes - 3, nodes);
        List<Member> members = last.stream()
                .map(node -> Members.on(node.info().orElseThrow(), 0))
                .toList();
        last.forEach(node -> client.admin().createGroup(node.address(), home, members));
        striped = TestControlPlane.createStripedGroup(client, code);
        TestControlPlane.createVolume(client, home, "photos", Consistency.CONSISTENCY_QUORUM);
        store = client.store(TestControlPlane.reference(cluster.status("photos")));
        awaitAllShards(striped);
        await().atMost(TIMEOUT)
                .until(() -> snapshot()
                                .group(home)
                                .orElseThrow()
                                .description()
                                .getRedundancy()
                                .getCopies()
                        == 3);
        setCode(code.toString());
    }

    private void write(String key, int length) throws IOException {
        byte[] content = new byte[length];
        new Random(key.hashCode()).nextBytes(content);
        put(store, key, content, CallOptions.DEFAULT);
        files.put(key, content);
    }

    @Test
    void codedFilesTakeHalfTheDiskAndOutliveLossesDrainsAndTheWayBack() throws Exception {
        start(7, FOUR_TWO);
        write("large", 9 * MIB + 1);
        write("one-stripe", ErasureCode.MIN_EXTENT_BYTES);
        write("odd", 3 * MIB - 7);
        write("small", 100_000);
        code(Duration.ofHours(1));
        assertThat(codedBytes()).as("young extents keep their copies").isZero();
        code(Duration.ZERO);
        long coded = 12 * MIB - 6 + ErasureCode.MIN_EXTENT_BYTES;
        assertThat(codedBytes()).isEqualTo(coded);
        assertThat(IntStream.range(0, 6).mapToLong(this::shardFileBytes).sum())
                .isBetween(coded * 3 / 2, (long) (coded * 1.5 * 1.05));
        assertThat(LossTolerance.ofBytes(snapshot(), store.volume().group(), volume()))
                .isEqualTo(new LossTolerance(2, 0, 0));
        assertThat(LossTolerance.ofNames(snapshot(), store.volume().group())).isEqualTo(new LossTolerance(1, 0, 0));
        assertThat(MisplacedExtents.bytes(snapshot(), home(), volume()))
                .as("nothing moves back")
                .isZero();
        checkAll();

        cluster.stop(0);
        cluster.stop(3);
        checkAll();
        wipeAndStart(0);
        wipeAndStart(3);
        awaitAllShards(striped);

        Path file = DiskDamage.find(cluster.directory(1, striped), DiskDamage.EXTENTS)
                .get(0);
        DiskDamage.flipBit(file, 5000);
        client.admin().startScrub(cluster.serviceAddresses().get(1), Instant.now());
        await().atMost(TIMEOUT)
                .until(() -> snapshot()
                                .nodes()
                                .get(1)
                                .info()
                                .orElseThrow()
                                .getScrub()
                                .getBad()
                        == 1);
        awaitAllShards(striped);

        healer.drain(Set.of("node-2"));
        await().atMost(TIMEOUT).until(() -> cluster.replica(2, striped).isEmpty());
        awaitAllShards(striped);
        healer.close();
        // Reads now need the shards that were rebuilt, repaired and handed over.
        cluster.stop(4);
        cluster.stop(0);
        checkAll();
    }

    @Test
    void formsAndClonesAreCodedRecodedAndReturnToCopies() throws Exception {
        start(5, new ErasureCode(3, 2));
        GroupId narrow = TestControlPlane.createStripedGroup(client, TWO_TWO);
        TestControlPlane.changeSettings(
                client,
                "photos",
                spec -> spec.setForm(FormPolicy.newBuilder()
                        .setCodec(Codec.CODEC_ZSTD)
                        .setLevel(1)
                        .setDeduplicate(true)
                        .setChunkKey(ByteString.copyFrom(TestFiles.content("chunk key", DataKey.BYTES)))));
        byte[] text =
                HexFormat.of().formatHex(TestFiles.content("text", 3 * MIB)).getBytes(UTF_8);
        for (String key : List.of("text", "same")) {
            put(store, key, text, CallOptions.DEFAULT);
            files.put(key, text);
        }
        FakeOperator.createClone(
                client,
                new CloneSource("photos", null, null),
                VolumeSpec.newBuilder().setName("copy").build());
        VolumeStore source = store;
        VolumeStore clone = client.store(TestControlPlane.reference(cluster.status("copy")));
        code(Duration.ZERO);
        long coded = codedBytes();
        // Once for both files. Short chunks keep their copies.
        assertThat(coded).isBetween(1L * MIB, 4L * MIB);

        awaitAllShards(narrow);
        setCode("2+2");
        moveMisplaced();
        assertThat(MisplacedExtents.bytesByGroup(snapshot(), source.volume().group(), volume()))
                .containsEntry(narrow, coded)
                .doesNotContainKey(striped);
        cluster.stop(0);
        cluster.stop(1);
        checkAll();
        check(clone);
        cluster.start(0);
        cluster.start(1);
        awaitAllShards(narrow);
        awaitAllShards(striped);

        setCode("");
        moveMisplaced();
        assertThat(codedBytes()).isZero();
        check(clone);
        Outboxes.deliver(client, snapshot());
        assertThat(snapshot().ledGroups())
                .filteredOn(group -> group.code().isPresent())
                .hasSize(2)
                .allMatch(group -> group.description().getExtentOwners() == 0);
    }

    @Test
    void wrongShardsAreNeitherAcceptedNorRebuiltFrom() throws Exception {
        start(4, TWO_TWO);
        write("file", MIB);
        Relocation.Batch batch = batch(Duration.ZERO);
        cluster.stop(0);
        assertThatThrownBy(
                        () -> new Relocation(client, snapshot(), store.volume().group(), volume(), Pace.UNLIMITED)
                                .moveTo(striped.toBytes(), batch))
                .hasMessageMatching(".*(cannot store all shards|has no leader).*");
        cluster.start(0);
        awaitAllShards(striped);
        cluster.awaitReady("photos");

        // The mover dies after the members have made their shards: the copies stay, and the audit frees the shards.
        Places places = new Places(client, snapshot());
        ExtentCopy copy = places.of(striped.toBytes())
                .copyFrom(
                        places.of(store.volume().group().toBytes()),
                        store.volume().group(),
                        volume());
        copy.add(batch.extents().get(0), batch.listedAtMs());
        copy.verify();
        assertThat(codedBytes()).isZero();
        assertThat(new ExtentAudit(client, Duration.ZERO, true)
                        .audit(snapshot(), store.volume())
                        .leftOver())
                .isEqualTo(1);
        assertThat(group(striped).description().getExtentOwners()).isZero();

        // Shards of another extent, with valid checksums of their own, are in the places of good ones.
        write("other", MIB);
        code(Duration.ZERO);
        Extent place = Places.located(client.extents()
                .list(store.volume().group(), store.volume().id(), null, 1, 0)
                .getExtents(0));
        int wiped = nodeOfSlot(TWO_TWO.slotOf(1, place.getIdHigh()));
        // A rebuild prefers the members to which it is connected, so each pair of the other shards must have a wrong
        // one.
        for (int shard : List.of(0, 2)) {
            int slot = TWO_TWO.slotOf(shard, place.getIdHigh());
            int forged = nodeOfSlot(slot);
            cluster.stop(forged);
            forge(
                    forged,
                    new ExtentKey(
                            place.getOwnerId(), place.getIdHigh(), ErasureCode.shardIdLow(place.getIdLow(), slot)));
            cluster.start(forged);
            awaitAllShards(striped);
        }
        cluster.stop(wiped);
        wipeAndStart(wiped);
        await().atMost(TIMEOUT)
                .during(Duration.ofSeconds(2))
                .until(() -> cluster.replica(wiped, striped)
                        .filter(replica -> replica.hasSlot() && replica.getMissingExtents() == 1)
                        .isPresent());
    }

    /** A majority acknowledges a put, and the leader may not be part of it. */
    @Test
    void anyMemberWithACopyTellsTheAgeOfAnExtent() throws Exception {
        start(3, new ErasureCode(2, 1));
        write("file", MIB);
        for (int silent = 0; silent < 3; silent++) {
            List<NodeReport> others = new ArrayList<>(snapshot().nodes());
            others.remove(silent);
            assertThat(batch(new ClusterSnapshot(others), Duration.ZERO).extents())
                    .hasSize(1);
        }
    }

    private void forge(int node, ExtentKey shard) throws Exception {
        try (RocksResources rocks = new RocksResources(8 << 20, 8 << 20);
                ExtentStore extents = ExtentStore.open(
                        cluster.directory(node, striped).resolve("extents"),
                        ExtentStore.Options.DEFAULT,
                        InstantSource.system(),
                        Runnable::run,
                        Disk.SYSTEM,
                        rocks)) {
            byte[] zeros = new byte[MIB / 2];
            ExtentWriter writer = extents.replace(shard, zeros.length);
            writer.write(ByteBuffer.wrap(zeros));
            writer.finish(zeros.length, Crc32c.of(zeros)).get();
            extents.flush();
        }
    }

    @Test
    void recoveryKeepsTheShardsOfAllSurvivorsAlsoOfThoseThatReturnLater() throws Exception {
        start(6, TWO_TWO);
        write("a", 2 * MIB);
        write("b", MIB + 1);
        write("small", 1000);
        code(Duration.ZERO);
        for (int node = 0; node < 3; node++) {
            cluster.stop(node);
        }
        assertThatThrownBy(() -> get(store, "a", CallOptions.DEFAULT)).hasMessageContaining("fewer than 2 of 4 shards");
        assertThat(VolumeCheck.run(client, store.volume(), true).unreadableKeys())
                .containsExactly("a", "b");

        // Too few survive, and the group waits for their disks.
        recover(Set.of("node-0", "node-1", "node-2"));
        await().atMost(TIMEOUT).until(() -> snapshot().hasLeader(striped));
        assertThat(store.unreadable("").entries()).hasSize(2);
        wipeAndStart(0);
        wipeAndStart(1);
        cluster.start(2);
        awaitAllShards(striped);
        checkAll();

        // Two of four are lost again: now two survivors are there from the start.
        healer.close();
        List<Integer> owners =
                IntStream.range(0, 4).map(this::nodeOfSlot).boxed().sorted().toList();
        List<Integer> lost = owners.subList(0, 2);
        lost.forEach(cluster::stop);
        recover(Set.of("node-" + lost.get(0), "node-" + lost.get(1)));
        healer = new Healer(client);
        for (int node : lost) {
            wipeAndStart(node);
        }
        awaitAllShards(striped);
        checkAll();
        assertThat(VolumeCheck.run(client, store.volume(), false).extents())
                .isEqualTo(new ExtentAudit.Findings(2, 0, 0));
    }

    @Test
    void aMemberThatWasReplacedBringsItsShardsBackWhenAnotherDiskIsLost() throws Exception {
        start(6, new ErasureCode(3, 1));
        write("a", 2 * MIB);
        code(Duration.ZERO);
        healer.close();
        cluster.stop(0);
        await().atMost(TIMEOUT)
                .ignoreException(MoorageException.class)
                .untilAsserted(() -> new ManualChanges(snapshot(), striped)
                        .remove("node-0")
                        .forEach(step -> step.execute(client.admin())));
        cluster.stop(1);
        wipeAndStart(1);
        healer = new Healer(client);

        // Neither successor can rebuild its shard. Both must keep reporting it as missing.
        await().atMost(TIMEOUT)
                .during(Duration.ofSeconds(3))
                .untilAsserted(() -> assertThat(group(striped).replicas().values())
                        .as("%s", group(striped).replicas())
                        .filteredOn(replica -> replica.hasSlot() && replica.getMissingExtents() > 0)
                        .hasSize(2));
        assertThat(VolumeCheck.run(client, store.volume(), false).unreadableKeys())
                .containsExactly("a");

        cluster.start(0);
        awaitAllShards(striped);
        checkAll();
    }

    @Test
    void shardsThatAreDamagedInDifferentStripesAreRepaired() throws Exception {
        start(3, new ErasureCode(2, 1));
        write("a", MIB + 100_000);
        code(Duration.ZERO);
        for (int node = 0; node < 3; node++) {
            DiskDamage.flipBit(
                    DiskDamage.find(cluster.directory(node, striped), DiskDamage.EXTENTS)
                            .get(0),
                    List.of(20_000, 300_000, 540_000).get(node));
        }

        assertThat(ContentCheck.step(client, store.volume(), "").badCopies()).isPositive();
        await().atMost(TIMEOUT)
                .until(() -> ContentCheck.step(client, store.volume(), "").badCopies() == 0);
        checkAll();
        cluster.stop(0);
        checkAll();
    }

    @Test
    void shardsThatCannotBeRebuiltCountAsMissingUntilTheirFileIsDeleted() throws Exception {
        start(3, new ErasureCode(2, 1));
        write("lost", MIB);
        code(Duration.ZERO);
        for (int node : List.of(1, 2)) {
            cluster.stop(node);
        }
        for (int node : List.of(1, 2)) {
            DiskDamage.deleteTree(cluster.directory(node, striped).resolve("extents"));
            cluster.start(node);
        }

        await().atMost(TIMEOUT)
                .until(() -> IntStream.of(1, 2)
                        .allMatch(node -> cluster.replica(node, striped)
                                .filter(replica -> replica.getReason().contains("1 are in use"))
                                .isPresent()));
        assertThat(group(striped).hasHealthyMajority()).isFalse();
        assertThat(snapshot().possibleLoss(store.volume().group(), volume()))
                .get()
                .asString()
                .contains("at most 1 complete shards");
        assertThat(LossTolerance.ofBytes(snapshot(), store.volume().group(), volume()))
                .isEqualTo(new LossTolerance(0, 0, 0));
        assertThat(VolumeCheck.run(client, store.volume(), false).unreadableKeys())
                .containsExactly("lost");

        store.delete("lost", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
        Outboxes.deliver(client, snapshot());
        awaitAllShards(striped);
    }

    private void recover(Set<String> lost) {
        GroupRecovery plan = await().atMost(TIMEOUT)
                .ignoreException(MoorageException.class)
                .until(() -> GroupRecovery.plan(snapshot(), striped, lost), any -> true);
        striped = client.admin().recoverGroup(plan.survivorAddress(), striped, plan.excluded());
        assertThat(ErasureCode.of(striped)).contains(TWO_TWO);
    }

    private void wipeAndStart(int node) throws Exception {
        DiskDamage.deleteTree(cluster.directory(node));
        cluster.start(node);
    }

    private void awaitAllShards(GroupId id) {
        await().atMost(TIMEOUT)
                .until(() -> snapshot()
                        .group(id)
                        .filter(group -> group.canStoreShards(group.code().orElseThrow()))
                        .filter(group -> group.shards().orElseThrow().slots().stream()
                                .allMatch(slot -> slot.getSuccessor().isEmpty()))
                        .isPresent());
    }

    private int nodeOfSlot(int slot) {
        String owner = group(striped).shards().orElseThrow().slots().get(slot).getOwner();
        return Integer.parseInt(Members.nameOf(owner).substring("node-".length()));
    }

    /** Files grow ahead by holes, so this counts up to the last byte that is not zero. */
    private long shardFileBytes(int node) {
        try {
            byte[] bytes = Files.readAllBytes(DiskDamage.find(cluster.directory(node, striped), DiskDamage.EXTENTS)
                    .get(0));
            int end = bytes.length;
            while (bytes[end - 1] == 0) {
                end--;
            }
            return end;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Relocation.Batch batch(Duration minAge) {
        Relocation.Batch batch = batch(snapshot(), minAge);
        assertThat(batch.extents().isEmpty()).as("no extent is due").isEqualTo(!minAge.isZero());
        return batch;
    }

    private Relocation.Batch batch(ClusterSnapshot snapshot, Duration minAge) {
        CodingPass pass = new CodingPass(client, store.volume().group(), volume());
        List<StoredExtent> due = new ArrayList<>();
        while (!pass.isDone()) {
            due.addAll(pass.next(snapshot, volume(), minAge, Long.MAX_VALUE).extents());
        }
        return new Relocation.Batch(due, System.currentTimeMillis());
    }

    private void code(Duration minAge) throws IOException, InterruptedException {
        cluster.awaitReady("photos");
        new Relocation(client, snapshot(), store.volume().group(), volume(), Pace.UNLIMITED)
                .moveTo(striped.toBytes(), batch(minAge));
    }

    private void moveMisplaced() throws IOException, InterruptedException {
        SpaceBalance.Move move = await().atMost(TIMEOUT)
                .until(
                        () -> MisplacedExtents.plan(
                                snapshot(), Map.of(store.volume().group(), List.of(volume()))),
                        Optional::isPresent)
                .orElseThrow();
        new GroupMove(client, snapshot(), move).run(Pace.UNLIMITED);
        assertThat(MisplacedExtents.bytes(snapshot(), home(), volume())).isZero();
    }

    private void setCode(String code) {
        TestControlPlane.changeSettings(client, "photos", spec -> spec.setErasureCode(code));
    }

    private void checkAll() throws IOException {
        check(store);
    }

    private void check(VolumeStore volume) throws IOException {
        Random random = new Random(1);
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            byte[] expected = file.getValue();
            assertThat(Arrays.equals(get(volume, file.getKey(), CallOptions.DEFAULT), expected))
                    .as(file.getKey())
                    .isTrue();
            int from = random.nextInt(expected.length);
            int length = Math.min(expected.length - from, 300_000);
            ByteArrayOutputStream part = new ByteArrayOutputStream();
            try (EntryReader reader =
                    volume.open(file.getKey(), CallOptions.DEFAULT).orElseThrow()) {
                reader.transferTo(from, length, part);
            }
            assertThat(Arrays.equals(part.toByteArray(), 0, length, expected, from, from + length))
                    .isTrue();
        }
    }

    private long codedBytes() {
        return CodedSpace.of(volume(), 3).codedBytes();
    }

    private Volume volume() {
        return client.volumes(store.volume().group(), CallOptions.DEFAULT).get(0);
    }

    private GroupSnapshot home() {
        return group(store.volume().group());
    }

    private GroupSnapshot group(GroupId id) {
        return snapshot().group(id).orElseThrow();
    }

    private ClusterSnapshot snapshot() {
        return new ClusterSnapshot(client.admin().describe(Duration.ofSeconds(5)));
    }
}
