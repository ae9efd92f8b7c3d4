package io.moorage.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.backup.SavedVersions.SavedVersion;
import io.moorage.backup.repository.Repository;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.client.volume.FileBatches.SmallFile;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.RepositoryException;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.FirstVersions;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Retention;
import io.moorage.protocol.v1.VersionSelector;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** Writes entries of a backup to a volume, with their properties. Each entry is written atomically. Thread-safe. */
final class EntryWriter {
    static final CallOptions OPTIONS = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(60));

    /**
     * @param precondition about the entry that the volume has
     * @param versionId the id that the version keeps; "": the volume's versioning decides
     * @param isCurrent whether the backup has it as the current entry
     */
    record Write(
            String key, TreeNode node, Precondition precondition, long linkTag, String versionId, boolean isCurrent) {
        Write(String key, TreeNode node, Precondition precondition) {
            this(key, node, precondition, node.linkTag());
        }

        Write(String key, TreeNode node, Precondition precondition, long linkTag) {
            this(key, node, precondition, linkTag, "", true);
        }

        Write {
            precondition = precondition.toBuilder()
                    .setReproduces(true)
                    .setOriginal(node.original().toBuilder()
                            .setVersionId(versionId)
                            .setReplacedAtMs(isCurrent ? 0 : node.replacedAtMs()))
                    .setLinkTag(linkTag)
                    .build();
        }

        /** Writes a version with its id. */
        static Write ofVersion(SavedVersion version) {
            TreeNode node = version.node();
            return new Write(
                    version.key(),
                    node,
                    Precondition.getDefaultInstance(),
                    node.linkTag(),
                    node.versionId(),
                    version.isCurrent());
        }

        Write with(Precondition other) {
            return new Write(key, node, other, linkTag, versionId, isCurrent);
        }

        boolean keepsId() {
            return !versionId.isEmpty();
        }

        /** A version that keeps its id also keeps its ETag. */
        List<MetadataItem> attributes(Entry saved) {
            return keepsId()
                    ? FirstVersions.addTo(
                            saved.toBuilder().setVersion(node.version()).build())
                    : saved.getAttributesList();
        }
    }

    /** Learns how each write has ended. Called by several threads. */
    interface Listener {
        void written(Write write);

        /** Precedes {@link #written} for a file, and gives its new entry. */
        default void uploaded(Write write, Entry entry) throws IOException {}

        /** The content is missing or damaged in the repository. */
        void damaged(Write write);

        /** The volume did not accept the write. Throw to end the restore. */
        void refused(Write write, MoorageException failure);
    }

    private final Repository repository;
    private final VolumeStore store;
    private final Listener listener;
    private final LongFileWriter longFiles;
    private final AtomicLong doneBytes = new AtomicLong();

    EntryWriter(Repository repository, VolumeStore store, Listener listener) {
        this.repository = repository;
        this.store = store;
        this.listener = listener;
        this.longFiles = new LongFileWriter(store, OPTIONS);
    }

    LongFileWriter longFiles() {
        return longFiles;
    }

    /** Returns the sizes of the writes that have ended in any way, and the bytes that running ones have sent. */
    long doneBytes() {
        return doneBytes.get();
    }

    /** Queues the writes, those of directories and small files in batches, and returns the tasks. */
    List<CompletableFuture<Void>> start(List<Write> writes, Workers workers, Pace pace) throws InterruptedException {
        List<CompletableFuture<Void>> puts = new ArrayList<>();
        List<Write> directories = new ArrayList<>();
        List<Write> small = new ArrayList<>();
        for (Write each : writes) {
            if (!each.isCurrent && each.node.isDeleteMarker()) {
                puts.add(workers.submit(0, () -> {
                    putMarker(each);
                    return null;
                }));
            } else if (each.key.endsWith("/")) {
                directories.add(each);
            } else if (Workers.isSmall(each.node.size())) {
                small.add(each);
            } else {
                puts.add(workers.submit(each.node.size(), () -> put(each, pace)));
            }
        }
        for (List<Write> batch : Workers.batches(directories, each -> 0)) {
            puts.add(workers.submitBatch(() -> putDirectories(batch)));
        }
        for (List<Write> batch : Workers.batches(small, each -> each.node.size())) {
            puts.add(workers.submitBatch(() -> putAll(batch, pace)));
        }
        return puts;
    }

    /** Writes a delete marker in the calling thread. */
    void putMarker(Write write) {
        try {
            if (write.key.endsWith("/")) {
                store.versions().deleteDirectoryMarker(write.key, write.precondition, OPTIONS);
            } else {
                store.delete(write.key, write.precondition, OPTIONS);
            }
        } catch (MoorageException e) {
            listener.refused(write, e);
            return;
        }
        listener.written(write);
    }

    /** Gives the restored version of a directory its saved lock, which the command that makes a directory cannot carry. Idempotent. */
    void lockDirectory(String key, TreeNode node) {
        ObjectLock lock = remaining(node.entry().getLock());
        VersionSelector version = VersionIds.selector(node.versionId());
        if (lock.getRetainUntilMs() != 0) {
            Retention retention = Retention.newBuilder()
                    .setMode(lock.getMode())
                    .setRetainUntilMs(lock.getRetainUntilMs())
                    .build();
            store.versions().setRetention(key, version, retention, false, OPTIONS);
        }
        if (lock.getLegalHold()) {
            store.versions().setLegalHold(key, version, true, OPTIONS);
        }
    }

    private Void putDirectories(List<Write> batch) {
        List<DirectoryOptions> directories = new ArrayList<>();
        Map<String, Write> unrefused = new HashMap<>();
        for (Write write : batch) {
            Entry entry = write.node.entry();
            directories.add(new DirectoryOptions(
                    write.key,
                    entry.getContentType(),
                    entry.getMetadataList(),
                    write.attributes(entry),
                    write.precondition,
                    entry.getPosix()));
            unrefused.put(write.key, write);
        }
        store.batches()
                .putDirectories(
                        directories,
                        OPTIONS,
                        (directory, failure) -> listener.refused(unrefused.remove(directory.key()), failure));
        unrefused.values().stream().filter(Write::keepsId).forEach(write -> lockDirectory(write.key, write.node));
        unrefused.values().forEach(listener::written);
        return null;
    }

    private Void putAll(List<Write> batch, Pace pace) throws IOException {
        long bytes = batch.stream().mapToLong(write -> write.node.size()).sum();
        pace.take(bytes);
        List<SmallFile> files = new ArrayList<>();
        Map<String, Write> unrefused = new HashMap<>();
        for (Write write : batch) {
            try {
                files.add(new SmallFile(options(write), smallContent(write.node)));
                unrefused.put(write.key, write);
            } catch (RepositoryException e) {
                listener.damaged(write);
            }
        }
        Map<Write, Entry> stored = new IdentityHashMap<>();
        store.batches()
                .putAndDescribe(
                        files,
                        OPTIONS,
                        (file, entry) -> stored.put(unrefused.get(file.options().key()), entry),
                        (file, failure) ->
                                listener.refused(unrefused.remove(file.options().key()), failure));
        doneBytes.addAndGet(bytes);
        for (Map.Entry<Write, Entry> file : stored.entrySet()) {
            listener.uploaded(file.getKey(), file.getValue());
        }
        unrefused.values().forEach(listener::written);
        return null;
    }

    private ByteString smallContent(TreeNode file) throws IOException {
        ByteString content = file.target().orElse(ByteString.EMPTY);
        for (String blob : file.content()) {
            content = content.concat(UnsafeByteOperations.unsafeWrap(repository.load(blob)));
        }
        if (content.size() != file.size()) {
            throw new RepositoryException("the blobs of '" + file.name() + "' do not have its size");
        }
        return content;
    }

    private Void put(Write write, Pace pace) throws IOException {
        AtomicLong leftBytes = new AtomicLong(write.node.size());
        try {
            listener.uploaded(
                    write,
                    longFiles.write(options(write), LongFileWriter.saved(repository, write.node), pace, bytes -> {
                        leftBytes.addAndGet(-bytes);
                        doneBytes.addAndGet(bytes);
                    }));
            listener.written(write);
        } catch (RepositoryException e) {
            listener.damaged(write);
        } catch (MoorageException e) {
            listener.refused(write, e);
        }
        doneBytes.addAndGet(leftBytes.get());
        return null;
    }

    private static PutOptions options(Write write) {
        Entry entry = write.node.entry();
        return new PutOptions(
                        write.key,
                        entry.getContentType(),
                        entry.getMetadataList(),
                        write.precondition,
                        entry::getDigestsList,
                        () -> write.attributes(entry),
                        write.keepsId() ? entry.getLock() : remaining(entry.getLock()))
                .withKeyName(EntryEncryption.keyName(entry.getAttributesList()))
                .withPosix(entry.getPosix());
    }

    /** A retention that has ended cannot be set again. */
    static ObjectLock remaining(ObjectLock lock) {
        return lock.getRetainUntilMs()
                        > System.currentTimeMillis() + Duration.ofMinutes(1).toMillis()
                ? lock
                : lock.toBuilder().clearMode().clearRetainUntilMs().build();
    }

    /** Returns the content of a file, which is read blob after blob. The stream needs no closing. */
    static InputStream content(Repository repository, TreeNode file) {
        return content(repository, file.content().iterator());
    }

    /** Returns the content of a file from an offset on. The blobs before the offset are not read. */
    static InputStream content(Repository repository, TreeNode file, long offset) throws IOException {
        List<String> blobs = file.content();
        int first = 0;
        long skipped = offset;
        for (; first < blobs.size() && skipped > 0; first++) {
            int length = repository.lengthOf(blobs.get(first));
            if (length > skipped) {
                break;
            }
            skipped -= length;
        }
        InputStream rest = content(repository, blobs.listIterator(first));
        rest.skipNBytes(skipped);
        return rest;
    }

    private static InputStream content(Repository repository, Iterator<String> rest) {
        return new InputStream() {
            private InputStream current = InputStream.nullInputStream();

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                int read = current.read(into, offset, length);
                while (read < 0 && rest.hasNext()) {
                    current = new ByteArrayInputStream(repository.load(rest.next()));
                    read = current.read(into, offset, length);
                }
                return read;
            }
        };
    }
}
