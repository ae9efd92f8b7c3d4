package io.moorage.cli.serve;

import io.moorage.cli.cluster.ClusterDirectory;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.HomeDirectory;
import io.moorage.console.web.ShellLine;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Tells the user of {@code moorage serve} how to reach it. */
final class ServeSummary {
    private static final String PLAIN_HTTP =
            "This is plain HTTP: everyone on the network can read the data and the keys that pass.";

    private ServeSummary() {}

    /**
     * Shows the secret of a new key only on a terminal: any other output is a log, which others read and collect. The image never claims a
     * terminal, because Docker logs the output of a container that has one too.
     *
     * @param isKeyNew true only for a random key at its first start
     */
    static void print(Session session, ServeSettings settings, LocalCluster cluster, AccessKey key, boolean isKeyNew) {
        Path credentials = ClusterDirectory.credentials(settings.directory());
        List<String> buckets = settings.buckets().stream()
                .map(bucket -> bucket.name() + bucket.options())
                .toList();
        if (session.json()) {
            if (!settings.tls() && settings.isExposed()) {
                session.warn(PLAIN_HTTP);
            }
            session.printJson(Map.of(
                    "api", cluster.apiUrl(),
                    "s3", settings.url(settings.s3Port()),
                    "data", settings.directory().toString(),
                    "credentials", credentials.toString(),
                    "buckets", buckets));
            session.console().out().flush();
            return;
        }
        session.info("Moorage is ready"
                + (settings.s3Address().isAnyLocalAddress() ? ", on all addresses of this machine." : "."));
        session.info("  S3:          " + settings.url(settings.s3Port()));
        session.info("  REST:        " + cluster.apiUrl());
        session.info("  Console:     " + cluster.apiUrl() + "/console/");
        session.info("  Access key:  " + key.id());
        session.info("  Secret key:  "
                + (isKeyNew && session.console().terminal()
                        ? key.secret() + "  (shown only now; it is also in " + credentials + ")"
                        : "in " + credentials));
        if (Boolean.getBoolean(ServedCluster.IN_IMAGE) && settings.key().isEmpty()) {
            session.info("               " + ShellLine.of("docker exec CONTAINER cat", credentials.toString()));
        }
        if (!buckets.isEmpty()) {
            session.info("  Buckets:     " + String.join(", ", buckets));
        }
        settings.buckets().stream()
                .filter(bucket -> bucket.anonymous().contains(BucketSetting.UPLOAD))
                .forEach(bucket -> session.info(
                        "Everybody may write and delete objects in " + bucket.name() + ", without a key."));
        if (settings.tls() && settings.tlsDirectory().isEmpty()) {
            session.info("Clients must trust " + cluster.trusted()
                    + ". MOORAGE_TLS_NAMES adds host names; MOORAGE_ALLOW_HTTP=true serves plain HTTP.");
        } else if (!settings.tls() && settings.isExposed()) {
            session.info(PLAIN_HTTP);
        }
        if (isKeyNew) {
            session.info(
                    "There is no default password. MOORAGE_ACCESS_KEY and MOORAGE_SECRET_KEY, or MINIO_ROOT_USER and"
                            + " MINIO_ROOT_PASSWORD, set a key of your own.");
        }
        String moorage = "moorage";
        if (!isFoundByDefault(session, settings.directory())) {
            String directory = settings.directory().toString();
            moorage = ShellLine.of("moorage --data", directory);
            session.info("To use `moorage` commands with this server, type this in another terminal:");
            session.info("  export MOORAGE_DATA=" + ShellLine.of("", directory).stripLeading());
        }
        String volume =
                settings.buckets().stream().map(BucketSetting::name).findFirst().orElse("VOLUME");
        session.info("There is one copy of the data, in " + settings.directory() + ". Back it up to another disk: `"
                + moorage + " backup create " + volume + " --to DIRECTORY`.");
    }

    /** Another terminal lacks the variables of this one. In the image, {@link ImageDirectory} leads commands to the server. */
    private static boolean isFoundByDefault(Session session, Path directory) {
        return Boolean.getBoolean(ServedCluster.IN_IMAGE)
                || (session.variable("MOORAGE_DATA").isEmpty()
                        && directory.equals(
                                HomeDirectory.of(session.environment()).resolve(".moorage")));
    }
}
