package io.moorage.client;

import io.moorage.protocol.v1.ByteRange;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ListVersionsResponse;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Part;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Retention;
import io.moorage.protocol.v1.VersionSelector;
import java.util.List;
import java.util.Optional;

/**
 * The versions of a volume's entries, and what an object store needs beyond files: composing parts, attributes, locks.
 *
 * <p>Semantics are those of Amazon S3 (docs.aws.amazon.com/AmazonS3/latest/userguide/Versioning.html and
 * .../object-lock.html); a bucket is a volume. Calls block and retry within their deadline; a write that
 * is retried takes effect once. Every method throws {@link MoorageException}. Thread-safe.
 */
public interface VersionedStore {
    /**
     * How to join parts into one entry. Immutable.
     *
     * @param key of the new entry
     * @param directory that has the parts: begins with U+0001 and ends with "/"; it is deleted with everything in it
     * @param parts 1 to 10,000, in order, each with its expected version; together at most 65,536 extents and 5 TiB
     * @param contentType may be empty
     * @param metadata user metadata, in any order, with unique names
     * @param attributes what an API front end (S3, REST) stores with an entry: in any order, with unique names, at most
     *     16 KiB
     * @param digests of the whole content, if known
     * @param lock default instance = none
     * @param precondition about the present entry of {@code key}, checked when the command is applied
     * @param posix of a file that comes from a mountable volume; default instance = none
     */
    record ComposeOptions(
            String key,
            String directory,
            List<Part> parts,
            String contentType,
            List<MetadataItem> metadata,
            List<MetadataItem> attributes,
            List<Digest> digests,
            ObjectLock lock,
            Precondition precondition,
            PosixFields posix) {

        /** Without POSIX fields. */
        public ComposeOptions(
                String key,
                String directory,
                List<Part> parts,
                String contentType,
                List<MetadataItem> metadata,
                List<MetadataItem> attributes,
                List<Digest> digests,
                ObjectLock lock,
                Precondition precondition) {
            this(
                    key,
                    directory,
                    parts,
                    contentType,
                    metadata,
                    attributes,
                    digests,
                    lock,
                    precondition,
                    PosixFields.getDefaultInstance());
        }
    }

    /**
     * How to copy one file within a volume. Immutable.
     *
     * @param from key of the source
     * @param version of the source
     * @param range part of the source; empty = all
     * @param to key of the copy; may be {@code from}
     * @param metadata empty = content type and metadata of the source
     * @param attributes empty = those of the source; see {@link ComposeOptions}
     * @param digests empty = those of the source, or none if only a part is copied
     * @param lock of the copy; default instance = none. The lock of the source is never copied
     * @param source precondition about the version that is copied
     * @param target precondition about the present entry of {@code to}
     * @param posix default instance = those of the source
     */
    record CopyOptions(
            String from,
            VersionSelector version,
            Optional<ByteRange> range,
            String to,
            Optional<UserMetadata> metadata,
            Optional<List<MetadataItem>> attributes,
            List<Digest> digests,
            ObjectLock lock,
            Precondition source,
            Precondition target,
            PosixFields posix) {

        /** With the POSIX fields of the source. */
        public CopyOptions(
                String from,
                VersionSelector version,
                Optional<ByteRange> range,
                String to,
                Optional<UserMetadata> metadata,
                Optional<List<MetadataItem>> attributes,
                List<Digest> digests,
                ObjectLock lock,
                Precondition source,
                Precondition target) {
            this(
                    from,
                    version,
                    range,
                    to,
                    metadata,
                    attributes,
                    digests,
                    lock,
                    source,
                    target,
                    PosixFields.getDefaultInstance());
        }

        /** @param contentType may be empty @param items in any order, with unique names */
        public record UserMetadata(String contentType, List<MetadataItem> items) {}
    }

    /** How to store the marker of a directory. @param key ends with "/"; the others are as in {@link ComposeOptions} */
    record DirectoryOptions(
            String key,
            String contentType,
            List<MetadataItem> metadata,
            List<MetadataItem> attributes,
            Precondition precondition,
            PosixFields posix) {

        /** Without POSIX fields. */
        public DirectoryOptions(
                String key,
                String contentType,
                List<MetadataItem> metadata,
                List<MetadataItem> attributes,
                Precondition precondition) {
            this(key, contentType, metadata, attributes, precondition, PosixFields.getDefaultInstance());
        }
    }

    /**
     * Which versions to list. Immutable.
     *
     * @param prefix of the keys
     * @param delimiter "" = none
     * @param keyMarker only keys after this one; "" = from the first
     * @param versionMarker continues within {@code keyMarker}, with its versions older than this one; 0 = skips the key
     * @param limit 1 to 1000, for versions and common prefixes together; a page may be shorter and says whether it is
     *     the last
     * @param versionIdMarker the id of the version that {@code versionMarker} stands for, which may be deleted by now; "" = none
     */
    record VersionListing(
            String prefix, String delimiter, String keyMarker, long versionMarker, int limit, String versionIdMarker) {
        public VersionListing(String prefix, String delimiter, String keyMarker, long versionMarker, int limit) {
            this(prefix, delimiter, keyMarker, versionMarker, limit, "");
        }
    }

    /** Selects a version by its number ({@link Entry#getVersion()}). */
    static VersionSelector version(long number) {
        return VersionSelector.newBuilder().setVersion(number).build();
    }

    /** Selects the version that was not written while versioning was enabled. */
    static VersionSelector nullVersion() {
        return VersionSelector.newBuilder().setNullVersion(true).build();
    }

    /** Selects the newest version. */
    static VersionSelector newest() {
        return VersionSelector.getDefaultInstance();
    }

    /**
     * Result of a lookup.
     *
     * @param entry without its extents; empty if there is no such key or version. Of kind DELETE_MARKER if one was
     *     selected
     * @param deleteMarker the newest version, if it is a delete marker and therefore {@code entry} is empty
     */
    record Found(Optional<Entry> entry, Optional<Entry> deleteMarker) {}

    /** Looks up a version of a key. */
    Found find(String key, VersionSelector version, CallOptions call);

    /** Opens a version for reading; empty if there is none. A delete marker is an entry without bytes. */
    Optional<EntryReader> open(String key, VersionSelector version, CallOptions call);

    /**
     * Lists one page: keys in byte order, and the versions of each key from the newest to the oldest.
     *
     * @throws MoorageException INVALID_ARGUMENT if the call options ask for a past state, or a parameter is out of
     *     range
     */
    ListVersionsResponse listVersions(VersionListing listing, CallOptions call);

    /**
     * Deletes one version permanently. If it was the newest, the version before it becomes the key's current entry, and
     * is the result's {@code entry} or {@code delete_marker}. {@code previous} is the deleted version; {@code replaced}
     * is unset if there was none.
     *
     * @throws MoorageException LOCKED if a retention or legal hold protects the version
     */
    EntryChange deleteVersion(String key, VersionSelector version, boolean bypassGovernance, CallOptions call);

    /** Deletes only the marker of a directory, not the entries below it; does nothing if there is none. */
    EntryChange deleteDirectoryMarker(String key, Precondition precondition, CallOptions call);

    /** Creates or replaces the marker of a directory. */
    EntryChange putDirectory(DirectoryOptions options, CallOptions call);

    /**
     * Changes attributes of a version in place.
     *
     * @param set in any order, with unique names
     * @param remove names to remove before {@code set}
     * @throws MoorageException NOT_FOUND; TOO_LARGE if the attributes exceed 16 KiB
     */
    EntryChange setAttributes(
            String key,
            VersionSelector version,
            List<MetadataItem> set,
            List<String> remove,
            Precondition precondition,
            CallOptions call);

    /**
     * Changes the retention of a version.
     *
     * @throws MoorageException NOT_FOUND; LOCKED if the new retention would be weaker than the present one
     */
    EntryChange setRetention(
            String key, VersionSelector version, Retention retention, boolean bypassGovernance, CallOptions call);

    /** Changes the legal hold of a version. @throws MoorageException NOT_FOUND */
    EntryChange setLegalHold(String key, VersionSelector version, boolean hold, CallOptions call);

    /**
     * Joins parts into one entry and deletes the directory of the parts, atomically and without copying data.
     *
     * @throws MoorageException NOT_FOUND if a part does not exist; CONFLICT if it has another version than expected;
     *     PRECONDITION_FAILED about the target
     */
    EntryChange compose(ComposeOptions options, CallOptions call);

    /** Copies a file or a part of it by sharing its extents. @return the new entry */
    Entry copy(CopyOptions options, CallOptions call);
}
