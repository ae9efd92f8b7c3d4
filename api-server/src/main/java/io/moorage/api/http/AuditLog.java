package io.moorage.api.http;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.FileSize;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.javalin.http.Context;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Decision;
import java.time.Instant;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Records who did what: one JSON object a line for every request that changes something or is refused, and for the others as well if
 * {@code audit.reads} is true. It has no headers, query strings or bodies, so that no secret gets into it. Thread-safe.
 *
 * <p>Keys in encrypted volumes are replaced by "...", because logs are not encrypted.
 *
 * <p>Lines go to {@code audit.file}, which is replaced at 100 MiB while ten older ones are kept, or to the standard output.
 */
public final class AuditLog {
    private static final String NAME = "audit";
    private static final Set<String> READING_METHODS = Set.of("GET", "HEAD", "OPTIONS");
    private static final int KEPT_FILES = 10;
    private static final Pattern SEGMENT = Pattern.compile("/([-a-z0-9.]+)");

    /** As in /storage/volumes/NAME. */
    private static final int MAX_VOLUME_DEPTH = 3;

    /** Keys have up to 1,024 bytes. */
    private static final int MAX_TEXT = 2048;

    private static final int UNAUTHORIZED = 401;
    private static final int FORBIDDEN = 403;

    private final Logger log = (Logger) LoggerFactory.getLogger(NAME);
    private final boolean reads;
    private final Predicate<String> isEncrypted;

    /** Uses the appenders that the program's logging configuration has. @param isEncrypted tests the name of a volume */
    public AuditLog(ApiConfig.Audit config, Predicate<String> isEncrypted) {
        this.isEncrypted = isEncrypted;
        this.reads = config.reads();
    }

    /** Sends the lines of all audit logs of this process where the configuration says. */
    public static void configure(ApiConfig.Audit config) {
        Logger logger = (Logger) LoggerFactory.getLogger(NAME);
        LoggerContext context = logger.getLoggerContext();
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setPattern("%msg%n");
        encoder.start();
        OutputStreamAppender<ILoggingEvent> appender =
                config.file() == null ? new ConsoleAppender<>() : rollingFile(config.file(), context);
        appender.setContext(context);
        appender.setEncoder(encoder);
        appender.start();
        logger.setAdditive(false);
        logger.addAppender(appender);
    }

    private static OutputStreamAppender<ILoggingEvent> rollingFile(String file, LoggerContext context) {
        RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
        appender.setFile(file);
        FixedWindowRollingPolicy files = new FixedWindowRollingPolicy();
        files.setContext(context);
        files.setParent(appender);
        files.setFileNamePattern(file + ".%i");
        files.setMinIndex(1);
        files.setMaxIndex(KEPT_FILES);
        files.start();
        SizeBasedTriggeringPolicy<ILoggingEvent> size = new SizeBasedTriggeringPolicy<>();
        size.setMaxFileSize(FileSize.valueOf("100MB"));
        size.setContext(context);
        size.start();
        appender.setRollingPolicy(files);
        appender.setTriggeringPolicy(size);
        return appender;
    }

    /** Records a request that has its response, and each file of a batch. */
    public void record(HttpExchange exchange) {
        Context context = exchange.context();
        int status = context.statusCode();
        if (!log.isInfoEnabled()) {
            return;
        }
        String method = context.req().getMethod();
        boolean logsSuccess = reads || !(exchange.isRoutine() || READING_METHODS.contains(method));
        if (logsSuccess || isRefusal(status)) {
            write(exchange, exchange.authorizer(), method + " " + exchange.operation(), loggedPath(exchange), status);
            for (BatchedRequest file : exchange.batched()) {
                String path = isEncrypted.test(file.volume()) ? file.path("...") : file.path();
                String action = file.method() + " " + BatchedRequest.ROUTE;
                write(exchange, file.authorizer(), action, path, file.statusOr(status));
            }
        }
    }

    private static boolean isRefusal(int status) {
        return status == UNAUTHORIZED || status == FORBIDDEN;
    }

    private void write(HttpExchange exchange, Authorizer authorizer, String action, String path, int status) {
        Decision decision = authorizer.lastDecision();
        String scope = authorizer.lastScope();
        int colon = scope.indexOf(':');
        String logged =
                colon > 0 && isEncrypted.test(scope.substring(0, colon)) ? scope.substring(0, colon) + ":..." : scope;
        StringBuilder line = new StringBuilder(512).append('{');
        appendField(line, "time", Instant.now().toString());
        appendField(line, "request", exchange.requestId());
        appendField(line, "user", authorizer.principal().name());
        appendField(line, "credential", authorizer.principal().credential());
        appendField(line, "address", exchange.client().address());
        appendField(line, "action", action);
        appendField(line, "path", shortened(path));
        appendField(line, "resource", shortened(logged));
        line.append("\"allowed\":").append(!isRefusal(status)).append(',');
        appendField(line, "rule", decision.rule().replace(scope, logged));
        log.info(line.append("\"status\":").append(status).append('}').toString());
    }

    /** Appends a field and a comma. The client waits for the line, and an ObjectMapper takes several times as long. */
    private static void appendField(StringBuilder line, String name, String text) {
        line.append('"').append(name).append("\":\"");
        line.append(JsonStringEncoder.getInstance().quoteAsString(text)).append("\",");
    }

    /** Returns the path of a request without the keys of an encrypted volume. */
    public String loggedPath(HttpExchange exchange) {
        Context context = exchange.context();
        String route = exchange.operation();
        if (!route.startsWith("/")) {
            return withoutKey(context);
        }
        String volume = context.pathParamMap().get("volume");
        return volume != null && isEncrypted.test(volume)
                ? route.replace("{volume}", volume).replace("*", "...")
                : context.req().getRequestURI();
    }

    /** For S3, and for requests without a route. */
    private String withoutKey(Context context) {
        String host = context.req().getServerName();
        for (int dot = host.indexOf('.'); dot > 0; dot = host.indexOf('.', dot + 1)) {
            if (isEncrypted.test(host.substring(0, dot))) {
                return "/...";
            }
        }
        String path = context.req().getRequestURI();
        Matcher segment = SEGMENT.matcher(path);
        for (int i = 0; i < MAX_VOLUME_DEPTH && segment.find(); i++) {
            if (segment.end() < path.length() && isEncrypted.test(segment.group(1))) {
                return path.substring(0, segment.end()) + "/...";
            }
        }
        return path;
    }

    /** Otherwise unauthenticated clients could quickly rotate all older lines out of the log. */
    private static String shortened(String text) {
        return text.length() <= MAX_TEXT ? text : text.substring(0, MAX_TEXT) + "...";
    }
}
