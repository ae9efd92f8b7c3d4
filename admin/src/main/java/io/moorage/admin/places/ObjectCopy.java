package io.moorage.admin.places;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.client.VolumeRef;
import io.moorage.client.cold.ColdObjects;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Copies into a cold store, and reads each object back. Takes about 20 MiB of memory. */
@NullMarked
final class ObjectCopy implements ExtentCopy {
    private final VolumeRef reference;
    private final Volume volume;
    private final Place from;
    private final ByteString store;
    private final ColdObjects objects;

    /** The copies that are not kept. */
    private final List<Extent> copies = new ArrayList<>();

    ObjectCopy(MoorageClient client, GroupId home, Volume volume, Place from, ByteString store) throws IOException {
        this.reference = VolumeRef.of(home, volume);
        this.volume = volume;
        this.from = from;
        this.store = store;
        this.objects = client.coldTier().objects(store);
    }

    @Override
    public MovedExtent add(StoredExtent extent, long listedAtMs) throws IOException {
        Extent copy = extent.getExtent().toBuilder()
                .setGroupId(store)
                .setOwnerId(volume.getOwnerId())
                .setIdLow(ColdObjects.newIdLow(listedAtMs))
                .build();
        copies.add(copy);
        try (InputStream bytes = from.read(reference, extent)) {
            for (int at = 0; at < copy.getStoredLength(); at += ColdObjects.PART_BYTES) {
                byte[] part = new byte[Math.min(ColdObjects.PART_BYTES, copy.getStoredLength() - at)];
                ByteStreams.readFully(bytes, part);
                objects.write(copy, at, UnsafeByteOperations.unsafeWrap(part));
            }
        }
        return ExtentCalls.moved(volume, extent, copy);
    }

    @Override
    public void verify() throws IOException {
        for (Extent copy : copies) {
            objects.verify(copy);
        }
    }

    @Override
    public void keep() {
        copies.clear();
    }

    @Override
    public void close() throws IOException {
        for (Extent copy : copies) {
            objects.delete(copy);
        }
    }
}
