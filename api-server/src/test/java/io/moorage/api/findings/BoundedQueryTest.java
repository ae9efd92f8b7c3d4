package io.moorage.api.findings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class BoundedQueryTest {
    @Test
    void aHangingSourceIsAskedOnceAndItsFormerAnswerLastsTwoMinutes() {
        AtomicLong nanos = new AtomicLong();
        AtomicInteger calls = new AtomicInteger();
        CompletableFuture<String> late = new CompletableFuture<>();
        BoundedQuery<String> query = new BoundedQuery<>(
                () -> calls.incrementAndGet() == 1 ? "first" : late.join(), Duration.ZERO, nanos::get);
        await().until(() -> query.get().isPresent() && calls.get() == 2);

        nanos.set(Duration.ofSeconds(119).toNanos());
        assertThat(query.get()).contains("first");
        nanos.set(Duration.ofMinutes(2).toNanos());
        assertThat(query.get()).isEmpty();
        assertThat(calls).hasValue(2);

        late.complete("second");
        await().untilAsserted(() -> assertThat(query.get()).contains("second"));
    }
}
