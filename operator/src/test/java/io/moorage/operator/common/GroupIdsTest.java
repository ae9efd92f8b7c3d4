package io.moorage.operator.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.Encryption;
import io.moorage.crds.VolumeSpec.Isolation;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.protocol.GroupId;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which volumes with spec.encryption have to leave their group. */
class GroupIdsTest {
    private final StorageCluster cluster = new StorageCluster();
    private final GroupId own = GroupIds.ofDedicated(volume(Isolation.SHARED));
    private final GroupId ofAnother = GroupId.random();

    GroupIdsTest() {
        cluster.setMetadata(
                new ObjectMetaBuilder().withNamespace("n").withName("main").build());
    }

    @Test
    void volumeLeavesThePoolAndStaysInItsOwnGroup() {
        assertThat(target(Isolation.SHARED, GroupIds.ofPool(cluster, 3, 0), null))
                .contains(own);
        assertThat(target(Isolation.SHARED, own, null)).isEmpty();
    }

    @Test
    void cloneLeavesTheDedicatedGroupOfAPlainSource() {
        assertThat(target(Isolation.SHARED, ofAnother, null)).contains(own);
    }

    @Test
    void adoptedDataStaysIfItIsEncryptedOrDedicated() {
        assertThat(target(Isolation.SHARED, ofAnother, 1)).isEmpty();
        assertThat(target(Isolation.DEDICATED, ofAnother, null)).isEmpty();
    }

    private Optional<GroupId> target(Isolation isolation, GroupId group, Integer keyGeneration) {
        Volume volume = volume(isolation);
        volume.setStatus(VolumeStatusBuilder.builder()
                .group(group.toString())
                .volumeId(7L)
                .keyGeneration(keyGeneration)
                .build());
        return GroupIds.recovered(cluster).migrationTarget(cluster, volume);
    }

    private static Volume volume(Isolation isolation) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder().withName("v").withUid("u").build());
        volume.setSpec(VolumeSpecBuilder.builder()
                .isolation(isolation)
                .encryption(new Encryption(new Reference("key"), null, null))
                .build());
        return volume;
    }
}
