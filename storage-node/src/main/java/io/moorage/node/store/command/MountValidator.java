package io.moorage.node.store.command;

import com.google.common.math.LongMath;
import io.moorage.protocol.ExtentLists;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.TreePaths;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CompactFile;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.FileTimestamp;
import io.moorage.protocol.v1.GrantLease;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.RangeLock;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.protocol.v1.WriteRange;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Checks the arguments of the commands for mountable volumes. Names are checked when they are applied, because each has its errno. */
@NullMarked
public final class MountValidator {

    /** Of the fields that a put brings along. */
    private static final int MAX_FIELDS_BYTES = 2 * StoreLimits.MAX_ATTRIBUTE_BYTES;

    private static final int NANOS_PER_SECOND = 1_000_000_000;

    private MountValidator() {}

    static boolean needsTreeFormat(Command command) {
        return command.hasMount()
                || command.hasBuildTree()
                || command.hasCompactFile()
                || fieldsOf(command).isPresent()
                || hasHoles(command.getPut().getContent().getStored())
                || hasHoles(command.getAppend().getContent().getStored())
                || hasHoles(command.getJoinExtents().getJoined());
    }

    private static boolean hasHoles(ExtentList list) {
        return list.getExtentsCount() > 0 && list.getExtentsList().stream().anyMatch(Extent::getHole);
    }

    /** Returns the fields that a command gives its entry. */
    public static Optional<PosixFields> fieldsOf(Command command) {
        Copy copy = command.hasCopyAsOf() ? command.getCopyAsOf().getCopy() : command.getCopy();
        if (command.getPut().hasPosix()) {
            return Optional.of(command.getPut().getPosix());
        } else if (command.getMakeDirectory().hasPosix()) {
            return Optional.of(command.getMakeDirectory().getPosix());
        } else if (command.getCompose().hasPosix()) {
            return Optional.of(command.getCompose().getPosix());
        }
        return copy.hasPosix() ? Optional.of(copy.getPosix()) : Optional.empty();
    }

    static void check(PosixFields fields) {
        if (fields.getSerializedSize() > MAX_FIELDS_BYTES) {
            throw Refusal.invalid(
                    "posix has " + fields.getSerializedSize() + " bytes; at most " + MAX_FIELDS_BYTES + " are allowed");
        }
        check(fields.getModified());
    }

    private static void check(FileTimestamp time) {
        if (time.getNanos() < 0 || time.getNanos() >= NANOS_PER_SECOND) {
            throw Refusal.invalid("a time has " + Integer.toUnsignedString(time.getNanos())
                    + " nanoseconds; it must have less than a second");
        }
    }

    static void checkHole(Extent hole) {
        if (hole.getLength() <= 0
                || hole.getLength() > ExtentLists.MAX_HOLE_BYTES
                || !hole.equals(Extent.newBuilder()
                        .setHole(true)
                        .setLength(hole.getLength())
                        .build())) {
            throw Refusal.invalid("a hole must have a length of 1 byte to 1 GiB, and nothing else");
        }
    }

    static void check(MountCommand command) {
        MountRequest call = command.getCall();
        checkRoot(call.getRoot());
        if (command.getHolder().isEmpty()) {
            throw Refusal.invalid("holder is missing");
        }
        switch (call.getCallCase()) {
            case OPEN_SESSION ->
                CommandValidator.checkLease(GrantLease.newBuilder()
                        .setTtlMs(Integer.toUnsignedLong(call.getOpenSession().getTtlMs()))
                        .build());
            case WRITE -> {
                check(call.getWrite().getFields().getModified());
                checkContent(command.getContent(), checkRanges(call.getWrite()), command.getKeyName());
            }
            case SET_LOCK -> checkLock(call.getSetLock().getLock());
            case RENEW_SESSION, CLOSE_SESSION, CREATE, REMOVE, MOVE, RELEASE -> {}
            case DESCRIBE, LOOKUP, STAT, LIST, READ, POLL, TEST_LOCK, CALL_NOT_SET ->
                throw Refusal.invalid("the call is no change that this version knows");
        }
    }

    /** Refuses with INVALID_ARGUMENT unless the key can be that of a mounted directory. */
    public static void checkRoot(String root) {
        KeyRules.prefix("root", root);
        if (!TreePaths.isDirectory(root) || !TreePaths.isPath(root)) {
            throw Refusal.invalid("root " + KeyRules.show(root)
                    + " is no directory of a tree; give a path that ends with '/', or none");
        }
    }

    /** Returns the number of bytes that the ranges bring. */
    private static long checkRanges(WriteCall write) {
        int count = write.getRangesCount();
        if (count > StoreLimits.MAX_WRITE_RANGES
                || (write.getAppend() && (count != 1 || write.getRanges(0).getHole()))) {
            throw Refusal.invalid("the write has " + count + " ranges; at most " + StoreLimits.MAX_WRITE_RANGES
                    + " are allowed, and an append has one with bytes");
        }
        long end = 0;
        long bytes = 0;
        for (WriteRange range : write.getRangesList()) {
            if (range.getOffset() < end || range.getLength() < 0) {
                throw Refusal.invalid("the range at " + Long.toUnsignedString(range.getOffset())
                        + " overlaps the one before it, or ends after 2^63; sort the ranges");
            }
            end = LongMath.saturatedAdd(range.getOffset(), range.getLength());
            bytes = LongMath.saturatedAdd(bytes, range.getHole() ? 0 : range.getLength());
        }
        return bytes;
    }

    private static void checkContent(Content content, long expectedBytes, String keyName) {
        long bytes = content.getInline().size()
                + ExtentLists.length(content.getStored().getExtentsList());
        if (bytes != expectedBytes) {
            throw Refusal.invalid("the content has " + bytes + " bytes, and its ranges have " + expectedBytes);
        }
        if (bytes > 0) {
            CommandValidator.checkContent(content);
            CommandValidator.checkKeyName(keyName, content);
        }
    }

    /** Refuses with INVALID_ARGUMENT a lock that is malformed. */
    public static void checkLock(RangeLock lock) {
        if (lock.getFirst() < 0 || lock.getLast() < lock.getFirst() || lock.getMode() == RangeLock.Mode.UNRECOGNIZED) {
            throw Refusal.invalid("the lock is from " + Long.toUnsignedString(lock.getFirst()) + " to "
                    + Long.toUnsignedString(lock.getLast())
                    + "; it must not end before it begins or after 2^63 - 1, and must have a known mode");
        }
    }

    static void check(CompactFile compact) {
        if (compact.getExtentsCount() > StoreLimits.MAX_COMPACTED_EXTENTS
                || compact.getOffset() < 0
                || compact.getOffset() > StoreLimits.MAX_COMPOSED_BYTES
                || compact.getExtentsList().stream().anyMatch(extent -> extent.getLength() <= 0)) {
            throw Refusal.invalid("a compaction names at most " + StoreLimits.MAX_COMPACTED_EXTENTS
                    + " extents, with lengths and within a file");
        }
        checkContent(compact.getContent(), ExtentLists.length(compact.getExtentsList()), compact.getKeyName());
    }
}
