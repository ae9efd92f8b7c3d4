package io.moorage.api.s3.bucket;

import com.google.common.base.Utf8;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.Found;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.VersionSelector;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the entry of an object.
 *
 * <p>The store keeps a key that ends with "/" as a directory, which has neither content nor lock. An object of such a key that needs
 * either is the file KEY + U+0001 instead. No key sorts between the two, so listings keep their order. Once that file has a version, it
 * stands for the object, and the directory's marker is deleted.
 */
@NullMarked
public final class ObjectKeys {
    /** Version id of an object that was written while versioning was not enabled. */
    public static final String NULL_VERSION = VersionIds.NULL;

    private ObjectKeys() {}

    /** Returns the key of the file that holds the content of a key that ends with "/". */
    public static String fileOf(String key) {
        return key + S3Target.CONTENT_OF_DIRECTORY;
    }

    /** Whether a key ends with "/", and is short enough to have a {@link #fileOf file}. */
    public static boolean mayHaveFile(String key) {
        return key.endsWith("/") && Utf8.encodedLength(key) < StoreLimits.MAX_KEY_BYTES;
    }

    /** Returns the key of the object that an entry stands for. */
    public static String shown(String entryKey) {
        return ObjectRecords.objectKey(entryKey);
    }

    /** Returns the key of the entry with a version of an object. Reads only for keys that end with "/". */
    public static String entryKey(Bucket bucket, String key, VersionSelector version) {
        if (!mayHaveFile(key)) {
            return key;
        }
        Found file = bucket.store().versions().find(fileOf(key), version, bucket.options());
        return file.entry().isPresent() || file.deleteMarker().isPresent() ? fileOf(key) : key;
    }

    /** Looks up a version of an object. A directory that exists only because of the entries below it is none. */
    public static Found find(Bucket bucket, String key, VersionSelector version) {
        Found found = bucket.store().versions().find(entryKey(bucket, key, version), version, bucket.options());
        return new Found(found.entry().filter(ObjectKeys::isObject), found.deleteMarker());
    }

    /** A directory without a version exists only because entries are below it; no client has stored it as an object. */
    public static boolean isObject(Entry entry) {
        return entry.getKind() != EntryKind.ENTRY_KIND_DIRECTORY || entry.getVersion() != 0;
    }

    /** Deletes the marker of a directory, if there is one, after the file for its content was written or deleted. */
    public static void deleteMarkerBeside(Bucket bucket, String entryKey) {
        String key = shown(entryKey);
        if (!key.equals(entryKey)
                && bucket.store()
                        .stat(key, bucket.options())
                        .filter(ObjectKeys::isObject)
                        .isPresent()) {
            bucket.store().versions().deleteDirectoryMarker(key, Precondition.getDefaultInstance(), bucket.options());
        }
    }

    /**
     * Converts a version id.
     *
     * @param versionId empty: the newest version
     * @throws S3Exception InvalidArgument if the text cannot be a version id
     */
    public static VersionSelector selector(Optional<String> versionId) {
        if (versionId.isEmpty()) {
            return VersionedStore.newest();
        }
        String id = versionId.get();
        if (!VersionIds.isValid(id)) {
            throw S3Exception.invalidArgument("Invalid version id specified", "versionId", id);
        }
        return VersionIds.selector(id);
    }
}
