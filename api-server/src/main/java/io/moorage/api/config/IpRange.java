package io.moorage.api.config;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A range of IP addresses in CIDR notation (RFC 4632, RFC 4291 §2.3). Immutable.
 *
 * @param address any address of the range
 * @param prefixBits number of leading bits that all its addresses share
 */
public record IpRange(InetAddress address, int prefixBits) {
    private static final Pattern V4 =
            Pattern.compile("(?:(?:25[0-5]|2[0-4]\\d|1?\\d?\\d)\\.){3}(?:25[0-5]|2[0-4]\\d|1?\\d?\\d)");
    private static final Pattern V6 = Pattern.compile("[0-9a-fA-F]*:[0-9a-fA-F:.]*");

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

    /** Parses an address without asking DNS, which InetAddress does for everything that is not an address. */
    private static Optional<InetAddress> parseAddress(String text) {
        if (!V4.matcher(text).matches() && !V6.matcher(text).matches()) {
            return Optional.empty();
        }
        try {
            return Optional.of(InetAddress.getByName(text));
        } catch (UnknownHostException e) {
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
        byte[] own = address.getAddress();
        byte[] octets = other.getAddress();
        if (own.length != octets.length) {
            return false;
        }
        for (int bit = 0; bit < prefixBits; bit++) {
            int mask = 0x80 >> bit % 8;
            if ((own[bit / 8] & mask) != (octets[bit / 8] & mask)) {
                return false;
            }
        }
        return true;
    }
}
