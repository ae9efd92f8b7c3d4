package io.moorage.protocol;

import com.google.protobuf.ByteString;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/** Files outside of the cluster, for backups and cold extents. Names have parts separated by "/". Thread-safe. */
public interface ObjectStore extends Closeable {
    /** Finds cold stores. */
    interface Finder {
        /** Returns the store of an id, which the caller does not close. */
        ObjectStore find(ByteString id) throws IOException;
    }

    /**
     * Returns a part of a file: fewer bytes than asked for if it ends before, none if it begins at or after the end.
     *
     * @throws IOException also if the file does not exist
     */
    byte[] read(String name, long offset, int length) throws IOException;

    /** Creates a file, whole or not at all. Replaces one of the same name, which has the same content. */
    void write(String name, byte[] content, int length) throws IOException;

    /** Deletes a file; does nothing if it does not exist. */
    void delete(String name) throws IOException;

    /** Returns the paths of all files below a directory. They may begin with the prefix that the store has in its bucket. */
    List<String> listPaths(String directory) throws IOException;

    /** Whether the store is known to keep deleted files as versions. Some stores show that only on a file, so the named one must exist. */
    default boolean keepsVersions(String name) throws IOException {
        return false;
    }
}
