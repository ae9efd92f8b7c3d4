package io.moorage.api.files;

import io.moorage.protocol.FileModes;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.PosixFields;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** A file or directory as JSON, and as headers. */
final class EntryJson {
    private EntryJson() {}

    static Map<String, Object> of(Entry entry) {
        Map<String, Object> json = new LinkedHashMap<>();
        boolean directory = entry.getKind() == EntryKind.ENTRY_KIND_DIRECTORY;
        json.put("key", entry.getKey());
        json.put("kind", directory ? "directory" : "file");
        json.put("size", entry.getSize());
        json.put("version", Long.toString(entry.getVersion()));
        json.put("etag", etag(entry));
        if (!directory) {
            json.put("contentType", contentType(entry));
        }
        // Directories that exist only because a key is below them have no version.
        if (entry.getVersion() != 0) {
            json.put("createdAt", Instant.ofEpochMilli(entry.getCreatedAtMs()).toString());
            json.put("modifiedAt", Instant.ofEpochMilli(entry.getModifiedAtMs()).toString());
        }
        Map<String, String> metadata = new LinkedHashMap<>();
        for (MetadataItem item : entry.getMetadataList()) {
            metadata.put(item.getName(), item.getValue());
        }
        json.put("metadata", metadata);
        Map<String, String> digests = new LinkedHashMap<>();
        for (Digest digest : entry.getDigestsList()) {
            digests.put(
                    digest.getAlgorithm(),
                    Base64.getEncoder().encodeToString(digest.getValue().toByteArray()));
        }
        json.put("digests", digests);
        if (entry.hasPosix()) {
            json.put("posix", of(entry.getPosix()));
        }
        return json;
    }

    private static Map<String, Object> of(PosixFields fields) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put(
                "type",
                switch (FileModes.type(fields)) {
                    case FileModes.DIRECTORY -> "directory";
                    case FileModes.LINK -> "symlink";
                    case FileModes.FIFO -> "fifo";
                    case FileModes.SOCKET -> "socket";
                    default -> "file";
                });
        json.put("mode", String.format(Locale.ROOT, "0%03o", fields.getMode() & FileModes.PERMISSION_BITS));
        json.put("modeInherited", fields.getInheritedMode());
        json.put("uid", Integer.toUnsignedLong(fields.getUid()));
        json.put("gid", Integer.toUnsignedLong(fields.getGid()));
        json.put("mtime", FileModes.instant(fields.getModified()).toString());
        Map<String, String> attributes = new LinkedHashMap<>();
        for (ExtendedAttribute each : fields.getAttributesList()) {
            attributes.put(
                    each.getName(),
                    Base64.getEncoder().encodeToString(each.getValue().toByteArray()));
        }
        json.put("attributes", attributes);
        return json;
    }

    /** A strong entity tag (RFC 9110 §8.8.3): a version has one content. */
    static String etag(Entry entry) {
        return "\"" + entry.getVersion() + "\"";
    }

    static String contentType(Entry entry) {
        return entry.getContentType().isEmpty() ? "application/octet-stream" : entry.getContentType();
    }
}
