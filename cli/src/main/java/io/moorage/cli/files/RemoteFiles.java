package io.moorage.cli.files;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.JsonText;
import io.moorage.cli.rest.ApiClient;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.cli.rest.SinkSubscriber;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.PosixMetadata;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.util.Base64;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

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

        public static Entry of(JsonNode json) {
            Map<String, String> metadata = new TreeMap<>();
            json.path("metadata")
                    .properties()
                    .forEach(field ->
                            metadata.put(field.getKey(), field.getValue().asText()));
            JsonNode posix = json.path("posix");
            if (posix.isObject()) {
                metadata.put(PosixMetadata.MTIME, posix.path("mtime").asText());
            }
            if (!posix.path("modeInherited").asBoolean(true)) {
                String mode = posix.path("mode").asText();
                // Of a file only the last three digits: a fetched program must not run as the user who fetched it.
                metadata.put(
                        PosixMetadata.MODE,
                        posix.path("type").asText().equals("directory")
                                ? mode
                                : mode.replaceFirst("^0[0-7]([0-7]{3})$", "0$1"));
            }
            String digest = json.path("digests").path("sha-256").asText("");
            return new Entry(
                    json.path("key").asText(),
                    json.path("kind").asText().equals("directory"),
                    json.path("size").asLong(),
                    json.path("etag").asText(""),
                    metadata,
                    digest.isEmpty()
                            ? Optional.empty()
                            : Optional.of(Base64.getDecoder().decode(digest)),
                    posix.path("type").asText(),
                    Ownership.of(json));
        }
    }

    /** Takes an entry as the API describes it. */
    @FunctionalInterface
    public interface Visitor {
        void visit(JsonNode entry) throws IOException;
    }

    /** So many files of 4 KiB fill a page. */
    private static final int PAGE_WITH_CONTENTS = 256;

    private final ApiClient api;

    public RemoteFiles(ApiClient api) {
        this.api = api;
    }

    /** Finds the entry with exactly this key. */
    public Optional<JsonNode> find(RemotePath path) {
        JsonNode entry = first(path).path("items").path(0);
        return entry.path("key").asText().equals(path.key()) ? Optional.of(entry) : Optional.empty();
    }

    /** Whether there is a directory of that name. It may exist only because there is something in it. */
    public boolean isDirectory(RemotePath path) {
        return path.isVolume()
                || (path.mayBeDirectory()
                        && !first(path.directory()).path("items").isEmpty());
    }

    /** Whether a path names a directory rather than a file. @throws Failure if there is neither */
    public boolean requireDirectoryOrFile(RemotePath path) {
        if (!path.isDirectory() && find(path).isPresent()) {
            return false;
        }
        if (!isDirectory(path)) {
            throw notFound(path);
        }
        return true;
    }

    /** Whether a volume is mountable. Empty if the user may not see its settings. */
    Optional<Boolean> isMountable(String volume) {
        try {
            return Optional.of(api.get("/storage/volumes/" + PercentCoding.encodePath(volume))
                    .path("mountable")
                    .asBoolean());
        } catch (Failure e) {
            if (e.exitCode() == ExitCode.UNAVAILABLE) {
                throw e;
            }
            return Optional.empty();
        }
    }

    public static Failure notFound(RemotePath path) {
        return Failure.of(ExitCode.NOT_FOUND, "there is no " + path);
    }

    /**
     * Returns a page with the first entry whose key starts with this one. The key itself sorts before all longer ones.
     */
    private JsonNode first(RemotePath prefix) {
        return api.get(
                prefix.withKey("").url("recursive=true", "limit=1", "prefix=" + PercentCoding.encode(prefix.key())));
    }

    /**
     * Visits the entries below a directory in the order of their keys.
     *
     * @param recursive whether to visit everything; otherwise a subdirectory is one entry, {"key":…,"kind":"directory"}
     */
    public void forEach(RemotePath directory, boolean recursive, Visitor visitor) throws IOException {
        String base = directory.directory().url("recursive=" + recursive, "startAfter=");
        visitPages(after -> api.get(base + PercentCoding.encode(after)), visitor);
    }

    /**
     * Visits everything below a directory in the order of the keys. Small files may have their {@code content}; API servers of earlier
     * releases ignore the request for it.
     *
     * @param wantsContents asked before each page
     */
    void forEachWithContents(RemotePath directory, BooleanSupplier wantsContents, Visitor visitor) throws IOException {
        visitPages(
                after -> {
                    String url = directory
                            .directory()
                            .url(
                                    "recursive=true",
                                    "contents=" + wantsContents.getAsBoolean(),
                                    "limit=" + PAGE_WITH_CONTENTS,
                                    "startAfter=" + PercentCoding.encode(after));
                    ByteArrayOutputStream body = new ByteArrayOutputStream();
                    // Unlike ApiClient.get, this counts arriving bytes as progress: under a rate limit a page can take
                    // minutes.
                    api.call(() -> ApiRequest.of("GET", url), (response, activity) -> {
                        body.reset();
                        return new SinkSubscriber(Channels.newChannel(body)::write, activity);
                    });
                    return JsonText.parse(body.toByteArray());
                },
                visitor);
    }

    private interface Pages {
        JsonNode after(String key) throws IOException;
    }

    private static void visitPages(Pages pages, Visitor visitor) throws IOException {
        String after = "";
        JsonNode page;
        do {
            page = pages.after(after);
            visitInOrder(page, visitor);
            after = page.path("next").asText();
        } while (page.path("truncated").asBoolean());
    }

    /** Merges the two sorted lists of a page: entries, and the common prefixes that stand for subdirectories. */
    private static void visitInOrder(JsonNode page, Visitor visitor) throws IOException {
        Iterator<JsonNode> items = page.path("items").iterator();
        Iterator<JsonNode> prefixes = page.path("commonPrefixes").iterator();
        JsonNode item = nextOrNull(items);
        JsonNode prefix = nextOrNull(prefixes);
        while (item != null || prefix != null) {
            if (prefix == null || item != null && item.path("key").asText().compareTo(prefix.asText()) <= 0) {
                visitor.visit(item);
                item = nextOrNull(items);
            } else {
                visitor.visit(JsonNodeFactory.instance
                        .objectNode()
                        .put("key", prefix.asText())
                        .put("kind", "directory")
                        .put("size", 0));
                prefix = nextOrNull(prefixes);
            }
        }
    }

    private static JsonNode nextOrNull(Iterator<JsonNode> nodes) {
        return nodes.hasNext() ? nodes.next() : null;
    }
}
