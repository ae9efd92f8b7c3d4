package io.moorage.api.files;

import io.javalin.http.Context;
import io.moorage.api.errors.Problem;
import io.moorage.api.history.SnapshotPath;
import io.moorage.api.history.StateSelector;
import io.moorage.api.history.StateSelector.SelectedKey;
import io.moorage.api.http.ByteRange;
import io.moorage.api.http.EntryPath;
import io.moorage.api.http.HttpDates;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.api.volumes.VisibleListing;
import io.moorage.client.EntryReader;
import io.moorage.client.volume.VolumeStore.UnreadableEntries;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.sdk.model.CheckReport;
import io.moorage.sdk.model.FileListing;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** GET and HEAD of files, lists of directories, and the list of files that have lost bytes. */
public final class FileReads {
    /** Types that can contain scripts: HTML, SVG, XML, JavaScript. Browsers save such files instead of opening them. */
    private static final Pattern ACTIVE = Pattern.compile("html|xml|script", Pattern.CASE_INSENSITIVE);

    private final AuthorizedVolumes volumes;
    private final ObjectFields objects;

    public FileReads(AuthorizedVolumes volumes, ObjectFields objects) {
        this.volumes = volumes;
        this.objects = objects;
    }

    public void get(HttpExchange exchange) throws IOException {
        EntryPath path = EntryPath.ofFile(exchange);
        if (path.key().isEmpty() || path.key().endsWith("/")) {
            list(exchange, path);
            return;
        }
        SelectedKey file = new StateSelector(volumes, exchange, path.volume()).select(path.key());
        try (EntryReader reader = volumes.store(exchange, path.volume())
                .open(file.key(), file.call())
                .orElseThrow(path::notFound)) {
            send(exchange, reader);
        }
    }

    public void head(HttpExchange exchange) {
        EntryPath path = EntryPath.ofFile(exchange);
        SelectedKey file = new StateSelector(volumes, exchange, path.volume()).select(path.key());
        Entry entry = volumes.store(exchange, path.volume())
                .stat(file.key(), file.call())
                .orElseThrow(path::notFound);
        Context context = exchange.context();
        setHeaders(context, entry);
        if (entry.getKind() == EntryKind.ENTRY_KIND_DIRECTORY || isToBeSent(context, entry)) {
            context.res().setContentLengthLong(entry.getSize());
            setStoredDigest(context, entry, "Want-Repr-Digest", "Repr-Digest");
            setStoredDigest(context, entry, "Want-Content-Digest", "Content-Digest");
        }
    }

    private static void send(HttpExchange exchange, EntryReader reader) throws IOException {
        Context context = exchange.context();
        Entry entry = reader.entry();
        EncryptedEntries.refuse(entry);
        setHeaders(context, entry);
        if (!isToBeSent(context, entry)) {
            return;
        }
        long size = entry.getSize();
        Optional<ByteRange> range = EntityConditions.allowsRange(context, entry)
                ? ByteRange.parse(context.header("Range"), size)
                : Optional.empty();
        if (range.isPresent() && range.get().length() == 0) {
            throw new Problem(
                            416,
                            "range-not-satisfiable",
                            "the file has " + size + " bytes, none of them in the range '" + context.header("Range")
                                    + "'")
                    .header("Content-Range", range.get().contentRange(size));
        }
        long offset = range.map(ByteRange::offset).orElse(0L);
        long length = range.map(ByteRange::length).orElse(size);
        setDigest(context, reader, "Want-Repr-Digest", "Repr-Digest", 0, size);
        setDigest(context, reader, "Want-Content-Digest", "Content-Digest", offset, length);
        range.ifPresent(part -> {
            context.status(206);
            context.header("Content-Range", part.contentRange(size));
        });
        exchange.download(reader, offset, length);
    }

    /** Evaluates the request's conditions. If they forbid to send the content, the response is complete. */
    private static boolean isToBeSent(Context context, Entry entry) {
        return switch (EntityConditions.ofRead(context, entry)) {
            case SEND -> true;
            case NOT_MODIFIED -> {
                context.status(304);
                yield false;
            }
            case FAILED ->
                throw new Problem(412, "precondition-failed", "the entry has version " + entry.getVersion())
                        .withCurrentVersion(entry.getVersion());
        };
    }

    private static void setHeaders(Context context, Entry entry) {
        context.header("ETag", EntityConditions.etag(entry));
        context.header("Accept-Ranges", "bytes");
        if (entry.getColdBytes() > 0) {
            context.header("X-Moorage-Cold-Bytes", Long.toString(entry.getColdBytes()));
        }
        context.header("X-Moorage-Version", Long.toString(entry.getVersion()));
        // A gateway may drop Content-Length, or set it to the length of a body that was cut short.
        context.header("X-Moorage-Size", Long.toString(entry.getSize()));
        context.header("Last-Modified", HttpDates.toHeader(Instant.ofEpochMilli(entry.getModifiedAtMs())));
        for (MetadataItem item : entry.getMetadataList()) {
            context.header(
                    "X-Moorage-Meta-" + item.getName(),
                    URLEncoder.encode(item.getValue(), StandardCharsets.UTF_8).replace("+", "%20"));
        }
        String type = EntryJson.contentType(entry);
        context.contentType(type);
        if (ACTIVE.matcher(type).find()) {
            context.header("Content-Disposition", "attachment");
        }
    }

    private static void setStoredDigest(Context context, Entry entry, String wantHeader, String header) {
        Digests.preferred(context, wantHeader)
                .ifPresent(algorithm -> Digests.stored(entry, algorithm)
                        .ifPresent(value -> context.header(header, Digests.header(algorithm, value))));
    }

    /** Sets a digest that the client asks for. One that is not stored costs an additional read of the bytes, before they are sent. */
    private static void setDigest(
            Context context, EntryReader reader, String wantHeader, String header, long offset, long length)
            throws IOException {
        Optional<String> algorithm = Digests.preferred(context, wantHeader);
        if (algorithm.isEmpty()) {
            return;
        }
        boolean whole = length == reader.entry().getSize();
        Optional<byte[]> stored = whole ? Digests.stored(reader.entry(), algorithm.get()) : Optional.empty();
        byte[] value;
        if (stored.isPresent()) {
            value = stored.get();
        } else {
            MessageDigest digest = Digests.newDigest(algorithm.get());
            try (OutputStream sink = new DigestOutputStream(OutputStream.nullOutputStream(), digest)) {
                reader.transferTo(offset, length, sink);
            }
            value = digest.digest();
        }
        context.header(header, Digests.header(algorithm.get(), value));
    }

    private void list(HttpExchange exchange, EntryPath path) throws IOException {
        String prefix = Optional.ofNullable(exchange.queryOrNull("prefix")).orElse(path.key());
        String delimiter = exchange.flag("recursive")
                ? ""
                : Optional.ofNullable(exchange.queryOrNull("delimiter")).orElse("/");
        String startAfter = exchange.query("startAfter");
        int limit = exchange.queryNumber("limit", 1000, 1, 1000);
        boolean withContents = exchange.flag("contents");
        if (withContents && !delimiter.isEmpty()) {
            throw Problem.invalid("contents=true cannot have the delimiter '" + delimiter + "'; add recursive=true");
        }
        boolean omitsDenied = exchange.flag("omitDenied");
        if (omitsDenied && !delimiter.equals("/")) {
            throw Problem.invalid("omitDenied=true lists one directory, so it cannot have "
                    + (delimiter.isEmpty()
                            ? "recursive=true or an empty delimiter"
                            : "the delimiter '" + delimiter + "'")
                    + "; remove one of them");
        }
        StateSelector selector = new StateSelector(volumes, exchange, path.volume());
        VisibleListing visible = volumes.visibleListing(exchange, path.volume());
        ListedContents.Page listed = withContents
                ? new ListedContents(volumes, exchange, path.volume()).list(prefix, startAfter, limit)
                : new ListedContents.Page(
                        omitsDenied
                                ? selector.list(visible::list, prefix, delimiter, startAfter, limit)
                                : selector.list(prefix, delimiter, startAfter, limit),
                        Map.of());
        ListResponse page = listed.listing();
        String root = selector.snapshotPath(prefix).map(SnapshotPath::root).orElse("");
        exchange.json(
                200,
                new FileListing(
                        prefix,
                        delimiter,
                        page.getEntriesList().stream()
                                .map(entry -> EntryJson.of(
                                        entry,
                                        listed.contents().get(entry.getKey()),
                                        objects.shown(
                                                entry,
                                                exchange.authorizer(),
                                                path.volume(),
                                                entry.getKey().substring(root.length()))))
                                .toList(),
                        page.getCommonPrefixesList(),
                        page.getTruncated(),
                        page.getNextStartAfter(),
                        omitsDenied ? visible.hasOmitted() : null));
    }

    /** Lists files of which no replica has all bytes. */
    public void unreadable(HttpExchange exchange) throws IOException {
        String volume = exchange.pathParam("volume");
        String directory = exchange.queryOrNull("directory");
        UnreadableEntries page = directory == null
                ? volumes.store(exchange, volume).unreadable(exchange.query("startAfter"))
                : volumes.unreadableIn(exchange, volume, directory, exchange.query("startAfter"));
        exchange.json(
                200,
                new CheckReport.Unreadable(
                        page.entries().stream().map(FileReads::unreadable).toList(),
                        !page.next().isEmpty(),
                        page.next(),
                        page.silent(),
                        page.kept().stream()
                                .map(kept ->
                                        new CheckReport.DamagedVersion(unreadable(kept.getEntry()), kept.getWhere()))
                                .toList()));
    }

    private static CheckReport.DamagedFile unreadable(Entry entry) {
        return new CheckReport.DamagedFile(
                entry.getKey(),
                entry.getSize(),
                entry.getVersion(),
                entry.getExtentsList().stream().mapToLong(Extent::getLength).sum());
    }
}
