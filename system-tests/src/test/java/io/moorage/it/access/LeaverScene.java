package io.moorage.it.access;

import io.moorage.admin.control.RateLimits;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.users.Users.UserChange;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.access.DerivedCredentials.Credential;
import io.moorage.it.console.ConsoleAccessTest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** The StorageUsers of one person, a volume, and a model of what the person's credentials may read there. Each step changes both. */
@NullMarked
final class LeaverScene implements AutoCloseable {
    enum Revocation {
        SUSPEND,
        RESUME,
        DELETE,
        RECREATE,
        REMOVE_SUBJECT,
        RESTORE_SUBJECT,
        REMOVE_GRANT,
        DENY_BY_PRINCIPAL,
        DENY_BY_NAME,
        DENY_BY_ARN,
        DENY_OTHER_PRINCIPALS,
        DENY_OTHER_NAMES,
        REMOVE_ISSUER,
        CHANGE_AUDIENCE,
        BLOCK_AT_ISSUER,
        SIGN_OUT,
        OVERWRITE_FILE,
        ROTATE_KEY,
        REVOKE_KEY
    }

    /** A StorageUser in the model. */
    private static final class Account {
        final String name;
        final Subject subject;
        boolean exists = true;
        boolean isOriginal = true;
        boolean hasSubject = true;
        boolean hasGrant = true;
        boolean hasFirstKey = true;
        boolean isRevoked;
        boolean isSuspended;
        /** Whether the present user of this name has ever listed the person while it was suspended. */
        boolean hasSuspended;

        boolean listsPerson() {
            return exists && hasSubject;
        }

        Account(String name, boolean isPersonal) {
            this.name = name;
            subject = isPersonal ? new Subject(Subject.Kind.USER, "ann") : new Subject(Subject.Kind.GROUP, name);
        }
    }

    private static final AtomicInteger COUNT = new AtomicInteger();

    final String volume = "left-" + COUNT.incrementAndGet();
    final DerivedCredentials credentials;

    private final RestClient admin = new RestClient(S3Fixture.api().toString());
    private final TestUsers users = S3Fixture.users();
    private final List<Account> accounts = new ArrayList<>();
    private final StaffIssuer issuer;
    private final boolean isByKey;
    private final Account role;
    /** Lists the person, has no grant, and does not exist until a step suspends or recreates it. */
    private final Account later;

    /** Whether a user that has suspended the person is gone, so that no step can lift that suspension. */
    private boolean isEndedForGood;

    private String denied = "";
    private String exempt = "";
    private boolean isTrusted = true;
    private boolean isSignedOut;
    private int overwrites;

    /**
     * Creates the users, and derives the credentials.
     *
     * @param hasOwnUser whether user 0 lists the person. All others list a group
     * @param roleIndex the user of the sessions, and of the access key
     */
    LeaverScene(StaffIssuer issuer, int userCount, boolean hasOwnUser, int roleIndex, boolean isByKey)
            throws Exception {
        this.issuer = issuer;
        this.isByKey = isByKey;
        S3Fixture.volume(volume);
        writeFile();
        for (int i = 0; i < userCount; i++) {
            accounts.add(new Account(volume + "-" + i, hasOwnUser && i == 0));
        }
        accounts.forEach(this::store);
        role = accounts.get(roleIndex);
        credentials = isByKey
                ? DerivedCredentials.ofKey(
                        volume,
                        users.find(users.byName(role.name).orElseThrow().accessKeyId())
                                .orElseThrow())
                : DerivedCredentials.ofPerson(
                        volume, issuer, accounts.stream().map(each -> each.name).toList(), role.name);
        later = new Account(volume + "-later", true);
        later.exists = false;
        later.isOriginal = false;
        later.hasGrant = false;
        accounts.add(later);
    }

    /** @param userIndex the number of users stands for a user that is newer than the credentials */
    void apply(Revocation step, int userIndex) throws Exception {
        Account user = accounts.get(userIndex);
        String where = "'Principal': '*', 'Condition': {'%s': {'aws:%s': '%s'}}";
        switch (step) {
            case SUSPEND -> {
                user.isSuspended = true;
                user.exists |= user.equals(later);
            }
            case RESUME -> user.isSuspended = false;
            case DELETE, RECREATE -> {
                users.delete(user.name);
                user.exists = step == Revocation.RECREATE;
                user.isOriginal = false;
                isEndedForGood |= user.hasSuspended;
                user.hasSuspended = false;
                user.isSuspended = false;
                // The new user imports the first key.
                user.hasFirstKey = true;
            }
            case REMOVE_SUBJECT, RESTORE_SUBJECT -> user.hasSubject = step == Revocation.RESTORE_SUBJECT;
            case REMOVE_GRANT -> user.hasGrant = false;
            case DENY_BY_PRINCIPAL -> deny(user.name, "", "'Principal': {'AWS': '" + user.name + "'}");
            case DENY_BY_NAME -> deny(user.name, "", where.formatted("StringEquals", "username", user.name));
            case DENY_BY_ARN ->
                deny(user.name, "", where.formatted("ArnLike", "PrincipalArn", "arn:aws:iam::*:user/" + user.name));
            case DENY_OTHER_PRINCIPALS -> deny("", user.name, "'NotPrincipal': {'AWS': '" + user.name + "'}");
            case DENY_OTHER_NAMES -> deny("", user.name, where.formatted("StringNotEquals", "userid", user.name));
            case REMOVE_ISSUER -> {
                StaffIssuer.configure(List.of());
                isTrusted = false;
            }
            case CHANGE_AUDIENCE -> {
                issuer.trustFor("other");
                isTrusted = false;
            }
            case BLOCK_AT_ISSUER -> {
                // The issuer only stops issuing tokens, and does not notify Moorage.
            }
            case SIGN_OUT -> {
                // A login that is refused cannot sign out.
                isSignedOut |= ConsoleAccessTest.send(credentials.login, "GET", "volumes", "")
                                .statusCode()
                        == 200;
                ConsoleAccessTest.send(credentials.login, "POST", "sign-out", "");
            }
            case OVERWRITE_FILE -> {
                overwrites++;
                writeFile();
            }
            case ROTATE_KEY, REVOKE_KEY -> {
                if (user.exists) {
                    users.replaceKey(user.name, step == Revocation.REVOKE_KEY);
                }
                user.hasFirstKey = false;
                user.isRevoked |= step == Revocation.REVOKE_KEY;
            }
        }
        if (user.exists) {
            store(user);
        }
        user.hasSuspended |= user.subject.kind() == Subject.Kind.USER && user.listsPerson() && user.isSuspended;
    }

    /** The model: whether a credential may read now. */
    boolean mayRead(Credential credential) {
        if (credential == Credential.LOGIN && isSignedOut) {
            return false;
        }
        boolean isDerived = credential != Credential.TOKEN_OR_KEY && credential != Credential.WATCH;
        if (isByKey) {
            boolean outlivesRotation = credential == Credential.WEBHOOK || credential == Credential.NOTIFICATION;
            return role.exists
                    && reads(role, isDerived)
                    && !denied.equals(role.name)
                    && (outlivesRotation ? !role.isRevoked : role.hasFirstKey);
        }
        List<Account> listing = accounts.stream().filter(Account::listsPerson).toList();
        Account own = accounts.get(0);
        boolean isSuspended =
                listing.stream().anyMatch(each -> each.subject.kind() == Subject.Kind.USER && each.isSuspended);
        boolean hasLostOwnUser = own.subject.kind() == Subject.Kind.USER && !(own.listsPerson() && own.isOriginal);
        boolean staysSuspended =
                isEndedForGood || accounts.stream().anyMatch(each -> each.hasSuspended && !each.listsPerson());
        boolean isStopped = isSuspended || (isDerived && (hasLostOwnUser || staysSuspended));
        boolean actsAsRole = Set.of(Credential.SESSION, Credential.SESSION_OF_SESSION, Credential.NOTIFICATION)
                .contains(credential);
        return isTrusted
                && !isStopped
                && !(credential == Credential.LINK && overwrites > 0)
                && listing.stream().noneMatch(each -> each.name.equals(denied))
                && listing.stream().anyMatch(each -> reads(each, isDerived) && (!actsAsRole || each.equals(role)));
    }

    private boolean reads(Account user, boolean isDerived) {
        return user.hasGrant
                && !user.isSuspended
                && (user.isOriginal || !isDerived)
                && (exempt.isEmpty() || exempt.equals(user.name));
    }

    private void store(Account user) {
        if (users.byName(user.name).isEmpty()) {
            users.create(user.name, ClusterRole.NONE, List.of());
        }
        users.update(
                user.name,
                new UserChange(
                        Optional.empty(),
                        Optional.of(
                                user.hasGrant
                                        ? List.of(new AccessGrant(volume, "", AccessGrant.Access.ADMIN))
                                        : List.of()),
                        Optional.of(user.hasSubject ? List.of(user.subject) : List.of()),
                        Optional.of(user.isSuspended),
                        RateLimits.Update.NOTHING,
                        UnaryOperator.identity(),
                        present -> {}));
    }

    private void deny(String deniedUser, String exemptUser, String whom) {
        denied = deniedUser;
        exempt = exemptUser;
        String policy =
                "{'Statement': [{'Effect': 'Deny', 'Action': 's3:GetObject', 'Resource': 'arn:aws:s3:::%s/*', %s}]}"
                        .formatted(volume, whom);
        SecretsScene.change(volume, spec -> spec.policy(policy.replace('\'', '"')));
    }

    private void writeFile() throws Exception {
        RestClient.assertStatus(
                admin.send("PUT", "/storage/volumes/" + volume + "/files/plan", "draft " + overwrites),
                overwrites == 0 ? 201 : 200);
    }

    @Override
    public void close() throws Exception {
        accounts.forEach(user -> users.delete(user.name));
        if (!isTrusted) {
            issuer.trustFor(StaffIssuer.AUDIENCE);
        }
        credentials.close();
        admin.send("DELETE", "/storage/volumes/" + volume + "?force=true", null);
    }
}
