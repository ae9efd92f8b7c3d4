package io.moorage.client.rpc;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.moorage.protocol.v1.Call.CallCase;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/** Counts the commands and reads that a client sends to storage nodes, each attempt once. Transfers of extents do not count. Thread-safe. */
@NullMarked
public final class CallCounts implements MeterBinder {
    private final Map<CallCase, LongAdder> counts = new EnumMap<>(CallCase.class);

    CallCounts() {
        for (CallCase kind : CallCase.values()) {
            counts.put(kind, new LongAdder());
        }
    }

    void add(CallCase kind) {
        Objects.requireNonNull(counts.get(kind)).increment();
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        counts.forEach((kind, count) -> {
            if (kind != CallCase.CALL_NOT_SET) {
                FunctionCounter.builder("moorage.client.calls", count, LongAdder::sum)
                        .description("Commands and reads that were sent to storage nodes, by kind. Each retry counts;"
                                + " transfers of extents do not")
                        .tag("kind", kind.name().toLowerCase(Locale.ROOT))
                        .register(registry);
            }
        });
    }
}
