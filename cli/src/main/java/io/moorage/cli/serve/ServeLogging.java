package io.moorage.cli.serve;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.AppenderBase;
import io.moorage.admin.jobs.DeletionLog;
import io.moorage.cli.terminal.TerminalText;
import io.moorage.localkubernetes.server.PrivateFiles;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * Sets Logback up for {@code moorage serve}, without the XML parser that a configuration file would add to each start. The log is in a
 * file, of which one older generation is kept. Warnings and errors are also printed. SLF4J instantiates this class by its name.
 */
public final class ServeLogging implements SLF4JServiceProvider {
    private static final long MAX_FILE_BYTES = 16 << 20;

    /** The reasons are in moorage-local-logback.xml. */
    private static final Map<String, Level> LEVELS = Map.of(
            "ROOT", Level.INFO,
            "org.apache.ratis", Level.WARN,
            "io.netty", Level.WARN,
            "org.eclipse.jetty", Level.WARN,
            "io.javalin", Level.WARN,
            "io.javaoperatorsdk", Level.WARN,
            "com.networknt", Level.ERROR,
            "io.fabric8.kubernetes.client.dsl.internal.VersionUsageUtils", Level.ERROR,
            "org.apache.hc", Level.INFO,
            "com.azure.storage.blob.specialized.BlobClientBase", Level.OFF);

    private static final Output OUTPUT = new Output();

    private final LoggerContext context = new LoggerContext();
    private final IMarkerFactory markers = new BasicMarkerFactory();
    private final MDCAdapter mdc = new LogbackMDCAdapter();

    /** Must be called before the first logger is created. */
    static void install() {
        System.setProperty("slf4j.provider", ServeLogging.class.getName());
        System.setProperty("slf4j.internal.verbosity", "WARN");
    }

    /** Begins to write the log to a file. */
    static void open(Path file) throws IOException {
        OUTPUT.open(file);
    }

    @Override
    public void initialize() {
        context.setMDCAdapter(mdc);
        LEVELS.forEach((name, level) -> context.getLogger(name).setLevel(level));
        context.getLogger(DeletionLog.NAME).setLevel(Level.INFO);
        OUTPUT.setContext(context);
        OUTPUT.start();
        context.getLogger("ROOT").addAppender(OUTPUT);
        context.start();
    }

    @Override
    public ILoggerFactory getLoggerFactory() {
        return context;
    }

    @Override
    public IMarkerFactory getMarkerFactory() {
        return markers;
    }

    @Override
    public MDCAdapter getMDCAdapter() {
        return mdc;
    }

    @Override
    public String getRequestedApiVersion() {
        return "2.0.99";
    }

    private static final class Output extends AppenderBase<ILoggingEvent> {
        private @Nullable Path path;

        /** Not a channel, which an interrupt of the logging thread would close. */
        private OutputStream file = OutputStream.nullOutputStream();

        private long size;

        synchronized void open(Path next) throws IOException {
            file.close();
            PrivateFiles.open(next).close();
            file = new FileOutputStream(next.toFile(), true);
            size = Files.size(next);
            path = next;
        }

        @Override
        protected void append(ILoggingEvent event) {
            String logger = event.getLoggerName();
            String line = Instant.ofEpochMilli(event.getTimeStamp()) + " " + event.getLevel() + " "
                    + logger.substring(logger.lastIndexOf('.') + 1)
                    + " " + TerminalText.escapeControls(event.getFormattedMessage()) + "\n"
                    + (event.getThrowableProxy() == null ? "" : ThrowableProxyUtil.asString(event.getThrowableProxy()));
            byte[] bytes = line.getBytes(StandardCharsets.UTF_8);
            if (event.getLevel().isGreaterOrEqual(Level.WARN)) {
                System.err.writeBytes(bytes);
            }
            try {
                if (path != null && size > MAX_FILE_BYTES) {
                    Files.move(
                            path, path.resolveSibling(path.getFileName() + ".1"), StandardCopyOption.REPLACE_EXISTING);
                    open(path);
                }
                file.write(bytes);
                size += bytes.length;
            } catch (IOException e) {
                // A full disk must not stop the thread that reports it.
                addError("cannot write " + path, e);
            }
        }
    }
}
