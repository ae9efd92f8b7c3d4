package io.moorage.client;

import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.TreeChange;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/**
 * The entries of one volume as files. Calls block and retry within their deadline; a write that is retried takes effect
 * once. Every method throws {@link MoorageException}. Thread-safe.
 */
public interface VolumeStore {

    /**
     * A part of the entries whose data is lost, because no replica has a good copy of all their extents.
     *
     * @param entries newest versions in byte order of their keys, with key, version, size, and the extents that no
     *     replica has
     * @param next {@code startAfter} of the next part; "" if this is the last one
     * @param silent node ids of replicas that did not answer and may have the missing extents
     */
    record UnreadableEntries(List<Entry> entries, String next, List<String> silent) {}

    VolumeRef volume();

    /** The versions, parts, attributes and locks of this volume's entries. */
    VersionedStore versions();

    /** The snapshots and other earlier states of this volume. */
    VolumeHistory history();

    /** Reads and writes many small files at a time. */
    FileBatches batches();

    /** The calls of mounts, if the volume is mountable. */
    VolumeMounts mounts();

    /** The part of this volume in the replication between two sites. */
    VolumeReplication replication();

    /**
     * Returns a view of the volume in which keys may begin with U+0001. API front ends keep their own records under
     * such keys. All other users neither see nor change them: lists, and operations on trees, include them only if the
     * prefix begins with U+0001 as well. They count towards the quota.
     */
    VolumeStore hidden();

    /**
     * Stores a body under a key, atomically and with bounded memory.
     *
     * @param length announced length, or -1 if unknown; a body of another length is refused, and nothing is stored
     * @throws IOException if reading {@code body} fails; nothing is stored
     */
    EntryChange put(PutOptions options, InputStream body, long length, CallOptions call) throws IOException;

    /** Appends a body atomically. Creates the entry if it does not exist and the precondition allows that. */
    EntryChange append(
            String key, String contentType, Precondition precondition, InputStream body, long length, CallOptions call)
            throws IOException;

    /** Returns the entry of a key without its extents; empty if the key does not exist. */
    Optional<Entry> stat(String key, CallOptions call);

    /** Opens an entry; empty if the key does not exist. A directory is an entry of kind DIRECTORY without bytes. */
    Optional<EntryReader> open(String key, CallOptions call);

    /** Deletes an entry; does nothing if the key does not exist. The result's {@code replaced} says whether it did. */
    EntryChange delete(String key, Precondition precondition, CallOptions call);

    /** Deletes up to {@code limit} (1 to 10,000) entries below a prefix, which ends with "/" or is empty. */
    TreeChange deleteTree(String prefix, int limit, CallOptions call);

    /** Renames a file, or a directory if both keys end with "/", atomically. The result counts the moved entries. */
    TreeChange rename(String from, String to, Precondition source, Precondition target, CallOptions call);

    /**
     * Copies a file, or a directory if both keys end with "/", by sharing its extents.
     *
     * @param metadata null = content type and metadata of the source
     */
    TreeChange copy(
            String from,
            String to,
            Precondition source,
            Precondition target,
            String contentType,
            List<MetadataItem> metadata,
            CallOptions call);

    default EntryChange makeDirectory(String key, Precondition precondition, CallOptions call) {
        return makeDirectory(key, List.of(), precondition, call);
    }

    /** Creates a directory, or replaces its metadata. */
    EntryChange makeDirectory(String key, List<MetadataItem> metadata, Precondition precondition, CallOptions call);

    EntryChange removeDirectory(String key, Precondition precondition, CallOptions call);

    /**
     * Lists one page of entries in byte order of their keys.
     *
     * @param delimiter "" = none
     * @param limit 1 to 1000
     */
    ListResponse list(String prefix, String delimiter, String startAfter, int limit, CallOptions call);

    /**
     * Searches up to 10,000 keys for entries whose data is lost. Skips hidden entries and noncurrent versions.
     *
     * @param startAfter "" = from the first key; else {@link UnreadableEntries#next} of the part before
     */
    UnreadableEntries unreadable(String startAfter);
}
