package io.moorage.console.signin;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.moorage.api.console.ConsoleHost;
import io.moorage.api.errors.Problem;
import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.s3.auth.PolicyRequest;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Principal;
import io.moorage.api.security.SignIn;
import io.moorage.api.security.token.InvalidTokenException;
import io.moorage.client.MoorageException;
import io.moorage.console.web.Visit;
import io.moorage.protocol.errors.Reasons;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Logins, as encrypted cookies that every API server can read. A cookie holds the {@link SignIn}, with which the login ends.
 * {@link SignOuts} ends a single one.
 *
 * <p>The keys for logins and shared links derive from the session keys. Stored logins would fail while the volume {@code system} has no
 * leader, so only sign-outs and the use of one-time links are stored there. Thread-safe.
 */
@NullMarked
public final class Logins {
    static final Duration MAX_AGE = Duration.ofHours(12);

    private static final String PURPOSE = "console login";
    private static final Pattern ID_TOKEN_HINT = Pattern.compile("id_token_hint=[^&]*&?");

    /** Browsers keep 4,096 bytes of a cookie. */
    private static final int MAX_COOKIE_CHARS = 3900;

    /** By default, nginx takes 4,096 bytes for all headers of a response. */
    private static final int USUAL_COOKIE_CHARS = 3000;

    /**
     * The content of the cookie.
     *
     * @param csrfToken random; it also identifies the login
     * @param signOutUrl page of the issuer that ends the session there; "" if there is none
     */
    public record Login(SignIn origin, String csrfToken, long beganMs, String signOutUrl) {}

    private final ConsoleHost host;
    private final SignOuts signOuts;

    public Logins(ConsoleHost host) {
        this.host = host;
        this.signOuts = new SignOuts(host.volumes());
    }

    /** Makes the user of the cookie the sender of the request. Returns false if there is no valid login. */
    public boolean resume(Visit visit) {
        Optional<Login> login = login(visit);
        if (login.isEmpty()) {
            return refuse(visit, SignIn.NONE, "the login is missing or has expired");
        }
        if (signOuts.contains(login.get())) {
            return refuse(visit, login.get().origin(), "the login was signed out");
        }
        if (!actAs(visit, login.get().origin(), Principal.CONSOLE)) {
            return false;
        }
        visit.setCsrfToken(login.get().csrfToken());
        // The ID token stays out of pages.
        visit.setSignOutUrl(ID_TOKEN_HINT.matcher(login.get().signOutUrl()).replaceFirst(""));
        return true;
    }

    /** Returns the login in the cookie, without checking its origin. A login that names no users is outdated, and counts as none. */
    public Optional<Login> login(Visit visit) {
        return cookie(visit, "login")
                .flatMap(token -> unseal(PURPOSE, token, Login.class))
                .filter(login -> !login.origin().users().isEmpty());
    }

    /**
     * Makes a user the sender of the request, with the user's present rights.
     *
     * @param way begins the credential in the audit log
     * @return false if the user can no longer sign in that way
     */
    public boolean actAs(Visit visit, SignIn origin, String way) {
        HttpExchange exchange = visit.exchange();
        try {
            Principal found = host.authenticator().signIns().resume(origin);
            Principal user = found.withCredential(way + ", " + found.credential());
            exchange.setAuthorizerUncharged(new Authorizer(
                    user, () -> PolicyRequest.conditions(exchange, user, Optional.empty()), host.policies()));
            return true;
        } catch (InvalidTokenException e) {
            return refuse(visit, origin, Reasons.of(e));
        }
    }

    /** States a refusal, which the caller may answer with a redirect. Returns false. */
    private static boolean refuse(Visit visit, SignIn owner, String rule) {
        visit.exchange().audit().setSigner(owner);
        visit.exchange().audit().setOutcome(RequestOutcome.refused(401, rule));
        return false;
    }

    /** Sets the cookie of a new login, with the first of the issuer's URLs for signing out that fits. */
    void begin(Visit visit, SignIn origin, Duration lifetime, List<String> signOutUrls) {
        if (!actAs(visit, origin, Principal.CONSOLE)) {
            throw new Problem(
                    401,
                    "unauthenticated",
                    "the user is suspended, or its access key has changed; sign in with another one");
        }
        SignIn marked = host.authenticator().signIns().endingWithRecords(origin);
        Function<String, String> cookie = signOutUrl -> seal(
                PURPOSE,
                new Login(marked, UUID.randomUUID().toString(), Instant.now().toEpochMilli(), signOutUrl),
                lifetime);
        String value = signOutUrls.stream()
                .map(cookie)
                .filter(token -> token.length() <= USUAL_COOKIE_CHARS)
                .findFirst()
                .orElseGet(() -> cookie.apply(""));
        setCookie(visit, "login", value, lifetime);
        visit.exchange().audit().setIssued("console login", Instant.now().plus(lifetime));
    }

    /**
     * Ends the login of a request, also for copies of its cookie, and returns it.
     *
     * @throws Problem 503 if only the cookie of this browser could be deleted
     */
    Login end(Visit visit) {
        Login login = login(visit).orElseThrow(() -> Problem.unauthenticated("the login has ended already"));
        setCookie(visit, "login", "", Duration.ZERO);
        try {
            signOuts.add(login);
        } catch (MoorageException e) {
            throw new Problem(
                    503,
                    "unavailable",
                    "this browser is signed out, but a copy of its cookie would still work until it expires, or until the key is"
                            + " replaced or the user suspended: " + Reasons.of(e));
        }
        return login;
    }

    /** Encrypts a record for a browser to carry. */
    public String seal(String purpose, Object value, Duration lifetime) {
        if (!host.sessions().canIssue()) {
            throw new Problem(
                    503,
                    "unavailable",
                    "this server has no key for logins; set sessions.keys-file in its configuration");
        }
        return host.sessions()
                .seal(
                        purpose,
                        HttpExchange.JSON.valueToTree(value).toString(),
                        Instant.now().plus(lifetime));
    }

    /** Returns empty if the token has expired, or was not sealed for this purpose. */
    public <T> Optional<T> unseal(String purpose, String token, Class<T> type) {
        try {
            Optional<String> json = host.sessions().unseal(purpose, token);
            return json.isEmpty() ? Optional.empty() : Optional.of(HttpExchange.JSON.readValue(json.get(), type));
        } catch (JsonProcessingException e) {
            // Another release has sealed it.
            return Optional.empty();
        }
    }

    static Optional<String> cookie(Visit visit, String name) {
        return Optional.ofNullable(visit.exchange().context().cookie(cookieName(visit, name)));
    }

    /** Without a Path, a cookie belongs to the directory of the URL that the browser has asked for (RFC 6265, section 5.1.4), also behind a proxy. */
    static void setCookie(Visit visit, String name, String value, Duration lifetime) {
        if (value.length() > MAX_COOKIE_CHARS) {
            throw Problem.invalid(
                    "the login does not fit into a cookie; list fewer of the user's groups in StorageUsers");
        }
        HttpExchange exchange = visit.exchange();
        boolean isSecure = exchange.client().isSecure()
                || exchange.header("Origin").startsWith("https:")
                || exchange.header("X-Forwarded-Proto").equals("https");
        exchange.context()
                .res()
                .addHeader(
                        "Set-Cookie",
                        cookieName(visit, name) + "=" + value + "; Max-Age=" + lifetime.toSeconds()
                                + "; HttpOnly; SameSite=Lax" + (isSecure ? "; Secure" : ""));
    }

    /** Browsers share cookies between the ports of a host, on which different local clusters may listen. */
    private static String cookieName(Visit visit, String name) {
        String host = visit.exchange().header("Host");
        return "moorage-" + name + (host.matches(".*:\\d{1,5}") ? "-" + host.substring(host.lastIndexOf(':') + 1) : "");
    }
}
