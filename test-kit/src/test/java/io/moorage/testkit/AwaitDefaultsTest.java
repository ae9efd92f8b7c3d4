package io.moorage.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.protocol.ByteSize;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Optional;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Test;

class AwaitDefaultsTest {
    @Test
    void waitsForAStatusThatIsWrittenLater() {
        Iterator<String> statuses = Arrays.asList(null, "Ready").iterator();
        await().until(() -> statuses.next().equals("Ready"));
    }

    @Test
    void failsIfItIsNeverWritten() {
        assertThatThrownBy(() -> await().atMost(Duration.ofMillis(300))
                        .untilAsserted(() -> Optional.empty().orElseThrow()))
                .isInstanceOf(ConditionTimeoutException.class);
    }

    @Test
    void bugOfTheProductEndsTheWait() {
        assertThatThrownBy(() -> await().until(() -> ByteSize.parse(null) > 0))
                .isInstanceOf(NullPointerException.class);
    }

    @Test
    void otherExceptionsEndTheWait() {
        assertThatThrownBy(() -> await().until(() -> Integer.parseInt("x") > 0))
                .isInstanceOf(NumberFormatException.class);
    }
}
