package io.moorage.api.http;

import io.moorage.protocol.http.IpRange;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the client of each request, and remembers the last request whose client was hidden by a proxy. Only requests can show a proxy that
 * the cluster's spec does not mention, such as the controller of an Ingress. Thread-safe.
 */
@NullMarked
public final class ClientAddresses {
    /** A corrected proxy ends the warning within this time. A corrected list of proxies restarts the server. */
    static final Duration MEMORY = Duration.ofHours(1);

    // Any client can send the headers of a proxy, so the warnings must not offer its address for the list.
    private static final String UNLISTED =
            "some requests have the headers of a proxy that is not in spec.api.trustedProxies (server.trusted-proxies),"
                    + " so no Allow by address applies to them, and every such Deny does; if you run a proxy, list it"
                    + " there, and let it set X-Forwarded-For";
    private static final String ONLY_PROXIES =
            "a trusted proxy names only trusted proxies as its clients; give the proxy's Service the"
                    + " externalTrafficPolicy Local, or narrow spec.api.trustedProxies";

    private record Sighting(String warning, Instant time) {}

    private final List<IpRange> trustedProxies;
    private final InstantSource clock;
    private volatile @Nullable Sighting last;

    public ClientAddresses(List<IpRange> trustedProxies, InstantSource clock) {
        this.trustedProxies = trustedProxies;
        this.clock = clock;
    }

    ClientConnection find(HttpServletRequest request) {
        ClientConnection client = ClientConnection.of(request, trustedProxies);
        if (!client.isAddressKnown()) {
            last = new Sighting(UNLISTED, clock.instant());
        } else if (ClientConnection.isTrusted(client.address(), trustedProxies)
                && (request.getHeader("X-Forwarded-For") != null || request.getHeader("Forwarded") != null)) {
            last = new Sighting(ONLY_PROXIES, clock.instant());
        }
        return client;
    }

    /** Says why a recent request had the address of a proxy in place of its client's, and what to do; empty if none had. */
    public Optional<String> findHidden() {
        return Optional.ofNullable(last)
                .filter(seen -> seen.time().plus(MEMORY).isAfter(clock.instant()))
                .map(Sighting::warning);
    }
}
