package io.moorage.operator.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.monitoring.AggregatedMetrics;
import io.javaoperatorsdk.operator.api.monitoring.Metrics;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.RetryInfo;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.moorage.operator.testing.TestKubernetes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Uses the real SDK, because the pool relies on the order of its calls. */
class FairRoundPoolTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @ControllerConfiguration
    public static final class Blocking implements Reconciler<ConfigMap> {
        final List<String> begun = new CopyOnWriteArrayList<>();
        final Semaphore ends = new Semaphore(0);

        @Override
        public UpdateControl<ConfigMap> reconcile(ConfigMap resource, Context<ConfigMap> context) {
            begun.add(resource.getMetadata().getNamespace());
            ends.acquireUninterruptibly();
            return UpdateControl.noUpdate();
        }
    }

    @Test
    void theNextFreeThreadGoesToTheNamespaceThatHasNone() {
        Blocking rounds = new Blocking();
        FairRoundPool pool = new FairRoundPool(2);
        AtomicInteger submitted = new AtomicInteger();
        Metrics counter = new Metrics() {
            @Override
            public void reconciliationSubmitted(HasMetadata resource, RetryInfo retry, Map<String, Object> metadata) {
                submitted.incrementAndGet();
            }
        };
        try (TestKubernetes kubernetes = new TestKubernetes()) {
            Operator operator = new Operator(overrider -> overrider
                    .withKubernetesClient(kubernetes.client())
                    .withCloseClientOnStop(false)
                    .withExecutorService(pool)
                    .withMetrics(new AggregatedMetrics(List.of(counter, pool))));
            operator.register(rounds);
            operator.start();
            try {
                for (int i = 0; i < 10; i++) {
                    create(kubernetes, "crowd", "map-" + i);
                }
                await().atMost(PATIENCE).until(() -> submitted.get() == 10 && rounds.begun.size() == 2);
                create(kubernetes, "other", "map");
                // The SDK submits one round at a time, so the one before is queued by then.
                await().atMost(PATIENCE).until(() -> submitted.get() == 11);
                create(kubernetes, "crowd", "last");
                await().atMost(PATIENCE).until(() -> submitted.get() == 12);

                rounds.ends.release();
                await().atMost(PATIENCE).until(() -> rounds.begun.size() == 3);
                assertThat(rounds.begun).containsExactly("crowd", "crowd", "other");

                rounds.ends.release(11);
                await().atMost(PATIENCE).until(() -> rounds.begun.size() == 12);
            } finally {
                rounds.ends.release(12);
                operator.stop();
            }
        }
    }

    private static void create(TestKubernetes kubernetes, String namespace, String name) {
        kubernetes
                .client()
                .resource(new ConfigMapBuilder()
                        .withNewMetadata()
                        .withNamespace(namespace)
                        .withName(name)
                        .endMetadata()
                        .build())
                .create();
    }
}
