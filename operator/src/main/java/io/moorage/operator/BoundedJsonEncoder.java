package io.moorage.operator;

import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.google.common.base.Ascii;
import org.jspecify.annotations.NullMarked;

/** Writes log events as JSON, which Logback cannot bound by itself. An event above 32 KiB keeps only the start of its message. */
@NullMarked
public final class BoundedJsonEncoder extends JsonEncoder {
    private static final int MAX_EVENT_BYTES = 32 * 1024;
    private static final int MAX_MESSAGE_CHARACTERS = 4096;

    @Override
    public byte[] encode(ILoggingEvent event) {
        byte[] whole = super.encode(event);
        if (whole.length <= MAX_EVENT_BYTES) {
            return whole;
        }
        String cause = event.getThrowableProxy() == null
                ? ""
                : ": " + event.getThrowableProxy().getClassName() + ": "
                        + event.getThrowableProxy().getMessage();
        LoggingEvent cut = new LoggingEvent();
        cut.setInstant(event.getInstant());
        cut.setLevel(event.getLevel());
        cut.setThreadName(event.getThreadName());
        cut.setLoggerName(event.getLoggerName());
        cut.setMDCPropertyMap(event.getMDCPropertyMap());
        cut.setMessage(Ascii.truncate(event.getFormattedMessage() + cause, MAX_MESSAGE_CHARACTERS, "..."));
        return super.encode(cut);
    }
}
