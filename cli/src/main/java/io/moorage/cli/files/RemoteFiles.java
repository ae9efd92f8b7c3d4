package io.moorage.cli.files;

import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.tree.PosixMetadata;
import io.moorage.sdk.FileStream;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.FileListing;
import java.io.IOException;
import java.util.Base64;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Looks up files and directories in volumes. */
public final class RemoteFiles {
    /**
     * An entry of a volume.
     *
     * @param etag "" for a directory that exists only because there is something in it
     * @param metadata with the mode and time that mounts show, if the volume is mountable
     * @param sha256 digest of the content, if the server has it
     * @param type in a mountable volume: file, directory, symlink, fifo or socket. Otherwise ""
     * @param ownership empty if the volume is not mountable
     */
    public record Entry(
            String key,
            boolean isDirectory,
            long size,
            String etag,
            Map<String, String> metadata,
            Optional<byte[]> sha256,
            String type,
            Optional<Ownership> ownership) {

        /** Of a volume that is not mountable. */
        public Entry(
                String key,
                boolean isDirectory,
                long size,
                String etag,
                Map<String, String> metadata,
                Optional<byte[]> sha256) {
            this(key, isDirectory, size, etag, metadata, sha256, "", Optional.empty());
        }

        boolean isLink() {
            return type.equals("symlink");
        }

        boolean isFifoOrSocket() {
            return type.equals("fifo") || type.equals("socket");
        }

        public static Entry of(FileInfo file) {
            Map<String, String> metadata = new TreeMap<>(file.metadata());
            FileInfo.Posix posix = file.posix();
            if (posix != null) {
                metadata.put(PosixMetadata.MTIME, posix.mtime().toString());
            }
            if (posix != null && !posix.modeInherited()) {
                // Of a file only the last three digits: a fetched program must not run as the user who fetched it.
                metadata.put(
                        PosixMetadata.MODE,
                        posix.type().equals("directory")
                                ? posix.mode()
                                : posix.mode().replaceFirst("^0[0-7]([0-7]{3})$", "0$1"));
            }
            return new Entry(
                    file.key(),
                    file.isDirectory(),
                    file.size(),
                    file.etag(),
                    metadata,
                    Optional.ofNullable(file.digests().get("sha-256")).map(Base64.getDecoder()::decode),
                    posix == null ? "" : posix.type(),
                    Ownership.of(file));
        }

        /** Opens this version of the file at an offset. */
        public FileStream open(FilesClient files, long offset) {
            return files.openIfMatch(key, offset, Long.MAX_VALUE, etag);
        }
    }

    /** Takes an entry as the API describes it. */
    @FunctionalInterface
    public interface Visitor {
        void visit(FileInfo entry) throws IOException;
    }

    /** So many files of 4 KiB fill a page. */
    static final int PAGE_WITH_CONTENTS = 256;

    private final MoorageApi api;

    public RemoteFiles(MoorageApi api) {
        this.api = api;
    }

    /** Finds the entry with exactly this key. */
    public Optional<FileInfo> find(RemotePath path) {
        return path.files(api).find(path.key());
    }

    /** Whether there is a directory of that name. It may exist only because there is something in it. */
    public boolean isDirectory(RemotePath path) {
        return path.isVolume()
                || (path.mayBeDirectory()
                        && page(path.directory(), false, "", 1).items().stream()
                                .anyMatch(first ->
                                        first.key().startsWith(path.directory().key())));
    }

    /** Whether a path names a directory rather than a file. @throws Failure if there is neither */
    public boolean requireDirectoryOrFile(RemotePath path) {
        try {
            if (!path.isDirectory() && find(path).isPresent()) {
                return false;
            }
        } catch (ApiException e) {
            // A grant for a directory does not cover its name without the "/".
            if (e.code().equals("forbidden") && TargetChecks.holds(() -> isDirectory(path))) {
                return true;
            }
            throw e;
        }
        if (!isDirectory(path)) {
            throw notFound(path);
        }
        return true;
    }

    /** Whether a volume is mountable. Empty if the user may not see its settings. */
    Optional<Boolean> isMountable(String volume) {
        try {
            return Optional.of(api.volumes().get(volume).mountable());
        } catch (ApiException e) {
            if (e instanceof ApiException.Unavailable) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Warns if a path that names a file also names a directory. */
    public void warnIfAlsoDirectory(RemotePath file, Consumer<String> warn) {
        if (TargetChecks.holds(() -> isDirectory(file))) {
            warn.accept(describeNamesakes(file));
        }
    }

    static String describeNamesakes(RemotePath file) {
        return file + " is both a file and a directory; write " + file.directory() + " for the directory";
    }

    public static Failure notFound(RemotePath path) {
        return Failure.of(ExitCode.NOT_FOUND, "there is no " + path);
    }

    /**
     * Visits the entries below a directory in the order of their keys.
     *
     * @param recursive whether to visit everything; otherwise a subdirectory is one entry
     */
    public void forEach(RemotePath directory, boolean recursive, Visitor visitor) throws IOException {
        FilesClient files = directory.files(api);
        String prefix = directory.directory().key();
        visitAll(recursive ? files.listAll(prefix) : files.list(prefix), visitor);
    }

    /** Visits the entries of one directory that a policy does not hide. Only for showing them; see {@link FilesClient#listVisible}. */
    public void forEachVisible(RemotePath directory, Runnable onOmission, Visitor visitor) throws IOException {
        visitAll(directory.files(api).listVisible(directory.directory().key(), onOmission), visitor);
    }

    private static void visitAll(Stream<FileInfo> entries, Visitor visitor) throws IOException {
        for (Iterator<FileInfo> all = entries.iterator(); all.hasNext(); ) {
            visitor.visit(all.next());
        }
    }

    private FileListing page(RemotePath prefix, boolean withContents, String after, int limit) {
        return prefix.files(api).page(new FilesClient.Query(prefix.key(), true, withContents, after, limit));
    }
}
