package io.moorage.admin.audit;

import com.google.common.io.BaseEncoding;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.protocol.v1.ErrorCode;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.NullMarked;

/**
 * Where a {@link VolumeCheck} stands. The client carries it from one request to the next, so the API servers keep no state. A client
 * that changes it can only make its own check incomplete. Not thread-safe.
 */
@NullMarked
final class CheckPosition {
    private static final BaseEncoding TEXT = BaseEncoding.base64Url().omitPadding();
    private static final byte FORMAT = 1;
    private static final int FIXED_BYTES = 34;

    /** In the order in which a check passes them. */
    enum Stage {
        RECORDS("comparing the records of each replica"),
        EXTENTS("comparing the extents in groups and cold stores"),
        FILES("searching for files that cannot be read"),
        DONE("");

        final String words;

        Stage(String words) {
            this.words = words;
        }
    }

    /** Names the check to the storage nodes. Never 0. */
    long id = ThreadLocalRandom.current().nextLong() | 1;

    Stage stage = Stage.RECORDS;

    /** The stage has done all that sorts before this node id or audit. In {@link Stage#FILES}, the position of the search. */
    String from = "";

    /** The audit {@link #from} has compared the extents whose ids have a lower high half, unsigned. */
    long extent;

    /** Failures since the last step that succeeded. */
    int failures;

    /** Whether the member {@link #from} has reported progress. */
    boolean isRunning;

    /** Whether any member has checked its records. */
    boolean hasRecords;

    /** Whether the data groups may lack extents of the volume. */
    boolean mayLackExtents;

    /** Whether a member has all contents that no data group stores. */
    boolean hasCompleteMember;

    boolean hasAwaitedRepairs;

    /** Unreadable current files, and other unreadable entries, that were reported. */
    int namedKeys;

    int namedElsewhere;

    void begin(Stage next) {
        stage = next;
        moveTo("");
    }

    void moveTo(String next) {
        from = next;
        extent = 0;
        failures = 0;
        isRunning = false;
    }

    String encode(VolumeRef volume) {
        byte[] text = from.getBytes(StandardCharsets.UTF_8);
        ByteBuffer bytes = ByteBuffer.allocate(FIXED_BYTES + text.length)
                .put(FORMAT)
                .putLong(tagOf(volume))
                .putLong(id)
                .put((byte) stage.name().charAt(0))
                .putLong(extent)
                .put((byte) failures)
                .put((byte) namedKeys)
                .put((byte) namedElsewhere);
        for (boolean flag :
                new boolean[] {isRunning, hasRecords, mayLackExtents, hasCompleteMember, hasAwaitedRepairs}) {
            bytes.put((byte) (flag ? 1 : 0));
        }
        return TEXT.encode(bytes.put(text).array());
    }

    /** Reads the result of {@link #encode}; "" is the beginning of a new check. */
    static CheckPosition decode(String text, VolumeRef volume) {
        CheckPosition at = new CheckPosition();
        if (text.isEmpty()) {
            return at;
        }
        try {
            ByteBuffer bytes = ByteBuffer.wrap(TEXT.decode(text));
            if (bytes.get() != FORMAT || bytes.getLong() != tagOf(volume)) {
                throw invalid();
            }
            at.id = bytes.getLong();
            at.stage = switch (bytes.get()) {
                case 'R' -> Stage.RECORDS;
                case 'E' -> Stage.EXTENTS;
                case 'F' -> Stage.FILES;
                default -> throw invalid();
            };
            at.extent = bytes.getLong();
            at.failures = Byte.toUnsignedInt(bytes.get());
            at.namedKeys = Byte.toUnsignedInt(bytes.get());
            at.namedElsewhere = Byte.toUnsignedInt(bytes.get());
            at.isRunning = bytes.get() != 0;
            at.hasRecords = bytes.get() != 0;
            at.mayLackExtents = bytes.get() != 0;
            at.hasCompleteMember = bytes.get() != 0;
            at.hasAwaitedRepairs = bytes.get() != 0;
            at.from = StandardCharsets.UTF_8.decode(bytes).toString();
            if (at.id == 0) {
                throw invalid();
            }
            return at;
        } catch (IllegalArgumentException | BufferUnderflowException e) {
            throw invalid();
        }
    }

    /** Keeps a check from continuing in another volume of the same name. The id of a volume is unique only within its group. */
    private static long tagOf(VolumeRef volume) {
        return 31 * volume.id() + volume.group().toString().hashCode();
    }

    private static MoorageException invalid() {
        return new MoorageException(
                ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                "startAfter is not the `next` of an earlier answer for this volume; leave it empty to begin");
    }
}
