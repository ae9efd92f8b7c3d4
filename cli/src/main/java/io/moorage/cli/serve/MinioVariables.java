package io.moorage.cli.serve;

import io.moorage.api.config.S3Syntax;
import io.moorage.cli.terminal.Failure;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The variables of MinIO's and Bitnami's images, as far as they need more than a second name in {@link ServeSettings}. */
@NullMarked
final class MinioVariables {
    /** MinIO's image sets these. They name Docker's secrets that need not exist. */
    private static final Map<String, String> IMAGE_DEFAULTS = Map.of(
            "MINIO_ACCESS_KEY_FILE", "access_key",
            "MINIO_ROOT_USER_FILE", "access_key",
            "MINIO_SECRET_KEY_FILE", "secret_key",
            "MINIO_ROOT_PASSWORD_FILE", "secret_key",
            "MINIO_KMS_SECRET_KEY_FILE", "kms_master_key",
            "MINIO_CONFIG_ENV_FILE", "config.env");

    /** Settings that describe what Moorage does anyway, and the variables that Kubernetes sets for a Service named minio. */
    private static final Pattern HARMLESS = Pattern.compile(
            "MINIO_(BROWSER=(on|true)|UPDATE=off|UPDATE_MINISIGN_PUBKEY=.*|FORCE_NEW_KEYS=(yes|true)"
                    + "|(SKIP_CLIENT|DISTRIBUTED_MODE_ENABLED)=(no|false)|(\\w+_)?(SERVICE_(HOST|PORT)|PORT_\\d+_TCP)\\w*=.*)",
            Pattern.CASE_INSENSITIVE);

    /** What to use instead, by a pattern for the rest of the name. The first match counts. */
    private static final List<Map.Entry<String, String>> EQUIVALENTS = List.of(
            Map.entry(
                    "(ROOT_USER|ROOT_PASSWORD|ACCESS_KEY|SECRET_KEY)(_FILE)?",
                    "another setting has the key of the user admin; remove one"),
            Map.entry(".*_KEY_OLD", "set only the new key, in MOORAGE_ACCESS_KEY and MOORAGE_SECRET_KEY"),
            Map.entry(".*BUCKET.*", "use MOORAGE_BUCKETS"),
            Map.entry("CONSOLE_(ADDRESS|PORT.*)", "use MOORAGE_ADDRESS and MOORAGE_PORT"),
            Map.entry("ADDRESS|(API_)?PORT(_NUMBER)?", "use MOORAGE_ADDRESS and MOORAGE_S3_PORT"),
            Map.entry("VOLUMES|DATA_DIR", "name the directory as in `moorage serve DIR`, or with MOORAGE_DATA"),
            Map.entry(
                    "SCHEME|CERT.*",
                    "use MOORAGE_ALLOW_HTTP, MOORAGE_TLS, or MOORAGE_TLS_DIRECTORY with a key that has no password"),
            Map.entry(
                    "DOMAIN|SERVER_URL|BROWSER_REDIRECT.*",
                    "links use the host of each request; MOORAGE_S3_DOMAINS names the hosts of a proxy"),
            Map.entry(".*REGION.*", "use MOORAGE_S3_REGION"),
            Map.entry("API_CORS.*", "use MOORAGE_S3_CORS_ORIGINS"),
            Map.entry("API_REQUESTS.*", "use MOORAGE_LIMITS_CONCURRENT_REQUESTS"),
            Map.entry("BROWSER", "set spec.api.console.enabled of the StorageCluster local, with MOORAGE_RESOURCES"),
            Map.entry(
                    "KMS_.*",
                    "SSE-S3 needs no key from you; to encrypt all objects, use `moorage volume create --encrypt`"),
            Map.entry("COMPRESS.*", "set spec.compression of each Volume"),
            Map.entry(
                    "PROMETHEUS.*", "the metrics are at /storage/metrics of the console's port, and need credentials"),
            Map.entry("NOTIFY_.*", "see the notification targets in docs/reference/s3.md"),
            Map.entry("IDENTITY_.*", "see docs/how-to/sign-in.md"),
            Map.entry("AUDIT_.*|LOG.*|HTTP_TRACE", "use MOORAGE_AUDIT_FILE, MOORAGE_LOG_LEVEL and MOORAGE_LOG_ACCESS"),
            Map.entry("CONFIG.*|OPTS", "set variables and options directly, as with env_file of Compose"),
            Map.entry("UID|GID|USERNAME|GROUPNAME", "set the user of the container"),
            Map.entry(
                    "DISTRIBUTED.*|STORAGE_CLASS.*|ERASURE.*",
                    "this server keeps one copy; for more, see docs/how-to/move-into-a-cluster.md"));

    private MinioVariables() {}

    /**
     * Returns an environment without the defaults of MinIO's image whose files do not exist.
     *
     * @param addsKey whether the secrets access_key and secret_key count if no variable has a key, as in that image
     */
    static Map<String, String> withoutImageDefaults(Map<String, String> environment, boolean addsKey) {
        Map<String, String> rest = new HashMap<>(environment);
        IMAGE_DEFAULTS.forEach((name, file) -> {
            if (Files.notExists(new SettingSource.Setting(name, file).file())) {
                rest.remove(name, file);
            }
        });
        if (addsKey && !hasKey(rest) && Files.exists(SettingSource.secrets().resolve("secret_key"))) {
            rest.put("MINIO_ROOT_USER_FILE", "access_key");
            rest.put("MINIO_ROOT_PASSWORD_FILE", "secret_key");
        }
        return rest;
    }

    /** Whether the environment gives the secret key under one of MinIO's names. */
    static boolean hasKey(Map<String, String> environment) {
        return Stream.of("MINIO_ROOT_PASSWORD", "MINIO_ROOT_PASSWORD_FILE", "MINIO_SECRET_KEY", "MINIO_SECRET_KEY_FILE")
                .anyMatch(name -> !environment.getOrDefault(name, "").isBlank());
    }

    /** Returns the variables for the storage node and the API server, with those that MinIO's stand for. */
    static Map<String, String> forParts(SettingSource source, boolean isMiniosCommand) {
        Map<String, String> variables = new HashMap<>(source.environment());
        source.find("", "MOORAGE_S3_REGION", "MINIO_SITE_REGION", "MINIO_REGION", "MINIO_REGION_NAME")
                .ifPresent(
                        region -> variables.put("MOORAGE_S3_REGION", checked(region, region.text(), S3Syntax.REGION)));
        source.find("", "MOORAGE_S3_CORS_ORIGINS", "MINIO_API_CORS_ALLOW_ORIGIN")
                .map(origins -> origins.text().equals("none")
                        ? ""
                        : origins.items().stream()
                                .map(origin -> checked(origins, origin.replaceFirst("/$", ""), S3Syntax.CORS_ORIGIN))
                                .collect(Collectors.joining(",")))
                .or(() -> isMiniosCommand ? Optional.of("*") : Optional.empty())
                .ifPresent(origins -> variables.put("MOORAGE_S3_CORS_ORIGINS", origins));
        return variables;
    }

    /** The API server checks the value too, but its message would not name the user's variable. */
    private static String checked(SettingSource.Setting setting, String value, S3Syntax syntax) {
        if (!value.matches(syntax.pattern())) {
            throw Failure.usage(setting.name() + " '" + value + "' must be " + syntax.expected());
        }
        return value;
    }

    /** Returns a warning for each MINIO_ variable that no setting has read. They show no values, which may be secrets. */
    static List<String> describeUnread(SettingSource source) {
        return source.environment().entrySet().stream()
                .filter(variable -> variable.getKey().startsWith("MINIO_") && !source.wasRead(variable.getKey()))
                .filter(variable -> !HARMLESS.matcher(
                                variable.getKey() + "=" + variable.getValue().strip())
                        .matches())
                .map(variable -> variable.getKey() + " has no effect; " + equivalentOf(variable.getKey()))
                .toList();
    }

    private static String equivalentOf(String name) {
        return EQUIVALENTS.stream()
                .filter(entry -> name.matches("MINIO_(" + entry.getKey() + ")"))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse("Moorage has no such setting: see `moorage serve --help`");
    }
}
