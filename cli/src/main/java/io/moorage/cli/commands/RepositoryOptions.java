package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.SavedPassword;
import io.moorage.cli.cluster.BackupPassword;
import io.moorage.cli.cluster.ClusterDirectory;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.console.web.ShellLine;
import io.moorage.objectstore.RepositoryException;
import io.moorage.objectstore.TargetLocation;
import io.moorage.objectstore.TargetLocation.Addressing;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import picocli.CommandLine.Option;

/** Options that name a repository with backups. Its credentials come from the environment, as for the tools of AWS and Azure. */
final class RepositoryOptions {
    private static final String KEY_FILE = ClusterDirectory.BACKUP_KEY;
    private static final int MAX_REGION_LENGTH = 64;

    @Option(
            names = {"--from", "--to"},
            required = true,
            paramLabel = "URL|DIR",
            converter = RepositoryUrl.class,
            description = "where the backups are: the path of a directory, " + TargetLocation.URL_FORMS
                    + ". Credentials are in $AWS_ACCESS_KEY_ID and"
                    + " $AWS_SECRET_ACCESS_KEY, or in $AZURE_STORAGE_ACCOUNT and $AZURE_STORAGE_KEY")
    private String url;

    @Option(
            names = "--endpoint",
            paramLabel = "URL",
            description = "object store, if it is not Amazon's, Google's or Microsoft's")
    private String endpoint;

    @Option(
            names = "--region",
            paramLabel = "NAME",
            description = "region of the bucket (default for s3://: $AWS_REGION)")
    private String region;

    @Option(
            names = "--addressing-style",
            paramLabel = "STYLE",
            description = "where S3 requests name the bucket: Path (default with --endpoint) or VirtualHost")
    private String addressingStyle;

    @Option(
            names = "--key-file",
            paramLabel = "FILE",
            description = "file with the password of the backups (default: " + KEY_FILE
                    + " in the directory of the local cluster)")
    private Path keyFile;

    private void checkStoreOptions() {
        if (url.startsWith("file:") && (endpoint != null || region != null || addressingStyle != null)) {
            throw Failure.usage(
                    url
                            + " is a local directory, so omit --endpoint, --region and --addressing-style; for a bucket, write s3://BUCKET/PREFIX");
        }
        if (url.startsWith("azblob:") && (region != null || addressingStyle != null)) {
            throw Failure.usage(url + " is not reached by S3, so omit --region and --addressing-style");
        }
        if (endpoint != null && !endpoint.matches("https?://[!-~&&[^\"<>\\\\^`{|}]]+")) {
            throw Failure.usage("--endpoint is '" + endpoint + "'; write a URL such as https://s3.example.org:9000");
        }
        if (region != null && (region.isEmpty() || region.length() > MAX_REGION_LENGTH)) {
            throw Failure.usage("--region is '" + region + "'; write the name of a region, such as eu-west-1");
        }
    }

    /** Checks the options, and takes the region from the environment unless one of them names it. */
    void readRegion(Session session) {
        checkStoreOptions();
        if (region == null && url.startsWith("s3:")) {
            region = session.variable("AWS_REGION")
                    .or(() -> session.variable("AWS_DEFAULT_REGION"))
                    .orElse(null);
        }
    }

    private Optional<Addressing> addressing() {
        return Optional.ofNullable(addressingStyle).map(style -> switch (style.toLowerCase(Locale.ROOT)) {
            case "path" -> Addressing.PATH;
            case "virtualhost", "virtual-host", "virtual" -> Addressing.VIRTUAL_HOST;
            default -> throw Failure.usage("--addressing-style is '" + style + "': it must be Path or VirtualHost");
        });
    }

    /** Returns the file with the password. */
    Path keyFile(Session session) throws IOException {
        if (keyFile == null && new BackupPassword(session.dataDirectory()).recover()) {
            session.warn(session.dataDirectory().resolve(KEY_FILE) + " was missing, and is restored from its copy");
        }
        return keyFile == null ? session.dataDirectory().resolve(KEY_FILE) : keyFile;
    }

    private SavedPassword password(Session session) throws IOException {
        Path file = keyFile(session);
        if (!Files.exists(file) || Files.isDirectory(file)) {
            throw Failure.usage(
                    "there is no file " + file + " with the password of the backups; name it with --key-file."
                            + " For backups of a local cluster it is " + KEY_FILE + " in that cluster's directory");
        }
        return new SavedPassword(UserText.readBytes(file));
    }

    /**
     * Writes a new password to the default file, if there is neither that file nor a repository.
     *
     * @param knownUrl of a repository that exists even if its disk is not mounted now; may be empty
     */
    void createPassword(Session session, String knownUrl) throws IOException {
        Path file = keyFile(session);
        // Another command may create both meanwhile, and writes the file first.
        if (keyFile == null
                && !Files.exists(file)
                && ((url + "/").replaceAll("/+", "/").equals((knownUrl + "/").replaceAll("/+", "/"))
                        || Repository.exists(location(session)))
                && !Files.exists(file)) {
            throw Failure.usage("the repository in " + url + " has a password already, but there is no file " + file
                    + "; copy the file with that password there, or name it with --key-file");
        }
        if (keyFile == null && !Files.exists(file) && new BackupPassword(session.dataDirectory()).create()) {
            session.info("the backups are encrypted with the password in " + file
                    + "; keep a copy elsewhere: without it, they cannot be decrypted");
        } else if (Files.isRegularFile(file)) {
            boolean isUsable = false;
            try {
                // Reading also refuses what is not text: restic would take another password from it.
                isUsable = !UserText.read(file).isBlank();
            } finally {
                if (!isUsable) {
                    warnOfOtherPasswords(session);
                }
            }
            if (!isUsable) {
                throw Failure.usage(file + " is empty; write the password of the backups into it");
            }
        }
    }

    /** Keeps a copy of the default password, after a backup was stored with it. */
    void keepPassword(Session session) throws IOException {
        if (keyFile == null && new BackupPassword(session.dataDirectory()).keepCopy()) {
            warnOfOtherPasswords(session);
        }
    }

    /** A failure may be due to a default password that was damaged or changed. */
    void warnOfOtherPasswords(Session session) throws IOException {
        if (keyFile == null) {
            new BackupPassword(session.dataDirectory()).describeOthers().ifPresent(session::warn);
        }
    }

    /** Opens the repository, and warns if some of its backups cannot be listed. */
    Repository open(Session session, Repository.Access access) throws IOException {
        TargetLocation location = location(session);
        try {
            Repository repository = password(session).open(location, access);
            repository.damagedMetadata().ifPresent(session::warn);
            return repository;
        } catch (RepositoryException e) {
            warnOfOtherPasswords(session);
            throw Failure.of(ExitCode.FAILED, e.getMessage(), e);
        }
    }

    private TargetLocation location(Session session) throws IOException {
        readRegion(session);
        return new TargetLocation(url, Optional.ofNullable(endpoint), Optional.ofNullable(region), credentials(session))
                .withAddressing(addressing())
                .withIdentity(true);
    }

    private Map<Credential, String> credentials(Session session) throws IOException {
        Map<Credential, String> values = new EnumMap<>(Credential.class);
        for (Credential credential : Credential.values()) {
            Optional<String> value = session.variable(credential.variable());
            boolean isUnused =
                    credential == Credential.SERVICE_ACCOUNT_KEY && values.containsKey(Credential.ACCESS_KEY_ID);
            if (value.isPresent() && credential.appliesTo(url) && !isUnused) {
                values.put(
                        credential,
                        switch (credential) {
                            case CA_CERTIFICATES ->
                                session.certificates(credential.variable()).orElseThrow();
                            case SERVICE_ACCOUNT_KEY ->
                                UserText.readLeniently(
                                        session.file(credential.variable()).orElseThrow());
                            default -> value.get();
                        });
            }
        }
        // Other files, such as the personal login of gcloud, must not be copied into a Secret.
        values.computeIfPresent(
                Credential.SERVICE_ACCOUNT_KEY,
                (credential, json) -> json.contains("\"service_account\"") ? json : null);
        return values;
    }

    /**
     * Returns the Secret with which an operator opens the repository.
     *
     * @param command begins its name, so that a backup with a wrong key does not replace the Secret of a restored schedule
     */
    ObjectNode secret(Session session, String command) throws IOException {
        readRegion(session);
        ObjectNode secret =
                JsonNodeFactory.instance.objectNode().put("apiVersion", "v1").put("kind", "Secret");
        secret.putObject("metadata").put("name", secretName(command));
        ObjectNode data = secret.putObject("data")
                .put("key", Base64.getEncoder().encodeToString(password(session).secretValue()));
        credentials(session).forEach((credential, value) -> data.put(credential.entry(), base64(value)));
        return secret;
    }

    private String secretName(String command) {
        return command + "-" + UUID.nameUUIDFromBytes((url + " " + endpoint).getBytes(StandardCharsets.UTF_8));
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the field {@code repository} of a resource, which refers to {@link #secret}. Call that or {@link #readRegion} first. */
    ObjectNode field(String command) {
        if (!url.matches("file:.*|\\w+://[a-z0-9][a-z0-9._-]*[a-z0-9](/.*)?")) {
            throw Failure.usage(url + " names no bucket; use lower case letters, digits, dots and hyphens in its name");
        }
        ObjectNode repository = JsonNodeFactory.instance.objectNode().put("url", url);
        repository.putObject("keySecretRef").put("name", secretName(command));
        repository.putObject("credentialsSecretRef").put("name", secretName(command));
        if (endpoint != null) {
            repository.put("endpoint", endpoint);
        }
        if (region != null) {
            repository.put("region", region);
        }
        addressing()
                .ifPresent(
                        style -> repository.put("addressingStyle", style == Addressing.PATH ? "Path" : "VirtualHost"));
        return repository;
    }

    /** Returns these options as a user types them for a restore. */
    String asArguments() {
        StringBuilder line = new StringBuilder(ShellLine.of("--from", url));
        BiConsumer<String, Object> add = (option, value) -> {
            if (value != null) {
                line.append(' ').append(ShellLine.of(option, value.toString()));
            }
        };
        add.accept("--endpoint", endpoint);
        add.accept("--region", region);
        add.accept("--addressing-style", addressingStyle);
        add.accept("--key-file", keyFile);
        return line.toString();
    }
}
