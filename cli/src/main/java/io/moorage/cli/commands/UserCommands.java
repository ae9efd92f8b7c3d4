package io.moorage.cli.commands;

import com.google.common.base.Strings;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Table;
import io.moorage.sdk.model.Items;
import io.moorage.sdk.model.RequestRates;
import io.moorage.sdk.model.UserInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "user",
        description = "Creates, lists, changes and deletes users, who have access keys for REST and S3.",
        subcommands = {
            UserCommands.Create.class,
            UserCommands.Ls.class,
            UserCommands.Update.class,
            UserCommands.Rm.class
        })
public final class UserCommands extends CliCommand.Group {

    @Command(
            name = "create",
            description =
                    "Creates a user, and prints the access key and the secret key. The secret is shown only once.")
    static final class Create extends CliCommand {
        private static final Pattern GRANT = Pattern.compile("([^:/]+)(?:/(.*))?:(ReadOnly|ReadWrite|Admin|Owner)");

        @Parameters(paramLabel = "NAME", description = "lower-case letters, digits and '-'")
        private String name;

        @Option(
                names = "--grant",
                paramLabel = "VOLUME[/PREFIX]:ACCESS",
                description =
                        "access to a volume, or '*' for all: ReadOnly, ReadWrite, Admin, or Owner (creates volumes, and administers only those); can be repeated")
        private List<String> grants = List.of();

        @Option(
                names = "--cluster-role",
                paramLabel = "ROLE",
                description = "Admin (everything), Operator (everything but data and users), Viewer or Metrics")
        private String clusterRole;

        @Option(
                names = "--import-key",
                paramLabel = "FILE",
                description =
                        "use an existing access key, from a credentials file of AWS (its profile [default], or its only one) or the output of this command")
        private Path importKey;

        @Mixin
        private RateLimitOptions rateLimits;

        @Mixin
        private RestrictionOptions restrictions;

        @Override
        protected ExitCode run() throws IOException {
            String policy = restrictions.policy();
            if (grants.isEmpty() && clusterRole == null && Strings.isNullOrEmpty(policy)) {
                throw Failure.usage("say what " + name
                        + " may do, with --grant VOLUME:ACCESS, --policy FILE or --cluster-role ROLE");
            }
            List<UserInfo.Grant> rights =
                    grants.stream().map(Create::parseGrant).toList();
            AccessKey key = importKey == null ? new AccessKey(null, null) : AccessKey.readForImport(importKey);
            UserInfo.Request body = new UserInfo.Request(
                    name,
                    clusterRole,
                    rights,
                    rateLimits.changes(),
                    key.id(),
                    key.secret(),
                    policy,
                    restrictions.boundary(),
                    restrictions.expirationTime());
            UserInfo user = session.client().users().create(body);
            if (session.json()) {
                session.printJson(user);
            } else {
                // In the form that shells and the AWS tools read.
                session.print("AWS_ACCESS_KEY_ID=" + user.accessKeyId());
                session.print("AWS_SECRET_ACCESS_KEY=" + user.secretAccessKey());
            }
            return ExitCode.DONE;
        }

        private static UserInfo.Grant parseGrant(String grant) {
            Matcher matcher = GRANT.matcher(grant);
            if (!matcher.matches()) {
                throw Failure.usage("--grant is '" + grant
                        + "'; write VOLUME:ACCESS or VOLUME/PREFIX:ACCESS, where ACCESS is ReadOnly,"
                        + " ReadWrite, Admin or Owner");
            }
            return new UserInfo.Grant(matcher.group(1), Strings.nullToEmpty(matcher.group(2)), matcher.group(3));
        }
    }

    @Command(
            name = "ls",
            aliases = "list",
            description = "Lists users with their grants, rate limits and restrictions.")
    static final class Ls extends CliCommand {
        @Override
        protected ExitCode run() throws IOException {
            Items<UserInfo> users = new Items<>(session.client().users().list());
            if (session.json()) {
                session.printJson(users);
                return ExitCode.DONE;
            }
            Table table = new Table()
                    .row("NAME", "ACCESS KEY", "SUSPENDED", "CLUSTER ROLE", "GRANTS", "RATE LIMITS", "RESTRICTIONS");
            for (UserInfo user : users.items()) {
                table.row(
                        user.name(),
                        user.accessKeyId(),
                        user.suspended() ? "yes" : "no",
                        user.clusterRole(),
                        grants(user.grants()),
                        RateLimitOptions.describe(user.rateLimits()),
                        user.describeRestrictions().isEmpty() ? "-" : user.describeRestrictions());
            }
            session.print(table);
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "set",
            description =
                    "Changes the rate limits, the policies or the expiry of a user. All API servers apply them within seconds.")
    static final class Update extends CliCommand {
        @Parameters(paramLabel = "NAME", description = "name of the user")
        private String name;

        @Mixin
        private RateLimitOptions rateLimits;

        @Mixin
        private RestrictionOptions restrictions;

        @Override
        protected ExitCode run() throws IOException {
            RequestRates.Changes limits = rateLimits.changes();
            if (limits == null && restrictions.isEmpty()) {
                throw Failure.usage(
                        "nothing to change: give --requests-per-second or --bytes-per-second, or else --policy, --permissions-boundary or --expiration-time");
            }
            UserInfo user = session.client()
                    .users()
                    .update(
                            name,
                            new UserInfo.Changes(
                                    null,
                                    null,
                                    null,
                                    null,
                                    limits,
                                    restrictions.policy(),
                                    restrictions.boundary(),
                                    restrictions.expirationTime()));
            session.printAnswer(user, "user " + name + " is changed");
            return ExitCode.DONE;
        }
    }

    /** Returns the grants in the form of the option --grant. */
    private static String grants(List<UserInfo.Grant> grants) {
        return grants.isEmpty()
                ? "-"
                : grants.stream().map(UserInfo.Grant::text).collect(Collectors.joining(" "));
    }

    @Command(
            name = "rm",
            aliases = "delete",
            description = "Deletes a user. The user's keys are refused within seconds.")
    static final class Rm extends CliCommand {
        @Parameters(paramLabel = "NAME", description = "name of the user")
        private String name;

        @Option(
                names = "--force",
                description = "also if the user's suspension, or a Deny that names it, then stops binding a person")
        private boolean force;

        private record Result(String user, boolean deleted) {}

        @Override
        protected ExitCode run() throws IOException {
            session.client().users().delete(name, force);
            session.printAnswer(new Result(name, true), "user " + name + " is deleted");
            return ExitCode.DONE;
        }
    }

    @Command(name = "whoami", description = "Shows as which user the commands run, and what that user may do.")
    public static final class Whoami extends CliCommand {
        @Override
        protected ExitCode run() throws IOException {
            UserInfo.Sender user = session.client().users().whoami();
            if (session.json()) {
                session.printJson(user);
                return ExitCode.DONE;
            }
            Table table = new Table()
                    .row("NAME", user.name())
                    .row("CLUSTER ROLE", user.clusterRole())
                    .row("GRANTS", grants(user.grants()));
            if (user.accountsWithPolicies() != null) {
                table.row("POLICY OF", String.join(" ", user.accountsWithPolicies()));
            }
            session.print(table.row("RATE LIMITS", RateLimitOptions.describe(user.rateLimits()))
                    .row("CREDENTIAL", user.credential()));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "can",
            description = {
                "Tells whether a user may do something, and which rule decides it.",
                "The answer is yes, no, or partly: for some files, actions or requests only.",
                "The exit code is 4 unless the answer is yes. Needs the cluster role Admin."
            })
    public static final class Can extends CliCommand {
        @Parameters(
                index = "0",
                paramLabel = "USER",
                description = "name of the user, or anonymous for requests without credentials")
        private String user;

        @Parameters(
                index = "1",
                paramLabel = "ACTION",
                description =
                        "read, write (also deletes) or admin (creates and deletes the volume, and changes its settings)")
        private String action;

        @Parameters(
                index = "2",
                paramLabel = "VOLUME:PATH",
                description = "file, key or directory; 'VOLUME:' is all of it")
        private String path;

        @Override
        protected ExitCode run() throws IOException {
            if (!List.of("read", "write", "admin").contains(action)) {
                throw Failure.usage("the action is '" + action + "'; it must be read, write or admin");
            }
            RemotePath remote = RemotePath.parse(path);
            UserInfo.Verdict answer = session.client().users().may(user, action, remote.volume(), remote.key());
            boolean allowed = answer.allowed();
            if (session.json()) {
                session.printJson(answer);
            } else {
                session.print((allowed ? "yes: " : answer.partly() ? "partly: " : "no: ") + answer.rule());
                if (!answer.publicAccess().isEmpty()) {
                    session.print("The volume is public: " + answer.publicAccess());
                }
            }
            return allowed ? ExitCode.DONE : ExitCode.CONFLICT;
        }
    }
}
