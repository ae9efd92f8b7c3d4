package io.moorage.api.feed;

import io.moorage.protocol.http.IpRange;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Resolves the hosts of webhooks, and refuses addresses that are not public. The user who creates a webhook chooses where this server
 * connects, so without this check he could reach loopback, private networks and the cloud's metadata service (OWASP: Server-Side
 * Request Forgery Prevention). {@code webhooks.allow} makes exceptions. The HTTP client connects to the addresses returned here,
 * because a second DNS lookup could give others (DNS rebinding). Thread-safe.
 */
final class ReceiverAddresses {
    private static final int MAX_ADDRESSES = 16;

    /** DNS: {@link InetAddress#getAllByName}, except in tests. */
    interface Lookup {
        InetAddress[] all(String host) throws UnknownHostException;
    }

    /** All addresses of a host are refused. */
    static final class RefusedException extends UnknownHostException {
        private static final long serialVersionUID = 1L;

        RefusedException(String message) {
            super(message);
        }
    }

    private record SpecialRange(IpRange range, String description) {}

    /**
     * DNS64 gives an IPv4 host such an address, which ends in the host's own (RFC 6052 §2.1). In 64:ff9b:1::/48 each network chooses
     * where the IPv4 address stands (RFC 8215), so that range stays refused.
     */
    private static final IpRange NAT64 = IpRange.parse("64:ff9b::/96").orElseThrow();

    /** Ranges of the IANA special-purpose registries (RFC 6890 and updates) that are not public. */
    private static final List<SpecialRange> SPECIAL = List.of(
            range("0.0.0.0/8", "this machine"),
            range("10.0.0.0/8", "private"),
            range("100.64.0.0/10", "private (shared by carriers and clouds)"),
            range("127.0.0.0/8", "loopback"),
            range("169.254.0.0/16", "link-local, where clouds keep the metadata of machines"),
            range("172.16.0.0/12", "private"),
            range("192.0.0.0/24", "reserved"),
            range("192.168.0.0/16", "private"),
            range("198.18.0.0/15", "reserved"),
            range("224.0.0.0/4", "multicast"),
            range("240.0.0.0/4", "reserved"),
            range("::/96", "this machine, or an embedded IPv4 address"),
            range("64:ff9b:1::/48", "an embedded IPv4 address"),
            range("100::/64", "reserved"),
            range("2001::/23", "reserved"),
            range("2002::/16", "an embedded IPv4 address"),
            range("fc00::/7", "private"),
            range("fe80::/10", "link-local"),
            range("fec0::/10", "private"),
            range("ff00::/8", "multicast"));

    private final List<IpRange> allowed;
    private final Lookup lookup;

    ReceiverAddresses(List<IpRange> allowed, Lookup lookup) {
        this.allowed = allowed;
        this.lookup = lookup;
    }

    /** The allowed addresses of a host; at least one. */
    InetAddress[] resolve(String host) throws UnknownHostException {
        List<InetAddress> usable = new ArrayList<>();
        String refused = "";
        for (InetAddress address : lookup.all(host)) {
            Optional<String> why = refusal(address);
            if (why.isEmpty() && usable.size() < MAX_ADDRESSES) {
                usable.add(address);
            } else if (why.isPresent()) {
                refused = address.getHostAddress() + ", which is " + why.get();
            }
        }
        if (usable.isEmpty()) {
            throw new RefusedException("host '" + host + "' has the address " + refused
                    + "; to allow it, add its network to webhooks.allow of the API server");
        }
        return usable.toArray(InetAddress[]::new);
    }

    private Optional<String> refusal(InetAddress address) throws UnknownHostException {
        if (allowed.stream().anyMatch(network -> network.contains(address))) {
            return Optional.empty();
        }
        if (NAT64.contains(address)) {
            InetAddress embedded = InetAddress.getByAddress(Arrays.copyOfRange(address.getAddress(), 12, 16));
            Optional<String> ofEmbedded = refusal(embedded);
            if (ofEmbedded.isPresent()) {
                return Optional.of("the NAT64 form of " + embedded.getHostAddress() + ", which is " + ofEmbedded.get());
            }
        }
        Optional<String> why = SPECIAL.stream()
                .filter(special -> special.range.contains(address))
                .map(SpecialRange::description)
                .findFirst();
        // An IPv6 address with a zone belongs to a network of this machine.
        return why.isEmpty() && address instanceof Inet6Address six && six.getScopeId() != 0
                ? Optional.of("link-local")
                : why;
    }

    private static SpecialRange range(String network, String what) {
        return new SpecialRange(IpRange.parse(network).orElseThrow(), what);
    }
}
