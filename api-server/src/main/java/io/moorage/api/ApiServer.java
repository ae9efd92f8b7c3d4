package io.moorage.api;

import io.javalin.Javalin;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.RateLimits;
import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.admin.lifecycle.LifecycleDay;
import io.moorage.api.cluster.BusiestApi;
import io.moorage.api.cluster.MountReports;
import io.moorage.api.cluster.ResourceAccess;
import io.moorage.api.cluster.ResourcesApi;
import io.moorage.api.cluster.SuspensionRecords;
import io.moorage.api.cluster.TasksApi;
import io.moorage.api.cluster.TrafficHistory;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.console.ConsoleHost;
import io.moorage.api.console.ConsoleMount;
import io.moorage.api.errors.Problem;
import io.moorage.api.feed.Notifications;
import io.moorage.api.feed.WebhookDelivery;
import io.moorage.api.feed.WebhookRights;
import io.moorage.api.feed.WebhookSymptoms;
import io.moorage.api.findings.AuditFileSymptoms;
import io.moorage.api.findings.FindingMetrics;
import io.moorage.api.findings.HealthSurvey;
import io.moorage.api.findings.IssuerSymptoms;
import io.moorage.api.findings.RuleSymptoms;
import io.moorage.api.findings.ServerSymptoms;
import io.moorage.api.http.AuditLog;
import io.moorage.api.http.ClientAddresses;
import io.moorage.api.http.Listener;
import io.moorage.api.http.RequestMemory;
import io.moorage.api.http.RequestPipeline;
import io.moorage.api.http.RequestQueue;
import io.moorage.api.kv.Watchers;
import io.moorage.api.limits.RateLimiter;
import io.moorage.api.rest.Authenticator;
import io.moorage.api.rest.RestFrontEnd;
import io.moorage.api.rest.RestFrontEnd.Route;
import io.moorage.api.s3.S3Server;
import io.moorage.api.s3.auth.SignatureV4Verifier;
import io.moorage.api.s3.bucket.BucketPolicies;
import io.moorage.api.s3.bucket.BucketRegistry;
import io.moorage.api.s3.bucket.BucketUpgrade;
import io.moorage.api.s3.bucket.FormerBuckets;
import io.moorage.api.s3.notification.EventRecords;
import io.moorage.api.s3.notification.ImportedNotifications;
import io.moorage.api.s3.sts.SecurityTokenService;
import io.moorage.api.security.FailedLogins;
import io.moorage.api.security.RoutePermission;
import io.moorage.api.security.token.SessionTokens;
import io.moorage.api.security.token.SignIns;
import io.moorage.api.security.token.TokenVerifier;
import io.moorage.api.users.Users;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.client.VolumeRef;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.kv.Kv;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.tasks.TaskRunner;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.ServerEngines;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.sdk.model.ClusterState;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.slf4j.LoggerFactory;

/**
 * One API server. It keeps no state outside Kubernetes and the volumes, so any number of them can serve one cluster. Its ports:
 *
 * <table>
 * <caption>All but the last demand credentials</caption>
 * <tr><td>{@code server.port}</td><td>files, keys and feeds; S3 below /s3; the console below /console; administration, unless it has a port</td></tr>
 * <tr><td>{@code administration.port}</td><td>the same, with administration</td></tr>
 * <tr><td>{@code s3.port}</td><td>S3</td></tr>
 * <tr><td>{@code metrics.port}</td><td>metrics, for clients with a certificate of the cluster</td></tr>
 * <tr><td>{@code health.port}</td><td>liveness and readiness</td></tr>
 * </table>
 */
public final class ApiServer implements AutoCloseable {
    private static final int METRICS_THREADS = 8;

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics gc = new JvmGcMetrics();
    private final List<Route> routes;
    private final Javalin server;
    /** The ports for administration, metrics and health, as far as they are configured. */
    private final List<Javalin> others = new ArrayList<>();

    /** The ports with users' requests. They stop first, while probes and metrics are still answered. */
    private final List<Javalin> ofUsers = new ArrayList<>();

    private final List<TlsIdentity> identities = new ArrayList<>();
    private final RateLimiter limiter;
    private final RequestMemory memory;
    private final S3Server s3;
    private final Watchers watchers;
    private final WebhookDelivery webhooks;
    private final TaskRunner tasks = new TaskRunner();
    private final VolumeAccess volumes;
    private final BucketUpgrade bucketUpgrade;
    private final ImportedNotifications importedNotifications;
    private final Duration lifecycleDay;
    private final TrafficHistory traffic;
    private final ServerSymptoms sharedSymptoms;
    private final FindingMetrics findings;
    private final ConsoleMount console;

    /**
     * @param settings of the volumes that {@code plane} manages
     * @param stores opens a volume as files
     * @param keys opens a volume as keys
     * @throws ConfigException if the files with the certificates cannot be used
     */
    public ApiServer(
            ApiConfig config,
            ControlPlane plane,
            VolumeSettings settings,
            ResourceAccess resources,
            Function<VolumeRef, VolumeStore> stores,
            Function<VolumeRef, Kv> keys,
            Users users,
            TokenVerifier tokens)
            throws ConfigException {
        volumes = new VolumeAccess(plane, stores, keys);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        gc.bindTo(registry);
        BucketRegistry buckets = new BucketRegistry(settings, volumes, users::nameReusedAt, config.s3());
        bucketUpgrade = new BucketUpgrade(new FormerBuckets(volumes, settings), settings);
        lifecycleDay = Duration.ofSeconds(config.s3().daySeconds());
        ClientAddresses clients = new ClientAddresses(config.server().trustedProxies(), InstantSource.system());
        BucketPolicies policies =
                new BucketPolicies(buckets, () -> resources.hiddenClients().or(clients::findHidden));
        FailedLogins failures = new FailedLogins();
        String sessionKeys = config.sessions().keysFile();
        SuspensionRecords suspensions = new SuspensionRecords(volumes, tasks);
        users.onSuspension(suspensions::add);
        SignIns signIns = new SignIns(users, tokens::issuers, suspensions);
        SessionTokens sessions = new SessionTokens(sessionKeys == null ? null : Path.of(sessionKeys), signIns);
        SignatureV4Verifier signatures = new SignatureV4Verifier(users::find, failures, sessions);
        SecurityTokenService sts = new SecurityTokenService(signIns, tokens, sessions, signatures);
        WebhookRights webhookRights = new WebhookRights(signIns, policies);
        webhooks = new WebhookDelivery(
                volumes,
                webhookRights,
                config.webhooks().allow(),
                new EventRecords(config.s3().region()));
        watchers = new Watchers(Math.min(config.limits().concurrentRequests() / 2, Listener.MAX_WAITING));
        limiter = new RateLimiter(
                name -> users.byName(name).map(Users.User::sharedLimits).orElse(RateLimits.NONE),
                settings::rateLimits,
                registry);
        AtomicBoolean accessLog = new AtomicBoolean(config.log().access());
        AuditLog audit = new AuditLog(
                config.audit(),
                settings::mayBeEncrypted,
                settings::isKnownToBePlain,
                id -> users.find(id).map(key -> key.user().name()).orElse(""));
        ServerEngines tls = config.server().tlsDirectory() == null ? null : tlsForClients(config, resources);
        memory = new RequestMemory(config.limits());
        Notifications notifications = new Notifications(volumes);
        importedNotifications = new ImportedNotifications(settings, notifications);
        s3 = new S3Server(
                config,
                plane,
                settings,
                buckets,
                policies,
                users,
                notifications,
                importedNotifications,
                signatures,
                sts,
                tls,
                registry,
                accessLog,
                audit,
                limiter,
                clients,
                memory);
        traffic = new TrafficHistory(
                volumes,
                limiter,
                () -> resources
                        .cluster()
                        .filter(cluster -> cluster.capacityBytes() > 0)
                        .map(ClusterState::usedBytes)
                        .orElse(-1L),
                () -> resources.storedBytes().orElse(-1),
                InstantSource.system());
        IssuerSymptoms issuers = new IssuerSymptoms(tokens, users);
        MountReports mountReports = new MountReports(System::nanoTime);
        TasksApi taskLists = new TasksApi(plane, tasks, mountReports, this::port);
        Supplier<List<Symptom>> own = () -> ownSymptoms(issuers, sessions, taskLists);
        sharedSymptoms = new ServerSymptoms(volumes, own, InstantSource.system());
        WebhookSymptoms ofWebhooks = new WebhookSymptoms(volumes, webhookRights, InstantSource.system());
        HealthSurvey survey = new HealthSurvey(
                plane,
                resources,
                this::certificates,
                () -> Optional.ofNullable(traffic.overview().growth()),
                new HealthSurvey.ServerSources(
                        own,
                        sharedSymptoms::ofOthers,
                        ofWebhooks::find,
                        ofWebhooks::isOwn,
                        new RuleSymptoms(users, policies)),
                InstantSource.system());
        findings = new FindingMetrics(plane, survey, registry);
        routes = RestRoutes.of(
                new ServerApi(config, accessLog, this::scrape),
                new BusiestApi(limiter.busiest()),
                traffic,
                taskLists,
                mountReports,
                survey,
                new ResourcesApi(resources),
                s3.objectFields(),
                volumes,
                settings,
                users,
                suspensions,
                policies,
                watchers,
                config);
        Authenticator authenticator = new Authenticator(users, signatures, tokens, signIns, failures);
        console = new ConsoleMount(new ConsoleHost(authenticator, sessions, tokens, policies, volumes), resources);
        RestFrontEnd rest = new RestFrontEnd(
                authenticator,
                policies,
                () -> resources.cluster().filter(ClusterState::hasConsole).isPresent());
        RequestPipeline pipeline =
                new RequestPipeline(rest, config, registry, accessLog, audit, limiter, clients, memory);
        int administrationPort = config.administration().port();
        server = rest(
                config,
                config.server().port(),
                tls,
                rest,
                pipeline,
                permission -> administrationPort == 0 || !permission.isAdministration());
        ofUsers.add(server);
        s3.listener().ifPresent(ofUsers::add);
        if (administrationPort != 0) {
            Javalin administration = rest(config, administrationPort, tls, rest, pipeline, permission -> true);
            others.add(administration);
            ofUsers.add(administration);
        }
        if (config.health().port() >= 0) {
            others.add(Listener.create(
                    config,
                    config.health().host(),
                    config.health().port(),
                    null,
                    javalin -> rest.register(javalin, pipeline, routesWith(RoutePermission.PROBE::equals))));
        }
        if (config.metrics().port() >= 0) {
            others.add(metricsServer(config));
        }
    }

    /** Returns the troubles that the other API servers cannot see. */
    private static List<Symptom> ownSymptoms(IssuerSymptoms issuers, SessionTokens sessions, TasksApi taskLists) {
        List<Symptom> found = new ArrayList<>(issuers.find());
        found.addAll(AuditFileSymptoms.of(LoggerFactory.getLogger("audit"), Instant.now()));
        sessions.keysProblem()
                .ifPresent(
                        why -> found.add(FindingKind.RESTART_UNSAFE.of("an API server could not start again: " + why)));
        found.addAll(taskLists.symptoms());
        return found;
    }

    private ServerEngines tlsForClients(ApiConfig config, ResourceAccess resources) throws ConfigException {
        TlsIdentity served = identity(config.server().tlsDirectory());
        String own = config.tls().directory();
        // `moorage serve` has no Services, whose names would need the cluster's certificate.
        boolean hasOneCertificate =
                own == null || own.equals(config.server().tlsDirectory()) || resources.isOneProcess();
        return new ServerEngines(served, hasOneCertificate ? null : identity(own));
    }

    private TlsIdentity identity(String directory) throws ConfigException {
        TlsIdentity identity = TlsIdentity.open(Path.of(directory));
        identities.add(identity);
        return identity;
    }

    private List<Route> routesWith(Predicate<RoutePermission> permission) {
        return routes.stream()
                .filter(route -> permission.test(route.permission()))
                .toList();
    }

    private Javalin rest(
            ApiConfig config,
            int port,
            ServerEngines tls,
            RestFrontEnd rest,
            RequestPipeline pipeline,
            Predicate<RoutePermission> served) {
        return Listener.create(config, config.server().host(), port, tls, javalin -> {
            rest.register(
                    javalin,
                    pipeline,
                    routes.stream()
                            .map(route -> served.test(route.permission())
                                    ? route
                                    : signpost(route, config.administration().port()))
                            .toList());
            s3.mount(javalin);
            console.register(javalin, pipeline, routesWith(served));
        });
    }

    /** Stands in for a route of the administration port, and names that port. The status is that of a route which does not exist. */
    private Route signpost(Route route, int port) {
        String detail = route.method().name() + " " + route.path() + " is served only on the administration port, "
                + port + "; on Kubernetes, use the cluster's Service whose name ends in -admin";
        boolean hasOtherMethod = routesWith(permission -> !permission.isAdministration()).stream()
                .anyMatch(other -> other.path().equals(route.path()));
        return new Route(route.method(), route.path(), RoutePermission.SIGNED_IN, exchange -> {
            throw hasOtherMethod ? new Problem(405, "method-not-allowed", detail) : Problem.noRoute(detail);
        });
    }

    private Javalin metricsServer(ApiConfig config) throws ConfigException {
        SSLContext tls = config.tls().directory() == null
                ? null
                : identity(config.tls().directory()).serverContext(Set.of(PeerRole.METRICS, PeerRole.OPERATOR));
        return Listener.createForPeers(
                config.metrics().host(),
                config.metrics().port(),
                METRICS_THREADS,
                tls,
                javalin -> javalin.routes.get(
                        "/metrics",
                        context ->
                                context.contentType("text/plain; version=0.0.4").result(scrape())));
    }

    private synchronized String scrape() {
        findings.update();
        limiter.busiest().updateMetrics();
        return registry.scrape();
    }

    /** See {@link S3Server#setClusterKeys}. */
    public void setClusterKeys(Supplier<ClusterKeys> source) {
        s3.setClusterKeys(source);
    }

    List<TlsIdentity> certificates() {
        return List.copyOf(identities);
    }

    /** Adds metrics to those of this server. */
    public void export(MeterBinder metrics) {
        metrics.bindTo(registry);
    }

    public void start() {
        server.start();
        s3.start();
        webhooks.start(() -> limiter.traffic().total().requests() + importedNotifications.adoptions());
        importedNotifications.start(tasks);
        bucketUpgrade.start(tasks);
        if (!lifecycleDay.equals(LifecycleDay.DEFAULT)) {
            tasks.add(
                            "recording s3.day-seconds for the mover",
                            LifecycleDay.RENEW_EVERY,
                            () -> LifecycleDay.write(volumes.system(), lifecycleDay))
                    .wake();
        }
        traffic.start(tasks);
        sharedSymptoms.start(tasks);
        others.forEach(Javalin::start);
        export(RequestQueue.gauge("thread", this::queuedTasks));
        export(RequestQueue.gauge("byte-limit", limiter::waitingTransfers));
    }

    private long queuedTasks() {
        return RequestQueue.queuedVirtualThreads()
                + Listener.queuedTasks(server)
                + s3.queuedTasks()
                + others.stream().mapToInt(Listener::queuedTasks).sum();
    }

    /** Returns how many downloads wait for a place. */
    int waitingDownloads() {
        return memory.waitingDownloads();
    }

    /** The port of the JSON APIs. */
    public int port() {
        return server.port();
    }

    /** The routes of the JSON APIs. */
    public List<Route> routes() {
        return routes;
    }

    /** See {@link S3Server#requestLines}. */
    public List<String> s3RequestLines() {
        return s3.requestLines();
    }

    /** Stops accepting requests, waits up to {@code server.shutdown-seconds} for the running ones, then aborts them. */
    @Override
    public void close() {
        webhooks.close();
        traffic.close();
        watchers.stop();
        Listener.stop(ofUsers);
        Listener.stop(others.stream().filter(other -> !ofUsers.contains(other)).toList());
        s3.close();
        tasks.close();
        sharedSymptoms.withdraw();
        identities.forEach(TlsIdentity::close);
        gc.close();
        registry.close();
    }
}
