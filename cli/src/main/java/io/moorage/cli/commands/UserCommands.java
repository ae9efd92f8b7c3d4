package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Table;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
    private static final String PATH = "/storage/users";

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

        @Override
        protected ExitCode run() throws IOException {
            if (grants.isEmpty() && clusterRole == null) {
                throw Failure.usage("say what " + name + " may do, with --grant VOLUME:ACCESS or --cluster-role ROLE");
            }
            Map<String, Object> body = new LinkedHashMap<>();
            body.put("name", name);
            body.put("grants", grants.stream().map(Create::parseGrant).toList());
            if (clusterRole != null) {
                body.put("clusterRole", clusterRole);
            }
            if (importKey != null) {
                AccessKey key = AccessKey.read(importKey);
                body.put("accessKeyId", key.id());
                body.put("secretAccessKey", key.secret());
            }
            rateLimits.addTo(body);
            JsonNode user = session.client().send(ApiRequest.of("POST", PATH).json(body));
            if (session.json()) {
                session.printJson(user);
            } else {
                // In the form that shells and the AWS tools read.
                session.print("AWS_ACCESS_KEY_ID=" + user.path("accessKeyId").asText());
                session.print(
                        "AWS_SECRET_ACCESS_KEY=" + user.path("secretAccessKey").asText());
            }
            return ExitCode.DONE;
        }

        private static Map<String, String> parseGrant(String grant) {
            Matcher matcher = GRANT.matcher(grant);
            if (!matcher.matches()) {
                throw Failure.usage("--grant is '" + grant
                        + "'; write VOLUME:ACCESS or VOLUME/PREFIX:ACCESS, where ACCESS is ReadOnly,"
                        + " ReadWrite, Admin or Owner");
            }
            Map<String, String> json = new LinkedHashMap<>();
            json.put("volume", matcher.group(1));
            if (matcher.group(2) != null) {
                json.put("prefix", matcher.group(2));
            }
            json.put("access", matcher.group(3));
            return json;
        }
    }

    @Command(name = "ls", description = "Lists users with their grants and rate limits.")
    static final class Ls extends CliCommand {
        @Override
        protected ExitCode run() throws IOException {
            JsonNode users = session.client().get(PATH);
            if (session.json()) {
                session.printJson(users);
                return ExitCode.DONE;
            }
            Table table = new Table().row("NAME", "ACCESS KEY", "SUSPENDED", "CLUSTER ROLE", "GRANTS", "RATE LIMITS");
            for (JsonNode user : users.path("items")) {
                table.row(
                        user.path("name").asText(),
                        user.path("accessKeyId").asText(),
                        user.path("suspended").asBoolean() ? "yes" : "no",
                        user.path("clusterRole").asText("None"),
                        grants(user),
                        RateLimitOptions.describe(user));
            }
            session.print(table);
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "set",
            description = "Changes the rate limits of a user. All API servers apply them within seconds.")
    static final class Update extends CliCommand {
        @Parameters(paramLabel = "NAME", description = "name of the user")
        private String name;

        @Mixin
        private RateLimitOptions rateLimits;

        @Override
        protected ExitCode run() throws IOException {
            Map<String, Object> changes = new LinkedHashMap<>();
            rateLimits.addTo(changes);
            if (changes.isEmpty()) {
                throw Failure.usage("nothing to change: give --requests-per-second or --bytes-per-second");
            }
            JsonNode user = session.client()
                    .send(ApiRequest.of("PATCH", PATH + "/" + PercentCoding.encodePath(name))
                            .json(changes));
            session.printAnswer(user, "user " + name + " is changed");
            return ExitCode.DONE;
        }
    }

    /** Returns the grants in the form of the option --grant. */
    private static String grants(JsonNode user) {
        List<String> grants = new ArrayList<>();
        for (JsonNode grant : user.path("grants")) {
            String prefix = grant.path("prefix").asText("");
            grants.add(grant.path("volume").asText() + (prefix.isEmpty() ? "" : "/" + prefix) + ":"
                    + grant.path("access").asText());
        }
        return grants.isEmpty() ? "-" : String.join(" ", grants);
    }

    @Command(name = "rm", description = "Deletes a user. The user's keys are refused within seconds.")
    static final class Rm extends CliCommand {
        @Parameters(paramLabel = "NAME", description = "name of the user")
        private String name;

        private record Result(String user, boolean deleted) {}

        @Override
        protected ExitCode run() throws IOException {
            session.client().delete(ApiRequest.of("DELETE", PATH + "/" + PercentCoding.encodePath(name)));
            session.printAnswer(new Result(name, true), "user " + name + " is deleted");
            return ExitCode.DONE;
        }
    }

    @Command(name = "whoami", description = "Shows as which user the commands run, and what that user may do.")
    public static final class Whoami extends CliCommand {
        @Override
        protected ExitCode run() throws IOException {
            JsonNode user = session.client().get("/storage/whoami");
            if (session.json()) {
                session.printJson(user);
                return ExitCode.DONE;
            }
            session.print(new Table()
                    .row("NAME", user.path("name").asText())
                    .row("CLUSTER ROLE", user.path("clusterRole").asText())
                    .row("GRANTS", grants(user))
                    .row("RATE LIMITS", RateLimitOptions.describe(user))
                    .row("CREDENTIAL", user.path("credential").asText()));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "can",
            description = {
                "Tells whether a user may do something, and which rule decides it.",
                "The exit code is 4 if not. Needs the cluster role Admin."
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

        @Parameters(index = "2", paramLabel = "VOLUME:PATH", description = "file or key; 'VOLUME:' is all of it")
        private String path;

        @Override
        protected ExitCode run() throws IOException {
            if (!List.of("read", "write", "admin").contains(action)) {
                throw Failure.usage("the action is '" + action + "'; it must be read, write or admin");
            }
            RemotePath remote = RemotePath.parse(path);
            JsonNode answer = session.client()
                    .get("/storage/users/" + PercentCoding.encodePath(user) + "/access?action=" + action + "&volume="
                            + PercentCoding.encode(remote.volume()) + "&key=" + PercentCoding.encode(remote.key()));
            boolean allowed = answer.path("allowed").asBoolean();
            if (session.json()) {
                session.printJson(answer);
            } else {
                session.print((allowed ? "yes: " : "no: ") + answer.path("rule").asText());
                if (!answer.path("publicAccess").asText().isEmpty()) {
                    session.print("The volume is public: "
                            + answer.path("publicAccess").asText());
                }
            }
            return allowed ? ExitCode.DONE : ExitCode.CONFLICT;
        }
    }
}
