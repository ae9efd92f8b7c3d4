package io.moorage.admin.places;

import io.moorage.client.VolumeRef;
import io.moorage.client.cold.ColdObjects;
import io.moorage.client.form.BodyBuffer;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.transfer.ContentUpload;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** Copies from a place outside of the storage nodes to a group, as a client uploads. The bytes keep their form. */
@NullMarked
final class UploadedCopy implements ExtentCopy {
    private final MoorageClient client;
    private final VolumeRef reference;
    private final Volume volume;
    private final Place from;
    private final ContentUpload upload;

    UploadedCopy(MoorageClient client, GroupId home, Volume volume, Place from, GroupId to) {
        this.client = client;
        this.reference = VolumeRef.of(home, volume);
        this.volume = volume;
        this.from = from;
        this.upload = client.contentWriter().copies(reference, volume, to);
    }

    @Override
    public MovedExtent add(StoredExtent extent, long listedAtMs) throws IOException {
        Extent source = Places.located(extent);
        int length = source.getStoredLength();
        Extent copy = upload.write(new BodyBuffer(from.read(reference, extent), length), length, "", source.getIdHigh())
                .build();
        if (copy.getStoredLength() != length || copy.getCrc32C() != source.getCrc32C()) {
            throw new IOException(ColdObjects.directory(source) + " does not have the checksum of its extent");
        }
        return ExtentCalls.moved(volume, extent, copy);
    }

    @Override
    public void verify() throws InterruptedException {
        upload.finishOnAllReplicas(client.extents(), client.directory()::recentSnapshot);
    }

    @Override
    public void keep() {
        upload.keep();
    }

    @Override
    public void close() {
        upload.close();
    }
}
