package io.moorage.api.rest;

import com.fasterxml.jackson.databind.JsonNode;
import io.javalin.config.JavalinConfig;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.moorage.api.errors.HttpError;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.BrowserGuard;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.http.RequestPipeline;
import io.moorage.api.s3.auth.PolicyRequest;
import io.moorage.api.s3.object.CarriedFields;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Principal;
import io.moorage.api.security.RoutePermission;
import io.moorage.client.MoorageException;
import io.moorage.sdk.internal.wire.AnswerOrigin;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** The JSON APIs (REST, keys, feeds): errors are problem documents (RFC 9457), and clients may choose request ids. */
public final class RestFrontEnd implements RequestPipeline.FrontEnd {
    private static final String REQUEST_ID = "X-Request-Id";
    private static final Pattern VALID_ID = Pattern.compile("[\\w.:-]{1,128}");

    /**
     * One line of the table of routes. Every route must name its permission.
     *
     * @param path template with {parameters}; a final * matches the rest of the path
     */
    public record Route(
            HandlerType method,
            String path,
            RoutePermission permission,
            RequestPipeline.Handler handler,
            RequestPipeline.Traffic traffic) {
        public Route(HandlerType method, String path, RoutePermission permission, RequestPipeline.Handler handler) {
            this(method, path, permission, handler, RequestPipeline.Traffic.MAY_WAIT);
        }

        /** Marks a route that never waits for an event, so that its duration counts as the cluster's latency. */
        public Route prompt() {
            return new Route(method, path, permission, handler, RequestPipeline.Traffic.PROMPT);
        }

        public static Route get(String path, RoutePermission permission, RequestPipeline.Handler handler) {
            return new Route(HandlerType.GET, path, permission, handler);
        }

        public static Route head(String path, RoutePermission permission, RequestPipeline.Handler handler) {
            return new Route(HandlerType.HEAD, path, permission, handler);
        }

        public static Route put(String path, RoutePermission permission, RequestPipeline.Handler handler) {
            return new Route(HandlerType.PUT, path, permission, handler);
        }

        public static Route post(String path, RoutePermission permission, RequestPipeline.Handler handler) {
            return new Route(HandlerType.POST, path, permission, handler);
        }

        public static Route patch(String path, RoutePermission permission, RequestPipeline.Handler handler) {
            return new Route(HandlerType.PATCH, path, permission, handler);
        }

        public static Route delete(String path, RoutePermission permission, RequestPipeline.Handler handler) {
            return new Route(HandlerType.DELETE, path, permission, handler);
        }

        /** Whether the route is answered even if the server is overloaded. */
        private boolean isProbe() {
            return permission == RoutePermission.PROBE;
        }
    }

    private final Authenticator authenticator;
    private final Policies policies;
    private final BooleanSupplier hasConsole;

    public RestFrontEnd(Authenticator authenticator, Policies policies) {
        this(authenticator, policies, () -> false);
    }

    /** Sends browsers from / to the console, while {@code hasConsole} is true. */
    public RestFrontEnd(Authenticator authenticator, Policies policies, BooleanSupplier hasConsole) {
        this.hasConsole = hasConsole;
        this.authenticator = authenticator;
        this.policies = policies;
    }

    /** Serves the routes. Requests that match none of them get 404 or 405. */
    public void register(JavalinConfig javalin, RequestPipeline pipeline, List<Route> routes) {
        for (Route route : routes) {
            RequestCheck check = new RequestCheck(route.method().name(), route.path());
            javalin.routes.addHttpHandler(
                    route.method(),
                    route.path(),
                    route.isProbe()
                            ? context -> pipeline.probe(context, route.path(), route.handler())
                            : context -> pipeline.handle(
                                    context,
                                    route.path(),
                                    route.traffic(),
                                    exchange -> handle(exchange, route, check)));
        }
        registerMissingHeads(javalin, pipeline, routes);
        pipeline.watchRouting(javalin);
        javalin.routes.error(
                404, "*", context -> unmatched(pipeline, context, Problem.noRoute("no route has this path")));
        javalin.routes.error(
                405,
                "*",
                context -> unmatched(
                        pipeline,
                        context,
                        new Problem(405, "method-not-allowed", "this path does not support the method")));
    }

    /**
     * Javalin answers HEAD with 200 wherever a GET route exists, without running it. That would call a missing key present, and a server
     * ready that is not. Only / keeps that answer, because monitors ask there whether the server runs.
     */
    private static void registerMissingHeads(JavalinConfig javalin, RequestPipeline pipeline, List<Route> routes) {
        List<String> served = routes.stream()
                .filter(route -> route.method().equals(HandlerType.HEAD))
                .map(Route::path)
                .toList();
        for (Route route : routes) {
            if (route.method().equals(HandlerType.GET) && !route.path().equals("/") && !served.contains(route.path())) {
                javalin.routes.head(
                        route.path(),
                        route.isProbe()
                                ? context -> pipeline.probe(context, route.path(), route.handler())
                                : context -> context.status(405));
            }
        }
    }

    private void handle(HttpExchange exchange, Route route, RequestCheck check) throws IOException {
        exchange.isolateInBrowsers();
        if (route.method().equals(HandlerType.POST) && !check.changes()) {
            exchange.setRoutine();
        }
        if (!BrowserGuard.isSameOrigin(exchange.context().req())) {
            throw Problem.forbidden(
                    BrowserGuard.OTHER_ORIGIN,
                    "a web page of another origin may not change anything here; use a client instead");
        }
        if (route.path().equals("/") && isStrangersBrowser(exchange) && hasConsole.getAsBoolean()) {
            // Relative, because a proxy may serve this port below a path.
            exchange.context().status(303).header("Location", "console/");
            return;
        }
        Supplier<Principal> sender =
                () -> InternalRequest.senderOf(exchange).orElseGet(() -> authenticator.authenticate(exchange));
        Principal principal = sender.get();
        Authorizer authorizer = new Authorizer(
                        principal,
                        () -> PolicyRequest.conditions(exchange, principal, CarriedFields.asHeaders(exchange)),
                        policies)
                .renewedBy(sender);
        if (route.permission() == RoutePermission.MOUNTS) {
            exchange.setAuthorizerUncharged(authorizer);
        } else {
            exchange.setAuthorizer(authorizer);
        }
        if (!route.permission().admits(principal)
                && route.method().equals(HandlerType.POST)
                && route.path().equals("/storage/users")) {
            auditNameOfNewUser(exchange);
        }
        route.permission().check(exchange.authorizer());
        check.check(exchange);
        route.handler().handle(exchange);
    }

    /** The name is in the body, and the handler of a refused request is never called. */
    private static void auditNameOfNewUser(HttpExchange exchange) {
        try {
            String name = exchange.body(JsonNode.class).path("name").asText("");
            if (!name.isEmpty()) {
                exchange.audit().setUser(name);
            }
        } catch (IOException | Problem e) {
            // The sender gets the refusal, whatever is wrong with the body.
        }
    }

    private static boolean isStrangersBrowser(HttpExchange exchange) {
        return exchange.header("Authorization").isEmpty()
                && exchange.header("Accept").contains("text/html");
    }

    private static void unmatched(RequestPipeline pipeline, Context context, Problem problem) {
        if (!RequestPipeline.isHandled(context)) {
            pipeline.answerUnrouted(context, problem);
        }
    }

    @Override
    public String assignRequestId(Context context) {
        String sent = context.header(REQUEST_ID);
        String id = sent != null && VALID_ID.matcher(sent).matches() ? sent : randomId();
        context.header(REQUEST_ID, id);
        // Proves to clients that this is no answer of a gateway, and tells them whether one is on the way.
        context.header(AnswerOrigin.HEADER, Integer.toString(context.req().getRemotePort()));
        return id;
    }

    /** Returns a UUID of version 4 (RFC 9562). An id is no secret, so it does not need the slow SecureRandom. */
    private static String randomId() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return new UUID((random.nextLong() & ~0xf000L) | 0x4000L, (random.nextLong() >>> 2) | Long.MIN_VALUE)
                .toString();
    }

    @Override
    public HttpError error(MoorageException failure) {
        return Problem.of(failure);
    }

    @Override
    public HttpError error(Failure failure) {
        return switch (failure) {
            case OVERLOADED ->
                new Problem(503, "slow-down", "this server already runs limits.concurrent-requests requests; retry");
            case BODY_TOO_SLOW -> new Problem(408, "timeout", "the body came too slowly; nothing was stored");
            case BODY_INCOMPLETE ->
                new Problem(400, "length-mismatch", "the body ended before it was complete; nothing was stored");

            case BUG ->
                new Problem(
                        500, "internal", "this is a bug; the server's log has the stack trace under the request id");
        };
    }

    @Override
    public HttpError wrongHost(String message) {
        return new Problem(421, "misdirected-request", message);
    }

    @Override
    public HttpError rateLimited(String message) {
        return new Problem(429, "rate-limited", message);
    }

    @Override
    public Timer.Builder requestTimer() {
        return Timer.builder("moorage.http.requests")
                .description("Durations of REST requests, by method, route and status");
    }

    @Override
    public Gauge.Builder<?> freeRequestsGauge(Supplier<Number> free) {
        return Gauge.builder("moorage.http.requests.free", free)
                .description("REST requests that may still start before the reserve is used, and the busiest"
                        + " user gets 503");
    }

    @Override
    public Tags metricTags(HttpExchange exchange) {
        return Tags.of("method", exchange.context().method().name(), "route", exchange.operation());
    }

    @Override
    public String accessLogName(HttpExchange exchange) {
        return exchange.context().method().name();
    }
}
