package io.moorage.node.store;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.GroupStore.ExtentRef;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.MoveExtents;
import io.moorage.protocol.v1.MovedExtent;

/**
 * Counts how many records (current entries, noncurrent versions, history) reference each extent, and frees an extent with its last
 * reference.
 *
 * <p>An extent in extent files has an {@link ExtentRecord} as long as it is referenced. The files are outside the state: on this
 * group's replicas, to which the first and the last reference are reported in the {@link GroupStore.ApplyOutcome}; or in a data
 * group, which learns of the last one through the {@link ExtentOutbox}. An inline extent has a record only while two or more
 * records share it; most never are. Its bytes are freed here, unless the change feed still needs them.
 */
final class ExtentReferences {
    private final ApplyContext context;
    private final ChangeFeedWriter changeFeed;
    private final BorrowedExtents borrowed;

    ExtentReferences(ApplyContext context, ChangeFeedWriter changeFeed) {
        this.context = context;
        this.changeFeed = changeFeed;
        this.borrowed = new BorrowedExtents(context, this);
    }

    BorrowedExtents borrowed() {
        return borrowed;
    }

    /** Adds a reference to each extent of an entry. */
    void addAll(VolumeState volume, Entry entry) {
        for (Extent extent : entry.getExtentsList()) {
            add(volume, extent);
        }
    }

    /** Adds a reference to an extent in extent files, or another one to an inline extent. */
    void add(VolumeState volume, Extent extent) {
        byte[] key = Keys.extent(volume.id, extent.getIdHigh(), extent.getIdLow());
        ExtentRecord record = find(volume, extent, key);
        if (extent.getInline()) {
            if (record == null) {
                volume.sharedInline++;
                volume.dirty = true;
            }
            int count = record == null ? 1 : record.references();
            put(key, ExtentRecord.local(count + 1, extent.getStoredLength(), 0));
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
                    record.length());
            put(key, record.withReferences(record.references() + 1));
        }
    }

    private void addFirst(VolumeState volume, Extent extent, byte[] key) {
        ExtentRecord record = ExtentRecord.local(1, extent.getStoredLength(), extent.getCrc32C());
        if (extent.getGroupId().isEmpty()) {
            context.referenced.add(ref(volume.id, extent));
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
        volume.extents++;
        volume.storedBytes += record.length();
        volume.dirty = true;
    }

    /**
     * Stores content as a new inline extent and appends it to an entry.
     *
     * @param ordinal number of this value within the command
     * @param appended whether the entry grows by appending. The change feed does not retain such values: each append would leave a
     *     copy of all bytes before it
     */
    void addInline(VolumeState volume, ByteString content, int ordinal, boolean appended, Entry.Builder entry) {
        byte[] bytes = content.toByteArray();
        Extent extent = Extent.newBuilder()
                .setInline(true)
                .setIdHigh(context.version)
                .setIdLow(ordinal)
                .setLength(bytes.length)
                .setStoredLength(bytes.length)
                .setCrc32C(Crc32c.of(bytes))
                .setNotInFeed(appended)
                .build();
        context.transaction.put(Family.DATA, Keys.extent(volume.id, extent.getIdHigh(), extent.getIdLow()), bytes);
        volume.storedBytes += bytes.length;
        volume.dirty = true;
        entry.addExtents(extent);
    }

    /**
     * Gives an unfinished clone a reference to an extent of its source. An inline extent is copied and keeps its id, so that entries which
     * share it in the source share it in the clone too.
     */
    void addCloned(VolumeState clone, VolumeState source, Extent extent) {
        if (!extent.getInline()) {
            borrowed.borrow(clone, source, extent);
            return;
        }
        byte[] key = Keys.extent(clone.id, extent.getIdHigh(), extent.getIdLow());
        if (source.sharedInline > 0 && context.transaction.get(Family.DATA, key) != null) {
            add(clone, extent);
        } else {
            context.transaction.put(Family.DATA, key, storedInline(source.id, extent));
            clone.storedBytes += extent.getStoredLength();
            clone.dirty = true;
        }
    }

    /** Returns the part of an inline extent that belongs to an entry. */
    ByteString inlineBytes(long volume, Extent extent) {
        return UnsafeByteOperations.unsafeWrap(storedInline(volume, extent), extent.getOffset(), extent.getLength());
    }

    private byte[] storedInline(long volume, Extent extent) {
        byte[] bytes = context.transaction.get(Family.DATA, Keys.extent(volume, extent.getIdHigh(), extent.getIdLow()));
        Invariant.check(bytes != null, "inline extent %016x has no bytes", extent.getIdHigh());
        return bytes;
    }

    /** Releases a reference to each extent of an entry. */
    void releaseAll(VolumeState volume, Entry entry) {
        for (Extent extent : entry.getExtentsList()) {
            release(volume, extent);
        }
    }

    void release(VolumeState volume, Extent extent) {
        byte[] key = Keys.extent(volume.id, extent.getIdHigh(), extent.getIdLow());
        ExtentRecord record = find(volume, extent, key);
        if (extent.getInline()) {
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
        context.transaction.delete(Family.REFS, key);
        releasePlace(volume, extent, record);
        ReadTimes.forget(context, key);
        volume.extents--;
        volume.storedBytes -= record.length();
        volume.dirty = true;
    }

    /** Frees the bytes of an extent in the place that its record names. The caller changes or deletes the record. */
    private void releasePlace(VolumeState volume, Extent extent, ExtentRecord record) {
        if (record.place() == null) {
            context.released.add(
                    new ExtentRef(volume.id, extent.getIdHigh(), extent.getIdLow(), record.length(), record.crc32c()));
        } else {
            context.outbox.release(record.place());
            volume.placements.add(record.place().getGroupId(), -1, -record.length());
        }
    }

    private void releaseInline(VolumeState volume, Extent extent, byte[] key, ExtentRecord record) {
        if (record == null) {
            volume.storedBytes -= extent.getStoredLength();
            volume.dirty = true;
            if (!changeFeed.retainValue(volume, extent)) {
                context.transaction.delete(Family.DATA, key);
            }
            return;
        }
        int count = record.references() - 1;
        Invariant.check(count >= 1, "inline extent %016x is released too often", extent.getIdHigh());
        if (count == 1) {
            context.transaction.delete(Family.REFS, key);
            volume.sharedInline--;
            volume.dirty = true;
        } else {
            put(key, record.withReferences(count));
        }
    }

    /** Notes that copies of extents are in another place, and frees the former ones. */
    void move(VolumeState volume, MoveExtents move) {
        context.checkUploadAge(move.getListedAtMs());
        for (MovedExtent moved : move.getExtentsList()) {
            Extent extent = moved.getExtent();
            byte[] key = Keys.extent(volume.id, extent.getIdHigh(), extent.getIdLow());
            byte[] value = context.transaction.get(Family.REFS, key);
            ExtentRecord record = value == null ? null : ExtentRecord.parse(value);
            boolean isStillThere = record != null
                    && (record.place() == null
                            ? moved.getFrom().getGroupId().isEmpty()
                            : record.place().equals(moved.getFrom()));
            if (isStillThere) {
                releasePlace(volume, extent, record);
                put(key, record.withPlace(moved.getTo()));
                volume.placements.add(moved.getTo().getGroupId(), 1, record.length());
                volume.dirty = true;
            }
        }
    }

    /** Returns an entry whose extents say where they are, for readers. */
    static Entry locate(KeyValueReader reader, long volume, Entry entry) {
        if (entry.getExtentsList().stream().allMatch(Extent::getInline)) {
            return entry;
        }
        Entry.Builder located = entry.toBuilder();
        for (Extent.Builder extent : located.getExtentsBuilderList()) {
            if (!extent.getInline()) {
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
                Extent place = ExtentRecord.parse(value).place();
                if (place != null) {
                    extent.mergeFrom(place);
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
        byte[] value =
                extent.getInline() && volume.sharedInline == 0 ? null : context.transaction.get(Family.REFS, key);
        return value == null ? null : ExtentRecord.parse(value);
    }

    private void put(byte[] key, ExtentRecord record) {
        context.transaction.put(Family.REFS, key, record.toBytes());
    }

    private static ExtentRef ref(long volume, Extent extent) {
        return new ExtentRef(
                volume, extent.getIdHigh(), extent.getIdLow(), extent.getStoredLength(), extent.getCrc32C());
    }
}
