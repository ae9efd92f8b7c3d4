package io.moorage.mount;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.moorage.mount.budget.DaemonBudget;
import io.moorage.mount.control.ControlMessage;
import io.moorage.mount.control.MountException;
import io.moorage.mount.control.MountException.Kind;
import io.moorage.mount.control.MountSettings;
import io.moorage.mount.control.MountStatus;
import io.moorage.mount.exclusive.RefusedLogs;
import io.moorage.mount.files.MetadataCache;
import io.moorage.mount.fuse.ServedMount;
import io.moorage.mount.linux.Descriptor;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.linux.FuseDevice;
import io.moorage.mount.linux.KernelMounts;
import io.moorage.mount.linux.UnixSocket;
import io.moorage.mount.remote.HttpTransport;
import io.moorage.mount.remote.MountClient;
import io.moorage.mount.remote.Transport;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.v1.DescribeCall;
import io.moorage.protocol.v1.MountInfo;
import io.moorage.protocol.v1.MountRequest;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the mounts that holders offer at the socket of its state directory, within one {@link DaemonBudget}. Thread-safe.
 *
 * <p>It needs no privilege. It may be killed at any time: each mount has a subdirectory with its open files, its requests in flight and
 * its unsent writes, from which the next daemon continues.
 */
@NullMarked
public final class MountDaemon implements AutoCloseable {
    /** The second argument of a daemon that leaves its terminal, and ends when it has neither a holder nor a mount. */
    static final String CHILD = "--child";

    private static final Logger LOG = LoggerFactory.getLogger(MountDaemon.class);
    private static final long TICK_MS = 200;
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    /** Locks stay until their process ends, because threads may use the state directory until then. */
    private static final Queue<FileLock> LOCKS = new ConcurrentLinkedQueue<>();

    private final Path mountsDirectory;
    private final UnixSocket listener;
    private final DaemonBudget budget = new DaemonBudget();
    private final PrometheusMeterRegistry metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final ServedMount.Shared shared = new ServedMount.Shared(budget, new MetadataCache(), metrics);
    /** By incarnation. */
    private final Map<String, ServedMount> mounts = new ConcurrentHashMap<>();

    private final Set<Transport> describing = ConcurrentHashMap.newKeySet();
    private final HolderEvents events = new HolderEvents();
    private volatile boolean exchanged;
    private volatile boolean closed;

    private MountDaemon(Path stateDirectory) throws IOException {
        mountsDirectory = Files.createDirectories(stateDirectory.resolve("mounts"));
        listener = UnixSocket.listen(ControlMessage.socketIn(stateDirectory));
    }

    /** Runs a daemon for the state directory that is the first argument. */
    public static void main(String[] arguments) throws IOException {
        boolean isChild = List.of(arguments).contains(CHILD);
        if (isChild) {
            KernelMounts.leaveTerminal();
        }
        MountDaemon daemon = start(Path.of(arguments[0]));
        Runtime.getRuntime().addShutdownHook(new Thread(daemon::close));
        Waiter firstHolder = Waiter.upTo(REQUEST_TIMEOUT);
        Waiter forever = () -> false;
        while (!isChild
                || daemon.mountCount() > 0
                || daemon.events.hasHolder()
                || !(daemon.exchanged || firstHolder.hasGivenUp())) {
            forever.sleep(TICK_MS);
        }
    }

    /** Starts a daemon, after waiting for the end of the process that has the state directory. */
    public static MountDaemon start(Path stateDirectory) throws IOException {
        ControlMessage.createStateDirectory(stateDirectory);
        LOCKS.add(FileChannel.open(
                        stateDirectory.resolve("daemon.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                .lock());
        MountDaemon daemon = new MountDaemon(stateDirectory);
        daemon.budget.threads().execute(daemon::acceptRequests);
        daemon.budget.threads().execute(daemon::tickUntilClosed);
        LOG.info("Listening in {}", stateDirectory);
        return daemon;
    }

    /** Whether a holder is connected, and has handed over all its mounts. */
    public boolean hasHolder() {
        return exchanged && events.hasHolder();
    }

    /** Returns the metrics of all mounts. */
    public PrometheusMeterRegistry metrics() {
        return metrics;
    }

    public int mountCount() {
        return mounts.size();
    }

    private void tickUntilClosed() {
        while (!closed || !isQuiet()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TICK_MS));
            describing.forEach(Transport::tick);
            for (ServedMount mount : mounts.values()) {
                try {
                    mount.tick();
                } catch (RuntimeException e) {
                    LOG.error("The periodic work of a mount has failed", e);
                }
            }
        }
    }

    private void acceptRequests() {
        try (listener) {
            while (!closed) {
                try {
                    UnixSocket connection = listener.accept(Duration.ofSeconds(1));
                    if (connection != null) {
                        budget.threads().execute(() -> answer(connection));
                    }
                } catch (IOException e) {
                    LOG.warn("{}", Reasons.of(e));
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TICK_MS));
                }
            }
        }
    }

    private void answer(UnixSocket connection) {
        try (connection) {
            ControlMessage request = ControlMessage.receive(connection, REQUEST_TIMEOUT);
            if (request.type().equals(ControlMessage.WATCH)) {
                exchanged = false;
                events.serve(connection, mounts.keySet());
                return;
            }
            ControlMessage answer;
            try {
                answer = answer(request);
            } catch (MountException e) {
                answer = ControlMessage.of(e);
            } catch (IOException | RuntimeException e) {
                LOG.error("The request '{}' has failed", request.type(), e);
                answer = ControlMessage.of(new MountException(Kind.FAILED, Reasons.of(e)));
            }
            answer.send(connection);
        } catch (IOException e) {
            LOG.debug("A holder has left", e);
        }
    }

    private ControlMessage answer(ControlMessage request) throws MountException, IOException {
        ControlMessage ok = new ControlMessage(ControlMessage.OK, "");
        switch (request.type()) {
            case ControlMessage.DESCRIBE, ControlMessage.DESCRIBE_EXCLUSIVE -> ok.with(describe(request.settings()));
            case ControlMessage.SERVE -> serve(request);
            case ControlMessage.FETCH -> find(request.text()).handOver(ok);
            case ControlMessage.STATUS -> ok.with(status(find(request.text())));
            case ControlMessage.METRICS -> ok = new ControlMessage(ControlMessage.OK, metrics.scrape());
            case ControlMessage.DISCARD -> find(request.text()).discard();
            case ControlMessage.PRUNE -> prune(request.words());
            default ->
                throw new MountException(Kind.INVALID, "the daemon is too old for '" + request.type() + "'; update it");
        }
        return ok;
    }

    private ServedMount find(String incarnation) throws MountException {
        ServedMount mount = mounts.get(incarnation);
        if (mount == null) {
            throw new MountException(Kind.NOT_FOUND, "the daemon does not serve it; see the daemon's log");
        }
        return mount;
    }

    private MountInfo describe(MountSettings settings) throws MountException {
        Transport transport = new HttpTransport(settings.volume(), budget.responses());
        MountClient client = new MountClient(settings, 0, () -> 0, transport, budget.clock(), warning -> {});
        describing.add(transport);
        try {
            DescribeCall.Builder call = DescribeCall.newBuilder().setState(settings.state());
            return client.call(
                            Waiter.upTo(REQUEST_TIMEOUT),
                            MountRequest.newBuilder().setDescribe(call))
                    .getInfo();
        } catch (Errno e) {
            if (e.number() != Errno.EINTR) {
                throw refusalOf(e);
            }
            throw new MountException(
                    Kind.UNAVAILABLE,
                    "the cluster does not answer at "
                            + (client.problem().isEmpty() ? settings.access() : client.problem()));
        } finally {
            describing.remove(transport);
            transport.closeIdle();
        }
    }

    private static MountStatus status(ServedMount mount) throws MountException {
        try {
            return mount.status();
        } catch (Errno e) {
            throw refusalOf(e);
        }
    }

    private static MountException refusalOf(Errno failure) {
        Kind kind = switch (failure.number()) {
            case Errno.ENOENT, Errno.ESTALE -> Kind.NOT_FOUND;
            case Errno.EACCES -> Kind.DENIED;
            case Errno.EINVAL, Errno.ENOTDIR, Errno.ENAMETOOLONG, Errno.EROFS -> Kind.INVALID;
            case Errno.EBUSY -> Kind.BUSY;
            default -> Kind.FAILED;
        };
        return new MountException(kind, failure.reason());
    }

    private synchronized void serve(ControlMessage offer) throws IOException, MountException {
        Descriptor connection = offer.descriptor();
        FuseDevice device = null;
        boolean taken = false;
        try {
            String incarnation = offer.facts().incarnation();
            MountSettings settings = offer.settings();
            ServedMount known = mounts.get(incarnation);
            if (known != null) {
                known.update(settings);
                return;
            }
            if (closed) {
                throw new MountException(Kind.UNAVAILABLE, "the daemon is stopping");
            }
            device = new FuseDevice(connection);
            ServedMount mount = new ServedMount(
                    settings,
                    offer.facts(),
                    device,
                    new HttpTransport(settings.volume(), budget.responses()),
                    mountsDirectory.resolve(incarnation),
                    shared,
                    events.warningsOf(incarnation, settings.path()),
                    () -> forget(incarnation, settings));
            taken = true;
            mount.start();
            mounts.put(incarnation, mount);
            LOG.info("Serving {} at {}", settings.source(), settings.path());
        } finally {
            if (!taken && device != null) {
                device.close();
            } else if (!taken) {
                connection.close();
            }
        }
    }

    private synchronized void forget(String incarnation, MountSettings settings) {
        delete(mountsDirectory.resolve(incarnation));
        LOG.info("{} at {} has ended", settings.source(), settings.path());
        ServedMount mount = mounts.remove(incarnation);
        String loss = mount == null ? "" : mount.loss();
        events.send(new ControlMessage(ControlMessage.ENDED, loss.isEmpty() ? incarnation : incarnation + " " + loss));
    }

    /** The mounts that neither process has are dead. Their programs have got errors, so their unsent writes are dropped, or set aside. */
    private synchronized void prune(List<String> held) throws IOException {
        try (Stream<Path> directories = Files.list(mountsDirectory)) {
            for (Path directory : directories.toList()) {
                String incarnation = directory.getFileName().toString();
                if (!held.contains(incarnation) && !mounts.containsKey(incarnation)) {
                    LOG.warn("Deleting {}: its mount died with both its holder and its daemon", directory);
                    RefusedLogs.keepOfDeadMount(directory);
                    delete(directory);
                }
            }
        }
        exchanged = true;
    }

    private static void delete(Path directory) {
        try {
            MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
        } catch (IOException e) {
            LOG.warn("Cannot delete {}", directory, e);
        }
    }

    private boolean isQuiet() {
        return mounts.values().stream().allMatch(ServedMount::isQuiet);
    }

    /** Stops reading requests, and waits up to 5 s for those in flight. The process must end afterwards, so that its successor can start. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        mounts.values().forEach(ServedMount::stopReading);
        Waiter patience = Waiter.upTo(STOP_TIMEOUT);
        while (!isQuiet() && !patience.hasGivenUp()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
        }
        LOG.info("Stopped; {} mounts wait for the next daemon", mounts.size());
    }
}
