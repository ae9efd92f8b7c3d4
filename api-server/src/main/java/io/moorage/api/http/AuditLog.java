package io.moorage.api.http;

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
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.javalin.http.Context;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Principal;
import io.moorage.api.security.SignIn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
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

    /** Of a field as it is written, in UTF-8. Keys have up to 1,280 bytes. */
    private static final int MAX_FIELD_BYTES = 2048;

    /** For requests without effect, with which a client without rights could otherwise quickly rotate all older lines out of the log. */
    private static final int MAX_FAILED_FIELD_BYTES = 512;

    /** Lines for the keys of one request that were not changed. One more line has the number of the others. */
    private static final int MAX_FAILED_KEYS = 10;

    private record Line(
            String action, String operation, String path, String resource, String version, String rule, int status) {
        /** After a failure of the server, the change may have taken effect. */
        boolean hasNoEffect() {
            return status >= 400 && status < 500;
        }
    }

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

    /** Records a request that has its response, and each key of a request for many. */
    public void record(HttpExchange exchange) {
        AuditDetails details = exchange.audit();
        int status = details.status == 0 ? exchange.outcome() : details.status;
        String method = exchange.context().req().getMethod();
        boolean logsSuccess = reads || !(exchange.isRoutine() || READING_METHODS.contains(method));
        if (!log.isInfoEnabled() || !(logsSuccess || isRefusal(status))) {
            return;
        }
        Line own = line(
                exchange.authorizer(),
                method + " " + exchange.operation(),
                details.operation,
                loggedPath(exchange),
                status);
        if (details.keys.isEmpty()) {
            write(exchange, own, 0);
        }
        int failed = 0;
        for (Line line : linesOfKeys(exchange, own)) {
            if (!line.hasNoEffect() || ++failed <= MAX_FAILED_KEYS) {
                write(exchange, line, 0);
            }
        }
        if (failed > MAX_FAILED_KEYS) {
            write(
                    exchange,
                    new Line(own.action, own.operation, own.path, "", "", "", own.status),
                    failed - MAX_FAILED_KEYS);
        }
    }

    private List<Line> linesOfKeys(HttpExchange exchange, Line own) {
        List<Line> lines = new ArrayList<>();
        for (BatchedRequest file : exchange.batched()) {
            String path = isEncrypted.test(file.volume()) ? file.path("...") : file.path();
            lines.add(line(
                    file.authorizer(),
                    file.method() + " " + BatchedRequest.ROUTE,
                    "",
                    path,
                    file.statusOr(own.status)));
        }
        for (AuditDetails.Key key : exchange.audit().keys) {
            int status = key.status() == 0 ? own.status : key.status();
            String scope = key.volume() + ":" + key.key();
            // The request remembers its first denial, which says nothing about its other keys.
            boolean isOwnRule = exchange.authorizer().lastDecision().allowed()
                    ? !isRefusal(status)
                    : isRefusal(status) && scope.equals(exchange.authorizer().lastScope());
            String operation = key.operation().isEmpty() ? own.operation : key.operation();
            lines.add(new Line(
                    own.action, operation, own.path, shown(scope), key.version(), isOwnRule ? own.rule : "", status));
        }
        return lines;
    }

    private static boolean isRefusal(int status) {
        return status == UNAUTHORIZED || status == FORBIDDEN;
    }

    private Line line(Authorizer authorizer, String action, String operation, String path, int status) {
        String scope = authorizer.lastScope();
        String resource = shown(scope);
        return new Line(
                action,
                operation,
                path,
                resource,
                "",
                authorizer.lastDecision().rule().replace(scope, resource),
                status);
    }

    private String shown(String scope) {
        int colon = scope.indexOf(':');
        return colon > 0 && isEncrypted.test(scope.substring(0, colon)) ? scope.substring(0, colon) + ":..." : scope;
    }

    private void write(HttpExchange exchange, Line line, int omittedKeys) {
        Principal principal = exchange.authorizer().principal();
        AuditDetails details = exchange.audit();
        int maxBytes = line.hasNoEffect() && !details.isIncomplete ? MAX_FAILED_FIELD_BYTES : MAX_FIELD_BYTES;
        StringBuilder json = new StringBuilder(512).append('{');
        appendField(json, "time", Instant.now().toString(), maxBytes);
        appendField(json, "request", exchange.requestId(), maxBytes);
        appendField(json, "user", principal.name(), maxBytes);
        SignIn signIn = principal.isAnonymous() ? details.refused : principal.signIn();
        appendField(json, "person", signIn.usedToken() ? signIn.name() : principal.name(), maxBytes);
        appendIfPresent(json, "issuer", signIn.issuer(), maxBytes);
        boolean isRefusedKey =
                principal.isAnonymous() && !signIn.usedToken() && !signIn.name().isEmpty();
        appendField(
                json, "credential", isRefusedKey ? "access key " + signIn.name() : principal.credential(), maxBytes);
        appendField(json, "address", exchange.client().address(), maxBytes);
        appendField(json, "action", line.action, maxBytes);
        appendField(json, "path", line.path, maxBytes);
        appendField(json, "resource", line.resource, maxBytes);
        appendIfPresent(json, "version", line.version, MAX_FAILED_FIELD_BYTES);
        appendIfPresent(json, "operation", line.operation, maxBytes);
        if (!details.options.isEmpty()) {
            appendField(json, "options", String.join(",", details.options), maxBytes);
        }
        appendIfPresent(json, "source", shown(details.source), maxBytes);
        appendIfPresent(json, "target", shown(details.target), maxBytes);
        if (details.isIncomplete) {
            json.append("\"incomplete\":true,");
        }
        json.append("\"allowed\":").append(!isRefusal(line.status)).append(',');
        appendField(json, "rule", line.rule, maxBytes);
        if (omittedKeys > 0) {
            json.append("\"omittedKeys\":").append(omittedKeys).append(',');
        }
        log.info(json.append("\"status\":").append(line.status).append('}').toString());
    }

    private static void appendIfPresent(StringBuilder line, String name, String text, int maxBytes) {
        if (!text.isEmpty()) {
            appendField(line, name, text, maxBytes);
        }
    }

    /** Appends a field and a comma. The client waits for the line, and an ObjectMapper takes several times as long. */
    static void appendField(StringBuilder line, String name, String text, int maxBytes) {
        line.append('"').append(name).append("\":\"");
        line.append(JsonStringEncoder.getInstance().quoteAsString(shortened(text, maxBytes)))
                .append("\",");
    }

    /** Cuts a text, and marks the cut by "...". Counts each character with the most bytes that it can take in JSON. */
    private static String shortened(String text, int maxBytes) {
        int bytes = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            bytes += c < ' '
                    ? 6
                    : c == '"' || c == '\\' ? 2 : c < 0x80 ? 1 : c < 0x800 || Character.isSurrogate(c) ? 2 : 3;
            if (bytes > maxBytes) {
                return text.substring(0, Character.isLowSurrogate(c) ? i - 1 : i) + "...";
            }
        }
        return text;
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
