package io.moorage.cli.files;

import com.google.common.base.Suppliers;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.files.SyncSide.ItemType;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Stores a directory tree, its small files in batches. Each directory gets an entry with its mode and time, except the top of a volume,
 * which has no key.
 */
public final class TreeUpload {
    /** Directories that wait for the transfers, at most. */
    private static final int MAX_FINISHED = 1000;

    private final TransferRun run;
    private final FileUpload upload;
    private final Progress progress;
    private final Transfers transfers;
    private final Excludes excludes;
    private final Path root;
    private final RemotePath target;
    private final Supplier<BatchUpload> batches;
    private long visited;

    public TreeUpload(TransferRun run, FileUpload upload, Path source, RemotePath target, Excludes excludes)
            throws IOException {
        this.excludes = excludes;
        this.run = run;
        this.upload = upload;
        this.progress = run.progress();
        this.transfers = run.transfers();
        // The argument itself is followed, even if it is a link.
        this.root = source.toRealPath();
        this.target = target.directory();
        this.batches = Suppliers.memoize(() -> new BatchUpload(run.api(), upload, progress, transfers, this.target));
    }

    /**
     * Stores everything in the directory. Failures of single files are recorded in the {@link Transfers}.
     *
     * @param followLinks whether to store the targets of symbolic links; otherwise only a mountable volume gets links
     */
    public void put(boolean followLinks) throws IOException {
        Set<FileVisitOption> options =
                followLinks ? EnumSet.of(FileVisitOption.FOLLOW_LINKS) : EnumSet.noneOf(FileVisitOption.class);
        Files.walkFileTree(root, options, Integer.MAX_VALUE, new SizeVisitor());
        UploadVisitor visitor = new UploadVisitor(followLinks, upload.owners().isMountable());
        TargetChecks checks = new TargetChecks(run.api(), run::warn);
        boolean mayMakeNamesakes = !visitor.isMountable && checks.isInUse(target);
        Files.walkFileTree(root, options, Integer.MAX_VALUE, visitor);
        visitor.storeFinished();
        flush();
        if (mayMakeNamesakes) {
            // A few files must not cost the listing of a huge target.
            checks.warnOfNamesakes(target, 2 * visited + 5000);
        }
    }

    /** Waits until all queued items are stored. */
    void flush() {
        if (!run.choices().isDryRun()) {
            batches.get().flush();
        }
        transfers.awaitAll();
    }

    private boolean isExcluded(Path path, boolean isDirectory) {
        return !excludes.isEmpty()
                && !path.equals(root)
                && excludes.covers(root.relativize(path) + (isDirectory ? "/" : ""));
    }

    private class SelectingVisitor extends SimpleFileVisitor<Path> {
        @Override
        public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return isExcluded(directory, true) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
        }
    }

    /** Sums up the sizes for the progress line. Errors are reported by the second walk. */
    private final class SizeVisitor extends SelectingVisitor {
        @Override
        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            visited++;
            progress.expect(attributes.isRegularFile() && !isExcluded(file, false) ? attributes.size() : 0);
            return FileVisitResult.CONTINUE;
        }

        @Override
        public FileVisitResult visitFileFailed(Path file, IOException e) {
            return FileVisitResult.CONTINUE;
        }

        @Override
        public FileVisitResult postVisitDirectory(Path directory, IOException e) {
            return FileVisitResult.CONTINUE;
        }
    }

    private final class UploadVisitor extends SelectingVisitor {
        private final boolean followLinks;
        private final boolean isMountable;

        /** Directories of a mountable volume that wait for their contents, the deepest first. */
        private final Map<Integer, List<Path>> finished = new TreeMap<>(Comparator.reverseOrder());

        private int finishedCount;

        UploadVisitor(boolean followLinks, boolean isMountable) {
            this.followLinks = followLinks;
            this.isMountable = isMountable;
        }

        @Override
        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (isExcluded(file, false)) {
                return FileVisitResult.CONTINUE;
            }
            if (attributes.isRegularFile()) {
                add(ItemType.FILE, file, attributes.size());
            } else if (attributes.isSymbolicLink() && isMountable && !followLinks) {
                add(ItemType.LINK, file, attributes.size());
            } else if (attributes.isSymbolicLink()) {
                transfers.addLeftOut(
                        file.toString(),
                        followLinks
                                ? "is a symbolic link whose target does not exist"
                                : "is a symbolic link (--follow-links)");
            } else {
                transfers.addLeftOut(file.toString(), "is neither a file nor a directory");
            }
            return FileVisitResult.CONTINUE;
        }

        @Override
        public FileVisitResult visitFileFailed(Path file, IOException e) {
            transfers.run(file.toString(), () -> {
                if (!isExcluded(file, Files.isDirectory(file))) {
                    throw e;
                }
            });
            return FileVisitResult.CONTINUE;
        }

        @Override
        public FileVisitResult postVisitDirectory(Path directory, IOException e) {
            if (e != null) {
                visitFileFailed(directory, e);
            }
            if (!isMountable) {
                storeDirectory(directory);
            } else {
                finished.computeIfAbsent(directory.getNameCount(), depth -> new ArrayList<>())
                        .add(directory);
                if (++finishedCount % MAX_FINISHED == 0) {
                    storeFinished();
                }
            }
            return FileVisitResult.CONTINUE;
        }

        /** Each new name changes the time of its directory in a mountable volume, so a directory is stored after all that is in it. */
        void storeFinished() {
            for (List<Path> level : finished.values()) {
                flush();
                level.forEach(this::storeDirectory);
            }
            finished.clear();
        }

        private void storeDirectory(Path directory) {
            if (!(directory.equals(root) && target.isVolume())) {
                add(ItemType.DIRECTORY, directory, 0);
            }
        }
    }

    /** Queues one item of the tree. */
    void add(ItemType kind, Path source, long size) {
        RemotePath path;
        try {
            path = kind == ItemType.DIRECTORY ? remotePath(source).directory() : remotePath(source);
        } catch (Failure e) {
            transfers.addFailure(source.toString(), e);
            return;
        }
        if (run.choices().isDryRun()) {
            transfers.run(source.toString(), () -> {
                TargetChecks.checkName(path);
                if (kind != ItemType.FILE || !upload.skips(source, path)) {
                    run.addPlanned("write", path);
                }
            });
            transfers.checkNotEnded();
            return;
        }
        Transfers.Task alone = switch (kind) {
            case FILE -> () -> store(source, path);
            case LINK -> () -> storeLink(source, path);
            case OTHER -> throw new IllegalArgumentException(source + " cannot be stored");
            case DIRECTORY ->
                () -> upload.owners()
                        .send(path, RequestBody.NONE, LocalFile.of(source).options(), source, false);
        };
        batches.get().add(new BatchUpload.Item(kind, source, path, alone), size);
    }

    private void store(Path file, RemotePath path) throws IOException {
        Optional<FileInfo> entry = upload.put(file, path);
        if (entry.isPresent()) {
            transfers.addDone(entry.get().size());
        } else {
            transfers.addSkipped();
            progress.expect(-Files.size(file));
        }
    }

    private void storeLink(Path link, RemotePath path) throws IOException {
        byte[] text = LocalFile.linkTarget(link);
        upload.owners()
                .send(
                        path,
                        RequestBody.of(text),
                        WriteOptions.NONE.withMetadata(LocalFile.linkMetadata(link)),
                        link,
                        true);
        transfers.addDone(text.length);
    }

    private RemotePath remotePath(Path path) {
        StringBuilder key = new StringBuilder(target.key());
        String separator = "";
        for (Path part : root.relativize(path)) {
            String name = part.toString();
            // The replacement character stands for bytes that Java could not decode.
            if (name.indexOf('\ufffd') >= 0) {
                throw Failure.of(ExitCode.USAGE, "the name is not valid UTF-8; rename the file to store it");
            }
            key.append(separator).append(name);
            separator = "/";
        }
        return new RemotePath(target.volume(), key.toString());
    }
}
