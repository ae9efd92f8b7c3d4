package io.moorage.cli.serve;

import io.moorage.cli.cluster.BackupPassword;
import io.moorage.cli.cluster.ClusterDirectory;
import io.moorage.cli.cluster.ClusterFile;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.localkubernetes.controllers.VolumeClaims;
import io.moorage.localkubernetes.server.PrivateFiles;
import io.moorage.node.disk.SpareSpace;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tls.TlsIdentity;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Checks and prepares the directory and the ports of {@code moorage serve}. {@link ClusterDirectory} describes the files. */
final class ServeDirectory {
    /** By these, libraries unpack their native code somewhere else than in /tmp, which a container may be unable to write. */
    private static final List<String> TEMPORARY_DIRECTORY_PROPERTIES = List.of(
            "java.io.tmpdir",
            "jna.tmpdir",
            "ZstdTempFolder",
            "io.netty.native.workdir",
            "org.conscrypt.native.workdir");

    /** RocksDB's library alone takes about this much. */
    private static final long START_BYTES = 16 << 20;

    private static final long PID_CHECK_INTERVAL_MS = 10_000;

    private ServeDirectory() {}

    /** @throws Failure if the directory is in use or holds something else, or a port is taken; then nothing is written */
    static Closeable lock(ServeSettings settings) throws IOException {
        Path directory = settings.directory();
        try {
            // The settings are written anew, so a directory that has lost them is known by its storage node.
            if (ClusterDirectory.existsIn(directory)
                    || !Files.isDirectory(node(directory).resolve("groups"))) {
                ClusterDirectory.checkUsable(directory);
            }
            Optional<LocalCluster> present = LocalCluster.find(directory);
            if (present.filter(cluster -> !cluster.isOneProcess()).isPresent()) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        directory
                                + " holds a cluster of `moorage up`; name another directory, as in `moorage serve DIR`");
            }
            if (present.isEmpty()) {
                checkPorts(settings);
            }
            return ClusterDirectory.lock(directory);
        } catch (FileSystemException e) {
            throw Failure.of(
                    ExitCode.FAILED,
                    directory + " cannot be used: " + Reasons.of(e)
                            + "; mount a volume there that this user id may write, or name another directory",
                    e);
        }
    }

    /** Records this process in the locked directory. */
    static LocalCluster prepare(ServeSettings settings) throws IOException {
        checkPorts(settings);
        Path temporary = settings.directory().resolve("tmp");
        // A killed process leaves its libraries behind.
        VolumeClaims.deleteTree(temporary);
        makeRoom(settings.directory());
        LocalCluster cluster = LocalCluster.serve(
                settings.directory(),
                ClusterFile.ofServe(
                        settings.localHost(),
                        settings.port(),
                        settings.tls(),
                        settings.tlsDirectory()
                                .map(own -> TlsIdentity.file(own, "tls.crt").toString())
                                .orElse(null)));
        for (Path directory : List.of(temporary, settings.directory().resolve("data"))) {
            PrivateFiles.createDirectory(directory);
        }
        if (!Files.isWritable(Path.of(System.getProperty("java.io.tmpdir")))) {
            TEMPORARY_DIRECTORY_PROPERTIES.forEach(property -> System.setProperty(property, temporary.toString()));
        }
        new BackupPassword(settings.directory()).keepFirstCopy();
        return cluster;
    }

    /** Never returns. Writes the pid file again if it is damaged, because commands would take the server for stopped. */
    static void keepPidFile(LocalCluster cluster) throws InterruptedException {
        while (true) {
            Thread.sleep(PID_CHECK_INTERVAL_MS);
            try {
                if (!cluster.supervisor().isRunning() && Files.isDirectory(node(cluster.directory()))) {
                    cluster.supervisor().record(ProcessHandle.current().pid());
                }
            } catch (IOException e) {
                LoggerFactory.getLogger(ServeDirectory.class).debug("cannot write the pid file", e);
            }
        }
    }

    /** Returns the storage directory of the node. */
    static Path node(Path directory) {
        return directory.resolve("data/node");
    }

    /** @throws Failure if the disk is too full for a start, even without the node's spare space */
    private static void makeRoom(Path directory) throws IOException {
        File disk = directory.toFile();
        // The size is 0 if the file system does not tell it.
        if (disk.getTotalSpace() > 0) {
            new SpareSpace(node(directory)).releaseIfNeeded(disk.getUsableSpace() - START_BYTES);
            if (disk.getUsableSpace() < START_BYTES) {
                throw diskFull(directory, null);
            }
        }
    }

    static Failure diskFull(Path directory, @Nullable Throwable cause) {
        return Failure.of(
                ExitCode.NO_SPACE,
                "the disk or quota of " + directory + " is full ("
                        + ByteSize.format(directory.toFile().getUsableSpace())
                        + " free): delete other files from that disk, or enlarge it, until 64 MiB are free, and start again."
                        + " Delete nothing in this directory",
                cause);
    }

    private static void checkPorts(ServeSettings settings) {
        boolean isMinios = settings.hasMiniosOptions();
        checkPort(
                settings.address(),
                settings.port(),
                isMinios ? "--console-address" : "--port (MOORAGE_PORT) or --address");
        checkPort(
                settings.s3Address(),
                settings.s3Port(),
                isMinios ? "--address" : "--s3-port (MOORAGE_S3_PORT) or --address");
        if (settings.kubernetesPort().orElse(0) != 0) {
            checkPort(
                    InetAddress.getLoopbackAddress(),
                    settings.kubernetesPort().getAsInt(),
                    "--kubernetes-port (MOORAGE_KUBERNETES_PORT)");
        }
    }

    /** Binds without listening, so that no probe takes this socket for the server. */
    private static void checkPort(InetAddress address, int port, String setting) {
        try (Socket socket = new Socket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(address, port));
        } catch (IOException e) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "cannot listen on port " + port + " of " + address.getHostAddress() + ": " + Reasons.of(e)
                            + "; choose another " + setting + ", or stop the program that has the port",
                    e);
        }
    }
}
