package io.moorage.node.store.extents;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.ConfirmReleases;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.ReleaseExtents;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The home group's outbox: which extents data groups may free. A release is written in the same batch as the change that removed
 * the last reference, and stays until the data group has applied it ({@link ConfirmReleases}). It may be delivered more than once,
 * which does no harm, because the id of an extent in a data group is never used again.
 *
 * <p>Collects the releases of one log entry.
 */
public final class ExtentOutbox {
    private static final Comparator<ByteString> BYTE_ORDER = ByteString.unsignedLexicographicalComparator();

    /** Of each place in one listing. Releases for a cold store pile up while it is away. */
    private static final int MAX_LISTED_BYTES = 256 << 10;

    /** Of a listing of one place, also within a log entry. */
    private static final int MAX_PART_BYTES = 1 << 20;

    /** Of a listing of all places. Clients accept 16 MiB. */
    private static final int MAX_ANSWER_BYTES = 8 << 20;

    private final ExtentContext context;
    /** By data group and owner. */
    private final Map<ByteString, Map<Long, List<Extent>>> released = new TreeMap<>(BYTE_ORDER);

    private final Map<ByteString, List<Long>> deletedOwners = new TreeMap<>(BYTE_ORDER);

    public ExtentOutbox(ExtentContext context) {
        this.context = context;
    }

    /** @param place of an extent that has lost its last reference, or has moved */
    void release(Extent place) {
        released.computeIfAbsent(place.getGroupId(), group -> new TreeMap<>())
                .computeIfAbsent(place.getOwnerId(), owner -> new ArrayList<>())
                .add(Extent.newBuilder()
                        .setIdHigh(place.getIdHigh())
                        .setIdLow(place.getIdLow())
                        .build());
    }

    /** Releases everything that a data group stores for a volume that is being deleted. */
    public void releaseAll(ByteString group, long owner) {
        deletedOwners.computeIfAbsent(group, id -> new ArrayList<>()).add(owner);
    }

    /** Writes the releases of this log entry to the outbox. */
    public void finishLogEntry() {
        Records records = new Records();
        released.forEach((group, owners) -> owners.forEach((owner, extents) -> {
            for (int from = 0; from < extents.size(); from += StoreLimits.MAX_RELEASED_EXTENTS) {
                records.add(
                        group,
                        ReleaseExtents.newBuilder()
                                .setOwnerId(owner)
                                .addAllExtents(extents.subList(
                                        from, Math.min(extents.size(), from + StoreLimits.MAX_RELEASED_EXTENTS))));
            }
        }));
        deletedOwners.forEach((group, owners) -> owners.forEach(owner ->
                records.add(group, ReleaseExtents.newBuilder().setOwnerId(owner).setAll(true))));
    }

    /** Numbers the records of a log entry, so that their positions increase. */
    private final class Records {
        private int ordinal;

        void add(ByteString group, ReleaseExtents.Builder release) {
            // context.version() is that of the last command: a log entry with releases has one.
            context.transaction()
                    .put(
                            Family.META,
                            Keys.release(group, context.version(), ordinal++),
                            release.build().toByteArray());
        }
    }

    public static void confirm(ExtentContext context, ConfirmReleases confirm) {
        context.transaction()
                .deleteRange(
                        Family.META,
                        Keys.release(confirm.getGroupId(), 0, 0),
                        Keys.release(confirm.getGroupId(), confirm.getThrough() + 1, 0));
    }

    /**
     * Returns the oldest releases for each place. Those of one log entry are never separated, because they are confirmed together. A
     * place whose first ones do not fit is listed with one release that has no extents, and whose confirmation removes nothing.
     */
    public static List<PendingRelease> pending(KeyValueReader reader, int limitPerPlace) {
        List<PendingRelease> pending = new ArrayList<>();
        int roomBytes = MAX_ANSWER_BYTES;
        byte[] from = Keys.RELEASE_FROM;
        while (true) {
            ByteString place;
            try (Cursor cursor = reader.range(Family.META, from, Keys.RELEASE_TO)) {
                if (!cursor.valid()) {
                    return pending;
                }
                place = Keys.groupOfRelease(cursor.key());
                // The backlog of data groups must not hide the owners of cold objects, which the operator notes.
                int maxBytes = ColdPlaces.isCold(place) ? Math.max(roomBytes, MAX_LISTED_BYTES) : roomBytes;
                for (PendingRelease release : wholeEntries(read(cursor, place, limitPerPlace, maxBytes))) {
                    pending.add(release);
                    roomBytes -= release.getRelease().getSerializedSize();
                }
            }
            from = Keys.after(Keys.release(place));
        }
    }

    /**
     * Returns the oldest releases for one place. They end within a log entry if that has released very much.
     *
     * @param resumeAt {@link PendingRelease#getResumeAt} of an earlier listing; empty to begin with the oldest
     */
    public static List<PendingRelease> pending(
            KeyValueReader reader, ByteString place, ByteString resumeAt, int limit) {
        byte[] first = Keys.release(place);
        byte[] from = resumeAt.startsWith(ByteString.copyFrom(first)) ? resumeAt.toByteArray() : first;
        try (Cursor cursor = reader.range(Family.META, from, Keys.after(first))) {
            return cursor.valid() ? read(cursor, place, limit, MAX_PART_BYTES) : List.of();
        }
    }

    /** Reads at least the release at the cursor. Stops between two log entries at the usual limits, and anywhere at {@code maxBytes}. */
    private static List<PendingRelease> read(Cursor cursor, ByteString place, int limit, int maxBytes) {
        List<PendingRelease> listed = new ArrayList<>();
        int bytes = 0;
        while (true) {
            long position = Keys.versionOfRelease(cursor.key());
            byte[] value = cursor.value();
            bytes += value.length;
            PendingRelease.Builder release = PendingRelease.newBuilder()
                    .setGroupId(place)
                    .setPosition(position)
                    .setRelease(Invariant.parse("a release of extents", ReleaseExtents.parser(), value));
            cursor.next();
            boolean hasNext =
                    cursor.valid() && Keys.groupOfRelease(cursor.key()).equals(place);
            if (hasNext && Keys.versionOfRelease(cursor.key()) == position) {
                if (bytes >= maxBytes) {
                    release.setMore(true).setResumeAt(ByteString.copyFrom(cursor.key()));
                }
            } else {
                release.setMore(
                        hasNext && (listed.size() + 1 >= limit || bytes >= Math.min(maxBytes, MAX_LISTED_BYTES)));
            }
            listed.add(release.build());
            if (!hasNext || release.getMore()) {
                return maxBytes > 0 ? listed : List.of(placeholder(listed.get(0)));
            }
        }
    }

    /** Drops the releases of a log entry that is listed only in part. */
    private static List<PendingRelease> wholeEntries(List<PendingRelease> listed) {
        PendingRelease last = listed.get(listed.size() - 1);
        if (last.getResumeAt().isEmpty()) {
            return listed;
        }
        List<PendingRelease> whole = new ArrayList<>(listed);
        whole.removeIf(release -> release.getPosition() == last.getPosition());
        whole.add(
                whole.isEmpty()
                        ? placeholder(listed.get(0))
                        : whole.remove(whole.size() - 1).toBuilder()
                                .setMore(true)
                                .build());
        return whole;
    }

    private static PendingRelease placeholder(PendingRelease first) {
        return PendingRelease.newBuilder()
                .setGroupId(first.getGroupId())
                .setPosition(first.getPosition() - 1)
                .setRelease(ReleaseExtents.newBuilder()
                        .setOwnerId(first.getRelease().getOwnerId()))
                .setMore(true)
                .build();
    }
}
