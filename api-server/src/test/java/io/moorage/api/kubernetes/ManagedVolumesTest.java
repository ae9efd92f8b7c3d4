package io.moorage.api.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.moorage.crds.StorageCluster;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ManagedVolumesTest {
    @Test
    void lostKeysComeFromTheStatusOfTheCluster() {
        Optional<StorageCluster> cluster = Optional.of(
                new KubernetesSerialization().unmarshal("status: {volumesWithLostKeys: [box]}", StorageCluster.class));
        assertThat(ManagedVolumes.lostKey("box", cluster).orElseThrow())
                .contains("a key for SSE-S3", "moorage fsck box");
        assertThat(ManagedVolumes.lostKey("other", cluster)).isEmpty();
        assertThat(ManagedVolumes.lostKey("box", Optional.of(new StorageCluster())))
                .isEmpty();
    }
}
