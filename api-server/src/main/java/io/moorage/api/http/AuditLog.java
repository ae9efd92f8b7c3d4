package io.moorage.api.http;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.FileSize;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Decision;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.slf4j.LoggerFactory;

/**
 * Records who did what: one JSON object a line for each change, sign-in, issued credential and refusal, and for reads as well if
 * {@code audit.reads} is true. The {@link RequestPipeline} calls it when a request has ended, and nothing else writes a line.
 *
 * <p>This class chooses the lines of a request. {@link AuditedSender} says who asked, {@link AuditedNames} for which resource, {@link
 * AuditOutcome} how it ended, and {@link AuditedChanges} what has changed. A line has no headers, query strings or bodies, so that no secret
 * gets into it.
 *
 * <p>Lines go to {@code audit.file}, which is replaced at 100 MiB while ten older ones are kept, or to the standard output. Thread-safe.
 */
public final class AuditLog {
    private static final String NAME = "audit";
    private static final int KEPT_FILES = 10;

    /** Lines for the keys of one request that were not changed. One more line has the number of the others. */
    private static final int MAX_FAILED_KEYS = 10;

    private final Logger log = (Logger) LoggerFactory.getLogger(NAME);
    private final boolean reads;
    private final AuditedNames names;
    private final UnaryOperator<String> ownerOfKey;

    /**
     * Uses the appenders that the program's logging configuration has.
     *
     * @param isEncrypted tests the name of a volume
     * @param isPlain tests the volume of a grant, which may have been deleted or not yet created, and is then not known to be plain
     * @param ownerOfKey returns the user of an access key, or ""
     */
    public AuditLog(
            ApiConfig.Audit config,
            Predicate<String> isEncrypted,
            Predicate<String> isPlain,
            UnaryOperator<String> ownerOfKey) {
        this.names = new AuditedNames(isEncrypted, isPlain);
        this.reads = config.reads();
        this.ownerOfKey = ownerOfKey;
    }

    /** Sends the lines of all audit logs of this process where the configuration says. */
    public static void configure(ApiConfig.Audit config) {
        Logger logger = (Logger) LoggerFactory.getLogger(NAME);
        LoggerContext context = logger.getLoggerContext();
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setPattern("%msg%n");
        encoder.setCharset(StandardCharsets.UTF_8);
        encoder.start();
        OutputStreamAppender<ILoggingEvent> appender =
                config.file() == null ? new ConsoleAppender<>() : rollingFile(config.file(), context);
        appender.setContext(context);
        appender.setEncoder(encoder);
        appender.start();
        // With the level of the root, log.level would turn the audit log off, without a line.
        logger.setLevel(Level.INFO);
        logger.setAdditive(false);
        logger.addAppender(appender);
    }

    private static OutputStreamAppender<ILoggingEvent> rollingFile(String file, LoggerContext context) {
        RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
        appender.setFile(file);
        NumberedFiles files = new NumberedFiles(file);
        files.start();
        SizeBasedTriggeringPolicy<ILoggingEvent> size = new SizeBasedTriggeringPolicy<>();
        size.setMaxFileSize(FileSize.valueOf("100MB"));
        size.setContext(context);
        size.start();
        appender.setRollingPolicy(files);
        appender.setTriggeringPolicy(size);
        return appender;
    }

    /** Records a request that has its response. */
    void record(HttpExchange exchange) {
        AuditDetails details = exchange.audit();
        HttpExchange root = InternalRequest.rootOf(exchange);
        if (root != exchange && root.audit().calls == null) {
            root.audit().calls = new ConsoleCalls();
        }
        boolean isWanted = reads || details.isChange;
        boolean hasParts = !details.keys.isEmpty() || details.calls != null;
        AuditOutcome outcome = AuditOutcome.of(exchange, names.decision(exchange.authorizer()));
        if (!(isWanted || hasParts || outcome.isRefusal()) || !log.isInfoEnabled()) {
            return;
        }
        AuditLine own = new AuditLine(
                exchange.action(), details.operation, names.path(exchange), names.resource(exchange), "", outcome);
        if (root != exchange && !isCallWritten(exchange, own, root.audit().calls)) {
            return;
        }
        for (AuditLine line : details.calls == null ? linesOf(exchange, own) : details.calls.linesFor(own)) {
            if (isWanted || line.outcome().isRefusal()) {
                writeOrOmit(exchange, root, line);
            }
        }
        if (root == exchange && details.omitted != null) {
            AuditLine summary =
                    new AuditLine(own.action(), own.operation(), own.path(), "", "", details.omitted.outcome());
            write(exchange, root, summary, details.failedLines - MAX_FAILED_KEYS);
        }
    }

    /** Whether a call of the console is written now, and not left to the browser's request. */
    private static boolean isCallWritten(HttpExchange call, AuditLine line, ConsoleCalls calls) {
        if (InternalRequest.willBeRepeated(call)) {
            return false;
        }
        if (call.audit().isChange) {
            calls.addLine();
        } else if (line.outcome().isRefusal()) {
            calls.addRefusedRead(line);
            return false;
        }
        return true;
    }

    /** The keys that a request changes have their lines in place of its own. A listing is a read by itself, beside those of its files. */
    private List<AuditLine> linesOf(HttpExchange exchange, AuditLine own) {
        AuditDetails details = exchange.audit();
        if (details.keys.isEmpty() && exchange.batched().isEmpty()) {
            return List.of(own);
        }
        List<AuditLine> lines = new ArrayList<>();
        if (details.keys.isEmpty() && !details.isChange) {
            lines.add(own);
        }
        for (BatchedRequest file : exchange.batched()) {
            Authorizer authorizer = file.authorizer();
            AuditOutcome outcome = outcomeOfKey(file.outcome(), exchange, own, names.decision(authorizer));
            lines.add(new AuditLine(
                    file.method() + " " + BatchedRequest.ROUTE,
                    "",
                    names.path(file),
                    names.shown(authorizer.lastScope()),
                    "",
                    outcome));
        }
        Authorizer authorizer = exchange.authorizer();
        for (AuditDetails.Key key : details.keys) {
            String scope = key.volume() + ":" + key.key();
            // The request remembers its first denial, which says nothing about its other keys.
            boolean isOwnRule = authorizer.lastDecision().allowed() || scope.equals(authorizer.lastScope());
            AuditOutcome outcome =
                    outcomeOfKey(key.outcome(), exchange, own, isOwnRule ? names.decision(authorizer) : null);
            String operation = key.operation().isEmpty() ? own.operation() : key.operation();
            lines.add(new AuditLine(own.action(), operation, own.path(), names.shown(scope), key.version(), outcome));
        }
        return lines;
    }

    /** A key that has stated no outcome shares that of its request. */
    private static AuditOutcome outcomeOfKey(
            RequestOutcome stated, HttpExchange exchange, AuditLine own, Decision decision) {
        return stated == null && own.status() >= 400
                ? own.outcome()
                : AuditOutcome.ofKey(
                        stated == null ? RequestOutcome.of(own.status()) : stated, exchange.audit().isChange, decision);
    }

    private void writeOrOmit(HttpExchange exchange, HttpExchange root, AuditLine line) {
        AuditDetails request = root.audit();
        if (!line.outcome().hasNoEffect() || ++request.failedLines <= MAX_FAILED_KEYS) {
            write(exchange, root, line, 0);
        } else if (request.omitted == null || !request.omitted.outcome().isRefusal()) {
            request.omitted = line;
        }
    }

    private void write(HttpExchange exchange, HttpExchange root, AuditLine line, int omittedKeys) {
        log.info(line.toJson(exchange, root, AuditedSender.of(exchange, ownerOfKey), names, omittedKeys));
    }

    /** Returns the path of a request without the keys of an encrypted volume. */
    String loggedPath(HttpExchange exchange) {
        return names.path(exchange);
    }

    /** Renames FILE to FILE.1, that one to FILE.2, and so on. Logback's own policies read a % in the path as a pattern. */
    private static final class NumberedFiles extends RollingPolicyBase {
        private final String file;

        NumberedFiles(String file) {
            this.file = file;
        }

        @Override
        public String getActiveFileName() {
            return file;
        }

        @Override
        public void rollover() {
            try {
                for (int number = KEPT_FILES; number > 0; number--) {
                    Path newer = Path.of(number == 1 ? file : file + "." + (number - 1));
                    if (Files.exists(newer)) {
                        Files.move(newer, Path.of(file + "." + number), StandardCopyOption.REPLACE_EXISTING);
                    }
                }
            } catch (IOException e) {
                throw new RolloverFailure("cannot rename " + file, e);
            }
        }
    }
}
