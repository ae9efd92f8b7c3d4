package io.moorage.admin.places;

import com.google.protobuf.ByteString;
import io.moorage.client.VolumeRef;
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
import org.jspecify.annotations.NullMarked;

/** A group or a cold store, as far as it stores the extents of volumes. Thread-safe; calls block. */
@NullMarked
public interface Place {
    /** How many of the replicas of a place have an extent. A cold store is one replica. Too few shards to decode count as none. */
    enum Presence {
        NONE,
        SOME,
        ALL
    }

    /**
     * A copy that a place holds.
     *
     * @param extent its id here. A group also knows length and checksum
     * @param sinceMs when the copy was made, by the clock of {@link Listing#nowMs}
     * @param parts how many parts of it there are; a group has all or none
     */
    record Held(Extent extent, long sinceMs, int parts) {}

    /** The copies of one shard, and the time at which the place listed them. That is Long.MAX_VALUE if it has no clock. */
    record Listing(List<Held> copies, long nowMs) {}

    /** A bounded part of a release. It returns further parts, which must run before the release is complete. */
    interface ReleaseStep {
        List<ReleaseStep> run() throws IOException;
    }

    /** Returns the id by which the records of extents name this place. */
    ByteString id();

    /** Whether the bytes are on storage nodes, which can copy them to each other. */
    boolean isOnNodes();

    /** Returns the stored bytes of an extent that is here. They are requested as they are read. */
    InputStream read(VolumeRef volume, StoredExtent extent) throws IOException;

    /** Begins to write copies of a volume's extents that another place, or this one, has. */
    ExtentCopy copyFrom(Place source, GroupId home, Volume volume) throws IOException;

    /** Lists the copies of an owner whose ids begin with the same {@code depth} hexadecimal digits, which have the value {@code shard}. */
    Listing list(long owner, int depth, int shard) throws IOException;

    /** Looks for one copy, which is named by its id here and has its stored length. */
    Presence find(long owner, Extent copy) throws IOException;

    /** Whether a listed copy has all parts of an extent. */
    boolean isWhole(Held copy, Extent extent);

    /** Whether a copy has the bytes of an extent. A group answers by its records, and a cold store reads the objects. */
    boolean isCopyOf(long owner, Held copy, Extent extent);

    /** Makes the place keep extents again that it has forgotten, and fetch what is left of them. Returns false if it cannot. */
    boolean holdAgain(ExtentOwner owner, List<Extent> copies);

    /** Returns how to free copies; empty if the place cannot do it now. Repeating a release does no harm. */
    Optional<ReleaseStep> release(ReleaseExtents release);

    /** Returns how long after its release a copy must stay for running reads. Zero if the place itself keeps it for that long. */
    Duration graceForReaders();
}
