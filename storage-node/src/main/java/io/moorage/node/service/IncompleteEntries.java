package io.moorage.node.service;

import io.moorage.node.extent.ExtentKey;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.replica.Replica;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.extents.LostContent;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.v1.CheckReferencesResponse;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.KeptEntry;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.ListIncompleteRequest;
import io.moorage.protocol.v1.ListIncompleteResponse;
import io.moorage.protocol.v1.StoredExtent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Answers one ListIncomplete: finds entries with extents that this replica lacks, or that are in the places which the request names. It
 * reads a bounded part of the volume.
 */
@NullMarked
final class IncompleteEntries {
    private static final int MAX_ENTRIES = 10_000;
    private static final int PAGE = 1000;

    /** Size of an answer; the last entry may exceed it. */
    private static final long MAX_BYTES = 1 << 20;
    /** Of small files, which are read while the state is known to have unreadable ones. */
    private static final long MAX_READ_BYTES = 32 << 20;

    private final Replica replica;
    private final ListIncompleteRequest request;
    private final Set<Extent> lost;
    private final ListIncompleteResponse.Builder found = ListIncompleteResponse.newBuilder();
    private int entries;
    private long bytes;
    private long readBytes;

    IncompleteEntries(Replica replica, ListIncompleteRequest request) {
        this.replica = replica;
        this.request = request;
        this.lost = Set.copyOf(request.getLostList());
    }

    /**
     * See {@link CheckReferencesResponse#getIsComplete}. Goes through the extents in the order of their ids. A search by entries looks each
     * one up at a random place, which costs ten times as much once the records outgrow the block cache.
     */
    static boolean cannotExist(Replica replica, StoreView view, long volume) {
        ListExtentsResponse.Builder page = view.extents(volume, null, PAGE);
        try {
            while (true) {
                for (StoredExtent stored : page.getExtentsList()) {
                    Extent id = stored.getExtent();
                    if (ExtentForms.hasWrappedKey(stored.getPlain())
                            || (stored.hasPlace()
                                    ? ColdPlaces.isCold(stored.getPlace())
                                    : replica.isMissing(new ExtentKey(volume, id.getIdHigh(), id.getIdLow())))) {
                        return false;
                    }
                }
                if (!page.getMore()) {
                    return view.borrowedExtents(volume, null, 1).getExtentsCount() == 0;
                }
                page = view.extents(volume, page.getExtents(PAGE - 1).getExtent(), PAGE);
            }
        } catch (IOException | Refusal e) {
            // The search by entries reports the cause.
            return false;
        }
    }

    ListIncompleteResponse list(long deadlineNanos) throws IOException {
        try (Replica.Reading reading = replica.read(request.getMinVersion(), deadlineNanos)) {
            if (request.hasKeptAfter()) {
                found.setNextKept(reading.view()
                        .keptEntries(request.getVolumeId())
                        .visit(request.getKeptAfter(), kept -> add(reading.view(), kept)));
            } else {
                found.setNext(reading.view()
                        .forEachEntry(
                                request.getVolumeId(),
                                request.getStartAfter(),
                                entry -> addCurrent(reading.view(), entry)));
            }
            return found.build();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (StoreIoException e) {
            replica.stateDamage().note(e);
            throw e;
        }
    }

    private boolean addCurrent(StoreView view, Entry entry) {
        addWrapped(entry, "");
        return add(view, entry, found::addEntries);
    }

    private void addWrapped(Entry entry, String where) {
        List<Extent> wrapped = entry.getExtentsList().stream()
                .filter(ExtentForms::hasWrappedKey)
                .toList();
        if (request.getWithWrappedKeys() && !wrapped.isEmpty()) {
            Entry built = Entry.newBuilder()
                    .setKey(entry.getKey())
                    .setVersion(entry.getVersion())
                    .setSize(entry.getSize())
                    .addAllExtents(wrapped)
                    .build();
            found.addWrappedBuilder().setWhere(where).setEntry(built);
            bytes += built.getSerializedSize();
        }
    }

    private boolean add(StoreView view, KeptEntry kept) {
        addWrapped(kept.getEntry(), kept.getWhere());
        return add(
                view, kept.getEntry(), entry -> found.addKept(kept.toBuilder().setEntry(entry)));
    }

    /** Passes the entry on if it is incomplete. Returns whether to read on. */
    private boolean add(StoreView view, Entry entry, Consumer<Entry> answer) {
        Entry.Builder incomplete = Entry.newBuilder();
        for (Extent extent : entry.getExtentsList()) {
            boolean isRead = extent.getInline() && replica.stateDamage().isKnown();
            readBytes += isRead ? extent.getStoredLength() : 0;
            if (isRead
                    ? view.isUnreadable(request.getVolumeId(), extent)
                    : !extent.getInline() && !extent.getHole() && isMissing(extent)) {
                incomplete.addExtents(extent);
            }
        }
        if (incomplete.getExtentsCount() > 0) {
            if (entry.getKey().startsWith(LostContent.NOTE_PREFIX)) {
                incomplete.addAllMetadata(entry.getMetadataList());
            }
            Entry built = incomplete
                    .setKey(entry.getKey())
                    .setVersion(entry.getVersion())
                    .setSize(entry.getSize())
                    .build();
            answer.accept(built);
            bytes += built.getSerializedSize();
        }
        return ++entries < MAX_ENTRIES && bytes < MAX_BYTES && readBytes < MAX_READ_BYTES;
    }

    private boolean isMissing(Extent extent) {
        if (!extent.getGroupId().isEmpty()) {
            Extent.Builder place =
                    Extent.newBuilder().setGroupId(extent.getGroupId()).setOwnerId(extent.getOwnerId());
            return lost.contains(place.build())
                    || lost.contains(place.setIdHigh(extent.getIdHigh())
                            .setIdLow(extent.getIdLow())
                            .build());
        }
        try {
            long owner = extent.getOwnerId() == 0 ? request.getVolumeId() : extent.getOwnerId();
            return replica.isMissing(new ExtentKey(owner, extent.getIdHigh(), extent.getIdLow()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
