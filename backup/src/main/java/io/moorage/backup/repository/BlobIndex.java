package io.moorage.backup.repository;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Where the blobs of a repository are. A hash table in {@link IndexMemory}, because there may be millions: each takes 48 to 96 bytes. Its
 * type and the first 128 bits of its SHA-256 identify a blob. As in restic, a tree and a file with the same bytes are two blobs. Thread-safe.
 */
final class BlobIndex implements AutoCloseable {
    /**
     * Where a blob is.
     *
     * @param pack name of the pack file
     * @param rawLength before compression; 0 if it is not compressed
     */
    record Location(String pack, int offset, int length, int rawLength) {}

    /** A slot has the two halves of the id, then the fields of the location. Packs count from 1; 0 means not stored yet. */
    private static final int SLOT_BYTES = 32;

    private static final int LOW = 8;
    private static final int PACK = 16;
    private static final int OFFSET = 20;
    private static final int LENGTH = 24;
    private static final int RAW_LENGTH = 28;
    /** The largest power of two that a buffer can have: 22 million blobs. */
    private static final int MAX_BYTES = 1 << 30;

    private IndexMemory table = new IndexMemory(1024 * SLOT_BYTES);
    /** Places of marked blobs. Valid until a blob is added. */
    private final BitSet marked = new BitSet();
    /** Places of walked trees. A mark does not imply this: marking a file marks a tree with the same bytes. */
    private final BitSet walked = new BitSet();

    private int size;
    private final List<String> packs = new ArrayList<>();

    /** Adds a blob that is being stored; returns false if it is known already. */
    synchronized boolean add(BlobType type, String blob) {
        if (isUsed(table.bytes(), slot(type, blob))) {
            return false;
        }
        // At most two thirds of the slots are used.
        if (size >= table.bytes().capacity() / SLOT_BYTES / 3 * 2) {
            grow();
        }
        int start = SLOT_BYTES * slot(type, blob);
        table.bytes().putLong(start, high(type, blob)).putLong(start + LOW, low(blob));
        size++;
        return true;
    }

    /** Notes where blobs are, and adds them if they are unknown. */
    synchronized void put(String pack, List<PackedBlob> blobs) {
        packs.add(pack);
        for (PackedBlob blob : blobs) {
            add(blob.type(), blob.id());
            int start = SLOT_BYTES * slot(blob.type(), blob.id());
            table.bytes()
                    .putInt(start + PACK, packs.size())
                    .putInt(start + OFFSET, blob.offset())
                    .putInt(start + LENGTH, blob.length())
                    .putInt(start + RAW_LENGTH, blob.rawLength());
        }
    }

    /** Finds a blob of either type. Earlier releases stored equal bytes only under the type that came first. */
    Optional<Location> find(String blob) {
        return find(BlobType.TREE, blob).or(() -> find(BlobType.DATA, blob));
    }

    synchronized Optional<Location> find(BlobType type, String blob) {
        ByteBuffer slots = table.bytes();
        int start = SLOT_BYTES * slot(type, blob);
        int pack = slots.getInt(start + PACK);
        return pack > 0
                ? Optional.of(new Location(
                        packs.get(pack - 1),
                        slots.getInt(start + OFFSET),
                        slots.getInt(start + LENGTH),
                        slots.getInt(start + RAW_LENGTH)))
                : Optional.empty();
    }

    /** Forgets where a blob is, because it cannot be read there. */
    synchronized void forget(PackedBlob blob) {
        table.bytes().putInt(SLOT_BYTES * slot(blob.type(), blob.id()) + PACK, 0);
    }

    /** Whether a blob is to be read from this pack; another one may have it too. */
    boolean isIn(String pack, PackedBlob blob) {
        return find(blob.type(), blob.id())
                .filter(place -> place.pack().equals(pack))
                .isPresent();
    }

    /** Marks the blobs of both types, because {@link #find(String)} may return either. */
    synchronized void mark(String blob) {
        for (BlobType type : BlobType.values()) {
            marked.set(slot(type, blob));
        }
    }

    /** Marks a blob, and returns whether it was not marked as a tree before. */
    synchronized boolean markTree(String blob) {
        int slot = slot(isUsed(table.bytes(), slot(BlobType.TREE, blob)) ? BlobType.TREE : BlobType.DATA, blob);
        boolean isNew = !walked.get(slot);
        walked.set(slot);
        mark(blob);
        return isNew;
    }

    synchronized boolean isMarked(PackedBlob blob) {
        return marked.get(slot(blob.type(), blob.id()));
    }

    synchronized List<String> packs() {
        return List.copyOf(packs);
    }

    /** Returns where the blob is in the table, or the free place that it would get. */
    private int slot(BlobType type, String blob) {
        return slot(table.bytes(), high(type, blob), low(blob));
    }

    private static int slot(ByteBuffer slots, long high, long low) {
        int mask = slots.capacity() / SLOT_BYTES - 1;
        int slot = (int) low & mask;
        while (isUsed(slots, slot)
                && (slots.getLong(SLOT_BYTES * slot) != high || slots.getLong(SLOT_BYTES * slot + LOW) != low)) {
            slot = slot + 1 & mask;
        }
        return slot;
    }

    private static boolean isUsed(ByteBuffer slots, int slot) {
        return slots.getLong(SLOT_BYTES * slot) != 0 || slots.getLong(SLOT_BYTES * slot + LOW) != 0;
    }

    private void grow() {
        ByteBuffer old = table.bytes();
        if (old.capacity() == MAX_BYTES) {
            throw new IllegalStateException(
                    "the repository has " + size + " blobs (small files, or pieces of large ones), which is"
                            + " the limit; keep fewer backups, or use another repository for some volumes");
        }
        IndexMemory larger = new IndexMemory(2 * old.capacity());
        for (int start = 0; start < old.capacity(); start += SLOT_BYTES) {
            if (isUsed(old, start / SLOT_BYTES)) {
                int slot = slot(larger.bytes(), old.getLong(start), old.getLong(start + LOW));
                larger.bytes().put(SLOT_BYTES * slot, old, start, SLOT_BYTES);
            }
        }
        table.close();
        table = larger;
    }

    @Override
    public synchronized void close() {
        table.close();
    }

    private static long high(BlobType type, String blob) {
        return HexFormat.fromHexDigitsToLong(blob, 0, 16) ^ type.ordinal();
    }

    private static long low(String blob) {
        return HexFormat.fromHexDigitsToLong(blob, 16, 32);
    }
}
