package io.moorage.node.store.repair;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.store.extents.BorrowedExtents;
import io.moorage.node.store.extents.BorrowedExtents.Loan;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.extents.ExtentReferences;
import io.moorage.node.store.extents.HeldExtents;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.record.ExtentRecord;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.LoanTotal;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link StateRepair} that counts all references anew, and copies the inline bytes that entries refer to. The counts are in the
 * new state itself, so it needs no memory for them. An extent whose entries are lost keeps its record with a count of 0, until
 * {@link LostAndFound} refers to it.
 */
@NullMarked
final class ReferenceRepair {
    private final KeyValueStore store;
    private final CertainRecords certain;
    private final Remains remains;
    private final Remains.Extents extents;
    private final Map<Long, VolumeState> volumes;
    private long lostContents;

    /** The counters of the volumes must be 0. */
    ReferenceRepair(
            KeyValueStore store,
            CertainRecords certain,
            Remains remains,
            Remains.Extents extents,
            Map<Long, VolumeState> volumes) {
        this.store = store;
        this.certain = certain;
        this.remains = remains;
        this.extents = extents;
        this.volumes = volumes;
    }

    boolean hasLostContent() {
        return lostContents > 0;
    }

    /** Sets all counts to 0. Those of other groups' volumes, whose ids are negative, are always 1. */
    void begin() {
        store.forEach(Family.REFS, Keys.from(0), Keys.from(Long.MIN_VALUE), (key, value) -> {
            if (StoreLimits.isInlineId(idOf(key).getIdLow())) {
                store.delete(Family.REFS, key);
            } else {
                store.put(Family.REFS, key, withCount(value, 0));
            }
        });
    }

    /** Whether all pages of a list are readable, and the place and form of all its extents are known. */
    boolean canLocate(VolumeState volume, List<Extent> items) {
        for (Extent item : items) {
            if (item.hasPage()) {
                byte[] page = findInline(volume, item);
                if (page == null || !canLocate(volume, ExtentPages.parse(page))) {
                    return false;
                }
            } else if (!item.getInline() && !item.getHole() && !restoreRecordOrLoan(volume.id, item)) {
                return false;
            }
        }
        return true;
    }

    private boolean restoreRecordOrLoan(long volume, Extent extent) {
        Loan loan = BorrowedExtents.find(store, volume, extent);
        if (loan != null) {
            return restoreRecord(loan.lender(), extent);
        }
        if (restoreRecord(volume, extent)) {
            return true;
        }
        for (long lender : volumes.keySet()) {
            if (restoreRecord(lender, extent)) {
                store.put(Family.REFS, key(Keys.borrower(volume), extent), new Loan(0, lender).toBytes());
                return true;
            }
        }
        return false;
    }

    /** An outdated record is harmless: the bytes in its place never change, and a read fails if they are gone. */
    private boolean restoreRecord(long volume, Extent extent) {
        byte[] key = key(volume, extent);
        if (store.get(Family.REFS, key) != null) {
            return true;
        }
        byte[] record = extents.find(volume, extent.getIdHigh(), extent.getIdLow())
                .map(found -> ExtentRecord.local(0, found.storedLength(), found.crc32c()))
                .filter(plain -> plain.describes(extent))
                .map(ExtentRecord::toBytes)
                .orElseGet(() -> remains.doubtful().get(Family.REFS, key));
        if (record != null) {
            store.put(Family.REFS, key, withCount(record, 0));
        }
        return record != null;
    }

    /** Adds a reference to each item of a list that passed {@link #canLocate}. */
    void add(VolumeState volume, List<Extent> items) {
        for (Extent item : items) {
            if (item.getInline()) {
                addInline(volume, item);
            } else if (!item.getHole() && !increment(key(volume.id, item))) {
                increment(key(Keys.borrower(volume.id), item));
            }
        }
    }

    private void addInline(VolumeState volume, Extent extent) {
        byte[] key = key(volume.id, extent);
        if (store.get(Family.DATA, key) != null) {
            if (!increment(key)) {
                store.put(Family.REFS, key, ExtentRecord.inline(2, extent).toBytes());
                volume.sharedInline++;
            }
            return;
        }
        byte[] bytes = findInline(volume, extent);
        lostContents += bytes == null ? 1 : 0;
        store.put(Family.DATA, key, bytes == null ? LostContent.MARKER : bytes);
        volume.storedBytes += extent.getStoredLength();
        if (extent.hasPage()) {
            add(volume, ExtentPages.parse(Objects.requireNonNull(bytes, "a page was readable only once")));
        }
    }

    /** Inline bytes never change, so any copy with the right checksum will do. Those of an unfinished clone may still be in its source. */
    private byte @Nullable [] findInline(VolumeState volume, Extent extent) {
        Predicate<byte[]> isRight =
                bytes -> bytes.length == extent.getStoredLength() && Crc32c.of(bytes) == extent.getCrc32C();
        byte[] own = certain.findData(key(volume.id, extent), isRight);
        return own != null || volume.cloning == null
                ? own
                : certain.findData(key(volume.cloning.getSourceId(), extent), isRight);
    }

    private boolean increment(byte[] key) {
        byte[] record = store.get(Family.REFS, key);
        if (record != null) {
            store.put(Family.REFS, key, withCount(record, countOf(record) + 1));
        }
        return record != null;
    }

    /** Counts the loans, and the extents of all volumes and owners. */
    void finish(long timeMs) {
        store.forEach(Family.REFS, Keys.from(Keys.borrower(0)), Keys.from(Long.MIN_VALUE), this::countLoan);
        for (VolumeState volume : volumes.values()) {
            store.forEach(Family.REFS, Keys.from(volume.id), Keys.to(volume.id), (key, value) -> {
                if (!StoreLimits.isInlineId(idOf(key).getIdLow())) {
                    countExtent(volume, key, ExtentRecord.parse(value));
                }
            });
        }
        HeldExtents.owners(store).stream()
                .filter(owner -> remains.isHit(Family.REFS, owner.getId()))
                .forEach(owner -> holdAgain(store, extents, owner, timeMs));
    }

    private void countExtent(VolumeState volume, byte[] key, ExtentRecord record) {
        ExtentReferences.count(volume, record, 1);
        if (record.place() != null) {
            volume.placements.add(record.place().getGroupId(), 1, record.length());
        }
        byte[] readTime = certain.findData(key, bytes -> bytes.length == Long.BYTES);
        if (readTime != null) {
            store.put(Family.DATA, key, readTime);
        }
    }

    private void countLoan(byte[] key, byte[] value) {
        Loan loan = Loan.parse(value);
        VolumeState lender = volumes.get(loan.lender());
        VolumeState borrower = volumes.get(Keys.volumeOf(key) - Keys.borrower(0));
        // An unfinished clone takes the extents of a half-copied entry again.
        boolean isPremature = borrower != null && borrower.cloning != null && loan.references() == 0;
        if (lender == null || isPremature || !increment(key(lender.id, idOf(key)))) {
            store.delete(Family.REFS, key);
            return;
        }
        lender.lentExtents++;
        if (borrower != null) {
            borrower.borrowedExtents++;
            LoanTotal total = borrower.loans.getOrDefault(lender.id, LoanTotal.getDefaultInstance());
            borrower.loans.put(
                    lender.id,
                    total.toBuilder()
                            .setLenderId(lender.id)
                            .setExtents(total.getExtents() + 1)
                            .setStoredBytes(total.getStoredBytes()
                                    + loan.record(store, idOf(key)).plainLength())
                            .build());
        }
    }

    /** Holds all stored extents of another group's volume as if they were new. The audit then asks that group which of them it needs. */
    static void holdAgain(KeyValueStore store, Remains.Extents extents, ExtentOwner owner, long timeMs) {
        extents.forEach(owner.getId(), extent -> {
            byte[] key = Keys.extent(owner.getId(), extent.idHigh(), extent.idLow());
            if (store.get(Family.REFS, key) == null) {
                store.put(
                        Family.REFS,
                        key,
                        ExtentRecord.held(extent.storedLength(), extent.crc32c(), timeMs)
                                .toBytes());
            }
        });
        ExtentOwner.Builder counted = owner.toBuilder().clearExtents().clearStoredBytes();
        store.forEach(
                Family.REFS,
                Keys.from(owner.getId()),
                Keys.to(owner.getId()),
                (key, value) -> counted.setExtents(counted.getExtents() + 1)
                        .setStoredBytes(counted.getStoredBytes()
                                + ExtentRecord.parse(value).length()));
        store.put(Family.META, Keys.owner(owner.getId()), counted.build().toByteArray());
    }

    /** The records of extents and of loans both begin with their count. */
    static int countOf(byte[] record) {
        return ByteBuffer.wrap(record).getInt();
    }

    static byte[] withCount(byte[] record, int count) {
        return ByteBuffer.wrap(record.clone()).putInt(count).array();
    }

    static byte[] key(long volume, Extent extent) {
        return Keys.extent(volume, extent.getIdHigh(), extent.getIdLow());
    }

    static Extent idOf(byte[] key) {
        ByteBuffer id = ByteBuffer.wrap(key, Long.BYTES, 2 * Long.BYTES);
        return Extent.newBuilder()
                .setIdHigh(id.getLong())
                .setIdLow(id.getLong())
                .build();
    }
}
