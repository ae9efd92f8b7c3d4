package io.moorage.operator.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.testing.TestKubernetes;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TeamObjectsTest {
    private final TestKubernetes kubernetes = new TestKubernetes();
    private final TeamObjects objects = new TeamObjects(kubernetes.client(), new ClaimRelease(kubernetes.client()));
    private final ClaimPermit permit = permit();

    @AfterEach
    void stop() {
        kubernetes.close();
    }

    @Test
    void findsEveryAdditionHoweverFarTheCacheLags() {
        Random random = new Random(1);
        List<Volume> all = new ArrayList<>(List.of(create("of-a-former-operator")));
        int cached = 0;
        for (int i = 0; i < 30; i++) {
            assertThat(find(all.subList(0, cached))).containsExactlyInAnyOrderElementsOf(names(all));
            objects.expectWrites(permit, Volume.class, List.of("v" + i));
            if (random.nextInt(4) > 0) {
                all.add(create("v" + i));
            }
            cached = random.nextBoolean() ? cached : random.nextInt(cached, all.size() + 1);
        }
    }

    @Test
    void aCacheThatHasCaughtUpCostsNoRequest() {
        find(List.of());
        objects.expectWrites(permit, Volume.class, List.of("new"));
        List<Volume> all = List.of(create("new"));
        find(all);
        int requests = kubernetes.requests();

        assertThat(find(all)).containsExactly("new");
        assertThat(kubernetes.requests()).isEqualTo(requests);
    }

    @Test
    void aDeletedObjectThatTheListingLacksDoesNotReturnFromTheCache() {
        List<Volume> cached = List.of(create("deleted"));
        kubernetes.delete(Volume.class, "deleted");

        for (int i = 0; i < 3; i++) {
            assertThat(find(cached)).isEmpty();
        }
    }

    private List<String> find(List<Volume> cached) {
        return names(objects.find(permit, cached.stream()));
    }

    private static List<String> names(List<? extends HasMetadata> objects) {
        return objects.stream().map(object -> object.getMetadata().getName()).toList();
    }

    private Volume create(String name) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder()
                .withName(name)
                .addToLabels(ClaimMark.NAMESPACE_LABEL, "shop")
                .build());
        volume.setSpec(
                VolumeSpecBuilder.builder().clusterRef(new Reference("main")).build());
        return kubernetes.create(volume);
    }

    private ClaimPermit permit() {
        StorageCluster cluster = new StorageCluster();
        cluster.setMetadata(new ObjectMetaBuilder()
                .withNamespace(kubernetes.namespace())
                .withName("main")
                .build());
        return new ClaimPermit(cluster, null, "shop", "uid");
    }
}
