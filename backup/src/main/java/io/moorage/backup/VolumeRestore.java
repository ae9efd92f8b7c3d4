package io.moorage.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.backup.DamageReport.DamagedBackupException;
import io.moorage.backup.TreeReader.KeyedNode;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.RepositoryException;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.FileBatches.SmallFile;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.client.VolumeStore;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** Copies the entries of a backup to a volume. Entries that are there already are left alone, so that it continues after an interruption. */
public final class VolumeRestore {
    private static final CallOptions OPTIONS = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(60));
    private static final int PAGE = 1000;

    private final Repository repository;
    private final StoredBackup backup;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong entries = new AtomicLong();

    /** How far a restore is: entries and their bytes that are in the volume. */
    public record Progress(long entries, long bytes) {}

    public VolumeRestore(Repository repository, StoredBackup backup) {
        this.repository = repository;
        this.backup = backup;
    }

    /** Returns the resources in the backup as YAML documents, of which the Volume is the first. */
    public String resources() throws IOException {
        for (TreeNode node : TreeReader.nodes(repository, backup.tree())) {
            if (!node.isDirectory() && node.name().endsWith(VolumeBackup.RESOURCE_SUFFIX)) {
                return new String(content(node).readAllBytes(), StandardCharsets.UTF_8);
            }
        }
        throw new RepositoryException("backup " + backup.id() + " has no Volume resource: it was not made by Moorage");
    }

    /** Counts the entries whose keys begin with a prefix, without reading their content. A damaged directory counts as one. */
    public Progress measure(String prefix) throws IOException {
        AtomicLong count = new AtomicLong();
        long size = 0;
        TreeReader saved = TreeReader.of(repository, backup, prefix, directory -> count.incrementAndGet());
        for (; saved.peek().isPresent(); saved.advance()) {
            count.incrementAndGet();
            size += saved.peek().get().node().size();
        }
        return new Progress(count.get(), size);
    }

    /**
     * Restores the entries whose keys begin with a prefix.
     *
     * @param prefix "": all
     * @param onProgress called often, by several threads
     * @throws DamagedBackupException if some cannot be read; all others have been restored then
     * @throws RepositoryException if there is none
     */
    public Progress run(VolumeStore store, String prefix, Consumer<Progress> onProgress)
            throws IOException, InterruptedException {
        entries.set(0);
        bytes.set(0);
        DamageReport damage = new DamageReport();
        TreeReader saved = TreeReader.of(repository, backup, prefix, damage::add);
        Present present = new Present(store);
        try (Workers workers = new Workers()) {
            // Each page is started before the previous one is awaited, so that the workers never run dry.
            List<CompletableFuture<Void>> running = List.of();
            while (saved.peek().isPresent()) {
                List<CompletableFuture<Void>> next = start(store, nextPage(saved, present), workers, damage).stream()
                        .map(put -> put.thenRun(() -> onProgress.accept(progress())))
                        .toList();
                await(running);
                running = next;
                onProgress.accept(progress());
            }
            await(running);
        }
        if (!damage.isEmpty()) {
            throw new DamagedBackupException(
                    "the backup of " + backup.at() + " is damaged; everything was restored except " + damage);
        }
        if (entries.get() == 0 && !prefix.isEmpty()) {
            throw new RepositoryException(
                    "no entry of the backup of " + backup.at() + " has a key that begins with '" + prefix + "'");
        }
        return progress();
    }

    private Progress progress() {
        return new Progress(entries.get(), bytes.get());
    }

    private void count(long size) {
        entries.incrementAndGet();
        bytes.addAndGet(size);
    }

    /** Advances by up to 1000 entries, and returns those that the volume lacks. */
    private List<KeyedNode> nextPage(TreeReader saved, Present present) throws IOException {
        List<KeyedNode> missing = new ArrayList<>();
        for (int i = 0; i < PAGE && saved.peek().isPresent(); i++, saved.advance()) {
            KeyedNode next = saved.peek().get();
            if (present.has(next.key())) {
                count(next.node().size());
            } else {
                missing.add(next);
            }
        }
        return missing;
    }

    private List<CompletableFuture<?>> start(
            VolumeStore store, List<KeyedNode> page, Workers workers, DamageReport damage) throws InterruptedException {
        List<CompletableFuture<?>> puts = new ArrayList<>();
        List<KeyedNode> small = new ArrayList<>();
        for (KeyedNode each : page) {
            if (!each.node().isDirectory() && Workers.isSmall(each.node().size())) {
                small.add(each);
            } else {
                puts.add(workers.submit(each.node().size(), () -> put(store, each, damage)));
            }
        }
        for (List<KeyedNode> batch : Workers.batches(small, each -> each.node().size())) {
            puts.add(workers.submitBatch(() -> putAll(store, batch, damage)));
        }
        return puts;
    }

    private static void await(List<CompletableFuture<Void>> puts) throws IOException {
        for (CompletableFuture<?> put : puts) {
            Workers.await(put);
        }
    }

    private Void putAll(VolumeStore store, List<KeyedNode> batch, DamageReport damage) throws IOException {
        List<SmallFile> files = new ArrayList<>();
        for (KeyedNode saved : batch) {
            try {
                files.add(new SmallFile(options(saved), smallContent(saved.node())));
            } catch (RepositoryException e) {
                damage.add(saved.key());
            }
        }
        store.batches().put(files, OPTIONS);
        files.forEach(file -> count(file.content().size()));
        return null;
    }

    private ByteString smallContent(TreeNode file) throws IOException {
        ByteString content = ByteString.EMPTY;
        for (String blob : file.content()) {
            content = content.concat(UnsafeByteOperations.unsafeWrap(repository.load(blob)));
        }
        if (content.size() != file.size()) {
            throw new RepositoryException("the blobs of '" + file.name() + "' do not have its size");
        }
        return content;
    }

    private Void put(VolumeStore store, KeyedNode saved, DamageReport damage) throws IOException {
        if (saved.node().isDirectory()) {
            Entry entry = saved.node().entry();
            store.versions()
                    .putDirectory(
                            new DirectoryOptions(
                                    saved.key(),
                                    entry.getContentType(),
                                    entry.getMetadataList(),
                                    entry.getAttributesList(),
                                    Precondition.getDefaultInstance()),
                            OPTIONS);
            count(0);
            return null;
        }
        try (InputStream content = content(saved.node())) {
            store.put(options(saved), content, saved.node().size(), OPTIONS);
            count(saved.node().size());
        } catch (RepositoryException e) {
            damage.add(saved.key());
        }
        return null;
    }

    private static PutOptions options(KeyedNode saved) {
        Entry entry = saved.node().entry();
        return new PutOptions(
                        saved.key(),
                        entry.getContentType(),
                        entry.getMetadataList(),
                        Precondition.getDefaultInstance(),
                        entry::getDigestsList,
                        entry::getAttributesList,
                        remaining(entry.getLock()))
                .withKeyName(EntryEncryption.keyName(entry.getAttributesList()));
    }

    /** A retention that has ended cannot be set again. */
    private static ObjectLock remaining(ObjectLock lock) {
        return lock.getRetainUntilMs()
                        > System.currentTimeMillis() + Duration.ofMinutes(1).toMillis()
                ? lock
                : lock.toBuilder().clearMode().clearRetainUntilMs().build();
    }

    private InputStream content(TreeNode file) {
        return new BlobStream(file.content().iterator());
    }

    /** Reads blob after blob. */
    private final class BlobStream extends InputStream {
        private final Iterator<String> rest;
        private InputStream current = InputStream.nullInputStream();

        BlobStream(Iterator<String> blobs) {
            this.rest = blobs;
        }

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
    }

    /** The entries that the volume has, read page by page in the order of the backup. */
    private static final class Present {
        private final VolumeStore store;
        private Iterator<Entry> page = Collections.emptyIterator();
        private String after = "";
        private boolean more = true;
        private String next = "";

        Present(VolumeStore store) {
            this.store = store;
        }

        boolean has(String key) {
            while (next != null && StoreLimits.KEY_ORDER.compare(next, key) < 0) {
                if (!page.hasNext() && more) {
                    ListResponse response = store.list("", "", after, PAGE, OPTIONS);
                    page = response.getEntriesList().iterator();
                    more = response.getTruncated();
                    after = response.getNextStartAfter();
                }
                next = page.hasNext() ? page.next().getKey() : null;
            }
            return key.equals(next);
        }
    }
}
