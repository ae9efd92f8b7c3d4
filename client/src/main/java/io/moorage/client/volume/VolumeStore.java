package io.moorage.client.volume;

import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.KeptEntry;
import java.util.List;

/** A volume: its entries as files, and the other views of it. Every method throws {@link MoorageException}. Thread-safe. */
public interface VolumeStore extends FileOperations {
    /**
     * A part of the entries that cannot be read, because the nodes that answer have no good copy of all their extents.
     *
     * @param entries newest versions in byte order of their keys, with key, version, size, and the extents that no
     *     replica has
     * @param kept the same of earlier states, noncurrent versions and unfinished uploads
     * @param next {@code startAfter} of the next part; "" if this is the last one
     * @param silent node ids of replicas that did not answer and may have the missing extents
     * @param hasSkippedKept whether the home group runs a release that searches only current files
     */
    record UnreadableEntries(
            List<Entry> entries, List<KeptEntry> kept, String next, List<String> silent, boolean hasSkippedKept) {}

    /** The versions, parts, attributes and locks of this volume's entries. */
    VersionedStore versions();

    /** The snapshots and other earlier states of this volume. */
    VolumeHistory history();

    /** Reads and writes many small files at a time. */
    FileBatches batches();

    /** The calls of mounts, if the volume is mountable. */
    VolumeMounts mounts();

    /**
     * Returns a view of the volume in which keys may begin with U+0001. API front ends keep their own records under
     * such keys. All other users neither see nor change them: lists, and operations on trees, include them only if the
     * prefix begins with U+0001 as well. They count towards the quota.
     */
    VolumeStore hidden();
}
