package io.moorage.backup;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.io.ByteStreams;
import io.moorage.backup.repository.Repository;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore.ComposeOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.RepositoryException;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Part;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Restores or imports files that are too long for a batch, so that a later attempt continues within a file. Thread-safe.
 *
 * <p>A file that takes long is stored as <i>parts</i>, which are hidden entries of the volume. One command then joins the parts, so the
 * file still appears atomically. Each key has its own directory below {@link StoreLimits#RESTORED_PARTS}. The name of a part has a hash of
 * the saved content, and the offset. So the parts are the only record of the progress, and parts of other content are never used.
 *
 * <p>Parts count for the quota while the file that they replace still exists. Without room for both, the file is written by a single put.
 */
@NullMarked
public final class LongFileWriter {
    /** The bytes of a file. */
    public interface LongContent {
        long size();

        /** Returns texts that differ for other bytes. */
        List<String> identity();

        /**
         * Returns the bytes from an offset on. The stream throws {@link RepositoryException} if the content is damaged.
         *
         * @param stored supplies the bytes before the offset, which an earlier attempt has stored
         */
        InputStream open(long offset, StoredBytes stored) throws IOException;
    }

    /** The beginning of a file that is stored already. */
    @FunctionalInterface
    public interface StoredBytes {
        void transferTo(OutputStream out) throws IOException;
    }

    private record SavedContent(Repository repository, TreeNode node) implements LongContent {
        @Override
        public long size() {
            return node.size();
        }

        @Override
        public List<String> identity() {
            return node.content();
        }

        @Override
        public InputStream open(long offset, StoredBytes stored) throws IOException {
            return EntryWriter.content(repository, node, offset);
        }
    }

    private static final int PAGE = 1000;
    private static final int HASH_DIGITS = 32;

    /** Names the metadata of a sparse file's part that counts the extents of the parts before it. */
    private static final String EXTENTS_BEFORE = "extents-before";

    /** A put with POSIX fields turns runs of zeros into holes. */
    private static final PosixFields SPARSE =
            PosixFields.newBuilder().setMode(FileModes.REGULAR).build();

    /** After these refusals the parts are of no use, or take room that clients need. */
    private static final Set<ErrorCode> DISCARDING = Set.of(
            ErrorCode.ERROR_CODE_PRECONDITION_FAILED,
            ErrorCode.ERROR_CODE_LOCKED,
            ErrorCode.ERROR_CODE_TOO_LARGE,
            ErrorCode.ERROR_CODE_QUOTA_EXCEEDED,
            ErrorCode.ERROR_CODE_DISK_FULL);

    private final VolumeStore store;
    private final CallOptions call;
    private final PartLengths lengths = new PartLengths();

    /** The bytes of the parts that the running files have yet to store. */
    private final AtomicLong reservedBytes = new AtomicLong();

    public LongFileWriter(VolumeStore store, CallOptions call) {
        this.store = store;
        this.call = call;
    }

    static LongContent saved(Repository repository, TreeNode node) {
        return new SavedContent(repository, node);
    }

    /**
     * Stores a file, and returns its entry.
     *
     * @param onDone takes the number of bytes that were sent, or that an earlier attempt has stored
     * @throws RepositoryException if the content is missing or damaged
     */
    public Entry write(PutOptions file, LongContent source, Pace pace, LongConsumer onDone) throws IOException {
        if (source.size() > PartLengths.MIN_BYTES && source.size() <= StoreLimits.MAX_COMPOSED_BYTES) {
            Optional<Entry> joined = new Upload(file, source, pace, onDone).run();
            if (joined.isPresent()) {
                return joined.get();
            }
        }
        try (InputStream content = source.open(0, out -> {})) {
            return put(store, file, content, source.size(), pace, onDone);
        }
    }

    private Entry put(
            VolumeStore target, PutOptions options, InputStream content, long size, Pace pace, LongConsumer onDone)
            throws IOException {
        pace.awaitRoom(size);
        long startNanos = System.nanoTime();
        PacedBody body = new PacedBody(content, size, pace, onDone, System::nanoTime);
        Entry entry = target.put(options, body, size, call).getEntry();
        body.settle();
        if (size >= PartLengths.MIN_BYTES) {
            lengths.measured(size, System.nanoTime() - startNanos);
        }
        return entry;
    }

    /** Whether an earlier attempt has left parts for a key. */
    boolean hasParts(String key) {
        return hasEntries(directoryOf(key));
    }

    /** Deletes the parts of all keys. */
    public void discardAll() {
        discard(StoreLimits.RESTORED_PARTS);
    }

    private boolean hasEntries(String directory) {
        return store.hidden().list(directory, "", "", 1, call).getEntriesCount() > 0;
    }

    private void discard(String directory) {
        if (hasEntries(directory)) {
            store.hidden().deleteWholeTree(directory, PAGE, call);
        }
    }

    private static String directoryOf(String key) {
        return StoreLimits.RESTORED_PARTS + Hashing.sha256().hashUnencodedChars(key) + "/";
    }

    /** One attempt to write a file in parts. Not thread-safe. */
    private final class Upload {
        private final PutOptions file;
        private final LongContent source;
        private final Pace pace;
        private final LongConsumer onDone;
        private final Volume volume = store.replication().read();
        private final String directory;
        private final String contentHash;

        /** The parts that follow each other from offset 0 to {@link #offset}. */
        private final List<Entry> parts = new ArrayList<>();

        private long offset;

        /** The size of the parts that were deleted after the usage of the volume was read. */
        private long deletedBytes;

        Upload(PutOptions file, LongContent source, Pace pace, LongConsumer onDone) {
            this.file = file;
            this.source = source;
            this.pace = pace;
            this.onDone = onDone;
            this.directory = directoryOf(file.key());
            // All parts of a file must be encrypted with the same key.
            Hasher hasher = Hashing.sha256()
                    .newHasher()
                    .putUnencodedChars(file.keyName())
                    .putBoolean(volume.getSpec().hasDefaultEncryption())
                    .putUnencodedChars(volume.getSpec().getDefaultEncryption().getKeyName());
            source.identity().forEach(hasher::putUnencodedChars);
            this.contentHash = hasher.hash().toString().substring(0, HASH_DIGITS);
        }

        /** Returns the entry of the file; empty if it must be written by a single put. */
        Optional<Entry> run() throws IOException {
            findParts();
            if (parts.isEmpty() && source.size() <= lengths.next(source.size(), pace.longestWrite())) {
                return Optional.empty();
            }
            long reserved = reservedBytes.addAndGet(source.size() - offset);
            try {
                if (reserved > freeBytes()) {
                    discard(directory);
                    return Optional.empty();
                }
                onDone.accept(offset);
                putParts();
                return Optional.of(join());
            } catch (RepositoryException e) {
                discard(directory);
                throw e;
            } catch (MoorageException e) {
                if (DISCARDING.contains(e.code())) {
                    discard(directory);
                }
                throw e;
            } finally {
                reservedBytes.addAndGet(offset - source.size());
            }
        }

        private long freeBytes() {
            long quota = volume.getSpec().getQuotaBytes();
            long held = volume.getUsage().getLogicalBytes() + volume.getUsage().getKeptBytes();
            return quota == 0 ? Long.MAX_VALUE : Math.max(0, quota - held + deletedBytes);
        }

        /** Collects the parts of earlier attempts, and deletes those that do not continue this content. */
        private void findParts() {
            ListResponse page = ListResponse.getDefaultInstance();
            do {
                page = store.hidden().list(directory, "", page.getNextStartAfter(), PAGE, call);
                for (Entry part : page.getEntriesList()) {
                    if (part.getKey().equals(nextKey())) {
                        add(part);
                    } else {
                        store.hidden().delete(part.getKey(), Precondition.getDefaultInstance(), call);
                        deletedBytes += part.getSize();
                    }
                }
            } while (page.getTruncated());
        }

        private String nextKey() {
            return directory + contentHash + "-" + HexFormat.of().toHexDigits(offset);
        }

        private void add(Entry part) {
            parts.add(part);
            offset += part.getSize();
        }

        private void putParts() throws IOException {
            try (InputStream content = source.open(offset, this::transferParts)) {
                while (offset < source.size()) {
                    long length = Math.min(lengths.next(source.size(), pace.longestWrite()), source.size() - offset);
                    add(put(
                            store.hidden(),
                            nextOptions(length),
                            ByteStreams.limit(content, length),
                            length,
                            pace,
                            onDone));
                    reservedBytes.addAndGet(-length);
                }
                if (content.read() >= 0) {
                    throw new RepositoryException("the blobs of '" + file.key() + "' do not have its size");
                }
            }
        }

        private void transferParts(OutputStream out) throws IOException {
            for (Entry part : parts) {
                try (EntryReader reader = open(part)) {
                    reader.markAsScan();
                    reader.transferTo(0, part.getSize(), out);
                }
            }
        }

        private EntryReader open(Entry part) {
            return store.hidden()
                    .open(part.getKey(), call)
                    .orElseThrow(() -> new MoorageException(
                            ErrorCode.ERROR_CODE_NOT_FOUND,
                            "the restored parts of '" + file.key() + "' were deleted meanwhile; restore it again"));
        }

        private PutOptions nextOptions(long length) {
            boolean isSparse = file.posix().getMode() != 0;
            long extents = isSparse ? countExtents() : 0;
            boolean hasHoles = isSparse
                    && PartLengths.hasRoomForHoles(source.size(), extents, length, source.size() - offset - length);
            return new PutOptions(
                    nextKey(),
                    file.contentType(),
                    List.of(MetadataItem.newBuilder()
                            .setName(EXTENTS_BEFORE)
                            .setValue(Long.toString(extents))
                            .build()),
                    Precondition.getDefaultInstance(),
                    List::of,
                    List::of,
                    ObjectLock.getDefaultInstance(),
                    offset,
                    file.keyName(),
                    hasHoles ? SPARSE : PosixFields.getDefaultInstance());
        }

        /** Returns the number of extents in all parts so far. */
        private long countExtents() {
            if (parts.isEmpty()) {
                return 0;
            }
            try (EntryReader last = open(parts.getLast())) {
                return Long.parseLong(last.entry().getMetadata(0).getValue())
                        + last.entry().getExtentsCount();
            }
        }

        private Entry join() {
            return store.hidden()
                    .versions()
                    .compose(
                            new ComposeOptions(
                                    file.key(),
                                    directory,
                                    parts.stream()
                                            .map(part -> Part.newBuilder()
                                                    .setName(part.getKey().substring(directory.length()))
                                                    .setVersion(part.getVersion())
                                                    .build())
                                            .toList(),
                                    file.contentType(),
                                    file.metadata(),
                                    file.attributes().get(),
                                    file.digests().get(),
                                    file.lock(),
                                    file.precondition(),
                                    file.posix()),
                            call)
                    .getEntry();
        }
    }
}
