package io.moorage.node.store;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.kv.ObservedView;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.entries.ChangesPage;
import io.moorage.node.store.extents.BorrowedExtents;
import io.moorage.node.store.extents.ExtentOutbox;
import io.moorage.node.store.extents.ExtentReferences;
import io.moorage.node.store.extents.HeldExtents;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.history.EntryOverlay;
import io.moorage.node.store.history.HistoryReader;
import io.moorage.node.store.history.LargeRestore;
import io.moorage.node.store.leases.Leases;
import io.moorage.node.store.mounts.MountReads;
import io.moorage.node.store.record.ExtentRecord;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.scans.KeptEntries;
import io.moorage.node.store.scans.ReferenceCheck;
import io.moorage.node.store.scans.TierPlan;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.node.store.state.EntryCursor.EntryPage;
import io.moorage.node.store.state.RetainedStates;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.state.Volumes;
import io.moorage.node.store.versions.VersionMarkers;
import io.moorage.node.store.versions.VersionReader;
import io.moorage.node.store.volumes.Emigration;
import io.moorage.node.store.volumes.VolumeExport;
import io.moorage.node.store.volumes.VolumeImport;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.Lenders;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.CheckReferencesResponse;
import io.moorage.protocol.v1.Emigrant;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ExportRequest;
import io.moorage.protocol.v1.ExportResponse;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.ImportProgress;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.ListVersionsResponse;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.PlanTiersRequest;
import io.moorage.protocol.v1.PlanTiersResponse;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.Volume;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A consistent snapshot of a group's state, for reading. Not thread-safe. Close it soon: until then RocksDB cannot discard what
 * has been overwritten since.
 */
public final class StoreView implements AutoCloseable {
    private final KeyValueStore.View view;
    private final Versions.Position position;
    /** The volume that was read last, or null. One request needs it several times. */
    private Volume recent;

    private final Set<ExtentRef> unreadable = new HashSet<>();

    public StoreView(KeyValueStore.View view) {
        this.view = view;
        this.position = Versions.Position.parse(view.get(Family.META, Keys.APPLIED));
    }

    /** Returns the greatest version that this state can contain. */
    public long version() {
        return position.version();
    }

    /** Returns all volumes, with unfinished clones and tombstones. */
    public List<Volume> volumes() {
        List<Volume> volumes = new ArrayList<>();
        try (Cursor cursor = view.range(Family.META, Keys.VOLUME_FROM, Keys.VOLUME_TO)) {
            for (; cursor.valid(); cursor.next()) {
                volumes.add(parseVolume(cursor.value()));
            }
        }
        return volumes;
    }

    public Optional<Volume> volume(long id) {
        if (recent == null || recent.getId() != id) {
            byte[] value = view.get(Family.META, Keys.volume(id));
            recent = value == null ? null : parseVolume(value);
        }
        return Optional.ofNullable(recent);
    }

    /** Returns volumes with the fields that follow from their loans. @param id 0: all */
    public List<Volume> describeVolumes(long id) {
        if (id != 0) {
            Emigration.checkServed(view, id, volume(id));
        }
        List<Volume> found = id == 0 ? volumes() : volume(id).stream().toList();
        if (found.stream()
                .allMatch(volume ->
                        volume.getLentExtents() == 0 && volume.getBorrowedExtents() == 0 && !volume.hasCopying())) {
            return found;
        }
        Lenders lenders = new Lenders(id == 0 ? found : volumes());
        return lenders.describeAll().stream()
                .filter(volume -> id == 0 || volume.getId() == id)
                .toList();
    }

    /** Returns the volumes that have migrated to other groups. */
    public List<Emigrant> emigrants() {
        return Emigration.emigrants(view);
    }

    /** Returns how much this group has of a volume that migrates to it. */
    public Optional<ImportProgress> importing() {
        return VolumeImport.progress(view);
    }

    /** Whether a volume has migrated to this group. It may have been deleted since. */
    public boolean hasImported() {
        return VolumeImport.isComplete(view);
    }

    /** Reads the next records of a volume that migrates. @throws Refusal CONFLICT if it does not */
    public ExportResponse export(ExportRequest request) {
        return VolumeExport.next(view, position, volume(request.getVolumeId()), request, VolumeExport.MAX_BYTES);
    }

    /** Whether the group takes nothing new, because it is to be removed. */
    public boolean isClosed() {
        return view.get(Family.META, Keys.CLOSED) != null;
    }

    /** Returns the ids (16 bytes) of the groups that lost their majority and were replaced by this one. */
    public List<ByteString> predecessors() {
        List<ByteString> predecessors = new ArrayList<>();
        try (Cursor cursor = view.range(Family.META, Keys.PREDECESSOR_FROM, Keys.PREDECESSOR_TO)) {
            for (; cursor.valid(); cursor.next()) {
                predecessors.add(UnsafeByteOperations.unsafeWrap(Keys.groupOfPredecessor(cursor.key())));
            }
        }
        return predecessors;
    }

    /**
     * Finds the entry under a key. A directory without an entry of its own, but with entries below it, is a DIRECTORY of version
     * 0.
     *
     * @param asOf an older version, which must be retained; 0: this state
     * @param hidden whether hidden keys are allowed
     * @throws Refusal VOLUME_NOT_FOUND, COMPACTED, INVALID_ARGUMENT
     */
    public Optional<Entry> stat(long volume, String key, long asOf, boolean hidden) {
        byte[] bytes = KeyRules.any("key", key, hidden);
        requireVolume(volume);
        try (EntryCursor entries = entries(volume, asOf)) {
            Entry entry = entries.get(volume, bytes);
            if (entry == null && key.endsWith("/")) {
                byte[] from = Keys.entry(volume, bytes);
                entry = entries.seek(from, Keys.after(from))
                        .map(below -> Entry.newBuilder()
                                .setKind(EntryKind.ENTRY_KIND_DIRECTORY)
                                .build())
                        .orElse(null);
            }
            return Optional.ofNullable(entry).map(e -> e.toBuilder().setKey(key).build());
        }
    }

    /**
     * Lists entries in the byte order of their keys. Keys that contain the delimiter after the prefix are rolled up to a common
     * prefix, and skipped rather than read.
     *
     * @param delimiter empty: none
     * @param limit 1 to 1000, entries and common prefixes together
     * @param asOf an older version, which must be retained; 0: this state
     * @param hidden whether the prefix may begin hidden keys, which are then listed
     * @throws Refusal VOLUME_NOT_FOUND, COMPACTED, INVALID_ARGUMENT
     */
    public EntryPage list(
            long volume, String prefix, String delimiter, String startAfter, int limit, long asOf, boolean hidden) {
        KeyRules.prefix("prefix", prefix, hidden);
        KeyRules.prefix("start_after", startAfter, hidden);
        EntryCursor.checkListing(delimiter, limit);
        requireVolume(volume);
        try (EntryCursor entries = entries(volume, asOf)) {
            return entries.page(volume, prefix, delimiter, startAfter, limit);
        }
    }

    /**
     * Visits the current entries of a volume in the byte order of their keys, hidden ones excluded.
     *
     * @param startAfter empty: from the first key
     * @param visitor gets entries with keys and extents, and returns false to stop
     * @return the key at which the visitor stopped, or "" if it saw all
     * @throws Refusal VOLUME_NOT_FOUND, INVALID_ARGUMENT
     */
    public String forEachEntry(long volume, String startAfter, Predicate<Entry> visitor) {
        byte[] after = KeyRules.prefix("start_after", startAfter);
        requireVolume(volume);
        byte[] record = Keys.entry(volume, after);
        byte[] from = after.length == 0 ? Keys.visibleFrom(volume) : Arrays.copyOf(record, record.length + 1);
        try (EntryCursor entries = entries(volume, 0)) {
            for (Optional<EntryCursor.Step> step = entries.seek(from, Keys.to(volume));
                    step.isPresent();
                    step = entries.next()) {
                String key = Keys.keyOfEntry(step.get().record());
                if (!visitor.test(locate(
                        volume, step.get().entry().toBuilder().setKey(key).build()))) {
                    return key;
                }
            }
        }
        return "";
    }

    /** Opens the records of a volume that {@link #forEachEntry} leaves out. @throws Refusal VOLUME_NOT_FOUND */
    public KeptEntries keptEntries(long id) {
        Volume volume = requireVolume(id);
        return new KeptEntries(reader(id), id, retained(volume));
    }

    /** Returns an entry whose extents say where they are. It takes a look-up for each extent in extent files. */
    public Entry locate(long volume, Entry entry) {
        return ExtentReferences.locate(reader(volume), volume, entry);
    }

    private EntryCursor entries(long volume, long asOf) {
        if (asOf == 0 || asOf >= version()) {
            return new EntryCursor(reader(volume), 0);
        }
        retained(volume(volume).orElseThrow()).require(asOf);
        return new EntryCursor(reader(volume), asOf);
    }

    private KeyValueReader reader(long id) {
        return volume(id).map(found -> EntryOverlay.ifNeeded(view, found)).orElse(view);
    }

    /** Opens the earlier states of a volume. @throws Refusal VOLUME_NOT_FOUND */
    public HistoryReader history(long id) {
        Volume volume = requireVolume(id);
        return new HistoryReader(view, volume, retained(volume));
    }

    private RetainedStates retained(Volume volume) {
        return new RetainedStates(
                pins(volume.getId()),
                volume.hasHistoryHorizon() ? volume.getHistoryHorizon() : null,
                position.leaseMs());
    }

    /**
     * Finds one version of a key; it may be a delete marker.
     *
     * @param hidden whether hidden keys are allowed
     * @throws Refusal VOLUME_NOT_FOUND, INVALID_ARGUMENT
     */
    public Optional<Entry> version(long volume, String key, VersionSelector selector, boolean hidden) {
        byte[] bytes = KeyRules.any("key", key, hidden);
        Volume found = requireVolume(volume);
        LargeRestore.checkSelectable(found.getSpec(), found.getRestore(), selector);
        return new VersionReader(reader(volume), volume)
                .find(bytes, selector)
                .map(entry -> entry.toBuilder().setKey(key).build());
    }

    /** Finds the delete marker that hides a key for which {@link #stat} finds no entry. */
    public Optional<Entry> deleteMarker(long volume, String key) {
        return volume(volume)
                .filter(found -> found.getUsage().getKeptVersions() > 0)
                .flatMap(found -> new VersionReader(view, volume).deleteMarker(key))
                .map(entry -> entry.toBuilder().setKey(key).build());
    }

    /**
     * Lists all versions of keys that are not hidden, newest first for each key. Prefix, delimiter and limit work as in
     * {@link #list}.
     *
     * @param versionMarker continue with the versions of {@code keyMarker} that are older than this; 0: with the next key
     * @throws Refusal VOLUME_NOT_FOUND, INVALID_ARGUMENT
     */
    public ListVersionsResponse.Builder versions(
            long volume, String prefix, String delimiter, String keyMarker, long versionMarker, int limit) {
        byte[] prefixKey = KeyRules.prefix("prefix", prefix);
        KeyRules.prefix("key_marker", keyMarker);
        EntryCursor.checkListing(delimiter, limit);
        if (versionMarker < 0 || versionMarker > 0 && keyMarker.isEmpty()) {
            throw Refusal.invalid("version_marker is " + versionMarker + "; it is a version of key_marker, or 0");
        }
        LargeRestore.checkVersionsListable(requireVolume(volume));
        VersionReader.VersionPage page =
                new VersionReader(reader(volume), volume).list(prefixKey, delimiter, keyMarker, versionMarker, limit);
        return ListVersionsResponse.newBuilder()
                .addAllVersions(page.versions())
                .addAllCommonPrefixes(page.commonPrefixes())
                .setTruncated(page.truncated())
                .setNextKeyMarker(page.nextKey())
                .setNextVersionMarker(page.nextVersion())
                .setAppliedVersion(version());
    }

    /** Returns the version marker with which a listing continues after the version of a key that has, or has had, an id. */
    public long versionMarker(long volume, String key, String id) {
        KeyRules.prefix("key_marker", key);
        Volume found = requireVolume(volume);
        return VersionMarkers.resolve(reader(volume), found, version(), key, id);
    }

    /** Whether the bytes of an inline extent are damaged or lost. */
    public boolean isUnreadable(long volume, Extent extent) {
        return inlineIfReadable(volume, extent).isEmpty();
    }

    /** For answers about many entries, which one unreadable entry must not fail. */
    Optional<ByteString> inlineIfReadable(long volume, Extent extent) {
        try {
            return inline(volume, extent);
        } catch (LostContent e) {
            return Optional.empty();
        }
    }

    /** Reads the part of an inline extent that an entry names. Empty if the extent has been freed. @throws LostContent */
    public Optional<ByteString> inline(long volume, Extent extent) {
        KeyValueReader reader = reader(volume);
        byte[] bytes;
        try {
            bytes = reader.get(Family.DATA, Keys.extent(volume, extent.getIdHigh(), extent.getIdLow()));
        } catch (StoreIoException e) {
            throw e.isDamage() ? new LostContent(e) : e;
        }
        if (bytes != null && LostContent.isMarker(bytes, extent)) {
            throw new LostContent(null);
        }
        if (bytes == null || extent.getOffset() + extent.getLength() > bytes.length) {
            return Optional.empty();
        }
        Invariant.check(
                Crc32c.of(bytes) == extent.getCrc32C(),
                "inline extent %016x of volume %d does not have its checksum",
                extent.getIdHigh(),
                volume);
        return Optional.of(UnsafeByteOperations.unsafeWrap(bytes, extent.getOffset(), extent.getLength()));
    }

    /**
     * Reads the contents of those entries that are one inline extent, until they have 1 MiB.
     *
     * @param asOf an older version, which must be retained; 0: this state
     * @throws Refusal VOLUME_NOT_FOUND, COMPACTED, INVALID_ARGUMENT
     */
    public Map<String, ByteString> contents(long volume, List<String> keys, long asOf) {
        if (keys.size() > 1000) {
            throw Refusal.invalid("keys has " + keys.size() + " items; at most 1000 are allowed");
        }
        requireVolume(volume);
        Map<String, ByteString> contents = new LinkedHashMap<>();
        long bytes = 0;
        try (EntryCursor entries = entries(volume, asOf)) {
            for (int i = 0; i < keys.size() && bytes < EntryCursor.MAX_PAGE_BYTES; i++) {
                String key = keys.get(i);
                Entry entry = entries.get(volume, KeyRules.any("key", key, false));
                if (entry != null
                        && entry.getExtentsCount() == 1
                        && entry.getExtents(0).getInline()) {
                    inlineIfReadable(volume, entry.getExtents(0)).ifPresent(content -> contents.put(key, content));
                    bytes += entry.getSize();
                }
            }
        }
        return contents;
    }

    /** Reads files of a mountable volume. @throws Refusal VOLUME_NOT_FOUND, COMPACTED, INVALID_ARGUMENT, SLOW_DOWN */
    public ReadTreeResponse readTree(ReadTreeRequest request) {
        Volume volume = requireVolume(request.getVolumeId());
        long asOf = request.getConcern().getAsOfVersion();
        try (EntryCursor entries = entries(volume.getId(), asOf);
                EntryCursor probe = entries(volume.getId(), asOf)) {
            return new MountReads(
                            extent -> inline(volume.getId(), extent),
                            reader(volume.getId()),
                            volume,
                            request,
                            entries,
                            probe)
                    .answer()
                    .setAppliedVersion(version())
                    .build();
        }
    }

    /** Reads a page of a volume's change feed. @throws Refusal VOLUME_NOT_FOUND, COMPACTED, INVALID_ARGUMENT */
    public ChangesPage changes(long volume, ChangesPage.Query query) {
        return ChangesPage.read(
                view, requireVolume(volume), version(), query, extent -> inlineIfReadable(volume, extent));
    }

    /** Finds a lease, with its remaining time. Empty if it has ended. @throws Refusal VOLUME_NOT_FOUND */
    public Optional<Lease> lease(long volume, long id) {
        requireVolume(volume);
        byte[] value = view.get(Family.LEASES, Keys.lease(volume, id));
        if (value == null) {
            return Optional.empty();
        }
        Lease lease = Invariant.parse("a lease", Lease.parser(), value);
        if (!lease.getHolder().isEmpty()) {
            return Optional.empty();
        }
        long remainingMs = Math.max(0, lease.getExpiresAtMs() - position.leaseMs());
        return Optional.of(lease.toBuilder().setRemainingMs(remainingMs).build());
    }

    /** Returns the keys attached to a lease, in byte order. */
    public List<String> leaseKeys(long volume, long id) {
        return Leases.keys(view, volume, id).stream().map(Keys::text).toList();
    }

    public List<Pin> pins(long volume) {
        List<Pin> pins = new ArrayList<>();
        try (Cursor cursor = view.range(Family.PINS, Keys.from(volume), Keys.to(volume))) {
            for (; cursor.valid(); cursor.next()) {
                pins.add(Invariant.parse("a pin", Pin.parser(), cursor.value()));
            }
        }
        return pins;
    }

    /** Returns the pins of a volume that are snapshots and have not expired. */
    public List<Pin> snapshots(long volume) {
        return pins(volume).stream()
                .filter(pin ->
                        pin.getKind() == PinKind.PIN_KIND_SNAPSHOT && VolumeState.isLive(pin, position.leaseMs()))
                .toList();
    }

    /** Whether this group has to store an extent in extent files. @param volume id of the volume, or owner id */
    public boolean isReferenced(long volume, long idHigh, long idLow) {
        byte[] record = view.get(Family.REFS, Keys.extent(volume, idHigh, idLow));
        return record != null && ExtentRecord.parse(record).place() == null;
    }

    /** Group time at which this group, as a data group, held an extent in advance; 0 if an entry is known to refer to it. */
    public long heldAtMs(long volume, long idHigh, long idLow) {
        byte[] record = view.get(Family.REFS, Keys.extent(volume, idHigh, idLow));
        return record == null ? 0 : ExtentRecord.parse(record).heldAtMs();
    }

    /** Returns an extent that this group has to store; empty unless it {@link #isReferenced}. */
    public Optional<ExtentRef> storedExtent(long volume, long idHigh, long idLow) {
        return Optional.ofNullable(view.get(Family.REFS, Keys.extent(volume, idHigh, idLow)))
                .map(ExtentRecord::parse)
                .filter(record -> record.place() == null)
                .map(record -> new ExtentRef(volume, idHigh, idLow, record.length(), record.crc32c()));
    }

    /**
     * Visits all extents that this group has to store in extent files, ordered by volume and id as unsigned bytes.
     *
     * @param visitor returns false to stop
     */
    public void forEachExtent(Predicate<ExtentRef> visitor) {
        forEachExtentAfter(new byte[0], Long.MAX_VALUE, visitor);
    }

    /**
     * Like {@link #forEachExtent}, for a part of the records. Those of extents outside extent files count too.
     *
     * @param after volume and id of the last extent that was looked at, as 24 bytes; empty to begin with the first
     * @return where to continue; empty at the end, and if the visitor has stopped
     */
    public Optional<byte[]> forEachExtentAfter(byte[] after, long maxRecords, Predicate<ExtentRef> visitor) {
        byte[] from = after.length == 0 ? after : Arrays.copyOf(after, after.length + 1);
        long records = 0;
        try (Cursor cursor = view.scan(Family.REFS, from, Keys.END)) {
            for (; cursor.valid(); cursor.next()) {
                ByteBuffer key = ByteBuffer.wrap(cursor.key());
                long volume = key.getLong();
                long high = key.getLong();
                long low = key.getLong();
                if (!StoreLimits.isInlineId(low) && !Keys.isBorrower(volume)) {
                    ExtentRecord record = ExtentRecord.parse(cursor.value());
                    if (record.place() == null
                            && !visitor.test(new ExtentRef(volume, high, low, record.length(), record.crc32c()))) {
                        break;
                    }
                }
                if (++records >= maxRecords) {
                    return Optional.of(cursor.key());
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Lists the records of a volume's extents by id.
     *
     * @param volume id of a volume, or owner id of a volume of another group
     * @param after last id of the previous page, or null
     */
    public ListExtentsResponse.Builder extents(long volume, Extent after, int limit) {
        return listExtents(volume, false, after, limit);
    }

    /** Lists the extents that a volume has borrowed by id, as their lenders record them. @param after as in {@link #extents} */
    public ListExtentsResponse.Builder borrowedExtents(long volume, Extent after, int limit) {
        return listExtents(volume, true, after, limit);
    }

    private ListExtentsResponse.Builder listExtents(long volume, boolean borrowed, Extent after, int limit) {
        // An audit would take an empty or outdated page for the truth, and free extents that the other group refers to.
        Emigration.checkServed(view, volume, volume(volume));
        ListExtentsResponse.Builder page = ListExtentsResponse.newBuilder().setAppliedVersion(version());
        page.setHasLostRecords(LostContent.hasNotes(view, volume));
        long prefix = borrowed ? Keys.borrower(volume) : volume;
        byte[] from = after == null
                ? Keys.from(prefix)
                : Keys.after(Keys.extent(prefix, after.getIdHigh(), after.getIdLow()));
        try (Cursor cursor = view.range(Family.REFS, from, Keys.to(prefix))) {
            for (; cursor.valid(); cursor.next()) {
                ByteBuffer key = ByteBuffer.wrap(cursor.key());
                long high = key.getLong(8);
                long low = key.getLong(16);
                if (StoreLimits.isInlineId(low)) {
                    continue;
                }
                if (page.getExtentsCount() == limit) {
                    return page.setMore(true);
                }
                Extent id = Extent.newBuilder().setIdHigh(high).setIdLow(low).build();
                if (borrowed) {
                    BorrowedExtents.Loan loan = BorrowedExtents.Loan.parse(cursor.value());
                    page.addExtents(describe(id, loan.record(view, id)).setLenderId(loan.lender()));
                } else {
                    page.addExtents(describe(id, ExtentRecord.parse(cursor.value())));
                }
            }
        }
        return page;
    }

    private static StoredExtent.Builder describe(Extent id, ExtentRecord record) {
        StoredExtent.Builder extent = StoredExtent.newBuilder()
                .setExtent(id.toBuilder().setStoredLength(record.length()).setCrc32C(record.crc32c()))
                .setHeldAtMs(record.heldAtMs());
        if (record.place() != null) {
            extent.setPlace(record.place());
        }
        if (record.hasForm()) {
            extent.getPlainBuilder()
                    .setStoredLength(record.plainLength())
                    .setCrc32C(record.plainCrc32c())
                    .setForm(record.form());
        }
        return extent;
    }

    /** Returns the same state through an {@link ObservedView}. The result needs no closing, and is valid while this view is open. */
    public StoreView observedBy(Runnable afterRecord) {
        return new StoreView(new ObservedView(view, afterRecord));
    }

    /** Estimates from the counters how many records {@link #checkReferences} passes. */
    public long recordsToCheck(long volume) {
        return new Lenders(volumes())
                .withLenders(volume).stream()
                        .filter(each -> each.getId() == volume || each.hasTombstone())
                        .mapToLong(ReferenceCheck::estimateRecords)
                        .sum();
    }

    /** Compares the references to a volume's extents with its counters, also in the tombstones that it borrows from. @throws Refusal VOLUME_NOT_FOUND */
    public CheckReferencesResponse checkReferences(long volume) {
        Volume checked = requireVolume(volume);
        if (checked.hasCopying()) {
            throw Volumes.stillCopying(checked.getSpec().getName());
        }
        ReferenceCheck check = new ReferenceCheck(view, checked);
        CheckReferencesResponse.Builder result = check.run().toBuilder();
        unreadable.addAll(check.unreadable());
        for (Volume lender : new Lenders(volumes()).withLenders(volume)) {
            if (lender.hasTombstone()) {
                for (String fault : new ReferenceCheck(view, lender).run().getFaultsList()) {
                    result.addFaults(
                            "in deleted volume '" + lender.getSpec().getName() + "', whose data it shares: " + fault);
                }
            }
        }
        return result.build();
    }

    /** Whether a check of this view has met damaged bytes, and not only the markers of a salvage. */
    public boolean hasReadErrors() {
        return !unreadable.isEmpty();
    }

    /** Returns the first inline extents of each volume whose bytes a check of this view could not read from the disk. */
    public Set<ExtentRef> unreadableInline() {
        return Set.copyOf(unreadable);
    }

    /** Returns all stored bytes of an inline extent, unverified; none if it has been freed. */
    public ByteString storedInline(long volume, long idHigh, long idLow) {
        byte[] bytes = view.get(Family.DATA, Keys.extent(volume, idHigh, idLow));
        return bytes == null ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(bytes);
    }

    /** Returns the ids of the volumes in which an entry has inline bytes that are damaged or lost. Reads all of them. */
    public Set<Long> volumesWithDamagedContents() {
        Set<Long> ids = new HashSet<>();
        for (Volume volume : volumes()) {
            ReferenceCheck check = new ReferenceCheck(view, volume);
            if (!volume.hasCopying() && check.run().getDamagedCount() > 0) {
                ids.add(volume.getId());
                unreadable.addAll(check.unreadable());
            }
        }
        return Set.copyOf(ids);
    }

    /** Finds extents that are in the wrong tier; see {@link TierPlan}. */
    public PlanTiersResponse planTiers(PlanTiersRequest request, long nowMs) {
        ListExtentsResponse page = extents(
                        request.getVolumeId(), request.hasAfter() ? request.getAfter() : null, TierPlan.MAX_EXTENTS)
                .build();
        Volume volume = volume(request.getVolumeId()).orElseThrow(() -> Volumes.notFound(request.getVolumeId()));
        return new TierPlan(view, volume, request.getPolicy(), nowMs).run(page, volumes());
    }

    /** Returns an entry without its extents, but with {@code cold_bytes}. Looks extents up only if some may be cold. */
    public Entry summarize(long volume, Entry entry) {
        boolean mayBeCold = entry.getExtentsList().stream().anyMatch(extent -> !extent.getInline() || extent.hasPage())
                && volume(volume)
                        .filter(found ->
                                found.getBorrowedExtents() > 0 || found.hasCopying() || ColdPlaces.coldBytes(found) > 0)
                        .isPresent();
        return (mayBeCold ? locate(volume, entry) : entry)
                .toBuilder().clearExtents().build();
    }

    /** Returns the oldest releases of extents that other groups have not confirmed. */
    public List<PendingRelease> releases(int limitPerGroup) {
        return ExtentOutbox.pending(view, limitPerGroup);
    }

    /** Returns the oldest releases for one data group or cold store, as ListReleasesRequest defines them. */
    public List<PendingRelease> releases(ByteString place, ByteString resumeAt, int limit) {
        return ExtentOutbox.pending(view, place, resumeAt, limit);
    }

    /** Whether the outbox has releases for cold stores, or for data groups. */
    public boolean hasReleases(boolean cold) {
        return releases(1).stream().anyMatch(release -> ColdPlaces.isCold(release.getGroupId()) == cold);
    }

    /** Whether deleted volumes have borrowed extents that sweeps must give back. */
    public boolean hasLoansOfDeletedVolumes() {
        return !BorrowedExtents.deletedBorrowers(view).isEmpty();
    }

    /** Returns the volumes of other groups for which this group stores extents. */
    public List<ExtentOwner> extentOwners() {
        return HeldExtents.owners(view);
    }

    /**
     * What {@link #scan} has read.
     *
     * @param next where to continue; null: the family is read to its end
     */
    public record Scanned(long bytes, byte[] next) {}

    /**
     * Reads about {@code maxBytes} of a column family, and at least one key, so that RocksDB verifies the checksums on disk.
     *
     * @throws KeyValueStore.StoreIoException the data on disk is damaged
     */
    public Scanned scan(Family family, byte[] from, long maxBytes) {
        long bytes = 0;
        try (Cursor cursor = view.scan(family, from, Keys.END)) {
            for (; cursor.valid(); cursor.next()) {
                if (bytes >= maxBytes) {
                    return new Scanned(bytes, cursor.key());
                }
                bytes += cursor.key().length + cursor.value().length;
            }
        }
        return new Scanned(bytes, null);
    }

    @Override
    public void close() {
        view.close();
    }

    /** @throws Refusal VOLUME_NOT_FOUND; UNAVAILABLE for an unfinished clone that is not usable */
    private Volume requireVolume(long id) {
        Optional<Volume> record = volume(id);
        Emigration.checkServed(view, id, record);
        Volume volume = record.filter(found -> !found.hasTombstone()).orElseThrow(() -> Volumes.notFound(id));
        if (volume.hasCloning()) {
            throw Volumes.unfinished(volume.getSpec().getName());
        }
        return volume;
    }

    private static Volume parseVolume(byte[] value) {
        return Invariant.parse("a volume", Volume.parser(), value);
    }
}
