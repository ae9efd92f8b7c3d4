package io.moorage.operator.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.CallOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.testkit.OneNodeCluster;
import io.moorage.testkit.TestFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class S3KeyCheckTest {
    @RegisterExtension
    static final OneNodeCluster CLUSTER = new OneNodeCluster();

    private static ClusterKeys keys(String digit) {
        return ClusterKeys.parse(List.of("moorage-default " + digit.repeat(42) + "A="), "keys");
    }

    private static Optional<String> step(S3KeyCheck check, ClusterKeys keys) {
        check.step(
                keys,
                CLUSTER.client(),
                new ClusterSnapshot(CLUSTER.client().admin().describe(Duration.ofMinutes(1))));
        return check.verdict().problem();
    }

    @Test
    void aLostKeyIsReportedWhileAnObjectNeedsIt() throws IOException {

        CLUSTER.volume("a-plain");
        VolumeStore box = CLUSTER.volume("box");
        UpdateVolume.Builder update =
                UpdateVolume.newBuilder().setSpec(box.replication().read().getSpec());
        update.getSpecBuilder().getDefaultEncryptionBuilder().setKeyName("");
        CLUSTER.client()
                .submit(
                        box.volume().group(),
                        Command.newBuilder()
                                .setVolumeId(box.volume().id())
                                .setUpdateVolume(update)
                                .build(),
                        CallOptions.DEFAULT);
        assertThat(step(new S3KeyCheck(), keys("A"))).isEmpty();
        assertThat(step(new S3KeyCheck(), keys("B")))
                .as("no object needs the first key")
                .isEmpty();
        CLUSTER.client().setClusterKeys(() -> keys("B"));
        TestFiles.put(box, "a", new byte[10], CallOptions.DEFAULT);

        assertThat(step(new S3KeyCheck(), keys("C")).orElseThrow()).contains("moorage fsck box", "s3-default-key");
        S3KeyCheck check = new S3KeyCheck();
        assertThat(step(check, keys("C"))).as("after a restart").isPresent();
        assertThat(step(check, keys("B"))).as("the key is back").isEmpty();
        assertThat(step(check, keys("C"))).isPresent();
        assertThat(check.verdict().volumes()).containsExactly("box");
        S3KeyCheck withoutKeys = new S3KeyCheck();
        assertThat(step(withoutKeys, ClusterKeys.NONE)).isPresent();
        assertThat(withoutKeys.verdict().mayDrawDefaultKey()).isFalse();

        box.delete("a", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
        assertThat(step(withoutKeys, ClusterKeys.NONE)).isEmpty();
        assertThat(withoutKeys.verdict().mayDrawDefaultKey()).isTrue();
        assertThat(step(check, keys("C"))).isEmpty();
        assertThat(check.verdict().volumes()).isEmpty();
        assertThat(check.verdict().mayDrawDefaultKey()).isFalse();
    }
}
