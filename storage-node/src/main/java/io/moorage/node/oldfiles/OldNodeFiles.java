package io.moorage.node.oldfiles;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.primitives.Longs;
import io.moorage.node.kv.Family;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Reads the encodings that only earlier releases wrote into a node's directory, with one function for each. */
@NullMarked
public final class OldNodeFiles {
    /** The length of an extent file whose seal does not have one. */
    public static final long UNKNOWN_LENGTH = -1;

    /** The only families that the first release with a mirror kept up to date there. */
    public static final List<Family> MIRRORED_FAMILIES = List.of(Family.META, Family.PINS);

    /** Makes the key of an extent from its parts. */
    public interface KeyFactory<K> {
        K of(long volume, long high, long low);
    }

    private OldNodeFiles() {}

    /** Returns the length in the seal of an extent file. The first seals were empty. */
    public static long sealedLength(byte[] seal) {
        return seal.length == 0 ? UNKNOWN_LENGTH : Longs.fromByteArray(seal);
    }

    /** Whether the writer of a seal counted the live bytes of the file. Earlier seals end after the length. */
    public static boolean isCounted(byte[] seal) {
        return seal.length > Long.BYTES;
    }

    /** Reads the file that listed released extents before the extent index did. It has three numbers of 8 bytes for each. */
    public static <K> List<K> releasedExtents(Path file, KeyFactory<K> keys) throws IOException {
        List<K> released = new ArrayList<>();
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        while (bytes.remaining() >= 3 * Long.BYTES) {
            released.add(keys.of(bytes.getLong(), bytes.getLong(), bytes.getLong()));
        }
        return released;
    }

    /** Returns what stands for the field "verified" in a scrub's progress that lacks it: the start of a scrub that has finished, or 0. */
    public static long verifiedAt(JsonNode progress) {
        return progress.path("finished").asLong() == 0
                ? 0
                : progress.path("started").asLong();
    }
}
