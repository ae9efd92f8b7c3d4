package io.moorage.protocol.http;

import io.moorage.protocol.http.BoundedRequest.HttpProxy;
import java.io.IOException;
import java.net.Authenticator;
import java.net.InetSocketAddress;
import java.net.MalformedURLException;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Applies {@link ProxyRules} to the clients that ask the JVM for their proxy, such as the one that calls a second site. Thread-safe. */
@NullMarked
public final class RuledProxySelector extends ProxySelector {
    private final ProxyRules rules;
    private final ProxySelector ofJavaOptions;

    /** By HOST:PORT of the proxies that were chosen; at most two. */
    private final Map<String, PasswordAuthentication> logins = new ConcurrentHashMap<>();

    private RuledProxySelector(ProxyRules rules, ProxySelector ofJavaOptions) {
        this.rules = rules;
        this.ofJavaOptions = ofJavaOptions;
    }

    /** Must be called before the JVM's first HTTP request. */
    public static void install(ProxyRules rules) {
        RuledProxySelector selector = new RuledProxySelector(rules, ProxySelector.getDefault());
        ProxySelector.setDefault(selector);
        if (rules.namesProxy()) {
            // By default, Java refuses to send a password in a request for a tunnel.
            System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
            Authenticator.setDefault(new Authenticator() {
                @Override
                protected @Nullable PasswordAuthentication getPasswordAuthentication() {
                    return getRequestorType() == RequestorType.PROXY
                            ? selector.logins.get(getRequestingHost() + ":" + getRequestingPort())
                            : null;
                }
            });
        }
    }

    @Override
    public List<Proxy> select(URI url) {
        Optional<HttpProxy> chosen;
        try {
            chosen = rules.proxyFor(url);
        } catch (MalformedURLException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        if (chosen.isEmpty()) {
            return rules.isDirect(url) ? List.of(Proxy.NO_PROXY) : ofJavaOptions.select(url);
        }
        HttpProxy proxy = chosen.get();
        if (!proxy.user().isEmpty()) {
            logins.put(
                    proxy.host() + ":" + proxy.port(),
                    new PasswordAuthentication(proxy.user(), proxy.password().toCharArray()));
        }
        return List.of(new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved(proxy.host(), proxy.port())));
    }

    @Override
    public void connectFailed(URI url, SocketAddress proxy, IOException failure) {
        ofJavaOptions.connectFailed(url, proxy, failure);
    }
}
