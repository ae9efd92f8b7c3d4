package io.moorage.node.store.operations;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.DefaultEncryption;
import io.moorage.node.store.entries.Originals;
import io.moorage.node.store.entries.Preconditions;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Compose;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Part;
import io.moorage.protocol.v1.RefusalReason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Completes a multipart upload: joins parts, which are the files of a hidden directory, into one file and deletes the directory.
 * The file takes over the extents of the parts, so no content is copied.
 */
public final class ComposeOperation {
    private final OperationContext context;
    private final CurrentEntries entries;

    public ComposeOperation(OperationContext context, CurrentEntries entries) {
        this.context = context;
        this.entries = entries;
    }

    /**
     * Refuses a key that names a part of an upload without a record. A completion, an abort and an expiry delete the record in the same
     * command as the last parts, because it sorts after them. So no part outlives its upload.
     */
    static void checkUploadIsOpen(OperationContext context, VolumeState volume, String key) {
        if (context.format() >= StoreFormat.GUARDED_PARTS && key.startsWith(StoreLimits.UPLOADS)) {
            String record = key.substring(0, key.lastIndexOf('/') + 1) + StoreLimits.UPLOAD_RECORD;
            if (!key.equals(record) && context.currentEntry(volume.id, Keys.utf8(record)) == null) {
                throw Refusal.because(RefusalReason.REFUSAL_REASON_UPLOAD_ENDED, KeyRules.show(key));
            }
        }
    }

    public EntryChange compose(VolumeState volume, Compose compose) {
        byte[] key = KeyRules.file(compose.getKey(), context.hidden());
        Map<String, Entry> present = directory(volume, compose.getDirectory());
        List<Entry> parts = parts(compose, present).stream()
                .map(part -> context.flat(volume.id, part))
                .toList();
        Entry old = context.currentEntry(volume.id, key);
        Preconditions.check(compose.getPrecondition(), compose.getKey(), old);
        long size = parts.stream().mapToLong(Entry::getSize).sum();
        long freed = present.values().stream().mapToLong(Entry::getSize).sum();
        checkBounds(compose, parts, size);
        entries.entryQuota(volume).write(key, old).check();
        volume.checkQuota(old == null && !Keys.isHidden(key) ? 1 : 0, entries.growth(volume, key, old, size) - freed);
        entries.checkReplaceable(volume, key, compose.getKey(), old);
        context.tree().checkPlace(volume, compose.getKey(), old);
        Originals.checkRetention(context, compose.getPrecondition(), compose.getLock());
        present.forEach((name, entry) -> entries.checkReplaceable(volume, Keys.utf8(name), name, entry));

        Entry.Builder entry = context.newEntry(EntryKind.ENTRY_KIND_FILE, old, size, compose.getContentType())
                .addAllMetadata(compose.getMetadataList())
                .addAllDigests(compose.getDigestsList())
                .addAllAttributes(compose.getAttributesList());
        Originals.keepTimes(context, compose.getPrecondition(), entry);
        if (compose.hasLock()) {
            entry.setLock(compose.getLock());
        }
        if (compose.hasPosix()) {
            entry.setPosix(compose.getPosix());
        }
        DefaultEncryption.mark(volume, context.format(), entry, parts);
        parts.forEach(part -> entry.addAllExtents(part.getExtentsList()));
        deleteParts(volume, compose, present);
        Entry stored = entries.replace(volume, key, old, entry.build(), Cause.PUT);
        return EntryChange.newBuilder()
                .setReplaced(old != null)
                .setEntry(EntryRecords.describe(compose.getKey(), stored))
                .build();
    }

    /**
     * Deletes all entries of the directory. The new file takes over the references of each part that it uses, which spares writing
     * thousands of reference counts; only a part that is used again, or has {@link ExtentPages}, needs more.
     */
    private void deleteParts(VolumeState volume, Compose compose, Map<String, Entry> present) {
        Set<String> used = new HashSet<>();
        for (Part part : compose.getPartsList()) {
            String name = compose.getDirectory() + part.getName();
            Entry entry = present.get(name);
            if (ExtentPages.isPaged(entry) || !used.add(name)) {
                entries.references().addAll(volume, context.flat(volume.id, entry));
            }
        }
        present.forEach((name, entry) -> {
            if (used.contains(name)) {
                entries.removePart(volume, Keys.utf8(name), entry);
            } else {
                entries.replace(volume, Keys.utf8(name), entry, null, Cause.DELETED);
            }
        });
    }

    /** Returns all entries of the directory by key. */
    private Map<String, Entry> directory(VolumeState volume, String directory) {
        byte[] from = Keys.entry(volume.id, KeyRules.directory(directory, true));
        Map<String, Entry> present = new LinkedHashMap<>();
        try (Cursor cursor = context.transaction().range(Family.HEAD, from, Keys.after(from))) {
            for (; cursor.valid(); cursor.next()) {
                if (present.size() == StoreLimits.MAX_PARTS_DIRECTORY) {
                    throw Refusal.of(
                            ErrorCode.ERROR_CODE_TOO_LARGE,
                            "directory " + KeyRules.show(directory) + " has more than "
                                    + StoreLimits.MAX_PARTS_DIRECTORY + " entries; delete what is no part");
                }
                present.put(Keys.keyOfEntry(cursor.key()), EntryRecords.parse(cursor.value()));
            }
        }
        return present;
    }

    private static List<Entry> parts(Compose compose, Map<String, Entry> present) {
        List<Entry> parts = new ArrayList<>(compose.getPartsCount());
        for (Part part : compose.getPartsList()) {
            Entry entry = present.get(compose.getDirectory() + part.getName());
            if (entry == null) {
                throw Refusal.of(
                        ErrorCode.ERROR_CODE_NOT_FOUND,
                        "there is no part " + KeyRules.show(part.getName()) + " in "
                                + KeyRules.show(compose.getDirectory()));
            }
            if (entry.getVersion() != part.getVersion()) {
                throw Refusal.of(
                        ErrorCode.ERROR_CODE_CONFLICT,
                        "part " + KeyRules.show(part.getName()) + " has version " + entry.getVersion() + ", not "
                                + part.getVersion() + ": it was written again");
            }
            parts.add(entry);
        }
        return parts;
    }

    private static void checkBounds(Compose compose, List<Entry> parts, long size) {
        long extents = parts.stream().mapToLong(Entry::getExtentsCount).sum();
        if (extents > StoreLimits.MAX_EXTENTS || size > StoreLimits.MAX_COMPOSED_BYTES) {
            throw Refusal.because(
                    RefusalReason.REFUSAL_REASON_COMPOSED_TOO_LARGE,
                    KeyRules.show(compose.getKey()),
                    size,
                    extents,
                    StoreLimits.MAX_COMPOSED_BYTES,
                    StoreLimits.MAX_EXTENTS);
        }
    }
}
