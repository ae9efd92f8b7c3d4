package io.moorage.protocol.stripe;

import com.google.common.base.Preconditions;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * A code of k data shards and m parity shards, of which any k give an extent's bytes. Stored data depends on all that this class computes.
 *
 * <pre>
 *   extent    | c0 | c1 | c2 | c3 | c4 | c5 |c6|         cells of 64 KiB; the last one may be shorter
 *
 *   shard       0    1    2    3    4    5               4+2
 *   stripe 0    c0   c1   c2   c3   P    Q               {@link Parity} defines P and Q
 *   stripe 1    c4   c5   c6        P    Q               no padding is stored; P and Q are as long as the stripe's first cell
 * </pre>
 *
 * <p>Each member of a striped group owns a <b>slot</b>. Which shard a slot has depends on the extent ({@link #slotOf}), so that all members
 * serve reads. A member stores its shard as an ordinary extent, whose id is that of the extent with the slot in its last four bits. So a
 * shard of another slot or extent cannot be taken for it.
 *
 * <p>The id of a striped group has its code, as in {@code 1f0c5a77-ec42-8...} for 4+2. It is a UUID of version 8 (RFC 9562, section 5.8).
 * So no client uploads to a new striped group that has not stored its redundancy yet.
 */
@NullMarked
public record ErasureCode(int data, int parity) {
    public static final int CELL_BYTES = StoreLimits.BLOCK_BYTES;

    /** Shorter extents keep their copies: each shard costs a seek, and about 8 KiB of headers. */
    public static final int MIN_EXTENT_BYTES = 4 * CELL_BYTES;

    public static final int MIN_DATA = 2;
    public static final int MAX_DATA = 8;
    public static final int MAX_PARITY = 2;

    private static final Pattern TEXT = Pattern.compile("([2-8])\\+([12])");
    private static final long SLOT_BITS = 15;
    private static final long MARK_MASK = 0xff00f000L;
    private static final long MARK = 0xec008000L;

    public ErasureCode {
        Preconditions.checkArgument(isValid(data, parity), "there is no erasure code %s+%s", data, parity);
    }

    public static boolean isValid(int data, int parity) {
        return data >= MIN_DATA && data <= MAX_DATA && parity >= 1 && parity <= MAX_PARITY;
    }

    /** Reads "4+2"; empty for any text that is no code. */
    public static Optional<ErasureCode> parse(String text) {
        Matcher code = TEXT.matcher(text);
        return code.matches()
                ? Optional.of(new ErasureCode(Integer.parseInt(code.group(1)), Integer.parseInt(code.group(2))))
                : Optional.empty();
    }

    /** Returns the code of a striped group; empty for a group of copies and for a cold store. */
    public static Optional<ErasureCode> of(GroupId group) {
        long high = group.uuid().getMostSignificantBits();
        int data = (int) (high >>> 20) & 15;
        int parity = (int) (high >>> 16) & 15;
        return (high & MARK_MASK) == MARK && isValid(data, parity)
                ? Optional.of(new ErasureCode(data, parity))
                : Optional.empty();
    }

    /** Makes the id of a striped group of this code from any other id. */
    public GroupId groupId(UUID seed) {
        long high = (seed.getMostSignificantBits() & ~0xfffff000L) | MARK | ((long) data << 20) | ((long) parity << 16);
        return new GroupId(new UUID(high, seed.getLeastSignificantBits()));
    }

    /** Returns the number of shards, slots and members. */
    public int width() {
        return data + parity;
    }

    /** Returns the slot that stores a shard of the extent whose id has this high half. */
    public int slotOf(int shard, long idHigh) {
        return (shard + Math.floorMod(idHigh, width())) % width();
    }

    /** The inverse of {@link #slotOf}. */
    public int shardIn(int slot, long idHigh) {
        return Math.floorMod(slot - Math.floorMod(idHigh, width()), width());
    }

    /** Returns how many bytes a shard has of the first {@code extentBytes} of an extent. It may be 0. */
    public int shardBytes(int shard, int extentBytes) {
        int stripeBytes = data * CELL_BYTES;
        int before = shard < data ? shard * CELL_BYTES : 0;
        return extentBytes / stripeBytes * CELL_BYTES
                + Math.max(0, Math.min(CELL_BYTES, extentBytes % stripeBytes - before));
    }

    /** Returns the low half of the id of an extent in a striped group, from that of a shard or from a random number. */
    public static long extentIdLow(long low) {
        return low & ~SLOT_BITS;
    }

    /** Returns the low half of the id under which a slot stores its shard of an extent. */
    public static long shardIdLow(long extentIdLow, int slot) {
        return extentIdLow | (slot + 1);
    }

    @Override
    public String toString() {
        return data + "+" + parity;
    }
}
