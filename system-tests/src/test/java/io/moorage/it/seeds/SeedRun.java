package io.moorage.it.seeds;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.AroundTryHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.lifecycle.TryExecutionResult;
import net.jqwik.api.lifecycle.TryExecutor;
import net.jqwik.api.lifecycle.TryLifecycleContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * Runs one jqwik property with another seed than the one that it names. A <i>simulation</i> is a property whose only parameter is
 * {@code long seed}: its tries get this seed and the following ones. In any other property, the seed is that of jqwik's generators.
 */
@NullMarked
final class SeedRun {
    private static final ThreadLocal<@Nullable SeedRun> CURRENT = new ThreadLocal<>();

    private final Method property;
    private final long firstSeed;
    private final Duration slice;
    private final AtomicInteger tries = new AtomicInteger();
    private long startNanos;
    private boolean hasFailed;

    /** @param slice no try begins after this time, except the first */
    SeedRun(Method property, long firstSeed, Duration slice) {
        this.property = property;
        this.firstSeed = firstSeed;
        this.slice = slice;
    }

    /** Blocks until the run has ended, and returns its failure. */
    Optional<Throwable> execute(Launcher launcher) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        startNanos = System.nanoTime();
        CURRENT.set(this);
        try {
            launcher.execute(
                    LauncherDiscoveryRequestBuilder.request()
                            .selectors(selectMethod(property.getDeclaringClass(), property))
                            .filters(EngineFilter.includeEngines("jqwik"))
                            .configurationParameter("jqwik.database", "")
                            .configurationParameter("jqwik.reporting.onlyfailures", "true")
                            .build(),
                    listener);
        } finally {
            CURRENT.remove();
        }
        return listener.getSummary().getFailures().stream()
                .map(TestExecutionSummary.Failure::getException)
                .findFirst()
                .or(() -> tries() > 0
                        ? Optional.empty()
                        : Optional.of(new AssertionError("it has not run with this seed")));
    }

    int tries() {
        return tries.get();
    }

    /** Returns the seed that repeats the last try. */
    long seed() {
        return isSimulation(property) ? firstSeed + Math.max(0, tries() - 1) : firstSeed;
    }

    static boolean isSimulation(Method property) {
        return property.getParameterCount() == 1
                && property.getParameterTypes()[0] == long.class
                && property.getParameters()[0].getName().equals("seed");
    }

    private TryExecutionResult attempt(TryExecutor executor, List<Object> generated) {
        if (hasFailed) {
            // jqwik is shrinking the sample.
            return executor.execute(generated);
        }
        long seed = firstSeed + tries.getAndIncrement();
        TryExecutionResult result = executor.execute(isSimulation(property) ? List.of(seed) : generated);
        hasFailed = result.isFalsified();
        boolean isOver = Duration.ofNanos(System.nanoTime() - startNanos).compareTo(slice) >= 0;
        return result.isSatisfied() && isOver ? TryExecutionResult.satisfied(true) : result;
    }

    /** jqwik finds this hook in META-INF/services, and applies it to all properties. Outside a run it changes nothing. */
    public static final class Hook implements AroundPropertyHook, AroundTryHook {
        @Override
        public PropagationMode propagateTo() {
            return PropagationMode.ALL_DESCENDANTS;
        }

        @Override
        public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor executor)
                throws Throwable {
            SeedRun run = CURRENT.get();
            if (run != null) {
                context.attributes().setSeed(Long.toString(run.firstSeed));
                if (isSimulation(run.property)) {
                    context.attributes().setShrinking(ShrinkingMode.OFF);
                }
            }
            return executor.execute();
        }

        @Override
        public TryExecutionResult aroundTry(TryLifecycleContext context, TryExecutor executor, List<Object> generated) {
            SeedRun run = CURRENT.get();
            return run == null ? executor.execute(generated) : run.attempt(executor, generated);
        }
    }
}
