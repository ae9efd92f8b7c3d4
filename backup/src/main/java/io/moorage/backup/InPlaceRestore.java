package io.moorage.backup;

import com.google.common.io.BaseEncoding;
import io.moorage.backup.EntryWriter.Write;
import io.moorage.backup.RestoreReport.Outcome;
import io.moorage.backup.TreeReader.KeyedNode;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeStore;
import io.moorage.protocol.BulkCrypto;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Writes the entries of a backup that differ into a volume that is in use. For one use.
 *
 * <p>The backup is compared with the <i>base</i>, a snapshot of the volume. Each write and deletion has the precondition that the key
 * is still as in the base. So the snapshot has everything that the restore replaces, and a client's later write is never lost. An
 * interrupted restore continues by running again with the same base, and reports the same keys as if it had not been interrupted.
 *
 * <p>Deletions come last, and only if the backup is whole: a key that a damaged or incomplete backup lacks may have existed.
 * See decision 53.
 */
public final class InPlaceRestore {
    private static final int PAGE = 1000;

    /**
     * @param prefix only keys that begin with it are written or deleted; "": all
     * @param deletes whether to delete keys that the backup does not have
     * @param baseVersion version of the snapshot; 0: the present state, for a dry run
     */
    public record Options(String prefix, boolean deletes, boolean isDryRun, long baseVersion) {}

    private final Repository repository;
    private final StoredBackup backup;
    private final VolumeStore store;
    private final Options options;
    private final CallOptions asOfBase;
    private final boolean isSameVolume;
    private final Consumer<RestoreReport> onProgress;
    private final RestoreReport report = new RestoreReport();

    /** @param onProgress called after each key, by several threads */
    public InPlaceRestore(
            Repository repository,
            StoredBackup backup,
            VolumeStore store,
            Options options,
            Consumer<RestoreReport> onProgress) {
        this.repository = repository;
        this.backup = backup;
        this.store = store;
        this.options = options;
        this.asOfBase = EntryWriter.OPTIONS.withAsOfVersion(options.baseVersion);
        this.isSameVolume = backup.tags().contains(VolumeBackup.sourceTag(store.volume()));
        this.onProgress = onProgress;
    }

    /**
     * Restores all keys that it can, and returns what it did.
     *
     * @throws MoorageException if the volume refuses writes, for example because it is full
     */
    public RestoreReport run() throws IOException, InterruptedException {
        try (Workers workers = new Workers()) {
            write(workers);
            if (options.deletes && isBackupWhole()) {
                delete(workers);
            }
        }
        return report;
    }

    private boolean isBackupWhole() {
        return report.count(Outcome.DAMAGED) == 0
                && backup.tag(VolumeBackup.MISSING).isEmpty();
    }

    private TreeReader readBackup() throws IOException {
        return TreeReader.of(repository, backup, options.prefix, directory -> record(Outcome.DAMAGED, directory));
    }

    private void record(Outcome outcome, String key) {
        report.add(outcome, key);
        onProgress.accept(report);
    }

    private void write(Workers workers) throws IOException, InterruptedException {
        TreeReader saved = readBackup();
        VolumeListing base = new VolumeListing(store, options.prefix, asOfBase);
        VolumeListing present = new VolumeListing(store, options.prefix, EntryWriter.OPTIONS);
        EntryWriter writer = new EntryWriter(repository, store, new WriteListener());
        while (saved.peek().isPresent()) {
            List<CompletableFuture<Optional<Write>>> comparisons = new ArrayList<>();
            for (; comparisons.size() < PAGE && saved.peek().isPresent(); saved.advance()) {
                KeyedNode next = saved.peek().get();
                Optional<Entry> former = base.seek(next.key());
                Optional<Entry> now = options.isDryRun ? former : present.seek(next.key());
                comparisons.add(workers.submit(next.node().size(), () -> compare(next, former, now)));
            }
            List<Write> writes = new ArrayList<>();
            for (CompletableFuture<Optional<Write>> comparison : comparisons) {
                Workers.await(comparison).ifPresent(writes::add);
            }
            Workers.awaitAll(writer.start(writes, workers));
        }
    }

    /** Returns the write that a key needs, or records why it needs none. */
    private Optional<Write> compare(KeyedNode saved, Optional<Entry> former, Optional<Entry> now) throws IOException {
        Outcome change = former.isEmpty() ? Outcome.ADDED : Outcome.OVERWRITTEN;
        if (former.filter(entry -> entry.getLeaseId() != 0).isPresent()) {
            record(Outcome.SKIPPED, saved.key());
        } else if (former.isPresent() && isEqual(saved.node(), former.get(), asOfBase)) {
            record(Outcome.UNCHANGED, saved.key());
        } else if (isChanged(former, now)) {
            boolean isRestored = now.isPresent() && isEqual(saved.node(), now.get(), EntryWriter.OPTIONS);
            record(isRestored ? change : Outcome.SKIPPED, saved.key());
        } else if (options.isDryRun) {
            record(change, saved.key());
        } else {
            return Optional.of(new Write(saved.key(), saved.node(), unchangedSince(former)));
        }
        return Optional.empty();
    }

    /** A change of attributes, such as S3 tags, keeps the version, so preconditions miss it. */
    private static boolean isChanged(Optional<Entry> former, Optional<Entry> now) {
        return !now.map(Entry::getVersion).equals(former.map(Entry::getVersion))
                || !now.map(Entry::getAttributesList).equals(former.map(Entry::getAttributesList));
    }

    private static Precondition unchangedSince(Optional<Entry> former) {
        Precondition.Builder precondition = Precondition.newBuilder().setMustNotExist(former.isEmpty());
        former.ifPresent(entry -> precondition.addVersionAnyOf(entry.getVersion()));
        return precondition.build();
    }

    /** Compares all but the object lock: a retention that was extended or a hold that was lifted is no reason to write a file. */
    private boolean isEqual(TreeNode node, Entry entry, CallOptions state) throws IOException {
        Entry saved = node.entry();
        if (node.size() != entry.getSize()
                || !saved.getContentType().equals(entry.getContentType())
                || !saved.getMetadataList().equals(entry.getMetadataList())
                || !saved.getAttributesList().equals(entry.getAttributesList())
                || !saved.getDigestsList().equals(entry.getDigestsList())) {
            return false;
        }
        return node.size() == 0
                || isSameVolume && node.hasVersionOf(entry)
                || saved.getDigestsList().stream()
                        .anyMatch(digest -> digest.getAlgorithm().equals("sha-256"))
                || hasContent(node, entry.getKey(), state);
    }

    /** Hashes a file of the volume in the pieces that a backup cuts, and compares with the ids of the blobs. Downloads nothing. */
    private boolean hasContent(TreeNode node, String key, CallOptions state) throws IOException {
        long pieceBytes = VolumeBackup.pieceBytes(node.size());
        if (node.content().size() != (node.size() + pieceBytes - 1) / pieceBytes) {
            return false;
        }
        try (EntryReader reader = store.open(key, state).orElse(null)) {
            if (reader == null || reader.entry().getSize() != node.size()) {
                return false;
            }
            long offset = 0;
            for (String blob : node.content()) {
                MessageDigest hash = BulkCrypto.sha256();
                long length = Math.min(pieceBytes, node.size() - offset);
                reader.transferTo(offset, length, new DigestOutputStream(OutputStream.nullOutputStream(), hash));
                if (!BaseEncoding.base16().lowerCase().encode(hash.digest()).equals(blob)) {
                    return false;
                }
                offset += length;
            }
            return true;
        } catch (MoorageException e) {
            if (VolumeBackup.isAboutTheFile(e)) {
                return false;
            }
            throw e;
        }
    }

    private final class WriteListener implements EntryWriter.Listener {
        @Override
        public void written(Write write) {
            record(write.precondition().getMustNotExist() ? Outcome.ADDED : Outcome.OVERWRITTEN, write.key());
        }

        @Override
        public void damaged(Write write) {
            record(Outcome.DAMAGED, write.key());
        }

        @Override
        public void refused(Write write, MoorageException failure) {
            record(outcomeOf(failure), write.key());
        }
    }

    /** @throws MoorageException the failure, if it concerns more than one key */
    private static Outcome outcomeOf(MoorageException failure) {
        return switch (failure.code()) {
            case ERROR_CODE_PRECONDITION_FAILED -> Outcome.SKIPPED;
            case ERROR_CODE_LOCKED -> Outcome.LOCKED;
            default -> throw failure;
        };
    }

    private void delete(Workers workers) throws IOException, InterruptedException {
        TreeReader saved = readBackup();
        VolumeListing base = new VolumeListing(store, options.prefix, asOfBase);
        VolumeListing present = new VolumeListing(store, options.prefix, EntryWriter.OPTIONS);
        List<CompletableFuture<Void>> deletions = new ArrayList<>();
        for (Optional<Entry> next = base.next(); next.isPresent(); next = base.next()) {
            Entry entry = next.get();
            boolean isSaved = seek(saved, entry.getKey());
            // The directories are read for the second time, and may have been damaged since the first.
            if (!isBackupWhole()) {
                break;
            }
            if (!isSaved) {
                Optional<Entry> now = present.seek(entry.getKey());
                deletions.add(workers.submit(0, () -> {
                    record(delete(entry, now), entry.getKey());
                    return null;
                }));
            }
            if (deletions.size() == PAGE) {
                Workers.awaitAll(deletions);
                deletions.clear();
            }
        }
        Workers.awaitAll(deletions);
    }

    /** Advances to a key, and returns whether the backup has it. */
    private static boolean seek(TreeReader saved, String key) throws IOException {
        while (saved.peek().isPresent()
                && StoreLimits.KEY_ORDER.compare(saved.peek().get().key(), key) < 0) {
            saved.advance();
        }
        return saved.peek().filter(found -> found.key().equals(key)).isPresent();
    }

    private Outcome delete(Entry entry, Optional<Entry> now) {
        String key = entry.getKey();
        if (entry.getLeaseId() != 0 || now.isPresent() && isChanged(Optional.of(entry), now)) {
            return Outcome.SKIPPED;
        }
        if (options.isDryRun) {
            return Outcome.DELETED;
        }
        Precondition unchanged = unchangedSince(Optional.of(entry));
        try {
            if (key.endsWith("/")) {
                store.versions().deleteDirectoryMarker(key, unchanged, EntryWriter.OPTIONS);
            } else {
                store.delete(key, unchanged, EntryWriter.OPTIONS);
            }
            return Outcome.DELETED;
        } catch (MoorageException e) {
            Outcome outcome = outcomeOf(e);
            // An earlier attempt may have deleted it.
            return store.stat(key, EntryWriter.OPTIONS).isEmpty() ? Outcome.DELETED : outcome;
        }
    }
}
