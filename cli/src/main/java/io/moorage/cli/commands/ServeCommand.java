package io.moorage.cli.commands;

import io.moorage.cli.serve.ServedCluster;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options are texts, because {@link ServedCluster} checks them together with the variables that they stand for. */
@NullMarked
@Command(
        name = "serve",
        description = {
            "Serves S3, REST and the console from one process in the foreground, with one copy of the data."
                    + " The other commands find it if --data or MOORAGE_DATA names its directory.",
            "",
            "Each option has a variable of the environment; the option wins. MOORAGE_SECRET_KEY has the secret key, and has no option."
                    + " MINIO_ROOT_USER and MINIO_ROOT_PASSWORD work too. Without a key, the first start makes one, and saves it in DIR/credentials."
                    + " It shows the secret only on a terminal."
        })
public final class ServeCommand extends CliCommand {
    @Parameters(arity = "0..1", paramLabel = "DIR", description = "directory of the data (default: that of --data)")
    @Nullable
    Path directory;

    @Option(
            names = "--access-key",
            paramLabel = "ID",
            description = "access key of the user admin (MOORAGE_ACCESS_KEY)")
    @Nullable
    String accessKey;

    @Option(
            names = "--access-key-file",
            paramLabel = "FILE",
            description = "file with the access key (MOORAGE_ACCESS_KEY_FILE)")
    @Nullable
    String accessKeyFile;

    @Option(
            names = "--secret-key-file",
            paramLabel = "FILE",
            description = "file with the secret key (MOORAGE_SECRET_KEY_FILE)")
    @Nullable
    String secretKeyFile;

    @Option(
            names = "--bucket",
            paramLabel = "NAME",
            description =
                    "create this bucket; add any of :public, :versioning and :lock; can be repeated (MOORAGE_BUCKETS)")
    List<String> buckets = List.of();

    @Option(
            names = "--address",
            paramLabel = "IP",
            description =
                    "address to listen on; other machines get HTTPS unless there is --allow-http (MOORAGE_ADDRESS, MOORAGE_ALLOW_HTTP; default: 127.0.0.1)")
    @Nullable
    String address;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "port of REST and the console (MOORAGE_PORT; default: 8000)")
    @Nullable
    String port;

    @Option(names = "--s3-port", paramLabel = "PORT", description = "port of S3 (MOORAGE_S3_PORT; default: 9000)")
    @Nullable
    String s3Port;

    @Option(
            names = "--kubernetes-port",
            paramLabel = "PORT",
            description =
                    "port on 127.0.0.1 for kubectl, `moorage backup` and `moorage restore`, or none (MOORAGE_KUBERNETES_PORT; default: any free one)")
    @Nullable
    String kubernetesPort;

    @Option(names = "--tls", description = "serve HTTPS also on 127.0.0.1 (MOORAGE_TLS)")
    boolean tls;

    @Option(
            names = "--tls-name",
            paramLabel = "HOST",
            description =
                    "serve HTTPS with this host name or IP address in the certificate; can be repeated (MOORAGE_TLS_NAMES)")
    List<String> tlsNames = List.of();

    @Option(
            names = "--tls-directory",
            paramLabel = "DIR",
            description = "serve HTTPS with your own tls.crt and tls.key (MOORAGE_TLS_DIRECTORY)")
    @Nullable
    String tlsDirectory;

    @Option(
            names = "--s3-domain",
            paramLabel = "DOMAIN",
            description = "also serve each bucket at BUCKET.DOMAIN; can be repeated (MOORAGE_S3_DOMAINS)")
    List<String> s3Domains = List.of();

    @Option(
            names = "--resources",
            paramLabel = "FILE",
            description =
                    "apply these Volumes, StorageUsers, Secrets and other resources at each start (MOORAGE_RESOURCES)")
    @Nullable
    String resources;

    /** Whether the arguments are this command with at most a directory. */
    public static boolean hasNoOptions(String... arguments) {
        return arguments.length > 0
                && arguments[0].equals("serve")
                && (arguments.length == 1 || (arguments.length == 2 && arguments[1].matches("[^-@].*")));
    }

    @Override
    protected ExitCode run() throws IOException, InterruptedException {
        Map<String, String> options = new HashMap<>();
        for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
            options.put(
                    option.longestName(),
                    option.stringValues().isEmpty() || option.typeInfo().isBoolean()
                            ? String.valueOf(option.<Object>getValue())
                            : String.join(",", option.stringValues()));
        }
        if (session.allowsHttp()) {
            options.put("--allow-http", "true");
        }
        return run(session, Optional.ofNullable(directory), options);
    }

    /** Returns only if the start fails. */
    public static ExitCode run(Session session, Optional<Path> directory, Map<String, String> options)
            throws IOException, InterruptedException {
        Optional<Path> named = directory.map(path -> path.toAbsolutePath().normalize());
        named.ifPresent(session::useDataDirectory);
        if (named.isPresent() && !named.get().equals(session.dataDirectory())) {
            throw Failure.usage(
                    "--data is " + session.dataDirectory() + ", but DIR is " + named.get() + "; name only one");
        }
        ServedCluster.run(session, session.dataDirectory(), options);
        return ExitCode.DONE;
    }
}
