package io.moorage.cli.files;

import io.moorage.cli.files.SyncSide.Use;
import io.moorage.cli.terminal.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the directories in and above a local tree that hold the data and the keys of this or another Moorage. Not thread-safe. */
@NullMarked
final class DataDirectories {
    private final TransferRun run;
    private final Path top;
    private final Path ownData;

    /** The last directory that was found to be outside all data directories. */
    private String checked = "";

    private @Nullable String lastFound;

    DataDirectories(TransferRun run, Path top) throws IOException {
        this.run = run;
        this.top = top;
        this.ownData = LocalSide.realPath(run.dataDirectory());
    }

    boolean isOne(String path) {
        return isDataDirectory(top.resolve(path));
    }

    /** One marker suffices for the command's own data directory. Without any, it is an ordinary directory, as /data in a container can be. */
    private boolean isDataDirectory(Path directory) {
        return hasStoreFiles(directory)
                || (directory.equals(ownData)
                        && Stream.of("cluster.json", "curlrc", "credentials", "backup.key", "data/node/groups")
                                .anyMatch(name -> Files.exists(directory.resolve(name))));
    }

    private static boolean hasStoreFiles(Path directory) {
        return directory.resolve("lock").toFile().exists()
                && Stream.of("cluster.json", "curlrc", "data/node/groups")
                        .anyMatch(name -> Files.exists(directory.resolve(name)))
                && Stream.of("credentials", "data").anyMatch(name -> Files.exists(directory.resolve(name)));
    }

    Optional<Path> findAbove() throws IOException {
        for (Path above = LocalSide.realPath(top); above != null; above = above.getParent()) {
            if (isDataDirectory(above)) {
                return Optional.of(above);
            }
        }
        return Optional.empty();
    }

    /** Whether a path is a data directory, or lies in one. Reports each such directory once, if the paths come in order. */
    boolean contain(String path, Use use) {
        if (lastFound != null && path.startsWith(lastFound)) {
            return true;
        }
        for (int slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1)) {
            if (checked.regionMatches(0, path, 0, slash + 1)) {
                continue;
            }
            String directory = path.substring(0, slash + 1);
            if (!LocalTree.isFileName(path.substring(path.lastIndexOf('/', slash - 1) + 1, slash), top)) {
                // The download refuses this name.
                return false;
            }
            if (isOne(directory)) {
                report(top + "/" + directory, use);
                lastFound = directory;
                return true;
            }
            checked = directory;
        }
        return false;
    }

    private void report(String directory, Use use) {
        if (use == Use.WRITE_AND_DELETE) {
            throw Failure.usage(
                    top + "/ contains Moorage's own directory " + directory + "; exclude it, or choose another target");
        }
        run.transfers()
                .addLeftOut(
                        directory,
                        use == Use.WRITE
                                ? "is Moorage's own directory (if it is an unfinished copy, remove it and run the command again)"
                                : "is Moorage's own directory");
    }
}
