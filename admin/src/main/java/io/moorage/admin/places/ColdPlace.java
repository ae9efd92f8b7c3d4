package io.moorage.admin.places;

import com.google.protobuf.ByteString;
import io.moorage.admin.places.Place.Presence;
import io.moorage.admin.places.Place.ReleaseStep;
import io.moorage.client.VolumeRef;
import io.moorage.client.cold.ColdObjects;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.ReleaseExtents;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The objects in a cold store. */
@NullMarked
record ColdPlace(MoorageClient client, ByteString id) implements Place {
    @Override
    public boolean isOnNodes() {
        return false;
    }

    @Override
    public InputStream read(VolumeRef volume, StoredExtent extent) throws IOException {
        return objects().open(Places.located(extent));
    }

    @Override
    public ExtentCopy copyFrom(Place source, GroupId home, Volume volume) throws IOException {
        return new ObjectCopy(client, home, volume, source, id);
    }

    private ColdObjects objects() throws IOException {
        return client.coldTier().objects(id);
    }

    @Override
    public Listing list(long owner, int depth, int shard) throws IOException {
        List<Held> copies = objects().list(place(owner, Extent.getDefaultInstance()), depth, shard).entrySet().stream()
                .map(objects ->
                        new Held(objects.getKey(), ColdObjects.createdAtMs(objects.getKey()), objects.getValue()))
                .toList();
        return new Listing(copies, Long.MAX_VALUE);
    }

    @Override
    public Presence find(long owner, Extent copy) throws IOException {
        return objects().exists(place(owner, copy)) ? Presence.ALL : Presence.NONE;
    }

    @Override
    public boolean isWhole(Held copy, Extent extent) {
        return copy.parts() >= ColdObjects.parts(extent);
    }

    @Override
    public boolean isCopyOf(long owner, Held copy, Extent extent) {
        try {
            objects()
                    .verify(place(
                            owner, extent.toBuilder().mergeFrom(copy.extent()).build()));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public boolean holdAgain(ExtentOwner owner, List<Extent> copies) {
        return false;
    }

    @Override
    public Optional<ReleaseStep> release(ReleaseExtents release) {
        long owner = release.getOwnerId();
        Stream<ReleaseStep> shards = IntStream.range(0, release.getAll() ? 1 << (4 * ColdObjects.DELETION_DEPTH) : 0)
                .mapToObj(shard -> () -> list(owner, ColdObjects.DELETION_DEPTH, shard).copies().stream()
                        .map(held -> deletion(owner, held.extent()))
                        .toList());
        List<ReleaseStep> steps = Stream.concat(
                        release.getExtentsList().stream().map(extent -> deletion(owner, extent)), shards)
                .toList();
        return Optional.of(() -> steps);
    }

    private ReleaseStep deletion(long owner, Extent copy) {
        return () -> {
            objects().delete(place(owner, copy));
            return List.of();
        };
    }

    private Extent place(long owner, Extent copy) {
        return copy.toBuilder().setGroupId(id).setOwnerId(owner).build();
    }

    @Override
    public Duration graceForReaders() {
        return Places.COLD_GRACE;
    }
}
