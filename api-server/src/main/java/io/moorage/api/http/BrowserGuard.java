package io.moorage.api.http;

import com.google.common.base.Ascii;
import io.moorage.protocol.http.IpRange;
import jakarta.servlet.http.HttpServletRequest;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Keeps web pages from using the browser of a user to reach a server that only the user can reach, or with the password that the
 * browser remembers. Thread-safe.
 */
public final class BrowserGuard {
    /** The reason in the audit log if {@link #isSameOrigin} is false. */
    public static final String OTHER_ORIGIN = "a web page of another origin has sent the request";

    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS");

    private static final Pattern PORT = Pattern.compile(":\\d+$");

    private final boolean isLocal;
    private final List<String> domains;

    /**
     * @param host address that the server listens on
     * @param domains other names of the server, whose subdomains are buckets
     */
    BrowserGuard(String host, List<String> domains) {
        this.isLocal = IpRange.isLoopback(host);
        this.domains = domains;
    }

    /**
     * Whether the Host header fits the server. One that listens to this machine only answers to no other name: a page of
     * evil.example can let that name point to 127.0.0.1 (DNS rebinding), but cannot change the header.
     */
    boolean isHostAllowed(HttpServletRequest request) {
        String host = request.getHeader("Host");
        if (!isLocal || host == null) {
            return true;
        }
        String name = hostName(host);
        return name.equals("127.0.0.1")
                || IpRange.isLoopback(name)
                || domains.stream().anyMatch(domain -> name.equals(domain) || name.endsWith("." + domain));
    }

    /** Says why {@link #isHostAllowed} is false, and what to set. */
    static String describeWrongHost(HttpServletRequest request) {
        String name = Ascii.truncate(hostName(request.getHeader("Host")), 253, "...");
        return "this server listens to its own machine only, and does not answer to the host '" + name
                + "'. Call it as localhost or 127.0.0.1. If that name is your reverse proxy's, start the server with --s3-domain "
                + name + " (MOORAGE_S3_DOMAINS)";
    }

    private static String hostName(String header) {
        String name = PORT.matcher(header).replaceFirst("").toLowerCase(Locale.ROOT);
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    /**
     * Whether a request may change something: not if a browser sends it for a page of another origin (cross-site request forgery).
     * Browsers say so in Sec-Fetch-Site, older ones in Origin; other clients send neither.
     */
    public static boolean isSameOrigin(HttpServletRequest request) {
        if (SAFE_METHODS.contains(request.getMethod())) {
            return true;
        }
        String site = request.getHeader("Sec-Fetch-Site");
        if (site != null) {
            return site.equals("same-origin") || site.equals("none");
        }
        String origin = request.getHeader("Origin");
        return origin == null || authority(origin).equalsIgnoreCase(request.getHeader("Host"));
    }

    private static String authority(String origin) {
        try {
            String authority = URI.create(origin).getRawAuthority();
            return authority == null ? "" : authority;
        } catch (IllegalArgumentException e) {
            return "";
        }
    }
}
