package io.moorage.api.http;

import com.google.common.base.CharMatcher;
import io.javalin.http.Context;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Decision;
import io.moorage.protocol.PercentCoding;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Names the path and the resource of a request for the logs. Keys in encrypted volumes are replaced by "...", because logs are not encrypted.
 *
 * @param isEncrypted tests the name of a volume
 * @param isPlain tests the volume of a grant, which may have been deleted or not yet created, and is then not known to be plain
 */
@NullMarked
record AuditedNames(Predicate<String> isEncrypted, Predicate<String> isPlain) {
    /** The scope of a decision by a cluster role. */
    static final String CLUSTER = "cluster";

    static final String USER = "StorageUser";

    private static final Pattern SEGMENT = Pattern.compile("/([-a-z0-9.]+)");

    /** Routes whose last parameter is a name that is not encrypted. */
    private static final Pattern WITHOUT_KEYS = Pattern.compile(".*/(snapshots|webhooks|cursors)/\\{name}");

    /** As in /storage/volumes/NAME. */
    private static final int MAX_VOLUME_DEPTH = 3;

    /** The kind of resource that a route is about, by the name of its first parameter. */
    private static final Map<String, String> KINDS =
            Map.of("user", USER, "node", "Node", "group", "Group", "name", "NotificationTarget");

    /** Returns the volume that a request addresses; "" if there is none. */
    static String volume(HttpExchange exchange) {
        return exchange.audit().volume.isEmpty()
                ? parameters(exchange).getOrDefault("volume", "")
                : exchange.audit().volume;
    }

    private static Map<String, String> parameters(HttpExchange exchange) {
        return exchange.operation().contains("{") ? exchange.context().pathParamMap() : Map.of();
    }

    /** Returns what the deciding rule was about. Without a decision about entries, it returns what the request addresses. */
    String resource(HttpExchange exchange) {
        AuditDetails details = exchange.audit();
        String scope = exchange.authorizer().lastScope();
        if (!details.resource.isEmpty()) {
            return details.resource;
        }
        if (!details.key.isEmpty()
                && !details.target.isEmpty()
                && exchange.authorizer().lastDecision().allowed()) {
            // The last decision of S3's copy is about its source.
            return shown(details.target);
        }
        if (!scope.isEmpty() && !scope.equals(CLUSTER)) {
            return shown(scope);
        }
        String volume = volume(exchange);
        if (!details.volume.isEmpty() && !isEncrypted.test(volume) && hostNamesEncrypted(exchange.context())) {
            // If the host's domain is not configured, the start of the key was taken for the bucket.
            return "...";
        }
        if (!volume.isEmpty()) {
            String key = details.volume.isEmpty() ? keyInPath(exchange) : details.key;
            return shown(volume + ":" + (key.isEmpty() ? "*" : key));
        }
        String route = exchange.operation();
        int start = route.indexOf('{');
        String first = start < 0 ? "" : route.substring(start + 1, route.indexOf('}'));
        return KINDS.containsKey(first)
                ? KINDS.get(first) + "/" + parameters(exchange).get(first)
                : scope;
    }

    /** Returns the part of the path that the final * of its route matches. */
    private static String keyInPath(HttpExchange exchange) {
        if (!exchange.operation().endsWith("/*")) {
            return "";
        }
        int depth = CharMatcher.is('/').countIn(exchange.operation());
        String[] segments = exchange.context().req().getRequestURI().split("/", depth + 1);
        String raw = segments.length > depth ? segments[depth] : "";
        try {
            return PercentCoding.decode(raw);
        } catch (IllegalArgumentException e) {
            return raw;
        }
    }

    /** Returns VOLUME:KEY without the key of an encrypted volume. */
    String shown(String scope) {
        return isOfEncrypted(scope) ? scope.substring(0, scope.indexOf(':')) + ":..." : scope;
    }

    /** Returns the last decision of a request or file, with a rule that quotes no key of an encrypted volume. */
    Decision decision(Authorizer authorizer) {
        Decision decision = authorizer.lastDecision();
        String scope = authorizer.lastScope();
        return decision.rule().equals(decision.ruleWithoutKeys()) || !isOfEncrypted(scope)
                ? decision
                : new Decision(decision.allowed(), decision.ruleWithoutKeys());
    }

    private boolean isOfEncrypted(String scope) {
        int colon = scope.indexOf(':');
        return colon > 0 && isEncrypted.test(scope.substring(0, colon));
    }

    String path(BatchedRequest file) {
        return isEncrypted.test(file.volume()) ? file.path("...") : file.path();
    }

    String path(HttpExchange exchange) {
        Context context = exchange.context();
        String route = exchange.operation();
        if (!route.startsWith("/") || route.equals("/console")) {
            return withoutKey(context);
        }
        String volume = parameters(exchange).get("volume");
        return volume != null
                        && isEncrypted.test(volume)
                        && !WITHOUT_KEYS.matcher(route).matches()
                ? route.replace("{volume}", volume).replace("*", "...")
                : context.req().getRequestURI();
    }

    private boolean hostNamesEncrypted(Context context) {
        String host = context.req().getServerName();
        for (int dot = host.indexOf('.'); dot > 0; dot = host.indexOf('.', dot + 1)) {
            if (isEncrypted.test(host.substring(0, dot))) {
                return true;
            }
        }
        return false;
    }

    /** For S3, and for requests without a route. */
    private String withoutKey(Context context) {
        if (hostNamesEncrypted(context)) {
            return "/...";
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
}
