package io.moorage.node.store.repair;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.moorage.node.kv.Family;
import io.moorage.node.store.record.Keys;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A set of ranges [from, to) of keys in each family. Not thread-safe. */
@NullMarked
public final class KeyRanges {
    private static final HexFormat HEX = HexFormat.of();

    /** Keys in hexadecimal, which sorts as their bytes do. */
    private final Map<Family, RangeSet<String>> ranges = new EnumMap<>(Family.class);

    /** Returns the end of the range that has only this key. */
    public static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    public void add(Family family, byte[] from, byte[] to) {
        of(family).add(range(from, to));
    }

    public void remove(Family family, byte[] from, byte[] to) {
        of(family).remove(range(from, to));
    }

    boolean contains(Family family, byte[] key) {
        return of(family).contains(HEX.formatHex(key));
    }

    boolean overlaps(Family family, byte[] from, byte[] to) {
        return Arrays.compareUnsigned(from, to) < 0 && of(family).intersects(range(from, to));
    }

    /** Returns the parts of the ranges that lie within [from, to), in order. */
    public List<Keys.Range> within(Family family, byte[] from, byte[] to) {
        return of(family).subRangeSet(range(from, to)).asRanges().stream()
                .map(part ->
                        new Keys.Range(family, HEX.parseHex(part.lowerEndpoint()), HEX.parseHex(part.upperEndpoint())))
                .toList();
    }

    private RangeSet<String> of(Family family) {
        return ranges.computeIfAbsent(family, each -> TreeRangeSet.create());
    }

    private static Range<String> range(byte[] from, byte[] to) {
        return Range.closedOpen(HEX.formatHex(from), HEX.formatHex(to));
    }
}
