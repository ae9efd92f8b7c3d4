package io.moorage.cli.commands;

import io.moorage.cli.files.RemotePath;
import io.moorage.cli.process.JavaCommand;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.HomeDirectory;
import io.moorage.mount.DaemonLauncher;
import io.moorage.mount.MountHolder;
import io.moorage.mount.control.ApiAccess;
import io.moorage.mount.control.ControlMessage;
import io.moorage.mount.control.MountException;
import io.moorage.mount.control.MountSettings;
import io.moorage.mount.control.MountStatus;
import io.moorage.mount.linux.KernelMounts;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.memory.JvmOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.PortOwner;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "mount",
        description = {
            "Mounts a volume, or a directory of it, as a file system, until Ctrl-C or `moorage unmount PATH`.",
            "The volume must be mountable: see `moorage volume set --mountable`. Earlier states are read-only. Needs Linux with"
                    + " FUSE, and without root the program fusermount3."
        })
@NullMarked
public final class MountCommand extends CliCommand {
    private static final String ID = "mount";

    /** How often the file with the access key is read again, so that a rotated key takes effect, and the metrics are written. */
    private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(5);

    private static final Duration UNMOUNT_WAIT = Duration.ofSeconds(10);

    @Parameters(index = "0", paramLabel = "VOLUME[@STATE][:DIR]", description = "what to mount")
    private String source = "";

    @Parameters(index = "1", paramLabel = "PATH", description = "an empty directory")
    private Path path = Path.of("");

    @Option(names = "--read-only", description = "refuse all changes")
    private boolean readOnly;

    @Option(
            names = "--allow-other",
            description =
                    "let other users of this machine in, as far as the modes of files allow; they act with your access key")
    private boolean allowOther;

    @Option(
            names = "--local-locks",
            description =
                    "keep flock and fcntl locks within this mount: faster, but only safe if no other mount has these files")
    private boolean localLocks;

    @Option(
            names = "--exclusive",
            description =
                    "refuse all other writers, and send changes in the background: small files are much faster, and changes are durable after fsync")
    private boolean exclusive;

    @Option(
            names = "--state-directory",
            paramLabel = "DIR",
            description = "holds unsent writes and the log (default: one for PATH in ~/.local/state/moorage/mounts)")
    private @Nullable Path stateDirectory;

    @Option(
            names = "--metrics-file",
            paramLabel = "FILE",
            description =
                    "write the mount's metrics there every 5 s, as the textfile collector of node_exporter reads them")
    private @Nullable Path metricsFile;

    private volatile ExitCode result = ExitCode.DONE;

    /** Gets a permit at the end of each mount, also of a detached one that a former command has left. */
    private final Semaphore ended = new Semaphore(0);

    @Override
    protected ExitCode run() throws IOException, InterruptedException {
        Optional<String> obstacle = KernelMounts.obstacle();
        if (obstacle.isPresent()) {
            throw Failure.of(ExitCode.FAILED, obstacle.get());
        }
        RemotePath remote = RemotePath.parseVolumeOrPath(source, session).directory();
        if (exclusive && (readOnly || !remote.state().isEmpty())) {
            throw Failure.usage("--exclusive is for a mount that writes; leave it out for "
                    + (readOnly ? "--read-only" : "an earlier state"));
        }
        Path target = mountPoint();
        Path state = stateDirectoryOf(session, stateDirectory, target);
        Optional<MetricsFile> metrics =
                Optional.ofNullable(metricsFile).map(file -> new MetricsFile(file, target, session::warn));
        MountSettings settings = new MountSettings(
                ID,
                target,
                access(),
                remote.volume(),
                remote.state(),
                remote.key(),
                readOnly,
                localLocks,
                allowOther,
                exclusive
                        ? MountSettings.holderName(Files.readString(Path.of("/proc/sys/kernel/hostname"))
                                        .strip() + ":" + target)
                        : "",
                Map.of());
        ControlMessage.createStateDirectory(state);
        try (FileChannel lock =
                FileChannel.open(state.resolve("holder.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            if (lock.tryLock() == null) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        stateDirectory == null
                                ? "another `moorage mount` serves " + target
                                        + "; unmount that first, or choose another path"
                                : "another `moorage mount` uses " + state + "; choose another --state-directory");
            }
            hold(settings, state, metrics);
        } catch (MountException e) {
            throw Failure.of(exitCodeOf(e), Reasons.of(e), e);
        }
        return result;
    }

    private Path mountPoint() throws IOException {
        Path target;
        try {
            target = KernelMounts.canonical(path);
        } catch (NoSuchFileException e) {
            throw Failure.usage(path + " does not exist; create an empty directory there");
        }
        if (isMounted(target)) {
            // The holder takes it over, replaces it if it is dead, or refuses it.
            return target;
        }
        if (!Files.isDirectory(target)) {
            throw Failure.usage(path + " is not a directory; name an empty one");
        }
        try (Stream<Path> entries = Files.list(target)) {
            if (entries.findAny().isPresent()) {
                throw Failure.usage(path + " is not empty, and a mount would hide its files; name an empty directory");
            }
        }
        return target;
    }

    /** The default depends only on the mount point, so that the same command finds the daemon of one that was killed. */
    static Path stateDirectoryOf(Session session, @Nullable Path stateDirectory, Path target) {
        String own =
                "moorage/mounts/" + UUID.nameUUIDFromBytes(target.toString().getBytes(StandardCharsets.UTF_8));
        Path state = stateDirectory != null
                ? stateDirectory
                : session.variable("XDG_STATE_HOME")
                        .map(home -> UserText.path(home).resolve(own))
                        .orElseGet(() -> HomeDirectory.of(session.environment()).resolve(".local/state/" + own));
        state = state.toAbsolutePath().normalize();
        if (state.startsWith(target)) {
            throw Failure.usage(
                    "the state directory " + state + " is inside the mount; choose another --state-directory");
        }
        return state;
    }

    private ApiAccess access() throws IOException {
        Endpoint server = session.endpoint();
        PortOwner owner = server.portOwner();
        return new ApiAccess(
                server.url(),
                server.certificateAuthority(),
                server.authorization(),
                owner == null ? "" : owner.encode());
    }

    private void hold(MountSettings settings, Path state, Optional<MetricsFile> metrics)
            throws MountException, InterruptedException, IOException {
        // Only the ciphers of TLS repay the optimizing compiler; see docs/development/design/runtime.md.
        List<String> jvmOptions = JavaCommand.forSmallRequests("compile_early");
        jvmOptions.addAll(JvmOptions.of(settings.access().url().startsWith("https:") ? "crypto_early" : "c1_alone"));
        try (MountHolder holder = MountHolder.open(state, new Events(new DaemonLauncher(state, jvmOptions), state))) {
            Thread onSignal = new Thread(() -> {
                metrics.ifPresent(MetricsFile::delete);
                unmountAndExit(holder, settings.path());
            });
            Runtime.getRuntime().addShutdownHook(onSignal);
            try {
                // On a busy machine, the start of a JVM can take longer than the holder waits by itself.
                holder.awaitDaemon(timeout());
                announce(settings, holder.mount(settings), state);
                renewUntilEnded(holder, settings.access(), () -> metrics.ifPresent(file -> file.update(holder)));
                removeIfDead(settings.path());
            } finally {
                metrics.ifPresent(MetricsFile::delete);
                try {
                    Runtime.getRuntime().removeShutdownHook(onSignal);
                } catch (IllegalStateException e) {
                    // The hook is running, and ends the process.
                    onSignal.join();
                }
            }
        }
    }

    private void announce(MountSettings settings, MountStatus status, Path state) {
        String reason = status.readOnlyReason();
        session.printAnswer(
                new TreeMap<>(Map.of(
                        "source", settings.source(),
                        "path", settings.path().toString(),
                        "readOnly", readOnly || !reason.isEmpty(),
                        "stateDirectory", state.toString())),
                settings.source() + " is mounted at " + settings.path() + "; Ctrl-C unmounts it");
        if (!reason.isEmpty() && !readOnly && settings.state().isEmpty()) {
            session.warn("the mount is read-only: " + reason);
        }
        session.console().out().flush();
    }

    private void renewUntilEnded(MountHolder holder, ApiAccess first, Runnable report) throws InterruptedException {
        ApiAccess current = first;
        report.run();
        while (!ended.tryAcquire(RENEWAL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS) || holder.holds(ID)) {
            report.run();
            try {
                ApiAccess latest = access();
                if (!latest.equals(current)) {
                    holder.renew(ID, latest);
                    current = latest;
                }
            } catch (IOException | Failure | ApiException | MountException e) {
                // The file may be half written, or the cluster stopped. The daemon keeps its key, and reports if that
                // fails.
            }
        }
    }

    /** `umount -f` of a mount that is in use ends its connection, but leaves it at its path. */
    private static void removeIfDead(Path target) throws IOException {
        if (isMounted(target) && KernelMounts.isDead(target)) {
            KernelMounts.unmount(target, true);
        }
    }

    private static boolean isMounted(Path target) throws IOException {
        return KernelMounts.at(target)
                .filter(top -> top.type().equals(KernelMounts.TYPE))
                .isPresent();
    }

    private void unmountAndExit(MountHolder holder, Path target) {
        try {
            String problem = holder.drain(ID, () -> false);
            boolean done;
            try {
                done = holder.unmount(ID, false, UNMOUNT_WAIT);
                problem = done || !problem.isEmpty() ? problem : "it has not ended in time";
            } catch (MountException e) {
                if (e.kind() != MountException.Kind.BUSY) {
                    throw e;
                }
                done = holder.unmount(ID, true, Duration.ZERO);
            }
            if (!done) {
                session.warn(
                        target + " is detached; its daemon stays until all files are closed and their writes are sent");
                if (!problem.isEmpty()) {
                    session.warn("the cluster may lack changes: " + problem + "; keep this machine running");
                    result = ExitCode.FAILED;
                }
            }
        } catch (MountException e) {
            session.warn(Reasons.of(e));
            result = ExitCode.FAILED;
        }
        // A signal is the usual way to end the command, so it does not decide the exit code.
        Runtime.getRuntime().halt(result.number());
    }

    static ExitCode exitCodeOf(MountException failure) {
        return switch (failure.kind()) {
            case NOT_FOUND -> ExitCode.NOT_FOUND;
            case INVALID -> ExitCode.USAGE;
            case BUSY -> ExitCode.CONFLICT;
            case UNAVAILABLE -> ExitCode.UNAVAILABLE;
            case DENIED, FAILED -> ExitCode.FAILED;
        };
    }

    /** Keeps a daemon running, and prints what it reports. */
    private final class Events implements MountHolder.Listener {
        private final DaemonLauncher launcher;
        private final Path state;

        Events(DaemonLauncher launcher, Path state) {
            this.launcher = launcher;
            this.state = state;
        }

        @Override
        public void daemonMissing() {
            Optional<Process> before = launcher.process();
            try {
                if (launcher.ensureRunning() && before.isPresent()) {
                    session.warn("the daemon has ended with status "
                            + before.get().exitValue() + ", and was started again; its log is in " + state);
                }
            } catch (IOException e) {
                session.warn("cannot start the daemon: " + Reasons.of(e));
            }
        }

        @Override
        public void warning(MountSettings mount, String message) {
            session.warn(message);
        }

        @Override
        public void lostChanges(MountSettings mount, String message) {
            // It has been a warning.
            result = ExitCode.FAILED;
        }

        @Override
        public void ended(MountSettings mount) {
            try {
                if (!isMounted(mount.path())) {
                    session.info(mount.path() + " is unmounted");
                }
            } catch (IOException e) {
                session.warn("cannot tell whether " + mount.path() + " is unmounted: " + Reasons.of(e));
            }
            ended.release();
        }
    }
}
