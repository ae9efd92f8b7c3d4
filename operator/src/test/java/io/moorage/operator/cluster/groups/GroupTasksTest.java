package io.moorage.operator.cluster.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.protocol.GroupId;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class GroupTasksTest {
    @Test
    void slowTasksDoNotBlockOthers() throws Exception {
        CountDownLatch never = new CountDownLatch(1);
        CountDownLatch done = new CountDownLatch(1);
        StorageCluster cluster = new StorageCluster();
        cluster.setMetadata(
                new ObjectMetaBuilder().withName("main").withUid("1").build());
        try (GroupTasks tasks = new GroupTasks(new ClusterMemories())) {
            for (int i = 0; i < 40; i++) {
                assertThat(tasks.startSlow(cluster, GroupId.random(), "joins", () -> await(never), () -> {}))
                        .isTrue();
            }
            assertThat(tasks.start(cluster, GroupId.random(), "heals", () -> {}, done::countDown))
                    .isTrue();
            assertThat(done.await(10, TimeUnit.SECONDS)).isTrue();
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
