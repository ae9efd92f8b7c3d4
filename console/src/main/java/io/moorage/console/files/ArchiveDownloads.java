package io.moorage.console.files;

import com.google.common.base.Utf8;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HeldMemory;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.client.NamedLimit;
import io.moorage.console.signin.Logins;
import io.moorage.console.web.ShellLine;
import io.moorage.console.web.Visit;
import io.moorage.console.web.Words;
import io.moorage.protocol.memory.MemoryLimit;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.FileListing;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.NullMarked;

/**
 * Streams a {@link Selection} as a ZIP archive. Each file is read by the request that downloads it alone, with the user's rights at that time.
 *
 * <p>No file is ever left out. The files are listed before the first byte is sent, so most failures get an error page. After that, a failure
 * closes the connection before the last chunk of HTTP, and the archive lacks its central directory. Thread-safe.
 */
@NullMarked
public final class ArchiveDownloads {
    /** These two limit the memory of a download, because an archive ends with a list of all its names. */
    private static final int MAX_ENTRIES = 10_000;

    private static final int MAX_PATH_BYTES = 2 << 20;

    /**
     * The heap of an archive that waits for its client: one block of a file, and the buffers of the ZIP stream and of Jetty. Its deflater
     * takes as much again outside the heap.
     */
    private static final int BUFFER_BYTES = 192 << 10;

    /** The heap of the records of one member, here and in the ZIP stream. Both also hold its name, which may take two bytes for each letter. */
    private static final int MEMBER_BYTES = 400;

    private record ArchiveMember(FileAddress address, Instant modifiedAt) {}

    /** The members of one archive, and the memory that it holds. */
    private static final class Members {
        private final Map<String, ArchiveMember> byPath = new LinkedHashMap<>();
        private final HeldMemory memory;
        private final String user;
        private long pathBytes;

        Members(HeldMemory memory, String user) {
            this.memory = memory;
            this.user = user;
        }

        void add(FileAddress address, Instant modifiedAt) {
            if (byPath.put(address.path(), new ArchiveMember(address, modifiedAt)) == null) {
                pathBytes += Utf8.encodedLength(address.path());
            }
        }

        /** Refuses an archive that is too large, or for which the server has no memory now. */
        void reserve(FileAddress directory) {
            if (byPath.size() > MAX_ENTRIES || pathBytes > MAX_PATH_BYTES) {
                throw new Problem(
                        413,
                        "too-large",
                        "an archive holds at most " + Words.number(MAX_ENTRIES) + " files and folders, with "
                                + Words.bytes(MAX_PATH_BYTES) + " of names; select fewer, or run "
                                + ShellLine.of("moorage get -r", directory.text(), "DIRECTORY"));
            }
            memory.growTo(BUFFER_BYTES + (long) MEMBER_BYTES * byPath.size() + 4 * pathBytes, user, Duration.ZERO);
        }
    }

    private final NamedLimit limit = NamedLimit.of(MemoryLimit.ARCHIVES, "downloads of archives");
    private final Logins logins;

    public ArchiveDownloads(Logins logins) {
        this.logins = logins;
    }

    public void send(Visit visit) throws IOException {
        Selection selection = Selection.of(visit, "item");
        HttpServletResponse response = visit.exchange().context().res();
        HeldMemory memory = new HeldMemory(limit);
        try {
            write(visit, selection.directory(), list(visit, selection, memory), response);
        } catch (IOException | RuntimeException e) {
            if (!response.isCommitted()) {
                response.resetBuffer();
                response.setHeader("Content-Disposition", null);
                response.setHeader("Transfer-Encoding", null);
            }
            throw e;
        } finally {
            memory.release();
        }
    }

    private static List<ArchiveMember> list(Visit visit, Selection selection, HeldMemory memory) throws IOException {
        Members members = new Members(memory, visit.exchange().share());
        members.reserve(selection.directory());
        for (FileAddress item : selection.items()) {
            try {
                if (item.isDirectory()) {
                    addDirectory(visit, item, members);
                } else {
                    members.add(item, head(visit, item));
                    members.reserve(item.parent());
                }
            } catch (Problem e) {
                throw Selection.naming(item, e);
            }
        }
        return List.copyOf(members.byPath.values());
    }

    private static void addDirectory(Visit visit, FileAddress directory, Members members) throws IOException {
        String after = "";
        do {
            FileListing page =
                    visit.api().get(directory.rest("recursive", "true", "startAfter", after), FileListing.class);
            if (after.isEmpty() && page.items().isEmpty() && !page.truncated()) {
                throw Problem.notFound("this folder no longer exists; reload the page");
            }
            for (FileInfo entry : page.items()) {
                FileAddress address = directory.withPath(entry.key());
                members.add(address, Objects.requireNonNullElseGet(entry.modifiedAt(), Instant::now));
                if (!address.isDirectory() && !visit.may(Permission.READ, address.scope())) {
                    // An ACL or a tag may still allow the read, so the API decides.
                    try {
                        head(visit, address);
                    } catch (Problem e) {
                        throw Selection.naming(address, e);
                    }
                }
            }
            members.reserve(directory);
            after = page.truncated() ? page.next() : "";
        } while (!after.isEmpty());
    }

    /** Checks that a file can be read, and returns when it was modified. */
    private static Instant head(Visit visit, FileAddress file) throws IOException {
        try {
            return Instant.parse(
                    FileFacts.of(visit.api().call(read(visit, "HEAD", file))).modifiedAt());
        } catch (Problem e) {
            // The answer to a HEAD has no message.
            throw e.status() == 403
                    ? Problem.forbidden(
                            "a file of the archive may not be read",
                            "you may not read this file; ask an administrator for access")
                    : e;
        }
    }

    private static InternalRequest read(Visit visit, String method, FileAddress file) {
        return visit.api().request(method, FileTransfers.source(file, ""));
    }

    private void write(Visit visit, FileAddress directory, List<ArchiveMember> members, HttpServletResponse response)
            throws IOException {
        List<String> names = ArchiveNames.of(members.stream()
                .map(member -> member.address.path().substring(directory.path().length()))
                .toList());
        response.setContentType("application/zip");
        response.setHeader("Content-Disposition", FileTransfers.attachment(directory.name() + ".zip"));
        if (visit.exchange().context().protocol().equals("HTTP/1.1")) {
            // nginx sends "Connection: close". Jetty would then use no chunks, and a failure would look like the end.
            response.setHeader("Transfer-Encoding", "chunked");
        }
        try (ExplicitlyFinishedZip zip = new ExplicitlyFinishedZip(response.getOutputStream())) {
            for (int i = 0; i < members.size(); i++) {
                ZipEntry entry = new ZipEntry(names.get(i));
                entry.setLastModifiedTime(FileTime.from(members.get(i).modifiedAt));
                zip.putNextEntry(entry);
                if (!entry.isDirectory()) {
                    copy(visit, members.get(i).address, zip);
                }
            }
            zip.finish();
        }
    }

    private void copy(Visit visit, FileAddress file, OutputStream zip) throws IOException {
        if (!logins.resume(visit)) {
            throw new Problem(401, "unauthenticated", "the login has ended; sign in again");
        }
        try {
            visit.api().stream(read(visit, "GET", file), zip);
        } catch (Problem e) {
            // A late failure goes to the server's log, which must not have the names of an encrypted volume.
            throw visit.exchange().context().res().isCommitted()
                    ? new Problem(e.status(), "item-failed", "a file of the archive failed with status " + e.status())
                    : Selection.naming(file, e);
        }
    }

    /** Does not compress. Closing it only frees memory, whereas its superclass would make a valid archive of a failed download. */
    private static final class ExplicitlyFinishedZip extends ZipOutputStream {
        ExplicitlyFinishedZip(OutputStream out) {
            super(out);
            setLevel(Deflater.NO_COMPRESSION);
            buf = new byte[16 << 10];
        }

        @Override
        public void close() {
            def.end();
        }
    }
}
