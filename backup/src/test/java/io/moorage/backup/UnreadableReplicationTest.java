package io.moorage.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.backup.replication.ReplicationSender;
import io.moorage.backup.replication.ReplicationSender.SendPolicy;
import io.moorage.backup.replication.StandbyTarget;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeStore;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.testkit.OneNodeCluster;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
