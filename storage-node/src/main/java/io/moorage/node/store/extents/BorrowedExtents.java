package io.moorage.node.store.extents;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.record.ExtentRecord;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.LoanTotal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Extents that entries of one volume refer to and that another volume of the group, the lender, stores. They come from
 * {@code CloneOperations} and {@code TreeMove}, which copy no extent files.
 *
 * <p>The borrower has a record that names the lender, and this record counts as one reference in the lender's {@link ExtentRecord}. For
 * everything else the extent is one of the lender's: replicas find it under the lender's id, audits and relocation see it there, and it is
 * freed when the lender's record has no reference left. The lender never borrows the extent itself, so there are no chains.
 *
 * <p>A deleted lender remains as one of the {@code Tombstones}. The records of a deleted borrower stay behind, because there may be
 * millions, and {@link #giveBack} removes them in portions.
 *
 * <p>A volume must neither borrow nor lend when it leaves the group ({@code Emigration}). {@link #endWithCopy} ends its loans one by one.
 */
public final class BorrowedExtents {
    private final ExtentContext context;
    private final ExtentReferences references;

    /** @param references from the volume's entries, versions and history */
    public record Loan(int references, long lender) {
        public static Loan parse(byte[] value) {
            ByteBuffer buffer = ByteBuffer.wrap(value);
            return new Loan(buffer.getInt(), buffer.getLong());
        }

        public byte[] toBytes() {
            return ByteBuffer.allocate(12).putInt(references).putLong(lender).array();
        }

        /** Returns the lender's record of the extent. */
        public ExtentRecord record(KeyValueReader reader, Extent extent) {
            byte[] value = reader.get(Family.REFS, Keys.extent(lender, extent.getIdHigh(), extent.getIdLow()));
            Invariant.check(
                    value != null, "borrowed extent %016x%016x has no record", extent.getIdHigh(), extent.getIdLow());
            return ExtentRecord.parse(value);
        }
    }

    BorrowedExtents(ExtentContext context, ExtentReferences references) {
        this.context = context;
        this.references = references;
    }

    /** Adds a reference from one volume to an extent that another one refers to. */
    public void borrow(VolumeState borrower, VolumeState from, Extent extent) {
        if (extent.getHole()) {
            return;
        }
        if (isKnown(borrower, extent)) {
            references.add(borrower, extent);
            return;
        }
        Loan present = find(context.transaction(), from.id, extent);
        VolumeState lender = present == null ? from : context.volumes().requireAny(present.lender());
        lend(lender, borrower, extent, 1);
    }

    /** @param count references of the borrower */
    private void lend(VolumeState lender, VolumeState borrower, Extent extent, int count) {
        references.add(lender, extent);
        lender.lentExtents++;
        lender.dirty |= context.format() >= StoreFormat.CLONES;
        count(borrower, lender.id, extent, 1);
        put(borrower, extent, new Loan(count, lender.id));
    }

    /** @param change 1 for a new loan, -1 for one that ends */
    private void count(VolumeState borrower, long lender, Extent extent, int change) {
        if (context.format() >= StoreFormat.CLONES && (borrower.borrowedExtents == 0 || !borrower.loans.isEmpty())) {
            LoanTotal before = borrower.loans.getOrDefault(lender, LoanTotal.getDefaultInstance());
            LoanTotal after = LoanTotal.newBuilder()
                    .setLenderId(lender)
                    .setExtents(before.getExtents() + change)
                    .setStoredBytes(before.getStoredBytes() + (long) change * extent.getStoredLength())
                    .build();
            borrower.loans.compute(lender, (id, old) -> after.getExtents() == 0 ? null : after);
        }
        borrower.borrowedExtents += change;
        borrower.dirty = true;
    }

    /** Whether a volume stores the extent, or has borrowed it. */
    private boolean isKnown(VolumeState volume, Extent extent) {
        byte[] own =
                context.transaction().get(Family.REFS, Keys.extent(volume.id, extent.getIdHigh(), extent.getIdLow()));
        return own != null || find(context.transaction(), volume.id, extent) != null;
    }

    /** Adds a reference. Returns false if the volume has not borrowed the extent. */
    boolean add(VolumeState borrower, Extent extent) {
        Loan loan = borrower.borrowedExtents == 0 ? null : find(context.transaction(), borrower.id, extent);
        if (loan != null) {
            put(borrower, extent, new Loan(loan.references() + 1, loan.lender()));
        }
        return loan != null;
    }

    /** Releases a reference, and with the last one the lender's. Returns false if the volume has not borrowed the extent. */
    boolean release(VolumeState borrower, Extent extent) {
        Loan loan = borrower.borrowedExtents == 0 ? null : find(context.transaction(), borrower.id, extent);
        if (loan == null) {
            return false;
        }
        if (loan.references() > 1) {
            put(borrower, extent, new Loan(loan.references() - 1, loan.lender()));
        } else {
            end(borrower, loan, extent);
        }
        return true;
    }

    private void end(VolumeState borrower, Loan loan, Extent extent) {
        context.transaction().delete(Family.REFS, key(borrower.id, extent));
        count(borrower, loan.lender(), extent, -1);
        giveBack(loan, extent);
    }

    /**
     * Ends the loan of a volume that has a record of its own for the extent now. If the lender is migrating, its other borrowers of the
     * extent borrow this copy instead, so that a source with many clones is copied once.
     */
    void endWithCopy(VolumeState borrower, Loan loan, Extent extent) {
        end(borrower, loan, extent);
        if (context.volumes().requireAny(loan.lender()).migration == null) {
            return;
        }
        for (VolumeState other : context.volumes().all()) {
            Loan same = other.borrowedExtents == 0 ? null : find(context.transaction(), other.id, extent);
            if (same != null && same.lender() == loan.lender()) {
                end(other, same, extent);
                lend(borrower, other, extent, same.references());
            }
        }
    }

    private void giveBack(Loan loan, Extent extent) {
        VolumeState lender = context.volumes().requireAny(loan.lender());
        lender.lentExtents--;
        references.release(lender, extent);
        lender.dirty = true;
    }

    /** To be called when a volume is deleted: {@link #giveBack} then returns what it has borrowed. */
    public void borrowerDeleted(VolumeState borrower) {
        if (borrower.borrowedExtents > 0) {
            context.transaction().put(Family.META, Keys.loans(borrower.id), new byte[0]);
        }
    }

    /**
     * Returns extents that deleted volumes have borrowed.
     *
     * @param limit of extents
     * @return whether more are left
     */
    public boolean giveBack(int limit) {
        int left = limit;
        for (byte[] record : deletedBorrowers(context.transaction())) {
            long borrower = Keys.volumeOfLoans(record);
            List<byte[]> returned = new ArrayList<>();
            boolean more = false;
            byte[] last = context.transaction().get(Family.META, record);
            byte[] from = last.length == 0 ? Keys.from(Keys.borrower(borrower)) : last;
            try (Cursor cursor = context.transaction().range(Family.REFS, from, Keys.to(Keys.borrower(borrower)))) {
                for (; cursor.valid() && !more; cursor.next()) {
                    more = left == 0;
                    if (!more) {
                        returned.add(cursor.key());
                        left--;
                    }
                }
            }
            for (byte[] key : returned) {
                Loan loan = Loan.parse(context.transaction().get(Family.REFS, key));
                context.transaction().delete(Family.REFS, key);
                ByteBuffer id = ByteBuffer.wrap(key, 8, 16);
                giveBack(
                        loan,
                        Extent.newBuilder()
                                .setIdHigh(id.getLong())
                                .setIdLow(id.getLong())
                                .build());
            }
            if (more) {
                if (context.format() >= StoreFormat.CLONES && !returned.isEmpty()) {
                    // Otherwise RocksDB would step over all deleted records again for each portion.
                    context.transaction().put(Family.META, record, returned.get(returned.size() - 1));
                }
                return true;
            }
            context.transaction().delete(Family.META, record);
        }
        return false;
    }

    /** Returns the records of deleted volumes that have not returned everything. */
    public static List<byte[]> deletedBorrowers(KeyValueReader reader) {
        List<byte[]> found = new ArrayList<>();
        try (Cursor cursor = reader.range(Family.META, Keys.LOANS_FROM, Keys.LOANS_TO)) {
            for (; cursor.valid(); cursor.next()) {
                found.add(cursor.key());
            }
        }
        return found;
    }

    /** Returns the volume that stores an extent for another one, or null if it is not borrowed. */
    static Long lender(KeyValueReader reader, long borrower, Extent extent) {
        Loan loan = find(reader, borrower, extent);
        return loan == null ? null : loan.lender();
    }

    /** Returns the record that borrowing an extent from a volume would write, or null if that volume does not refer to it. */
    public static byte[] futureLoan(KeyValueReader reader, long from, long high, long low) {
        byte[] loan = reader.get(Family.REFS, Keys.extent(Keys.borrower(from), high, low));
        if (loan != null || reader.get(Family.REFS, Keys.extent(from, high, low)) == null) {
            return loan;
        }
        return new Loan(1, from).toBytes();
    }

    /** Returns a volume's loan of an extent, or null. */
    public static Loan find(KeyValueReader reader, long borrower, Extent extent) {
        byte[] value = reader.get(Family.REFS, key(borrower, extent));
        return value == null ? null : Loan.parse(value);
    }

    private void put(VolumeState borrower, Extent extent, Loan loan) {
        context.transaction().put(Family.REFS, key(borrower.id, extent), loan.toBytes());
    }

    private static byte[] key(long borrower, Extent extent) {
        return Keys.extent(Keys.borrower(borrower), extent.getIdHigh(), extent.getIdLow());
    }
}
