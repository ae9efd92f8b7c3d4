package io.moorage.protocol.http;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * A range of IP addresses in CIDR notation (RFC 4632, RFC 4291 §2.3). Immutable.
 *
 * @param address any address of the range
 * @param prefixBits number of leading bits that all its addresses share
 */
@NullMarked
public record IpRange(InetAddress address, int prefixBits) {
    /** {@link InetAddress#ofLiteral} alone would also accept forms such as 127.1, 010.0.0.1, [::1] and fe80::1%eth0. */
    private static final Pattern ADDRESS =
            Pattern.compile("(?:[12]?\\d?\\d\\.){3}[12]?\\d?\\d|\\p{XDigit}*:[\\p{XDigit}:.]*");

    /** Parses "10.0.0.0/8", "fd00::/8" or a single address. Returns empty for anything else, host names included. */
    public static Optional<IpRange> parse(String text) {
        String[] parts = text.split("/", 2);
        Optional<InetAddress> address = parseAddress(parts[0]);
        if (address.isEmpty()) {
            return Optional.empty();
        }
        int allBits = address.get().getAddress().length * 8;
        if (parts.length == 1) {
            return Optional.of(new IpRange(address.get(), allBits));
        }
        return parts[1].matches("\\d{1,3}") && Integer.parseInt(parts[1]) <= allBits
                ? Optional.of(new IpRange(address.get(), Integer.parseInt(parts[1])))
                : Optional.empty();
    }

    private static Optional<InetAddress> parseAddress(String text) {
        try {
            return Optional.of(text).filter(ADDRESS.asMatchPredicate()).map(InetAddress::ofLiteral);
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** In CIDR notation. */
    @Override
    public String toString() {
        return address.getHostAddress() + "/" + prefixBits;
    }

    /** Whether a host always means this machine: an address of 127.0.0.0/8, ::1, localhost, or a name below it (RFC 6761 §6.3). */
    public static boolean isLoopback(String host) {
        String name = host.replaceAll("^\\[|]$", "").toLowerCase(Locale.ROOT);
        return name.equals("localhost")
                || name.endsWith(".localhost")
                || parseAddress(name).map(InetAddress::isLoopbackAddress).orElse(false);
    }

    /** Returns false if the text is not an address. */
    public boolean contains(String other) {
        return parseAddress(other).map(this::contains).orElse(false);
    }

    /** Returns false for addresses of the other IP version. */
    public boolean contains(InetAddress other) {
        return address.getClass() == other.getClass()
                && new IpSubnetFilterRule(address, prefixBits, IpFilterRuleType.ACCEPT)
                        .matches(new InetSocketAddress(other, 0));
    }
}
