package io.moorage.cli.serve;

import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.tls.TlsIdentity;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * What {@code moorage server} takes from MinIO's command line, and from the variables that stand for its options in MinIO's and Bitnami's
 * images. Its defaults are MinIO's: all addresses, and plain HTTP unless there is a certificate.
 */
@NullMarked
public final class MinioCommandLine {
    /** Among the options, this key says that the command is {@code server}. */
    public static final String MARK = "server";

    /** The options of {@code server}, as keys among those of {@code serve}. */
    public static final String ADDRESS = "server --address";

    public static final String CONSOLE_ADDRESS = "server --console-address";
    public static final String CERTS_DIR = "server --certs-dir";

    private static final int S3_PORT = 9000;
    private static final int CONSOLE_PORT = 9001;

    private MinioCommandLine() {}

    /** Whether an environment was written for MinIO: it has the secret key under one of MinIO's names. */
    public static boolean isMeantBy(Map<String, String> environment) {
        return MinioVariables.hasKey(environment);
    }

    /** Returns the one directory of the arguments, or else of MinIO's variables; empty if they name none, or MOORAGE_DATA does. */
    public static Optional<Path> directory(List<String> arguments, Map<String, String> environment) {
        List<String> drives = !arguments.isEmpty()
                ? arguments
                : findDirectory(new SettingSource(Map.of(), environment))
                        .map(found -> found.name().equals("MINIO_VOLUMES") ? found.items() : List.of(found.text()))
                        .orElse(List.of());
        if (drives.size() > 1
                || drives.stream().anyMatch(drive -> drive.matches("https?://.*|.*\\{\\w+\\.\\.\\.?\\w+}.*"))) {
            throw Failure.usage("'" + String.join(" ", drives)
                    + "' names several drives or servers, but this command keeps one copy"
                    + " in one directory; name one. For several copies, run a cluster: docs/tutorial/kubernetes.md");
        }
        return drives.stream().findFirst().map(MinioCommandLine::path);
    }

    /** MinIO's image works in /, and ours in /tmp. There, `server data` must still mean the volume. */
    private static Path path(String text) {
        return Boolean.getBoolean(ServedCluster.IN_IMAGE)
                ? Path.of("/").resolve(UserText.path(text))
                : UserText.path(text);
    }

    private static Optional<SettingSource.Setting> findDirectory(SettingSource source) {
        return source.find("", "MOORAGE_DATA", "MINIO_VOLUMES", "MINIO_DATA_DIR")
                .filter(found -> found.name().startsWith("MINIO_"));
    }

    static ServeSettings.Listeners listeners(SettingSource source, Path directory) {
        // The variable counts as read only if the directory is its own.
        findDirectory(new SettingSource(Map.of(), source.environment()))
                .filter(found -> path(found.text()).toAbsolutePath().normalize().equals(directory))
                .ifPresent(found -> source.find("", found.name()));
        InetAddress usual = ServeSettings.address(
                source.find("", "MOORAGE_ADDRESS").orElse(new SettingSource.Setting("--address", "0.0.0.0")));
        InetSocketAddress s3 = source.find(ADDRESS, "MINIO_ADDRESS")
                .map(setting -> parse(setting, usual))
                .orElseGet(() -> new InetSocketAddress(
                        usual,
                        source.find("", "MOORAGE_S3_PORT", "MINIO_API_PORT_NUMBER", "MINIO_PORT_NUMBER")
                                .map(ServeSettings::port)
                                .orElse(S3_PORT)));
        InetSocketAddress console = source.find(CONSOLE_ADDRESS, "MINIO_CONSOLE_ADDRESS")
                .map(setting -> parse(setting, usual))
                .orElseGet(() -> new InetSocketAddress(
                        s3.getAddress(),
                        source.find("", "MOORAGE_PORT", "MINIO_CONSOLE_PORT_NUMBER")
                                .map(ServeSettings::port)
                                .orElse(s3.getPort() == CONSOLE_PORT ? CONSOLE_PORT + 1 : CONSOLE_PORT)));
        if (s3.getPort() == console.getPort()) {
            throw Failure.usage(
                    "--address and --console-address both have port " + s3.getPort() + "; give each its own port");
        }
        return new ServeSettings.Listeners(console, s3);
    }

    /** Reads HOST:PORT, :PORT or PORT. */
    private static InetSocketAddress parse(SettingSource.Setting setting, InetAddress usual) {
        // The list form of a Compose command passes quotes on.
        String text = setting.text().replaceAll("^[\"']|[\"']$", "");
        int colon = text.lastIndexOf(':');
        String host = text.substring(0, Math.max(0, colon));
        String port = text.substring(colon + 1);
        if (!port.matches("\\d+")) {
            throw setting.refuse("it must be HOST:PORT, or :PORT for all addresses");
        }
        try {
            return new InetSocketAddress(
                    host.isEmpty() ? usual : InetAddress.getAllByName(host)[0],
                    ServeSettings.port(new SettingSource.Setting("the port of " + setting.name(), port)));
        } catch (UnknownHostException e) {
            throw setting.refuse("its host is not known; write :" + port + " for all addresses");
        }
    }

    /** Whether Bitnami's variable asks for HTTPS. */
    static boolean asksForTls(SettingSource source) {
        return source.find("", "MINIO_SCHEME")
                .map(scheme -> switch (scheme.text().toLowerCase(Locale.ROOT)) {
                    case "https" -> true;
                    case "http" -> false;
                    default -> throw scheme.refuse("it must be http or https");
                })
                .orElse(false);
    }

    /** Returns the directory of certificates, if it has one. As with MinIO, an empty one means plain HTTP. */
    static Optional<SettingSource.Setting> certificates(SettingSource source) {
        SettingSource.Setting directory = source.find(CERTS_DIR)
                .orElseGet(() ->
                        new SettingSource.Setting("--certs-dir", asksForTls(source) ? "/certs" : "~/.minio/certs"));
        if (source.find(CERTS_DIR).isEmpty() && !asksForTls(source) && ImageDirectory.hasMountBelow("/root/.minio")) {
            throw Failure.usage(
                    "the container has a mount below /root/.minio, where this server does not look for certificates; mount them at /certs, and add `--certs-dir /certs`, or remove that mount for plain HTTP");
        }
        Path path = path(directory.text());
        boolean isUnreadable =
                source.find(CERTS_DIR).isPresent() && !Files.notExists(path) && !Files.isExecutable(path);
        boolean hasCertificate = Files.exists(TlsIdentity.file(path, "tls.crt"));
        if (!hasCertificate && !isUnreadable && source.find(CERTS_DIR).isPresent()) {
            refuseStrayFiles(directory, path);
        }
        return isUnreadable || hasCertificate
                ? Optional.of(new SettingSource.Setting(directory.name(), path.toString()))
                : Optional.empty();
    }

    /** Returns the warning for a server without TLS whose command names a directory of certificates. */
    static Optional<String> describeEmptyCertificates(SettingSource source) {
        return source.find(CERTS_DIR)
                .map(directory -> "--certs-dir has no effect, because there is no public.crt in " + directory.text()
                        + "; this server speaks plain HTTP");
    }

    /** Refuses a directory that has certificate or key files but no public.crt: it would give plain HTTP. */
    private static void refuseStrayFiles(SettingSource.Setting setting, Path directory) {
        Optional<String> stray = Stream.ofNullable(directory.toFile().list())
                .flatMap(Stream::of)
                .filter(name -> name.matches(".*\\.(pem|crt|key)"))
                .sorted()
                .findFirst();
        if (stray.isPresent()) {
            throw setting.refuse("it has " + stray.get()
                    + ", but no readable public.crt; name the certificate public.crt and its key"
                    + " private.key, or empty the directory for plain HTTP");
        }
    }
}
