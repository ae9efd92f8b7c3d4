package io.moorage.cli.session;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import io.moorage.cli.cluster.ClusterDirectory;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.cluster.SupervisorCheck;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.rest.Clients;
import io.moorage.cli.terminal.Console;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.HomeDirectory;
import io.moorage.cli.terminal.Interruption;
import io.moorage.cli.terminal.Table;
import io.moorage.cli.terminal.TerminalText;
import io.moorage.console.web.ShellLine;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.tls.KeyFiles;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.PortOwner;
import io.moorage.sdk.internal.wire.Wire;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The options that all commands have: which cluster to use, and how to print results. One for each run of the program.
 */
public final class Session {

    /** System property with the directory of the local cluster, if neither an option nor the environment names one. */
    public static final String DEFAULT_DATA = "moorage.data";

    private static final String DEFAULT_API = "http://127.0.0.1:8000";
    private static final String NO_CLUSTER =
            "if `moorage serve` or `moorage up` runs in another directory, name that with --data or MOORAGE_DATA; otherwise start a cluster";
    private static final String CREDENTIALS = "MOORAGE_CREDENTIALS";
    private static final String CA_FILE = "MOORAGE_CA_FILE";

    private final Console console;
    private final Map<String, String> environment;
    private final Interruption interruption = new Interruption();
    private SupervisorCheck supervisorCheck;
    private PortOwner portOwner;

    @Option(
            names = "--api",
            paramLabel = "URL",
            scope = ScopeType.INHERIT,
            description = "API server to use (default: $MOORAGE_API, or that of the local cluster);"
                    + " $MOORAGE_CREDENTIALS names the file with your access key")
    private String api;

    @Option(
            names = "--allow-http",
            scope = ScopeType.INHERIT,
            description =
                    "use, or with `serve` offer, plain HTTP between machines, although it transmits the secret key unencrypted")
    private boolean allowHttp;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            scope = ScopeType.INHERIT,
            description = "directory of the local cluster (default: $MOORAGE_DATA, or ~/.moorage)")
    private Path data;

    @Option(names = "--json", scope = ScopeType.INHERIT, description = "print the result as JSON")
    private boolean json;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            defaultValue = "60s",
            scope = ScopeType.INHERIT,
            description = "how long to retry while the cluster is unavailable, or a rate limit refuses all"
                    + " requests (default: ${DEFAULT-VALUE})")
    private Duration timeout = Duration.ofSeconds(60);

    @Option(names = "--debug", scope = ScopeType.INHERIT, description = "print stack traces of errors")
    private boolean debug;

    public Session(Console console, Map<String, String> environment) {
        this.console = console;
        this.environment = environment;
    }

    public Console console() {
        return console;
    }

    public Interruption interruption() {
        return interruption;
    }

    /** Refuses an --api that does not name the local cluster. MOORAGE_API only causes a warning, because scripts set it for other commands. */
    void checkIsLocal(String command) throws IOException {
        if (remoteApi().isEmpty()) {
            return;
        }
        String named = remoteApi()
                .get()
                .replaceFirst("^(?!.*://)", "http://")
                .replaceFirst("/+$", "")
                .replace("//localhost:", "//127.0.0.1:");
        Optional<LocalCluster> local = LocalCluster.find(dataDirectory());
        if (local.isPresent() && local.get().apiUrl().equals(named)) {
            return;
        }
        if (api != null) {
            throw Failure.usage("`" + command + "` works on the cluster in a directory of this machine, not on " + api
                    + "; omit --api");
        }
        if (local.isPresent()) {
            warn("`" + command + "` works on the cluster in " + dataDirectory() + ", and does not use MOORAGE_API");
        }
    }

    public boolean debug() {
        return debug;
    }

    public boolean json() {
        return json;
    }

    public boolean allowsHttp() {
        return allowHttp;
    }

    public Map<String, String> environment() {
        return environment;
    }

    /** Directory of the local cluster, which may not exist; absolute. */
    public Path dataDirectory() {
        Path chosen = data;
        if (chosen == null) {
            String variable = variable("MOORAGE_DATA").orElse(System.getProperty(DEFAULT_DATA, ""));
            chosen = variable.isEmpty() ? HomeDirectory.of(environment).resolve(".moorage") : UserText.path(variable);
        }
        return chosen.toAbsolutePath().normalize();
    }

    /** Selects a directory as --data does, unless that is given. */
    public void useDataDirectory(Path directory) {
        if (data == null && !directory.equals(dataDirectory())) {
            data = directory;
        }
    }

    /** Returns "moorage" with the option that selects the same local cluster, for commands in messages. */
    public String moorage() {
        return data == null ? "moorage" : ShellLine.of("moorage --data", data.toString());
    }

    /** Returns the local cluster. @throws Failure if there is none */
    public LocalCluster cluster() throws IOException {
        return LocalCluster.find(dataDirectory())
                .orElseThrow(() -> Failure.of(
                        ExitCode.NOT_FOUND, "there is no cluster in " + dataDirectory() + "; " + NO_CLUSTER));
    }

    /** Returns the value of an environment variable that is set and not empty. */
    public Optional<String> variable(String name) {
        return Optional.ofNullable(environment.get(name)).filter(value -> !value.isEmpty());
    }

    /** Returns the API server that an option or the environment names; empty for that of the local cluster. */
    public Optional<String> remoteApi() {
        return Optional.ofNullable(api != null ? api : environment.get("MOORAGE_API"))
                .filter(url -> !url.isEmpty());
    }

    public LocalClusterClient clusterClient() throws IOException {
        return clientOf(cluster());
    }

    /** Returns a client of a local cluster's resources, which waits for an answer as long as {@code --timeout} allows. */
    public LocalClusterClient clientOf(LocalCluster cluster) {
        return new LocalClusterClient(cluster, timeout);
    }

    /** Expands short names of nodes, such as node-1, if the cluster is the local one. */
    public String nodeName(String name) {
        return remoteApi().isPresent() ? name : LocalCluster.podName(name);
    }

    /** @throws Failure if credentials are needed and cannot be read, or would be sent unencrypted to another machine */
    public MoorageApi client() throws IOException {
        if (remoteApi().isPresent()) {
            return Clients.of(endpoint(), timeout, "check --api and MOORAGE_API");
        }
        Optional<LocalCluster> cluster = LocalCluster.find(dataDirectory());
        if (cluster.isPresent()) {
            return Clients.of(
                    local(cluster.get()),
                    timeout,
                    "see `" + moorage() + " status`; `" + cluster.get().startCommand(moorage())
                            + "` restarts the processes that have stopped",
                    supervisorCheck(cluster.get()));
        }
        return Clients.of(
                remote(DEFAULT_API), timeout, NO_CLUSTER + ", or name a remote one with --api or MOORAGE_API");
    }

    /** Returns the server and the credentials that {@link #client} uses. */
    public Endpoint endpoint() throws IOException {
        Optional<LocalCluster> cluster =
                remoteApi().isPresent() ? Optional.empty() : LocalCluster.find(dataDirectory());
        return cluster.isPresent() ? local(cluster.get()) : remote(remoteApi().orElse(DEFAULT_API));
    }

    private Endpoint local(LocalCluster cluster) throws IOException {
        if (!cluster.apiServer().isRunning()) {
            // Another user of this machine may listen on its port, and would get the secret key.
            throw Failure.of(
                    ExitCode.UNAVAILABLE,
                    "the API server of the cluster in " + dataDirectory() + " is not running; `"
                            + cluster.startCommand(moorage()) + "` starts it");
        }
        Optional<Path> credentials = file(CREDENTIALS);
        return credentials.isPresent() ? withKey(cluster.api(), credentials.get()) : cluster.api();
    }

    /** One for all clients of a command, so that it warns once. */
    private synchronized SupervisorCheck supervisorCheck(LocalCluster cluster) {
        if (supervisorCheck == null) {
            supervisorCheck = new SupervisorCheck(cluster, moorage(), this::warn);
        }
        return supervisorCheck;
    }

    private Endpoint remote(String url) throws IOException {
        Endpoint server = Endpoint.of(url)
                .withRemedy("set " + CREDENTIALS + " to a file with an access key, as `moorage user create` prints it");
        if (!server.isEncrypted() && !server.isLoopback() && !allowHttp) {
            throw Failure.usage(
                    server + " would transmit your secret key unencrypted, and everyone on the way could read"
                            + " it; use https://, or add --allow-http if you trust the whole network");
        }
        server = server.ownedBy(portOwner(server));
        Optional<Path> ca = file(CA_FILE);
        if (ca.isPresent()) {
            server = server.trusting(UserText.value(UserText.readLeniently(ca.get())));
        }
        Path usual = ClusterDirectory.credentials(dataDirectory());
        // The access key of a local cluster must not be sent to other machines.
        boolean offered = Files.exists(usual) && (server.isLoopback() || !ClusterDirectory.existsIn(dataDirectory()));
        Optional<Path> credentials = file(CREDENTIALS).or(() -> offered ? Optional.of(usual) : Optional.empty());
        return credentials.isPresent() ? withKey(server, credentials.get()) : server;
    }

    /** The first answer stays, so that a program which takes the port later is no owner. */
    private synchronized PortOwner portOwner(Endpoint server) {
        if (portOwner == null) {
            portOwner = PortOwner.atPresent(server);
        }
        return portOwner;
    }

    private static Endpoint withKey(Endpoint server, Path credentials) throws IOException {
        return Clients.withKey(
                server,
                AccessKey.read(credentials),
                "they are from " + credentials + "; " + CREDENTIALS + " can name another file");
    }

    /** Returns the file that an environment variable names. @throws Failure if it does not exist */
    public Optional<Path> file(String variable) {
        String name = environment.getOrDefault(variable, "");
        if (name.isEmpty()) {
            return Optional.empty();
        }
        Path file = UserText.path(name);
        if (!Files.isReadable(file)) {
            throw Failure.usage(variable + " names " + file + ", which does not exist or cannot be read");
        }
        return Optional.of(file);
    }

    /** Returns the certificates of the file that a variable names, as PEM. */
    public Optional<String> certificates(String variable) throws IOException {
        Optional<Path> file = file(variable);
        if (file.isEmpty()) {
            return Optional.empty();
        }
        String pem = KeyFiles.certificatesAsPem(UserText.readBytes(file.get()));
        if (pem.isEmpty()) {
            throw Failure.usage(variable + " names " + file.get()
                    + ", whose certificates cannot be read; name a complete file in PEM or DER");
        }
        return Optional.of(pem);
    }

    /** Prints a line of the result, escaped by {@link TerminalText}. */
    public void print(String line) {
        printVerbatim(TerminalText.escape(line));
    }

    /** Prints a line of the result whose fields are separated by tabs. */
    public void printFields(List<String> fields) {
        printVerbatim(fields.stream().map(TerminalText::escape).collect(Collectors.joining("\t")));
    }

    /** Prints JSON, YAML, or text that is escaped already. */
    public void printVerbatim(String text) {
        console.out().println(text);
    }

    public void print(Table table) {
        console.out().print(table);
    }

    public void printJson(Object value) {
        try {
            console.out().println(Wire.JSON.writerWithDefaultPrettyPrinter().writeValueAsString(value));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Prints the API's answer with --json, otherwise a message for people. */
    public void printAnswer(Object answer, String message) {
        if (json) {
            printJson(answer);
        } else {
            info(message);
        }
    }

    /** Returns a generator for results that are too large for memory. Closing it leaves standard output open. */
    public JsonGenerator jsonStream() throws IOException {
        return new JsonFactory(Wire.JSON)
                .createGenerator(console.bytes())
                .disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET)
                .useDefaultPrettyPrinter();
    }

    /** Prints a message for people; nothing with --json. */
    public void info(String line) {
        if (!json) {
            console.err().println(TerminalText.escape(line));
        }
    }

    /** Prints a warning, also with --json. */
    public void warn(String line) {
        console.err().println("moorage: " + TerminalText.escape(line));
    }

    /** Prints the message with which a command fails. */
    public void printFailure(List<String> lines, String suffix) {
        String text = lines.stream().map(TerminalText::escapeControls).collect(Collectors.joining("\n"));
        console.err().println("moorage: " + text + TerminalText.escape(suffix));
    }
}
