package io.moorage.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.backup.replication.ReplicationSender;
import io.moorage.backup.replication.ReplicationSender.SendPolicy;
import io.moorage.backup.replication.ReplicationTarget.KeyRefusedException;
import io.moorage.backup.replication.StandbyTarget;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.replication.WriteLeases;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.OneNodeCluster;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Replicates files that cannot be read, because the client lacks their key. */
class UnreadableReplicationTest {
    private static final CallOptions CALL = CallOptions.DEFAULT;
    private static final Precondition ALWAYS = Precondition.getDefaultInstance();

    @RegisterExtension
    static final OneNodeCluster CLUSTER = new OneNodeCluster();

    @TempDir
    Path directory;

    private final VolumeStore east = CLUSTER.newVolume();
    private final VolumeStore west = CLUSTER.newVolume();

    @BeforeEach
    void pair() throws Exception {
        east.replication().update(own -> RoleChanges.declarePrimary(own, "", 0));
        west.replication().update(RoleChanges::declareStandby);
        TestFiles.put(east, "lost0", new byte[1], CALL);
        send(east, west);
    }

    private void useKey(String name) throws IOException {
        Path file = Files.writeString(directory.resolve(name), name + " " + name.repeat(42) + "A=");
        ClusterKeys keys = ClusterKeys.read("keys", file);
        CLUSTER.client().setClusterKeys(() -> keys);
    }

    private void putUnreadable(int files) throws IOException {
        useKey("a");
        for (int i = 0; i < files; i++) {
            east.put(PutOptions.of("lost" + i).withKeyName("a"), new ByteArrayInputStream(new byte[2]), 2, CALL);
        }
        useKey("b");
    }

    /** Returns the checkpoint that the target has afterwards. */
    private static SiteCheckpoint send(VolumeStore from, VolumeStore to) throws Exception {
        new ReplicationSender(CLUSTER.client(), from.volume())
                .send(new StandbyTarget(to.replication()::receive), new SendPolicy(false, 0));
        to.replication().rollBack(to.replication().read());
        return to.replication().read().getReplication().getBase();
    }

    private static List<String> describe(VolumeStore volume) {
        return volume.list("", "", "", 1000, CALL).getEntriesList().stream()
                .map(entry ->
                        entry.getKey() + List.of(entry.getSize(), entry.getCreatedAtMs(), entry.getModifiedAtMs()))
                .toList();
    }

    @Test
    void moreFilesThanTheListNamesStopNoOtherAndArriveLater() throws Exception {
        putUnreadable(UnsentKeys.MAX_KEYS);
        TestFiles.put(east, "sound", new byte[1], CALL);
        SiteCheckpoint checkpoint = send(east, west);
        assertThat(checkpoint.getUnsent().getUnlistedFirst()).startsWith("lost");
        assertThat(describe(west)).hasSize(2);

        useKey("a");
        for (int round = 0; round < UnsentKeys.MAX_KEYS && checkpoint.hasUnsent(); round++) {
            checkpoint = send(east, west);
        }
        assertThat(UnsentKeys.count(checkpoint)).isZero();
        assertThat(describe(west)).isEqualTo(describe(east));
    }

    @Test
    void moreFormerNamesThanTheListHoldsStayAndStopNoOtherFile() throws Exception {
        int files = UnsentKeys.MAX_KEYS * 4 / 5;
        putUnreadable(files);
        send(east, west);
        for (int i = 0; i < files; i++) {
            east.rename("lost" + i, "moved" + i, ALWAYS, ALWAYS, CALL);
        }
        TestFiles.put(east, "sound", new byte[1], CALL);
        assertThat(send(east, west).getUnsent().getHasLeftovers()).isTrue();
        assertThat(describe(west)).hasSize(2);

        TestFiles.put(east, "moved7 sound", new byte[1], CALL);
        send(east, west);
        Optional<Entry> sound = west.stat("moved7 sound", CALL);
        useKey("a");
        for (int round = 0; !UnsentKeys.hasOnlyLeftovers(send(east, west)); round++) {
            assertThat(round).isLessThan(files);
        }
        assertThat(describe(west)).containsAll(describe(east));
        assertThat(west.stat("moved7 sound", CALL)).as("it is sent once").isEqualTo(sound);
    }

    /** jqwik runs no extensions of Jupiter. */
    @BeforeContainer
    static void startForProperties() throws Exception {
        CLUSTER.beforeAll(null);
    }

    @AfterContainer
    static void stopAfterProperties() throws Exception {
        CLUSTER.afterAll(null);
    }

    @Property(tries = 8, seed = "2", shrinking = ShrinkingMode.OFF, edgeCases = EdgeCasesMode.NONE)
    void earlierCopySurvivesTheReuseOfItsName(@ForAll long seed) throws Exception {
        UnreadableReplicationTest sites = new UnreadableReplicationTest();
        sites.directory = Files.createTempDirectory("moorage-keys");
        try {
            sites.pair();
            sites.reuseNames(seed);
        } finally {
            DiskDamage.deleteTree(sites.directory);
        }
    }

    /** Draws rotations, swaps, writes and deletions around one damaged file. Only its earlier copy has one byte. */
    private void reuseNames(long seed) throws Exception {
        Random random = new Random(seed);
        putUnreadable(1);
        String damaged = "lost0";
        List<String> history = new ArrayList<>();
        for (int step = 0; step < 20; step++) {
            String from = "lost" + random.nextInt(3);
            String to = "lost" + random.nextInt(3);
            if (to.equals(damaged)) {
                history.add("send " + UnsentKeys.describe(send(east, west).getUnsent()));
                assertThat(west.stat("lost0", CALL).map(Entry::getSize))
                        .as("%s", history)
                        .contains(1L);
            } else if (east.stat(from, CALL).isEmpty()) {
                history.add("put " + from);
                TestFiles.put(east, from, new byte[3 + step], CALL);
            } else if (from.equals(to)) {
                history.add("delete " + from);
                east.delete(from, ALWAYS, CALL);
            } else {
                history.add(from + " to " + to);
                // A file whose key is missing may not replace another one.
                useKey("a");
                east.rename(from, to, ALWAYS, ALWAYS, CALL);
                useKey("b");
                damaged = from.equals(damaged) ? to : damaged;
            }
        }
        useKey("a");
        for (int round = 0; send(east, west).hasUnsent(); round++) {
            assertThat(round).as("%s", history).isLessThan(5);
        }
        assertThat(describe(west)).as("%s", history).isEqualTo(describe(east));
    }

    @Test
    void deletedFilesThatAStandbyRefusedDoNotStopItsReplication() throws Exception {
        StandbyTarget picky = new StandbyTarget((request, body) -> {
            if (request.getPut().getKey().contains("bad")) {
                throw new KeyRefusedException("raise its quota");
            }
            return west.replication().receive(request, body);
        });
        ReplicationSender sender = new ReplicationSender(CLUSTER.client(), east.volume());
        SendPolicy policy = new SendPolicy(false, 0);
        for (int i = 0; i < 50; i++) {
            TestFiles.put(east, "z/" + i + "bad".repeat(300), new byte[1], CALL);
        }
        assertThatThrownBy(() -> sender.send(picky, policy)).hasMessageContaining("replication waits");

        east.deleteTree("z/", 100, CALL);
        // The next round reaches these keys while the deleted ones still fill the list.
        for (int i = 0; i < 17; i++) {
            TestFiles.put(east, "a-bad" + i, new byte[1], CALL);
        }
        sender.send(picky, policy);
        sender.send(picky, policy);

        assertThat(UnsentKeys.count(west.replication().read().getReplication().getBase()))
                .isEqualTo(17);
    }

    @Test
    void refusedFileKeepsTheWriteLeaseFromBeingRenewed() throws Exception {
        StandbyTarget full = new StandbyTarget((request, body) -> {
            if (request.hasPut()) {
                throw new KeyRefusedException("raise its quota");
            }
            return west.replication().receive(request, body);
        });
        Instant end = leaseEndAfterSending(full);
        TestFiles.put(east, "big", new byte[1], CALL);
        assertThat(leaseEndAfterSending(full)).isEqualTo(end);
        assertThat(leaseEndAfterSending(new StandbyTarget(west.replication()::receive)))
                .isAfter(end);
    }

    private Instant leaseEndAfterSending(StandbyTarget target) throws Exception {
        new ReplicationSender(CLUSTER.client(), east.volume()).send(target, new SendPolicy(false, 3_600_000));
        return WriteLeases.end(east.replication().read().getReplication()).orElseThrow();
    }

    @Test
    void standbyThatWouldLoseTimesIsRefused() throws Exception {
        StandbyTarget present = new StandbyTarget(west.replication()::receive);
        StandbyTarget former =
                new StandbyTarget((request, body) -> west.replication().receive(request, body).toBuilder()
                        .clearKeepsOriginals()
                        .build());
        leaseEndAfterSending(present);
        assertThatThrownBy(() -> leaseEndAfterSending(former)).hasMessageContaining("upgrade that site");
    }

    @Test
    void earlierCopySurvivesARenameAndReturnsByAFailback() throws Exception {
        List<String> earlier = describe(east);
        putUnreadable(1);
        send(east, west);
        east.rename("lost0", "moved", ALWAYS, ALWAYS, CALL);
        assertThat(UnsentKeys.count(send(east, west))).isEqualTo(2);
        assertThat(describe(west)).isEqualTo(earlier);

        west.replication().update(own -> RoleChanges.declarePrimary(own, "", 2));
        east.replication().update(RoleChanges::declareStandby);
        send(west, east);
        send(west, east);
        assertThat(send(west, east).hasUnsent()).isFalse();
        assertThat(describe(east)).isEqualTo(earlier);
        assertThat(east.history().snapshots(CALL)).hasSize(1);
    }
}
