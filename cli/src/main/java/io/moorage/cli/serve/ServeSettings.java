package io.moorage.cli.serve;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.net.InetAddresses;
import io.moorage.cli.cluster.S3Domains;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.serve.SettingSource.Setting;
import io.moorage.cli.terminal.Failure;
import io.moorage.crds.ImportedKeys;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tls.TlsIdentity;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * The checked settings of {@code moorage serve}.
 *
 * @param hasMiniosOptions whether the command is {@code server}
 * @param address that REST and the console listen on
 * @param s3Address that the port of S3 listens on
 * @param kubernetesPort 0 for any free port; empty for none
 * @param key of the user admin; empty to keep the stored one, or to get a random one
 * @param tlsNames further hosts and IP addresses in the certificate of the cluster's CA
 * @param tlsDirectory has the user's certificate, which replaces that one
 * @param s3Domains empty to keep the stored ones
 * @param resources documents to apply
 * @param environment has further settings of the storage node and the API server
 * @param warnings about settings that have no effect
 */
record ServeSettings(
        Path directory,
        boolean hasMiniosOptions,
        InetAddress address,
        int port,
        InetAddress s3Address,
        int s3Port,
        OptionalInt kubernetesPort,
        Optional<AccessKey> key,
        List<BucketSetting> buckets,
        boolean tls,
        List<String> tlsNames,
        Optional<Path> tlsDirectory,
        List<String> s3Domains,
        List<ObjectNode> resources,
        Map<String, String> environment,
        List<String> warnings) {
    private static final int MAX_PORT = 65_535;
    private static final int MAX_TLS_NAMES = 32;
    private static final int MAX_S3_DOMAINS = 14;

    /** Where REST with the console, and S3, listen. */
    record Listeners(InetSocketAddress rest, InetSocketAddress s3) {
        List<InetAddress> addresses() {
            return Stream.of(rest.getAddress(), s3.getAddress()).distinct().toList();
        }
    }

    /** @throws Failure that names the option or variable, its value, and the remedy */
    static ServeSettings parse(Path directory, Map<String, String> options, Map<String, String> environment) {
        boolean isMinios = options.containsKey(MinioCommandLine.MARK);
        SettingSource source = new SettingSource(options, MinioVariables.withoutImageDefaults(environment, isMinios));
        Listeners listeners = isMinios ? MinioCommandLine.listeners(source, directory) : listeners(source);
        Optional<Path> tlsDirectory = source.find("--tls-directory", "MOORAGE_TLS_DIRECTORY")
                .or(() -> isMinios ? MinioCommandLine.certificates(source) : Optional.empty())
                .map(ServeSettings::tlsDirectory);
        Optional<Setting> names = source.find("--tls-name", "MOORAGE_TLS_NAMES");
        if (names.isPresent() && tlsDirectory.isPresent()) {
            throw names.get()
                    .refuse("your own certificate in " + tlsDirectory.get()
                            + " has its names already; remove one of the two settings");
        }
        boolean tls = tls(source, listeners, isMinios, names.isPresent() || tlsDirectory.isPresent());
        List<String> tlsNames =
                new ArrayList<>(names.map(ServeSettings::tlsNames).orElse(List.of()));
        listeners.addresses().stream()
                .filter(address -> !address.isAnyLocalAddress())
                .forEach(address -> tlsNames.add(InetAddresses.toAddrString(address)));
        int port = listeners.rest().getPort();
        int s3Port = listeners.s3().getPort();
        OptionalInt kubernetesPort = source.find("--kubernetes-port", "MOORAGE_KUBERNETES_PORT")
                .map(setting -> setting.text().equals("none") ? OptionalInt.empty() : OptionalInt.of(port(setting)))
                .orElse(OptionalInt.of(0));
        if (port == s3Port || List.of(port, s3Port).contains(kubernetesPort.orElse(0))) {
            throw Failure.usage("--port is " + port + ", --s3-port " + s3Port + " and --kubernetes-port "
                    + kubernetesPort.orElse(0) + "; give each its own port");
        }
        return new ServeSettings(
                directory,
                isMinios,
                listeners.rest().getAddress(),
                port,
                listeners.s3().getAddress(),
                s3Port,
                kubernetesPort,
                key(source),
                source.find("--bucket", "MOORAGE_BUCKETS")
                        .map(BucketSetting::parseAll)
                        .or(() -> source.find("", "MINIO_DEFAULT_BUCKETS").map(BucketSetting::parseBitnamis))
                        .orElse(List.of()),
                tls,
                List.copyOf(tlsNames),
                tlsDirectory,
                source.find("--s3-domain", "MOORAGE_S3_DOMAINS", "MINIO_DOMAIN")
                        .map(ServeSettings::s3Domains)
                        .orElse(List.of()),
                source.find("--resources", "MOORAGE_RESOURCES")
                        .map(ResourceFile::read)
                        .orElse(List.of()),
                MinioVariables.forParts(source, isMinios),
                // Last, when all others have read their variables.
                Stream.concat(
                                MinioVariables.describeUnread(source).stream(),
                                tls ? Stream.empty() : MinioCommandLine.describeEmptyCertificates(source).stream())
                        .toList());
    }

    private static Listeners listeners(SettingSource source) {
        // Loopback is of no use in a container.
        InetAddress address = address(source.find("--address", "MOORAGE_ADDRESS")
                .orElse(new Setting(
                        "--address", Boolean.getBoolean(ServedCluster.IN_IMAGE) ? "0.0.0.0" : "127.0.0.1")));
        return new Listeners(
                new InetSocketAddress(
                        address,
                        source.find("--port", "MOORAGE_PORT")
                                .map(ServeSettings::port)
                                .orElse(8000)),
                new InetSocketAddress(
                        address,
                        source.find("--s3-port", "MOORAGE_S3_PORT")
                                .map(ServeSettings::port)
                                .orElse(9000)));
    }

    private static boolean tls(SettingSource source, Listeners listeners, boolean isMinios, boolean hasTlsSetting) {
        boolean asksForTls = source.isOn("--tls", "MOORAGE_TLS")
                || hasTlsSetting
                || (isMinios && MinioCommandLine.asksForTls(source));
        boolean asksForHttp = source.isOn("--allow-http", "MOORAGE_ALLOW_HTTP");
        if (asksForHttp && asksForTls) {
            throw Failure.usage(
                    "--allow-http (MOORAGE_ALLOW_HTTP) asks for plain HTTP, and a setting of TLS for HTTPS; remove one");
        }
        boolean allowsHttp = asksForHttp
                || (isMinios
                        && source.find("--allow-http", "MOORAGE_ALLOW_HTTP").isEmpty());
        boolean tls =
                asksForTls || (!allowsHttp && !listeners.addresses().stream().allMatch(InetAddress::isLoopbackAddress));
        Optional<Setting> tlsSwitch = source.find("--tls", "MOORAGE_TLS");
        if (tls && tlsSwitch.isPresent() && !source.isOn("--tls", "MOORAGE_TLS")) {
            throw tlsSwitch
                    .get()
                    .refuse("for plain HTTP on " + listeners.s3().getAddress().getHostAddress()
                            + ", set MOORAGE_ALLOW_HTTP=true, and no other setting of TLS");
        }
        return tls;
    }

    static InetAddress address(Setting setting) {
        String text = setting.text().equals("localhost")
                ? "127.0.0.1"
                : setting.text().replaceAll("^\\[|]$", "");
        if (InetAddresses.isInetAddress(text)) {
            return InetAddresses.forString(text);
        }
        throw setting.refuse(
                "it must be an IP address without a port: 127.0.0.1 for this machine only, or 0.0.0.0 for all others too; the ports are --s3-port and --port");
    }

    static int port(Setting setting) {
        int port = setting.text().matches("\\d{1,5}") ? Integer.parseInt(setting.text()) : 0;
        if (port < 1 || port > MAX_PORT) {
            throw setting.refuse("it must be a port from 1 to " + MAX_PORT);
        }
        return port;
    }

    private static Optional<AccessKey> key(SettingSource source) {
        Optional<Setting> id =
                source.findSecret("--access-key", "MOORAGE_ACCESS_KEY", "MINIO_ROOT_USER", "MINIO_ACCESS_KEY");
        Optional<Setting> secret =
                source.findSecret("--secret-key", "MOORAGE_SECRET_KEY", "MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY");
        if (id.isEmpty() && secret.isEmpty()) {
            return Optional.empty();
        }
        if (id.isEmpty() || secret.isEmpty()) {
            Setting given = id.or(() -> secret).orElseThrow();
            throw Failure.usage(given.name() + " is set, but "
                    + (isMinios(given)
                            ? (id.isEmpty() ? "MINIO_ROOT_USER" : "MINIO_ROOT_PASSWORD")
                            : (id.isEmpty() ? "MOORAGE_ACCESS_KEY" : "MOORAGE_SECRET_KEY"))
                    + " is not; set both, or neither for a random key");
        }
        if (isMinios(id.get())
                && isMinios(secret.get())
                && id.get().name().contains("_ROOT_") != secret.get().name().contains("_ROOT_")) {
            throw Failure.usage(
                    id.get().name() + " and " + secret.get().name()
                            + " belong to different keys; set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD, and remove the older names");
        }
        Optional<String> problem = ImportedKeys.findProblem(
                id.get().name(),
                id.get().text(),
                secret.get().name(),
                secret.get().text());
        if (problem.isPresent()) {
            throw Failure.usage(problem.get());
        }
        return Optional.of(new AccessKey(id.get().text(), secret.get().text()));
    }

    private static boolean isMinios(Setting setting) {
        return setting.name().contains("MINIO_");
    }

    private static Path tlsDirectory(Setting setting) {
        Path directory = UserText.path(setting.text()).toAbsolutePath().normalize();
        try {
            TlsIdentity.open(directory).close();
            return directory;
        } catch (ConfigException e) {
            throw setting.refuse(
                    "it must have a certificate and its key, in tls.crt and tls.key or in public.crt and private.key: "
                            + Reasons.of(e));
        }
    }

    private static List<String> tlsNames(Setting setting) {
        List<String> names = setting.items().stream()
                .map(name -> name.toLowerCase(Locale.ROOT))
                .toList();
        if (names.size() > MAX_TLS_NAMES
                || !names.stream()
                        .allMatch(name -> InetAddresses.isInetAddress(name)
                                || (name.length() <= 253
                                        && name.matches("(\\*\\.)?[a-z0-9_]([-a-z0-9_.]*[a-z0-9])?")
                                        && !name.contains("..")))) {
            throw setting.refuse(
                    "it must be at most " + MAX_TLS_NAMES + " host names or IP addresses, without scheme and port");
        }
        return names;
    }

    private static List<String> s3Domains(Setting setting) {
        if (setting.items().size() > MAX_S3_DOMAINS) {
            throw setting.refuse("name at most " + MAX_S3_DOMAINS + " domains");
        }
        return S3Domains.of(setting.name(), setting.items());
    }

    /** The host at which programs of this machine reach the server, as in a URL. */
    String localHost() {
        return localHost(address);
    }

    private static String localHost(InetAddress address) {
        return address.isAnyLocalAddress() ? "127.0.0.1" : InetAddresses.toUriString(address);
    }

    String url(int onPort) {
        return (tls ? "https://" : "http://") + localHost(onPort == s3Port ? s3Address : address) + ":" + onPort;
    }

    /** Whether other machines can connect. */
    boolean isExposed() {
        return !address.isLoopbackAddress() || !s3Address.isLoopbackAddress();
    }

    /** Without the environment, which has the secret key. */
    @Override
    public String toString() {
        return "settings of " + directory;
    }
}
