package io.moorage.node.store.scans;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.store.extents.BorrowedExtents;
import io.moorage.node.store.extents.ChunkIndex;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.record.ExtentRecord;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.versions.VersionReader;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.CheckReferencesResponse;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeUsage;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * Compares what a volume's entries refer to with its reference counts and usage counters.
 *
 * <p>The extents are divided into parts of about a million. One pass adds a hash of each extent's id to the sum of its part, once for
 * each count, and subtracts it for each reference. Only a part whose sum is
 * not zero is read again, with its counts in memory, to name the wrong ones.
 */
public final class ReferenceCheck {
    private static final int MAX_COUNTS = 1_000_000;
    private static final int MAX_FAULTS = 100;
    private static final int MAX_UNREADABLE = 1000;

    private record ExtentId(long high, long low) {}

    private final KeyValueReader reader;
    private final Volume volume;
    private final int maxCounts;
    private final CheckReferencesResponse.Builder result = CheckReferencesResponse.newBuilder();
    /** Inline extents that the disk does not give back. */
    private final Set<ExtentId> damaged = new HashSet<>();

    /** The first of the damaged extents that are no markers of a salvage. */
    private final Set<ExtentRef> unreadable = new LinkedHashSet<>();

    private boolean hasInlineCounts;
    private long logicalBytes;
    private long storedBytes;
    private long hiddenEntries;
    private long outdatedExtents;
    private long lentExtents;
    private long borrowedExtents;

    public ReferenceCheck(KeyValueReader reader, Volume volume) {
        this(reader, volume, MAX_COUNTS);
    }

    public ReferenceCheck(KeyValueReader reader, Volume volume, int maxCounts) {
        this.maxCounts = maxCounts;
        this.reader = reader;
        this.volume = volume;
    }

    /** Estimates the records over which {@link #run} moves a cursor if it finds no fault. */
    public static long estimateRecords(Volume volume) {
        VolumeUsage usage = volume.getUsage();
        long entries = usage.getEntries() + usage.getHiddenEntries();
        long counts = usage.getExtents() + volume.getSharedInline();
        return entries * (volume.hasTree() ? 3 : 1)
                + usage.getKeptVersions()
                + usage.getHistoryEntries()
                + counts * (volume.getSharedInline() > 0 ? 2 : 1)
                + (volume.getSpec().getForm().getDeduplicate() ? counts : 0)
                + volume.getBorrowedExtents()
                + volume.getLentExtents();
    }

    public CheckReferencesResponse run() {
        VolumeUsage usage = volume.getUsage();
        int passes =
                1 + (int) ((usage.getExtents() + volume.getSharedInline() + volume.getBorrowedExtents()) / maxCounts);
        long[] sums = sumCounts(passes);
        for (int pass = 0; pass < passes && result.getFaultsCount() < MAX_FAULTS; pass++) {
            if (sums[pass] != 0) {
                compareCounts(pass, passes);
            }
        }
        if (!damaged.isEmpty()) {
            nameDamaged();
        }
        compare("entries", usage.getEntries() + usage.getHiddenEntries(), result.getEntries());
        compare("hidden entries", usage.getHiddenEntries(), hiddenEntries);
        compare("bytes in entries", usage.getLogicalBytes(), logicalBytes);
        compare("noncurrent versions", usage.getKeptVersions(), result.getVersions());
        compare("records for snapshots and readers", usage.getHistoryEntries(), result.getHistory());
        compare("extents", usage.getExtents(), result.getExtents());
        compare("stored bytes", usage.getStoredBytes(), storedBytes);
        compare("lent extents", volume.getLentExtents(), lentExtents);
        compare("borrowed extents", volume.getBorrowedExtents(), borrowedExtents);
        compare("extents in an outdated form", volume.getOutdatedExtents(), outdatedExtents);
        checkChunks();
        if (volume.hasTree()) {
            new TreeCheck(reader, volume, result, fault -> fault("%s", fault)).run();
        }
        return result.build();
    }

    /** Checks that the index of chunks names only extents that exist. */
    private void checkChunks() {
        long id = volume.getId();
        try (Cursor cursor =
                reader.range(Family.META, Keys.chunk(id, ByteString.EMPTY), Keys.chunk(id + 1, ByteString.EMPTY))) {
            for (; cursor.valid(); cursor.next()) {
                Extent chunk = ChunkIndex.parse(cursor.value());
                byte[] key = Keys.extent(id, chunk.getIdHigh(), chunk.getIdLow());
                if (!damaged.contains(new ExtentId(chunk.getIdHigh(), chunk.getIdLow()))
                        && reader.get(chunk.getInline() ? Family.DATA : Family.REFS, key) == null) {
                    fault(
                            "the index of chunks names extent %016x%016x, which does not exist",
                            chunk.getIdHigh(), chunk.getIdLow());
                }
            }
        }
    }

    /** Returns for each part a sum that is zero if its counts are right. Also adds up the usage, and reads the inline bytes. */
    private long[] sumCounts(int parts) {
        long[] sums = new long[parts];
        ObjIntConsumer<ExtentId> add = (id, count) -> sums[partOf(id, parts)] += count * hash(id);
        forEachCount((id, record) -> {
            add.accept(id, record.references());
            storedBytes += record.length();
            hasInlineCounts |= StoreLimits.isInlineId(id.low);
            if (!StoreLimits.isInlineId(id.low)) {
                result.setExtents(result.getExtents() + 1);
                outdatedExtents += record.form().getRevision() == volume.getFormRevision() ? 0 : 1;
            }
        });
        forEachBorrowed((id, loan) -> {
            add.accept(id, loan.references());
            borrowedExtents++;
            if (reader.get(Family.REFS, Keys.extent(loan.lender(), id.high, id.low)) == null) {
                fault(
                        "extent %016x%016x is borrowed from volume %d, which does not have it",
                        id.high, id.low, loan.lender());
            }
        });
        forEachLent(id -> {
            add.accept(id, -1);
            lentExtents++;
        });
        forEachReference(this::countEntry, extent -> {
            checkBytes(extent);
            if (extent.getHole()) {
                return;
            }
            if (!extent.getInline() || hasCount(extent)) {
                add.accept(new ExtentId(extent.getIdHigh(), extent.getIdLow()), -1);
            } else {
                storedBytes += extent.getStoredLength();
            }
        });
        return sums;
    }

    private static long hash(ExtentId id) {
        return Hashing.murmur3_128()
                .newHasher()
                .putLong(id.high)
                .putLong(id.low)
                .hash()
                .asLong();
    }

    /** An inline extent has a count only if it is shared or borrowed. */
    private boolean hasCount(Extent inline) {
        return (hasInlineCounts && record(Family.REFS, inline) != null)
                || (borrowedExtents > 0
                        && reader.get(
                                        Family.REFS,
                                        Keys.extent(
                                                Keys.borrower(volume.getId()), inline.getIdHigh(), inline.getIdLow()))
                                != null);
    }

    /** Names the wrong counts of those extents whose ids fall into this pass. */
    private void compareCounts(int pass, int passes) {
        Map<ExtentId, Integer> counts = new HashMap<>();
        forEachCount((id, record) -> {
            if (partOf(id, passes) == pass) {
                counts.put(id, record.references());
            }
        });
        forEachBorrowed((id, loan) -> {
            if (partOf(id, passes) == pass) {
                counts.merge(id, loan.references(), Integer::sum);
            }
        });
        forEachLent(id -> counts.computeIfPresent(id, (each, count) -> count - 1));
        forEachReference((family, record, entry) -> {}, extent -> {
            ExtentId id = new ExtentId(extent.getIdHigh(), extent.getIdLow());
            if (!extent.getHole() && partOf(id, passes) == pass) {
                Integer left = counts.computeIfPresent(id, (each, count) -> count - 1);
                if (left == null && !extent.getInline()) {
                    fault("an entry refers to extent %016x%016x, which has no reference count", id.high, id.low);
                }
            }
        });
        counts.forEach((id, left) -> {
            if (left != 0) {
                fault(
                        "extent %016x%016x has a reference count that is %d too %s",
                        id.high, id.low, Math.abs(left), left > 0 ? "high" : "low");
            }
        });
    }

    private void forEachCount(BiConsumer<ExtentId, ExtentRecord> visitor) {
        try (Cursor cursor = reader.range(Family.REFS, Keys.from(volume.getId()), Keys.to(volume.getId()))) {
            for (; cursor.valid(); cursor.next()) {
                ByteBuffer key = ByteBuffer.wrap(cursor.key());
                visitor.accept(new ExtentId(key.getLong(8), key.getLong(16)), ExtentRecord.parse(cursor.value()));
            }
        }
    }

    private void forEachBorrowed(BiConsumer<ExtentId, BorrowedExtents.Loan> visitor) {
        if (volume.getBorrowedExtents() > 0) {
            long own = Keys.borrower(volume.getId());
            forEachLoan(own, own + 1, visitor);
        }
    }

    /** Each loan is one reference, whatever the borrower's entries are. */
    private void forEachLent(Consumer<ExtentId> visitor) {
        if (volume.getLentExtents() > 0) {
            forEachLoan(Keys.borrower(0), Long.MIN_VALUE, (id, loan) -> {
                if (loan.lender() == volume.getId()) {
                    visitor.accept(id);
                }
            });
        }
    }

    /** Visits extents that volumes have borrowed. @param from, to range of {@link Keys#borrower} */
    private void forEachLoan(long from, long to, BiConsumer<ExtentId, BorrowedExtents.Loan> visitor) {
        try (Cursor cursor = reader.range(Family.REFS, Keys.from(from), Keys.from(to))) {
            for (; cursor.valid(); cursor.next()) {
                ByteBuffer key = ByteBuffer.wrap(cursor.key());
                visitor.accept(
                        new ExtentId(key.getLong(8), key.getLong(16)), BorrowedExtents.Loan.parse(cursor.value()));
            }
        }
    }

    private static int partOf(ExtentId id, int parts) {
        return (int) Long.remainderUnsigned(id.high ^ id.low, parts);
    }

    private void countEntry(Family family, byte[] record, Entry entry) {
        if (family == Family.HEAD) {
            result.setEntries(result.getEntries() + 1);
            logicalBytes += entry.getSize();
        } else if (family == Family.VERSIONS) {
            result.setVersions(result.getVersions() + 1);
            checkIndexed(record, entry);
        } else {
            result.setHistory(result.getHistory() + 1);
        }
    }

    private void checkIndexed(byte[] record, Entry version) {
        String id = version.getVersionId();
        if (!id.isEmpty()
                && new VersionReader(reader, volume.getId())
                        .find(Keys.keyBytesOfEntry(Keys.entryOfVersion(record)), VersionIds.selector(id))
                        .isEmpty()) {
            fault("the version at position %d is not found by its id %s", version.getVersion(), id);
        }
    }

    private void checkBytes(Extent extent) {
        if (!extent.getInline()) {
            return;
        }
        boolean isDamaged;
        try {
            byte[] bytes = record(Family.DATA, extent);
            if (bytes == null) {
                fault("an entry refers to inline bytes of version %d that are not there", extent.getIdHigh());
            }
            isDamaged = bytes != null && LostContent.isMarker(bytes, extent);
        } catch (StoreIoException e) {
            isDamaged = true;
            if (unreadable.size() < MAX_UNREADABLE) {
                unreadable.add(new ExtentRef(
                        volume.getId(),
                        extent.getIdHigh(),
                        extent.getIdLow(),
                        extent.getStoredLength(),
                        extent.getCrc32C()));
            }
        }
        if (isDamaged && damaged.size() < MAX_FAULTS) {
            damaged.add(new ExtentId(extent.getIdHigh(), extent.getIdLow()));
        }
    }

    /** Returns the first inline extents whose bytes {@link #run} could not read from the disk. */
    public Set<ExtentRef> unreadable() {
        return unreadable;
    }

    private void nameDamaged() {
        Set<String> keys = new LinkedHashSet<>();
        forEachRecord((family, record, entry) -> {
            if (keys.size() < MAX_FAULTS
                    && ExtentPages.flat(reader, volume.getId(), entry).getExtentsList().stream()
                            .anyMatch(
                                    extent -> damaged.contains(new ExtentId(extent.getIdHigh(), extent.getIdLow())))) {
                keys.add(Keys.keyOfEntry(family == Family.HEAD ? record : Keys.entryOfVersion(record)));
            }
        });
        result.addAllDamaged(keys);
    }

    private byte[] record(Family family, Extent extent) {
        return reader.get(family, Keys.extent(volume.getId(), extent.getIdHigh(), extent.getIdLow()));
    }

    /** Visits the extents of all entries and {@link ExtentPages}. It finds a shared page by its record, so that it visits each page once. */
    private void forEachReference(RecordVisitor entries, Consumer<Extent> visitor) {
        forEachRecord((family, record, entry) -> {
            entries.accept(family, record, entry);
            visit(entry.getExtentsList(), visitor);
        });
        if (volume.getSharedInline() == 0) {
            return;
        }
        try (Cursor cursor = reader.range(Family.REFS, Keys.from(volume.getId()), Keys.to(volume.getId()))) {
            for (; cursor.valid(); cursor.next()) {
                if (StoreLimits.isInlineId(ByteBuffer.wrap(cursor.key()).getLong(16))
                        && ExtentRecord.parse(cursor.value()).isPage()) {
                    visitPage(reader.get(Family.DATA, cursor.key()), visitor);
                }
            }
        }
    }

    private void visit(List<Extent> items, Consumer<Extent> visitor) {
        for (Extent item : items) {
            visitor.accept(item);
            if (item.hasPage() && record(Family.REFS, item) == null) {
                visitPage(record(Family.DATA, item), visitor);
            }
        }
    }

    /** @param page null if it is missing, which {@link #checkBytes} reports */
    private void visitPage(byte[] page, Consumer<Extent> visitor) {
        if (page != null) {
            visit(ExtentPages.parse(page), visitor);
        }
    }

    private interface RecordVisitor {
        void accept(Family family, byte[] record, Entry entry);
    }

    /** Visits all records that refer to extents. */
    private void forEachRecord(RecordVisitor visitor) {
        hiddenEntries = 0;
        for (Family family : new Family[] {Family.HEAD, Family.VERSIONS, Family.HISTORY}) {
            try (Cursor cursor = reader.range(family, Keys.from(volume.getId()), Keys.to(volume.getId()))) {
                for (; cursor.valid(); cursor.next()) {
                    boolean isNote = family == Family.VERSIONS && !VersionRecords.isVersion(cursor.key());
                    if (family == Family.HEAD && Keys.isHidden(Keys.keyBytesOfEntry(cursor.key()))) {
                        hiddenEntries++;
                    }
                    if (!isNote) {
                        visitor.accept(family, cursor.key(), VersionRecords.entryOf(family, cursor.value()));
                    }
                }
            }
        }
    }

    private void compare(String what, long counted, long found) {
        if (counted != found) {
            fault("the volume has %d %s, and its counter says %d", found, what, counted);
        }
    }

    private void fault(String format, Object... arguments) {
        if (result.getFaultsCount() < MAX_FAULTS) {
            result.addFaults(String.format(Locale.ROOT, format, arguments));
        }
    }
}
