package io.moorage.sdk.internal;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A server, and how clients of it authenticate.
 *
 * @param url without a slash at the end
 * @param certificateAuthority the only trusted CAs, in PEM; empty for those of the JDK
 * @param authorization value of the Authorization header; empty for none
 * @param remedy what the user can do if the server refuses the credentials, for the error message
 * @param portOwner who must listen on the port, unless TLS proves the server; null for anyone
 */
@NullMarked
public record Endpoint(
        String url,
        String certificateAuthority,
        String authorization,
        String remedy,
        @Nullable PortOwner portOwner) {
    /** {@link URI#getHost} is null for a name with "_", as Docker Compose gives them. */
    private static final Pattern AUTHORITY = Pattern.compile("(?:[^@]*@)?(\\[[^]]+]|\\w[\\w.-]*)(?::(\\d{1,5})?)?");

    /** A server whose port may belong to anyone. */
    public Endpoint(String url, String certificateAuthority, String authorization, String remedy) {
        this(url, certificateAuthority, authorization, remedy, null);
    }

    /** Provides the endpoint for each attempt, because credentials may rotate. Thread-safe. */
    @FunctionalInterface
    public interface Source {
        Endpoint current();

        /** Called after a server has refused the current credentials. A source that caches them reads them again. */
        default Endpoint renewed() {
            return current();
        }
    }

    /**
     * Parses the URL of a server. It may omit "http://".
     *
     * @throws ApiException.Invalid if it is not the URL of an HTTP server
     */
    public static Endpoint of(String url) {
        String full = url.contains("://") ? url : "http://" + url;
        if (!isHttpUrl(full)) {
            throw ApiErrors.invalid("'" + full + "' is not the URL of an API server; write http://HOST:PORT");
        }
        return new Endpoint(full.replaceFirst("/+$", ""), "", "", "check the credentials");
    }

    private static boolean isHttpUrl(String url) {
        try {
            URI uri = URI.create(url);
            Matcher authority = AUTHORITY.matcher(Objects.requireNonNullElse(uri.getRawAuthority(), ""));
            return authority.matches()
                    && (authority.group(2) == null || Integer.parseInt(authority.group(2)) <= 0xffff)
                    && ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()));
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    public Endpoint trusting(String pem) {
        return new Endpoint(url, pem, authorization, remedy, portOwner);
    }

    public Endpoint withKey(String id, String secret) {
        byte[] pair = (id + ":" + secret).getBytes(StandardCharsets.UTF_8);
        return new Endpoint(
                url, certificateAuthority, "Basic " + Base64.getEncoder().encodeToString(pair), remedy, portOwner);
    }

    public Endpoint withToken(String token) {
        if (!token.matches("[!-~]+")) {
            throw ApiErrors.invalid(
                    "the token is empty, or has other than visible ASCII characters; give it without blanks");
        }
        return new Endpoint(url, certificateAuthority, "Bearer " + token, remedy, portOwner);
    }

    public Endpoint withRemedy(String newRemedy) {
        return new Endpoint(url, certificateAuthority, authorization, newRemedy, portOwner);
    }

    public Endpoint ownedBy(PortOwner owner) {
        return new Endpoint(url, certificateAuthority, authorization, remedy, owner);
    }

    /** Whether requests stay on this machine. Host names other than localhost are not looked up. */
    public boolean isLoopback() {
        String host = host();
        return host.equals("localhost") || host.equals("[::1]") || host.matches("127(\\.\\d{1,3}){3}");
    }

    /** An IPv6 address keeps its brackets. */
    String host() {
        return authority().group(1);
    }

    int port() {
        String port = authority().group(2);
        return port != null ? Integer.parseInt(port) : isEncrypted() ? 443 : 80;
    }

    private Matcher authority() {
        Matcher parts =
                AUTHORITY.matcher(Objects.requireNonNullElse(URI.create(url).getRawAuthority(), ""));
        if (!parts.matches()) {
            throw ApiErrors.invalid("'" + url + "' names no host; write http://HOST:PORT");
        }
        return parts;
    }

    public boolean isEncrypted() {
        return url.startsWith("https:");
    }

    /** Without credentials. */
    @Override
    public String toString() {
        return url;
    }
}
