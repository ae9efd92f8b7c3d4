package io.moorage.operator.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import io.moorage.testkit.MockKubernetes;
import org.junit.jupiter.api.Test;

class MockKubernetesTest {
    private static final int OBJECTS = 60;

    /** Each new watch gets an event for every object, and is closed while they are sent. */
    @Test
    void keepsAnsweringWhenWatchesCloseWithUnsentEvents() {
        try (MockKubernetes kubernetes = new MockKubernetes();
                KubernetesClient client = kubernetes.client()) {
            var maps = client.configMaps().inNamespace("test");
            for (int i = 0; i < OBJECTS; i++) {
                maps.resource(new ConfigMapBuilder()
                                .withNewMetadata()
                                .withName("map-" + i)
                                .endMetadata()
                                .build())
                        .create();
                maps.watch(new Ignoring()).close();
            }

            assertThat(maps.list().getItems()).hasSize(OBJECTS);
        }
    }

    private static final class Ignoring implements Watcher<ConfigMap> {
        @Override
        public void eventReceived(Action action, ConfigMap map) {}

        @Override
        public void onClose(WatcherException cause) {}
    }
}
