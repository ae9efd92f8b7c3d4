package io.moorage.admin.places;

import io.moorage.client.cluster.GroupShards;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.bulk.BulkRead;
import io.moorage.protocol.bulk.ByteSink;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.stripe.MemberShards;
import io.moorage.protocol.stripe.ShardEncoder;
import io.moorage.protocol.stripe.Shards;
import io.moorage.protocol.stripe.StripeRead;
import io.moorage.protocol.stripe.StripeRead.Patience;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ReadExtentsRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * Reads all shards of an extent once, and proves that they are right. It decodes the extent without its first m shards, so through all
 * parity, and compares the checksum. Then it compares these m shards with the decoded cells.
 */
@NullMarked
record ShardCheck(MoorageClient client, GroupShards shards, long owner) {
    private static final int SHARD_WINDOW_BYTES = 1 << 20;

    /** Takes id, stored_length and crc32c. Throws an IOException if a shard cannot be read. */
    boolean areRight(Extent extent) throws IOException {
        ErasureCode code = shards.code();
        int length = extent.getStoredLength();
        List<String> addresses = new ArrayList<>(shards.addresses());
        CRC32C whole = new CRC32C();
        List<CRC32C> decoded = new ArrayList<>();
        List<ByteSink> sinks = new ArrayList<>(List.of(whole::update));
        for (int shard = 0; shard < code.parity(); shard++) {
            addresses.set(code.slotOf(shard, extent.getIdHigh()), "");
            decoded.add(new CRC32C());
            sinks.add(new ShardEncoder(code, shard, length, decoded.get(shard)::update));
        }
        int window = code.data() * SHARD_WINDOW_BYTES;
        for (int at = 0; at < length; at += window) {
            Extent range = extent.toBuilder()
                    .setOffset(at)
                    .setLength(Math.min(window, length - at))
                    .build();
            try (StripeRead read = new StripeRead(code, range, members(addresses), Patience.BACKGROUND)) {
                read.transferTo(bytes -> {
                    for (ByteSink sink : sinks) {
                        sink.accept(bytes.duplicate());
                    }
                });
            }
        }
        boolean areRight = (int) whole.getValue() == extent.getCrc32C();
        for (int shard = 0; shard < code.parity(); shard++) {
            areRight &= storedChecksum(extent, shard) == decoded.get(shard).getValue();
        }
        return areRight;
    }

    private long storedChecksum(Extent extent, int shard) throws IOException {
        int slot = shards.code().slotOf(shard, extent.getIdHigh());
        int length = shards.code().shardBytes(shard, extent.getStoredLength());
        CRC32C crc = new CRC32C();
        for (int at = 0; at < length; at += SHARD_WINDOW_BYTES) {
            Extent range = Extent.newBuilder()
                    .setIdHigh(extent.getIdHigh())
                    .setIdLow(ErasureCode.shardIdLow(extent.getIdLow(), slot))
                    .setOffset(at)
                    .setLength(Math.min(SHARD_WINDOW_BYTES, length - at))
                    .build();
            try (BulkRead read = members(shards.addresses()).read(slot, range)) {
                for (int left = range.getLength(); left > 0; ) {
                    ByteBuffer bytes =
                            read.next(left, Patience.BACKGROUND.silence().toMillis());
                    left -= bytes.remaining();
                    crc.update(bytes);
                }
                read.finish();
            }
        }
        return crc.getValue();
    }

    private Shards members(List<String> addresses) {
        ReadExtentsRequest request = ReadExtentsRequest.newBuilder()
                .setGroupId(shards.group().id().toBytes())
                .setVolumeId(owner)
                .setBackground(true)
                .build();
        return new MemberShards(request, addresses, client::bulkChannel, slot -> false);
    }
}
