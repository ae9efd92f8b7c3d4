package io.moorage.api.s3;

import io.javalin.config.JavalinConfig;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.moorage.api.cluster.HealthApi;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.errors.HttpError;
import io.moorage.api.http.AuditLog;
import io.moorage.api.http.ClientAddresses;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.http.RequestMemory;
import io.moorage.api.http.RequestPipeline;
import io.moorage.api.limits.RateLimiter;
import io.moorage.api.s3.S3Routes.Route;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.auth.S3Signatures;
import io.moorage.api.s3.auth.SignatureV4Verifier;
import io.moorage.api.s3.auth.SignatureV4Verifier.Authentication;
import io.moorage.api.s3.body.Payload;
import io.moorage.api.s3.body.S3Options;
import io.moorage.api.s3.bucket.BucketRegistry;
import io.moorage.api.s3.bucket.CorsConfiguration;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Address;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.s3.sts.SecurityTokenService;
import io.moorage.api.s3.website.Websites;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Principal;
import io.moorage.client.MoorageException;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Takes S3 requests from the {@link RequestPipeline} to their handlers:
 *
 * <ol>
 *   <li>{@link RequestHead} keeps path, query and headers as they arrived, because they were signed like that.
 *   <li>{@link S3Target} finds bucket and key in path or host, and {@link S3Routes#resolve} the operation.
 *   <li>{@link SignatureV4Verifier} identifies the caller.
 *   <li>{@link S3Routes#dispatch} finds the bucket, checks that the caller may use it, and calls the handler.
 * </ol>
 *
 * <p>At every step an {@link S3Exception} ends the request with an error document. Thread-safe.
 */
final class S3FrontEnd implements RequestPipeline.FrontEnd {
    private static final List<HandlerType> METHODS = List.of(
            HandlerType.GET,
            HandlerType.HEAD,
            HandlerType.PUT,
            HandlerType.POST,
            HandlerType.DELETE,
            HandlerType.OPTIONS);

    private final S3Routes routes;
    private final S3Signatures signatures;
    private final BucketRegistry registry;
    private final Policies policies;
    private final Websites websites;
    private final HealthApi health;
    private final SecurityTokenService sts;
    private final List<String> domains;
    private final int restPort;
    private final RequestPipeline pipeline;

    S3FrontEnd(
            S3Routes routes,
            S3Signatures signatures,
            BucketRegistry registry,
            Policies policies,
            Websites websites,
            HealthApi health,
            SecurityTokenService sts,
            ApiConfig config,
            MeterRegistry metrics,
            AtomicBoolean accessLog,
            AuditLog audit,
            RateLimiter limiter,
            ClientAddresses clients,
            RequestMemory memory) {
        this.routes = routes;
        this.signatures = signatures;
        this.registry = registry;
        this.policies = policies;
        this.websites = websites;
        this.health = health;
        this.sts = sts;
        this.domains = config.s3().domains();
        this.restPort = config.server().port();
        this.pipeline = new RequestPipeline(this, config, metrics, accessLog, audit, limiter, clients, memory);
    }

    /** Serves S3 below a path of a server. @param mount such as "/s3"; empty: the root */
    void register(JavalinConfig javalin, String mount) {
        if (mount.isEmpty()) {
            pipeline.watchRouting(javalin);
        }
        for (HandlerType method : METHODS) {
            if (!mount.isEmpty()) {
                javalin.routes.addHttpHandler(method, mount, context -> handle(context, mount));
            }
            javalin.routes.addHttpHandler(method, mount + "/*", context -> handle(context, mount));
        }
    }

    private void handle(Context context, String mount) {
        if (mount.isEmpty() && MinioRoutes.isProbe(context)) {
            pipeline.probe(context, "Health", exchange -> MinioRoutes.probe(exchange, health));
        } else {
            pipeline.handle(context, "Unknown", RequestPipeline.Traffic.PROMPT, exchange -> dispatch(exchange, mount));
        }
    }

    private void dispatch(HttpExchange http, String mount) throws IOException {
        if (!mount.isEmpty()) {
            http.isolateInBrowsers();
        }
        RequestHead head = RequestHead.of(http.context().req(), Instant.now());
        Optional<String> website = mount.isEmpty() ? Websites.bucketOf(head.host()) : Optional.empty();
        if (website.isPresent()) {
            websites.serve(http, head, website.get());
            return;
        }
        String bucketInHost = S3Target.bucketInHost(head.host(), domains);
        if (mount.isEmpty() && bucketInHost.isEmpty()) {
            MinioRoutes.refuseAdministration(head);
            MinioRoutes.refuseOtherClients(http.context(), restPort);
        }
        S3Address address = S3Address.parse(head.rawPath(), mount, bucketInHost);
        S3Target target = address.target();
        http.audit().setAddress(target.bucket(), target.key());
        if (SecurityTokenService.isRequest(head, target)) {
            // The credentials are in the body, which may arrive slowly.
            http.setAuthorizer(Authorizer.anonymous());
            sts.handle(http, head, signatures.paths(head, address));
            return;
        }
        CorsConfiguration.setHeaders(http, head, target.bucket(), registry);
        MinioRoutes.refuseExtensions(head, target);
        RequestHead options = S3Options.of(head);
        Route route = routes.resolve(options, target);
        http.setOperation(route.operation());
        Optional<Principal> ofConsole = InternalRequest.senderOf(http);
        Authentication authentication = route.isSigned() && ofConsole.isEmpty()
                ? authenticate(http, head, address)
                : new Authentication(ofConsole.orElse(Principal.ANONYMOUS), Payload.UNSIGNED);
        S3Exchange exchange = new S3Exchange(http, options, target, authentication, policies);
        if (ofConsole.isEmpty()) {
            UnknownDomains.check(head, target, domains, name -> isKnownBucket(http, name));
        }
        exchange.refuseKeysInClear();
        routes.dispatch(route, exchange);
    }

    private Authentication authenticate(HttpExchange http, RequestHead head, S3Address address) {
        try {
            return signatures.verify(head, address, http.client());
        } catch (S3Exception e) {
            throw S3Signatures.refused(e);
        }
    }

    private boolean isKnownBucket(HttpExchange http, String name) {
        return !name.isEmpty()
                && registry.find(name).isPresent()
                && http.authorizer().sees(name);
    }

    @Override
    public String assignRequestId(Context context) {
        byte[] drawn = new byte[24];
        ThreadLocalRandom.current().nextBytes(drawn);
        String id = HexFormat.of().withUpperCase().formatHex(drawn, 0, 8);
        context.header("x-amz-request-id", id);
        context.header(S3Exception.HOST_ID, Base64.getEncoder().encodeToString(drawn));
        return id;
    }

    @Override
    public HttpError error(MoorageException failure) {
        return S3Exception.of(failure);
    }

    @Override
    public HttpError error(Failure failure) {
        return switch (failure) {
            case OVERLOADED -> S3Exception.slowDown("this server already runs limits.concurrent-requests requests");
            case BODY_TOO_SLOW -> new S3Exception(S3ErrorCode.REQUEST_TIMEOUT);
            case BODY_INCOMPLETE -> new S3Exception(S3ErrorCode.INCOMPLETE_BODY);
            case BUG -> new S3Exception(S3ErrorCode.INTERNAL_ERROR);
        };
    }

    @Override
    public HttpError wrongHost(String message) {
        return new S3Exception(S3ErrorCode.ACCESS_DENIED, "Access Denied: " + message + ".");
    }

    @Override
    public HttpError rateLimited(String message) {
        return S3Exception.slowDown(message);
    }

    @Override
    public Timer.Builder requestTimer() {
        return Timer.builder("moorage.s3.requests").description("Durations of S3 requests, by operation and status");
    }

    @Override
    public Gauge.Builder<?> freeRequestsGauge(Supplier<Number> free) {
        return Gauge.builder("moorage.s3.requests.free", free)
                .description("S3 requests that may still start before the reserve is used, and the busiest"
                        + " user gets 503");
    }

    @Override
    public Tags metricTags(HttpExchange exchange) {
        return Tags.of("operation", exchange.operation());
    }

    @Override
    public String accessLogName(HttpExchange exchange) {
        return exchange.operation() + " " + exchange.context().method();
    }
}
