package io.moorage.api.s3.multipart;

import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.lifecycle.UploadDirectory;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.body.ChecksumFields;
import io.moorage.api.s3.bucket.Acl;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.http.Owner;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlWriter;
import io.moorage.api.s3.multipart.Upload.ChecksumChoice;
import io.moorage.api.s3.object.ListParameters;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ListResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** ListParts and ListMultipartUploads. Thread-safe. */
public final class UploadLists {
    /** Appended to a prefix, it sorts after every key with that prefix. */
    private static final String LAST = Character.toString(Character.MAX_CODE_POINT);

    /** Serves ListParts. */
    public void parts(S3Exchange exchange, Bucket bucket) {
        Upload upload = Upload.require(exchange, bucket);
        ListParameters parameters = ListParameters.of(exchange, "max-parts");
        int marker = exchange.head()
                .query()
                .integer("part-number-marker", 0, Integer.MAX_VALUE)
                .orElse(0);
        List<Entry> parts = new ArrayList<>();
        boolean truncated = false;
        if (parameters.max() > 0 && marker < Upload.MAX_PARTS) {
            ListResponse page = listAfter(upload, Upload.partName(marker), parameters.max());
            parts.addAll(parts(upload, page));
            // What follows the page may be only the upload's record, which sorts after all parts.
            truncated = page.getTruncated()
                    && !parts.isEmpty()
                    && !parts(upload, listAfter(upload, partName(upload, parts.get(parts.size() - 1)), 1))
                            .isEmpty();
        }
        upload.setAbortHeaders(exchange);
        exchange.respond(200, partsDocument(upload, parameters, marker, parts, truncated));
    }

    private static ListResponse listAfter(Upload upload, String name, int limit) {
        return upload.bucket()
                .store()
                .hidden()
                .list(
                        upload.directory(),
                        "",
                        upload.directory() + name,
                        limit,
                        upload.bucket().options());
    }

    private static List<Entry> parts(Upload upload, ListResponse page) {
        return page.getEntriesList().stream()
                .filter(entry -> !partName(upload, entry).equals(Upload.RECORD))
                .toList();
    }

    private static String partName(Upload upload, Entry part) {
        return part.getKey().substring(upload.directory().length());
    }

    static XmlDocument partsDocument(
            Upload upload, ListParameters parameters, int marker, List<Entry> parts, boolean truncated) {
        return xml -> xml.root("ListPartsResult", () -> {
            xml.text("Bucket", upload.bucket().name());
            xml.text("Key", parameters.encode(upload.key()));
            xml.text("UploadId", upload.id());
            writeOwnerAndClass(xml, upload);
            xml.text("PartNumberMarker", marker);
            if (truncated) {
                xml.text("NextPartNumberMarker", Integer.parseInt(partName(upload, parts.get(parts.size() - 1))));
            }
            xml.text("MaxParts", parameters.max());
            xml.text("IsTruncated", truncated);
            writeChecksum(xml, upload);
            for (Entry entry : parts) {
                StoredObject part = new StoredObject(entry);
                xml.element("Part", () -> {
                    xml.text("PartNumber", Integer.parseInt(partName(upload, entry)));
                    xml.text("LastModified", HttpDates.toXml(part.lastModified()));
                    xml.text("ETag", part.quotedEtag());
                    part.facts()
                            .flatMap(ContentFacts::checksum)
                            .ifPresent(checksum -> ChecksumFields.writeValue(xml, checksum));
                    xml.text("Size", part.size());
                });
            }
        });
    }

    private static void writeOwnerAndClass(XmlWriter xml, Upload upload) {
        Owner.of(upload.owner()).write(xml, "Initiator");
        Acl.of(upload.bucket(), upload.record().entry())
                .shownOwner(upload.bucket())
                .write(xml, "Owner");
        xml.text("StorageClass", upload.record().storageClass());
    }

    private static void writeChecksum(XmlWriter xml, Upload upload) {
        xml.optional("ChecksumAlgorithm", upload.checksum().map(ChecksumChoice::algorithm));
        xml.optional("ChecksumType", upload.checksum().map(ChecksumChoice::type));
    }

    /** One page of ListMultipartUploads. The markers are those of the last upload or common prefix on it. */
    static final class UploadPage {
        final List<Upload> uploads = new ArrayList<>();
        final List<String> commonPrefixes = new ArrayList<>();
        String nextKeyMarker = "";
        String nextIdMarker = "";
        boolean truncated;
    }

    /** Serves ListMultipartUploads. */
    public void uploads(S3Exchange exchange, Bucket bucket) {
        ListParameters parameters = ListParameters.of(exchange, "max-uploads");
        String keyMarker = exchange.query("key-marker").orElse("");
        String idMarker = exchange.query("upload-id-marker").orElse("");
        UploadPage page = new UploadPage();
        if (parameters.max() > 0) {
            walk(bucket, parameters.prefix(), keyMarker, idMarker, parameters.delimiter(), found -> {
                if (page.uploads.size() + page.commonPrefixes.size() == parameters.max()) {
                    page.truncated = true;
                    return false;
                }
                if (found.isCommonPrefix()) {
                    page.commonPrefixes.add(found.key());
                } else {
                    // Empty if the upload was completed or aborted in the meantime.
                    Upload.find(bucket, found.key(), found.id()).ifPresent(page.uploads::add);
                }
                page.nextKeyMarker = found.key();
                page.nextIdMarker = found.id();
                return true;
            });
        }
        exchange.respond(200, uploadsDocument(bucket, parameters, keyMarker, idMarker, page));
    }

    static XmlDocument uploadsDocument(
            Bucket bucket, ListParameters parameters, String keyMarker, String idMarker, UploadPage page) {
        return xml -> xml.root("ListMultipartUploadsResult", () -> {
            xml.text("Bucket", bucket.name());
            xml.text("KeyMarker", parameters.encode(keyMarker));
            xml.text("UploadIdMarker", idMarker);
            if (page.truncated) {
                xml.text("NextKeyMarker", parameters.encode(page.nextKeyMarker));
                xml.text("NextUploadIdMarker", page.nextIdMarker);
            }
            xml.text("Prefix", parameters.encode(parameters.prefix()));
            parameters.writeDelimiter(xml);
            parameters.writeEncodingType(xml);
            xml.text("MaxUploads", parameters.max());
            xml.text("IsTruncated", page.truncated);
            for (Upload upload : page.uploads) {
                xml.element("Upload", () -> {
                    xml.text("Key", parameters.encode(upload.key()));
                    xml.text("UploadId", upload.id());
                    writeOwnerAndClass(xml, upload);
                    xml.text("Initiated", HttpDates.toXml(upload.initiated()));
                    writeChecksum(xml, upload);
                });
            }
            parameters.writeCommonPrefixes(xml, page.commonPrefixes);
        });
    }

    /** An incomplete upload, or a common prefix of several keys. @param id empty for a common prefix */
    private record Found(String key, String id) {
        boolean isCommonPrefix() {
            return id.isEmpty();
        }
    }

    /**
     * Visits incomplete uploads in the order of their keys, and of their ids for the same key.
     *
     * @param keyMarker begins after this key; with an idMarker, after that upload of the key. Empty: from the first
     * @param delimiter rolls up keys into common prefixes; empty: none
     * @param visitor returns false to stop
     */
    private static void walk(
            Bucket bucket,
            String prefix,
            String keyMarker,
            String idMarker,
            String delimiter,
            Predicate<Found> visitor) {
        VolumeStore store = bucket.store().hidden();
        String root = UploadDirectory.ROOT;
        if (!idMarker.isEmpty()
                && keyMarker.startsWith(prefix)
                && !walkKey(store, root, keyMarker, idMarker, visitor)) {
            return;
        }
        boolean afterCommonPrefix = !delimiter.isEmpty() && keyMarker.endsWith(delimiter);
        String after = keyMarker.isEmpty()
                ? ""
                : root + keyMarker + (afterCommonPrefix ? "" : UploadDirectory.SEPARATOR) + LAST;
        while (true) {
            // Directories are named KEY U+0001 ID: listed with U+0001 as the delimiter, each key appears once.
            ListResponse page = store.list(
                    root + prefix, UploadDirectory.SEPARATOR, after, ListParameters.MAX_PAGE, CallOptions.DEFAULT);
            String skipTo = "";
            for (String common : page.getCommonPrefixesList()) {
                String key = common.substring(root.length(), common.length() - UploadDirectory.SEPARATOR.length());
                int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
                if (at >= 0) {
                    String commonPrefix = key.substring(0, at + delimiter.length());
                    if (!visitor.test(new Found(commonPrefix, ""))) {
                        return;
                    }
                    skipTo = root + commonPrefix + LAST;
                    break;
                }
                if (!walkKey(store, root, key, "", visitor)) {
                    return;
                }
            }
            if (skipTo.isEmpty() && !page.getTruncated()) {
                return;
            }
            after = skipTo.isEmpty() ? page.getNextStartAfter() : skipTo;
        }
    }

    /** Visits the uploads of one key. @return false if the visitor stopped */
    private static boolean walkKey(
            VolumeStore store, String root, String key, String idMarker, Predicate<Found> visitor) {
        String directory = root + key + UploadDirectory.SEPARATOR;
        String after = idMarker.isEmpty() ? "" : directory + idMarker + "/";
        ListResponse page;
        do {
            page = store.list(directory, "/", after, ListParameters.MAX_PAGE, CallOptions.DEFAULT);
            for (String common : page.getCommonPrefixesList()) {
                String id = common.substring(directory.length(), common.length() - 1);
                if (!visitor.test(new Found(key, id))) {
                    return false;
                }
            }
            after = page.getNextStartAfter();
        } while (page.getTruncated());
        return true;
    }
}
