package io.moorage.api;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.protocol.BuildVersion;
import io.moorage.protocol.http.IpRange;
import io.moorage.protocol.text.DurationText;
import io.moorage.sdk.model.ServerSettings;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** This API server itself: home page, OpenAPI document, version, metrics, and configuration (/storage/config). */
final class ServerApi {
    private static final List<String> CHANGEABLE = List.of("log.level", "log.access");

    private final ApiConfig config;
    private final AtomicBoolean accessLog;
    private final Supplier<String> metrics;

    ServerApi(ApiConfig config, AtomicBoolean accessLog, Supplier<String> metrics) {
        this.config = config;
        this.accessLog = accessLog;
        this.metrics = metrics;
    }

    void home(HttpExchange exchange) throws IOException {
        exchange.context().header("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'");
        resource(exchange, "/moorage-start.html", "text/html; charset=utf-8");
    }

    void openApi(HttpExchange exchange) throws IOException {
        resource(exchange, "/openapi.yaml", "application/yaml");
    }

    void version(HttpExchange exchange) throws IOException {
        exchange.json(200, new ServerSettings.Version(BuildVersion.CURRENT));
    }

    void metrics(HttpExchange exchange) {
        exchange.context().contentType("text/plain; version=0.0.4").result(metrics.get());
    }

    void config(HttpExchange exchange) throws IOException {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("server.host", config.server().host());
        json.put("server.port", config.server().port());
        json.put("server.shutdown-seconds", config.server().shutdownSeconds());
        json.put("server.tls-directory", config.server().tlsDirectory());
        json.put(
                "server.trusted-proxies",
                config.server().trustedProxies().stream().map(IpRange::toString).toList());
        json.put("administration.port", config.administration().port());
        json.put("health.host", config.health().host());
        json.put("health.port", config.health().port());
        json.put("tls.directory", config.tls().directory());
        json.put("metrics.host", config.metrics().host());
        json.put("metrics.port", config.metrics().port());
        json.put("kubernetes.cluster", config.kubernetes().cluster());
        json.put("kubernetes.namespace", config.kubernetes().namespace());
        json.put("kubernetes.kubeconfig", config.kubernetes().kubeconfig());
        json.put("kubernetes.server", config.kubernetes().server());
        json.put("limits.concurrent-requests", config.limits().concurrentRequests());
        json.put("limits.concurrent-uploads", config.limits().concurrentUploads());
        json.put("limits.min-bytes-per-second", config.limits().minBytesPerSecond());
        json.put("limits.idle-seconds", config.limits().idleSeconds());
        json.put("s3.host", config.s3().host());
        json.put("s3.port", config.s3().port());
        json.put("s3.region", config.s3().region());
        json.put("s3.domains", config.s3().domains());
        json.put("s3.cors-origins", config.s3().corsOrigins());
        json.put("s3.day-seconds", config.s3().daySeconds());
        json.put("s3.encryption-keys-file", config.s3().encryptionKeysFile());
        json.put("s3.signature-v2", config.s3().signatureV2());
        json.put("s3.strict-buckets", config.s3().strictBuckets());
        json.put("s3.block-public-access", config.s3().blockPublicAccess());
        json.put("kv.default-volume", config.keys().defaultVolume());
        json.put("cache.memory-size", config.cache().memoryBytes());
        json.put("cache.directory", Objects.toString(config.cache().directory(), null));
        json.put("cache.disk-size", config.cache().diskBytes());
        json.put("cache.ttl", DurationText.format(config.cache().ttl()));
        json.put("audit.file", config.audit().file());
        json.put("audit.reads", config.audit().reads());
        json.put("sessions.keys-file", config.sessions().keysFile());
        json.put("log.level", rootLogger().getLevel().toString());
        json.put("log.access", accessLog.get());
        exchange.json(200, new ServerSettings(json, CHANGEABLE));
    }

    /** Changes the settings that the body has. */
    void changeConfig(HttpExchange exchange) throws IOException {
        changeConfig(exchange, Map.of());
    }

    /** Sets all settings that can change; those that the body lacks to what the server was started with. */
    void replaceConfig(HttpExchange exchange) throws IOException {
        changeConfig(
                exchange,
                Map.of(
                        "log.level", config.log().level(),
                        "log.access", config.log().access()));
    }

    /** Checks all values before it changes any. */
    @SuppressWarnings("unchecked")
    private void changeConfig(HttpExchange exchange, Map<String, Object> defaults) throws IOException {
        Map<String, Object> changes = new HashMap<>(defaults);
        changes.putAll(exchange.body(Map.class));
        changes.forEach(ServerApi::check);
        exchange.audit().setRequested(changes);
        exchange.audit()
                .setFormer(Map.of("log.level", rootLogger().getLevel().toString(), "log.access", accessLog.get()));
        if (changes.containsKey("log.level")) {
            rootLogger().setLevel(Level.toLevel((String) changes.get("log.level")));
        }
        if (changes.containsKey("log.access")) {
            accessLog.set((Boolean) changes.get("log.access"));
        }
        config(exchange);
    }

    private static void check(String key, Object value) {
        switch (key) {
            case "log.level" -> {
                if (value == null || !ApiConfig.Log.LEVELS.contains(value)) {
                    throw Problem.invalid("log.level '" + value + "' must be ERROR, WARN, INFO or DEBUG");
                }
            }
            case "log.access" -> {
                if (!(value instanceof Boolean)) {
                    throw Problem.invalid("log.access '" + value + "' must be true or false");
                }
            }
            default ->
                throw new Problem(
                        409,
                        "not-changeable",
                        "'" + key + "' cannot change while the server runs; only " + CHANGEABLE
                                + " can. Change it in the configuration file and restart the server");
        }
    }

    private static Logger rootLogger() {
        return (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    }

    private static void resource(HttpExchange exchange, String name, String type) throws IOException {
        try (InputStream in = ServerApi.class.getResourceAsStream(name)) {
            if (in == null) {
                throw Problem.notFound(name + " is not part of this build");
            }
            exchange.context().contentType(type).result(in.readAllBytes());
        }
    }
}
