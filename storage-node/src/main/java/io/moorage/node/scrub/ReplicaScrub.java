package io.moorage.node.scrub;

import io.moorage.node.extent.ExtentException;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.replica.Replica;
import io.moorage.node.scrub.ScrubProgress.Cursor;
import io.moorage.node.store.StoreView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads one replica and verifies its checksums: those of extents and those of RocksDB, whose tables hold the state with the bytes of small
 * entries. It reads in pieces of 4 MiB, so that no lock or view is held for long. A corrupt extent is scheduled for repair by
 * reading it; a corrupt state can only be replaced as a whole.
 */
final class ReplicaScrub {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaScrub.class);
    private static final long PIECE_BYTES = 4L << 20;
    private static final int PIECE_EXTENTS = 256;

    private final Replica replica;

    ReplicaScrub(Replica replica) {
        this.replica = replica;
    }

    /**
     * @param next where to continue; null at the end of the replica
     * @param badExtents number of corrupt extents, which will be repaired
     * @param badState why the state is corrupt; null if it is not
     */
    record Piece(Cursor next, long bytes, int badExtents, String badState) {}

    /** @throws io.moorage.node.rpc.CallException UNAVAILABLE if the replica is closed */
    Piece read(Cursor from) {
        // The open view keeps the replica from being closed or replaced.
        try (Replica.Reading reading = replica.readNow()) {
            return from.family() == null ? readExtents(from) : readState(reading.view(), from);
        } catch (UncheckedIOException e) {
            // The replica reports a damaged index, and its next start rebuilds it.
            LOG.error("group {}: cannot list the extents", replica.group(), e);
            return new Piece(from.nextPart(), 0, 1, null);
        }
    }

    private Piece readExtents(Cursor from) {
        Map<ExtentKey, Integer> extents = new LinkedHashMap<>();
        long[] bytes = new long[1];
        ExtentKey after = from.key().length == 0 ? null : parse(from.key());
        replica.extents().forEachAfter(after, (key, location) -> {
            extents.put(key, location.length());
            bytes[0] += location.length();
            return bytes[0] < PIECE_BYTES && extents.size() < PIECE_EXTENTS;
        });
        int bad = 0;
        ExtentKey last = null;
        for (Map.Entry<ExtentKey, Integer> extent : extents.entrySet()) {
            last = extent.getKey();
            bad += isBad(extent.getKey(), extent.getValue()) ? 1 : 0;
        }
        Cursor next = last == null ? from.nextPart() : new Cursor(from.group(), null, bytes(last));
        return new Piece(next, bytes[0], bad, null);
    }

    private boolean isBad(ExtentKey key, int length) {
        try {
            replica.readExtent(key, 0, length, true, (bytes, crc) -> {});
            return false;
        } catch (ExtentException e) {
            // A missing extent was freed since it was listed.
            return e.reason() == ExtentException.Reason.CORRUPT;
        } catch (IOException e) {
            LOG.error("group {}: cannot read extent {}", replica.group(), key, e);
            return true;
        }
    }

    private static Piece readState(StoreView view, Cursor from) {
        try {
            StoreView.Scanned scanned = view.scan(from.family(), from.key(), PIECE_BYTES);
            Cursor next =
                    scanned.next() == null ? from.nextPart() : new Cursor(from.group(), from.family(), scanned.next());
            return new Piece(next, scanned.bytes(), 0, null);
        } catch (StoreIoException e) {
            return new Piece(null, 0, 0, e.getMessage());
        }
    }

    private static byte[] bytes(ExtentKey key) {
        return ByteBuffer.allocate(24)
                .putLong(key.volume())
                .putLong(key.high())
                .putLong(key.low())
                .array();
    }

    private static ExtentKey parse(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        return new ExtentKey(buffer.getLong(), buffer.getLong(), buffer.getLong());
    }
}
