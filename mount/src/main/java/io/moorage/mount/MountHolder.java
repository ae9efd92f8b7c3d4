package io.moorage.mount;

import io.moorage.mount.control.ApiAccess;
import io.moorage.mount.control.ControlMessage;
import io.moorage.mount.control.MountException;
import io.moorage.mount.control.MountException.Kind;
import io.moorage.mount.control.MountFacts;
import io.moorage.mount.control.MountSettings;
import io.moorage.mount.control.MountStatus;
import io.moorage.mount.linux.Descriptor;
import io.moorage.mount.linux.KernelMounts;
import io.moorage.mount.linux.PageRefresher;
import io.moorage.mount.linux.UnixSocket;
import io.moorage.mount.remote.Waiter;
import io.moorage.mount.state.StateKey;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.MountInfo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mounts file systems, keeps their FUSE descriptors, and hands them to the daemon of its state directory. Thread-safe.
 *
 * <p>The kernel ends a mount when its last descriptor is closed. While the holder has one, calls wait for the next daemon. Whenever
 * holder and daemon connect, each gets the mounts that only the other has. If both die, their mounts fail with ENOTCONN.
 *
 * <p>The holder's process must never open a file on one of its mounts: closing it, as each child process does, waits for the daemon.
 */
@NullMarked
public final class MountHolder implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MountHolder.class);
    private static final Duration CALL_TIMEOUT = DaemonCalls.TIMEOUT;
    private static final long RETRY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    /** Gets events on the holder's own thread, and must return soon. */
    public interface Listener {
        /** No daemon listens. Called after each attempt to connect, 40 times a second. */
        default void daemonMissing() {}

        /** Something that the mount's user should know, such as why writes fail or wait. */
        default void warning(MountSettings mount, String message) {}

        /** Comes before {@link #ended} if a mount could not commit all its changes, and at its start if the mount before it could not. */
        default void lostChanges(MountSettings mount, String message) {}

        /** The file system is gone, and all its writes are committed or refused. */
        default void ended(MountSettings mount) {}
    }

    /**
     * A mount whose calls wait or fail.
     *
     * @param device MAJOR:MINOR
     * @param isConnected false if it is unmounted or aborted, and the daemon only tries to send its last bytes
     */
    public record Stalled(
            String incarnation, MountSettings settings, String device, boolean isConnected, MountStatus status) {}

    private record Held(MountSettings settings, MountFacts facts, Descriptor connection) {
        boolean isAtItsPath() {
            try {
                return !connection.isDisconnected()
                        && KernelMounts.at(settings.path())
                                .filter(top -> top.device().equals(facts.device()))
                                .isPresent();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final DaemonCalls daemon;
    private final PageRefresher refresher;
    private final Listener listener;
    /** By incarnation. A mount stays after it was unmounted, until the daemon has sent its last bytes. */
    private final Map<String, Held> held = new ConcurrentHashMap<>();
    /** Makes checking a path and mounting at it one step. */
    private final Object mounting = new Object();

    private final Thread watcher = DaemonThreads.named("mount-holder").newThread(this::watchDaemons);
    private volatile @Nullable UnixSocket watch;
    private volatile boolean connected;
    private volatile boolean closed;

    private MountHolder(Path stateDirectory, Listener listener) throws IOException {
        this.refresher = new PageRefresher(stateDirectory);
        this.daemon = new DaemonCalls(stateDirectory);
        this.listener = listener;
    }

    /** Returns a holder that connects to the daemon in the background, and again after each of its restarts. */
    public static MountHolder open(Path stateDirectory, Listener listener) throws MountException {
        Optional<String> obstacle = KernelMounts.obstacle();
        if (obstacle.isPresent()) {
            throw new MountException(Kind.FAILED, obstacle.get());
        }
        try {
            ControlMessage.createStateDirectory(stateDirectory);
            MountHolder holder = new MountHolder(stateDirectory, listener);
            holder.watcher.start();
            return holder;
        } catch (IOException e) {
            throw new MountException(Kind.FAILED, Reasons.of(e), e);
        }
    }

    /** Waits until holder and daemon have exchanged their mounts. Until then, a new holder knows none. */
    public boolean awaitDaemon(Duration timeout) {
        return await(() -> connected, timeout);
    }

    /** Whether a mount with this id has not ended yet, at its path or detached. */
    public boolean holds(String id) {
        return held.values().stream().anyMatch(mount -> mount.settings().id().equals(id));
    }

    /** Returns the mounts that are at their paths, with canonical paths. */
    public List<MountSettings> mounts() {
        return held.values().stream()
                .filter(Held::isAtItsPath)
                .map(Held::settings)
                .toList();
    }

    /**
     * Mounts a volume, and returns once it is served. After a failure nothing new is mounted. If the same mount exists, this only
     * replaces its access and labels. A dead mount of Moorage at the path is removed first.
     */
    public MountStatus mount(MountSettings wanted) throws MountException {
        requireDaemon();
        try {
            MountSettings settings = wanted.with(KernelMounts.canonical(wanted.path()), wanted.access());
            MountInfo info = describe(settings);
            Held mount;
            boolean isNew;
            synchronized (mounting) {
                Optional<Held> existing = find(settings.id());
                isNew = existing.isEmpty();
                mount = isNew ? attach(settings, info) : replace(existing.get(), settings);
            }
            try {
                awaitServed(mount);
            } catch (MountException e) {
                if (isNew) {
                    KernelMounts.unmount(settings.path(), true);
                }
                throw e;
            }
            if (!KernelMounts.raiseReadAhead(mount.facts().device())) {
                LOG.debug("{} keeps the kernel's default read-ahead", settings.path());
            }
            return status(mount);
        } catch (IOException e) {
            throw new MountException(Kind.FAILED, Reasons.of(e), e);
        }
    }

    /** Fails at once if the cluster refuses a mount that excludes others. */
    private void awaitServed(Held mount) throws MountException {
        Waiter patience = Waiter.upTo(CALL_TIMEOUT);
        while (!patience.hasGivenUp() && !Thread.currentThread().isInterrupted()) {
            try {
                if (offer(mount) && askStatus(mount).served()) {
                    return;
                }
            } catch (MountException e) {
                if (e.kind() != Kind.UNAVAILABLE) {
                    throw e;
                }
            }
            LockSupport.parkNanos(RETRY_PAUSE_NANOS);
        }
        throw new MountException(
                Kind.UNAVAILABLE,
                mount.settings().path() + " is not served: " + status(mount).problem());
    }

    private Held attach(MountSettings settings, MountInfo info) throws IOException, MountException {
        Path path = settings.path();
        Optional<KernelMounts.Mounted> other = KernelMounts.at(path);
        if (other.isPresent() && other.get().type().equals(KernelMounts.TYPE)) {
            if (!KernelMounts.isDead(path)) {
                throw new MountException(
                        Kind.BUSY, other.get().source() + " is mounted at " + path + " already; unmount it first");
            }
            KernelMounts.unmount(path, true);
        }
        // An exclusive mount never falls back to read-only. The cluster refuses a new one that may not write, and
        // one that takes over from a killed mount waits until its grant allows writes again.
        String readOnlyReason = settings.isExclusive() ? "" : info.getReadOnlyReason();
        boolean readOnly = settings.readOnly() || !readOnlyReason.isEmpty();
        Descriptor connection = KernelMounts.mount(settings.source(), path, readOnly, settings.allowOther());
        MountFacts facts = new MountFacts(
                UUID.randomUUID().toString().replace("-", ""),
                KernelMounts.at(path).map(KernelMounts.Mounted::device).orElse(""),
                info.getRoot().getPosix().getFileId(),
                info.getStateVersion(),
                readOnlyReason,
                info.getVolumeEpoch(),
                !readOnlyReason.isEmpty() && info.getLocksAsReader(),
                info.getIsEncrypted(),
                StateKey.newSecret());
        Held mount = new Held(settings, facts, connection);
        held.put(facts.incarnation(), mount);
        return mount;
    }

    private Held replace(Held mount, MountSettings settings) throws MountException {
        if (!mount.settings().isSameMount(settings)) {
            throw new MountException(
                    Kind.BUSY,
                    mount.settings().source() + " is mounted at "
                            + mount.settings().path() + " already, with other settings; unmount it first");
        }
        Held changed = new Held(settings, mount.facts(), mount.connection());
        held.replace(mount.facts().incarnation(), changed);
        return changed;
    }

    /** Replaces the address, CA or credentials of a mount. If no daemon runs, the next one gets them. */
    public void renew(String id, ApiAccess access) throws MountException {
        Held mount = find(id).orElseThrow(() -> new MountException(Kind.NOT_FOUND, id + " is not mounted"));
        offer(replace(mount, mount.settings().with(mount.settings().path(), access)));
    }

    /** Asks the daemon, without touching the file system or the cluster. */
    public MountStatus status(String id) {
        return find(id).map(this::status).orElse(new MountStatus(false, "it is not mounted", false, 0, ""));
    }

    private MountStatus status(Held mount) {
        try {
            return askStatus(mount);
        } catch (MountException e) {
            return new MountStatus(false, Reasons.of(e), false, 0, mount.facts().readOnlyReason());
        }
    }

    private MountStatus askStatus(Held mount) throws MountException {
        return daemon.call(
                        new ControlMessage(ControlMessage.STATUS, mount.facts().incarnation()))
                .status();
    }

    /** Waits until the changes of a mount are committed, as long as the cluster takes some. Returns why they are not; empty if they are. */
    public String drain(String id, Waiter waiter) {
        Optional<Held> mount = find(id);
        try {
            return mount.isEmpty() ? "" : daemon.drain(mount.get().facts().incarnation(), waiter);
        } catch (MountException e) {
            return Reasons.of(e);
        }
    }

    /** Returns the daemon's metrics, in the format of Prometheus. */
    public String metrics() throws MountException {
        return daemon.call(new ControlMessage(ControlMessage.METRICS, "")).text();
    }

    /** Asks the cluster for the space and the root of a volume, which need not be mounted. Gives up after 10 s. */
    public MountInfo describe(MountSettings settings) throws MountException {
        try {
            String type = settings.excludesOthers() && !settings.isExclusive()
                    ? ControlMessage.DESCRIBE_ONE_MACHINE
                    : ControlMessage.DESCRIBE;
            return daemon.call(new ControlMessage(type, "").with(settings)).info();
        } catch (IOException e) {
            throw new MountException(Kind.FAILED, Reasons.of(e), e);
        }
    }

    /**
     * Removes a mount from its path. The daemon serves it until its last file and its last bind mount are gone.
     *
     * @param evenIfBusy if false, open files make the call fail with BUSY
     * @param wait how long to wait for the end of the mount
     * @return whether the mount has ended, or did not exist
     */
    public boolean unmount(String id, boolean evenIfBusy, Duration wait) throws MountException {
        try {
            synchronized (mounting) {
                Optional<Path> path = find(id).map(mount -> mount.settings().path());
                if (path.isPresent() && !KernelMounts.unmount(path.get(), evenIfBusy)) {
                    throw new MountException(Kind.BUSY, path.get() + " is in use; close its files, and leave it");
                }
            }
        } catch (IOException e) {
            throw new MountException(Kind.FAILED, Reasons.of(e), e);
        }
        return await(() -> !holds(id), wait);
    }

    /** Returns the mounts that have a problem, also those that have left their paths. */
    public List<Stalled> stalled() {
        return held.values().stream()
                .map(mount -> new Stalled(
                        mount.facts().incarnation(),
                        mount.settings(),
                        mount.facts().device(),
                        !mount.connection().isDisconnected(),
                        status(mount)))
                .filter(mount -> !mount.status().problem().isEmpty())
                .toList();
    }

    /**
     * Fails all calls on a mount, also those that no signal interrupts. The daemon keeps trying to send the writes that it has accepted.
     * Needs root.
     *
     * @return false if the mount is not at its path
     */
    public boolean abort(Stalled mount) throws MountException {
        synchronized (mounting) {
            Held present = held.get(mount.incarnation());
            if (present == null || !present.isAtItsPath()) {
                return false;
            }
            try {
                KernelMounts.abort(present.settings().path());
                return true;
            } catch (IOException e) {
                throw new MountException(Kind.FAILED, Reasons.of(e), e);
            }
        }
    }

    /** Makes the daemon stop waiting for the cluster, and drop the unsent writes of a mount that was unmounted or aborted. */
    public void discard(Stalled mount) throws MountException {
        daemon.call(new ControlMessage(ControlMessage.DISCARD, mount.incarnation()));
    }

    private Optional<Held> find(String id) {
        return held.values().stream()
                .filter(mount -> mount.settings().id().equals(id) && mount.isAtItsPath())
                .findAny();
    }

    private void requireDaemon() throws MountException {
        if (!awaitDaemon(CALL_TIMEOUT)) {
            throw new MountException(
                    Kind.UNAVAILABLE, "no mount daemon listens at " + daemon.socket() + "; see its log");
        }
    }

    /** Gives a mount to the daemon, with its latest settings. */
    private boolean offer(Held mount) {
        Held latest = held.getOrDefault(mount.facts().incarnation(), mount);
        try {
            daemon.call(new ControlMessage(ControlMessage.SERVE, "")
                    .with(latest.settings())
                    .with(latest.facts())
                    .with(latest.connection()));
            return true;
        } catch (MountException e) {
            LOG.debug("The daemon did not take {}", mount.settings().path(), e);
            return false;
        }
    }

    private void watchDaemons() {
        while (!closed) {
            try (UnixSocket events = UnixSocket.connect(daemon.socket())) {
                watch = events;
                new ControlMessage(ControlMessage.WATCH, "").send(events);
                exchangeMounts(ControlMessage.receive(events, CALL_TIMEOUT).words());
                connected = true;
                while (!closed) {
                    handle(ControlMessage.receive(events, null));
                }
            } catch (IOException | MountException | RuntimeException | OutOfMemoryError e) {
                LOG.trace("No connection to the daemon", e);
            }
            connected = false;
            if (!closed) {
                listener.daemonMissing();
                LockSupport.parkNanos(RETRY_PAUSE_NANOS);
            }
        }
        held.values().forEach(mount -> mount.connection().close());
    }

    private void exchangeMounts(List<String> served) throws MountException, IOException {
        held.values().forEach(this::offer);
        for (String incarnation : served) {
            if (!held.containsKey(incarnation)) {
                ControlMessage mount = daemon.call(new ControlMessage(ControlMessage.FETCH, incarnation));
                // A mount of a former release has no secret. It gets one for this daemon and the next.
                boolean lacksSecret = mount.facts().stateSecret().isEmpty();
                MountFacts facts = lacksSecret ? mount.facts().withStateSecret(StateKey.newSecret()) : mount.facts();
                Held fetched = new Held(mount.settings(), facts, mount.descriptor());
                held.put(incarnation, fetched);
                if (lacksSecret) {
                    offer(fetched);
                }
            }
        }
        daemon.call(new ControlMessage(ControlMessage.PRUNE, String.join(" ", held.keySet())));
    }

    private void handle(ControlMessage event) {
        String[] parts = event.text().split(" ", 2);
        Held mount = held.get(parts[0]);
        if (mount != null && event.type().equals(ControlMessage.WARNING)) {
            listener.warning(mount.settings(), parts[1]);
        } else if (mount != null && event.type().equals(ControlMessage.LOST)) {
            listener.lostChanges(mount.settings(), parts[1]);
        } else if (mount != null && event.type().equals(ControlMessage.ENDED)) {
            if (parts.length > 1) {
                listener.lostChanges(mount.settings(), parts[1]);
            }
            held.remove(parts[0]);
            mount.connection().close();
            listener.ended(mount.settings());
        }
    }

    private static boolean await(BooleanSupplier condition, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() >= deadline || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(RETRY_PAUSE_NANOS);
        }
        return true;
    }

    /** Closes this holder's descriptors. The mounts stay as long as the daemon runs. */
    @Override
    public void close() {
        closed = true;
        refresher.close();
        UnixSocket events = watch;
        if (events != null) {
            events.shutDown();
        }
        await(() -> !watcher.isAlive(), CALL_TIMEOUT);
    }
}
