package io.moorage.operator;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BoundedJsonEncoderTest {
    @Test
    void aHugeEventStaysJsonAndKeepsItsStart() throws IOException {
        String huge = "\"".repeat(1 << 20);
        LoggingEvent event = new LoggingEvent(
                "", new LoggerContext().getLogger("test"), Level.WARN, "start {}", new IOException(huge), new Object[] {
                    huge
                });
        event.setMDCPropertyMap(Map.of());
        byte[] line = new BoundedJsonEncoder().encode(event);
        assertThat(line).hasSizeLessThan(32 * 1024);
        assertThat(new ObjectMapper().readTree(line).path("message").asText())
                .startsWith("start \"")
                .endsWith("...");
    }
}
