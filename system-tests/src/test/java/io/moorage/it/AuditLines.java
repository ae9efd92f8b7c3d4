package io.moorage.it;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Listens to the audit log of the API servers in this JVM. */
public final class AuditLines {
    private AuditLines() {}

    /** Adds each line to a thread-safe list, until the result is closed. */
    public static AutoCloseable collect(List<String> lines) {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                lines.add(event.getFormattedMessage());
            }
        };
        appender.start();
        Logger log = (Logger) LoggerFactory.getLogger("audit");
        log.addAppender(appender);
        return () -> log.detachAppender(appender);
    }
}
