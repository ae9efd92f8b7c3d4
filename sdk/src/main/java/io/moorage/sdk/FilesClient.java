package io.moorage.sdk;

import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.internal.LocalFiles;
import io.moorage.sdk.internal.PartQuota;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.model.FileBatch;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.FileListing;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The files of one volume. A key that ends with "/" is a directory. Each write is atomic, and takes effect once however often it is retried.
 * A failure of a local file or stream is an {@link UncheckedIOException}. Thread-safe.
 */
@NullMarked
public final class FilesClient {
    private static final Pattern VERSION_OF_ETAG = Pattern.compile("\"(\\d{1,18})(-[0-9a-f]+)?\"");

    private static final String CURSOR = "X-Moorage-Cursor";

    /** {@link #put} sends up to so many bytes in one request, however long that takes. */
    public static final long MAX_UNSPLIT_BYTES = 16 << 20;

    /** The server answers only at the end of a part, and pauses within a part while it has other requests. */
    private static final Duration TREE_SILENCE = Duration.ofMinutes(30);

    /**
     * Asks for one page of keys.
     *
     * @param recursive false to get each subdirectory as one common prefix
     * @param withContents whether small files come with their contents; needs {@code recursive}
     * @param limit 1 to 1000
     */
    public record Query(String prefix, boolean recursive, boolean withContents, String startAfter, int limit) {}

    private final RetryingClient http;
    private final VolumeView view;

    FilesClient(RetryingClient http, VolumeView view) {
        this.http = http;
        this.view = view;
    }

    /** Returns the files as a snapshot has them. They can be read, and copied to the present. */
    public FilesClient inSnapshot(String name) {
        return new FilesClient(http, view.in("snapshot", name));
    }

    /** Returns the files as of a moment in the volume's history window. */
    public FilesClient at(Instant moment) {
        return new FilesClient(http, view.in("at", moment));
    }

    /** Returns a client whose reads are strong, quorum or eventual, instead of the volume's default. */
    public FilesClient withConsistency(String level) {
        return new FilesClient(http, view.reading(level));
    }

    private ApiRequest request(String method, String key) {
        return view.request(method, "/files/" + ApiRequest.encodeKey(key));
    }

    private ApiRequest write(String method, String key) {
        return request(method, key).onceIn(view.volume());
    }

    public FileInfo put(String key, byte[] content) {
        return put(key, RequestBody.of(content), WriteOptions.NONE);
    }

    /** Streams a file of any size. */
    public FileInfo put(String key, Path file) {
        return put(key, RequestBody.of(file), WriteOptions.NONE);
    }

    /**
     * Creates or replaces a file. If a {@linkplain RequestBody#isSeekable seekable} body would need more than about 25 s, it is sent in parts,
     * and a retry repeats only one of them. Parts stay if the program dies, as those of {@link #putInParts} do.
     *
     * @throws ApiException.ConditionFailed if the options have a condition that does not hold
     */
    public FileInfo put(String key, RequestBody content, WriteOptions options) {
        Function<RequestBody, FileInfo> whole = body -> putWhole(key, body, options);
        // One request is authenticated once, but a token may expire between parts.
        if (!ResumableUpload.suits(content, options) || http.settings().hasFixedToken()) {
            return whole.apply(content);
        }
        return new ResumableUpload(
                        whole, partUpload(key, options), bytes -> hasRoomForParts(key, bytes), System::nanoTime)
                .store(content);
    }

    private FileInfo putWhole(String key, RequestBody content, WriteOptions options) {
        return http.send(options.applyTo(write("PUT", key)).body(content), FileInfo.class);
    }

    private PartUpload partUpload(String key, WriteOptions options) {
        return new PartUpload(
                http, write("POST", key), options, body -> putWhole(key, body, options), PartUpload.MAX_HELD_BYTES);
    }

    private boolean hasRoomForParts(String key, long bytes) {
        return PartQuota.hasRoom(
                () -> find(key), () -> new VolumesClient(http).get(view.volume()), OptionalLong.of(bytes));
    }

    /**
     * Stores a stream of up to 1.9 TiB as {@link #put} does, in parts that are each retried by themselves. It holds up to three parts in memory, of
     * 8 MiB at first, and of up to 32 MiB. After about 64 GiB, each part waits in a temporary file instead. The file appears only when it is whole. Does not close the stream.
     *
     * <p>The parts are a multipart upload of S3, which stays if the program dies.
     */
    public FileInfo putInParts(String key, InputStream content, WriteOptions options) {
        return partUpload(key, options).store(content);
    }

    /** Appends to a file, and creates it if it is missing. Of the options it takes the condition and the content type. */
    public FileInfo append(String key, RequestBody content, WriteOptions options) {
        if (!Set.of("Content-Type", "If-Match").containsAll(options.headers().keySet())) {
            throw ApiErrors.invalid("an append cannot set " + options.headers().keySet()
                    + "; give only a condition and a content type");
        }
        return http.send(
                options.applyTo(write("POST", key).query("op", "append")).body(content), FileInfo.class);
    }

    /**
     * Stores many small files with one request. Each has a result of its own, and takes effect once. Files that a rate limit refuses are
     * sent again, unless the retry time is zero.
     */
    public List<FileBatch.Result> putAll(List<FileBatch.Item> files) {
        return http.putBatch(view.request("POST", "/batch").onceInStepsIn(view.volume()), files, response -> {
            List<FileBatch.Result> results =
                    ApiClient.parse(response, FileBatch.Results.class).results();
            return response.mayBeRepetition()
                    ? results.stream().map(FileBatch.Result::ofRepetition).toList()
                    : results;
        });
    }

    /** Reads a whole file into memory. */
    public byte[] read(String key) {
        try (FileStream in = open(key)) {
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Streams a file to a path, which it replaces when all bytes have arrived. A replaced file keeps its permissions. A pipe, a device or
     * /dev/stdout is not replaced, but gets the bytes as they arrive.
     */
    public void get(String key, Path target) {
        try (FileStream in = open(key)) {
            LocalFiles.write(target, in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Opens a file.
     *
     * @throws ApiException.NotFound if there is none
     */
    public FileStream open(String key) {
        return open(key, 0, Long.MAX_VALUE);
    }

    /** Opens a range of a file. The stream is shorter if the file ends before the range does. */
    public FileStream open(String key, long offset, long length) {
        return open(key, offset, length, null);
    }

    /**
     * Opens a range of the file if it has this version.
     *
     * @throws ApiException.ConditionFailed if it has another one
     */
    public FileStream open(String key, long offset, long length, @Nullable Long version) {
        return open(key, offset, length, version, null);
    }

    /**
     * Opens a range of the file if it has this {@link FileInfo#etag}.
     *
     * @throws ApiException.ConditionFailed if it has another one
     */
    public FileStream openIfMatch(String key, long offset, long length, String etag) {
        Matcher version = VERSION_OF_ETAG.matcher(etag);
        if (!version.matches()) {
            throw ApiErrors.invalid("etag '" + etag + "' is not one of Moorage; pass the etag of a FileInfo unchanged");
        }
        return open(key, offset, length, Long.valueOf(version.group(1)), version.group(2) == null ? null : etag);
    }

    private FileStream open(String key, long offset, long length, @Nullable Long version, @Nullable String etag) {
        if (key.isEmpty() || key.endsWith("/")) {
            throw ApiErrors.invalid("'" + key + "' names a directory; list it, or name a file");
        }
        if (offset < 0 || length < 0) {
            throw ApiErrors.invalid(
                    "the range of " + length + " bytes at " + offset + " is negative; give 0 or more for both");
        }
        return new FileStream(http, request("GET", key), offset, length, version, etag);
    }

    /** Describes the file, or the directory that was created, with exactly this key. Needs the right to list it. */
    public Optional<FileInfo> find(String key) {
        return page(new Query(key, true, false, "", 1)).items().stream()
                .filter(first -> first.key().equals(key))
                .findFirst();
    }

    /** Lists everything whose key begins with a prefix, in byte order. */
    public Stream<FileInfo> listAll(String prefix) {
        return list(prefix, true);
    }

    /** Lists the files and subdirectories of a directory, in the order of their keys. A directory that was created lists itself first. */
    public Stream<FileInfo> list(String directory) {
        return list(prefixOf(directory), false);
    }

    /**
     * Lists a directory for a person. Where {@link #list(String)} is refused because a policy denies some names, this leaves them out.
     * So do not copy or delete by its result.
     *
     * @param onOmission runs for each page that lacks a name
     */
    public Stream<FileInfo> listVisible(String directory, Runnable onOmission) {
        return entries(after -> {
            FileListing page = http.send(
                    listing(new Query(prefixOf(directory), false, false, after, 1000))
                            .query("omitDenied", true),
                    FileListing.class);
            if (Boolean.TRUE.equals(page.omitted())) {
                onOmission.run();
            }
            return page;
        });
    }

    private static String prefixOf(String directory) {
        return directory.isEmpty() || directory.endsWith("/") ? directory : directory + "/";
    }

    private Stream<FileInfo> list(String prefix, boolean recursive) {
        return entries(after -> page(new Query(prefix, recursive, false, after, 1000)));
    }

    private static Stream<FileInfo> entries(Function<String, FileListing> pageAfter) {
        return Pages.stream(after -> {
            FileListing page = pageAfter.apply(after);
            List<FileInfo> items = new ArrayList<>(page.items());
            if (!page.commonPrefixes().isEmpty()) {
                page.commonPrefixes().forEach(key -> items.add(FileInfo.ofImpliedDirectory(key)));
                items.sort(Comparator.comparing(FileInfo::key));
            }
            return new Pages.Page<>(items, page.truncated() ? page.next() : "");
        });
    }

    public FileListing page(Query query) {
        return http.send(listing(query), FileListing.class);
    }

    private ApiRequest listing(Query query) {
        return request("GET", "")
                .query("prefix", query.prefix())
                .query("recursive", query.recursive())
                .query("contents", query.withContents() ? true : null)
                .query("startAfter", query.startAfter())
                .query("limit", query.limit());
    }

    /** Deletes a file or an empty directory. Returns whether it existed. */
    public boolean delete(String key) {
        return delete(key, WriteOptions.NONE);
    }

    /** Deletes a file if the condition of the options holds. */
    public boolean delete(String key, WriteOptions condition) {
        try {
            http.run(condition.applyTo(write("DELETE", key)));
            return true;
        } catch (ApiException.NotFound e) {
            if (e.code().equals("not-found")) {
                return false;
            }
            throw e;
        }
    }

    /**
     * Deletes a directory with everything in it, in steps that each take effect once. Its key ends with "/". Counts the entries.
     */
    public long deleteTree(String directory) {
        if (directory.isEmpty()) {
            throw ApiErrors.invalid(
                    "the directory is empty text; name one, or call deleteAll to empty the whole volume");
        }
        if (!directory.endsWith("/")) {
            throw ApiErrors.invalid("'" + directory + "' does not name a directory; add '/' to it");
        }
        return deleteBelow(directory);
    }

    /** Deletes every file and key of the volume, as {@link #deleteTree} does for a directory. */
    public long deleteAll() {
        return deleteBelow("");
    }

    private long deleteBelow(String prefix) {
        long deleted = 0;
        for (String cursor = "start"; !cursor.isEmpty(); ) {
            try {
                DeletedPart part = deletePart(prefix, cursor);
                deleted += part.entries();
                cursor = part.cursor();
            } catch (ApiException e) {
                throw deleted == 0 ? e : ApiErrors.withEffect(e, true);
            }
        }
        return deleted;
    }

    /** The cursor is empty after the last part. */
    private record DeletedPart(long entries, String cursor) {}

    private DeletedPart deletePart(String prefix, String cursor) {
        ApiRequest request = request("DELETE", prefix)
                .query("recursive", "once")
                .header(CURSOR, cursor)
                .maxSilence(TREE_SILENCE)
                .onceInStepsIn(view.volume());
        return http.call(
                request,
                response -> new DeletedPart(
                        ApiClient.parse(response, FileListing.Deleted.class).deleted(),
                        response.header(CURSOR).orElse("")));
    }

    /** Renames a file, or a directory if both keys end with "/", atomically. Counts the entries. */
    public long move(String from, String to, boolean overwrites) {
        return http.send(transfer("move", from, to, overwrites), FileListing.Transferred.class)
                .entries();
    }

    /** Copies as {@link #move} renames, without moving bytes. The source may be in an earlier state. */
    public long copy(String from, String to, boolean overwrites) {
        return http.send(transfer("copy", from, to, overwrites), FileListing.Transferred.class)
                .entries();
    }

    private ApiRequest transfer(String operation, String from, String to, boolean overwrites) {
        return write("POST", from).query("op", operation).query("to", to).query("overwrite", overwrites);
    }
}
