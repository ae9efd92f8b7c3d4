package io.moorage.backup.repository;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStream;
import com.google.common.hash.Hashing;
import com.google.common.hash.HashingOutputStream;
import com.google.common.io.CountingOutputStream;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;

/**
 * Compresses and encrypts blobs, collects them in packs, and lists written packs in index files. Thread-safe; the thread that fills a
 * pack writes it, so that none can run ahead of the target.
 */
final class PackWriter {
    private static final int COMPRESSION_LEVEL = 3;
    /** An index file is written after so many blobs or packs. A crash loses only the packs that no index file lists. */
    private static final int INDEXED_BLOBS = 20_000;

    private static final int INDEXED_PACKS = 64;

    /** Full packs that are written at once. Each takes up to 8 MiB. */
    static final int MAX_UPLOADS = 4;

    /** The blobs of a pack, as an index file lists them. */
    record IndexedPack(String id, List<PackedBlob> blobs) {
        @JsonIgnore
        boolean isWellFormed() {
            return Repository.isId(id)
                    && blobs != null
                    && blobs.stream().allMatch(blob -> blob != null && blob.isWellFormed());
        }
    }

    record IndexFile(List<IndexedPack> packs) {
        IndexFile {
            // Go writes an empty list as null.
            packs = packs == null ? List.of() : packs;
        }

        @JsonIgnore
        boolean isWellFormed() {
            return packs.stream().allMatch(pack -> pack != null && pack.isWellFormed());
        }
    }

    private final Repository repository;
    private final RepositoryFiles files;
    private final BlobIndex index;
    private final Map<BlobType, Pack> open = new EnumMap<>(BlobType.class);
    private final Semaphore uploads = new Semaphore(MAX_UPLOADS);
    private List<IndexedPack> unindexed = new ArrayList<>();

    /** @param index blobs that need not be stored again; written blobs are added to it */
    PackWriter(Repository repository, RepositoryFiles files, BlobIndex index) {
        this.repository = repository;
        this.files = files;
        this.index = index;
    }

    /** Stores a blob, unless there is an equal one. @return its id */
    String save(BlobType type, byte[] content, int length) throws IOException {
        String id = RepositoryFiles.sha256(content, length);
        if (!index.add(type, id)) {
            return id;
        }
        byte[] exact = length == content.length ? content : Arrays.copyOf(content, length);
        byte[] compressed = Zstd.compress(exact, COMPRESSION_LEVEL);
        boolean isSmaller = compressed.length < length;
        add(type, id, files.key().encrypt(isSmaller ? compressed : exact), isSmaller ? length : 0);
        return id;
    }

    /** Stores a blob that is written twice: to be hashed, and to be compressed. @return its id */
    String save(BlobType type, Repository.Content content) throws IOException {
        CountingOutputStream counted = new CountingOutputStream(OutputStream.nullOutputStream());
        HashingOutputStream hashed = new HashingOutputStream(Hashing.sha256(), counted);
        content.writeTo(hashed);
        String id = hashed.hash().toString();
        if (index.add(type, id)) {
            add(type, id, files.key().encrypt(compress(content)), Math.toIntExact(counted.getCount()));
        }
        return id;
    }

    private static byte[] compress(Repository.Content content) throws IOException {
        ByteString.Output compressed = ByteString.newOutput();
        try (OutputStream out = new ZstdOutputStream(compressed, COMPRESSION_LEVEL)) {
            content.writeTo(out);
        }
        return compressed.toByteString().toByteArray();
    }

    private void add(BlobType type, String id, byte[] encrypted, int rawLength) throws IOException {
        Pack full = null;
        synchronized (this) {
            Pack pack = open.computeIfAbsent(type, Pack::new);
            pack.add(id, encrypted, rawLength);
            if (pack.isFull()) {
                // Waits within the monitor, so that no thread fills another pack meanwhile.
                uploads.acquireUninterruptibly();
                full = open.remove(type);
            }
        }
        if (full != null) {
            IndexedPack written;
            try {
                written = write(full);
            } finally {
                // Before addToIndex, which needs the monitor.
                uploads.release();
            }
            addToIndex(written);
        }
    }

    private IndexedPack write(Pack pack) throws IOException {
        pack.finish(files.key());
        String name = RepositoryFiles.sha256(pack.content(), pack.length());
        files.target().create(Pack.path(name), pack.content(), pack.length());
        index.put(name, pack.blobs());
        return new IndexedPack(name, pack.blobs());
    }

    /** Lists a stored pack in the next index file. */
    synchronized void addToIndex(IndexedPack pack) throws IOException {
        unindexed.add(pack);
        int blobs = unindexed.stream().mapToInt(each -> each.blobs().size()).sum();
        if (blobs >= INDEXED_BLOBS || unindexed.size() >= INDEXED_PACKS) {
            writeIndex();
        }
    }

    synchronized void writeIndex() throws IOException {
        if (!unindexed.isEmpty()) {
            // Without the lock the packs may have been pruned, and later backups would rely on them.
            repository.checkLock();
            files.write("index", new IndexFile(unindexed));
            unindexed = new ArrayList<>();
        }
    }

    /** Writes the packs that are not full, and their index. Does not wait for full packs that other threads are writing. */
    synchronized void flush() throws IOException {
        for (BlobType type : BlobType.values()) {
            // A pack can be finished only once, so it must not stay open if its upload fails.
            Pack pack = open.remove(type);
            if (pack != null) {
                addToIndex(write(pack));
            }
        }
        writeIndex();
    }
}
