package io.moorage.node.replica;

import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.IndexNotes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How far the audit of a replica's extents has come. A note in the extent index keeps it across restarts.
 *
 * @param after the last extent that this part has compared; null at its beginning
 */
@NullMarked
record AuditPosition(Part part, @Nullable ExtentKey after) {
    static final AuditPosition START = new AuditPosition(Part.REFERENCED, null);
    static final AuditPosition END = new AuditPosition(Part.NONE, null);

    private static final byte[] KEY = {'P'};

    /** The parts of an audit, in their order. */
    enum Part {
        /** Looks up the extents of the state in the extent store. */
        REFERENCED,
        /** Looks up the stored extents in the state. */
        STORED,
        /** No audit is under way. */
        NONE
    }

    static AuditPosition read(IndexNotes notes) throws IOException {
        byte[] value = notes.get(KEY);
        if (value == null) {
            return END;
        }
        ByteBuffer bytes = ByteBuffer.wrap(value);
        Part part = bytes.get() == 0 ? Part.REFERENCED : Part.STORED;
        return new AuditPosition(
                part, bytes.hasRemaining() ? new ExtentKey(bytes.getLong(), bytes.getLong(), bytes.getLong()) : null);
    }

    void write(IndexNotes notes) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(after == null ? 1 : 25);
        bytes.put((byte) (part == Part.REFERENCED ? 0 : 1));
        if (after != null) {
            bytes.putLong(after.volume()).putLong(after.high()).putLong(after.low());
        }
        notes.write(List.of(new IndexNotes.Note(KEY, part == Part.NONE ? null : bytes.array())));
    }
}
