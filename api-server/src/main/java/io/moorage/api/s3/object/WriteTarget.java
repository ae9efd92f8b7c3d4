package io.moorage.api.s3.object;

import io.moorage.admin.checksum.ContentFacts;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectKeys;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/**
 * The entry that a request writes, with the precondition of the write. See {@link ObjectKeys} for keys that end with "/".
 *
 * @param entryKey ends with "/" if the object is to be the marker of a directory
 */
@NullMarked
public record WriteTarget(Bucket bucket, String entryKey, WriteConditions conditions, Precondition precondition) {
    /** Sends the command that writes the entry. */
    public interface Write {
        Entry run() throws IOException;
    }

    /**
     * Finds the entry, and checks the conditions of the request.
     *
     * @param needsFile whether the object has something that a directory cannot have: content, parts or a lock
     * @throws S3Exception PreconditionFailed, NoSuchKey
     */
    public static WriteTarget of(S3Exchange exchange, Bucket bucket, boolean needsFile) {
        String key = exchange.key();
        WriteConditions conditions = WriteConditions.of(exchange);
        Precondition precondition = conditions.precondition(bucket, key);
        String present = ObjectKeys.entryKey(bucket, key, VersionedStore.newest());
        if (!needsFile || !present.endsWith("/")) {
            return new WriteTarget(bucket, present, conditions, precondition);
        }
        // The conditions held for the marker; they still do unless another request has written the file.
        return new WriteTarget(
                bucket,
                ObjectKeys.fileOf(key),
                conditions,
                Precondition.newBuilder().setMustNotExist(!conditions.isEmpty()).build());
    }

    boolean isDirectory() {
        return entryKey.endsWith("/");
    }

    /**
     * Runs the write.
     *
     * @throws S3Exception if a condition no longer holds
     */
    public StoredObject write(Write write) throws IOException {
        try {
            Entry entry = write.run();
            ObjectKeys.deleteMarkerBeside(bucket, entryKey);
            return new StoredObject(entry);
        } catch (MoorageException e) {
            throw conditions.translate(e, bucket, ObjectKeys.shown(entryKey));
        }
    }

    Entry putDirectory(NewObject object, ContentFacts facts) {
        return bucket.store()
                .versions()
                .putDirectory(
                        new VersionedStore.DirectoryOptions(
                                entryKey,
                                object.contentType(),
                                object.metadata(),
                                object.attributes(facts),
                                precondition),
                        bucket.options())
                .getEntry();
    }
}
