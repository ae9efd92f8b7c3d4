package io.moorage.sdk.internal;

import java.net.Authenticator;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The Basic credentials for proxies of plain HTTP. They come from the JVM's default {@link Authenticator} when a proxy asks for them. The
 * JDK does that itself for tunnels and SOCKS. Thread-safe.
 */
@NullMarked
final class ProxyLogins {
    private static final Pattern BASIC = Pattern.compile("(?i)\\bbasic\\b(?:\\s+realm=\"([^\"]*))?");

    private final Map<InetSocketAddress, String> logins = new ConcurrentHashMap<>();

    /** Returns the value of Proxy-Authorization. */
    Optional<String> find(InetSocketAddress proxy) {
        return Optional.ofNullable(logins.get(proxy));
    }

    /** Answers the Proxy-Authenticate headers of a proxy. Returns whether there are credentials. */
    boolean signIn(InetSocketAddress proxy, String challenges) {
        Matcher basic = BASIC.matcher(challenges);
        PasswordAuthentication login = basic.find()
                ? Authenticator.requestPasswordAuthentication(
                        proxy.getHostString(),
                        proxy.getAddress(),
                        proxy.getPort(),
                        "http",
                        Objects.requireNonNullElse(basic.group(1), ""),
                        "basic",
                        null,
                        Authenticator.RequestorType.PROXY)
                : null;
        if (login == null) {
            return false;
        }
        byte[] pair = (login.getUserName() + ":" + new String(login.getPassword())).getBytes(StandardCharsets.UTF_8);
        logins.put(proxy, "Basic " + Base64.getEncoder().encodeToString(pair));
        return true;
    }
}
