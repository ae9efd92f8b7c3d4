package io.moorage.protocol;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the heap as large as its live objects need, whatever its maximum is. The serial collector of JDK 25 lets the old generation grow
 * to that maximum before it collects it, and shrinks the heap only then. So this class asks for a full collection when the heap has
 * outgrown the last one by half, and once when the process has become idle. For one thread.
 */
@NullMarked
public final class HeapTrimmer {
    /** A smaller heap is not worth a pause of a tenth of a second. */
    static final long MIN_TRIMMED_BYTES = 192L << 20;

    private static final String MIN_FREE = "MinHeapFreeRatio";
    private static final String MAX_FREE = "MaxHeapFreeRatio";

    static final int STEPS_PER_PERIOD = 30;

    /** 3% of a core in a period. The periodic jobs need less than 1%. */
    private static final Duration MAX_IDLE_CPU = Duration.ofMillis(30L * STEPS_PER_PERIOD);

    interface Collector {
        /** @param isIdle whether the heap should keep no room for work */
        void collect(boolean isIdle);
    }

    private final LongSupplier heapBytes;
    private final Supplier<Duration> cpuTime;
    private final Collector collector;
    private final long minTrimmedBytes;
    private long allowedBytes;
    private int steps;
    private Duration cpuBeforePeriod;
    private boolean hasWorked;

    HeapTrimmer(LongSupplier heapBytes, long maxHeapBytes, Supplier<Duration> cpuTime, Collector collector) {
        // In a small container, a heap at its maximum leaves no room for a command beside the server.
        this.minTrimmedBytes = Math.min(MIN_TRIMMED_BYTES, maxHeapBytes / 4 * 3);
        this.heapBytes = heapBytes;
        this.cpuTime = cpuTime;
        this.collector = collector;
        this.allowedBytes = allowance(heapBytes.getAsLong());
        this.cpuBeforePeriod = cpuTime.get();
    }

    public static void start() {
        HeapTrimmer trimmer = new HeapTrimmer(
                Runtime.getRuntime()::totalMemory,
                Runtime.getRuntime().maxMemory(),
                () -> ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO),
                HeapTrimmer::collectHeap);
        Future<?> unused = Timers.named("heap-trimmer").scheduleWithFixedDelay(trimmer::step, 1, 1, TimeUnit.SECONDS);
    }

    /** The young generation follows the size of the old one, so a heap that stayed as tight under load would be collected too often. */
    private static void collectHeap(boolean isIdle) {
        HotSpotDiagnosticMXBean jvm =
                isIdle ? ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class) : null;
        if (jvm == null) {
            System.gc();
            return;
        }
        String min = jvm.getVMOption(MIN_FREE).getValue();
        String max = jvm.getVMOption(MAX_FREE).getValue();
        // The JVM refuses a minimum above the maximum, hence the order.
        jvm.setVMOption(MIN_FREE, "0");
        jvm.setVMOption(MAX_FREE, "5");
        System.gc();
        jvm.setVMOption(MAX_FREE, max);
        jvm.setVMOption(MIN_FREE, min);
    }

    /** To be called every second. */
    void step() {
        if (heapBytes.getAsLong() > allowedBytes) {
            collect(false);
        }
        if (++steps == STEPS_PER_PERIOD) {
            steps = 0;
            boolean isIdle = cpuTime.get().minus(cpuBeforePeriod).compareTo(MAX_IDLE_CPU) < 0;
            if (isIdle && hasWorked) {
                collect(true);
            }
            hasWorked = !isIdle;
            // After the collection, which is no work that calls for another one.
            cpuBeforePeriod = cpuTime.get();
        }
    }

    private void collect(boolean isIdle) {
        collector.collect(isIdle);
        allowedBytes = allowance(heapBytes.getAsLong());
    }

    private long allowance(long bytes) {
        return Math.max(minTrimmedBytes, bytes + bytes / 2);
    }
}
