package io.moorage.it.mounts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.cli.MoorageCommand;
import io.moorage.mount.linux.KernelMounts;
import io.moorage.testkit.NoSkippedTests;
import io.moorage.testkit.TestJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** A {@code moorage mount} in a process of its own, since a holder must not use its own mount. Closing it always frees the path. */
public final class MountProcess implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final Path directory;
    private final ProcessBuilder command;
    private final List<ProcessHandle> orphans = new ArrayList<>();
    private Process holder;

    /** Starts the command. The first argument is what to mount. */
    public MountProcess(Path directory, Map<String, String> environment, String... arguments) throws IOException {
        this.directory = Files.createDirectories(directory).toRealPath();
        Files.createDirectories(path());
        List<String> words = TestJvm.command(
                "-Dlogback.configurationFile=moorage-cli-logback.xml",
                "-cp",
                System.getProperty("java.class.path"),
                MoorageCommand.class.getName(),
                "mount",
                "--json",
                "--state-directory=" + state());
        words.addAll(List.of(arguments));
        words.add(path().toString());
        command = new ProcessBuilder(words)
                .redirectOutput(directory.resolve("out").toFile())
                .redirectError(ProcessBuilder.Redirect.appendTo(
                        directory.resolve("err").toFile()));
        command.environment().keySet().removeIf(name -> name.startsWith("MOORAGE_"));
        command.environment().putAll(environment);
        holder = command.start();
    }

    /** Whether this machine can run tests of mounts. Fails instead of returning false where all tools are required. */
    public static boolean isPossible() throws IOException {
        boolean mayMount = mayMount();
        if (!mayMount) {
            NoSkippedTests.failIfToolsAreRequired("mounts need root, and the right to mount /dev/fuse");
        }
        return mayMount;
    }

    /** A container often may open the device, but not mount it. */
    private static boolean mayMount() throws IOException {
        if (KernelMounts.obstacle().isPresent() || KernelMounts.userId() != 0) {
            return false;
        }
        Path probe = Files.createTempDirectory("moorage-fuse");
        try {
            KernelMounts.mount("probe", probe, true, false).close();
            return KernelMounts.unmount(probe, true);
        } catch (IOException e) {
            return false;
        } finally {
            Files.delete(probe);
        }
    }

    Path path() {
        return directory.resolve("files");
    }

    long holderPid() {
        return holder.pid();
    }

    public Path resolve(String name) {
        return path().resolve(name);
    }

    /** Runs the command without an option, this once. */
    MountProcess restartWithout(String option) throws IOException {
        int index = command.command().indexOf(option);
        command.command().remove(index);
        try {
            return restart();
        } finally {
            command.command().add(index, option);
        }
    }

    Path state() {
        return directory.resolve("state");
    }

    public String messages() throws IOException {
        return Files.readString(directory.resolve("err"));
    }

    public MountProcess awaitMounted() throws IOException {
        await().atMost(LIMIT).until(() -> Files.size(directory.resolve("out")) > 0 || !holder.isAlive());
        assertThat(holder.isAlive()).as(messages()).isTrue();
        return this;
    }

    /** Ends the daemon by SIGKILL or SIGTERM. Its holder starts the next. */
    void endDaemon(boolean kill) {
        ProcessHandle daemon = await().atMost(LIMIT)
                .until(() -> holder.children().filter(ProcessHandle::isAlive).findAny(), Optional::isPresent)
                .orElseThrow();
        assertThat(kill ? daemon.destroyForcibly() : daemon.destroy()).isTrue();
        await().atMost(LIMIT).until(() -> !daemon.isAlive());
    }

    /** Returns the directory in which the daemons keep the state of the mount. */
    Path stateOfMount() throws IOException {
        try (Stream<Path> mounts = Files.list(state().resolve("mounts"))) {
            return mounts.findAny().orElseThrow();
        }
    }

    /** Kills the holder, and runs the command again. Then it kills the daemon, so that only the new holder has the mount. */
    void replaceHolderAndDaemon() throws Exception {
        holder.children().forEach(orphans::add);
        holder.destroyForcibly().waitFor();
        holder = command.start();
        awaitMounted();
        orphans.forEach(ProcessHandle::destroyForcibly);
    }

    /** Kills holder and daemon, as a loss of power does. */
    void kill() throws InterruptedException {
        List<ProcessHandle> daemons = holder.children().toList();
        holder.destroyForcibly().waitFor();
        daemons.forEach(ProcessHandle::destroyForcibly);
        await().atMost(LIMIT).until(() -> KernelMounts.isDead(path()));
    }

    /** Runs the same command again. */
    MountProcess restart() throws IOException {
        holder = command.start();
        return awaitMounted();
    }

    /** Sends SIGTERM, and returns the exit code. */
    int stop() throws InterruptedException {
        holder.destroy();
        return awaitExit();
    }

    int awaitExit() throws InterruptedException {
        return holder.waitFor();
    }

    @Override
    public void close() throws Exception {
        List<ProcessHandle> daemons = holder.children().toList();
        holder.destroyForcibly().waitFor();
        Stream.concat(daemons.stream(), orphans.stream()).forEach(ProcessHandle::destroyForcibly);
        // -f ends the calls that still wait, and -c keeps umount from looking at the mount.
        for (String how : List.of("-cf", "-cl")) {
            if (KernelMounts.at(path()).isPresent()) {
                new ProcessBuilder("umount", how, path().toString()).start().waitFor();
            }
        }
    }
}
