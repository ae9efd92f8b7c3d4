package io.moorage.api.security.token;

import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.moorage.api.users.Users.Subject;
import io.moorage.client.MoorageException;
import java.io.IOException;
import java.text.ParseException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Verifies bearer tokens (JWT, RFC 7519) and identifies their owner: a ServiceAccount of the Kubernetes cluster, or a user and the
 * groups of an OpenID Connect issuer.
 *
 * <p>Only the Kubernetes API vouches for ServiceAccounts: tokens of other issuers have subjects of kind USER and GROUP only. Names that
 * begin with {@code system:} are reserved for Kubernetes, as in Kubernetes itself, so that logs cannot mislead either. Thread-safe.
 */
public final class TokenVerifier {
    /** Audience that tokens of ServiceAccounts must have. */
    public static final String AUDIENCE = "moorage";

    /** The limit of AWS for a WebIdentityToken. */
    private static final int MAX_TOKEN_LENGTH = 20_000;

    private static final int MAX_NAME_LENGTH = 256;
    private static final String RESERVED = "system:";
    private static final Pattern SERVICE_ACCOUNT = Pattern.compile("system:serviceaccount:([a-z0-9-]+):([a-z0-9.-]+)");

    /**
     * Whom a token belongs to.
     *
     * @param name system:serviceaccount:NAMESPACE:NAME, or the user's name at the issuer
     * @param subjects what StorageUsers may list to let the token sign in
     * @param trust see {@link OidcIssuer#trust}; "" for a ServiceAccount
     * @param groupsProblem why the issuer's list of the person's groups has not arrived, and the remedy; empty if there is no sign of one
     * @param knowsGroups false if the token of a person lacks the claim for groups
     */
    public record Identity(
            String name,
            String issuer,
            List<Subject> subjects,
            Instant expires,
            String trust,
            String groupsProblem,
            boolean knowsGroups) {
        public Identity {
            subjects = List.copyOf(subjects);
        }

        public Identity(
                String name,
                String issuer,
                List<Subject> subjects,
                Instant expires,
                String trust,
                String groupsProblem) {
            this(name, issuer, subjects, expires, trust, groupsProblem, groupsProblem.isEmpty());
        }

        Identity withUnknownGroups(String problem) {
            return new Identity(name, issuer, subjects, expires, trust, problem, false);
        }
    }

    /**
     * A trusted OpenID Connect issuer.
     *
     * @param url https URL, exactly as in the claim iss of its tokens
     * @param audience that the tokens must have, usually the client id of Moorage at the issuer
     * @param usernameClaim claim with the user's name
     * @param groupsClaim claim with the names of the user's groups
     * @param prefix put before the names of users and groups, so that no issuer can name those of another
     * @param caCertificates PEM certificates that the issuer's own is verified with; empty: those of the JDK
     * @param clientSecretName Secret with the console's client secret; empty for a public client
     * @param signOutUrl page that ends the user's session at the issuer; empty: the one that its discovery document names
     * @param problem why no token of the issuer is accepted; empty if they are
     */
    public record OidcIssuer(
            String url,
            String audience,
            String usernameClaim,
            String groupsClaim,
            String prefix,
            String caCertificates,
            String clientSecretName,
            String signOutUrl,
            String problem) {
        /** Returns the settings that decide whom a token stands for. A sign-in ends when they change. */
        String trust() {
            return String.join(" ", audience, usernameClaim, groupsClaim, prefix);
        }

        void checkUsable() throws InvalidTokenException {
            if (!problem.isEmpty()) {
                throw InvalidTokenException.invalid(problem);
            }
        }

        /** An issuer at which the console is a public client. */
        public OidcIssuer(
                String url,
                String audience,
                String usernameClaim,
                String groupsClaim,
                String prefix,
                String caCertificates) {
            this(url, audience, usernameClaim, groupsClaim, prefix, caCertificates, "", "", "");
        }
    }

    /** A client secret, or the reason why there is none. The other field is empty. */
    public record ClientSecret(String value, String problem) {
        /** Leaves out the secret, because logs may contain this. */
        @Override
        public String toString() {
            return "ClientSecret[" + problem + "]";
        }
    }

    /** Gets the JSON documents of an issuer. */
    @FunctionalInterface
    public interface Documents {
        /** @param location URL, or a path of the Kubernetes API */
        String get(String location) throws IOException;
    }

    private final Supplier<List<OidcIssuer>> configured;
    private final TokenIssuer kubernetes;
    private final Function<String, ClientSecret> clientSecrets;
    private final Map<OidcIssuer, TokenIssuer> issuers = new ConcurrentHashMap<>();
    private final FailedRedemptions redemptions = new FailedRedemptions(InstantSource.system());

    /** For issuers without client secrets. */
    public TokenVerifier(Supplier<List<OidcIssuer>> issuers, Documents kubernetes) {
        this(issuers, kubernetes, name -> new ClientSecret("", "this server reads no Secrets"));
    }

    /**
     * @param issuers called for every token, because they can change at any time
     * @param kubernetes gets paths of the Kubernetes API
     * @param clientSecrets by the name of their Secret
     */
    public TokenVerifier(
            Supplier<List<OidcIssuer>> issuers, Documents kubernetes, Function<String, ClientSecret> clientSecrets) {
        this.clientSecrets = clientSecrets;
        this.configured = issuers;
        this.kubernetes = TokenIssuer.kubernetes(AUDIENCE, kubernetes);
    }

    /**
     * Verifies signature, issuer, audience and times of a token.
     *
     * @throws MoorageException UNAVAILABLE if the keys of the issuer are not known and cannot be fetched
     */
    public Identity verify(String token) throws InvalidTokenException {
        if (token.length() > MAX_TOKEN_LENGTH) {
            throw InvalidTokenException.invalid("the token is longer than " + MAX_TOKEN_LENGTH + " characters");
        }
        try {
            SignedJWT jwt = SignedJWT.parse(token);
            Optional<OidcIssuer> issuer = issuer(configured.get(), jwt.getJWTClaimsSet());
            if (issuer.isEmpty()) {
                return serviceAccount(verifyByKubernetes(jwt));
            }
            JWTClaimsSet claims = verify(issuer.get(), jwt);
            // Signing out puts such a token into a URL, and so into the browser's history.
            if (claims.getClaim("nonce") instanceof String nonce && nonce.startsWith(CodeFlow.NONCE_PREFIX)) {
                throw InvalidTokenException.invalid(
                        "the token was issued for a sign-in to the console; get another one from its issuer");
            }
            return identify(issuer.get(), claims);
        } catch (ParseException e) {
            throw InvalidTokenException.invalid("the token is not a signed JWT, or one of its claims has a wrong type");
        } catch (InvalidTokenException e) {
            throw e.claiming(claimedName(token));
        }
    }

    /** Returns the name in a token without verifying it; "" if it has none. */
    private String claimedName(String token) {
        try {
            JWTClaimsSet claims = SignedJWT.parse(token).getJWTClaimsSet();
            Optional<OidcIssuer> issuer = issuer(configured.get(), claims);
            return NestedClaims.find(
                                    claims,
                                    issuer.map(OidcIssuer::usernameClaim).orElse("sub"))
                            instanceof String name
                    ? issuer.map(OidcIssuer::prefix).orElse("") + name
                    : "";
        } catch (ParseException e) {
            return "";
        }
    }

    private JWTClaimsSet verifyByKubernetes(SignedJWT token) throws InvalidTokenException, ParseException {
        try {
            return kubernetes.verify(token);
        } catch (MoorageException e) {
            if (SERVICE_ACCOUNT
                    .matcher(String.valueOf(token.getJWTClaimsSet().getSubject()))
                    .matches()) {
                throw e;
            }
            // No key of Kubernetes could make this token valid, and a local cluster has none.
            throw TokenIssuer.wrongIssuer();
        }
    }

    /** Verifies a token of one issuer, whose claims need not name a user. */
    JWTClaimsSet verify(OidcIssuer issuer, SignedJWT token) throws InvalidTokenException, ParseException {
        issuer.checkUsable();
        issuers.keySet().retainAll(configured.get());
        return issuers.computeIfAbsent(issuer, TokenVerifier::open).verify(token);
    }

    ClientSecret clientSecret(OidcIssuer issuer) {
        return issuer.clientSecretName().isEmpty()
                ? new ClientSecret("", "")
                : clientSecrets.apply(issuer.clientSecretName());
    }

    private static TokenIssuer open(OidcIssuer issuer) {
        return TokenIssuer.openIdConnect(issuer.url(), issuer.audience(), new HttpsDocuments(issuer.caCertificates()));
    }

    /** Finds the issuer that the token names. The same one may be configured for several audiences. */
    private static Optional<OidcIssuer> issuer(List<OidcIssuer> trusted, JWTClaimsSet unverified) {
        List<OidcIssuer> named = trusted.stream()
                .filter(issuer -> issuer.url().equals(unverified.getIssuer()))
                .toList();
        return named.stream()
                .filter(issuer -> unverified.getAudience().contains(issuer.audience()))
                .findFirst()
                .or(() -> named.stream().findFirst());
    }

    private static Identity serviceAccount(JWTClaimsSet claims) throws InvalidTokenException {
        Matcher name = SERVICE_ACCOUNT.matcher(claims.getSubject());
        if (!name.matches()) {
            throw InvalidTokenException.invalid("the token of the Kubernetes API is not one of a ServiceAccount");
        }
        Subject subject = new Subject(Subject.Kind.SERVICE_ACCOUNT, name.group(1) + "/" + name.group(2));
        return identity(claims.getSubject(), claims, List.of(subject), "");
    }

    /** Returns the person whom the verified claims of an issuer name. */
    Identity identify(OidcIssuer issuer, JWTClaimsSet claims) throws InvalidTokenException {
        return user(issuer, claims, configured.get());
    }

    static Identity user(OidcIssuer issuer, JWTClaimsSet claims, List<OidcIssuer> trusted)
            throws InvalidTokenException {
        String claim = issuer.usernameClaim();
        String name = NestedClaims.find(claims, claim) instanceof String text ? text : null;
        if (name == null || name.isBlank() || name.length() > MAX_NAME_LENGTH || !isPrintable(name)) {
            throw InvalidTokenException.invalid("the token has no user name: claim '" + claim + "' must have 1 to "
                    + MAX_NAME_LENGTH + " printable characters");
        }
        if (name.startsWith(RESERVED)) {
            throw InvalidTokenException.invalid(
                    "the user name in claim '" + claim + "' begins with '" + RESERVED + "', which is reserved");
        }
        checkOwnsName(issuer, claim, name, trusted);
        // Otherwise anyone who can register at the issuer could claim another person's address.
        Object verified = claims.getClaim("email_verified");
        if (claim.equals("email") && verified != null && !verified.toString().equals("true")) {
            throw InvalidTokenException.invalid("the issuer has not verified the user's e-mail address yet");
        }
        List<Subject> subjects = new ArrayList<>();
        subjects.add(new Subject(Subject.Kind.USER, issuer.prefix() + name));
        for (String group : groups(claims, issuer.groupsClaim())) {
            if (!group.startsWith(RESERVED)) {
                // Ignoring the group would lift each Deny for it.
                checkOwnsName(issuer, issuer.groupsClaim(), group, trusted);
                subjects.add(new Subject(Subject.Kind.GROUP, issuer.prefix() + group));
            }
        }
        Identity identity = identity(issuer.prefix() + name, claims, subjects, issuer.trust());
        if (NestedClaims.find(claims, issuer.groupsClaim()) != null) {
            return identity;
        }
        return identity.withUnknownGroups(
                isKeptElsewhere(claims, issuer.groupsClaim())
                        ? "the token only refers to the claim '" + issuer.groupsClaim()
                                + "'; have the issuer send fewer groups, such as those assigned to this application"
                        : "");
    }

    /** Refuses a user or group that falls under the longer prefix of another issuer, once it has the prefix of its own. */
    private static void checkOwnsName(OidcIssuer issuer, String claim, String name, List<OidcIssuer> trusted)
            throws InvalidTokenException {
        if (trusted.stream()
                .filter(other -> other.prefix().length() > issuer.prefix().length()
                        && !other.url().equals(issuer.url()))
                .anyMatch(other -> (issuer.prefix() + name).startsWith(other.prefix()))) {
            throw InvalidTokenException.invalid(
                    "a name in claim '" + claim
                            + "' begins with the prefix of another issuer; give this issuer a prefix that no other one begins with");
        }
    }

    /** Entra ID replaces a long list of groups by a reference (OpenID Connect Core 1.0, section 5.6.2), or by the claim hasgroups. */
    private static boolean isKeptElsewhere(JWTClaimsSet claims, String claim) {
        return NestedClaims.find(claims, "_claim_names." + claim) != null
                || (claim.equals("groups")
                        && String.valueOf(claims.getClaim("hasgroups")).equals("true"));
    }

    /** Some issuers send a single group as a string. */
    private static List<String> groups(JWTClaimsSet claims, String claim) throws InvalidTokenException {
        Object value = NestedClaims.find(claims, claim);
        if (value == null) {
            return List.of();
        }
        List<?> groups = value instanceof List<?> several ? several : List.of(value);
        if (!groups.stream().allMatch(String.class::isInstance)) {
            throw InvalidTokenException.invalid(
                    "claim '" + claim
                            + "' has a wrong type; set groupsClaim in spec.api.oidc to a list of names, such as realm_access.roles");
        }
        return groups.stream().map(String.class::cast).toList();
    }

    private static boolean isPrintable(String name) {
        return name.codePoints().noneMatch(Character::isISOControl);
    }

    private static Identity identity(String name, JWTClaimsSet claims, List<Subject> subjects, String trust) {
        return new Identity(
                name, claims.getIssuer(), subjects, claims.getExpirationTime().toInstant(), trust, "");
    }

    /** Returns the OpenID Connect issuers that are configured at present. */
    public List<OidcIssuer> issuers() {
        return configured.get();
    }

    /** Asks an issuer, which may take 20 s. Says in a sentence why tokens or sign-ins to the console fail; "" if no cause is known. */
    public String probe(OidcIssuer issuer) {
        if (!issuer.problem().isEmpty()) {
            return issuer.problem();
        }
        String unreachable = open(issuer).probe();
        if (!unreachable.isEmpty()) {
            return unreachable;
        }
        ClientSecret secret = clientSecret(issuer);
        String why = secret.problem().isEmpty() ? redemptions.problem(issuer, secret.value()) : secret.problem();
        return why.isEmpty() ? "" : "issuer '" + issuer.url() + "' signs nobody in to the console: " + why;
    }

    /** Like {@link #probe}, for the tokens of ServiceAccounts. It asks only after a failure, because a local cluster has no such keys. */
    public String probeKubernetes() {
        return kubernetes.hasFailed() ? kubernetes.probe() : "";
    }

    FailedRedemptions redemptions() {
        return redemptions;
    }
}
