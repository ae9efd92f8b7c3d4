package io.moorage.backup;

import com.google.common.io.BaseEncoding;
import com.google.protobuf.ByteString;
import io.moorage.backup.EntryWriter.Write;
import io.moorage.backup.RestoreReport.Outcome;
import io.moorage.backup.SavedVersions.SavedVersion;
import io.moorage.backup.TreeReader.KeyedNode;
import io.moorage.backup.VersionRestore.Fate;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.RangeInputStream;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.BulkCrypto;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.FirstVersions;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.VersioningState;
import java.io.IOException;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes the entries of a backup that differ, or that {@link ReadCheck} finds unreadable, into a volume that is in use.
 *
 * <p>The backup is compared with the <i>base</i>, a snapshot of the volume. Each write and deletion has the precondition that the key
 * is still as in the base. So the snapshot has everything that the restore replaces, and a client's later write is never lost. An
 * interrupted restore continues by running again with the same base, and reports the same keys as if it had not been interrupted.
 * A file without a SHA-256 must be read to be compared, so {@link EqualContents} notes what is known to be equal.
 *
 * <p>First of all, a {@link VersionRestore} brings back the saved versions of the keys that have no entry in the base.
 *
 * <p>Deletions come last, and only if the backup is whole: a key that a damaged or incomplete backup lacks may have existed.
 * See docs/development/design/backups.md.
 */
public final class InPlaceRestore implements VolumeCopy {

    /**
     * @param prefix only the keys that it {@linkplain io.moorage.protocol.KeyPrefixes#covers covers} are written or deleted; "": all
     * @param deletes whether to delete keys that the backup does not have
     * @param baseVersion version of the snapshot; 0: the present state, for a dry run
     * @param storeFormat of the volume's home group
     */
    public record Options(String prefix, boolean deletes, boolean isDryRun, long baseVersion, int storeFormat) {
        /** For a group in the newest format. */
        public Options(String prefix, boolean deletes, boolean isDryRun, long baseVersion) {
            this(prefix, deletes, isDryRun, baseVersion, StoreFormat.NEWEST);
        }
    }

    private final Repository repository;
    private final StoredBackup backup;
    private final VolumeStore store;
    private final Options options;
    private final CallOptions asOfBase;
    private final boolean isSameVolume;
    private final RestoreReport report = new RestoreReport();
    private final Workers workers = Workers.forWriting();
    private final EntryWriter writer;
    private final ReadCheck readCheck;
    private final ProgressLog log;
    private final EqualContents equal;

    /** Written hard links. Each has got the bytes of the other names of its file, which may be lost. */
    private final Queue<Write> unconfirmed = new ConcurrentLinkedQueue<>();

    /** Sizes of the saved entries that need no write. */
    private final AtomicLong unwrittenBytes = new AtomicLong();

    /** Sizes of the noncurrent versions that have been handled. */
    private final AtomicLong noncurrentBytes = new AtomicLong();

    /** Null before the first step, and if the backup has no versions. */
    private volatile VersionRestore versions;

    private boolean hasBegun;

    /** Null until the versions are restored. Deleting is a second pass over the keys. */
    private Pass pass;

    private boolean isDeleting;
    private List<CompletableFuture<Optional<Write>>> comparing = List.of();
    private List<CompletableFuture<Void>> writing = List.of();

    /** How a file of the volume compares with the saved one. A file that cannot be read is different. */
    private enum Likeness {
        DIFFERENT,
        EQUAL,
        EQUAL_BUT_UNREAD
    }

    /** Reads the backup, the base and the present state side by side. */
    private record Pass(TreeReader saved, VolumeListing base, VolumeListing present) {}

    public InPlaceRestore(Repository repository, StoredBackup backup, VolumeStore store, Options options) {
        this(repository, backup, store, options, ReadCheck.BUDGET_BYTES);
    }

    InPlaceRestore(
            Repository repository, StoredBackup backup, VolumeStore store, Options options, long readBudgetBytes) {
        this.readCheck = new ReadCheck(store, options.prefix, readBudgetBytes);
        this.log = new ProgressLog(
                repository, "restore " + VolumeBackup.sourceTag(store.volume()), InstantSource.system());
        this.equal = new EqualContents(log, options.isDryRun);
        this.repository = repository;
        this.backup = backup;
        this.store = store;
        this.options = options;
        this.asOfBase = EntryWriter.OPTIONS.withAsOfVersion(options.baseVersion);
        this.isSameVolume = backup.tags().contains(VolumeBackup.sourceTag(store.volume()));
        this.writer = new EntryWriter(repository, store, new WriteListener());
    }

    /**
     * Restores all keys that it can, and returns what it did.
     *
     * @throws MoorageException if the volume refuses writes, for example because it is full
     */
    public RestoreReport run() throws IOException, InterruptedException {
        try (this) {
            boolean hasMore = true;
            while (hasMore) {
                hasMore = step(Pace.UNLIMITED);
            }
        }
        return report;
    }

    @Override
    public boolean step(Pace pace) throws IOException, InterruptedException {
        if (!hasBegun) {
            hasBegun = true;
            log.load();
            versions = beginVersions();
        }
        if (pass == null) {
            if (versions != null && versions.step(pace)) {
                return true;
            }
            pass = beginPass();
        }
        boolean hasMore = isDeleting ? deleteNext() : writeOrBeginDeleting(pace);
        if (!hasMore && !options.isDryRun) {
            log.discard();
            // A restore of other keys leaves the parts alone, because the stopped restore may be continued after it.
            if (options.prefix.isEmpty()) {
                writer.longFiles().discardAll();
            }
        }
        return hasMore;
    }

    /** A volume that cannot take the versions still gets a dry run of them, which counts them. */
    private VersionRestore beginVersions() throws IOException {
        if (backup.tag(VolumeBackup.VERSIONING).isEmpty()) {
            return null;
        }
        // With suspended versioning, a client's write would destroy a restored null version.
        boolean canWrite = options.storeFormat >= StoreFormat.KEPT_IDS
                && store.replication().read().getSpec().getVersioning() == VersioningState.VERSIONING_STATE_ENABLED;
        SavedVersions saved = new SavedVersions(repository, backup, options.prefix, directory -> {
            // The next pass reports the directories of current entries.
            if (directory.endsWith(VersionNames.describe("", "*"))) {
                report.add(Outcome.DAMAGED, directory);
            }
        });
        return new VersionRestore(
                repository,
                backup,
                saved,
                store,
                options.prefix,
                new VersionRestore.InUse(asOfBase, options.isDryRun || !canWrite),
                workers,
                (version, fate) -> countVersion(version, fate == Fate.WRITTEN && !canWrite ? Fate.PASSED_OVER : fate));
    }

    /** Counts a noncurrent version. The next pass compares each current entry, and reports it. */
    private void countVersion(SavedVersion version, Fate fate) {
        if (version.isCurrent()) {
            return;
        }
        noncurrentBytes.addAndGet(version.node().size());
        switch (fate) {
            case WRITTEN, PRESENT -> report.addKeptVersion();
            case PASSED_OVER -> report.addLeftOutVersion();
            case DAMAGED -> report.add(Outcome.DAMAGED, version.describe());
        }
    }

    private boolean writeOrBeginDeleting(Pace pace) throws IOException, InterruptedException {
        if (writeNext(pace)) {
            return true;
        }
        isDeleting = options.deletes && isBackupWhole();
        if (isDeleting) {
            pass = beginPass();
        }
        return isDeleting;
    }

    /** Returns the outcomes so far. */
    public RestoreReport report() {
        return report;
    }

    @Override
    public long doneBytes() {
        VersionRestore first = versions;
        // Both passes count a current entry that the first one has written.
        return Math.max(
                first == null ? 0 : first.doneBytes(),
                noncurrentBytes.get() + unwrittenBytes.get() + writer.doneBytes());
    }

    @Override
    public void close() {
        workers.close();
        log.stop();
    }

    private boolean isBackupWhole() {
        return report.count(Outcome.DAMAGED) == 0
                && backup.tag(VolumeBackup.MISSING).isEmpty();
    }

    private Pass beginPass() throws IOException {
        return new Pass(
                TreeReader.of(repository, backup, options.prefix, directory -> report.add(Outcome.DAMAGED, directory)),
                new VolumeListing(store, options.prefix, asOfBase),
                new VolumeListing(store, options.prefix, EntryWriter.OPTIONS));
    }

    /** Compares and writes the entries of one step. Returns whether more follow. */
    private boolean writeNext(Pace pace) throws IOException, InterruptedException {
        StepLimit limit = new StepLimit();
        List<CompletableFuture<Optional<Write>>> comparisons = startComparisons(limit, pace);
        writeCompared(pace);
        comparing = comparisons;
        // Only steps with long files overlap. No precondition covers tags, so a page must be written soon after it was
        // listed.
        if (limit.hasAllBytes()) {
            return true;
        }
        writeCompared(pace);
        Workers.awaitAll(writing);
        confirmLinks(pace);
        return pass.saved.peek().isPresent();
    }

    private List<CompletableFuture<Optional<Write>>> startComparisons(StepLimit limit, Pace pace)
            throws IOException, InterruptedException {
        List<CompletableFuture<Optional<Write>>> comparisons = new ArrayList<>();
        for (; !limit.isReached() && pass.saved.peek().isPresent(); pass.saved.advance()) {
            KeyedNode next = pass.saved.peek().get();
            if (!pass.base.skipTo(next.key(), limit) || !options.isDryRun && !pass.present.skipTo(next.key(), limit)) {
                break;
            }
            Optional<Entry> former = pass.base.take(next.key());
            // Writing a file creates its directory as an implied one.
            Optional<Entry> now = options.isDryRun
                    ? former
                    : pass.present.take(next.key()).filter(entry -> former.isPresent() || !entry.getImplied());
            limit.count(next.node().size());
            boolean isListed = former.isPresent() && readCheck.isListed(next.key());
            long knownBytes = now.isPresent() ? equal.knownBytes(next.node(), now.get()) : 0;
            comparisons.add(
                    workers.submit(next.node().size(), () -> compare(next, former, now, isListed, knownBytes, pace)));
        }
        return comparisons;
    }

    /** Waits for the running comparisons, starts the writes that they ask for, and waits for the writes before these. */
    private void writeCompared(Pace pace) throws IOException, InterruptedException {
        List<Write> writes = new ArrayList<>();
        for (CompletableFuture<Optional<Write>> comparison : comparing) {
            Workers.await(comparison).ifPresent(writes::add);
        }
        comparing = List.of();
        List<CompletableFuture<Void>> next = writer.start(writes, workers, pace);
        Workers.awaitAll(writing);
        writing = next;
        confirmLinks(pace);
    }

    /**
     * Returns the write that a key needs, or records why it needs none.
     *
     * @param knownBytes how many bytes at the start of {@code now} are known to be the saved ones
     */
    private Optional<Write> compare(
            KeyedNode saved, Optional<Entry> former, Optional<Entry> now, boolean isListed, long knownBytes, Pace pace)
            throws IOException {
        // An attempt that has left parts has read the listed file already, and has begun to replace it.
        boolean isLost = isListed
                && (writer.longFiles().hasParts(saved.key()) || !readCheck.isReadable(saved.key(), asOfBase, pace));
        Outcome change = former.isEmpty() ? Outcome.ADDED : Outcome.OVERWRITTEN;
        boolean hasLease = former.filter(entry -> entry.getLeaseId() != 0).isPresent();
        Likeness likeness = hasLease || isLost || former.isEmpty()
                ? Likeness.DIFFERENT
                : likeness(saved.node(), former.get(), isChanged(former, now) ? 0 : knownBytes, asOfBase, pace);
        if (hasLease) {
            report.add(Outcome.SKIPPED, saved.key());
        } else if (likeness != Likeness.DIFFERENT) {
            report.add(Outcome.UNCHANGED, saved.key());
            // A listed file was read above.
            if (likeness == Likeness.EQUAL_BUT_UNREAD && !isListed) {
                report.addUnread();
            }
        } else if (isChanged(former, now)) {
            boolean isRestored = now.isPresent()
                    && likeness(saved.node(), now.get(), knownBytes, EntryWriter.OPTIONS, pace) != Likeness.DIFFERENT;
            report.add(isRestored ? change : Outcome.SKIPPED, saved.key());
        } else if (options.isDryRun) {
            report.add(change, saved.key());
        } else {
            long tag = saved.node().linkTag();
            boolean wouldJoinLost = tag != 0
                    && former.filter(entry -> FileModes.linkTag(entry.getPosix()) == tag)
                            .isPresent()
                    && (isLost || !readCheck.isReadable(saved.key(), asOfBase, pace));
            return Optional.of(
                    new Write(saved.key(), saved.node(), unchangedSince(former), wouldJoinLost ? spareTag(tag) : tag));
        }
        unwrittenBytes.addAndGet(saved.node().size());
        return Optional.empty();
    }

    /** Returns the link tag under which the names of a lost file become a new file. Under its own tag, they would get its lost bytes again. */
    private static long spareTag(long tag) {
        return tag == 0 ? 0 : tag ^ (1L << 61);
    }

    /** Writes those hard links once more that have joined a lost file. */
    private void confirmLinks(Pace pace) throws IOException, InterruptedException {
        List<Write> again = new ArrayList<>();
        for (Write link = unconfirmed.poll(); link != null; link = unconfirmed.poll()) {
            long tag = link.linkTag();
            Optional<Entry> now = store.stat(link.key(), EntryWriter.OPTIONS)
                    .filter(entry -> FileModes.linkTag(entry.getPosix()) == tag);
            if (now.isPresent()
                    && readCheck.check(now.get(), EntryWriter.OPTIONS, pace) == ReadCheck.Finding.UNREADABLE) {
                again.add(new Write(link.key(), link.node(), unchangedSince(now), spareTag(tag)));
            } else {
                report.add(changeOf(link), link.key());
            }
        }
        Workers.awaitAll(writer.start(again, workers, pace));
    }

    private static Outcome changeOf(Write write) {
        return write.precondition().getMustNotExist() ? Outcome.ADDED : Outcome.OVERWRITTEN;
    }

    /** A change of attributes, such as S3 tags, or of POSIX fields keeps the version, so preconditions miss it. */
    private static boolean isChanged(Optional<Entry> former, Optional<Entry> now) {
        return !now.map(Entry::getVersion).equals(former.map(Entry::getVersion))
                || !now.map(Entry::getAttributesList).equals(former.map(Entry::getAttributesList))
                || now.isPresent() && !hasSameFields(now.get(), former.orElseThrow());
    }

    /** An entry from before its volume became mountable has no fields, and equals any. */
    private static boolean hasSameFields(Entry one, Entry other) {
        return !one.hasPosix()
                || !other.hasPosix()
                || FileModes.portable(one.getPosix()).equals(FileModes.portable(other.getPosix()));
    }

    /** A file that was saved plain gets the default encryption of the volume when it is restored. */
    private static boolean hasSameAttributes(Entry saved, Entry present) {
        List<MetadataItem> attributes = new ArrayList<>(FirstVersions.removeFrom(present.getAttributesList()));
        if (EntryEncryption.find(saved.getAttributesList()).isEmpty() && !EntryEncryption.isSealed(attributes)) {
            EntryEncryption.find(attributes).ifPresent(attributes::remove);
        }
        return attributes.equals(FirstVersions.removeFrom(saved.getAttributesList()));
    }

    private static Precondition unchangedSince(Optional<Entry> former) {
        Precondition.Builder precondition = Precondition.newBuilder().setMustNotExist(former.isEmpty());
        former.ifPresent(entry -> precondition.addVersionAnyOf(entry.getVersion()));
        return precondition.build();
    }

    /** Compares all but the object lock: a retention that was extended or a hold that was lifted is no reason to write a file. */
    private Likeness likeness(TreeNode node, Entry entry, long knownBytes, CallOptions state, Pace pace)
            throws IOException {
        Entry saved = node.entry();
        if (node.size() != entry.getSize()
                || !saved.getContentType().equals(entry.getContentType())
                || !saved.getMetadataList().equals(entry.getMetadataList())
                || !hasSameAttributes(saved, entry)
                || !hasSameFields(saved, entry)
                || !List.of(node.linkTag(), spareTag(node.linkTag())).contains(FileModes.linkTag(entry.getPosix()))
                || !saved.getDigestsList().equals(entry.getDigestsList())) {
            return Likeness.DIFFERENT;
        }
        if (knownBytes > 0 && knownBytes == node.size()) {
            return Likeness.EQUAL_BUT_UNREAD;
        }
        boolean isSame = node.size() == 0
                || isSameVolume && node.hasVersionOf(entry)
                || (!entry.getVersionId().isEmpty() && node.isSameVersion(entry))
                || saved.getDigestsList().stream()
                        .anyMatch(digest -> digest.getAlgorithm().equals("sha-256"));
        if (!isSame) {
            return hasContent(node, entry, knownBytes, state, pace) ? Likeness.EQUAL : Likeness.DIFFERENT;
        }
        return switch (readCheck.check(entry, state, pace)) {
            case READABLE -> {
                equal.noteFile(node, entry);
                yield Likeness.EQUAL;
            }
            case NOT_READ -> Likeness.EQUAL_BUT_UNREAD;
            case UNREADABLE -> Likeness.DIFFERENT;
        };
    }

    /** Hashes a file of the volume in the pieces that a backup cuts, and compares with the ids of the blobs. Downloads nothing. */
    private boolean hasContent(TreeNode node, Entry listed, long knownBytes, CallOptions state, Pace pace)
            throws IOException {
        String key = listed.getKey();
        long pieceBytes = VolumeBackup.pieceBytes(node.size());
        if (node.target().isEmpty() && node.content().size() != (node.size() + pieceBytes - 1) / pieceBytes) {
            return false;
        }
        try (EntryReader reader = store.open(key, state).orElse(null)) {
            if (reader == null || reader.entry().getSize() != node.size()) {
                return false;
            }
            if (node.target().isPresent()) {
                return node.target().get().equals(ByteString.readFrom(new RangeInputStream(reader, 0, node.size())));
            }
            // A client may have written the file since it was listed.
            long offset = reader.entry().getVersion() == listed.getVersion() ? knownBytes : 0;
            for (int piece = (int) (offset / pieceBytes); piece < node.content().size(); piece++) {
                MessageDigest hash = BulkCrypto.sha256();
                long length = Math.min(pieceBytes, node.size() - offset);
                pace.take(length);
                reader.transferTo(offset, length, new DigestOutputStream(OutputStream.nullOutputStream(), hash));
                if (!BaseEncoding.base16()
                        .lowerCase()
                        .encode(hash.digest())
                        .equals(node.content().get(piece))) {
                    return false;
                }
                offset += length;
                equal.notePieces(node, reader.entry(), piece + 1);
            }
            equal.noteFile(node, reader.entry());
            return true;
        } catch (MoorageException e) {
            FileAttempts.checkIsAboutFile(e, store, key, state);
            // Finds the other damaged extents, which the write must not share.
            readCheck.isReadable(key, state, pace);
            return false;
        }
    }

    private final class WriteListener implements EntryWriter.Listener {
        @Override
        public void written(Write write) {
            if (write.linkTag() != 0 && write.linkTag() == write.node().linkTag()) {
                unconfirmed.add(write);
            } else {
                report.add(changeOf(write), write.key());
            }
        }

        @Override
        public void uploaded(Write write, Entry entry) throws IOException {
            // A hard link gets the bytes of the other names of its file.
            if (write.linkTag() == 0) {
                equal.noteFile(write.node(), entry);
            }
        }

        @Override
        public void damaged(Write write) {
            report.add(Outcome.DAMAGED, write.key());
        }

        @Override
        public void refused(Write write, MoorageException failure) {
            report.add(outcomeOf(failure), write.key());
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

    /** Deletes those keys of one step that the backup does not have. Returns whether more follow. */
    private boolean deleteNext() throws IOException, InterruptedException {
        List<CompletableFuture<Void>> deletions = new ArrayList<>();
        StepLimit limit = new StepLimit();
        while (!limit.isReached() && pass.base.peek().isPresent()) {
            Entry entry = pass.base.peek().get();
            String key = entry.getKey();
            // The directories are read for the second time, and may have been damaged since the first.
            if (!pass.saved.skipTo(key, limit) || !isBackupWhole() || !pass.present.skipTo(key, limit)) {
                break;
            }
            limit.count(0);
            pass.base.next();
            Optional<Entry> now = pass.present.take(key);
            if (pass.saved.take(key).isEmpty()) {
                deletions.add(workers.submit(0, () -> {
                    report.add(delete(entry, now), key);
                    return null;
                }));
            }
        }
        Workers.awaitAll(deletions);
        return isBackupWhole() && pass.base.peek().isPresent();
    }

    private Outcome delete(Entry entry, Optional<Entry> now) {
        String key = entry.getKey();
        if (entry.getLeaseId() != 0 || now.isPresent() && isChanged(Optional.of(entry), now)) {
            return Outcome.SKIPPED;
        }
        if (options.isDryRun) {
            return Outcome.DELETED;
        }
        Precondition unchanged = unchangedSince(Optional.of(entry)).toBuilder()
                .setReproduces(true)
                .build();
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
