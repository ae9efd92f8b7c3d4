package io.moorage.client.volume;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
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
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one volume as files. Calls block and retry within their deadline; a write that is retried takes effect
 * once. Every method throws {@link MoorageException}. Thread-safe.
 */
@NullMarked
public interface FileOperations {

    VolumeRef volume();

    /** The part of this volume in the replication between two sites. */
    VolumeReplication replication();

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
    default TreeChange deleteTree(String prefix, int limit, CallOptions call) {
        return deleteTree(prefix, ByteString.EMPTY, limit, call);
    }

    /**
     * Deletes the next page without stepping over the keys that earlier pages have deleted.
     *
     * @param startAfter {@link TreeChange#getNextStartAfter} of the previous page; empty for the first
     */
    TreeChange deleteTree(String prefix, ByteString startAfter, int limit, CallOptions call);

    /** Deletes all entries below a prefix, page by page, so it is not atomic. */
    default void deleteWholeTree(String prefix, int pageLimit, CallOptions call) {
        TreeChange page = TreeChange.getDefaultInstance();
        do {
            page = deleteTree(prefix, page.getNextStartAfter(), pageLimit, call);
        } while (page.getMore());
    }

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
            @Nullable List<MetadataItem> metadata,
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
     * Searches a part of the volume for entries that cannot be read: first its current files, then all other records.
     *
     * @param startAfter "" = from the first key; else {@link VolumeStore.UnreadableEntries#next} of the part before
     */
    VolumeStore.UnreadableEntries unreadable(String startAfter);
}
