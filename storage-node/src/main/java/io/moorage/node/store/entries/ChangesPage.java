package io.moorage.node.store.entries;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeFeed;
import io.moorage.protocol.v1.ChangeKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A page of a volume's change feed, in the order of (version, ordinal).
 *
 * @param nextVersion where the next page begins. It also advances past changes that the filter left out, so that a reader of few
 *     keys does not fall behind the horizon
 * @param nextOrdinal within nextVersion, unsigned; {@link #WHOLE_VERSION}: after all its changes
 * @param more whether changes were left unread
 */
public record ChangesPage(List<Change> changes, long nextVersion, int nextOrdinal, boolean more, ChangeFeed feed) {
    /** The greatest ordinal, as an unsigned number. */
    public static final int WHOLE_VERSION = -1;

    private static final int MAX_LIMIT = 1000;
    private static final int MAX_SCANNED = 20_000;
    private static final long MAX_BYTES = 1 << 20;

    /**
     * Which changes to read.
     *
     * @param afterVersion with afterOrdinal (unsigned): the last change that is known
     * @param fromOldest whether to begin with the oldest change that is kept, instead
     * @param limit 1 to 1000
     * @param keysOnly whether to leave out values
     * @param noncurrent whether to include removals of versions that leave the key as it is
     */
    public record Query(
            long afterVersion,
            int afterOrdinal,
            boolean fromOldest,
            String prefix,
            int limit,
            boolean keysOnly,
            boolean noncurrent) {
        public Query(
                long afterVersion, int afterOrdinal, boolean fromOldest, String prefix, int limit, boolean keysOnly) {
            this(afterVersion, afterOrdinal, fromOldest, prefix, limit, keysOnly, false);
        }
    }

    /**
     * @param applied the newest version that the reader's state can hold
     * @param values returns the bytes of an inline extent, if they are still there
     * @throws Refusal INVALID_ARGUMENT; COMPACTED, with the horizon as its version, if changes after the position are deleted
     */
    public static ChangesPage read(
            KeyValueReader reader,
            Volume volume,
            long applied,
            Query query,
            Function<Extent, Optional<ByteString>> values) {
        KeyRules.prefix("prefix", query.prefix());
        if (query.limit() < 1 || query.limit() > MAX_LIMIT) {
            throw Refusal.invalid("limit is " + query.limit() + "; it must be 1 to " + MAX_LIMIT);
        }
        ChangeFeed feed = volume.getFeed();
        long afterVersion = query.fromOldest() ? feed.getHorizon() : query.afterVersion();
        int afterOrdinal = query.fromOldest() ? WHOLE_VERSION : query.afterOrdinal();
        if (afterVersion < feed.getHorizon()) {
            throw new Refusal(Failure.newBuilder()
                    .setCode(ErrorCode.ERROR_CODE_COMPACTED)
                    .setMessage(
                            "changes of volume '" + volume.getSpec().getName() + "' are kept from version "
                                    + (feed.getHorizon() + 1) + " on, and those after " + afterVersion
                                    + " were asked for: note a position, read the entries as they are now, then follow from there")
                    .setCurrentVersion(feed.getHorizon())
                    .build());
        }
        byte[] from = afterOrdinal == WHOLE_VERSION
                ? Keys.change(volume.getId(), afterVersion + 1, 0)
                : Keys.change(volume.getId(), afterVersion, afterOrdinal + 1);
        List<Change> found = new ArrayList<>();
        long bytes = 0;
        int scanned = 0;
        byte[] last = null;
        try (Cursor cursor = reader.range(Family.CHANGES, from, Keys.to(volume.getId()))) {
            for (; cursor.valid(); cursor.next()) {
                if (found.size() == query.limit() || scanned++ == MAX_SCANNED || bytes > MAX_BYTES) {
                    return new ChangesPage(found, Keys.versionOfChange(last), Keys.ordinalOfChange(last), true, feed);
                }
                last = cursor.key();
                Change record = Invariant.parse("a change", Change.parser(), cursor.value());
                if (record.getKey().startsWith(query.prefix())
                        && (query.noncurrent() || record.getKind() != ChangeKind.CHANGE_KIND_VERSION_REMOVED)) {
                    Change change = describe(record, last, query.keysOnly(), values);
                    bytes += change.getSerializedSize();
                    found.add(change);
                }
            }
        }
        return new ChangesPage(found, Math.max(afterVersion, applied), WHOLE_VERSION, false, feed);
    }

    /** Adds the position and the value to a record. */
    private static Change describe(
            Change record, byte[] key, boolean keysOnly, Function<Extent, Optional<ByteString>> values) {
        Change.Builder change = record.toBuilder()
                .setVersion(Keys.versionOfChange(key))
                .setOrdinal(Keys.ordinalOfChange(key))
                .clearContent();
        boolean hasEntry = switch (record.getKind()) {
            case CHANGE_KIND_DELETED, CHANGE_KIND_EXPIRED, CHANGE_KIND_RENAMED_FROM, CHANGE_KIND_VERSION_REMOVED ->
                false;
            default -> true;
        };
        if (hasEntry && !keysOnly) {
            if (record.hasContent()) {
                values.apply(record.getContent())
                        .ifPresent(bytes -> change.setValue(bytes).setHasValue(true));
            } else if (record.getSize() == 0) {
                change.setHasValue(true);
            }
        }
        return change.build();
    }
}
