package io.moorage.cli.files;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.collect.Maps;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.mount.linux.PosixAcls;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.tree.PosixMetadata;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.model.FileInfo;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Fetches files. After a broken connection a download continues at the next byte, with the same
 * version of the file or not at all. Thread-safe.
 */
public final class Download {
    private static final int BUFFER_BYTES = 128 << 10;
    private static final Set<PosixFilePermission> GROUP_BITS = PosixFilePermissions.fromString("---rwx---");

    private final MoorageApi api;
    private final RemoteFiles remote;
    private final Progress progress;
    private final boolean verify;
    private final Cache<Path, Set<PosixFilePermission>> defaultPermissions =
            Caffeine.newBuilder().executor(Runnable::run).maximumSize(1000).build();

    /** @param verify whether to compare the content with the SHA-256 that the server has */
    public Download(MoorageApi api, Progress progress, boolean verify) {
        this.api = api;
        this.remote = new RemoteFiles(api);
        this.progress = progress;
        this.verify = verify;
    }

    /** Returns the entry of a file. @throws Failure if there is none, or it is a directory */
    public RemoteFiles.Entry find(RemotePath path) {
        Optional<FileInfo> found = path.isDirectory() ? Optional.empty() : remote.find(path);
        if (found.isPresent()) {
            return RemoteFiles.Entry.of(found.get());
        }
        if (remote.isDirectory(path)) {
            throw Failure.of(ExitCode.USAGE, path + " is a directory; add -r to fetch everything in it");
        }
        throw RemoteFiles.notFound(path);
    }

    /** Reports what a dry run would write for an entry. */
    void print(RemoteFiles.Entry entry, String path, Path top, TransferRun run, boolean skipExisting)
            throws IOException {
        if (!Stream.of(path.split("/")).allMatch(name -> LocalTree.isFileName(name, top))) {
            run.transfers()
                    .addFailure(entry.key(), Failure.of(ExitCode.FAILED, "no file on this machine can have this path"));
        } else if (entry.isDirectory()
                ? !Files.isDirectory(top.resolve(path))
                : !(skipExisting && isFetched(top.resolve(path), entry))) {
            run.addPlanned("write", top + "/" + path);
        }
    }

    /** Whether a local file already has the content and the time of an entry. */
    public boolean isFetched(Path target, RemoteFiles.Entry entry) throws IOException {
        return Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS) && LocalFile.hasContentOf(target, entry, verify);
    }

    /** @param content in base64, if it came with the listing; else null */
    private record Source(RemotePath path, RemoteFiles.Entry entry, String content) {}

    /** Fetches a listed file, and records the result. */
    void fetch(
            RemotePath path,
            FileInfo listed,
            Path target,
            Transfers transfers,
            LocalOwners owners,
            boolean skipExisting)
            throws IOException {
        Source source = new Source(path, RemoteFiles.Entry.of(listed), listed.content());
        RemoteFiles.Entry entry = source.entry;
        if (skipExisting && isFetched(target, entry)) {
            progress.expect(-entry.size());
            transfers.addSkipped();
            return;
        }
        try {
            toFile(source, target, owners);
            transfers.addDone(entry.size());
        } catch (ApiException.ConditionFailed e) {
            // The file was replaced after the directory was listed.
            RemoteFiles.Entry current = find(source.path);
            toFile(source.path, current, target, owners);
            transfers.addDone(current.size());
        }
    }

    /** Returns the path in a directory that has the name of the source. @throws Failure for a name such as ".." */
    public static Path inDirectory(Path directory, RemotePath source) {
        if (!LocalTree.isFileName(source.name(), directory)) {
            throw Failure.usage("no file on this machine can be named '" + source.name() + "'; write a new name for "
                    + source + " as the target");
        }
        return directory.resolve(source.name());
    }

    /** Fetches a file into a temporary one, which then replaces the target in a single step. */
    public void toFile(RemotePath source, RemoteFiles.Entry entry, Path target, LocalOwners owners) throws IOException {
        toFile(new Source(source, entry, null), target, owners);
    }

    private void toFile(Source source, Path target, LocalOwners owners) throws IOException {
        RemoteFiles.Entry entry = source.entry;
        Path absolute = target.toAbsolutePath();
        if (entry.isLink() ? Files.isDirectory(absolute, LinkOption.NOFOLLOW_LINKS) : Files.isDirectory(absolute)) {
            throw new FileAlreadyExistsException(target.toString(), null, "there is a directory of this name");
        }
        if (!Files.isDirectory(absolute.getParent())) {
            Files.createDirectories(absolute.getParent());
        }
        Path part = TemporaryFiles.reserveIn(absolute.getParent());
        try {
            if (entry.isLink()) {
                ByteArrayOutputStream text = new ByteArrayOutputStream();
                copy(source, text);
                TemporaryFiles.create(
                        () -> LocalFile.createLink(part, text.toString(StandardCharsets.UTF_8), entry.metadata()));
                owners.restore(part, entry.ownership(), target, () -> {});
            } else {
                try (OutputStream out = TemporaryFiles.open(part)) {
                    copy(source, out);
                }
                owners.restore(part, entry.ownership(), target, () -> setAttributes(part, absolute, entry, owners));
            }
            Files.move(part, absolute, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            TemporaryFiles.delete(part);
        }
        progress.fileDone();
    }

    private void setAttributes(Path part, Path target, RemoteFiles.Entry entry, LocalOwners owners) throws IOException {
        Map<String, String> metadata = entry.metadata();
        // The file stays private until its ACL is settled.
        LocalFile.restore(part, Maps.filterKeys(metadata, name -> !PosixMetadata.MODE.equals(name)), false);
        OptionalInt stored = PosixMetadata.mode(metadata, false);
        if (stored.isEmpty()) {
            inheritPermissions(part, target, owners);
        } else {
            LocalFile.setMode(part, OptionalInt.of(keepAcl(part, target, stored.getAsInt(), entry, owners)), 0);
        }
    }

    /**
     * Gives a download the ACL of the file that it replaces, or none if that has none. The group comes with an ACL, unless the download
     * has got its stored one. Returns the mode to set.
     */
    private static int keepAcl(Path part, Path target, int mode, RemoteFiles.Entry entry, LocalOwners owners) {
        if (!Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS)) {
            return mode;
        }
        int safeBits = -1;
        try {
            OptionalInt bits = LocalOwners.safeBits(target, mode);
            if (bits.isPresent()) {
                safeBits = bits.getAsInt() & ~070;
                if (!owners.hasStoredGroup(part, entry.ownership())) {
                    copyGroup(target, part);
                }
                PosixAcls.copy(target, part);
            } else if (LocalOwners.safeBits(part, mode).isPresent()) {
                // The temporary file has inherited the default ACL of its directory.
                safeBits = ~070;
                PosixAcls.copy(target, part);
            }
            return mode;
        } catch (IOException e) {
            owners.reportLostAcl(target, e);
            return mode & safeBits;
        }
    }

    private static void copyGroup(Path from, Path to) throws IOException {
        Object group = Files.getAttribute(from, "unix:gid");
        if (!group.equals(Files.getAttribute(to, "unix:gid"))) {
            Files.setAttribute(to, "unix:gid", group);
        }
    }

    /** Gives a download without a stored mode the permissions of the file that it replaces, or those of a new file. */
    private void inheritPermissions(Path part, Path target, LocalOwners owners) throws IOException {
        Set<PosixFilePermission> permissions = defaultPermissions.getIfPresent(target.getParent());
        if (Files.isRegularFile(target)) {
            permissions = new HashSet<>(Files.getPosixFilePermissions(target));
            try {
                copyGroup(target, part);
                // With an ACL, these bits are its mask, and not the rights of the group.
                if (!Collections.disjoint(permissions, GROUP_BITS)) {
                    PosixAcls.copy(target, part);
                }
            } catch (IOException e) {
                // The rights of the former group or ACL must not pass to other users.
                if (permissions.removeAll(GROUP_BITS)) {
                    owners.reportLostGroupRights(target);
                }
            }
        } else if (permissions == null) {
            permissions = TemporaryFiles.defaultPermissions(target.getParent());
            defaultPermissions.put(target.getParent(), permissions);
        }
        // File systems with fixed modes, such as FAT, may refuse the call.
        if (!permissions.equals(Files.getPosixFilePermissions(part))) {
            Files.setPosixFilePermissions(part, permissions);
        }
    }

    /** Writes a file's content to a stream. */
    public void toStream(RemotePath source, RemoteFiles.Entry entry, OutputStream out) throws IOException {
        copy(new Source(source, entry, null), out);
        out.flush();
    }

    private void copy(Source source, OutputStream out) throws IOException {
        MessageDigest digest = Hashes.newSha256();
        long received = 0;
        byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, source.entry.size() + 1)];
        try (InputStream in = source.content == null
                ? source.entry.open(source.path.files(api), 0)
                : new ByteArrayInputStream(Base64.getDecoder().decode(source.content))) {
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                if (verify) {
                    digest.update(buffer, 0, count);
                }
                out.write(buffer, 0, count);
                received += count;
                progress.moved(count);
            }
        } catch (ApiException.ConditionFailed e) {
            throw ApiErrors.withMessage(e, source.path + " was replaced while it was read; get it again");
        } catch (ApiException.NotFound e) {
            throw e.code().equals("not-found")
                    ? ApiErrors.withMessage(e, source.path + " was removed while it was read")
                    : e;
        }
        check(source.path, source.entry, received, digest);
    }

    private void check(RemotePath source, RemoteFiles.Entry entry, long received, MessageDigest digest) {
        if (received != entry.size()) {
            throw Failure.of(
                    ExitCode.FAILED,
                    source + " has " + entry.size() + " bytes, but " + received + " were received; get it again");
        }
        if (verify
                && entry.sha256().isPresent()
                && !MessageDigest.isEqual(entry.sha256().get(), digest.digest())) {
            throw Failure.of(
                    ExitCode.FAILED,
                    "the received content of " + source + " does not match its SHA-256; get it again, and if the error"
                            + " stays, look at `moorage status`");
        }
    }
}
