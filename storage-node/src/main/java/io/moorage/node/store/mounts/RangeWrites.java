package io.moorage.node.store.mounts;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.DefaultEncryption;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.operations.EntryOperations;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileFields;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.node.store.trees.MountRefusal;
import io.moorage.node.store.trees.MountedFiles;
import io.moorage.node.store.trees.MountedFiles.Found;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.CompactFile;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.CopyCall;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.protocol.v1.WriteRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * Changes parts of a file: the writes of mounts, and compaction. Both put parts of new extents into the file's list, and keep the parts of
 * the old ones around them. No stored byte is copied. Only the reference counts that differ are written, and the {@link ExtentPages} on
 * the way to the change.
 *
 * <p>Bytes that come inside the command are joined with their inline neighbours, up to 64 KiB. So a small file stays one extent, however it
 * is written. A write that may have left fragments or dead bytes lists the file for the mover, which decides whether compaction pays.
 */
@NullMarked
public final class RangeWrites {

    /** A file with fewer extents, none of them cut, is not listed. */
    private static final int MIN_FRAGMENTS = 32;

    /** Bounds the bytes of neighbours that one command stores again. */
    private static final int MAX_REJOINED_BYTES = 1 << 20;

    /** Stands for the inline content of the command until its parts are stored. No value of a command has this number. */
    private static final int UNSTORED_ID = StoreLimits.INLINE_IDS - 1;

    private static final int MAX_COPIED_EXTENTS = 4096;

    /**
     * A write that nothing but the quota can refuse any more.
     *
     * @param growth in bytes, for the quota
     * @param change carries it out, and returns the entry after it
     */
    record Plan(Found file, long growth, Supplier<Entry> change) {}

    private final MountCallContext context;
    private final CurrentEntries entries;

    /** The inline extents that the command of a version has stored, for all its files. */
    private int inlineExtents;

    private long countedVersion;

    public RangeWrites(MountCallContext context, CurrentEntries entries) {
        this.context = context;
        this.entries = entries;
    }

    /** Checks a write, and changes nothing. One that changes only fields keeps the version. */
    Plan plan(VolumeState volume, Found file, MountCommand command) {
        return plan(
                volume,
                file,
                command.getCall().getWrite(),
                () -> new Splice(volume, file.entry(), command.getContent(), command.getKeyName()));
    }

    /** Checks a copy, and sets its length in the response. */
    Plan planCopy(VolumeState volume, Found source, Found target, CopyCall copy, MountResponse.Builder response) {
        MountedFiles.checkRegular(source);
        MountedFiles.checkRegular(target);
        if (!EntryEncryption.keyName(source.entry().getAttributesList())
                        .equals(EntryEncryption.keyName(target.entry().getAttributesList()))
                || (DefaultEncryption.applies(volume, context.format())
                        && EntryEncryption.hasPlainBytes(source.entry()))) {
            throw new MountRefusal(MountError.MOUNT_ERROR_NOT_SHAREABLE, "the files are encrypted differently");
        }
        long from = copy.getFromOffset();
        long wanted = Math.min(copy.getLength(), source.entry().getSize() - from);
        if (wanted <= 0) {
            return new Plan(target, 0, target::entry);
        }
        Entry opened = open(volume, source.entry(), ImmutableRangeSet.of(ExtentPages.around(from, wanted)));
        List<Extent> range = ExtentLists.cut(opened.getExtentsList(), from, wanted);
        List<Extent> shared = range.subList(0, Math.min(range.size(), MAX_COPIED_EXTENTS));
        if (ExtentLists.count(target.entry().getExtentsList()) + shared.size() > StoreLimits.MAX_EXTENTS / 2) {
            throw new MountRefusal(MountError.MOUNT_ERROR_NOT_SHAREABLE, "the target would have too many extents");
        }
        WriteCall.Builder write = WriteCall.newBuilder();
        write.addRangesBuilder().setOffset(copy.getToOffset()).setLength(ExtentLists.length(shared));
        if (copy.hasModified()) {
            write.getFieldsBuilder().setModified(copy.getModified());
        }
        Plan plan = plan(volume, target, write.build(), () -> new Splice(volume, target.entry(), shared));
        response.setLength(ExtentLists.length(shared));
        return new Plan(target, plan.growth, () -> {
            context.clones().take(volume, source.storedKey());
            return plan.change.get();
        });
    }

    private Plan plan(VolumeState volume, Found file, WriteCall call, Supplier<Splice> content) {
        Entry old = file.entry();
        WriteCall write = resolve(call, old);
        Entry.Builder next = withFields(file, write);
        List<Found> others = context.links().others(volume, file);
        // Each name has its own attributes, and none may refuse after the first change.
        others.forEach(other -> withFields(other, write));
        long kept = write.hasTruncateTo() ? write.getTruncateTo() : old.getSize();
        List<WriteRange> ranges = write.getAppend()
                ? List.of(write.getRanges(0).toBuilder().setOffset(kept).build())
                : write.getRangesList();
        long size = sizeAfter(kept, ranges);
        if (size == old.getSize() && kept == size && ranges.stream().allMatch(range -> range.getLength() == 0)) {
            return new Plan(file, 0, () -> amend(volume, file, next, others, write));
        }
        long growth = (size - old.getSize()) * (1 + others.size());
        if (context.deferredTimeMs() == 0) {
            // Which refusal comes first belongs to the store format. Deferred writes need room only for their sum.
            volume.checkQuota(0, growth);
        }
        entries.checkReplaceable(volume, file.storedKey(), file.key(), old);
        others.forEach(other -> entries.checkReplaceable(volume, other.storedKey(), other.key(), other.entry()));
        Splice splice = content.get();
        RangeSet<Long> touched = TreeRangeSet.create();
        if (kept != old.getSize() || size > kept) {
            touched.add(ExtentPages.around(Math.min(kept, old.getSize()), 0));
        }
        ranges.forEach(range -> touched.add(ExtentPages.around(range.getOffset(), range.getLength())));
        List<Extent> opened = open(volume, old, touched).getExtentsList();
        List<Extent> base = kept < old.getSize() ? ExtentLists.cut(opened, 0, kept) : opened;
        Supplier<List<Extent>> arranged = splice.arrange(fresh -> overwrite(base, size, ranges, fresh));
        return new Plan(file, growth, () -> {
            Content allBytes = ExtentLists.allocatedBytes(base) == 0 ? splice.content : Content.getDefaultInstance();
            DefaultEncryption.mark(volume, context.format(), next.setSize(size), allBytes);
            Entry stored = replace(volume, file, next, arranged.get(), splice);
            for (Found other : others) {
                Entry.Builder name = follow(other, write, stored).setSize(size);
                DefaultEncryption.mark(volume, context.format(), name, allBytes);
                setBytes(name, stored.getExtentsList());
                entries.replaceKeepingReferences(volume, other.storedKey(), other.entry(), name.build(), Cause.PUT);
                entries.references().exchange(volume, other.entry().getExtentsList(), stored.getExtentsList());
            }
            return stored;
        });
    }

    /** Returns an entry with the fields and the metadata that it has after a write. */
    private Entry.Builder withFields(Found file, WriteCall write) {
        Entry.Builder next = file.entry().toBuilder().clearImplied();
        if (write.hasTruncateTo() || write.getRangesCount() > 0) {
            MountedFiles.checkRegular(file);
            FileFields.touch(next, context.fileTimeMs());
        }
        FileFields.change(next, write.getFields(), context.fileTimeMs(), context.format());
        return next;
    }

    /** Gives another name of a file the fields of the one that was written. It keeps its own tags, lease and count. */
    private Entry.Builder follow(Found other, WriteCall write, Entry written) {
        Entry.Builder next = withFields(other, write);
        next.setPosix(written.getPosix())
                .getPosixBuilder()
                .getLinksBuilder()
                .setOtherNames(HardLinks.otherNames(other.entry()));
        return next;
    }

    private Entry amend(VolumeState volume, Found file, Entry.Builder next, List<Found> others, WriteCall write) {
        context.links().retag(volume, file, next);
        Entry stored = entries.amend(volume, file.storedKey(), file.entry(), next.build());
        others.forEach(other -> entries.amend(
                volume,
                other.storedKey(),
                other.entry(),
                follow(other, write, stored).build()));
        return stored;
    }

    private void setBytes(Entry.Builder next, List<Extent> extents) {
        EntryOperations.noteChangedBytes(next, context.format());
        next.setVersion(context.version())
                .setModifiedAtMs(context.timeMs())
                .clearLock()
                .clearExtents()
                .addAllExtents(extents);
    }

    private Entry replace(VolumeState volume, Found file, Entry.Builder next, List<Extent> extents, Splice splice) {
        setBytes(next, extents);
        context.links().retag(volume, file, next);
        Entry stored =
                entries.replaceKeepingReferences(volume, file.storedKey(), file.entry(), next.build(), Cause.PUT);
        splice.countReferences(extents);
        if (ExtentLists.count(extents) >= MIN_FRAGMENTS
                || extents.stream()
                        .anyMatch(extent -> extent.getLength() < extent.getStoredLength() && !extent.getInline())) {
            setFragmented(volume, file.id(), true);
        }
        return stored;
    }

    /** Checks the condition of a write, and turns its growth into a truncation. */
    private WriteCall resolve(WriteCall write, Entry file) {
        if (context.format() < StoreFormat.REPLACEMENT) {
            return write;
        }
        if (write.getRequiredVersion() != 0 && write.getRequiredVersion() != HardLinks.fileVersion(file)) {
            throw new MountRefusal(MountError.MOUNT_ERROR_STALE, "another writer has changed the file");
        }
        long size = write.hasTruncateTo() ? write.getTruncateTo() : file.getSize();
        return Long.compareUnsigned(write.getGrowTo(), size) > 0
                ? write.toBuilder().setTruncateTo(write.getGrowTo()).build()
                : write;
    }

    private Entry open(VolumeState volume, Entry file, RangeSet<Long> bytes) {
        return ExtentPages.open(context.reader(volume.id), volume.id, file, bytes);
    }

    private static long sizeAfter(long truncated, List<WriteRange> ranges) {
        long size = truncated < 0 ? Long.MAX_VALUE : truncated;
        for (WriteRange range : ranges) {
            if (!range.getHole() && range.getLength() > 0) {
                size = Math.max(size, LongMath.saturatedAdd(range.getOffset(), range.getLength()));
            }
        }
        if (size > StoreLimits.MAX_COMPOSED_BYTES) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_TOO_LARGE,
                    "the file would have " + size + " bytes; at most 5 TiB are allowed");
        }
        return size;
    }

    private static List<Extent> overwrite(List<Extent> base, long size, List<WriteRange> ranges, List<Extent> content) {
        List<Extent> result = new ArrayList<>(base.size() + 2 * ranges.size());
        ExtentLists.Reader old = new ExtentLists.Reader(base);
        ExtentLists.Reader fresh = new ExtentLists.Reader(content);
        long position = 0;
        for (WriteRange range : ranges) {
            long length = Math.min(range.getLength(), size - range.getOffset());
            if (length > 0) {
                old.copy(range.getOffset() - position, result);
                old.skip(length);
                (range.getHole() ? new ExtentLists.Reader(List.of()) : fresh).copy(length, result);
                position = range.getOffset() + length;
            }
        }
        old.copy(size - position, result);
        return result;
    }

    public void compact(VolumeState volume, CompactFile compact) {
        MountedFiles.checkMountable(volume.spec, volume.tree != null && !volume.tree.getBuilding());
        String key = FileIndex.keyOf(context.transaction(), volume.id, compact.getFileId());
        Entry old = key == null ? null : context.currentEntry(volume.id, Keys.utf8(key));
        if (compact.getExtentsCount() == 0) {
            if (old == null || old.getVersion() == compact.getExaminedVersion()) {
                setFragmented(volume, compact.getFileId(), false);
            }
            return;
        }
        if (key == null || old == null || compact.getOffset() >= old.getSize()) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_NOT_FOUND,
                    "file " + compact.getFileId() + " was deleted or truncated meanwhile");
        }
        Splice splice = new Splice(volume, old, compact.getContent(), compact.getKeyName());
        Entry opened = open(
                volume,
                old,
                ImmutableRangeSet.of(
                        ExtentPages.around(compact.getOffset(), ExtentLists.length(compact.getExtentsList()))));
        List<Extent> extents = splice.arrange(fresh -> replaceUnchanged(opened, compact, fresh))
                .get();
        Entry stored = entries.rewrite(
                volume,
                Keys.utf8(key),
                old,
                old.toBuilder().clearExtents().addAllExtents(extents).build());
        splice.countReferences(extents);
        context.links().shareLayout(volume, new Found(key, stored));
    }

    /** Takes the copy wherever the file still has the bytes that were read. Stored bytes never change, so equal places prove that. */
    private static List<Extent> replaceUnchanged(Entry file, CompactFile compact, List<Extent> copy) {
        List<Extent> result = new ArrayList<>();
        ExtentLists.Reader present = new ExtentLists.Reader(file.getExtentsList());
        ExtentLists.Reader fresh = new ExtentLists.Reader(copy);
        present.copy(compact.getOffset(), result);
        long left = file.getSize() - compact.getOffset();
        for (Extent read : compact.getExtentsList()) {
            for (int done = 0; done < read.getLength() && left > 0; ) {
                Extent part = present.next(Math.min(left, read.getLength() - done));
                if (isPartOf(part, read, done)) {
                    fresh.copy(part.getLength(), result);
                } else {
                    fresh.skip(part.getLength());
                    ExtentLists.append(result, part);
                }
                done += part.getLength();
                left -= part.getLength();
            }
        }
        present.copy(left, result);
        return result;
    }

    /** Readers know an extent by the id in its present place, which has the same high half. */
    private static boolean isPartOf(Extent part, Extent read, int offset) {
        if (part.getHole() || read.getHole()) {
            return part.getHole() && read.getHole();
        }
        return part.getIdHigh() == read.getIdHigh()
                && part.getInline() == read.getInline()
                && (!part.getInline() || part.getIdLow() == read.getIdLow())
                && part.getCrc32C() == read.getCrc32C()
                && part.getOffset() == read.getOffset() + offset;
    }

    private void setFragmented(VolumeState volume, long fileId, boolean isFragmented) {
        byte[] key = Keys.fragmented(volume.id, fileId);
        if ((context.transaction().get(Family.DATA, key) != null) == isFragmented) {
            return;
        }
        if (isFragmented) {
            context.transaction().put(Family.DATA, key, new byte[0]);
        } else {
            context.transaction().delete(Family.DATA, key);
        }
        volume.tree.setFragmentedFiles(volume.tree.getFragmentedFiles() + (isFragmented ? 1 : -1));
        volume.dirty = true;
    }

    /** Brings the content of one command into the extents of a file. */
    private final class Splice {

        private final VolumeState volume;
        private final Content content;

        /** Each has one reference: the extents of the old entry, and those that the command has added. */
        private final List<Extent> referenced;

        /** Extents of another file, instead of content. */
        private List<Extent> shared = List.of();

        private int rejoinedBytes;

        Splice(VolumeState volume, Entry old, List<Extent> shared) {
            this(volume, old, Content.getDefaultInstance(), "");
            this.shared = shared;
        }

        /** @throws Refusal if the content cannot be used */
        Splice(VolumeState volume, Entry old, Content content, String keyName) {
            if (content.hasStored()) {
                context.checkUploadAge(content.getStored().getOpenedAtMs());
                entries.references().chunks().check(volume, content.getStored().getExtentsList());
            }
            boolean fits = context.format() >= StoreFormat.RULES
                    ? DefaultEncryption.fits(old, content)
                    : keyName.equals(EntryEncryption.keyName(old.getAttributesList()));
            if ((content.hasStored() || content.hasInline()) && !fits) {
                throw Refusal.of(
                        ErrorCode.ERROR_CODE_CONFLICT,
                        "the file has got another encryption meanwhile; send the bytes again");
            }
            this.volume = volume;
            this.content = content;
            this.referenced = new ArrayList<>(old.getExtentsList());
        }

        /**
         * Returns the action that stores the content, and returns the new extents of the file.
         *
         * @param arrangement makes them of the extents of the content; it is called before the first change too, to count them
         * @throws Refusal CONFLICT if they are too many
         */
        Supplier<List<Extent>> arrange(UnaryOperator<List<Extent>> arrangement) {
            if (!shared.isEmpty()) {
                return () -> arrangement.apply(shared);
            }
            Extent unstored = Extent.newBuilder()
                    .setInline(true)
                    .setIdHigh(context.version())
                    .setIdLow(UNSTORED_ID)
                    .setLength(content.getInline().size())
                    .build();
            List<Extent> planned =
                    arrangement.apply(content.hasStored() ? content.getStored().getExtentsList() : List.of(unstored));
            int count = ExtentLists.count(planned);
            if (count > StoreLimits.MAX_EXTENTS) {
                throw Refusal.because(RefusalReason.REFUSAL_REASON_AWAITS_COMPACTION, count, StoreLimits.MAX_EXTENTS);
            }
            return () -> content.hasStored() ? arrangement.apply(addUploaded()) : storeInline(planned);
        }

        private List<Extent> addUploaded() {
            List<Extent> named = new ArrayList<>();
            content.getStored()
                    .getExtentsList()
                    .forEach(extent -> named.add(entries.references().addUploaded(volume, extent)));
            referenced.addAll(named);
            return named;
        }

        private List<Extent> storeInline(List<Extent> planned) {
            List<Extent> result = new ArrayList<>(planned.size());
            Entry.Builder added = Entry.newBuilder();
            inlineExtents = countedVersion == context.version() ? inlineExtents : 0;
            countedVersion = context.version();
            int next = 0;
            while (next < planned.size()) {
                Extent extent = planned.get(next++);
                if (!isUnstored(extent)) {
                    result.add(extent);
                    continue;
                }
                ByteString bytes = bytesOf(extent);
                if (!result.isEmpty() && canJoin(bytes, result.get(result.size() - 1))) {
                    bytes = bytesOf(result.remove(result.size() - 1)).concat(bytes);
                }
                while (next < planned.size() && canJoin(bytes, planned.get(next))) {
                    bytes = bytes.concat(bytesOf(planned.get(next++)));
                }
                entries.references().addInline(volume, bytes, inlineExtents++, true, added);
                result.add(added.getExtents(added.getExtentsCount() - 1));
            }
            referenced.addAll(added.getExtentsList());
            return result;
        }

        private boolean isUnstored(Extent extent) {
            return extent.getInline() && extent.getIdHigh() == context.version() && extent.getIdLow() == UNSTORED_ID;
        }

        private boolean canJoin(ByteString bytes, Extent neighbour) {
            return neighbour.getInline()
                    && !neighbour.hasPage()
                    && bytes.size() + neighbour.getLength() <= StoreLimits.MAX_INLINE_BYTES
                    && rejoinedBytes < MAX_REJOINED_BYTES;
        }

        private ByteString bytesOf(Extent extent) {
            if (isUnstored(extent)) {
                return content.getInline().substring(extent.getOffset(), extent.getOffset() + extent.getLength());
            }
            rejoinedBytes += extent.getLength();
            return entries.references().inlineBytes(volume.id, extent);
        }

        /** To be called after the entry was replaced, because its copy in the history may need the old extents. */
        void countReferences(List<Extent> extents) {
            entries.references().exchange(volume, referenced, extents);
        }
    }
}
