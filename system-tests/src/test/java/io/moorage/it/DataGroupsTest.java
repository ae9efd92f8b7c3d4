package io.moorage.it;

import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.admin.audit.DoubtfulExtents;
import io.moorage.admin.audit.ExtentAudit;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.admin.membership.GroupRecovery;
import io.moorage.admin.placement.MisplacedExtents;
import io.moorage.admin.placement.SpaceBalance;
import io.moorage.client.BodyLengthException;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.mover.relocation.GroupMove;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.ExtentSource;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.SetClosed;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.Healer;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A volume's extents are on more disks than those of its home group; they move, and are freed, without a trace. */
class DataGroupsTest {
    private static final int MIB = 1 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private InProcessCluster cluster;

    @AfterEach
    void stop() {
        cluster.close();
    }

    private VolumeStore start() throws Exception {
        return start(5, Map.of("MOORAGE_EXTENTS_READER_GRACE", "1s"));
    }

    private VolumeStore start(int nodes, Map<String, String> settings) throws Exception {
        cluster = new InProcessCluster(directory, nodes, settings);
        VolumeStore store = cluster.volume("photos");
        awaitStoreFormat();
        return store;
    }

    @Test
    void extentsAreSpreadMovedAndFreed() throws Exception {
        VolumeStore store = start();
        // The client looks for other groups in the background while it writes.
        await().atMost(TIMEOUT).until(() -> {
            put(store, "first", new byte[MIB], CallOptions.DEFAULT);
            return !placements().isEmpty();
        });

        Map<String, byte[]> files = new HashMap<>();
        for (int i = 0; i < 24; i++) {
            byte[] content = new byte[MIB + i];
            new Random(i).nextBytes(content);
            files.put("file-" + i, content);
            put(store, "file-" + i, content, CallOptions.DEFAULT);
        }
        assertThat(placements()).as("data groups that store extents").hasSizeGreaterThan(1);
        check(store, files);
        for (int i = 0; i < 8; i++) {
            String unfinished = "unfinished-" + i;
            assertThatThrownBy(() -> store.put(
                            PutOptions.of(unfinished),
                            new ByteArrayInputStream(new byte[MIB]),
                            2 * MIB,
                            CallOptions.DEFAULT))
                    .isInstanceOf(BodyLengthException.class);
            Precondition exists = Precondition.newBuilder().setMustExist(true).build();
            PutOptions refused = new PutOptions(
                    unfinished, "", List.of(), exists, List::of, List::of, ObjectLock.getDefaultInstance());
            assertThatThrownBy(
                            () -> store.put(refused, new ByteArrayInputStream(new byte[MIB]), MIB, CallOptions.DEFAULT))
                    .isInstanceOf(MoorageException.class);
        }
        assertThat(audit())
                .as("nothing is left of uploads that failed")
                .isEqualTo(new ExtentAudit.Findings(extentsElsewhere(), 0, 0));

        // Moves extents of the volume from each group that has some to another one.
        for (ExtentPlacement placement : placements()) {
            move(GroupId.of(placement.getGroupId()));
        }
        move(cluster.status("photos").group());
        check(store, files);
        deliverReleases();
        assertThat(audit()).isEqualTo(new ExtentAudit.Findings(extentsElsewhere(), 0, 0));

        store.deleteTree("", 1000, CallOptions.DEFAULT);
        deliverReleases();
        assertThat(placements()).isEmpty();
        assertThat(audit()).isEqualTo(new ExtentAudit.Findings(0, 0, 0));
        await().atMost(TIMEOUT)
                .until(() -> snapshot().ledGroups().stream()
                        .allMatch(group -> group.leader().orElseThrow().getExtentOwners() == 0));
    }

    /** The upload's process may die after the data group has logged the extent and before any replica has the bytes. */
    @Test
    void onlyItsHomeGroupTellsAnAbandonedUploadFromALoss() throws Exception {
        start(3, Map.of());
        ManagedVolume home = cluster.status("photos");
        GroupId data = snapshot().ledGroups().stream()
                .map(GroupSnapshot::id)
                .filter(group -> !group.equals(home.group()))
                .findFirst()
                .orElseThrow();
        HoldExtents hold = HoldExtents.newBuilder()
                .setOwner(ExtentCalls.ownerOf(home.group(), home.volume()))
                .addExtents(Extent.newBuilder()
                        .setIdHigh(7)
                        .setIdLow(StoreLimits.INLINE_IDS)
                        .setStoredLength(MIB))
                .build();
        cluster.client().submit(data, Command.newBuilder().setHoldExtents(hold).build(), CallOptions.DEFAULT);

        // A replica that starts compares its extents with its state, and looks for the missing one.
        cluster.stop(1);
        cluster.start(1);
        await().atMost(TIMEOUT)
                .until(() -> cluster.replica(1, data)
                        .filter(replica -> replica.getDoubtfulExtents() == 1)
                        .isPresent());
        assertThat(cluster.replica(1, data).orElseThrow()).satisfies(replica -> {
            assertThat(replica.getState()).isEqualTo(ReplicaState.REPLICA_STATE_CATCHING_UP);
            assertThat(replica.getReason()).contains("whether they are in use");
        });
        resolveDoubtsUntil(data, replica -> replica.getState() == ReplicaState.REPLICA_STATE_READY);

        // The volume of another upload was deleted, and no node has its home group.
        ExtentOwner gone = hold.getOwner().toBuilder()
                .setId(hold.getOwner().getId() ^ 1)
                .setHomeGroupId(GroupId.random().toBytes())
                .build();
        cluster.client()
                .submit(
                        data,
                        Command.newBuilder()
                                .setHoldExtents(hold.toBuilder().setOwner(gone))
                                .build(),
                        CallOptions.DEFAULT);
        await().atMost(TIMEOUT)
                .until(() -> cluster.replica(1, data).orElseThrow().getReason().contains("whether"));
        DoubtfulExtents ifLost = new DoubtfulExtents(cluster.client(), snapshot(), group -> true);
        assertThatThrownBy(() -> ifLost.groups().forEach(ifLost::resolve)).isInstanceOf(MoorageException.class);
        assertThat(cluster.replica(1, data).orElseThrow().getMissingExtents()).isEqualTo(1);
        resolveDoubtsUntil(data, replica -> replica.getState() == ReplicaState.REPLICA_STATE_READY);

        // An entry refers to such an extent, and no replica has it.
        put(cluster.client().store(TestControlPlane.reference(home)), "lost", new byte[MIB], CallOptions.DEFAULT);
        StoredExtent stored = cluster.client()
                .extents()
                .list(home.group(), home.volume().getId(), null, 1, 0)
                .getExtents(0);
        Extent lost =
                stored.getExtent().toBuilder().setIdLow(StoreLimits.INLINE_IDS).build();
        Extent place = lost.toBuilder().setGroupId(data.toBytes()).build();
        cluster.client()
                .submit(
                        home.group(),
                        ExtentCalls.swap(home.volume(), stored, place, System.currentTimeMillis()),
                        CallOptions.DEFAULT);
        HoldExtents moved = hold.toBuilder()
                .clearExtents()
                .addExtents(lost)
                .setSource(ExtentSource.newBuilder()
                        .setGroupId(home.group().toBytes())
                        .addAllAddresses(cluster.serviceAddresses())
                        .addExtents(lost.toBuilder().setOwnerId(home.volume().getId())))
                .build();
        cluster.client().submit(data, Command.newBuilder().setHoldExtents(moved).build(), CallOptions.DEFAULT);
        resolveDoubtsUntil(data, replica -> replica.getReason().contains("1 are in use"));
        assertThat(cluster.replica(1, data).orElseThrow().getState()).isEqualTo(ReplicaState.REPLICA_STATE_CATCHING_UP);
    }

    /** Asks the home groups, as the operator does, until the replica on the second node meets a condition. */
    private void resolveDoubtsUntil(GroupId data, Predicate<ReplicaInfo> condition) {
        await().atMost(TIMEOUT).ignoreException(MoorageException.class).until(() -> {
            DoubtfulExtents doubts = new DoubtfulExtents(cluster.client(), snapshot(), home -> false);
            doubts.groups().forEach(doubts::resolve);
            return cluster.replica(1, data).filter(condition).isPresent();
        });
    }

    /**
     * A data group loses its majority, and the surviving replica has an old state: without the latest files, and with one that was
     * deleted since.
     */
    @Test
    void auditFindsWhatADataGroupLostAndFreesNothingThatIsReferenced() throws Exception {
        VolumeStore store = start();
        GroupId data = groupOn(2, 3, 4);
        Map<String, byte[]> files = new HashMap<>();
        putInto(data, store, "old", files);
        putInto(data, store, "deleted", files);
        cluster.awaitReady("photos");
        cluster.stop(2);
        copyReplica(data, cluster.directory(2), directory.resolve("backup"));
        cluster.start(2);
        cluster.awaitReady("photos");
        putInto(data, store, "new", files);
        store.delete("deleted-0", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
        files.remove("deleted-0");
        deliverReleases();

        for (int node : List.of(2, 3, 4)) {
            cluster.stop(node);
        }
        copyReplica(data, directory.resolve("backup"), cluster.directory(2));
        cluster.start(2);
        await().atMost(TIMEOUT)
                .until(() -> cluster.replica(2, data).isPresent()
                        && !snapshot().hasLeader(data)
                        && snapshot().hasLeader(store.volume().group()));
        GroupRecovery plan = GroupRecovery.plan(snapshot(), data, Set.of("node-3", "node-4"));
        // A client that only reads has no other occasion to learn the group's new id.
        try (MoorageClient reader = new MoorageClient(cluster.serviceAddresses(), 32, cluster.identity())) {
            ThrowingRunnable read = () -> check(reader.store(store.volume()), Map.of("old-0", files.get("old-0")));
            await().atMost(TIMEOUT).ignoreException(MoorageException.class).untilAsserted(read);
            GroupId recovered = cluster.client().admin().recoverGroup(plan.survivorAddress(), data, plan.excluded());
            await().atMost(TIMEOUT)
                    .until(() -> snapshot().hasLeader(recovered)
                            && snapshot().ledGroups().stream().noneMatch(GroupSnapshot::hasLostMajority));
            await().atMost(TIMEOUT).ignoreException(MoorageException.class).untilAsserted(read);
        }

        assertThat(audit(ExtentAudit.DEFAULT_GRACE, true).lost())
                .as("extents of 'new-0'")
                .isEqualTo(1);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(store.unreadable("").entries())
                        .extracting(Entry::getKey)
                        .containsExactly("new-0"));
        files.remove("new-0");
        for (int node : List.of(0, 1, 2)) {
            cluster.setClock(node, Duration.ofHours(25));
        }
        ExtentAudit.Findings dayLater = audit(ExtentAudit.DEFAULT_GRACE, true);
        assertThat(dayLater.lost()).isZero();
        assertThat(dayLater.leftOver()).as("extents of 'deleted-0'").isEqualTo(1);
        assertThat(audit(Duration.ZERO, false).leftOver()).isZero();
        check(store, files);
    }

    /** A home group loses its majority, and the surviving replica does not know that extents have moved. */
    @Test
    void auditFindsExtentsThatMovedAfterTheStateOfARecoveredHomeGroup() throws Exception {
        VolumeStore store = start();
        GroupId home = groupOn(0, 1, 2);
        GroupId data = groupOn(2, 3, 4);
        Map<String, byte[]> files = new HashMap<>();
        putInto(data, store, "moved", files);
        cluster.awaitReady("photos");
        cluster.stop(0);
        copyReplica(home, cluster.directory(0), directory.resolve("backup"));
        cluster.start(0);
        cluster.awaitReady("photos");
        new GroupMove(cluster.client(), snapshot(), new SpaceBalance.Move(data, groupOn(3, 4, 0), Long.MAX_VALUE, ""))
                .run(Pace.UNLIMITED);
        deliverReleases();
        assertThat(extentsIn(data)).isZero();
        await().atMost(TIMEOUT)
                .until(() -> snapshot().ledGroups().stream()
                        .filter(group -> group.id().equals(data))
                        .allMatch(group -> group.leader().orElseThrow().getStoredBytes() == 0));

        for (int node : List.of(0, 1, 2)) {
            cluster.stop(node);
        }
        copyReplica(home, directory.resolve("backup"), cluster.directory(0));
        cluster.start(0);
        await().atMost(TIMEOUT)
                .until(() -> cluster.replica(0, home).isPresent() && !snapshot().hasLeader(home));
        GroupRecovery plan = GroupRecovery.plan(snapshot(), home, Set.of("node-1", "node-2"));
        GroupId recovered = cluster.client().admin().recoverGroup(plan.survivorAddress(), home, plan.excluded());
        cluster.start(1);
        cluster.start(2);
        await().atMost(TIMEOUT)
                .until(() -> snapshot().group(home).isEmpty()
                        && snapshot().ledGroups().size() == 5);

        VolumeStore present = cluster.client()
                .store(new VolumeRef("photos", recovered, store.volume().id(), Consistency.CONSISTENCY_QUORUM));
        assertThat(audit(recovered, ExtentAudit.DEFAULT_GRACE, true).lost()).isPositive();
        check(present, files);
        deliverReleases();
        assertThat(audit(recovered, Duration.ZERO, false))
                .isEqualTo(new ExtentAudit.Findings(extentsElsewhere(), 0, 0));
    }

    private GroupId groupOn(int... nodes) {
        return snapshot().ledGroups().stream()
                .filter(group -> Arrays.stream(nodes)
                        .allMatch(
                                node -> group.memberIds().stream().anyMatch(id -> id.startsWith("node-" + node + "."))))
                .map(GroupSnapshot::id)
                .findFirst()
                .orElseThrow();
    }

    /** Puts a file until the client chooses this group for it. The other attempts are replaced. */
    private void putInto(GroupId group, VolumeStore store, String name, Map<String, byte[]> files) throws IOException {
        long before = extentsIn(group);
        String key = name + "-0";
        while (extentsIn(group) == before) {
            byte[] content = TestFiles.content(name, MIB);
            put(store, key, content, CallOptions.DEFAULT);
            files.put(key, content);
        }
    }

    private long extentsIn(GroupId group) {
        return placements().stream()
                .filter(placement -> GroupId.of(placement.getGroupId()).equals(group))
                .mapToLong(ExtentPlacement::getExtents)
                .sum();
    }

    /** Replaces a node's replica of a group by a copy of an earlier one. Its other groups are not concerned. */
    private static void copyReplica(GroupId group, Path fromNode, Path toNode) throws IOException {
        for (String part : List.of("groups/" + group, "raft/" + group, "raft/" + group + ".end")) {
            Path from = fromNode.resolve(part);
            Path to = toNode.resolve(part);
            DiskDamage.deleteTree(to);
            Files.createDirectories(to.getParent());
            try (Stream<Path> paths = Files.walk(from)) {
                for (Path path : (Iterable<Path>) paths::iterator) {
                    Files.copy(path, to.resolve(from.relativize(path).toString()));
                }
            }
        }
    }

    @Test
    void extentsOfAFileThatGrowsByAppendsAreJoined() throws Exception {
        VolumeStore store = start(3, Map.of());
        Random random = new Random(1);
        ByteArrayOutputStream expected = new ByteArrayOutputStream();
        byte[] line = new byte[60_000];
        while (expected.size() < 9 * MIB) {
            random.nextBytes(line);
            store.append(
                    "log",
                    "",
                    Precondition.getDefaultInstance(),
                    new ByteArrayInputStream(line),
                    -1,
                    CallOptions.DEFAULT);
            expected.write(line);
        }
        long version = store.stat("log", CallOptions.DEFAULT).orElseThrow().getVersion();
        await().atMost(TIMEOUT).until(() -> {
            try (EntryReader reader = store.open("log", CallOptions.DEFAULT).orElseThrow()) {
                return reader.entry().getExtentsCount() < 128;
            }
        });
        assertThat(get(store, "log", CallOptions.DEFAULT)).isEqualTo(expected.toByteArray());
        assertThat(store.stat("log", CallOptions.DEFAULT).orElseThrow().getVersion())
                .isEqualTo(version);
        assertThat(audit().lost()).isZero();
    }

    @Test
    void longReadsOutlastTheGraceOfExtentsThatWereDeletedAtOnceOrMoved() throws Exception {
        VolumeStore store = start(5, Map.of("MOORAGE_EXTENTS_READER_GRACE", "5s"));
        GroupId data = groupOn(2, 3, 4);
        Map<String, byte[]> files = new HashMap<>();
        putInto(data, store, "moved", files);
        putInto(data, store, "deleted", files);
        files.put("home", TestFiles.content("home", MIB));
        do {
            put(store, "home", files.get("home"), CallOptions.DEFAULT);
        } while (!openUnprotected(store, "home")
                .entry()
                .getExtents(0)
                .getGroupId()
                .isEmpty());
        EntryReader unprotected = openUnprotected(store, "moved-0");

        try (EntryReader home = openAndDelete(store, "home");
                EntryReader deleted = openAndDelete(store, "deleted-0");
                EntryReader moved = store.open("moved-0", CallOptions.DEFAULT).orElseThrow()) {
            cluster.awaitPin(store);
            deliverReleases();
            move(data);
            store.delete("moved-0", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
            deliverReleases();
            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThatThrownBy(() -> read(unprotected)).isInstanceOf(MoorageException.class));

            assertThat(read(home)).isEqualTo(files.get("home"));
            assertThat(read(deleted)).isEqualTo(files.get("deleted-0"));
            assertThat(read(moved)).isEqualTo(files.get("moved-0"));
        }
    }

    private static EntryReader openUnprotected(VolumeStore store, String key) {
        EntryReader reader = store.open(key, CallOptions.DEFAULT).orElseThrow();
        reader.close();
        return reader;
    }

    private static EntryReader openAndDelete(VolumeStore store, String key) {
        EntryReader reader = store.open(key, CallOptions.DEFAULT).orElseThrow();
        store.delete(key, Precondition.getDefaultInstance(), CallOptions.DEFAULT);
        return reader;
    }

    private static byte[] read(EntryReader reader) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        reader.transferTo(0, reader.entry().getSize(), out);
        return out.toByteArray();
    }

    @Test
    void extentsOfADeletedSourceAreAuditedMovedAndFreedForItsClone() throws Exception {
        VolumeStore source = start();
        GroupId home = source.volume().group();
        GroupId data = groupOn(2, 3, 4);
        Map<String, byte[]> files = new HashMap<>();
        putInto(data, source, "shared", files);
        FakeOperator.createClone(
                cluster.client(),
                new CloneSource("photos", null, null),
                VolumeSpec.newBuilder().setName("copy").build());
        VolumeStore clone = cluster.client().store(TestControlPlane.reference(cluster.status("copy")));
        Command.Builder delete =
                Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setForce(true));
        cluster.client().calls().submit(source.volume(), delete, CallOptions.DEFAULT);
        deliverReleases();
        assertThat(audit(home, Duration.ZERO, true).leftOver()).isZero();
        assertThat(VolumeCheck.run(cluster.client(), clone.volume(), false)
                        .extents()
                        .extents())
                .isPositive();
        assertThat(cluster.status("copy").volume().getLenderGroupsList()).contains(data.toBytes());

        move(data);
        deliverReleases();
        assertThat(cluster.client().extents().owners(data)).isEmpty();
        check(clone, files);

        cluster.client().calls().submit(clone.volume(), delete, CallOptions.DEFAULT);
        // Only the system volume remains.
        await().atMost(TIMEOUT)
                .until(() -> snapshot().group(home).orElseThrow().description().getVolumes() == 1);
        deliverReleases();
        assertThat(audit(home, Duration.ZERO, false)).isEqualTo(new ExtentAudit.Findings(0, 0, 0));
    }

    /** Its extents move to others, and nothing new is stored in it. */
    @Test
    void closedGroupIsEmptied() throws Exception {
        VolumeStore store = start();
        GroupId data = groupOn(2, 3, 4);
        Map<String, byte[]> files = new HashMap<>();
        putInto(data, store, "moved", files);
        Command close = Command.newBuilder()
                .setSetClosed(SetClosed.newBuilder().setClosed(true))
                .build();
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> cluster.client()
                        .submit(data, close, CallOptions.DEFAULT)
                        .hasDone());
        await().atMost(TIMEOUT).until(() -> snapshot().group(data).orElseThrow().isClosed());
        ManagedVolume home = cluster.status("photos");
        while (extentsIn(data) > 0) {
            SpaceBalance.Move move = await().atMost(TIMEOUT)
                    .until(
                            () -> MisplacedExtents.plan(
                                    snapshot(),
                                    Map.of(
                                            home.group(),
                                            List.of(cluster.status("photos").volume()))),
                            Optional::isPresent)
                    .orElseThrow();
            assertThat(move.from()).isEqualTo(data);
            new GroupMove(cluster.client(), snapshot(), move).run(Pace.UNLIMITED);
        }
        deliverReleases();
        assertThat(audit().leftOver()).isZero();
        await().atMost(TIMEOUT)
                .until(() -> snapshot()
                                .group(data)
                                .orElseThrow()
                                .leader()
                                .orElseThrow()
                                .getExtentOwners()
                        == 0);
        check(store, files);
    }

    @Test
    void volumeGetsAnotherNumberOfReplicasWhileItIsInUse() throws Exception {
        VolumeStore store = start();
        try (Healer healer = new Healer(cluster.client())) {
            Map<String, byte[]> files = new HashMap<>();
            for (int i = 0; i < 16; i++) {
                files.put("file-" + i, new byte[MIB + i]);
                put(store, "file-" + i, files.get("file-" + i), CallOptions.DEFAULT);
            }
            for (int replicas : List.of(5, 3)) {
                TestControlPlane.changeSettings(cluster.client(), "photos", spec -> spec.setReplicas(replicas));
                GroupId home = cluster.status("photos").group();
                await().atMost(TIMEOUT)
                        .until(() ->
                                snapshot().group(home).orElseThrow().members().size() == replicas);
                // The client may choose groups with the former number for up to 30 s.
                put(store, "later-" + replicas, new byte[3 * MIB], CallOptions.DEFAULT);
                files.put("later-" + replicas, new byte[3 * MIB]);
                // No move is planned while the new members catch up.
                await().atMost(TIMEOUT).untilAsserted(() -> {
                    assertThat(moveToGroupsWithWantedReplicas()).isFalse();
                    assertThat(placements())
                            .allSatisfy(each -> assertThat(snapshot()
                                            .group(GroupId.of(each.getGroupId()))
                                            .orElseThrow()
                                            .members())
                                    .hasSize(replicas));
                });
                check(store, files);
                deliverReleases();
                assertThat(audit()).isEqualTo(new ExtentAudit.Findings(extentsElsewhere(), 0, 0));
            }
        }
    }

    /** Returns whether extents were moved. */
    private boolean moveToGroupsWithWantedReplicas() throws IOException, InterruptedException {
        ClusterSnapshot snapshot = snapshot();
        Map<GroupId, List<Volume>> volumes = new HashMap<>();
        snapshot.ledGroups()
                .forEach(group -> volumes.put(group.id(), cluster.client().volumes(group.id(), CallOptions.DEFAULT)));
        Optional<SpaceBalance.Move> move = MisplacedExtents.plan(snapshot, volumes);
        if (move.isPresent()) {
            new GroupMove(cluster.client(), snapshot, move.get()).run(Pace.UNLIMITED);
        }
        return move.isPresent();
    }

    private static void check(VolumeStore store, Map<String, byte[]> files) throws IOException {
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            assertThat(get(store, file.getKey(), CallOptions.DEFAULT))
                    .as(file.getKey())
                    .isEqualTo(file.getValue());
        }
    }

    @Test
    void checkOfAWholeVolumeNeedsNoSearchByEntries() throws Exception {
        VolumeRef volume = start(3, Map.of()).volume();
        VolumeStore store = cluster.client().store(volume);
        store.put(PutOptions.of("large"), new ByteArrayInputStream(new byte[100_000]), 100_000, CallOptions.DEFAULT);
        Member member = cluster.client()
                .directory()
                .route(volume.group())
                .orElseThrow()
                .members()
                .get(0);
        BooleanSupplier isComplete = () -> cluster.client()
                .extents()
                .checkReferences(
                        member,
                        volume.group(),
                        volume.id(),
                        cluster.client().calls().seen(volume.group()))
                .getIsComplete();
        await().atMost(TIMEOUT).until(isComplete::getAsBoolean);

        ExtentList.Builder nowhere = ExtentList.newBuilder().setOpenedAtMs(System.currentTimeMillis());
        nowhere.addExtentsBuilder()
                .setIdLow(StoreLimits.INLINE_IDS)
                .setLength(5)
                .setStoredLength(5);
        Put.Builder put =
                Put.newBuilder().setKey("lost").setContent(Content.newBuilder().setStored(nowhere));
        cluster.client()
                .submit(
                        volume.group(),
                        Command.newBuilder()
                                .setVolumeId(volume.id())
                                .setPut(put)
                                .build(),
                        CallOptions.DEFAULT);
        assertThat(isComplete.getAsBoolean()).isFalse();
        assertThat(VolumeCheck.run(cluster.client(), volume, false).unreadableKeys())
                .containsExactly("lost");
    }

    /** No group holds the extents of the files. The backlog of releases makes the audit compare 256 ranges of ids. */
    @Test
    void checkInPartsFindsWhatAWholeCheckFindsAlsoAcrossARestart() throws Exception {
        VolumeRef volume = start(3, Map.of()).volume();
        GroupId other = snapshot().ledGroups().stream()
                .map(group -> group.id())
                .filter(group -> !group.equals(volume.group()))
                .findFirst()
                .orElseThrow();
        long owner = cluster.status("photos").volume().getOwnerId();
        Random random = new Random(1);
        for (int file = 0; file < 230; file++) {
            ExtentList.Builder extents = ExtentList.newBuilder().setOpenedAtMs(System.currentTimeMillis());
            extents.addExtentsBuilder()
                    .setIdHigh(random.nextLong())
                    .setIdLow(random.nextLong() | StoreLimits.INLINE_IDS)
                    .setGroupId(other.toBytes())
                    .setOwnerId(owner)
                    .setLength(5)
                    .setStoredLength(5);
            Put.Builder put = Put.newBuilder()
                    .setKey("file-" + file)
                    .setContent(Content.newBuilder().setStored(extents));
            cluster.client()
                    .submit(
                            volume.group(),
                            Command.newBuilder()
                                    .setVolumeId(volume.id())
                                    .setPut(put)
                                    .build(),
                            CallOptions.DEFAULT);
            if (file >= 120) {
                cluster.client()
                        .store(volume)
                        .delete("file-" + file, Precondition.getDefaultInstance(), CallOptions.DEFAULT);
            }
        }
        VolumeCheck whole = VolumeCheck.run(cluster.client(), volume, false);
        assertThat(whole.extents().lost()).isEqualTo(120);
        assertThat(whole.unreadableKeys()).hasSize(100);

        List<VolumeCheck.Part> parts = new ArrayList<>();
        String after = "";
        do {
            VolumeCheck.Request request = new VolumeCheck.Request(false, after, Duration.ZERO, true);
            VolumeCheck.Part part = await().atMost(TIMEOUT)
                    .pollDelay(Duration.ZERO)
                    .ignoreException(MoorageException.class)
                    .until(() -> VolumeCheck.runPart(cluster.client(), volume, request), any -> true);
            parts.add(part);
            if (part.stage().contains("extents") && part.done().orElse(0) == 0.5) {
                cluster.stop(0);
                cluster.start(0);
                awaitStoreFormat();
            }
            after = part.next();
        } while (!after.isEmpty());
        assertThat(parts.stream().map(part -> part.found().extents().lost()).filter(lost -> lost > 0))
                .as("a part without time ends after one lost extent")
                .hasSize(120)
                .containsOnly(1L);
        assertThat(parts)
                .anyMatch(
                        part -> part.stage().contains("extents") && part.done().orElse(0) == 0.5);
        assertThat(parts.stream().flatMap(part -> part.found().unreadableKeys().stream()))
                .containsExactlyElementsOf(whole.unreadableKeys());
        assertThat(parts.stream().flatMap(part -> part.found().faults().stream()))
                .containsExactlyElementsOf(whole.faults());

        String position = parts.get(0).next();
        VolumeRef second = cluster.volume("second").volume();
        for (String wrong : List.of(position, "?", "AQ")) {
            VolumeCheck.Request request = new VolumeCheck.Request(false, wrong, Duration.ZERO, true);
            assertThatThrownBy(() -> VolumeCheck.runPart(cluster.client(), second, request))
                    .hasMessageContaining("is not the `next`");
        }
    }

    private void awaitStoreFormat() {
        await().atMost(TIMEOUT)
                .until(() -> snapshot().ledGroups().size()
                                == cluster.serviceAddresses().size()
                        && snapshot().ledGroups().stream()
                                .allMatch(group ->
                                        group.leader().orElseThrow().getStoreFormat() >= StoreFormat.DATA_GROUPS));
    }

    private ClusterSnapshot snapshot() {
        return new ClusterSnapshot(cluster.client().admin().describe(Duration.ofSeconds(2)));
    }

    private List<ExtentPlacement> placements() {
        return cluster.status("photos").volume().getPlacementsList();
    }

    private long extentsElsewhere() {
        return placements().stream().mapToLong(ExtentPlacement::getExtents).sum();
    }

    private ExtentAudit.Findings audit() {
        assertThat(VolumeCheck.run(cluster.client(), cluster.volume("photos").volume(), false)
                        .references()
                        .getFaultsList())
                .isEmpty();
        return audit(Duration.ZERO, false);
    }

    private ExtentAudit.Findings audit(Duration grace, boolean mends) {
        return audit(cluster.volume("photos").volume().group(), grace, mends);
    }

    private ExtentAudit.Findings audit(GroupId home, Duration grace, boolean mends) {
        ExtentAudit audit = new ExtentAudit(cluster.client(), grace, mends);
        // The first attempt may go to a leader that was stopped.
        return await().atMost(TIMEOUT)
                .ignoreException(MoorageException.class)
                .until(() -> audit.audit(snapshot(), home), findings -> true);
    }

    private void deliverReleases() {

        await().atMost(TIMEOUT).until(() -> {
            Outboxes.deliver(cluster.client(), snapshot());
            return snapshot().ledGroups().stream()
                    .map(group -> group.leader().orElseThrow())
                    .noneMatch(ReplicaInfo::getHasReleases);
        });
    }

    private void move(GroupId from) throws IOException, InterruptedException {
        GroupId to = snapshot().ledGroups().stream()
                .map(group -> group.id())
                .filter(group -> !group.equals(from))
                .findFirst()
                .orElseThrow();
        assertThat(new GroupMove(cluster.client(), snapshot(), new SpaceBalance.Move(from, to, Long.MAX_VALUE, ""))
                        .run(Pace.UNLIMITED))
                .isPositive();
    }
}
