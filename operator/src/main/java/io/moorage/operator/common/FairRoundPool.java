package io.moorage.operator.common;

import com.google.common.base.Strings;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.util.concurrent.ForwardingExecutorService;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.api.monitoring.Metrics;
import io.javaoperatorsdk.operator.api.reconciler.RetryInfo;
import io.moorage.protocol.tasks.OnDemandPool;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the rounds of all reconcilers. A free thread goes to the namespace with the fewest running rounds, so that hundreds of changes in one
 * namespace do not delay the others. Thread-safe.
 *
 * <p>The SDK's tasks do not tell their resource. So this class is also a {@link Metrics}, which the SDK calls with the resource just before
 * it submits a task, on the same thread.
 */
@NullMarked
public final class FairRoundPool extends ForwardingExecutorService implements Metrics {
    private static final ThreadLocal<String> SUBMITTING = ThreadLocal.withInitial(() -> "");

    private final ExecutorService threads;

    /** Has no empty queue. The namespace that was served last is at the end. */
    @GuardedBy("this")
    private final Map<String, Queue<Runnable>> waiting = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Multiset<String> running = HashMultiset.create();

    public FairRoundPool(int threads) {
        this.threads = new OnDemandPool("reconcile", threads, Integer.MAX_VALUE);
    }

    @Override
    protected ExecutorService delegate() {
        return threads;
    }

    @Override
    public void reconciliationSubmitted(
            HasMetadata resource, @Nullable RetryInfo retry, @Nullable Map<String, Object> metadata) {
        SUBMITTING.set(Strings.nullToEmpty(resource.getMetadata().getNamespace()));
    }

    @Override
    public void execute(Runnable round) {
        synchronized (this) {
            waiting.computeIfAbsent(SUBMITTING.get(), _ -> new ArrayDeque<>()).add(round);
        }
        SUBMITTING.remove();
        threads.execute(this::runNext);
    }

    private void runNext() {
        String namespace;
        Runnable round;
        synchronized (this) {
            namespace = findLeastBusy(waiting.keySet(), running);
            Queue<Runnable> rounds = Objects.requireNonNull(waiting.remove(namespace));
            round = rounds.remove();
            if (!rounds.isEmpty()) {
                waiting.put(namespace, rounds);
            }
            running.add(namespace);
        }
        try {
            round.run();
        } finally {
            synchronized (this) {
                running.remove(namespace);
            }
        }
    }

    private static String findLeastBusy(Set<String> namespaces, Multiset<String> rounds) {
        return Collections.min(namespaces, Comparator.comparingInt(rounds::count));
    }
}
