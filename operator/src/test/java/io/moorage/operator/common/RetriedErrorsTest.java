package io.moorage.operator.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.operator.testing.TestKubernetes;
import java.time.Duration;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class RetriedErrorsTest {
    /** Fails with each of these errors once. */
    @ControllerConfiguration(name = "failing")
    @GradualRetry(maxAttempts = -1, initialInterval = 10, intervalMultiplier = 1)
    private static final class FailingReconciler implements Reconciler<StorageCluster> {
        private final Queue<Error> errors = new ConcurrentLinkedQueue<>();
        private final CountDownLatch succeeded = new CountDownLatch(1);

        FailingReconciler() {
            errors.add(new NoClassDefFoundError("io/example/Missing"));
            errors.add(new StackOverflowError("too deep"));
        }

        @Override
        public UpdateControl<StorageCluster> reconcile(StorageCluster cluster, Context<StorageCluster> context) {
            Error error = errors.poll();
            if (error != null) {
                throw error;
            }
            succeeded.countDown();
            return UpdateControl.noUpdate();
        }
    }

    @Test
    void errorsAreLoggedAndRetried() throws Exception {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.addAppender(log);
        FailingReconciler reconciler = new FailingReconciler();
        try (TestKubernetes kubernetes = new TestKubernetes()) {
            kubernetes.run(reconciler);
            StorageCluster cluster = new StorageCluster();
            cluster.setMetadata(new ObjectMetaBuilder().withName("c").build());
            cluster.setSpec(StorageClusterSpecBuilder.builder().build());
            kubernetes.create(cluster);
            assertThat(reconciler.succeeded.await(30, TimeUnit.SECONDS)).isTrue();
            for (String error :
                    new String[] {"NoClassDefFoundError: io/example/Missing", "StackOverflowError: too deep"}) {
                await().atMost(Duration.ofSeconds(10)).until(() -> isLogged(log, error));
            }
            // The alert MoorageReconcilesFail counts them. The metric exists after the first failure only.
            assertThat(kubernetes.metrics().scrape())
                    .containsPattern("operator_sdk_reconciliations_failed_total\\{.*kind=\"StorageCluster\"");
        } finally {
            root.detachAppender(log);
        }
    }

    private static boolean isLogged(ListAppender<ILoggingEvent> log, String error) {
        return Arrays.stream(log.list.toArray(new ILoggingEvent[0]))
                .filter(event -> event != null && event.getThrowableProxy() != null)
                .anyMatch(event ->
                        ThrowableProxyUtil.asString(event.getThrowableProxy()).contains(error));
    }
}
