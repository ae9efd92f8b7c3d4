package io.moorage.node.store.extents;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.record.ExtentRecord;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentForm;
import io.moorage.protocol.v1.MoveExtents;
import io.moorage.protocol.v1.MovedExtent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * Counts how many records (current entries, noncurrent versions, history) reference each extent, and frees an extent with its last
 * reference.
 *
 * <p>An extent in extent files has an {@link ExtentRecord} as long as it is referenced. The files are outside the state: on this
 * group's replicas, to which the first and the last reference are reported in the {@code GroupStore.ApplyOutcome}; or in a data
 * group, which learns of the last one through the {@link ExtentOutbox}. An inline extent has a record only while two or more
 * records share it; most never are. Its bytes are freed here, unless the change feed still needs them. One of the {@link ExtentPages}
 * releases its items with its last reference.
 */
public final class ExtentReferences {
    private final ExtentContext context;
    /** Offers the bytes of a released inline extent to the change feed, and returns whether it keeps them. */
    private final BiPredicate<VolumeState, Extent> retainsValue;

    private final BorrowedExtents borrowed;
    private final ChunkIndex chunks;

    private record Id(long high, long low) {
        static Id of(Extent extent) {
            return new Id(extent.getIdHigh(), extent.getIdLow());
        }
    }

    public ExtentReferences(ExtentContext context, BiPredicate<VolumeState, Extent> retainsValue) {
        this.context = context;
        this.retainsValue = retainsValue;
        this.borrowed = new BorrowedExtents(context, this);
        this.chunks = new ChunkIndex(context, this);
    }

    public BorrowedExtents borrowed() {
        return borrowed;
    }

    public ChunkIndex chunks() {
        return chunks;
    }

    /** Adds a reference to an extent that a command names, after {@link ChunkIndex#check}. Returns the extent as entries name it. */
    public Extent addUploaded(VolumeState volume, Extent extent) {
        ByteString hash = extent.getForm().getChunkHash();
        Extent known = hash.isEmpty() ? null : chunks.find(volume, hash);
        if (known != null) {
            add(volume, known);
            if (!ExtentForms.isChunkReference(extent)) {
                // Another upload has committed the same chunk meanwhile. This frees the second copy.
                add(volume, extent);
                release(volume, extent);
            }
            return known;
        }
        add(volume, extent);
        Extent named = extent.toBuilder().clearGroupId().clearForm().build();
        if (!hash.isEmpty()) {
            chunks.put(volume, hash, named);
        }
        return named;
    }

    /** Adds a reference to each extent of an entry. */
    public void addAll(VolumeState volume, Entry entry) {
        for (Extent extent : entry.getExtentsList()) {
            add(volume, extent);
        }
    }

    /** Adds a reference to an extent in extent files, or another one to an inline extent. */
    void add(VolumeState volume, Extent extent) {
        if (extent.getHole()) {
            return;
        }
        byte[] key = Keys.extent(volume.id, extent.getIdHigh(), extent.getIdLow());
        ExtentRecord record = find(volume, extent, key);
        if (extent.getInline()) {
            if (record == null) {
                volume.sharedInline++;
                volume.dirty = true;
            }
            int count = record == null ? 1 : record.references();
            put(key, ExtentRecord.inline(count + 1, extent));
            return;
        }
        if (record == null) {
            if (!borrowed.add(volume, extent)) {
                addFirst(volume, extent, key);
            }
        } else {
            Invariant.check(
                    record.describes(extent),
                    "extent %016x%016x is named with length %d, and known with length %d",
                    extent.getIdHigh(),
                    extent.getIdLow(),
                    extent.getStoredLength(),
                    record.plainLength());
            put(key, record.withReferences(record.references() + 1));
        }
    }

    private void addFirst(VolumeState volume, Extent extent, byte[] key) {
        ExtentRecord record = ExtentRecord.local(1, extent.getStoredLength(), extent.getCrc32C())
                .withForm(accepted(volume, extent.getForm()));
        if (extent.getGroupId().isEmpty()) {
            context.referenced().add(ref(volume.id, extent, record));
        } else {
            record = record.withPlace(Extent.newBuilder()
                    .setGroupId(extent.getGroupId())
                    .setOwnerId(volume.ownerId)
                    .setIdHigh(extent.getIdHigh())
                    .setIdLow(extent.getIdLow())
                    .build());
            volume.placements.add(extent.getGroupId(), 1, record.length());
        }
        put(key, record);
        count(volume, record, 1);
    }

    /** A writer may know a revision that the group has lost in a recovery. Such an extent counts as outdated. */
    private static ExtentForm accepted(VolumeState volume, ExtentForm form) {
        return form.getRevision() > volume.formRevision
                ? form.toBuilder().clearRevision().build()
                : form;
    }

    /** @param change 1 for a record that is added, -1 for one that is removed */
    public static void count(VolumeState volume, ExtentRecord record, int change) {
        volume.extents += change;
        volume.storedBytes += (long) change * record.length();
        if (record.form().getRevision() != volume.formRevision) {
            volume.outdatedExtents += change;
        }
        volume.dirty = true;
    }

    /**
     * Stores content as an inline extent and appends it to an entry. A deduplicated volume reuses an extent with the same bytes.
     *
     * @param ordinal number of this value within the command
     * @param appended whether the entry grows by appending. The change feed does not retain such values: each append would leave a
     *     copy of all bytes before it
     */
    public void addInline(VolumeState volume, ByteString content, int ordinal, boolean appended, Entry.Builder entry) {
        byte[] bytes = content.toByteArray();
        Extent extent = Extent.newBuilder()
                .setInline(true)
                .setIdHigh(context.version())
                .setIdLow(ordinal)
                .setLength(bytes.length)
                .setStoredLength(bytes.length)
                .setCrc32C(Crc32c.of(bytes))
                .setNotInFeed(appended)
                .build();
        if (volume.isDeduplicated() && !appended && bytes.length >= StoreLimits.MIN_CHUNK_BYTES) {
            ByteString hash = ChunkIndex.hashOfInline(volume, extent);
            Extent known = chunks.find(volume, hash);
            if (known == null) {
                extent = extent.toBuilder()
                        .setForm(ExtentForm.newBuilder().setChunkHash(hash))
                        .build();
                chunks.put(volume, hash, extent);
            } else if (known.getInline() && Arrays.equals(bytes, storedInline(volume.id, known))) {
                add(volume, known);
                entry.addExtents(known);
                return;
            }
        }
        context.transaction().put(Family.DATA, Keys.extent(volume.id, extent.getIdHigh(), extent.getIdLow()), bytes);
        volume.storedBytes += bytes.length;
        volume.dirty = true;
        entry.addExtents(extent);
    }

    /**
     * Gives an unfinished clone a reference to an extent of its source. An inline extent keeps its id, so that entries which share it in the
     * source share it in the clone too. Its record in DATA is empty until {@link #copyInline}. A page takes over the references that
     * its items have got before it.
     */
    public void addCloned(VolumeState clone, VolumeState source, Extent extent) {
        if (!extent.getInline()) {
            borrowed.borrow(clone, source, extent);
            return;
        }
        byte[] key = Keys.extent(clone.id, extent.getIdHigh(), extent.getIdLow());
        if (source.sharedInline > 0 && context.transaction().get(Family.DATA, key) != null) {
            add(clone, extent);
            if (extent.hasPage()) {
                itemsOf(clone, extent).forEach(item -> release(clone, item));
            }
        } else {
            context.transaction().put(Family.DATA, key, new byte[0]);
            clone.storedBytes += extent.getStoredLength();
            clone.dirty = true;
        }
    }

    /** Copies the bytes of an inline extent from the source, if the clone refers to it and lacks them. */
    public void copyInline(VolumeState clone, VolumeState source, Extent extent) {
        byte[] key = Keys.extent(clone.id, extent.getIdHigh(), extent.getIdLow());
        byte[] present = context.transaction().get(Family.DATA, key);
        if (present != null && present.length == 0) {
            context.transaction().put(Family.DATA, key, storedInline(source.id, extent));
        }
    }

    /** Returns the part of an inline extent that belongs to an entry. */
    public ByteString inlineBytes(long volume, Extent extent) {
        byte[] bytes = storedInline(volume, extent);
        if (LostContent.isMarker(bytes, extent)) {
            throw new LostContent(null);
        }
        return UnsafeByteOperations.unsafeWrap(bytes, extent.getOffset(), extent.getLength());
    }

    private byte[] storedInline(long volume, Extent extent) {
        byte[] bytes =
                context.reader(volume).get(Family.DATA, Keys.extent(volume, extent.getIdHigh(), extent.getIdLow()));
        Invariant.check(bytes != null && bytes.length > 0, "inline extent %016x has no bytes", extent.getIdHigh());
        return bytes;
    }

    /** Turns the references of one list of extents into those of another. Touches only the records whose counts differ. */
    public void exchange(VolumeState volume, List<Extent> referenced, List<Extent> after) {
        List<Extent> before = new ArrayList<>();
        dissolvePages(
                volume,
                referenced,
                after.stream().filter(Extent::hasPage).map(Id::of).collect(Collectors.toSet()),
                before);
        Map<Id, Integer> surplus = new HashMap<>();
        before.forEach(extent -> surplus.merge(Id.of(extent), 1, Integer::sum));
        for (Extent extent : after) {
            if (surplus.merge(Id.of(extent), -1, Integer::sum) < 0) {
                add(volume, extent);
            }
        }
        for (Extent extent : before) {
            if (surplus.merge(Id.of(extent), -1, Integer::sum) >= 0) {
                release(volume, extent);
            }
        }
    }

    /** Frees the pages that have no other use, and collects the items that still have their reference. That spares counting these twice. */
    private void dissolvePages(VolumeState volume, List<Extent> items, Set<Id> kept, List<Extent> referenced) {
        for (Extent item : items) {
            byte[] key = item.hasPage() ? Keys.extent(volume.id, item.getIdHigh(), item.getIdLow()) : null;
            if (key != null && !kept.contains(Id.of(item)) && find(volume, item, key) == null) {
                dissolvePages(volume, itemsOf(volume, item), kept, referenced);
                releaseInline(volume, item, key, null);
            } else {
                referenced.add(item);
            }
        }
    }

    private List<Extent> itemsOf(VolumeState volume, Extent page) {
        return ExtentPages.items(context.reader(volume.id), volume.id, page);
    }

    /** Releases a reference to each extent of an entry. */
    public void releaseAll(VolumeState volume, Entry entry) {
        for (Extent extent : entry.getExtentsList()) {
            release(volume, extent);
        }
    }

    public void release(VolumeState volume, Extent extent) {
        if (extent.getHole()) {
            return;
        }
        byte[] key = Keys.extent(volume.id, extent.getIdHigh(), extent.getIdLow());
        ExtentRecord record = find(volume, extent, key);
        if (extent.getInline()) {
            if (extent.hasPage() && record == null) {
                itemsOf(volume, extent).forEach(item -> release(volume, item));
            }
            releaseInline(volume, extent, key, record);
            return;
        }
        if (record == null && borrowed.release(volume, extent)) {
            return;
        }
        Invariant.check(
                record != null, "extent %016x%016x is released and not known", extent.getIdHigh(), extent.getIdLow());
        if (record.references() > 1) {
            put(key, record.withReferences(record.references() - 1));
            return;
        }
        context.transaction().delete(Family.REFS, key);
        releasePlace(volume, extent, record);
        count(volume, record, -1);
        chunks.remove(volume, record.form().getChunkHash(), extent);
        ReadTimes.forget(context, key);
    }

    /** Frees the bytes of an extent in the place that its record names. The caller changes or deletes the record. */
    private void releasePlace(VolumeState volume, Extent extent, ExtentRecord record) {
        if (record.place() == null) {
            context.released().add(ref(volume.id, extent, record));
        } else {
            context.outbox().release(record.place());
            volume.placements.add(record.place().getGroupId(), -1, -record.length());
        }
    }

    private void releaseInline(VolumeState volume, Extent extent, byte[] key, ExtentRecord record) {
        if (record == null) {
            volume.storedBytes -= extent.getStoredLength();
            volume.dirty = true;
            chunks.remove(volume, extent.getForm().getChunkHash(), extent);
            if (!retainsValue.test(volume, extent)) {
                context.transaction().delete(Family.DATA, key);
            }
            return;
        }
        int count = record.references() - 1;
        Invariant.check(count >= 1, "inline extent %016x is released too often", extent.getIdHigh());
        if (count == 1) {
            context.transaction().delete(Family.REFS, key);
            volume.sharedInline--;
            volume.dirty = true;
        } else {
            put(key, record.withReferences(count));
        }
    }

    /** Notes that copies of extents are in another place and perhaps another form, and frees the former ones. */
    public void move(VolumeState volume, MoveExtents move) {
        context.checkUploadAge(move.getListedAtMs());
        for (MovedExtent moved : move.getExtentsList()) {
            if (moved.hasLenderId() && context.format() >= StoreFormat.SEPARATION) {
                replaceLoan(volume, moved);
                continue;
            }
            Extent extent = moved.getExtent();
            byte[] key = Keys.extent(volume.id, extent.getIdHigh(), extent.getIdLow());
            byte[] value = context.transaction().get(Family.REFS, key);
            ExtentRecord record = value == null ? null : ExtentRecord.parse(value);
            if (record != null && record.isAt(moved.getFrom())) {
                ExtentRecord next = record.withForm(accepted(volume, formAfter(moved, record.form())));
                if (moved.hasTo()) {
                    releasePlace(volume, extent, record);
                    next = next.withPlace(moved.getTo());
                    volume.placements.add(moved.getTo().getGroupId(), 1, next.length());
                }
                put(key, next);
                count(volume, record, -1);
                count(volume, next, 1);
            }
        }
    }

    /** Makes the copy of a borrowed extent the volume's own, unless the loan has ended or the lender has moved the extent. */
    private void replaceLoan(VolumeState volume, MovedExtent moved) {
        Extent id = moved.getExtent();
        BorrowedExtents.Loan loan = BorrowedExtents.find(context.transaction(), volume.id, id);
        if (loan == null || loan.lender() != moved.getLenderId() || !moved.hasTo()) {
            return;
        }
        ExtentRecord lent = loan.record(context.transaction(), id);
        if (!lent.isAt(moved.getFrom())) {
            return;
        }
        // Revisions and hashes of chunks mean something only within one volume.
        ExtentRecord own = lent.withReferences(loan.references())
                .withPlace(moved.getTo())
                .withForm(
                        lent.form().toBuilder().clearRevision().clearChunkHash().build());
        put(Keys.extent(volume.id, id.getIdHigh(), id.getIdLow()), own);
        volume.placements.add(moved.getTo().getGroupId(), 1, own.length());
        count(volume, own, 1);
        borrowed.endWithCopy(
                volume,
                loan,
                Extent.newBuilder()
                        .setIdHigh(id.getIdHigh())
                        .setIdLow(id.getIdLow())
                        .setStoredLength(own.plainLength())
                        .setCrc32C(own.plainCrc32c())
                        .build());
    }

    private static ExtentForm formAfter(MovedExtent moved, ExtentForm before) {
        if (!moved.hasForm()) {
            return before;
        }
        return moved.hasTo()
                ? moved.getForm().toBuilder()
                        .setChunkHash(before.getChunkHash())
                        .build()
                : before.toBuilder().setRevision(moved.getForm().getRevision()).build();
    }

    /** Returns an entry whose extents say where they are and in which form, for readers. */
    public static Entry locate(KeyValueReader reader, long volume, Entry stored) {
        Entry entry = ExtentPages.flat(reader, volume, stored);
        if (entry.getExtentsList().stream().allMatch(Extent::getInline)) {
            return entry;
        }
        Entry.Builder located = entry.toBuilder();
        for (Extent.Builder extent : located.getExtentsBuilderList()) {
            if (!extent.getInline() && !extent.getHole()) {
                byte[] value = reader.get(Family.REFS, Keys.extent(volume, extent.getIdHigh(), extent.getIdLow()));
                if (value == null) {
                    Long lender = BorrowedExtents.lender(reader, volume, extent.build());
                    if (lender != null) {
                        extent.setOwnerId(lender);
                        value = reader.get(Family.REFS, Keys.extent(lender, extent.getIdHigh(), extent.getIdLow()));
                    }
                }
                Invariant.check(
                        value != null, "extent %016x%016x has no record", extent.getIdHigh(), extent.getIdLow());
                ExtentRecord record = ExtentRecord.parse(value);
                if (record.place() != null) {
                    extent.mergeFrom(record.place());
                }
                if (record.hasForm()) {
                    extent.setForm(record.form());
                }
            }
        }
        return located.setColdBytes(located.getExtentsList().stream()
                        .filter(ColdPlaces::isCold)
                        .mapToLong(Extent::getLength)
                        .sum())
                .build();
    }

    /** Returns the extent's record or null. Skips the look-up for inline extents if the volume shares none. */
    private ExtentRecord find(VolumeState volume, Extent extent, byte[] key) {
        byte[] value = extent.getInline() && volume.sharedInline == 0
                ? null
                : context.transaction().get(Family.REFS, key);
        return value == null ? null : ExtentRecord.parse(value);
    }

    private void put(byte[] key, ExtentRecord record) {
        context.transaction().put(Family.REFS, key, record.toBytes());
    }

    private static ExtentRef ref(long volume, Extent extent, ExtentRecord record) {
        return new ExtentRef(volume, extent.getIdHigh(), extent.getIdLow(), record.length(), record.crc32c());
    }
}
