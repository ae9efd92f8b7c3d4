package io.moorage.cli.commands;

import io.moorage.cli.serve.MinioCommandLine;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@link ServeCommand} with MinIO's options and defaults. {@link MinioCommandLine} checks the values. */
@NullMarked
@Command(
        name = "server",
        description = {
            "Runs `serve` with the command line of MinIO: on all addresses, and with plain HTTP unless there is a certificate.",
            "",
            "MINIO_ROOT_USER and MINIO_ROOT_PASSWORD have the key. Without them, the first start makes one: there is no default"
                    + " password. The variables of `serve` work too."
        })
public final class ServerCommand extends CliCommand {
    @Parameters(
            arity = "0..*",
            paramLabel = "DIR",
            description = "directory of the data (MINIO_VOLUMES; default: that of --data)")
    List<String> directories = List.of();

    @Option(
            names = {"--address", "-address"},
            paramLabel = "[HOST]:PORT",
            description = "address of S3 (MINIO_ADDRESS; default: :9000)")
    @Nullable
    String address;

    @Option(
            names = {"--console-address", "-console-address"},
            paramLabel = "[HOST]:PORT",
            description = "address of the console and REST (MINIO_CONSOLE_ADDRESS; default: port 9001)")
    @Nullable
    String consoleAddress;

    @Option(
            names = {"--certs-dir", "-S"},
            paramLabel = "DIR",
            description = "serve HTTPS if this directory has public.crt and private.key (default: ~/.minio/certs)")
    @Nullable
    String certsDir;

    /** These only choose what MinIO logs, or where it did keep its configuration. Each gets a warning. */
    @Option(
            names = {"--quiet", "--anonymous", "--compat", "--no-compat"},
            hidden = true)
    List<Boolean> switchesWithoutEffect = List.of();

    @Option(
            names = {"--config-dir", "-C"},
            hidden = true)
    @Nullable
    String configDir;

    @Override
    protected ExitCode run() throws IOException, InterruptedException {
        if (!switchesWithoutEffect.isEmpty() || configDir != null) {
            session.warn(
                    "--quiet, --anonymous, --compat, --no-compat and --config-dir have no effect; MOORAGE_LOG_LEVEL sets what is logged");
        }
        Map<String, String> options = new HashMap<>(Map.of(MinioCommandLine.MARK, "true"));
        Optional.ofNullable(address).ifPresent(text -> options.put(MinioCommandLine.ADDRESS, text));
        Optional.ofNullable(consoleAddress).ifPresent(text -> options.put(MinioCommandLine.CONSOLE_ADDRESS, text));
        Optional.ofNullable(certsDir).ifPresent(text -> options.put(MinioCommandLine.CERTS_DIR, text));
        if (session.allowsHttp()) {
            options.put("--allow-http", "true");
        }
        return ServeCommand.run(session, MinioCommandLine.directory(directories, session.environment()), options);
    }
}
