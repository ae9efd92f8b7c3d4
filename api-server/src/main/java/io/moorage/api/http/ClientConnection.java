package io.moorage.api.http;

import io.moorage.protocol.http.IpRange;
import jakarta.servlet.http.HttpServletRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.io.EndPoint;

/**
 * Where a request comes from. Behind proxies that {@code server.trusted-proxies} names, it is the last address in
 * {@code X-Forwarded-For} that is not such a proxy: a client can invent the addresses before it, but not that one. Requests
 * without that header may have {@code Forwarded} (RFC 7239) instead.
 *
 * <p>If the request shows that the owner of that address has only relayed it, the client's address is unknown. A client can invent such
 * signs, which only costs it the rights that depend on its address.
 *
 * @param address numeric IP address, without brackets; that of the first unlisted proxy if the client's own is unknown
 * @param isSecure whether the client's own connection uses TLS
 * @param tlsVersion such as 1.3; "" without TLS, and behind a proxy
 * @param isRelayed whether the request has the header of a proxy
 * @param isAddressKnown false if a proxy hides the client
 */
public record ClientConnection(
        String address, boolean isSecure, String tlsVersion, boolean isRelayed, boolean isAddressKnown) {
    /** Headers that only proxies add. */
    private static final List<String> PROXY_HEADERS = List.of(
            "X-Forwarded-For",
            "Forwarded",
            "X-Real-IP",
            "X-Forwarded-Proto",
            "X-Forwarded-Host",
            "X-Original-Forwarded-For",
            "X-Client-IP",
            "X-Envoy-External-Address",
            "True-Client-IP",
            "CF-Connecting-IP",
            "Via");

    private static final Pattern FORWARDED =
            Pattern.compile("(?:^|;)\\s*(for|proto)\\s*=\\s*\"?([^\";]+)\"?", Pattern.CASE_INSENSITIVE);
    /** [IPv6], [IPv6]:port, or IPv4:port. */
    private static final Pattern WITH_PORT = Pattern.compile("\\[([^]]+)](?::\\d+)?|(\\d+(?:\\.\\d+){3}):\\d+");

    public ClientConnection(String address, boolean isSecure) {
        this(address, isSecure, "");
    }

    public ClientConnection(String address, boolean isSecure, String tlsVersion) {
        this(address, isSecure, tlsVersion, false, true);
    }

    /** Whether the client runs on this machine. */
    public boolean isLocal() {
        return IpRange.isLoopback(address);
    }

    private record Hop(String address, String protocol) {}

    static ClientConnection of(HttpServletRequest request, List<IpRange> trustedProxies) {
        if (request instanceof InternalRequest call) {
            return of((HttpServletRequest) call.getRequest(), trustedProxies);
        }
        String address = peer(request);
        boolean secure = request.isSecure();
        boolean isRelayed = hasProxyHeader(request);
        if (!isTrusted(address, trustedProxies)) {
            return new ClientConnection(
                    address,
                    secure,
                    secure
                                    && request.getAttribute(EndPoint.SslSessionData.ATTRIBUTE)
                                            instanceof EndPoint.SslSessionData tls
                                    && tls.sslSession() != null
                            ? tls.sslSession().getProtocol().replace("TLSv", "")
                            : "",
                    isRelayed,
                    !isRelayed);
        }
        List<Hop> hops = hops(request);
        int unread = hops.size();
        while (unread > 0 && isTrusted(address, trustedProxies)) {
            Hop hop = hops.get(--unread);
            address = hop.address();
            secure = hop.protocol().equalsIgnoreCase("https");
        }
        // A proxy may write "unknown" or a made-up name in place of an address (RFC 7239, section 6).
        boolean isKnown = hops.isEmpty()
                ? !isRelayed
                : unread == 0 && IpRange.parse(address).isPresent();
        return new ClientConnection(address, secure, "", isRelayed, isKnown);
    }

    private static boolean hasProxyHeader(HttpServletRequest request) {
        for (String header : PROXY_HEADERS) {
            if (request.getHeader(header) != null) {
                return true;
            }
        }
        return false;
    }

    /** The address at the other end of the connection, or the one that the PROXY protocol has named. */
    private static String peer(HttpServletRequest request) {
        return withoutPort(request.getRemoteAddr());
    }

    static boolean isTrusted(String address, List<IpRange> proxies) {
        return !proxies.isEmpty() && proxies.stream().anyMatch(range -> range.contains(address));
    }

    /** The addresses that the proxies recorded, beginning with the original client. */
    private static List<Hop> hops(HttpServletRequest request) {
        List<Hop> hops = forwardedFor(request);
        // Most proxies extend X-Forwarded-For and pass on whatever Forwarded the client has made up.
        return hops.isEmpty() ? forwarded(request) : hops;
    }

    private static List<Hop> forwarded(HttpServletRequest request) {
        List<Hop> hops = new ArrayList<>();
        for (String element : elements(request, "Forwarded")) {
            Matcher matcher = FORWARDED.matcher(element);
            String address = "";
            String protocol = "";
            while (matcher.find()) {
                if (matcher.group(1).equalsIgnoreCase("for")) {
                    address = withoutPort(matcher.group(2).trim());
                } else {
                    protocol = matcher.group(2).trim();
                }
            }
            hops.add(new Hop(address, protocol));
        }
        return hops;
    }

    private static List<Hop> forwardedFor(HttpServletRequest request) {
        List<Hop> hops = new ArrayList<>();
        List<String> protocols = elements(request, "X-Forwarded-Proto");
        List<String> addresses = elements(request, "X-Forwarded-For");
        for (int i = 0; i < addresses.size(); i++) {
            // Counts from the end, because a client can invent the beginning of both lists.
            // Many proxies replace the protocol instead of appending to it: then it is that of the first hop.
            String protocol =
                    protocols.isEmpty() ? "" : protocols.get(Math.max(0, protocols.size() - addresses.size() + i));
            hops.add(new Hop(withoutPort(addresses.get(i)), protocol));
        }
        return hops;
    }

    private static List<String> elements(HttpServletRequest request, String header) {
        return Collections.list(request.getHeaders(header)).stream()
                .flatMap(value -> Arrays.stream(value.split(",")))
                .map(String::trim)
                .toList();
    }

    private static String withoutPort(String address) {
        if (address.indexOf(':') < 0 && !address.startsWith("[")) {
            return address;
        }
        Matcher matcher = WITH_PORT.matcher(address);
        if (!matcher.matches()) {
            return address;
        }
        return matcher.group(1) == null ? matcher.group(2) : matcher.group(1);
    }
}
