package io.moorage.node.store.operations;

import com.google.protobuf.ByteString;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.DefaultEncryption;
import io.moorage.node.store.entries.EntryQuota;
import io.moorage.node.store.entries.Originals;
import io.moorage.node.store.entries.Preconditions;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileFields;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.CopyAsOf;
import io.moorage.protocol.v1.DeleteTree;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.TreeChange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Commands on a file or on all entries below a directory: rename, copy, delete. They change references to extents only; no content
 * is copied.
 */
public final class TreeOperations {
    /** Directories above a key, at most. */
    private static final int MAX_DEPTH = StoreLimits.MAX_KEY_BYTES / 2;

    /** Ends a page of deletions early, because each rewrites the other names of its file. */
    private static final int MAX_REWRITTEN_NAMES = 10_000;

    private record KeyedEntry(byte[] key, Entry entry) {}

    /**
     * What a rename or copy of a directory works on.
     *
     * @param targetMarker the entry of the target directory, which must be empty, or null if it does not exist
     */
    private record Tree(List<KeyedEntry> sources, byte[] targetKey, Entry targetMarker) {
        /** Returns the entry that one with this key replaces, or null. */
        Entry replacedBy(byte[] key) {
            return Arrays.equals(key, targetKey) ? targetMarker : null;
        }
    }

    private final OperationContext context;
    private final CurrentEntries entries;
    private final VersionOperations versions;

    public TreeOperations(OperationContext context, CurrentEntries entries, VersionOperations versions) {
        this.context = context;
        this.entries = entries;
        this.versions = versions;
    }

    public TreeChange rename(VolumeState volume, Rename rename) {
        return isTree(rename.getFrom(), rename.getTo()) ? renameTree(volume, rename) : renameFile(volume, rename);
    }

    private TreeChange renameTree(VolumeState volume, Rename rename) {
        Tree tree = tree(volume, rename.getFrom(), rename.getTo(), rename.getTarget(), 0);
        long growth = 0;
        for (KeyedEntry source : tree.sources) {
            byte[] to = moved(source.key, rename.getFrom(), rename.getTo());
            entries.checkReplaceable(volume, source.key, Keys.text(source.key), source.entry);
            entries.checkReplaceable(volume, to, Keys.text(to), tree.replacedBy(to));
            growth += growth(volume, source.key, source.entry, to, tree.replacedBy(to));
        }
        entries.entryQuota(volume).move(tree.sources.size(), rename.getTo()).check();
        volume.checkQuota(0, growth);
        for (KeyedEntry source : tree.sources) {
            byte[] to = moved(source.key, rename.getFrom(), rename.getTo());
            move(volume, source.key, source.entry, to, tree.replacedBy(to));
        }
        return TreeChange.newBuilder().setEntries(tree.sources.size()).build();
    }

    private TreeChange renameFile(VolumeState volume, Rename rename) {
        byte[] from = KeyRules.file(rename.getFrom(), context.hidden());
        byte[] to = KeyRules.file(rename.getTo(), context.hidden());
        Entry source = context.currentEntry(volume.id, from);
        if (source == null) {
            throw Refusal.of(ErrorCode.ERROR_CODE_NOT_FOUND, "there is no file " + KeyRules.show(rename.getFrom()));
        }
        Preconditions.check(rename.getSource(), rename.getFrom(), source);
        Entry target = context.currentEntry(volume.id, to);
        Preconditions.check(rename.getTarget(), rename.getTo(), target);
        Entry stored = source;
        if (!Arrays.equals(from, to)) {
            entries.checkReplaceable(volume, from, rename.getFrom(), source);
            entries.checkReplaceable(volume, to, rename.getTo(), target);
            context.tree().checkPlace(volume, rename.getTo(), target);
            entries.entryQuota(volume).move(1, rename.getTo()).check();
            volume.checkQuota(0, growth(volume, from, source, to, target));
            stored = move(volume, from, source, to, target);
        }
        return TreeChange.newBuilder()
                .setEntries(1)
                .setEntry(EntryRecords.describe(rename.getTo(), stored))
                .build();
    }

    /** Renames one entry. The caller has checked everything. @param target the entry that it replaces, or null */
    public Entry move(VolumeState volume, byte[] from, Entry source, byte[] to, Entry target) {
        Entry moved =
                source.toBuilder().setVersion(context.version()).clearLock().build();
        if (volume.tree == null) {
            // The result is the same, but the records that this writes belong to the store format.
            entries.shareExtents(volume, from, moved);
            entries.replace(volume, from, source, null, Cause.renamedTo(to));
        } else {
            entries.replaceKeepingReferences(volume, from, source, null, Cause.renamedTo(to));
        }
        return entries.replace(volume, to, target, moved, Cause.renamedFrom(from));
    }

    /** Moves two files or directories of a mountable volume without versioning at once, so that each may take the keys of the other. */
    public void exchange(VolumeState volume, String first, String firstTo, String second, String secondTo) {
        record Move(KeyedEntry source, byte[] to) {}
        List<Move> moves = new ArrayList<>();
        for (List<String> keys : List.of(List.of(first, firstTo), List.of(second, secondTo))) {
            byte[] from = Keys.utf8(keys.get(0));
            List<KeyedEntry> sources = keys.get(0).endsWith("/")
                    ? below(volume, from, StoreLimits.MAX_TREE_ENTRIES, 0)
                    : List.of(new KeyedEntry(from, context.currentEntry(volume.id, from)));
            for (KeyedEntry source : sources) {
                entries.checkReplaceable(volume, source.key, Keys.text(source.key), source.entry);
                moves.add(new Move(source, moved(source.key, keys.get(0), keys.get(1))));
            }
        }
        moves.forEach(move -> entries.replaceKeepingReferences(
                volume, move.source.key, move.source.entry, null, Cause.renamedTo(move.to)));
        // Otherwise the tree would take a directory that arrives for the one that has left.
        context.tree().settle();
        for (Move move : moves) {
            Entry moved = move.source.entry.toBuilder()
                    .setVersion(context.version())
                    .clearLock()
                    .build();
            entries.replace(volume, move.to, null, moved, Cause.renamedFrom(move.source.key));
        }
    }

    /** Returns by how many bytes a move grows the volume: versioning may keep the source and the old target. */
    private long growth(VolumeState volume, byte[] from, Entry source, byte[] to, Entry target) {
        return entries.growth(volume, to, target, source.getSize()) + entries.growth(volume, from, source, 0);
    }

    public TreeChange copy(VolumeState volume, Copy copy) {
        return copy(volume, copy, 0);
    }

    public TreeChange copyAsOf(VolumeState volume, CopyAsOf copy) {
        context.requireEarlierState(volume, copy.getVersion());
        return copy(volume, copy.getCopy(), copy.getVersion());
    }

    /** @param asOf version of the state that has the source; 0: the present state */
    private TreeChange copy(VolumeState volume, Copy copy, long asOf) {
        return isTree(copy.getFrom(), copy.getTo()) ? copyTree(volume, copy, asOf) : copyFile(volume, copy, asOf);
    }

    private TreeChange copyTree(VolumeState volume, Copy copy, long asOf) {
        Tree tree = tree(volume, copy.getFrom(), copy.getTo(), copy.getTarget(), asOf);
        EntryQuota quota = entries.entryQuota(volume);
        for (KeyedEntry source : tree.sources) {
            byte[] to = moved(source.key, copy.getFrom(), copy.getTo());
            quota.write(to, tree.replacedBy(to));
        }
        quota.check();
        checkEncrypted(volume, tree.sources);
        volume.checkQuota(
                KeyRules.isHidden(copy.getTo()) ? 0 : tree.sources.size(),
                tree.sources.stream()
                        .mapToLong(source -> source.entry.getSize())
                        .sum());
        for (KeyedEntry source : tree.sources) {
            byte[] to = moved(source.key, copy.getFrom(), copy.getTo());
            entries.checkReplaceable(volume, to, Keys.text(to), tree.replacedBy(to));
        }
        for (KeyedEntry source : tree.sources) {
            byte[] to = moved(source.key, copy.getFrom(), copy.getTo());
            store(volume, source.key, to, tree.replacedBy(to), copied(volume, source.entry, copy, asOf));
        }
        return TreeChange.newBuilder().setEntries(tree.sources.size()).build();
    }

    /** A client encrypts the copy of a single file itself. For a directory it could not do that atomically. */
    private void checkEncrypted(VolumeState volume, List<KeyedEntry> sources) {
        for (KeyedEntry source :
                DefaultEncryption.applies(volume, context.format()) ? sources : List.<KeyedEntry>of()) {
            if (EntryEncryption.hasPlainBytes(source.entry)) {
                throw Refusal.invalid(KeyRules.show(Keys.text(source.key)) + " lacks the default encryption of volume '"
                        + volume.spec.getName()
                        + "', and the copy of a directory would share its bytes; copy the files one by one");
            }
        }
    }

    private TreeChange copyFile(VolumeState volume, Copy copy, long asOf) {
        byte[] from = KeyRules.file(copy.getFrom(), context.hidden());
        byte[] to = KeyRules.file(copy.getTo(), context.hidden());
        ComposeOperation.checkUploadIsOpen(context, volume, copy.getTo());
        Entry source = asOf == 0
                ? versions.require(volume, copy.getFrom(), from, copy.getSourceVersion())
                : requireAsOf(volume, from, asOf);
        Preconditions.check(copy.getSource(), copy.getFrom(), source);
        Entry target = context.currentEntry(volume.id, to);
        Preconditions.check(copy.getTarget(), copy.getTo(), target);
        Entry copied = copied(volume, source, copy, asOf);
        entries.checkQuota(volume, to, target, copied.getSize());
        entries.checkReplaceable(volume, to, copy.getTo(), target);
        context.tree().checkPlace(volume, copy.getTo(), target);
        Originals.checkRetention(context, copy.getTarget(), copy.getLock());
        return TreeChange.newBuilder()
                .setEntries(1)
                .setEntry(EntryRecords.describe(copy.getTo(), store(volume, from, to, target, copied)))
                .build();
    }

    private Entry requireAsOf(VolumeState volume, byte[] key, long asOf) {
        try (EntryCursor cursor = new EntryCursor(context.reader(volume.id), asOf)) {
            Entry entry = cursor.get(volume.id, key);
            if (entry == null) {
                throw Refusal.of(
                        ErrorCode.ERROR_CODE_NOT_FOUND,
                        "there was no file " + KeyRules.show(Keys.text(key)) + " at version " + asOf);
            }
            return entry;
        }
    }

    private Entry store(VolumeState volume, byte[] from, byte[] to, Entry target, Entry copied) {
        entries.shareExtents(volume, from, copied);
        return entries.replace(volume, to, target, copied, Cause.copiedFrom(from));
    }

    private Entry copied(VolumeState volume, Entry source, Copy copy, long asOf) {
        Entry.Builder entry = (copy.hasRange() ? context.flat(volume.id, source) : source)
                .toBuilder()
                        .setVersion(context.version())
                        .setCreatedAtMs(context.timeMs())
                        .setModifiedAtMs(context.timeMs())
                        .clearLock()
                        .clearLeaseId();
        if (asOf != 0 || source.getReplacedAtMs() != 0) {
            Originals.markRestored(context, entry);
        }
        if (copy.hasRange()) {
            EntryOperations.clearDigests(entry);
            FileFields.dropContentMetadata(entry, context.format());
            cutToRange(entry, copy);
            FileFields.noteForeignWrite(entry, context.timeMs());
        }
        if (copy.getDigestsCount() > 0) {
            entry.clearDigests().addAllDigests(copy.getDigestsList());
        }
        if (copy.getReplaceMetadata()) {
            entry.clearMetadata().addAllMetadata(copy.getMetadataList()).setContentType(copy.getContentType());
        }
        if (copy.getReplaceAttributes()) {
            entry.clearAttributes().addAllAttributes(copy.getAttributesList());
        } else if (context.format() >= StoreFormat.RULES && !copy.getFrom().equals(copy.getTo())) {
            // As in S3, the copy of a public object is private.
            entry.clearAttributes()
                    .addAllAttributes(source.getAttributesList().stream()
                            .filter(item -> !item.getName().equals(StoreLimits.ACL_ATTRIBUTE))
                            .toList());
        }
        DefaultEncryption.mark(volume, context.format(), entry, List.of(source));
        Originals.keepTimes(context, copy.getTarget(), entry);
        if (copy.hasLock()) {
            entry.setLock(copy.getLock());
        }
        if (copy.hasPosix()) {
            entry.setPosix(copy.getPosix());
        }
        return entry.build();
    }

    private static void cutToRange(Entry.Builder entry, Copy copy) {
        long from = copy.getRange().getOffset();
        long length = copy.getRange().getLength();
        if (from < 0 || length <= 0 || from > entry.getSize() - length) {
            throw Refusal.invalid("range of " + length + " bytes at " + from + " is not within the " + entry.getSize()
                    + " bytes of " + KeyRules.show(copy.getFrom()));
        }
        List<Extent> whole = List.copyOf(entry.getExtentsList());
        entry.clearExtents().setSize(length);
        long position = 0;
        for (Extent extent : whole) {
            long start = Math.max(from, position);
            long end = Math.min(from + length, position + extent.getLength());
            if (start < end) {
                entry.addExtents(extent.toBuilder()
                        .setOffset(extent.getOffset() + (int) (start - position))
                        .setLength((int) (end - start)));
            }
            position += extent.getLength();
        }
    }

    /** Deletes up to a number of entries below a directory, in key order. */
    public TreeChange deleteTree(VolumeState volume, DeleteTree delete) {
        String prefix = delete.getPrefix();
        byte[] prefixKey = prefix.isEmpty() ? new byte[0] : KeyRules.directory(prefix, context.hidden());
        // Directories that an earlier page has left implied go with their last key. They must not fill this page.
        int limit = delete.getLimit() + (volume.tree == null ? 0 : MAX_DEPTH);
        boolean hasCursor = context.format() >= StoreFormat.DELETE_CURSOR;
        List<KeyedEntry> found = hasCursor ? after(volume, prefixKey, delete.getStartAfter(), limit) : List.of();
        if (found.size() <= limit) {
            // The last page begins at the prefix, so that it also finds the keys that were written behind the cursor.
            found = below(volume, prefixKey, limit, 0);
        }
        List<KeyedEntry> due = volume.tree == null
                ? found
                : found.stream().filter(each -> !each.entry.getImplied()).toList();
        int count = 0;
        for (int rewritten = 0; count < Math.min(due.size(), delete.getLimit()) && rewritten < MAX_REWRITTEN_NAMES; ) {
            rewritten += HardLinks.otherNames(due.get(count++).entry);
        }
        boolean more = found.size() > limit || due.size() > count;
        List<KeyedEntry> doomed = due.subList(0, count);
        doomed.forEach(each -> entries.checkReplaceable(volume, each.key, Keys.text(each.key), each.entry));
        doomed.forEach(each -> entries.replace(volume, each.key, each.entry, null, Cause.DELETED));
        TreeChange.Builder change =
                TreeChange.newBuilder().setEntries(doomed.size()).setMore(more);
        if (hasCursor && more && count > 0) {
            change.setNextStartAfter(ByteString.copyFrom(doomed.get(count - 1).key));
        }
        return change.build();
    }

    /** Like {@link #below}, for the entries after a key. Returns none if the key is not below the prefix. */
    private List<KeyedEntry> after(VolumeState volume, byte[] prefix, ByteString key, int limit) {
        byte[] record = Keys.entry(volume.id, key.toByteArray());
        if (key.isEmpty()
                || !key.startsWith(ByteString.copyFrom(prefix))
                || Arrays.compareUnsigned(record, firstRecord(volume, prefix)) < 0) {
            return List.of();
        }
        return below(volume, prefix, Arrays.copyOf(record, record.length + 1), limit, 0);
    }

    private static boolean isTree(String from, String to) {
        if (from.endsWith("/") != to.endsWith("/")) {
            throw Refusal.invalid("from " + KeyRules.show(from) + " and to " + KeyRules.show(to)
                    + " must both be files, or both be directories ending with '/'");
        }
        return from.endsWith("/");
    }

    private Tree tree(VolumeState volume, String from, String to, Precondition target, long asOf) {
        byte[] fromKey = KeyRules.directory(from, context.hidden());
        byte[] toKey = KeyRules.directory(to, context.hidden());
        if (asOf == 0 && to.startsWith(from)) {
            throw Refusal.invalid("to " + KeyRules.show(to) + " is within from " + KeyRules.show(from)
                    + "; a directory cannot go into itself");
        }
        List<KeyedEntry> sources = below(volume, fromKey, StoreLimits.MAX_TREE_ENTRIES, asOf);
        if (sources.isEmpty()) {
            throw Refusal.of(ErrorCode.ERROR_CODE_NOT_FOUND, "there is no directory " + KeyRules.show(from));
        }
        if (sources.size() > StoreLimits.MAX_TREE_ENTRIES) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_TOO_LARGE,
                    "directory " + KeyRules.show(from) + " has more than " + StoreLimits.MAX_TREE_ENTRIES
                            + " entries; move its subdirectories one by one");
        }
        int longer = toKey.length - fromKey.length;
        long listBytes = 0;
        for (KeyedEntry source : sources) {
            listBytes += context.links().listBytes(volume, source.entry, source.key.length + longer);
            if (listBytes > HardLinks.MAX_LIST_BYTES) {
                throw Refusal.of(ErrorCode.ERROR_CODE_TOO_LARGE, HardLinks.tooManyToMove(from));
            }
            if (source.key.length + longer > StoreLimits.MAX_KEY_BYTES) {
                throw Refusal.invalid("key " + KeyRules.show(Keys.text(source.key)) + " would have more than "
                        + StoreLimits.MAX_KEY_BYTES + " bytes below " + KeyRules.show(to));
            }
        }
        return new Tree(sources, toKey, targetMarker(volume, to, toKey, target));
    }

    /** Returns the entry of the target directory or null. Refuses a target that is not empty. */
    private Entry targetMarker(VolumeState volume, String to, byte[] toKey, Precondition target) {
        List<KeyedEntry> present = below(volume, toKey, 1, 0);
        boolean onlyMarker = present.size() == 1 && Arrays.equals(present.get(0).key, toKey);
        if (!present.isEmpty() && !onlyMarker) {
            throw Refusal.of(
                    target.getMustNotExist()
                            ? ErrorCode.ERROR_CODE_PRECONDITION_FAILED
                            : ErrorCode.ERROR_CODE_NOT_EMPTY,
                    "directory " + KeyRules.show(to)
                            + " exists and is not empty; choose another name, or delete it first");
        }
        Entry marker = onlyMarker ? present.get(0).entry : null;
        Preconditions.check(target, to, marker);
        context.tree().checkPlace(volume, to, marker);
        return marker;
    }

    /** Returns the entries whose keys start with a prefix: up to one more than the limit, so that callers see an excess. */
    private List<KeyedEntry> below(VolumeState volume, byte[] prefix, int limit, long asOf) {
        return below(volume, prefix, firstRecord(volume, prefix), limit, asOf);
    }

    private static byte[] firstRecord(VolumeState volume, byte[] prefix) {
        return prefix.length == 0 ? Keys.visibleFrom(volume.id) : Keys.entry(volume.id, prefix);
    }

    private List<KeyedEntry> below(VolumeState volume, byte[] prefix, byte[] from, int limit, long asOf) {
        byte[] start = Keys.entry(volume.id, prefix);
        List<KeyedEntry> found = new ArrayList<>();
        try (EntryCursor cursor = new EntryCursor(context.boundedReader(volume), asOf, StoreLimits.MAX_TREE_ENTRIES)) {
            Optional<EntryCursor.Step> step = cursor.seek(from, Keys.after(start));
            for (; step.isPresent() && found.size() <= limit; step = cursor.next()) {
                found.add(new KeyedEntry(
                        Keys.keyBytesOfEntry(step.get().record()), step.get().entry()));
            }
        }
        return found;
    }

    /** Returns the key that an entry below {@code from} gets below {@code to}. */
    private static byte[] moved(byte[] key, String from, String to) {
        byte[] target = Keys.utf8(to);
        int cut = Keys.utf8(from).length;
        return ByteBuffer.allocate(target.length + key.length - cut)
                .put(target)
                .put(key, cut, key.length - cut)
                .array();
    }
}
