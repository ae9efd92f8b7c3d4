package io.moorage.mover.importing;

import com.google.common.base.Strings;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.mover.importing.SourceVersion.ListedDetails;
import io.moorage.objectstore.S3Source;
import io.moorage.objectstore.S3Source.SourceReply;
import io.moorage.objectstore.S3Source.SourceRequest;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.ImportBucket;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Lists the keys of a bucket with all their versions, or fails. A page never ends within a key. Immutable. */
@NullMarked
record SourceListing(ImportBucket bucket, String prefix, boolean isMinio) {
    /** The versions of a key are held in memory, because they are listed from the newest and written from the oldest. */
    static final int MAX_VERSIONS = 50_000;

    /**
     * @param parameters with which the listing continues
     * @param held the versions of the previous page's last key, newest first
     */
    record ListingPosition(Map<String, String> parameters, List<SourceVersion> held) {
        static final ListingPosition START = new ListingPosition(Map.of(), List.of());
    }

    /** @param keys the versions of each key, oldest first. More than {@link #MAX_VERSIONS} mean that some are left out */
    record SourcePage(List<List<SourceVersion>> keys, boolean wasEmpty, Optional<ListingPosition> next) {}

    SourcePage fetch(S3Source source, ListingPosition position) throws IOException {
        SourceReply reply = request(source, position, isMinio);
        SourceXml document;
        try {
            document = SourceXml.parse(reply.body(), "List");
        } catch (IOException e) {
            // MinIO uses the names of metadata as names of elements, also those that XML forbids.
            document = SourceXml.parse(request(source, position, false).body(), "List");
        }
        // These stores list markers among versions in their true order. Others may list them apart.
        boolean isOrdered = isMinio
                || reply.header("X-Moorage-Answer").isPresent()
                || reply.header("Server").equals(Optional.of("AmazonS3"));
        try {
            return page(document, position, isOrdered);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IOException(
                    "the listing of bucket " + bucket.getName() + " cannot be used: " + Reasons.foreign(e.getMessage()),
                    e);
        }
    }

    private SourceReply request(S3Source source, ListingPosition position, boolean withDetails) throws IOException {
        Map<String, String> query = new HashMap<>(position.parameters);
        query.put("encoding-type", "url");
        query.putAll(bucket.getVersioned() ? Map.of("versions", "") : Map.of("list-type", "2"));
        if (!prefix.isEmpty()) {
            query.put("prefix", prefix);
        }
        if (withDetails) {
            query.put("metadata", "true");
        }
        SourceRequest request = new SourceRequest(bucket.getName(), "", query);
        SourceReply reply = source.read(request);
        if (!reply.isSuccess()) {
            throw source.refusal(request, reply);
        }
        return reply;
    }

    private SourcePage page(SourceXml document, ListingPosition position, boolean isOrdered) {
        if (document.name().equals("ListBucketResult") == bucket.getVersioned()
                || !document.text("IsTruncated").matches("true|false")) {
            throw new IllegalArgumentException("it is not the kind of listing that was asked for");
        }
        boolean isEncoded = document.text("EncodingType").equalsIgnoreCase("url");
        Map<String, Map<String, SourceVersion>> byKey = new LinkedHashMap<>();
        position.held.forEach(version -> add(byKey, version));
        int listed = 0;
        for (SourceXml item : document.children()) {
            if (item.name().matches("Contents|Version|DeleteMarker")) {
                add(byKey, version(item, isEncoded));
                listed++;
            }
        }
        Optional<ListingPosition> next = Optional.empty();
        if (document.text("IsTruncated").equals("true")) {
            Map<String, String> parameters = continuation(document, isEncoded);
            Optional<String> lastKey = Optional.ofNullable(parameters.get("key-marker"))
                    .filter(byKey::containsKey)
                    .or(() -> byKey.keySet().stream().reduce((first, second) -> second));
            next = Optional.of(new ListingPosition(
                    parameters,
                    lastKey.map(byKey::remove)
                            .map(held -> List.copyOf(held.values()))
                            .orElse(List.of())));
        }
        return new SourcePage(
                byKey.values().stream()
                        .map(versions -> oldestFirst(versions, isOrdered))
                        .toList(),
                listed == 0,
                next);
    }

    /** A store begins a key again if the version at which its page ended is gone. */
    private static void add(Map<String, Map<String, SourceVersion>> byKey, SourceVersion version) {
        Map<String, SourceVersion> versions = byKey.computeIfAbsent(version.key(), key -> new LinkedHashMap<>());
        if (version.isLatest() && versions.values().stream().anyMatch(SourceVersion::isLatest)) {
            versions.clear();
        }
        if (versions.size() <= MAX_VERSIONS) {
            versions.putIfAbsent(version.id(), version);
        }
    }

    private static List<SourceVersion> oldestFirst(Map<String, SourceVersion> listed, boolean isOrdered) {
        List<SourceVersion> versions = new ArrayList<>(listed.values());
        if (!isOrdered && versions.stream().anyMatch(SourceVersion::isMarker)) {
            versions.sort(Comparator.comparing(SourceVersion::isLatest)
                    .thenComparingLong(SourceVersion::modifiedMs)
                    .reversed());
        }
        return versions.reversed();
    }

    private Map<String, String> continuation(SourceXml document, boolean isEncoded) {
        String position = document.text(bucket.getVersioned() ? "NextKeyMarker" : "NextContinuationToken");
        if (position.isEmpty()) {
            throw new IllegalArgumentException("the source cut it short, and did not say where it continues");
        }
        if (!bucket.getVersioned()) {
            return Map.of("continuation-token", position);
        }
        String key = isEncoded ? PercentCoding.decodeQuery(position) : position;
        String version = document.text("NextVersionIdMarker");
        return version.isEmpty() ? Map.of("key-marker", key) : Map.of("key-marker", key, "version-id-marker", version);
    }

    private SourceVersion version(SourceXml item, boolean isEncoded) {
        String key = isEncoded ? PercentCoding.decodeQuery(item.text("Key")) : item.text("Key");
        if (!key.startsWith(prefix)) {
            throw new IllegalArgumentException(
                    "it has the key '" + key + "', which lacks the prefix that was asked for");
        }
        boolean isMarker = item.name().equals("DeleteMarker");
        String id = bucket.getVersioned() ? item.text("VersionId") : "";
        return new SourceVersion(
                key,
                Strings.isNullOrEmpty(id) ? VersionIds.NULL : id,
                isMarker,
                !bucket.getVersioned() || item.text("IsLatest").equals("true"),
                Instant.parse(item.text("LastModified")).toEpochMilli(),
                isMarker ? "" : SourceVersion.unquoted(item.text("ETag")),
                isMarker ? 0 : Long.parseLong(item.text("Size")),
                // Releases of MinIO that list no element Internal may list no tags either.
                item.child("UserMetadata")
                        .filter(any -> isMinio && item.child("Internal").isPresent())
                        .map(metadata -> details(metadata, item)));
    }

    private static ListedDetails details(SourceXml metadata, SourceXml item) {
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        metadata.children().forEach(header -> headers.put(header.name(), header.text()));
        return new ListedDetails(headers, ObjectRecords.decodeTags(item.text("UserTags")));
    }
}
