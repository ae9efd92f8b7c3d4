package io.moorage.api.s3.object;

import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.api.history.SnapshotPath;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Acl;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectKeys;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlWriter;
import io.moorage.client.CallOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ListVersionsResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** ListObjects, ListObjectsV2 and ListObjectVersions. Thread-safe. */
public final class ObjectListings {

    /** Serves ListObjects. */
    public void list(S3Exchange exchange, Bucket bucket) {
        ListParameters parameters = ListParameters.of(exchange, "max-keys");
        String marker = exchange.query("marker").orElse("");
        exchange.respond(200, document(bucket, parameters, marker, page(exchange, bucket, parameters, marker)));
    }

    static XmlDocument document(Bucket bucket, ListParameters parameters, String marker, ListResponse page) {
        return xml -> xml.root("ListBucketResult", () -> {
            xml.text("Name", bucket.name());
            xml.text("Prefix", parameters.encode(parameters.prefix()));
            xml.text("Marker", parameters.encode(marker));
            // Without a delimiter AWS omits NextMarker: clients continue after the last key.
            if (page.getTruncated() && !parameters.delimiter().isEmpty()) {
                xml.text("NextMarker", parameters.encode(ObjectKeys.shown(page.getNextStartAfter())));
            }
            writePage(xml, bucket, parameters, page, true);
        });
    }

    /** Serves ListObjectsV2. */
    public void listV2(S3Exchange exchange, Bucket bucket) {
        ListParameters parameters = ListParameters.of(exchange, "max-keys");
        Optional<String> token = exchange.query("continuation-token");
        String startAfter = exchange.query("start-after").orElse("");
        ListResponse page = page(
                exchange,
                bucket,
                parameters,
                token.map(ObjectListings::decodeToken).orElse(startAfter));
        boolean fetchOwner =
                exchange.query("fetch-owner").filter("true"::equals).isPresent();
        exchange.respond(200, documentV2(bucket, parameters, token, startAfter, page, fetchOwner));
    }

    static XmlDocument documentV2(
            Bucket bucket,
            ListParameters parameters,
            Optional<String> token,
            String startAfter,
            ListResponse page,
            boolean fetchOwner) {
        return xml -> xml.root("ListBucketResult", () -> {
            xml.text("Name", bucket.name());
            xml.text("Prefix", parameters.encode(parameters.prefix()));
            if (!startAfter.isEmpty()) {
                xml.text("StartAfter", parameters.encode(startAfter));
            }
            xml.optional("ContinuationToken", token);
            if (page.getTruncated()) {
                xml.text("NextContinuationToken", encodeToken(page.getNextStartAfter()));
            }
            xml.text("KeyCount", page.getEntriesCount() + page.getCommonPrefixesCount());
            writePage(xml, bucket, parameters, page, fetchOwner);
        });
    }

    /** @param after lists keys and common prefixes after this one; empty: from the first */
    private static ListResponse page(S3Exchange exchange, Bucket bucket, ListParameters parameters, String marker) {
        if (parameters.max() == 0) {
            return ListResponse.getDefaultInstance();
        }
        String after = parameters.entryKeyOf(marker);
        VolumeStore store = bucket.store();
        CallOptions call = bucket.options();
        if (call.asOfVersion() != 0) {
            return SnapshotPath.of(parameters.prefix(), call)
                    .list(store::list, parameters.delimiter(), after, parameters.max());
        }
        ListResponse page = store.list(parameters.prefix(), parameters.delimiter(), after, parameters.max(), call);
        boolean showsSnapshots = SnapshotPath.listsNames(parameters.prefix(), parameters.delimiter())
                && exchange.http().authorizer().sees(bucket.name());
        return showsSnapshots
                ? SnapshotPath.addNames(page, store.history().snapshots(call), after, parameters.max())
                : page;
    }

    private static void writePage(
            XmlWriter xml, Bucket bucket, ListParameters parameters, ListResponse page, boolean withOwner) {
        parameters.writeDelimiter(xml);
        xml.text("MaxKeys", parameters.max());
        parameters.writeEncodingType(xml);
        xml.text("IsTruncated", page.getTruncated());

        for (Entry entry : page.getEntriesList()) {
            StoredObject object = new StoredObject(entry);
            xml.element("Contents", () -> {
                xml.text("Key", parameters.encode(ObjectKeys.shown(entry.getKey())));
                xml.text("LastModified", HttpDates.toXml(object.lastModified()));
                writeContent(xml, object);
                if (withOwner) {
                    Acl.of(bucket, entry).shownOwner(bucket).write(xml, "Owner");
                }
                xml.text("StorageClass", object.storageClass());
            });
        }
        parameters.writeCommonPrefixes(xml, page.getCommonPrefixesList());
    }

    private static void writeContent(XmlWriter xml, StoredObject object) {
        Optional<ObjectChecksum> checksum = object.facts().flatMap(ContentFacts::checksum);
        xml.text("ETag", object.quotedEtag());
        xml.optional("ChecksumAlgorithm", checksum.map(ObjectChecksum::algorithm));
        xml.optional("ChecksumType", checksum.map(ObjectChecksum::type));
        xml.text("Size", object.size());
    }

    private static String encodeToken(String key) {
        return Base64.getUrlEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8));
    }

    private static String decodeToken(String token) {
        try {
            return new String(Base64.getUrlDecoder().decode(token), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw S3Exception.invalidArgument(
                    "The continuation token provided is incorrect", "continuation-token", token);
        }
    }

    /** Serves ListObjectVersions. */
    public void listVersions(S3Exchange exchange, Bucket bucket) {
        ListParameters parameters = ListParameters.of(exchange, "max-keys");
        String keyMarker = exchange.query("key-marker").orElse("");
        String versionMarker = exchange.query("version-id-marker").orElse("");
        if (!versionMarker.isEmpty() && keyMarker.isEmpty()) {
            throw S3Exception.invalidArgument(
                    "A version-id marker cannot be specified without a key marker.",
                    "version-id-marker",
                    versionMarker);
        }
        if (!versionMarker.isEmpty() && !VersionIds.isValid(versionMarker)) {
            throw S3Exception.invalidArgument("Invalid version id specified", "version-id-marker", versionMarker);
        }
        Optional<VersionDetails> details = VersionDetails.askedBy(exchange, bucket, parameters);
        ListVersionsResponse page = ListVersionsResponse.getDefaultInstance();
        if (parameters.max() > 0) {
            String after = versionMarker.isEmpty()
                    ? parameters.entryKeyOf(keyMarker)
                    : ObjectKeys.entryKey(bucket, keyMarker, ObjectKeys.selector(Optional.of(versionMarker)));
            VersionListing listing = new VersionListing(
                    parameters.prefix(),
                    parameters.delimiter(),
                    after,
                    versionNumber(bucket, after, versionMarker),
                    parameters.max(),
                    versionMarker);
            page = bucket.store().versions().listVersions(listing, bucket.options());
        }
        exchange.respond(200, versionsDocument(bucket, parameters, keyMarker, versionMarker, page, details));
    }

    /** Converts a version id to a position, for storage nodes that do not look up ids. 0: the page begins after the key marker. */
    private static long versionNumber(Bucket bucket, String key, String versionId) {
        if (versionId.isEmpty()) {
            return 0;
        }
        if (versionId.equals(ObjectKeys.NULL_VERSION)) {
            return bucket.store()
                    .versions()
                    .find(key, VersionedStore.nullVersion(), bucket.options())
                    .entry()
                    .map(Entry::getVersion)
                    .orElse(Long.MAX_VALUE);
        }
        long position = VersionIds.position(versionId);
        return position == 0 ? Long.MAX_VALUE : position;
    }

    static XmlDocument versionsDocument(
            Bucket bucket,
            ListParameters parameters,
            String keyMarker,
            String versionMarker,
            ListVersionsResponse page) {
        return versionsDocument(bucket, parameters, keyMarker, versionMarker, page, Optional.empty());
    }

    private static XmlDocument versionsDocument(
            Bucket bucket,
            ListParameters parameters,
            String keyMarker,
            String versionMarker,
            ListVersionsResponse page,
            Optional<VersionDetails> details) {
        Set<String> entryKeys = page.getVersionsList().stream()
                .map(version -> version.getEntry().getKey())
                .filter(key -> !key.equals(ObjectKeys.shown(key)))
                .collect(Collectors.toSet());
        return xml -> xml.root("ListVersionsResult", () -> {
            xml.text("Name", bucket.name());
            xml.text("Prefix", parameters.encode(parameters.prefix()));
            xml.text("KeyMarker", parameters.encode(keyMarker));
            xml.text("VersionIdMarker", versionMarker);
            if (page.getTruncated()) {
                xml.text("NextKeyMarker", parameters.encode(ObjectKeys.shown(page.getNextKeyMarker())));
                xml.text("NextVersionIdMarker", nextVersionMarker(page));
            }
            xml.text("MaxKeys", parameters.max());
            parameters.writeDelimiter(xml);
            parameters.writeEncodingType(xml);
            xml.text("IsTruncated", page.getTruncated());
            for (EntryVersion version : page.getVersionsList()) {
                StoredObject object = new StoredObject(version.getEntry());
                xml.element(object.isDeleteMarker() ? "DeleteMarker" : "Version", () -> {
                    xml.text(
                            "Key",
                            parameters.encode(
                                    ObjectKeys.shown(version.getEntry().getKey())));
                    xml.text("VersionId", object.versionId());
                    // The file with the content of a key that ends with "/" has superseded its marker.
                    xml.text(
                            "IsLatest",
                            version.getLatest()
                                    && !entryKeys.contains(
                                            ObjectKeys.fileOf(version.getEntry().getKey())));
                    xml.text("LastModified", HttpDates.toXml(object.lastModified()));
                    if (!object.isDeleteMarker()) {
                        writeContent(xml, object);
                        xml.text("StorageClass", object.storageClass());
                        details.ifPresent(asked -> asked.write(xml, object));
                    }
                    Acl.of(bucket, version.getEntry()).shownOwner(bucket).write(xml, "Owner");
                });
            }
            parameters.writeCommonPrefixes(xml, page.getCommonPrefixesList());
        });
    }

    /** The id of the last version on the page; empty if the page ends with a common prefix. */
    private static String nextVersionMarker(ListVersionsResponse page) {
        long marker = page.getNextVersionMarker();
        if (marker == 0) {
            return "";
        }
        return page.getVersionsList().stream()
                .map(EntryVersion::getEntry)
                .filter(entry -> entry.getVersion() == marker)
                .findFirst()
                .map(entry -> new StoredObject(entry).versionId())
                .orElse(Long.toUnsignedString(marker));
    }
}
