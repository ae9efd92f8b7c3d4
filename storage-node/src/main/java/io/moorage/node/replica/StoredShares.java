package io.moorage.node.replica;

import com.google.protobuf.ByteString;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentLocation;
import io.moorage.node.extent.ExtentReader;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.extent.IndexNotes;
import io.moorage.node.rpc.PeerClient;
import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.record.ExtentRef;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The disk and the peers as an {@link ExtentReconciler} uses them. Methods without a comment are those of {@link ExtentStore}. */
@NullMarked
interface StoredShares {
    boolean contains(ExtentKey key) throws IOException;

    Optional<ExtentLocation> find(ExtentKey key) throws IOException;

    void read(ExtentKey key, int offset, int length, boolean isUncached, ExtentReader.Sink sink) throws IOException;

    void forEachAfter(@Nullable ExtentKey after, BiPredicate<ExtentKey, ExtentLocation> visitor);

    IndexNotes notes();

    void free(ExtentKey key) throws IOException;

    void dropVolume(long volume) throws IOException;

    void reclaim(boolean spaceIsScarce, boolean isFreeingMore) throws IOException;

    /** Returns the bytes of freed extents whose space is not given back yet. */
    long garbageBytes();

    /** See {@link ExtentDownload#from}. */
    boolean download(Share share, ExtentCopy source, boolean isHealing) throws IOException;

    /** See {@link ExtentDownload#fromOwner}. */
    boolean downloadFromOwner(Share share, ExtentRef extent, ByteString group, String address) throws IOException;

    /** See {@link ExtentDownload#patch}. */
    boolean patch(Share share, ExtentRef extent, ByteString group, List<String> addresses) throws IOException;

    record OnDisk(ExtentStore extents, PeerClient peers) implements StoredShares {
        @Override
        public boolean contains(ExtentKey key) throws IOException {
            return extents.contains(key);
        }

        @Override
        public Optional<ExtentLocation> find(ExtentKey key) throws IOException {
            return extents.find(key);
        }

        @Override
        public void read(ExtentKey key, int offset, int length, boolean isUncached, ExtentReader.Sink sink)
                throws IOException {
            extents.read(key, offset, length, isUncached, sink);
        }

        @Override
        public void forEachAfter(@Nullable ExtentKey after, BiPredicate<ExtentKey, ExtentLocation> visitor) {
            extents.forEachAfter(after, visitor);
        }

        @Override
        public IndexNotes notes() {
            return extents.notes();
        }

        @Override
        public void free(ExtentKey key) throws IOException {
            extents.free(key);
        }

        @Override
        public void dropVolume(long volume) throws IOException {
            extents.dropVolume(volume);
        }

        @Override
        public void reclaim(boolean spaceIsScarce, boolean isFreeingMore) throws IOException {
            extents.reclaim(spaceIsScarce, isFreeingMore);
        }

        @Override
        public long garbageBytes() {
            return extents.stats().garbageBytes();
        }

        @Override
        public boolean download(Share share, ExtentCopy source, boolean isHealing) throws IOException {
            return new ExtentDownload(extents, peers, share, source.extent()).from(source, isHealing);
        }

        @Override
        public boolean downloadFromOwner(Share share, ExtentRef extent, ByteString group, String address)
                throws IOException {
            return new ExtentDownload(extents, peers, share, extent).fromOwner(group, address);
        }

        @Override
        public boolean patch(Share share, ExtentRef extent, ByteString group, List<String> addresses)
                throws IOException {
            return new ExtentDownload(extents, peers, share, extent).patch(group, addresses);
        }
    }
}
