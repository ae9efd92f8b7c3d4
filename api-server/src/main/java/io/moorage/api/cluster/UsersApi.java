package io.moorage.api.cluster;

import com.google.common.base.Strings;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.LiftedRestrictions;
import io.moorage.api.security.Principal;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.sdk.model.Items;
import io.moorage.sdk.model.RequestRates;
import io.moorage.sdk.model.UserInfo;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Users, at /storage/users. Only the response that creates an access key shows its secret. */
public final class UsersApi {
    private final Users users;
    private final Policies policies;
    private final SuspensionRecords suspensions;

    public UsersApi(Users users, Policies policies, SuspensionRecords suspensions) {
        this.policies = policies;
        this.users = users;
        this.suspensions = suspensions;
    }

    public void list(HttpExchange exchange) throws IOException {
        exchange.json(200, new Items<>(users.all().stream().map(UsersApi::json).toList()));
    }

    public void create(HttpExchange exchange) throws IOException {
        UserInfo.Request body = exchange.body(UserInfo.Request.class);
        if (body.name() == null || body.name().isEmpty()) {
            throw Problem.invalid("field 'name' is missing");
        }
        exchange.audit().setUser(body.name());
        List<AccessGrant> grants = body.grants() == null
                ? List.of()
                : body.grants().stream().map(UsersApi::grant).toList();
        if ((body.accessKeyId() == null) != (body.secretAccessKey() == null)) {
            throw Problem.invalid("an existing key needs both fields 'accessKeyId' and 'secretAccessKey'");
        }
        ClusterRole role = role(body.clusterRole());
        RateLimits limits = RateLimitsBody.update(body.rateLimits()).applyTo(RateLimits.NONE);
        UserRestrictions restrictions = RestrictionsBody.change(
                        policies, body.policy(), body.permissionsBoundary(), body.expirationTime())
                .apply(UserRestrictions.NONE);
        RestrictionsBody.checkFitRole(restrictions, role);
        AccessKey key = body.accessKeyId() == null
                ? users.create(body.name(), role, grants, limits, restrictions)
                : users.createWithKey(
                        body.name(), role, grants, limits, restrictions, body.accessKeyId(), body.secretAccessKey());
        answerWithSecret(exchange, 201, key);
    }

    /** Gives a user a new access key. */
    public void rotateKey(HttpExchange exchange) throws IOException {
        answerWithSecret(exchange, 200, users.rotateKey(exchange.pathParam("user"), exchange.flag("revoke")));
    }

    private static void answerWithSecret(HttpExchange exchange, int status, AccessKey key) throws IOException {
        exchange.audit().setIssued("access key " + key.id(), null);
        exchange.context().header("Cache-Control", "no-store");
        exchange.json(status, json(key.user(), key.user().isSuspendedByHand(), key.secret()));
    }

    /** Changes the fields that the body has. */
    public void update(HttpExchange exchange) throws IOException {
        UserInfo.Changes body = exchange.body(UserInfo.Changes.class);
        Optional<ClusterRole> role = Optional.ofNullable(body.clusterRole()).map(UsersApi::role);
        UnaryOperator<UserRestrictions> restrictions =
                RestrictionsBody.change(policies, body.policy(), body.permissionsBoundary(), body.expirationTime());
        Users.UserChange change = new Users.UserChange(
                role,
                Optional.ofNullable(body.grants())
                        .map(grants -> grants.stream().map(UsersApi::grant).toList()),
                Optional.ofNullable(body.subjects())
                        .map(subjects ->
                                subjects.stream().map(UsersApi::subject).toList()),
                Optional.ofNullable(body.suspended()),
                RateLimitsBody.update(body.rateLimits()),
                restrictions,
                user -> {
                    InternalRequest.conditionOf(exchange, UserInfo.class).ifPresent(check -> check.accept(json(user)));
                    RestrictionsBody.checkFitRole(
                            restrictions.apply(user.restrictions()), role.orElse(user.clusterRole()));
                    checkKeepsLastGrant(user, body);
                    exchange.audit().setFormer(json(user));
                });
        if (!exchange.flag("force")) {
            change.subjects()
                    .ifPresent(kept -> checkWidensNothing(exchange, kept, Boolean.FALSE.equals(body.suspended())));
        }
        change.subjects().ifPresent(kept -> saveSuspensions(exchange.pathParam("user"), kept));
        exchange.json(200, json(users.update(exchange.pathParam("user"), change)));
    }

    /** Taking away the last grant looks like ending a user's access, and gives it all that its policy allows. */
    private static void checkKeepsLastGrant(User user, UserInfo.Changes body) {
        if (!user.restrictions().policy().isEmpty()
                && !user.grants().isEmpty()
                && (body.policy() == null
                        || body.policy().equals(user.restrictions().policy()))
                && List.of().equals(body.grants())) {
            throw new Problem(
                    409,
                    "unsafe",
                    "nothing was changed: without grants, user " + user.name() + " may do all that its policy allows;"
                            + " suspend the user, or if you mean that, give it the grant *:Admin");
        }
    }

    private static Users.Subject subject(UserInfo.Subject body) {
        if (body == null || body.name() == null || body.name().isEmpty()) {
            throw Problem.invalid("a subject needs the fields 'kind' and 'name'");
        }
        return Arrays.stream(Users.Subject.Kind.values())
                .filter(kind -> kind.title().equalsIgnoreCase(body.kind()))
                .findFirst()
                .map(kind -> new Users.Subject(kind, body.name()))
                .orElseThrow(() -> Problem.invalid(
                        "kind '" + body.kind() + "' of a subject must be User, Group or ServiceAccount"));
    }

    public void delete(HttpExchange exchange) {
        String name = exchange.pathParam("user");
        if (!exchange.flag("force")) {
            checkWidensNothing(exchange, List.of(), false);
        }
        saveSuspensions(name, List.of());
        if (!users.delete(name)) {
            throw Problem.notFound("there is no user '" + name + "'");
        }
        exchange.context().status(204);
    }

    /** Refuses to take subjects from a user if that lifts a suspension or a Deny. */
    private void checkWidensNothing(HttpExchange exchange, List<Users.Subject> kept, boolean endsSuspension) {
        List<UserInfo> all = users.all().stream().map(UsersApi::asEnforced).toList();
        List<UserInfo.Subject> remaining = kept.stream().map(UsersApi::json).toList();
        Optional<String> warning = users.byName(exchange.pathParam("user"))
                .flatMap(user -> new LiftedRestrictions(exchange.authorizer(), all)
                        .find(
                                asEnforced(user),
                                remaining,
                                endsSuspension && !user.restrictions().hasExpired()));
        if (warning.isPresent()) {
            throw new Problem(
                    409,
                    "unsafe",
                    "nothing was changed: " + warning.get()
                            + "; keep the user as it is, or repeat with force=true (moorage user rm --force)");
        }
    }

    /** Stores the suspensions of the people whom a user is about to lose. If that fails, the user must stay as it is. */
    private void saveSuspensions(String name, List<Users.Subject> kept) {
        users.byName(name).filter(User::suspended).stream()
                .flatMap(user -> user.people().stream())
                .filter(person -> !kept.contains(new Users.Subject(Users.Subject.Kind.USER, person)))
                .forEach(suspensions::save);
    }

    /** Shows the sender of the request: name, rights, and how it was authenticated. */
    public void whoami(HttpExchange exchange) throws IOException {
        Principal principal = exchange.authorizer().principal();
        List<String> withPolicies = principal.users().stream()
                .filter(user -> user.restrictions().hasPolicies())
                .map(User::name)
                .toList();
        exchange.json(
                200,
                new UserInfo.Sender(
                        principal.name(),
                        principal.users().stream().map(User::name).toList(),
                        principal.clusterRole().title(),
                        principal.grants().map(UsersApi::json).toList(),
                        strictestLimits(principal),
                        principal.credential(),
                        withPolicies.isEmpty() ? null : withPolicies));
    }

    /** The limits of all users of a token apply. */
    private static RequestRates strictestLimits(Principal principal) {
        return RateLimitsBody.json(
                principal.users().stream().map(User::sharedLimits).reduce(RateLimits.NONE, RateLimits::strictest));
    }

    private static ClusterRole role(String title) {
        return Arrays.stream(ClusterRole.values())
                .filter(role -> role.title().equalsIgnoreCase(title == null ? "None" : title))
                .findFirst()
                .orElseThrow(() -> Problem.invalid(
                        "clusterRole '" + title + "' must be Metrics, Viewer, Operator or Admin, or be left out"));
    }

    private static AccessGrant grant(UserInfo.Grant body) {
        if (body == null || body.volume() == null || body.access() == null) {
            throw Problem.invalid("a grant needs the fields 'volume' and 'access'");
        }
        AccessGrant.Access access = switch (body.access().toLowerCase(Locale.ROOT)) {
            case "readonly" -> AccessGrant.Access.READ_ONLY;
            case "readwrite" -> AccessGrant.Access.READ_WRITE;
            case "admin" -> AccessGrant.Access.ADMIN;
            case "owner" -> AccessGrant.Access.OWNER;
            default ->
                throw Problem.invalid("access '" + body.access() + "' must be ReadOnly, ReadWrite, Admin or Owner");
        };
        if (access == AccessGrant.Access.OWNER
                && body.prefix() != null
                && !body.prefix().isEmpty()) {
            throw Problem.invalid("prefix '" + body.prefix()
                    + "' must be left out with the access Owner, which is about whole volumes");
        }
        AccessGrant grant = new AccessGrant(body.volume(), body.prefix(), access);
        KeyPrefixes.findMistakeInGrant(grant.prefix()).ifPresent(mistake -> {
            throw Problem.invalid("prefix '" + grant.prefix() + "' of a grant " + mistake);
        });
        return grant;
    }

    private static UserInfo json(User user) {
        return json(user, user.isSuspendedByHand(), null);
    }

    /** Shows a user that has expired as suspended. */
    private static UserInfo asEnforced(User user) {
        return json(user, user.suspended(), null);
    }

    private static UserInfo json(User user, boolean isSuspended, String secret) {
        return new UserInfo(
                user.name(),
                user.accessKeyId(),
                isSuspended,
                user.clusterRole().title(),
                user.grants().stream().map(UsersApi::json).toList(),
                user.subjects().stream().map(UsersApi::json).toList(),
                RateLimitsBody.json(user.rateLimits()),
                user.created(),
                secret,
                Strings.emptyToNull(user.restrictions().policy()),
                Strings.emptyToNull(user.restrictions().permissionsBoundary()),
                user.restrictions().expiration().orElse(null));
    }

    private static UserInfo.Subject json(Users.Subject subject) {
        return new UserInfo.Subject(subject.kind().title(), subject.name());
    }

    private static UserInfo.Grant json(AccessGrant grant) {
        return new UserInfo.Grant(grant.volume(), grant.prefix(), grant.access().title());
    }
}
