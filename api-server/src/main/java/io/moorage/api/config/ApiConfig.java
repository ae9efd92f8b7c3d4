package io.moorage.api.config;

import io.moorage.client.cache.CacheSettings;
import io.moorage.client.form.ClusterKeys;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.config.ConfigSource;
import io.moorage.protocol.http.IpRange;
import io.moorage.protocol.memory.ProcessSize;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The configuration of an API server. In every section but {@code cache}, 0 and null stand for the default. Immutable.
 *
 * <p>{@link #load} reads it from a YAML file and the environment, whose keys are the components' names in kebab-case:
 * {@code server.shutdown-seconds}, {@code MOORAGE_SERVER_SHUTDOWN_SECONDS}.
 */
public record ApiConfig(
        Server server,
        Administration administration,
        Metrics metrics,
        Health health,
        Tls tls,
        Kubernetes kubernetes,
        Limits limits,
        Log log,
        Audit audit,
        S3 s3,
        Sessions sessions,
        Webhooks webhooks,
        Keys keys,
        CacheSettings cache) {

    private static final ProcessSize ANY_SIZE = new ProcessSize(1, Long.MAX_VALUE, Long.MAX_VALUE, false);
    private static final String DNS_LABEL = "[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?";
    private static final String VOLUME = "(?!system$)" + DNS_LABEL;

    /**
     * The port for user data.
     *
     * @param shutdownSeconds how long running requests may continue when the server is stopped; default 30
     * @param tlsDirectory certificate (tls.crt, tls.key) with which this port and those of administration and S3 serve HTTPS; null:
     *     HTTP, which is refused unless the server listens to this machine only
     * @param trustedProxies networks of proxies that name the address of the client, by headers or by the PROXY protocol
     */
    public record Server(
            String host, int port, int shutdownSeconds, String tlsDirectory, List<IpRange> trustedProxies) {
        public Server {
            host = host == null ? "0.0.0.0" : host;
            port = port == 0 ? 8000 : port;
            shutdownSeconds = shutdownSeconds == 0 ? 30 : shutdownSeconds;
            trustedProxies = trustedProxies == null ? List.of() : List.copyOf(trustedProxies);
        }

        /** A server without TLS, for this machine. */
        public static Server local(int port, int shutdownSeconds) {
            return new Server("127.0.0.1", port, shutdownSeconds, null, null);
        }
    }

    /** @param port where nodes, groups, users and configuration are managed; 0 = on the server's port */
    public record Administration(int port) {}

    /** @param port where liveness and readiness are served without TLS and credentials; default 9190; -1 = none */
    public record Health(String host, int port) {
        public Health {
            host = host == null ? "0.0.0.0" : host;
            port = port == 0 ? 9190 : port;
        }
    }

    /**
     * @param directory this server's certificate for calls to storage nodes and for its metrics port, and the cluster's CA; null:
     *     plain text, for storage nodes on this machine
     */
    public record Tls(String directory) {}

    /**
     * @param file of the audit log; null = standard output
     * @param reads whether successful reads are recorded, too
     */
    public record Audit(String file, boolean reads) {}

    /** @param keysFile keys of the tokens for temporary credentials; null: there are no temporary credentials */
    public record Sessions(String keysFile) {}

    /** @param port of the Prometheus endpoint; default 9091; -1 = none */
    public record Metrics(String host, int port) {
        public Metrics {
            host = host == null ? "0.0.0.0" : host;
            port = port == 0 ? 9091 : port;
        }
    }

    /**
     * The StorageCluster that this server belongs to.
     *
     * @param cluster name of the StorageCluster
     * @param namespace null: the pod's own, or that of the current context of the kubeconfig file
     * @param kubeconfig file with the address and credentials of the Kubernetes API; null: those of the service account, or of the
     *     default kubeconfig file
     * @param server URL of a Kubernetes API that asks for no credentials, instead of a kubeconfig file; may be null
     */
    public record Kubernetes(String cluster, String namespace, String kubeconfig, String server) {
        public Kubernetes(String cluster, String namespace, String kubeconfig) {
            this(cluster, namespace, kubeconfig, null);
        }
    }

    /**
     * @param concurrentRequests requests that run at once, per front end; others get 503; default {@link ProcessSize#requests}
     * @param concurrentUploads uploads of more than 64 KiB at once; default {@link ProcessSize#uploads}
     * @param minBytesPerSecond an upload that is slower than this after 30 s is aborted; default 1024
     * @param idleSeconds a client that stands still within a request for this long is cut; default 30
     */
    public record Limits(int concurrentRequests, int concurrentUploads, int minBytesPerSecond, int idleSeconds) {
        public Limits {
            concurrentRequests = concurrentRequests == 0 ? ProcessSize.current().requests() : concurrentRequests;
            concurrentUploads = concurrentUploads == 0 ? ProcessSize.current().uploads() : concurrentUploads;
            minBytesPerSecond = minBytesPerSecond == 0 ? 1024 : minBytesPerSecond;
            idleSeconds = idleSeconds == 0 ? 30 : idleSeconds;
        }
    }

    /**
     * @param level one of {@link #LEVELS}; default INFO
     * @param access whether each request is logged
     */
    public record Log(String level, boolean access) {
        public static final List<String> LEVELS = List.of("ERROR", "WARN", "INFO", "DEBUG");

        public Log {
            level = level == null ? "INFO" : level;
        }
    }

    /**
     * S3 has a port of its own, and is also served below /s3 and /aws-s3 of the server's port.
     *
     * @param port default 9000; -1 = none
     * @param region in responses; requests may be signed for any region; default us-east-1
     * @param domains hosts whose subdomains are buckets (virtual-hosted style), such as "s3.example.org"
     * @param daySeconds length of a day in lifecycle rules; less than the default 86400 is for tests
     * @param encryptionKeysFile the user's keys for SSE-S3 and SSE-KMS; may be null
     * @param signatureV2 whether Signature Version 2 is accepted
     * @param strictBuckets whether CreateBucket turns ACLs off and blocks public access
     * @param blockPublicAccess whether every bucket has the whole public access block
     * @param corsOrigins origins whose pages may send any request to buckets without CORS rules; each may contain one *
     */
    public record S3(
            String host,
            int port,
            String region,
            List<String> domains,
            int daySeconds,
            String encryptionKeysFile,
            boolean signatureV2,
            boolean strictBuckets,
            boolean blockPublicAccess,
            List<String> corsOrigins) {
        /** Settings without origins for CORS. */
        public S3(
                String host,
                int port,
                String region,
                List<String> domains,
                int daySeconds,
                String encryptionKeysFile,
                boolean signatureV2,
                boolean strictBuckets,
                boolean blockPublicAccess) {
            this(
                    host,
                    port,
                    region,
                    domains,
                    daySeconds,
                    encryptionKeysFile,
                    signatureV2,
                    strictBuckets,
                    blockPublicAccess,
                    null);
        }

        /** Settings whose switches have their defaults. */
        public S3(
                String host, int port, String region, List<String> domains, int daySeconds, String encryptionKeysFile) {
            this(host, port, region, domains, daySeconds, encryptionKeysFile, true, false, false);
        }

        public static final S3 WITHOUT_PORT = new S3(null, -1, null, null, 0, null);

        public S3 {
            host = host == null ? "0.0.0.0" : host;
            port = port == 0 ? 9000 : port;
            region = region == null ? "us-east-1" : region;
            domains = domains == null ? List.of() : List.copyOf(domains);
            daySeconds = daySeconds == 0 ? 86_400 : daySeconds;
            corsOrigins = corsOrigins == null ? List.of() : List.copyOf(corsOrigins);
        }
    }

    /**
     * @param allow networks (10.0.0.0/8, or one address) that webhooks may point to although they are loopback, link-local, private
     *     or otherwise not part of the Internet
     */
    public record Webhooks(List<IpRange> allow) {
        public Webhooks {
            allow = allow == null ? List.of() : List.copyOf(allow);
        }
    }

    /**
     * @param defaultVolume volume of the routes that name none, such as /submit; created on first use; default "kv"
     */
    public record Keys(String defaultVolume) {
        public Keys {
            defaultVolume = defaultVolume == null ? "kv" : defaultVolume;
        }
    }

    public ApiConfig {
        server = server == null ? new Server(null, 0, 0, null, null) : server;
        administration = administration == null ? new Administration(0) : administration;
        health = health == null ? new Health(null, 0) : health;
        tls = tls == null ? new Tls(null) : tls;
        audit = audit == null ? new Audit(null, false) : audit;
        sessions = sessions == null ? new Sessions(null) : sessions;
        metrics = metrics == null ? new Metrics(null, 0) : metrics;
        kubernetes = kubernetes == null ? new Kubernetes(null, null, null) : kubernetes;
        limits = limits == null ? new Limits(0, 0, 0, 0) : limits;
        log = log == null ? new Log(null, false) : log;
        webhooks = webhooks == null ? new Webhooks(null) : webhooks;
        keys = keys == null ? new Keys(null) : keys;
        cache = cache == null ? CacheSettings.OFF : cache;
        s3 = s3 == null ? new S3(null, 0, null, null, 0, null) : s3;
    }

    /**
     * @param file null: only the environment
     * @throws ConfigException with every problem found
     */
    public static ApiConfig load(Path file, Map<String, String> environment) throws ConfigException {
        return load(file, environment, ProcessSize.current());
    }

    /** Reads the keys for SSE-S3: those of the user, then the one that the operator puts beside the certificate. */
    public ClusterKeys readEncryptionKeys() {
        String own = s3.encryptionKeysFile();
        return ClusterKeys.read("s3.encryption-keys-file", own == null ? null : Path.of(own))
                .followedBy(ClusterKeys.read(
                        "the default key for SSE-S3",
                        tls.directory() == null ? null : Path.of(tls.directory(), ClusterKeys.DEFAULT_FILE)));
    }

    /** Returns this configuration with REST and S3 on another address. Unlike {@link #load}, it allows plain HTTP for other machines. */
    public ApiConfig listeningOn(String host) {
        return listeningOn(host, host);
    }

    /** Like {@link #listeningOn(String)}, with an address of its own for the port of S3. */
    public ApiConfig listeningOn(String host, String s3Host) {
        return new ApiConfig(
                new Server(
                        host, server.port(), server.shutdownSeconds(), server.tlsDirectory(), server.trustedProxies()),
                administration,
                metrics,
                health,
                tls,
                kubernetes,
                limits,
                log,
                audit,
                new S3(
                        s3Host,
                        s3.port(),
                        s3.region(),
                        s3.domains(),
                        s3.daySeconds(),
                        s3.encryptionKeysFile(),
                        s3.signatureV2(),
                        s3.strictBuckets(),
                        s3.blockPublicAccess(),
                        s3.corsOrigins()),
                sessions,
                webhooks,
                keys,
                cache);
    }

    /** Reads the configuration of a server in another process, whose cache need not fit into this heap. */
    public static ApiConfig loadOfOtherProcess(Path file) throws ConfigException {
        return load(file, Map.of(), ANY_SIZE);
    }

    private static ApiConfig load(Path file, Map<String, String> environment, ProcessSize size) throws ConfigException {
        ConfigSource settings = ConfigSource.read(file, environment);
        ApiConfig config = build(settings, size);
        settings.check(false);
        return config;
    }

    /** Returns all keys with their defaults, ranges and descriptions, for the reference. */
    public static List<ConfigSource.Key> describeKeys() throws ConfigException {
        ConfigSource settings = ConfigSource.read(null, Map.of());
        build(settings, ANY_SIZE);
        return settings.keys();
    }

    private static ApiConfig build(ConfigSource settings, ProcessSize size) {
        ApiConfig defaults =
                new ApiConfig(null, null, null, null, null, null, null, null, null, null, null, null, null, null);
        ApiConfig config = new ApiConfig(
                new Server(
                        settings.text("server.host", defaults.server().host(), "Address of REST, KV and /s3."),
                        number(
                                settings,
                                "server.port",
                                defaults.server().port(),
                                0,
                                65535,
                                "Port of REST, KV and /s3."),
                        number(
                                settings,
                                "server.shutdown-seconds",
                                defaults.server().shutdownSeconds(),
                                -1,
                                Integer.MAX_VALUE,
                                "Time for running requests after a stop signal."),
                        settings.path(
                                "server.tls-directory",
                                null,
                                "Directory with tls.crt and tls.key for HTTPS on the ports of REST,"
                                        + " administration and S3. Required unless they listen on a loopback address."),
                        networks(
                                settings,
                                "server.trusted-proxies",
                                "Networks of proxies that may name the client's address, by headers or by the"
                                        + " PROXY protocol. In a StorageCluster: spec.api.trustedProxies.")),
                new Administration(number(
                        settings,
                        "administration.port",
                        defaults.administration().port(),
                        0,
                        65535,
                        "Serves the routes for nodes, groups, users and configuration, which server.port"
                                + " then lacks. Default: none.")),
                new Metrics(
                        settings.text("metrics.host", defaults.metrics().host(), "Address of the metrics."),
                        number(
                                settings,
                                "metrics.port",
                                defaults.metrics().port(),
                                -1,
                                65535,
                                "Port of the metrics; -1 for none.")),
                new Health(
                        settings.text("health.host", defaults.health().host(), "Address of the probes."),
                        number(
                                settings,
                                "health.port",
                                defaults.health().port(),
                                -1,
                                65535,
                                "Port of the liveness and readiness probes, without TLS and credentials; -1 for"
                                        + " none.")),
                new Tls(settings.path(
                        "tls.directory",
                        null,
                        "Directory with tls.crt, tls.key and ca.crt for calls to storage nodes and for"
                                + " the metrics port.")),
                kubernetes(settings),
                new Limits(
                        number(
                                settings,
                                "limits.concurrent-requests",
                                0,
                                0,
                                100_000,
                                "Further requests get 503 with Retry-After, except for a reserve for users who"
                                        + " run few. Default: as many as the memory allows."),
                        number(
                                settings,
                                "limits.concurrent-uploads",
                                0,
                                0,
                                10_000,
                                "Further uploads wait, and get 503 at their deadline. They have the same reserve"
                                        + " as requests. Default: as many as the memory allows."),
                        number(
                                settings,
                                "limits.min-bytes-per-second",
                                defaults.limits().minBytesPerSecond(),
                                -1,
                                Integer.MAX_VALUE,
                                "Slower uploads are cut after 30 s."),
                        number(
                                settings,
                                "limits.idle-seconds",
                                defaults.limits().idleSeconds(),
                                -1,
                                Integer.MAX_VALUE,
                                "A client that stands still within a request is cut after this time. Between"
                                        + " requests, a connection stays open for this time, but at least 3 minutes.")),
                new Log(
                        settings.text(
                                "log.level",
                                defaults.log().level(),
                                "ERROR, WARN, INFO or DEBUG. PATCH /storage/config changes it."),
                        settings.flag(
                                "log.access",
                                false,
                                "Writes a line for each request to the server's log, by the logger `access`."
                                        + " PATCH /storage/config changes it.")),
                new Audit(
                        settings.path("audit.file", null, "File of the audit log. Default: standard output."),
                        settings.flag("audit.reads", false, "Whether the audit log also records successful reads.")),
                s3(settings, defaults.s3()),
                new Sessions(settings.path(
                        "sessions.keys-file",
                        null,
                        "Keys for session tokens. Without it there are no temporary credentials.")),
                new Webhooks(networks(
                        settings,
                        "webhooks.allow",
                        "Private networks, such as 10.0.0.0/8, that webhooks may deliver to. In a"
                                + " StorageCluster: spec.api.webhookNetworks.")),
                new Keys(settings.text(
                        "kv.default-volume",
                        defaults.keys().defaultVolume(),
                        "Volume of /submit and the other routes that name none.")),
                CacheConfig.read(settings, size));
        if (!Log.LEVELS.contains(config.log().level())) {
            settings.addProblem("log.level '" + config.log().level() + "' must be ERROR, WARN, INFO or DEBUG");
        }
        checkKeys(settings, "sessions.keys-file", config.sessions().keysFile());
        checkPattern(
                settings,
                "kv.default-volume",
                config.keys().defaultVolume(),
                VOLUME,
                "the name of a volume, and not 'system'");
        config.checkHasTls(settings);
        return config;
    }

    /** Credentials and data must not cross a network in clear. */
    private void checkHasTls(ConfigSource settings) {
        if (server.tlsDirectory() != null) {
            return;
        }
        if (!IpRange.isLoopback(server.host())) {
            settings.addProblem("server.host '" + server.host()
                    + "' lets other machines connect, but server.tls-directory is missing:"
                    + " name a directory with tls.crt and tls.key, or listen to 127.0.0.1");
        }
        if (s3.port() >= 0 && !IpRange.isLoopback(s3.host())) {
            settings.addProblem(
                    "s3.host '" + s3.host() + "' lets other machines connect, but server.tls-directory is missing:"
                            + " name a directory with tls.crt and tls.key, or listen to 127.0.0.1");
        }
        if (metrics.port() >= 0 && tls.directory() == null && !IpRange.isLoopback(metrics.host())) {
            settings.addProblem(
                    "metrics.host '" + metrics.host() + "' lets other machines connect, but tls.directory is missing:"
                            + " name a directory with tls.crt, tls.key and ca.crt, or listen to 127.0.0.1");
        }
    }

    private static List<IpRange> networks(ConfigSource settings, String key, String description) {
        List<IpRange> networks = new ArrayList<>();
        for (String text : settings.list(key, description)) {
            IpRange.parse(text)
                    .ifPresentOrElse(
                            networks::add,
                            () -> settings.addProblem(key + ": '" + text
                                    + "' must be an address or a network, such as 10.1.2.3, 10.0.0.0/8 or fd00::/8"));
        }
        return networks;
    }

    private static int number(ConfigSource settings, String key, int fallback, int min, int max, String description) {
        return (int) settings.number(key, fallback, min, max, description);
    }

    private static Kubernetes kubernetes(ConfigSource settings) {
        Kubernetes kubernetes = new Kubernetes(
                settings.text(
                        "kubernetes.cluster", null, "Required. Name of the StorageCluster that the server serves."),
                settings.text(
                        "kubernetes.namespace",
                        null,
                        "Its namespace. Default: the pod's own, or else that of the kubeconfig's current"
                                + " context."),
                settings.path(
                        "kubernetes.kubeconfig",
                        null,
                        "File with the address and credentials of the Kubernetes API. Default: the"
                                + " service account, or the file in KUBECONFIG."),
                settings.text(
                        "kubernetes.server",
                        null,
                        "Instead of a kubeconfig: URL of a Kubernetes API that asks for no credentials,"
                                + " such as that of `kubectl proxy`."));
        checkPattern(
                settings,
                "kubernetes.server",
                kubernetes.server(),
                "https?://[^\\s/]+/?",
                "a URL such as http://127.0.0.1:8001");
        if (kubernetes.server() != null && kubernetes.kubeconfig() != null) {
            settings.addProblem("kubernetes.server and kubernetes.kubeconfig both name the Kubernetes API: remove one");
        }
        if (kubernetes.cluster() == null) {
            settings.addProblem("kubernetes.cluster is missing: it must be the name of a StorageCluster");
        } else {
            checkPattern(
                    settings, "kubernetes.cluster", kubernetes.cluster(), DNS_LABEL, "the name of a StorageCluster");
        }
        checkPattern(settings, "kubernetes.namespace", kubernetes.namespace(), DNS_LABEL, "the name of a namespace");
        return kubernetes;
    }

    private static S3 s3(ConfigSource settings, S3 defaults) {
        S3 s3 = new S3(
                settings.text("s3.host", defaults.host(), "Address of S3."),
                number(
                        settings,
                        "s3.port",
                        defaults.port(),
                        -1,
                        65535,
                        "Port of S3. With -1, S3 is only below /s3 of the REST port."),
                settings.text(
                        "s3.region", defaults.region(), "Region in responses. Requests may be signed for any region."),
                settings.list("s3.domains", "Host names below which buckets are subdomains."),
                number(
                        settings,
                        "s3.day-seconds",
                        defaults.daySeconds(),
                        0,
                        86_400,
                        "Length of a day in lifecycle rules; less for tests."),
                settings.path("s3.encryption-keys-file", null, "Your own keys for SSE-S3."),
                settings.flag(
                        "s3.signature-v2",
                        true,
                        "Accepts Signature Version 2. In a StorageCluster: spec.api.s3.signatureV2."),
                settings.flag(
                        "s3.strict-buckets",
                        false,
                        "CreateBucket turns ACLs off and blocks public access. In a StorageCluster:"
                                + " spec.api.s3.strictBuckets."),
                settings.flag(
                        "s3.block-public-access",
                        false,
                        "Every bucket has the whole public access block. In a StorageCluster:"
                                + " spec.api.s3.blockPublicAccess."),
                settings.list(
                        "s3.cors-origins",
                        "Origins, each with at most one *, whose pages may send any request to buckets"
                                + " without CORS rules."));
        for (String origin : s3.corsOrigins()) {
            checkPattern(
                    settings,
                    "s3.cors-origins:",
                    origin,
                    S3Syntax.CORS_ORIGIN.pattern(),
                    S3Syntax.CORS_ORIGIN.expected());
        }
        checkPattern(settings, "s3.region", s3.region(), S3Syntax.REGION.pattern(), S3Syntax.REGION.expected());
        for (String domain : s3.domains()) {
            checkPattern(
                    settings,
                    "s3.domains:",
                    domain,
                    DNS_LABEL + "([.]" + DNS_LABEL + ")*",
                    "the name of a host, such as s3.example.org");
        }
        checkKeys(settings, "s3.encryption-keys-file", s3.encryptionKeysFile());
        return s3;
    }

    private static void checkKeys(ConfigSource settings, String key, String file) {
        try {
            ClusterKeys.read(key, file == null ? null : Path.of(file));
        } catch (IllegalArgumentException e) {
            settings.addProblem(e.getMessage());
        }
    }

    private static void checkPattern(ConfigSource settings, String key, String value, String pattern, String expected) {
        if (value != null && !value.matches(pattern)) {
            settings.addProblem(key + " '" + value + "' must be " + expected);
        }
    }
}
