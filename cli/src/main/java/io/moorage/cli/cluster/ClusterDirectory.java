package io.moorage.cli.cluster;

import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.localkubernetes.Kubeconfig;
import io.moorage.localkubernetes.LocalKubernetes;
import io.moorage.localkubernetes.controllers.VolumeClaims;
import io.moorage.localkubernetes.server.PrivateFiles;
import io.moorage.protocol.tree.SystemFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The directory that holds all files of a {@link LocalCluster}:
 *
 * <pre>
 * cluster.json   settings that the cluster was created with ({@link ClusterFile})
 * lock           held by the command that starts or stops something
 * kubeconfig     address and credentials of the Kubernetes API
 * credentials    access key of the user admin, in the format of the AWS tools
 * curlrc         the same for curl
 * ca.crt         CA of the StorageCluster
 * backup.key     password that encrypts backups; absent before the first one
 * kubernetes/    resources
 * resource-floor least resource version that `moorage serve` accepts in them
 * config/        configuration files and Secrets of the pods; copies of the resources, cluster.json and backup.key
 * run/           pid files, marker files, and logs unless they have another directory
 * data/          volumes of the pods: what storage nodes store
 * tmp/           unpacked libraries and the disk cache of `moorage serve`
 * </pre>
 *
 * <p>Only the owner can enter the directory.
 */
public final class ClusterDirectory {
    private static final String LOCK = "lock";
    private static final String CREDENTIALS = "credentials";
    static final String CURL_CONFIG = "curlrc";
    static final String CA = "ca.crt";
    /** The password of backups, which `moorage backup` writes. It is not deleted with the cluster, because the backups outlive that. */
    public static final String BACKUP_KEY = "backup.key";

    private static final Set<String> ENTRIES = Set.of(
            ClusterFile.NAME,
            LOCK,
            Kubeconfig.FILE,
            CREDENTIALS,
            CURL_CONFIG,
            CA,
            "config",
            "run",
            "data",
            "kubernetes",
            "resource-floor",
            "tmp");

    /** Files that people put into a directory so that version control keeps it, or backups skip it. */
    private static final Pattern PLACEHOLDER = Pattern.compile(
            "\\.?(git-?|hg)?keep(me)?|\\.(git|hg|docker|npm)?ignore|\\.(gitattributes|empty|placeholder|nobackup)"
                    + "|readme(\\.(md|txt|rst))?|cachedir\\.tag",
            Pattern.CASE_INSENSITIVE);

    private ClusterDirectory() {}

    private static boolean isPlaceholder(Path entry) {
        return PLACEHOLDER.matcher(entry.getFileName().toString()).matches() && Files.isRegularFile(entry);
    }

    /** Whether there is a cluster in a directory, also one that this version cannot use. */
    public static boolean existsIn(Path directory) {
        return Files.exists(directory.resolve(ClusterFile.NAME)) || Files.exists(directory.resolve(ClusterFile.COPY));
    }

    /** @throws Failure unless the directory is missing, empty except for the key of backups, or a cluster's */
    public static void checkUsable(Path directory) throws IOException {
        // RocksDB gets paths in JNI's modified UTF-8, which spells these characters differently from the file system.
        if (directory.toString().codePoints().anyMatch(Character::isSupplementaryCodePoint)) {
            throw Failure.usage(
                    directory + " has an emoji or another character above U+FFFF, which the database cannot open;"
                            + " name a symbolic link to it, or another directory");
        }
        if (Files.exists(directory) && !Files.isDirectory(directory)) {
            throw Failure.usage(directory + " is not a directory; name another one with --data");
        }
        if (!Files.exists(directory) || ClusterFile.read(directory).isPresent()) {
            return;
        }
        if (Files.exists(directory.resolve(".minio.sys"))) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    directory
                            + " holds the data of MinIO, which Moorage cannot read, and leaves untouched. Name an empty directory,"
                            + " run both servers, and copy the buckets with `rclone sync` or `mc mirror`");
        }
        try (var entries = Files.list(directory)) {
            Optional<Path> foreign = entries.filter(entry -> !Set.of(LOCK, BACKUP_KEY, ClusterFile.NAME + ".new")
                            .contains(entry.getFileName().toString()))
                    .filter(entry -> !SystemFiles.isSystemFile(entry))
                    .filter(entry -> !isPlaceholder(entry))
                    .findFirst();
            if (foreign.isPresent()) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        directory + " is not a cluster's directory, and is not empty (it contains "
                                + foreign.get().getFileName()
                                + "); name another one with --data . A subdirectory makes no bucket; MOORAGE_BUCKETS does");
            }
        }
    }

    /**
     * Locks a directory for a command that starts or stops something in it. Creates the directory if it is missing, and
     * closes an existing one to other users. Closing the result, or the end of this process, releases the lock.
     *
     * @throws Failure if another command has the lock
     */
    public static Closeable lock(Path directory) throws IOException {
        PrivateFiles.createDirectory(directory);
        return LocalKubernetes.tryLock(directory.resolve(LOCK))
                .orElseThrow(() -> Failure.of(
                        ExitCode.CONFLICT,
                        "`moorage serve` is running in " + directory
                                + ", or another command is starting or stopping something there;"
                                + " stop it or wait for it, or name another directory"));
    }

    /** File with the access key of the user admin. */
    public static Path credentials(Path directory) {
        return directory.resolve(CREDENTIALS);
    }

    /** Deletes the cluster's files, and its directory if nothing else is in it. No process may be running. */
    public static void delete(Path directory) throws IOException {
        for (String name : ENTRIES) {
            VolumeClaims.deleteTree(directory.resolve(name));
        }
        try (var left = Files.list(directory)) {
            if (left.findAny().isPresent()) {
                return;
            }
        }
        Files.delete(directory);
    }
}
