package io.moorage.cli.cluster;

import io.moorage.cli.kubelet.PodFiles;
import io.moorage.cli.process.JavaCommand;
import io.moorage.cli.process.ManagedProcess;
import io.moorage.cli.process.PortPlan;
import io.moorage.cli.process.ProcessFiles;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.rest.Clients;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.localkubernetes.Kubeconfig;
import io.moorage.localkubernetes.server.PrivateFiles;
import io.moorage.protocol.BuildVersion;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.tls.KeyFiles;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.PortOwner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A cluster of processes on this machine: a {@link Supervisor}, and the storage nodes and API servers that it runs as
 * pods of the StorageCluster "local" in the namespace "default". {@link ClusterDirectory} has its files.
 */
public final class LocalCluster {
    /** Name of the StorageCluster. */
    public static final String NAME = "local";

    public static final String SUPERVISOR = "supervisor";

    private static final String NODE_PREFIX = NAME + "-node-";
    private static final String API_PREFIX = NAME + "-api-";
    private static final String FIRST_API_SERVER = API_PREFIX + 0;
    private static final int SUPERVISOR_HEAP_MIB = 256;
    /** An API server gives running requests 30 s. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(40);

    private static final Duration KILLED_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration KUBECONFIG_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration PORTS_TIMEOUT = Duration.ofSeconds(5);
    private static final int LOG_LINES_IN_MESSAGES = 6;

    private final Path directory;
    private final Path run;
    private final PodFiles podFiles;
    private ClusterFile file;

    private LocalCluster(Path directory, ClusterFile file) {
        this.directory = directory;
        this.run = directory.resolve("run");
        this.podFiles = new PodFiles(run);
        this.file = file;
    }

    private ManagedProcess managed(String name) {
        return new ManagedProcess(name, isOneProcess() ? "serve" : name, run, logs());
    }

    /** Whether the cluster is that of {@code moorage serve}. Then the supervisor, the node and the API server are one process. */
    public boolean isOneProcess() {
        return file.serveHost() != null;
    }

    /** @throws Failure if the cluster is that of {@code moorage serve} */
    public void checkHasProcesses() {
        if (isOneProcess()) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    directory + " belongs to `moorage serve`, which is one process: start it with `moorage serve "
                            + directory
                            + "`, and stop it with Ctrl-C or `moorage down`; for a cluster of processes, name another directory with --data");
        }
    }

    /** Records the settings of {@code moorage serve} in its directory, which the caller has locked, and this process as the running one. */
    public static LocalCluster serve(Path directory, ClusterFile file) throws IOException {
        file.write(directory);
        LocalCluster cluster = new LocalCluster(directory, file);
        // It names the port of the former process.
        Files.deleteIfExists(cluster.kubeconfig());
        cluster.supervisor().record(ProcessHandle.current().pid());
        return cluster;
    }

    /** Returns the command that restarts stopped processes. @param moorage the command with the options that select this cluster */
    public String startCommand(String moorage) {
        return moorage + (isOneProcess() ? " serve" : " up");
    }

    /** Directory of the logs of all processes. */
    public Path logs() {
        return file.logs() == null ? run : Path.of(file.logs());
    }

    /** Finds the cluster in a directory; empty if there is none. @throws Failure if this version cannot use it */
    public static Optional<LocalCluster> find(Path directory) throws IOException {
        return ClusterFile.read(directory).map(file -> new LocalCluster(directory, file));
    }

    /**
     * Creates a cluster, if its ports are free. Nothing is started.
     *
     * @param apiPort 0 to derive it from the port base
     * @param portBase 0 for the standard ports
     * @param heapMiB heap of each storage node and API server
     */
    public static LocalCluster create(Path directory, int nodes, int apiPort, int portBase, int heapMiB)
            throws IOException {
        ClusterDirectory.checkUsable(directory);
        int api = apiPort != 0 ? apiPort : portBase == 0 ? 8000 : portBase;
        ClusterFile file = ClusterFile.create(BuildVersion.CURRENT, nodes, api, portBase, heapMiB);
        List<PortPlan.Port> ports = new ArrayList<>();
        ports.add(file.ports().ofSupervisor());
        ports.addAll(file.ports().ofApiServer(0, "the API server"));
        for (int node = 0; node < nodes; node++) {
            ports.addAll(file.ports().ofNode(node, "node-" + node));
        }
        PortPlan.checkDistinct(ports);
        PortPlan.awaitFree(ports, Duration.ZERO);
        file.write(directory);
        return new LocalCluster(directory, file);
    }

    public ClusterFile file() {
        return file;
    }

    public Path directory() {
        return directory;
    }

    public String apiUrl() {
        return url(apiAddress());
    }

    private String apiAddress() {
        return (isOneProcess() ? file.serveHost() : "127.0.0.1") + ":" + file.apiPort();
    }

    private String url(String address) {
        return (file.tls() ? "https://" : "http://") + address;
    }

    /** The REST API with the credentials of the user admin, if they exist already. */
    public Endpoint api() throws IOException {
        return endpoint(apiUrl(), apiServer());
    }

    /** Like {@link #api()}, at any API server that has been started. */
    public Endpoint api(ManagedProcess server) throws IOException {
        return endpoint(url(address(server)), server);
    }

    private Endpoint endpoint(String url, ManagedProcess server) throws IOException {
        String start = isOneProcess() ? "a restart of `moorage serve`" : "`moorage up`";
        Endpoint api =
                Endpoint.of(url).ownedBy(PortOwner.ofProcess(server.pidFile())).withRemedy(start + " creates them");
        if (file.tls() && Files.exists(trusted())) {
            String pem = KeyFiles.certificatesAsPem(UserText.readBytes(trusted()));
            if (pem.isEmpty() && file.serveCertificate() == null) {
                throw damaged(trusted(), null);
            }
            api = api.trusting(pem);
        }
        Path credentials = ClusterDirectory.credentials(directory);
        try {
            return Files.exists(credentials)
                    ? Clients.withKey(
                            api, AccessKey.read(credentials), start + " writes the present ones to " + credentials)
                    : api;
        } catch (Failure | IllegalArgumentException e) {
            throw damaged(credentials, e);
        }
    }

    /** For a file that each start writes. The message of the cause may quote a secret. */
    private Failure damaged(Path written, Exception cause) {
        return Failure.of(
                ExitCode.UNAVAILABLE, written + " is damaged; " + restartAdvice() + ", which writes it anew", cause);
    }

    String restartAdvice() {
        return isOneProcess() ? "restart `moorage serve`" : "restart the cluster with `moorage down` and `moorage up`";
    }

    /** File with the certificate by which clients recognize the API server. */
    public Path trusted() {
        return file.serveCertificate() == null
                ? directory.resolve(ClusterDirectory.CA)
                : Path.of(file.serveCertificate());
    }

    /** Configuration file for curl. */
    public Path curlConfig() {
        return directory.resolve(ClusterDirectory.CURL_CONFIG);
    }

    /** File for kubectl. */
    public Path kubeconfig() {
        return directory.resolve(Kubeconfig.FILE);
    }

    /** The Kubernetes API. @throws Failure if no supervisor was ever started */
    Endpoint kubernetes() throws IOException {
        if (isOneProcess()) {
            awaitKubeconfig();
        }
        if (!Files.exists(kubeconfig())) {
            throw Failure.of(ExitCode.UNAVAILABLE, "the supervisor has not written " + kubeconfig() + " yet");
        }
        try {
            Kubeconfig config = Kubeconfig.read(kubeconfig());
            return Endpoint.of(config.server())
                    .trusting(config.certificateAuthority())
                    .withToken(config.token())
                    .withRemedy(restartAdvice());
        } catch (IOException | ApiException | IllegalArgumentException e) {
            throw damaged(kubeconfig(), e);
        }
    }

    /** A {@code moorage serve} that is still starting has not written the file yet. */
    private void awaitKubeconfig() throws IOException {
        long deadline = System.nanoTime() + KUBECONFIG_TIMEOUT.toNanos();
        while (supervisor().isRunning() && !Files.exists(kubeconfig()) && System.nanoTime() < deadline) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
        }
        if (!supervisor().isRunning()) {
            throw Failure.of(ExitCode.UNAVAILABLE, "`moorage serve " + directory + "` is not running; start it");
        }
        if (!Files.exists(kubeconfig())) {
            throw Failure.of(
                    ExitCode.UNAVAILABLE,
                    "this command needs the Kubernetes API of `moorage serve`, which has no port or has lost "
                            + kubeconfig() + "; restart it without --kubernetes-port none");
        }
    }

    /** Writes the files with which commands, curl and S3 clients authenticate. @param ca of the StorageCluster, in PEM */
    public void writeCredentials(AccessKey key, String ca) throws IOException {
        PrivateFiles.replace(directory.resolve(ClusterDirectory.CA), ca);
        key.write(ClusterDirectory.credentials(directory));
        String user = curlOption("user", key.id() + ":" + key.secret());
        PrivateFiles.replace(
                curlConfig(), file.tls() ? user + curlOption("cacert", trusted().toString()) : user);
    }

    private static String curlOption(String name, String value) {
        return name + " = \"" + value.replace("\\", "\\\\").replace("\"", "\\\"") + "\"\n";
    }

    public ManagedProcess supervisor() {
        return managed(SUPERVISOR);
    }

    /** The StorageCluster's first API server. */
    public ManagedProcess apiServer() {
        return managed(FIRST_API_SERVER);
    }

    /** An API server by its ordinal, whether it was started or not. */
    public ManagedProcess apiServer(int ordinal) {
        return managed(API_PREFIX + ordinal);
    }

    /** Returns the StorageCluster's storage nodes by ordinal; before the first start those that will be started. */
    public List<ManagedProcess> nodes() throws IOException {
        List<ManagedProcess> started = pods(name -> name.matches(NODE_PREFIX + "\\d+"));
        if (!started.isEmpty()) {
            return started;
        }
        List<ManagedProcess> planned = new ArrayList<>();
        for (int node = 0; node < file.nodes(); node++) {
            planned.add(managed(NODE_PREFIX + node));
        }
        return planned;
    }

    /** Returns the processes of all pods that were started and not deleted, whether they are running or not. */
    public List<ManagedProcess> pods() throws IOException {
        return pods(name -> true);
    }

    private List<ManagedProcess> pods(Predicate<String> selected) throws IOException {
        return ManagedProcess.namesIn(run).stream()
                .filter(name -> !isOneProcess())
                .filter(name -> !name.equals(SUPERVISOR))
                .filter(selected)
                .sorted(Comparator.comparing(String::length).thenComparing(Comparator.naturalOrder()))
                .map(this::managed)
                .toList();
    }

    /** Returns the supervisor, the storage nodes and the first API server. */
    public List<ManagedProcess> essentialProcesses() throws IOException {
        List<ManagedProcess> all = new ArrayList<>();
        all.add(supervisor());
        all.addAll(nodes());
        all.add(apiServer());
        return all;
    }

    public boolean isAnythingRunning() throws IOException {
        for (ManagedProcess process : pods()) {
            if (process.isRunning()) {
                return true;
            }
        }
        return supervisor().isRunning();
    }

    /** Expands the short names "node-N" and "api" to the names of pods; returns other names unchanged. */
    public static String podName(String name) {
        return name.equals("api") ? FIRST_API_SERVER : name.matches("node-\\d+") ? NAME + "-" + name : name;
    }

    /**
     * Returns a pod's process, or the supervisor.
     *
     * @param name short or full.
     * @throws Failure if there is none of that name
     */
    public ManagedProcess process(String name) throws IOException {
        String full = isOneProcess() && name.equals("serve") ? SUPERVISOR : podName(name);
        List<String> known = new ArrayList<>();
        essentialProcesses().forEach(process -> known.add(process.name()));
        pods().forEach(process -> known.add(process.name()));
        if (!known.contains(full)) {
            throw Failure.of(
                    ExitCode.NOT_FOUND,
                    "there is no node '" + name + "'; choose one of "
                            + String.join(", ", known.stream().distinct().toList()));
        }
        return managed(full);
    }

    /** The configuration of a pod's process. The supervisor writes it also if the start is prevented. */
    public Path configFile(ManagedProcess pod) {
        return directory.resolve("config").resolve(pod.name() + ".yaml");
    }

    /** Returns host:port of a process's service; "" if it was never started. */
    public String address(ManagedProcess process) throws IOException {
        if (isOneProcess()) {
            return process.name().equals(FIRST_API_SERVER) ? apiAddress() : InProcess.HOST;
        }
        if (process.name().equals(SUPERVISOR)) {
            return "127.0.0.1:" + file.ports().kubernetes();
        }
        return podFiles.read(process.name()).map(PodFiles.StartRecord::address).orElse("");
    }

    /** Returns host:port of each storage node that was ever started. */
    public List<String> nodeAddresses() throws IOException {
        List<String> addresses = new ArrayList<>();
        for (ManagedProcess node : nodes()) {
            String address = address(node);
            if (!address.isEmpty()) {
                addresses.add(address);
            }
        }
        return addresses;
    }

    /**
     * Changes settings of storage nodes and API servers, from the next start of each.
     *
     * @param heapMiB heap of each process
     * @param tls whether API servers serve HTTPS
     * @param allAddresses whether API servers serve other machines
     * @param logs directory of the logs. Must not change while a process is running
     */
    public void configure(int heapMiB, boolean tls, boolean allAddresses, Path logs) throws IOException {
        file = file.with(heapMiB, tls, allAddresses, logs.equals(run) ? null : logs.toString());
        file.write(directory);
    }

    /** Keeps the supervisor from starting a pod's process again, until {@link #requestStart}. */
    public void preventStart(ManagedProcess pod) throws IOException {
        podFiles.preventStart(pod.name());
    }

    /** Makes the supervisor start a pod's process without back-off, if it is not running. */
    public void requestStart(ManagedProcess pod) throws IOException {
        podFiles.requestStart(pod.name());
    }

    /**
     * Starts the supervisor, and does not wait until it serves. The supervisor must not be running.
     *
     * @throws Failure if a killed process does not end, or a port that is needed is taken
     */
    public void startSupervisor() throws IOException {
        ManagedProcess supervisor = supervisor();
        List<PortPlan.Port> needed = new ArrayList<>(List.of(file.ports().ofSupervisor()));
        awaitKilled(supervisor);
        for (ManagedProcess pod : pods()) {
            if (!pod.isRunning()) {
                awaitKilled(pod);
                String address = address(pod);
                if (!address.isEmpty()) {
                    int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
                    needed.add(new PortPlan.Port(port, pod.name()));
                }
            }
        }
        // On systems other than Linux only its ports tell that a killed process has not ended yet.
        PortPlan.awaitFree(needed, PORTS_TIMEOUT);
        supervisor.start(
                JavaCommand.ofSupervisor(Supervisor.class.getName(), supervisor, directory, SUPERVISOR_HEAP_MIB));
    }

    private static void awaitKilled(ManagedProcess process) throws IOException {
        if (!process.awaitExit(KILLED_TIMEOUT)) {
            throw cannotBeKilled(process);
        }
    }

    private static Failure cannotBeKilled(ManagedProcess process) {
        return Failure.of(
                ExitCode.FAILED,
                process.name() + " was killed but has not ended; it may wait for a disk that does not answer:"
                        + " check the kernel log (dmesg)");
    }

    /**
     * Stops all processes: the supervisor first, so that it restarts nothing, then API servers, then all storage nodes
     * at once. Those that do not end within 40 s are killed.
     *
     * @param signal TERM, or KILL to end them without a chance to finish anything
     * @param warn receives the names of the processes that had to be killed
     */
    public void stop(String signal, Consumer<String> warn) throws IOException {
        stop(List.of(supervisor()), signal, warn);
        stop(apiServers(), signal, warn);
        stop(pods(), signal, warn);
    }

    private List<ManagedProcess> apiServers() throws IOException {
        return pods(name -> !name.contains("-node-"));
    }

    /** Stops the API servers; a running supervisor starts them again. */
    public void stopApiServers(Consumer<String> warn) throws IOException {
        stop(apiServers(), "TERM", warn);
    }

    private static void stop(List<ManagedProcess> processes, String signal, Consumer<String> warn) throws IOException {
        for (ManagedProcess process : processes) {
            process.signal(signal);
        }
        for (ManagedProcess process : processes) {
            if (!process.awaitExit(STOP_TIMEOUT)) {
                warn.accept(process.name() + " did not stop within " + STOP_TIMEOUT.toSeconds() + " s and is killed");
                process.signal("KILL");
                if (!process.awaitExit(STOP_TIMEOUT)) {
                    throw cannotBeKilled(process);
                }
            }
        }
    }

    /** Describes a process that ended, with the end of its output or log on lines of their own. */
    static String describeEnded(ManagedProcess process) throws IOException {
        Path log = process.outputFile();
        List<String> lines = ProcessFiles.lastLines(log, LOG_LINES_IN_MESSAGES);
        if (lines.isEmpty()) {
            log = process.logFile();
            lines = ProcessFiles.lastLines(log, LOG_LINES_IN_MESSAGES);
        }
        StringBuilder text = new StringBuilder(process.name() + " is not running; the end of " + log + ":");
        lines.forEach(line -> text.append("\n  ").append(line));
        return text.toString();
    }
}
