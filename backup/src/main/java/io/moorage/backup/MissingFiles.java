package io.moorage.backup;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.core.JsonParser;
import com.google.common.hash.Hashing;
import io.moorage.backup.repository.BlobType;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.objectstore.RepositoryException;
import io.moorage.protocol.v1.Entry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The files and noncurrent versions that a backup lacks, because they could not be read. The backup has their names in the file
 * {@code VOLUME.missing}, as one JSON string per line. Only the first keys stay in memory. Thread-safe.
 */
@NullMarked
public final class MissingFiles {
    /** Tag: a hash of the set of keys. */
    private static final String DIGEST = "missing-keys";

    private static final String SUFFIX = ".missing";
    private static final int MAX_LISTED = 100;
    private static final int BLOB_BYTES = 1 << 20;

    private final Repository repository;
    private final List<String> first = new CopyOnWriteArrayList<>();
    private final AtomicLong count = new AtomicLong();
    private final List<String> blobs = new ArrayList<>();
    private final ByteArrayOutputStream unsaved = new ByteArrayOutputStream();
    private long savedBytes;
    private long digest;

    MissingFiles(Repository repository) {
        this.repository = repository;
    }

    synchronized void add(String key) {
        if (count.incrementAndGet() <= MAX_LISTED) {
            first.add(key);
        }
        digest += Hashing.sha256().hashString(key, StandardCharsets.UTF_8).asLong();
        try {
            unsaved.writeBytes((JSON.writeValueAsString(key) + "\n").getBytes(StandardCharsets.UTF_8));
            if (unsaved.size() >= BLOB_BYTES) {
                saveBlob();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void saveBlob() throws IOException {
        blobs.add(repository.save(BlobType.DATA, unsaved.toByteArray(), unsaved.size()));
        savedBytes += unsaved.size();
        unsaved.reset();
    }

    long count() {
        return count.get();
    }

    /** Returns up to 100 keys, sorted. */
    List<String> first() {
        return first.stream().sorted().toList();
    }

    synchronized List<String> tags() {
        return List.of(VolumeBackup.MISSING + "=" + count, DIGEST + "=" + Long.toHexString(digest));
    }

    /** Stores the rest of the keys, and returns their file. */
    synchronized TreeNode finish(String volume, Instant time) throws IOException {
        if (unsaved.size() > 0) {
            saveBlob();
        }
        return TreeNode.file(
                volume + SUFFIX,
                Entry.newBuilder()
                        .setModifiedAtMs(time.toEpochMilli())
                        .setSize(savedBytes)
                        .build(),
                List.copyOf(blobs));
    }

    /** Whether two backups lack the same files. Of the backups of earlier releases, only the numbers are known. */
    public static boolean areSame(StoredBackup one, StoredBackup other) {
        return Stream.of(VolumeBackup.MISSING, DIGEST)
                .allMatch(tag -> one.tag(tag).equals(other.tag(tag)));
    }

    /** Passes on the keys that a prefix covers and a backup lacks. Backups of earlier releases name none. A damaged list gives {@code PREFIX*}. */
    public static void forEach(Repository repository, StoredBackup backup, String prefix, Consumer<String> action)
            throws IOException {
        if (backup.tag(DIGEST).isEmpty()) {
            return;
        }
        try {
            for (TreeNode node : TreeReader.nodes(repository, backup.tree())) {
                if (!node.isDirectory() && node.name().endsWith(SUFFIX)) {
                    forEach(EntryWriter.content(repository, node), prefix, action);
                }
            }
        } catch (RepositoryException e) {
            action.accept(prefix.endsWith("*") ? prefix : prefix + "*");
        }
    }

    private static void forEach(InputStream list, String prefix, Consumer<String> action) throws IOException {
        try (JsonParser keys = JSON.createParser(list)) {
            for (String key = keys.nextTextValue(); key != null; key = keys.nextTextValue()) {
                if (VersionNames.isCovered(prefix, key)) {
                    action.accept(key);
                }
            }
        }
    }
}
