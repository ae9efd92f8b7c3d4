package io.moorage.protocol.stripe;

import com.google.common.base.CharMatcher;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The erasure code that a setting of a Volume means in a cluster. Pure.
 *
 * @param code empty if the volume keeps copies, or the setting is refused
 * @param refusal why the cluster cannot hold the code, and what to do
 */
@NullMarked
public record CodeChoice(Optional<ErasureCode> code, Optional<String> refusal) {
    public static final String AUTO = "Auto";
    public static final String OFF = "Off";

    /** Completes "it must be". */
    public static final String SETTINGS = "auto, off, or k+m with k from 2 to 8 and m 1 or 2, such as 4+2";

    /** Auto always tolerates two lost disks, as three copies do. Wider codes than 4+2 save little, and cost more for each repair. */
    private static final int AUTO_PARITY = 2;

    private static final int AUTO_MIN_WIDTH = 4;
    private static final int AUTO_MAX_WIDTH = 6;

    /** Returns a setting as resources spell it; empty if the text is none. Case and spaces do not matter. */
    public static Optional<String> normalize(String text) {
        String compact = CharMatcher.whitespace().removeFrom(text);
        return Stream.of(AUTO, OFF)
                .filter(compact::equalsIgnoreCase)
                .findFirst()
                .or(() -> ErasureCode.parse(compact).map(ErasureCode::toString));
    }

    /**
     * Chooses the code.
     *
     * @param setting Auto, Off or k+m
     * @param zones one for each storage node; "" for a node without a zone
     */
    public static CodeChoice of(String setting, List<String> zones) {
        if (setting.equals(AUTO)) {
            return automatic(zones);
        }
        Optional<ErasureCode> code = ErasureCode.parse(setting);
        return code.isPresent() && code.get().width() > zones.size()
                ? refused(setting + " needs " + code.get().width()
                        + " storage nodes, one for each shard, and the cluster has " + zones.size() + "; add nodes"
                        + (zones.size() >= AUTO_MIN_WIDTH ? ", or choose Auto" : ""))
                : new CodeChoice(code, Optional.empty());
    }

    /** With several zones, no zone gets more shards than may be lost: copies survive the loss of a zone too. */
    private static CodeChoice automatic(List<String> zones) {
        Collection<Long> sizes = zones.stream()
                .collect(Collectors.groupingBy(zone -> zone, Collectors.counting()))
                .values();
        long usable = sizes.size() == 1
                ? zones.size()
                : sizes.stream().mapToLong(size -> Math.min(size, AUTO_PARITY)).sum();
        if (usable >= AUTO_MIN_WIDTH) {
            int width = (int) Math.min(usable, AUTO_MAX_WIDTH);
            return new CodeChoice(Optional.of(new ErasureCode(width - AUTO_PARITY, AUTO_PARITY)), Optional.empty());
        }
        return refused(
                "Auto needs " + AUTO_MIN_WIDTH + " storage nodes to survive two lost disks, and the cluster has "
                        + usable
                        + (usable == zones.size()
                                ? "; add nodes"
                                : " if at most two count in each zone; add nodes in other zones, or name a code that does not survive a zone"));
    }

    private static CodeChoice refused(String why) {
        return new CodeChoice(Optional.empty(), Optional.of(why));
    }
}
