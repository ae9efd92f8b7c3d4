package io.moorage.cli.files;

import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.files.BatchUpload.Kind;
import io.moorage.sdk.MoorageApi;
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

/**
 * Stores a directory tree, its small files in batches. Each directory gets an entry with its mode and time, except the top of a volume,
 * which has no key.
 */
public final class TreeUpload {
    /** Directories that wait for the transfers, at most. */
    private static final int MAX_FINISHED = 1000;

    private final MoorageApi api;
    private final FileUpload upload;
    private final Progress progress;
    private final Transfers transfers;
    private final boolean followLinks;

    /** @param followLinks whether to store the targets of symbolic links; otherwise only a mountable volume gets links */
    public TreeUpload(MoorageApi api, FileUpload upload, Progress progress, Transfers transfers, boolean followLinks) {
        this.api = api;
        this.upload = upload;
        this.progress = progress;
        this.transfers = transfers;
        this.followLinks = followLinks;
    }

    /** Stores everything in a directory. Failures of single files are recorded in the {@link Transfers}. */
    public void put(Path source, RemotePath target) throws IOException {
        // The argument itself is followed, even if it is a link.
        Path root = source.toRealPath();
        Set<FileVisitOption> options =
                followLinks ? EnumSet.of(FileVisitOption.FOLLOW_LINKS) : EnumSet.noneOf(FileVisitOption.class);
        Files.walkFileTree(root, options, Integer.MAX_VALUE, new SizeVisitor());
        UploadVisitor visitor =
                new UploadVisitor(root, target.directory(), upload.owners().isMountable());
        Files.walkFileTree(root, options, Integer.MAX_VALUE, visitor);
        visitor.storeFinished();
        visitor.batches.flush();
        transfers.awaitAll();
    }

    /** Sums up the sizes for the progress line. Errors are reported by the second walk. */
    private final class SizeVisitor extends SimpleFileVisitor<Path> {
        @Override
        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            progress.expect(attributes.isRegularFile() ? attributes.size() : 0);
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

    private final class UploadVisitor extends SimpleFileVisitor<Path> {
        private final Path root;
        private final RemotePath target;

        private final boolean isMountable;
        private final BatchUpload batches;

        /** Directories of a mountable volume that wait for their contents, the deepest first. */
        private final Map<Integer, List<Path>> finished = new TreeMap<>(Comparator.reverseOrder());

        private int finishedCount;

        UploadVisitor(Path root, RemotePath target, boolean isMountable) {
            this.isMountable = isMountable;
            this.root = root;
            this.target = target;
            this.batches = new BatchUpload(api, upload, progress, transfers, target);
        }

        @Override
        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (attributes.isRegularFile()) {
                add(Kind.FILE, file, attributes.size());
            } else if (attributes.isSymbolicLink() && isMountable && !followLinks) {
                add(Kind.LINK, file, attributes.size());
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

        private void add(Kind kind, Path source, long size) {
            RemotePath path;
            try {
                path = kind == Kind.DIRECTORY ? remotePath(source).directory() : remotePath(source);
            } catch (Failure e) {
                transfers.addFailure(source.toString(), e);
                return;
            }
            Transfers.Task alone = switch (kind) {
                case FILE -> () -> store(source, path);
                case LINK -> () -> storeLink(source, path);
                case DIRECTORY ->
                    () -> upload.owners()
                            .send(path, RequestBody.NONE, LocalFile.of(source).options(), source, false);
            };
            batches.add(new BatchUpload.Item(kind, source, path, alone), size);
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

        @Override
        public FileVisitResult visitFileFailed(Path file, IOException e) {
            transfers.run(file.toString(), () -> {
                throw e;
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
                batches.flush();
                transfers.awaitAll();
                level.forEach(this::storeDirectory);
            }
            finished.clear();
        }

        private void storeDirectory(Path directory) {
            if (!(directory.equals(root) && target.isVolume())) {
                add(Kind.DIRECTORY, directory, 0);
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
}
