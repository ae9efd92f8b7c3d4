package io.moorage.backup.repository;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Where the blobs of a repository are. A hash table in arrays, because a repository may have millions: each takes about 50 bytes. Its
 * type and the first 128 bits of its SHA-256 identify a blob. As in restic, a tree and a file with the same bytes are two blobs. Thread-safe.
 */
final class BlobIndex {
    /**
     * Where a blob is.
     *
     * @param pack name of the pack file
     * @param rawLength before compression; 0 if it is not compressed
     */
    record Location(String pack, int offset, int length, int rawLength) {}

    private static final int FIELDS = 4;
    private static final int SLOT_BYTES = 32;
    /** A larger index would take the memory that everything else in this process needs. */
    private static final int MAX_SHARE_OF_MEMORY = 6;

    private long[] ids = new long[2 * 1024];
    private int[] places = new int[FIELDS * 1024];
    /** Places of marked blobs. Valid until a blob is added. */
    private final BitSet marked = new BitSet();
    /** Places of walked trees. A mark does not imply this: marking a file marks a tree with the same bytes. */
    private final BitSet walked = new BitSet();

    private int size;
    private final List<String> packs = new ArrayList<>();

    /** Adds a blob that is being stored; returns false if it is known already. */
    synchronized boolean add(BlobType type, String blob) {
        int slot = slot(type, blob);
        if (isUsed(slot)) {
            return false;
        }
        ids[2 * slot] = high(type, blob);
        ids[2 * slot + 1] = low(blob);
        size++;
        if (3 * size > ids.length) {
            grow();
        }
        return true;
    }

    /** Notes where blobs are, and adds them if they are unknown. */
    synchronized void put(String pack, List<PackedBlob> blobs) {
        packs.add(pack);
        for (PackedBlob blob : blobs) {
            add(blob.type(), blob.id());
            int place = FIELDS * slot(blob.type(), blob.id());
            places[place] = packs.size();
            places[place + 1] = blob.offset();
            places[place + 2] = blob.length();
            places[place + 3] = blob.rawLength();
        }
    }

    /** Finds a blob of either type. Earlier releases stored equal bytes only under the type that came first. */
    Optional<Location> find(String blob) {
        return find(BlobType.TREE, blob).or(() -> find(BlobType.DATA, blob));
    }

    synchronized Optional<Location> find(BlobType type, String blob) {
        int slot = slot(type, blob);
        int place = FIELDS * slot;
        return isUsed(slot) && places[place] > 0
                ? Optional.of(new Location(
                        packs.get(places[place] - 1), places[place + 1], places[place + 2], places[place + 3]))
                : Optional.empty();
    }

    /** Forgets where a blob is, because it cannot be read there. */
    synchronized void forget(PackedBlob blob) {
        places[FIELDS * slot(blob.type(), blob.id())] = 0;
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
        int slot = slot(isUsed(slot(BlobType.TREE, blob)) ? BlobType.TREE : BlobType.DATA, blob);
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
        return slot(high(type, blob), low(blob));
    }

    private int slot(long high, long low) {
        int mask = ids.length / 2 - 1;
        int slot = (int) low & mask;
        while (isUsed(slot) && (ids[2 * slot] != high || ids[2 * slot + 1] != low)) {
            slot = slot + 1 & mask;
        }
        return slot;
    }

    private boolean isUsed(int slot) {
        return ids[2 * slot] != 0 || ids[2 * slot + 1] != 0;
    }

    private void grow() {
        long bytes = (long) SLOT_BYTES * ids.length;
        long limit = Runtime.getRuntime().maxMemory() / MAX_SHARE_OF_MEMORY;
        if (bytes > limit) {
            throw new IllegalStateException("the repository has more than " + size
                    + " blobs, whose index needs " + (bytes >> 20) + " MiB; " + (limit >> 20)
                    + " MiB are allowed: give this process more memory, or use another repository for some volumes");
        }
        long[] oldIds = ids;
        int[] oldPlaces = places;
        ids = new long[2 * oldIds.length];
        places = new int[2 * oldPlaces.length];
        for (int old = 0; old < oldIds.length / 2; old++) {
            if (oldIds[2 * old] != 0 || oldIds[2 * old + 1] != 0) {
                int slot = slot(oldIds[2 * old], oldIds[2 * old + 1]);
                ids[2 * slot] = oldIds[2 * old];
                ids[2 * slot + 1] = oldIds[2 * old + 1];
                System.arraycopy(oldPlaces, FIELDS * old, places, FIELDS * slot, FIELDS);
            }
        }
    }

    private static long high(BlobType type, String blob) {
        return HexFormat.fromHexDigitsToLong(blob, 0, 16) ^ type.ordinal();
    }

    private static long low(String blob) {
        return HexFormat.fromHexDigitsToLong(blob, 16, 32);
    }
}
