package io.moorage.protocol.http;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import com.google.common.net.InetAddresses;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.http.BoundedRequest.HttpProxy;
import java.net.InetAddress;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Decides by HTTPS_PROXY, HTTP_PROXY and NO_PROXY which calls go through a proxy. It never asks DNS. Immutable.
 *
 * <p>No standard defines these variables. As in Go, which Kubernetes' own programs use, they may be in lower case, and NO_PROXY lists
 * domains with their subdomains, addresses, CIDR ranges, or "*". A domain or an address may have a port.
 */
@NullMarked
public final class ProxyRules {
    public static final ProxyRules OF_PROCESS = new ProxyRules(System.getenv());

    /** Names without a domain, Services, this machine, and the services from which a pod gets its cloud identity. */
    private static final Pattern INSIDE_NAME =
            Pattern.compile("[^.]*|.*\\.(svc|cluster\\.local|localhost)|metadata\\.google\\.internal");

    private static final int HTTP_PORT = 80;
    private static final int HTTPS_PORT = 443;

    private final Map<String, String> environment;
    private final List<String> exceptions;

    public ProxyRules(Map<String, String> environment) {
        this.environment = Map.copyOf(environment);
        this.exceptions = Splitter.on(CharMatcher.whitespace().or(CharMatcher.is(',')))
                .omitEmptyStrings()
                .splitToList(
                        (variable("NO_PROXY") + "," + variable("KUBERNETES_SERVICE_HOST")).toLowerCase(Locale.ROOT));
    }

    private String variable(String name) {
        String value = environment.getOrDefault(name, "").strip();
        return value.isEmpty()
                ? environment.getOrDefault(name.toLowerCase(Locale.ROOT), "").strip()
                : value;
    }

    boolean namesProxy() {
        return !variable("HTTPS_PROXY").isEmpty() || !variable("HTTP_PROXY").isEmpty();
    }

    /** Returns whether a URL is inside of this machine or Kubernetes, or NO_PROXY lists it. Then no other setting of a proxy counts. */
    public boolean isDirect(URI url) {
        // URI.getHost() is null for a name with an underscore.
        String host = Strings.nullToEmpty(url.getRawAuthority())
                .replaceAll(".*@|:\\d*$", "")
                .replaceAll("[\\[\\]]|\\.$", "")
                .toLowerCase(Locale.ROOT);
        int port =
                url.getPort() >= 0 ? url.getPort() : "https".equalsIgnoreCase(url.getScheme()) ? HTTPS_PORT : HTTP_PORT;
        return isInside(host) || exceptions.stream().anyMatch(entry -> matches(entry, host, port));
    }

    private static boolean isInside(String host) {
        if (!InetAddresses.isInetAddress(host)) {
            return INSIDE_NAME.matcher(host).matches();
        }
        InetAddress address = InetAddresses.forString(host);
        return address.isLoopbackAddress() || address.isAnyLocalAddress() || address.isLinkLocalAddress();
    }

    private static boolean matches(String entry, String host, int port) {
        String name = InetAddresses.isInetAddress(entry)
                ? entry
                : entry.replaceAll(":" + port + "$|[\\[\\]]|^\\*?\\.|\\.$", "");
        if (name.equals("*")) {
            return true;
        }
        return InetAddresses.isInetAddress(host)
                ? IpRange.parse(name)
                        .filter(range -> range.contains(InetAddresses.forString(host)))
                        .isPresent()
                : host.equals(name) || host.endsWith("." + name);
    }

    /**
     * Returns the proxy that the variables name for a URL. Java's own option, such as https.proxyHost, takes precedence: then it is empty.
     *
     * @throws MalformedURLException if the variable cannot be used. Calling directly instead would go against the user's wish
     */
    public Optional<HttpProxy> proxyFor(URI url) throws MalformedURLException {
        String scheme = Strings.nullToEmpty(url.getScheme()).toLowerCase(Locale.ROOT);
        return System.getProperty(scheme + ".proxyHost", "").isEmpty() ? proxyOfVariables(url) : Optional.empty();
    }

    /** Like {@link #proxyFor}, for a client that ignores Java's options. */
    public Optional<HttpProxy> proxyOfVariables(URI url) throws MalformedURLException {
        String name = Strings.nullToEmpty(url.getScheme()).toUpperCase(Locale.ROOT) + "_PROXY";
        String value = variable(name);
        return value.isEmpty() || isDirect(url) ? Optional.empty() : Optional.of(parse(name, value));
    }

    private static HttpProxy parse(String name, String value) throws MalformedURLException {
        try {
            // Unlike URI, URL finds a host with an underscore, such as a service of Docker Compose.
            URL proxy = new URI(value.contains("://") ? value : "http://" + value).toURL();
            if (proxy.getProtocol().equals("http") && !proxy.getHost().isEmpty() && proxy.getPort() <= 0xffff) {
                String[] login = PercentCoding.decode(Strings.nullToEmpty(proxy.getUserInfo()))
                        .split(":", 2);
                return new HttpProxy(
                        proxy.getHost(),
                        proxy.getPort() < 0 ? HTTP_PORT : proxy.getPort(),
                        login[0],
                        login.length > 1 ? login[1] : "");
            }
        } catch (URISyntaxException | MalformedURLException | IllegalArgumentException e) {
            // Its message would quote the password.
        }
        throw new MalformedURLException(name + " is '" + value.replaceFirst("(?s)^(\\w+://)?.*@", "$1...@")
                + "'; write http://[USER:PASSWORD@]HOST:PORT, and percent-encode special characters");
    }
}
