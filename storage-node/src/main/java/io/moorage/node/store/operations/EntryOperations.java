package io.moorage.node.store.operations;

import com.google.common.collect.ImmutableRangeSet;
import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.DefaultEncryption;
import io.moorage.node.store.entries.EntryQuota;
import io.moorage.node.store.entries.Originals;
import io.moorage.node.store.entries.Preconditions;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileFields;
import io.moorage.node.store.trees.MountedFiles;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.ContentMetadata;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.JoinExtents;
import io.moorage.protocol.v1.MakeDirectory;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.RemoveDirectory;
import java.util.List;

/** Commands on one key: put, append, delete, make and remove a directory. */
public final class EntryOperations {

    private final OperationContext context;
    private final CurrentEntries entries;

    public EntryOperations(OperationContext context, CurrentEntries entries) {
        this.context = context;
        this.entries = entries;
    }

    public EntryChange put(VolumeState volume, Put put) {
        byte[] key = KeyRules.file(put.getKey(), context.hidden());
        ComposeOperation.checkUploadIsOpen(context, volume, put.getKey());
        checkUpload(volume, put.getContent());
        Entry old = context.currentEntry(volume.id, key);
        Preconditions.check(put.getPrecondition(), put.getKey(), old);
        long size = sizeOf(put.getContent());
        entries.checkQuota(volume, key, old, size);
        entries.checkReplaceable(volume, key, put.getKey(), old);
        context.tree().checkPlace(volume, put.getKey(), old);
        Originals.checkRetention(context, put.getPrecondition(), put.getLock());

        EntryChange.Builder change = EntryChange.newBuilder().setReplaced(old != null);
        if (put.getReturnPrevious() && old != null) {
            describePrevious(volume, old, change);
        }
        Entry.Builder entry = context.newEntry(EntryKind.ENTRY_KIND_FILE, old, size, put.getContentType())
                .addAllMetadata(put.getMetadataList())
                .addAllDigests(put.getDigestsList())
                .addAllAttributes(put.getAttributesList());
        Originals.keepTimes(context, put.getPrecondition(), entry);
        if (put.hasLock()) {
            entry.setLock(put.getLock());
        }
        if (put.hasPosix()) {
            entry.setPosix(put.getPosix());
        }
        DefaultEncryption.mark(volume, context.format(), entry, put.getContent());
        addContent(volume, put.getContent(), Keys.isHidden(key), entry);
        Entry stored = entries.replace(volume, key, old, entry.build(), Cause.PUT);
        return change.setEntry(EntryRecords.describe(put.getKey(), stored)).build();
    }

    public EntryChange append(VolumeState volume, Append append) {
        byte[] key = KeyRules.file(append.getKey(), context.hidden());
        checkUpload(volume, append.getContent());
        Entry old = context.currentEntry(volume.id, key);
        Preconditions.check(conditionOf(append, old), append.getKey(), old);
        if (context.format() >= StoreFormat.CLUSTER_KEYS) {
            Preconditions.checkAttribute(append.getPrecondition(), append.getKey(), old);
        }
        long size = (old == null ? 0 : old.getSize()) + sizeOf(append.getContent());
        entries.checkQuota(volume, key, old, size);
        entries.checkReplaceable(volume, key, append.getKey(), old);
        context.tree().checkPlace(volume, append.getKey(), old);
        int extents = (old == null ? 0 : ExtentLists.count(old.getExtentsList()))
                + (append.getContent().hasStored()
                        ? append.getContent().getStored().getExtentsCount()
                        : 1);
        if (extents > StoreLimits.MAX_EXTENTS) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_TOO_LARGE,
                    KeyRules.show(append.getKey()) + " would have " + extents + " extents; at most "
                            + StoreLimits.MAX_EXTENTS
                            + (context.format() >= StoreFormat.JOINS
                                    ? " are allowed: try again later, as short ones are being joined"
                                    : " are allowed: copy it to a new key, which joins them"));
        }

        Entry.Builder entry;
        if (old == null) {
            entry = Entry.newBuilder()
                    .setKind(EntryKind.ENTRY_KIND_FILE)
                    .setCreatedAtMs(context.timeMs())
                    .setContentType(append.getContentType());
            addContent(volume, append.getContent(), true, entry);
        } else {
            Entry opened = ExtentPages.open(
                    context.reader(volume.id),
                    volume.id,
                    old,
                    ImmutableRangeSet.of(ExtentPages.around(old.getSize(), 0)));
            entry = opened.toBuilder().clearLock();
            noteChangedBytes(entry, context.format());
            FileFields.noteForeignWrite(entry, context.timeMs());
            entries.shareExtents(volume, key, opened);
            if (!coalesce(volume, entry, append.getContent())) {
                addContent(volume, append.getContent(), true, entry);
            }
        }
        entry.setVersion(context.version()).setModifiedAtMs(context.timeMs()).setSize(size);
        if (old == null || old.getSize() == 0) {
            DefaultEncryption.mark(volume, context.format(), entry, append.getContent());
        }
        Entry stored = entries.replace(volume, key, old, entry.build(), Cause.APPENDED);
        return changed(append.getKey(), old, stored);
    }

    /** An append expects a file without encryption also if another one has just given the file the same default. */
    private Precondition conditionOf(Append append, Entry old) {
        Precondition condition = append.getPrecondition();
        return context.format() >= StoreFormat.RULES
                        && old != null
                        && condition.getLacksAttribute().equals(EntryEncryption.ATTRIBUTE)
                        && DefaultEncryption.fits(old, append.getContent())
                ? condition.toBuilder().clearLacksAttribute().build()
                : condition;
    }

    /** Replaces extents by others with the same bytes, which does not count as a change of the entry. */
    public void joinExtents(VolumeState volume, JoinExtents join) {
        Content joined = Content.newBuilder().setStored(join.getJoined()).build();
        checkUpload(volume, joined);
        byte[] key = KeyRules.file(join.getKey(), context.hidden());
        Entry stored = context.currentEntry(volume.id, key);
        Entry old = stored == null ? null : context.flat(volume.id, stored);
        int first = old == null ? -1 : find(old.getExtentsList(), join.getExtentsList());
        if (first < 0) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_PRECONDITION_FAILED,
                    KeyRules.show(join.getKey()) + " was changed meanwhile: it does not have these extents");
        }
        int extents = old.getExtentsCount()
                - join.getExtentsCount()
                + joined.getStored().getExtentsCount();
        if (context.format() >= StoreFormat.FORMS && extents > StoreLimits.MAX_EXTENTS) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_TOO_LARGE,
                    KeyRules.show(join.getKey()) + " would have " + extents + " extents; at most "
                            + StoreLimits.MAX_EXTENTS + " are allowed");
        }
        List<Extent> former = old.getExtentsList().subList(first, first + join.getExtentsCount());
        Entry.Builder entry = old.toBuilder().clearExtents();
        entry.addAllExtents(old.getExtentsList().subList(0, first));
        addContent(volume, joined, true, entry);
        entry.addAllExtents(old.getExtentsList().subList(first + join.getExtentsCount(), old.getExtentsCount()));
        Entry rewritten = entries.rewrite(volume, key, stored, entry.build());
        entries.references().exchange(volume, stored.getExtentsList(), old.getExtentsList());
        former.forEach(extent -> entries.references().release(volume, extent));
        context.links().shareLayout(volume, new MountedFiles.Found(join.getKey(), rewritten));
    }

    /** Returns where in an entry's extents others begin; -1 if nowhere. */
    private static int find(List<Extent> extents, List<Extent> sought) {
        for (int first = 0; first + sought.size() <= extents.size(); first++) {
            int same = 0;
            while (same < sought.size() && isSame(extents.get(first + same), sought.get(same))) {
                same++;
            }
            if (same == sought.size()) {
                return first;
            }
        }
        return -1;
    }

    /** Whether a client means this extent. Clients know extents by the id in their present place, which has the same high half. */
    private static boolean isSame(Extent extent, Extent read) {
        return extent.getIdHigh() == read.getIdHigh()
                && (!extent.getInline() || extent.getIdLow() == read.getIdLow())
                && extent.getInline() == read.getInline()
                && extent.getHole() == read.getHole()
                && extent.getOffset() == read.getOffset()
                && extent.getLength() == read.getLength()
                && extent.getCrc32C() == read.getCrc32C();
    }

    public EntryChange delete(VolumeState volume, Delete delete) {
        byte[] key = delete.getDirectoryMarker()
                ? KeyRules.directory(delete.getKey(), context.hidden())
                : KeyRules.file(delete.getKey(), context.hidden());
        Entry old = context.currentEntry(volume.id, key);
        Preconditions.check(delete.getPrecondition(), delete.getKey(), old);
        entries.checkReplaceable(volume, key, delete.getKey(), old);
        EntryQuota quota = entries.entryQuota(volume).delete(key, old);
        if (entries.keptIds().isRequired(volume, key)) {
            quota.check();
        }
        if (!quota.fits()) {
            // The key does not exist, and another marker would change nothing but the count.
            return EntryChange.getDefaultInstance();
        }
        EntryChange.Builder change = EntryChange.newBuilder().setReplaced(old != null);
        if (old != null && delete.getReturnPrevious()) {
            describePrevious(volume, old, change);
        }
        return deleted(volume, key, delete.getKey(), old, change);
    }

    /** Makes a directory, or changes its metadata. If nothing would change, the directory keeps its version. */
    public EntryChange makeDirectory(VolumeState volume, MakeDirectory make) {
        byte[] key = KeyRules.directory(make.getKey(), context.hidden());
        Entry old = context.currentEntry(volume.id, key);
        boolean isImplied = old != null && old.getImplied();
        Preconditions.check(
                make.getPrecondition(),
                make.getKey(),
                isImplied && make.getPrecondition().getMustNotExist() ? null : old);
        if (old != null
                && !isImplied
                && !make.hasPosix()
                && !context.keepsOriginals()
                && make.getMetadataList().equals(old.getMetadataList())
                && make.getAttributesList().equals(old.getAttributesList())
                && make.getContentType().equals(old.getContentType())) {
            return changed(make.getKey(), old, old);
        }
        entries.checkQuota(volume, key, old, 0);
        entries.checkReplaceable(volume, key, make.getKey(), old);
        context.tree().checkPlace(volume, make.getKey(), old);
        Entry.Builder entry = context.newEntry(EntryKind.ENTRY_KIND_DIRECTORY, old, 0, make.getContentType())
                .addAllMetadata(make.getMetadataList())
                .addAllAttributes(make.getAttributesList());
        Originals.keepTimes(context, make.getPrecondition(), entry);
        if (make.hasPosix()) {
            entry.setPosix(make.getPosix());
        }
        Entry stored = entries.replace(volume, key, old, entry.build(), Cause.PUT);
        return changed(make.getKey(), old, stored);
    }

    public EntryChange removeDirectory(VolumeState volume, RemoveDirectory remove) {
        byte[] key = KeyRules.directory(remove.getKey(), context.hidden());
        Entry old = context.currentEntry(volume.id, key);
        Preconditions.check(remove.getPrecondition(), remove.getKey(), old);
        byte[] from = Keys.entry(volume.id, key);
        try (Cursor cursor = context.boundedReader(volume).range(Family.HEAD, from, Keys.after(from))) {
            if (old != null && cursor.valid()) {
                cursor.next();
            }
            if (cursor.valid()) {
                throw Refusal.of(
                        ErrorCode.ERROR_CODE_NOT_EMPTY,
                        "directory " + KeyRules.show(remove.getKey()) + " is not empty ("
                                + KeyRules.show(Keys.keyOfEntry(cursor.key()))
                                + " is in it): delete what is in it first, or delete recursively");
            }
        }
        if (old == null) {
            throw Refusal.of(ErrorCode.ERROR_CODE_NOT_FOUND, "there is no directory " + KeyRules.show(remove.getKey()));
        }
        entries.checkReplaceable(volume, key, remove.getKey(), old);
        volume.directories.checkNoVersions(context, volume, remove.getKey());
        volume.directories.clearVersioning(context, volume, remove.getKey());
        return deleted(
                volume, key, remove.getKey(), old, EntryChange.newBuilder().setReplaced(true));
    }

    private EntryChange deleted(VolumeState volume, byte[] key, String name, Entry old, EntryChange.Builder change) {
        Entry marker = entries.replace(volume, key, old, null, Cause.DELETED);
        if (marker != null) {
            change.setDeleteMarker(EntryRecords.describe(name, marker));
        }
        return change.build();
    }

    private static EntryChange changed(String name, Entry old, Entry stored) {
        return EntryChange.newBuilder()
                .setReplaced(old != null)
                .setEntry(EntryRecords.describe(name, stored))
                .build();
    }

    private void checkUpload(VolumeState volume, Content content) {
        if (content.hasStored()) {
            context.checkUploadAge(content.getStored().getOpenedAtMs());
            entries.references().chunks().check(volume, content.getStored().getExtentsList());
        }
    }

    private static long sizeOf(Content content) {
        if (content.hasStored()) {
            return content.getStored().getExtentsList().stream()
                    .mapToLong(Extent::getLength)
                    .sum();
        }
        return content.getInline().size();
    }

    /** Removes all that describes the former bytes from an entry that is changed in place, and notes whether it had a digest. */
    public static void noteChangedBytes(Entry.Builder entry, int format) {
        int attributes = entry.getAttributesCount();
        boolean hadDigests = entry.getDigestsCount() > 0;
        clearDigests(entry);
        FileFields.dropContentMetadata(entry, format);
        if (format >= StoreFormat.REPLACEMENT && (hadDigests || entry.getAttributesCount() < attributes)) {
            long before = entry.getAttributesList().stream()
                    .filter(item -> item.getName().compareTo(ContentMetadata.HAD_DIGEST) < 0)
                    .count();
            entry.addAttributes((int) before, MetadataItem.newBuilder().setName(ContentMetadata.HAD_DIGEST));
        }
    }

    /** Removes the digests, which are of the whole content, from an entry whose content changes. */
    static void clearDigests(Entry.Builder entry) {
        entry.clearDigests();
        List<MetadataItem> others = entry.getAttributesList().stream()
                .filter(item -> !item.getName().startsWith(StoreLimits.DIGEST_ATTRIBUTE_PREFIX))
                .toList();
        if (others.size() < entry.getAttributesCount()) {
            entry.clearAttributes().addAllAttributes(others);
        }
    }

    private void addContent(VolumeState volume, Content content, boolean appended, Entry.Builder entry) {
        if (content.hasStored()) {
            for (Extent extent : content.getStored().getExtentsList()) {
                entry.addExtents(entries.references().addUploaded(volume, extent));
            }
        } else if (!content.getInline().isEmpty()) {
            entries.references().addInline(volume, content.getInline(), 0, appended, entry);
        }
    }

    /** Appends to the last inline extent if it has room, so that a log written line by line does not get an extent for each. */
    private boolean coalesce(VolumeState volume, Entry.Builder entry, Content content) {
        if (content.hasStored() || entry.getExtentsCount() == 0) {
            return false;
        }
        Extent last = entry.getExtents(entry.getExtentsCount() - 1);
        ByteString more = content.getInline();
        if (!last.getInline() || last.getLength() + more.size() > StoreLimits.MAX_INLINE_BYTES) {
            return false;
        }
        ByteString joined = entries.references().inlineBytes(volume.id, last).concat(more);
        entry.removeExtents(entry.getExtentsCount() - 1);
        entries.references().release(volume, last);
        if (!joined.isEmpty()) {
            entries.references().addInline(volume, joined, 0, true, entry);
        }
        return true;
    }

    private void describePrevious(VolumeState volume, Entry old, EntryChange.Builder change) {
        change.setPrevious(old.toBuilder().clearExtents());
        if (old.getExtentsCount() == 1 && old.getExtents(0).getInline()) {
            try {
                change.setPreviousInline(entries.references().inlineBytes(volume.id, old.getExtents(0)));
            } catch (LostContent e) {
                // A lost value can be replaced and deleted like one that is too long to be returned.
                change.clearPreviousInline();
            }
        }
    }
}
