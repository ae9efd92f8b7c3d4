package io.moorage.mover.importing;

import com.google.common.base.Strings;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.mover.importing.SourceVersion.ListedDetails;
import io.moorage.objectstore.S3Source;
import io.moorage.objectstore.S3Source.SourceReply;
import io.moorage.objectstore.S3Source.SourceRequest;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.StoreLimits;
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

/** Reads the pages of one listing. A page never ends within a key. Immutable. */
@NullMarked
record ListingPages(ImportBucket bucket, String prefix, boolean isMinio, boolean byDirectory) {
    /** The versions of a key are held in memory, because they are listed from the newest and written from the oldest. */
    static final int MAX_VERSIONS = 50_000;

    private static final String STAND_IN = "import-delete-marker";

    /**
     * @param parameters with which the listing continues
     * @param held the versions of the previous page's last key, newest first
     */
    record PagePosition(Map<String, String> parameters, List<SourceVersion> held) {
        static final PagePosition START = new PagePosition(Map.of(), List.of());
    }

    /**
     * @param keys the versions of each key, oldest first. More than {@link #MAX_VERSIONS} mean that some are left out
     * @param isTrusted whether the store is known to list all versions, and in their true order
     */
    record ListedPage(
            List<List<SourceVersion>> keys, List<String> directories, boolean isTrusted, Optional<PagePosition> next) {}

    ListedPage fetch(S3Source source, PagePosition position) throws IOException {
        SourceReply reply = request(source, position, isMinio);
        SourceXml document;
        try {
            document = SourceXml.parse(reply.body(), "List");
        } catch (IOException e) {
            // MinIO uses the names of metadata as names of elements, also those that XML forbids.
            document = SourceXml.parse(request(source, position, false).body(), "List");
        }

        boolean isOrdered = isMinio
                || reply.header("X-Moorage-Answer").isPresent()
                || reply.header("Server").equals(Optional.of("AmazonS3"));
        try {
            return page(source, document, position, isOrdered);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IOException(
                    "the listing of bucket " + bucket.getName() + " cannot be used: " + Reasons.foreign(e.getMessage()),
                    e);
        }
    }

    private SourceReply request(S3Source source, PagePosition position, boolean withDetails) throws IOException {
        Map<String, String> query = new HashMap<>(position.parameters);
        query.put("encoding-type", "url");
        query.putAll(bucket.getVersioned() ? Map.of("versions", "") : Map.of("list-type", "2"));
        if (!prefix.isEmpty()) {
            query.put("prefix", prefix);
        }
        if (byDirectory) {
            query.put("delimiter", "/");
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

    private ListedPage page(S3Source source, SourceXml document, PagePosition position, boolean isOrdered)
            throws IOException {
        if (document.name().equals("ListBucketResult") == bucket.getVersioned()
                || !document.text("IsTruncated").matches("true|false")) {
            throw new IllegalArgumentException("it is not the kind of listing that was asked for");
        }
        boolean isEncoded = document.text("EncodingType").equalsIgnoreCase("url");
        Map<String, Map<String, SourceVersion>> byKey = new LinkedHashMap<>();
        List<SourceVersion> listed = new ArrayList<>();
        List<String> directories = new ArrayList<>();
        for (SourceXml item : document.children()) {
            switch (item.name()) {
                case "Contents", "Version", "DeleteMarker" -> listed.add(version(item, isEncoded));
                case "CommonPrefixes" ->
                    item.children()
                            .forEach(name ->
                                    directories.add(isEncoded ? PercentCoding.decodeQuery(name.text()) : name.text()));
                default -> {}
            }
        }
        directories.removeIf(name -> name.equals(prefix) || name.equals(position.parameters.get("key-marker")));
        if (directories.stream()
                .anyMatch(name ->
                        !byDirectory || !name.startsWith(prefix) || name.length() > StoreLimits.MAX_KEY_BYTES)) {
            throw new IllegalArgumentException("it has directories that were not asked for");
        }
        // A store begins a key again if the version at which its page ended is gone.
        boolean beginsAgain = !position.held.isEmpty()
                && listed.stream()
                        .anyMatch(version ->
                                version.key().equals(position.held.getFirst().key())
                                        && version.isLatest()
                                        && (isOrdered || !version.isNull()));
        (beginsAgain ? List.<SourceVersion>of() : position.held).forEach(version -> add(byKey, version));
        listed.forEach(version -> add(byKey, version));
        Optional<PagePosition> next = Optional.empty();
        if (document.text("IsTruncated").equals("true")) {
            Map<String, String> parameters = continuation(document, isEncoded);
            Optional<String> lastKey = Optional.ofNullable(parameters.get("key-marker"))
                    .filter(byKey::containsKey)
                    .or(() -> byKey.keySet().stream().reduce((first, second) -> second));
            next = Optional.of(new PagePosition(
                    parameters,
                    lastKey.map(byKey::remove)
                            .map(held -> List.copyOf(held.values()))
                            .orElse(List.of())));
        }
        List<List<SourceVersion>> keys = new ArrayList<>();
        for (Map<String, SourceVersion> versions : byKey.values()) {
            keys.add(withStandIn(source, oldestFirst(source, new ArrayList<>(versions.values()), isOrdered)));
        }
        return new ListedPage(keys, directories, isOrdered, next);
    }

    private static void add(Map<String, Map<String, SourceVersion>> byKey, SourceVersion version) {
        Map<String, SourceVersion> versions = byKey.computeIfAbsent(version.key(), key -> new LinkedHashMap<>());

        if (versions.size() <= MAX_VERSIONS) {
            versions.putIfAbsent(version.id(), version);
        }
    }

    /**
     * Adds a delete marker to a key whose versions are all noncurrent, because the copy would make the newest one current. A Moorage has
     * such keys after a restore that has ended early.
     */
    private List<SourceVersion> withStandIn(S3Source source, List<SourceVersion> versions) throws IOException {
        SourceVersion newest = versions.getLast();
        if (newest.isMarker()
                || versions.stream().anyMatch(SourceVersion::isLatest)
                || new SourceObjects(source, bucket).currentId(newest.key()).isPresent()) {
            return versions;
        }
        List<SourceVersion> hidden = new ArrayList<>(versions);
        // The source may have the marker of an earlier import.
        long earlier = versions.stream()
                .filter(version -> version.id().startsWith(STAND_IN))
                .count();
        hidden.add(SourceVersion.standIn(newest.key(), STAND_IN + (earlier == 0 ? "" : "-" + earlier)));
        return hidden;
    }

    /** Other stores may list markers apart from versions. SeaweedFS also calls a null version the latest, whatever has followed it. */
    private List<SourceVersion> oldestFirst(S3Source source, List<SourceVersion> versions, boolean isOrdered)
            throws IOException {
        List<SourceVersion> latest =
                versions.stream().filter(SourceVersion::isLatest).toList();
        if (!isOrdered && (latest.size() > 1 || versions.stream().anyMatch(SourceVersion::isMarker))) {
            if (latest.size() > 1) {
                Optional<String> current = new SourceObjects(source, bucket)
                        .currentId(versions.getFirst().key());
                latest = latest.stream()
                        .filter(version -> current.map(version.id()::equals).orElse(version.isMarker()))
                        .toList();
            }
            List<SourceVersion> newest = latest;
            versions.sort(Comparator.<SourceVersion, Boolean>comparing(newest::contains)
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
