package io.moorage.backup.repository;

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
    private static final long SLOT_BYTES = 32;

    private static final int LOW = 8;
    private static final int PACK = 16;
    private static final int OFFSET = 20;
    private static final int LENGTH = 24;
    private static final int RAW_LENGTH = 28;

    /** So many blobs fit into a table of 1 GiB. */
    static final int MAX_BLOBS = (1 << 25) / 3 * 2;

    private final int maxBlobs;
    private IndexMemory table = new IndexMemory(1024 * SLOT_BYTES);
    /** Places of marked blobs. Valid until a blob is added. */
    private final BitSet marked = new BitSet();
    /** Places of walked trees. A mark does not imply this: marking a file marks a tree with the same bytes. */
    private final BitSet walked = new BitSet();

    private int size;
    private final List<String> packs = new ArrayList<>();

    /**
     * @param maxBlobs limits only {@link #add}. Backups that run at once do not see each other's blobs, and can pass the limit together.
     *     Their repository must still open, to be restored and pruned
     */
    BlobIndex(int maxBlobs) {
        this.maxBlobs = maxBlobs;
    }

    /** Adds a blob that is being stored; returns false if it is known already. */
    synchronized boolean add(BlobType type, String blob) {
        if (size >= maxBlobs && !isUsed(table, slot(type, blob))) {
            throw new IllegalStateException(
                    "the repository has " + size + " blobs (small files, or pieces of large ones), and the limit is "
                            + maxBlobs + "; keep fewer backups, or use another repository for some volumes");
        }
        return insert(type, blob);
    }

    private boolean insert(BlobType type, String blob) {
        if (isUsed(table, slot(type, blob))) {
            return false;
        }
        // At most two thirds of the slots are used.
        if (size >= table.size() / SLOT_BYTES / 3 * 2) {
            grow();
        }
        long start = SLOT_BYTES * slot(type, blob);
        table.putLong(start, high(type, blob)).putLong(start + LOW, low(blob));
        size++;
        return true;
    }

    /** Notes where blobs are, and adds them if they are unknown. */
    synchronized void put(String pack, List<PackedBlob> blobs) {
        packs.add(pack);
        for (PackedBlob blob : blobs) {
            insert(blob.type(), blob.id());
            long start = SLOT_BYTES * slot(blob.type(), blob.id());
            table.putInt(start + PACK, packs.size())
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
        long start = SLOT_BYTES * slot(type, blob);
        int pack = table.getInt(start + PACK);
        return pack > 0
                ? Optional.of(new Location(
                        packs.get(pack - 1),
                        table.getInt(start + OFFSET),
                        table.getInt(start + LENGTH),
                        table.getInt(start + RAW_LENGTH)))
                : Optional.empty();
    }

    /** Forgets where a blob is, because it cannot be read there. */
    synchronized void forget(PackedBlob blob) {
        table.putInt(SLOT_BYTES * slot(blob.type(), blob.id()) + PACK, 0);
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
        int slot = slot(isUsed(table, slot(BlobType.TREE, blob)) ? BlobType.TREE : BlobType.DATA, blob);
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
        return slot(table, high(type, blob), low(blob));
    }

    private static int slot(IndexMemory slots, long high, long low) {
        int mask = (int) (slots.size() / SLOT_BYTES) - 1;
        int slot = (int) low & mask;
        while (isUsed(slots, slot)
                && (slots.getLong(SLOT_BYTES * slot) != high || slots.getLong(SLOT_BYTES * slot + LOW) != low)) {
            slot = slot + 1 & mask;
        }
        return slot;
    }

    private static boolean isUsed(IndexMemory slots, int slot) {
        return slots.getLong(SLOT_BYTES * slot) != 0 || slots.getLong(SLOT_BYTES * slot + LOW) != 0;
    }

    private void grow() {
        IndexMemory larger = new IndexMemory(2 * table.size());
        for (int slot = 0; slot < table.size() / SLOT_BYTES; slot++) {
            if (isUsed(table, slot)) {
                long from = SLOT_BYTES * slot;
                long to = SLOT_BYTES * slot(larger, table.getLong(from), table.getLong(from + LOW));
                for (int field = 0; field < SLOT_BYTES; field += Long.BYTES) {
                    larger.putLong(to + field, table.getLong(from + field));
                }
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
