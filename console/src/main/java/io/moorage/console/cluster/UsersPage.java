package io.moorage.console.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.security.LiftedRestrictions;
import io.moorage.console.volumes.VolumeFacts;
import io.moorage.console.volumes.VolumePage;
import io.moorage.console.web.Href;
import io.moorage.console.web.Outcome;
import io.moorage.console.web.ShellLine;
import io.moorage.console.web.ShownState;
import io.moorage.console.web.Slice;
import io.moorage.console.web.Visit;
import io.moorage.crds.Moorage;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.errors.Reasons;
import io.moorage.sdk.model.ClusterState;
import io.moorage.sdk.model.Finding;
import io.moorage.sdk.model.RequestRates;
import io.moorage.sdk.model.UserInfo;
import io.moorage.sdk.model.VolumeInfo;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Users with their keys and grants. If this server may not change StorageUsers, each action shows what to apply instead. */
@NullMarked
public final class UsersPage {
    private static final String PATH = "/storage/users";
    private static final String NOT_MANAGED =
            "Nothing has changed yet: API servers change users only if the StorageCluster has spec.api.manageUsers.";

    /** The verdict is null unless the query asks for one. */
    public record UserList(
            Slice<UserInfo> users,
            boolean isManaged,
            List<String> volumes,
            UserInfo.@Nullable Verdict verdict,
            String verdictProblem) {}

    /** One user. The warning is "" unless its deletion may widen the access of a person. */
    public record UserForm(
            UserInfo user, boolean isManaged, List<String> volumes, String deletionWarning, List<Finding> findings) {}

    private UsersPage() {}

    public static void list(Visit visit) throws IOException {
        Slice<UserInfo> users = Slice.of(visit, visit.api().items(PATH, UserInfo.class), UserInfo::name);
        UserInfo.Verdict verdict = null;
        String problem = "";
        if (!visit.param("who").isEmpty()) {
            try {
                verdict = visit.api()
                        .get(
                                Href.to(
                                        path(visit.param("who")) + "/access",
                                        "action",
                                        visit.param("action"),
                                        "volume",
                                        visit.param("volume"),
                                        "key",
                                        visit.param("key")),
                                UserInfo.Verdict.class);
            } catch (Problem e) {
                problem = Reasons.of(e);
            }
        }
        visit.render("users", new UserList(users, cluster(visit).managesUsers(), volumeNames(visit), verdict, problem));
    }

    public static void show(Visit visit) throws IOException {
        List<UserInfo> users = visit.api().items(PATH, UserInfo.class);
        UserInfo user = find(visit, users);
        String warning = new LiftedRestrictions(visit.exchange().authorizer(), users)
                .find(user, List.of(), false)
                .orElse("");
        List<Finding> findings = OverviewPage.findingsOf(visit, "StorageUser/" + user.name());
        visit.render("user", new UserForm(user, cluster(visit).managesUsers(), volumeNames(visit), warning, findings));
    }

    public static Outcome create(Visit visit) throws IOException {
        String name = visit.required("name").strip();
        String role = visit.required("clusterRole");
        List<UserInfo.Grant> grants = grants(visit);
        ClusterState cluster = cluster(visit);
        if (!cluster.managesUsers()) {
            ObjectNode spec = JsonNodeFactory.instance.objectNode();
            spec.putObject("clusterRef").put("name", cluster.name());
            if (!role.equals("None")) {
                spec.put("clusterRole", role);
            }
            spec.set("grants", specOf(grants));
            return Outcome.toApply(
                    "users",
                    NOT_MANAGED + " The operator writes the key to the Secret " + name + ".",
                    VolumePage.applyCommand("StorageUser", cluster.namespace(), name, spec));
        }
        UserInfo user = visit.api()
                .send("POST", PATH, new UserInfo.Request(name, role, grants, null, null, null), UserInfo.class);
        List<String> arguments = new ArrayList<>(List.of(name));
        if (!role.equals("None") || grants.isEmpty()) {
            arguments.addAll(List.of("--cluster-role", role));
        }
        grants.forEach(grant -> arguments.addAll(List.of("--grant", grant.text())));
        return withKey(user, "User " + name + " is created.", ShellLine.of("moorage user create", arguments));
    }

    public static Outcome save(Visit visit) throws IOException {
        String name = findUnchanged(visit);
        String role = visit.required("clusterRole");
        List<UserInfo.Grant> grants = grants(visit);
        List<UserInfo.Subject> subjects = visit.fields().rows("subject", "kind").stream()
                .map(row -> new UserInfo.Subject(row.get(1), row.get(0).strip()))
                .toList();
        boolean suspended = visit.fields().has("suspended");
        RateLimits limits = new RateLimits(limit(visit, "requestsPerSecond"), bytesPerSecond(visit));

        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        ObjectNode spec = patch.putObject("spec")
                .put("clusterRole", role.equals("None") ? null : role)
                .put("suspended", suspended);
        spec.set("grants", specOf(grants));
        ArrayNode listed = spec.putArray("subjects");
        subjects.forEach(subject -> addSubject(listed.addObject(), subject));
        spec.putObject("rateLimits")
                .put(
                        "requestsPerSecond",
                        limits.requestsPerSecond() == 0 ? null : Long.valueOf(limits.requestsPerSecond()))
                .put("bytesPerSecond", limits.bytesPerSecond() == 0 ? null : Long.valueOf(limits.bytesPerSecond()));
        ClusterState cluster = cluster(visit);
        String command = kubectl(cluster, "patch", name, "--type", "merge", "--patch", patch.toString());
        if (!cluster.managesUsers()) {
            return Outcome.toApply(page(name), NOT_MANAGED, command);
        }
        InternalRequest request = visit.api()
                .request("PATCH", pathOfChange(visit, name))
                .onlyIf(UserInfo.class, user -> ShownState.matches(visit, stateOf(user)));
        UserInfo.Changes changes = new UserInfo.Changes(
                role,
                grants,
                subjects,
                suspended,
                new RequestRates.Changes(limits.requestsPerSecond(), limits.bytesPerSecond()));
        ShownState.write("the user", () -> visit.api().send(request, changes, UserInfo.class));
        return Outcome.done(page(name), "User " + name + " is saved.", command);
    }

    public static Outcome rotateKey(Visit visit) throws IOException {
        String name = findUnchanged(visit);
        ClusterState cluster = cluster(visit);
        boolean revokes = visit.fields().has("revoke");
        String command = kubectl(
                cluster,
                "annotate",
                name,
                "--overwrite",
                Moorage.ROTATE_ANNOTATION + "=" + (revokes ? Moorage.REVOKE_PREFIX : "")
                        + Instant.now().getEpochSecond());
        return cluster.managesUsers()
                ? withKey(
                        visit.api().send("POST", path(name) + "/key?revoke=" + revokes, null, UserInfo.class),
                        "User " + name + " has a new key. "
                                + (revokes
                                        ? "The former one has ended, with its logins and shared links."
                                        : "The former one works until the user's grace period ends, by default in 24 hours."),
                        command)
                : Outcome.toApply(page(name), NOT_MANAGED, command);
    }

    public static Outcome delete(Visit visit) throws IOException {
        String name = findUnchanged(visit);
        visit.confirm(name);
        ClusterState cluster = cluster(visit);
        if (!cluster.managesUsers()) {
            return Outcome.toApply(page(name), NOT_MANAGED, kubectl(cluster, "delete", name));
        }
        visit.api().send("DELETE", pathOfChange(visit, name));
        String command = visit.fields().has("force") ? "moorage user rm --force" : "moorage user rm";
        return Outcome.done("users", "User " + name + " is deleted.", ShellLine.of(command, name));
    }

    private static Outcome withKey(UserInfo user, String text, String command) {
        String key = "AWS_ACCESS_KEY_ID=" + user.accessKeyId() + "\nAWS_SECRET_ACCESS_KEY=" + user.secretAccessKey();
        return Outcome.done(page(user.name()), text + " Copy the secret now: the console shows it only once.", command)
                .showing(new Outcome.Snippet("Access key", key, false));
    }

    private static List<UserInfo.Grant> grants(Visit visit) {
        return visit.fields().rows("grantVolume", "grantPrefix", "grantAccess").stream()
                .map(row -> new UserInfo.Grant(row.get(0).strip(), row.get(1), row.get(2)))
                .toList();
    }

    private static ArrayNode specOf(List<UserInfo.Grant> grants) {
        ArrayNode spec = JsonNodeFactory.instance.arrayNode();
        for (UserInfo.Grant grant : grants) {
            ObjectNode item = spec.addObject().put("volume", grant.volume()).put("access", grant.access());
            if (!grant.prefix().isEmpty()) {
                item.put("prefix", grant.prefix());
            }
        }
        return spec;
    }

    private static void addSubject(ObjectNode item, UserInfo.Subject subject) {
        int slash = subject.kind().equals("ServiceAccount") ? subject.name().indexOf('/') : -1;
        item.put("kind", subject.kind()).put("name", subject.name().substring(slash + 1));
        if (slash >= 0) {
            item.put("namespace", subject.name().substring(0, slash));
        }
    }

    private static long limit(Visit visit, String field) {
        return visit.param(field).isBlank() ? 0 : HttpExchange.number(field, visit.param(field), 0, Long.MAX_VALUE);
    }

    private static long bytesPerSecond(Visit visit) {
        String typed = visit.param("bytesPerSecond").strip();
        try {
            return typed.isEmpty() ? 0 : ByteSize.parse(typed);
        } catch (NumberFormatException | ArithmeticException e) {
            throw Problem.invalid("bytes per second: " + Reasons.of(e));
        }
    }

    /** Returns a limit for its field. Saving the form must not round it, so an uneven size gets no unit. */
    public static String sizeText(long bytes) {
        String text = ByteSize.format(bytes);
        return bytes == 0 ? "" : bytes < 1L << 62 && ByteSize.parse(text) == bytes ? text : Long.toString(bytes);
    }

    /** Returns the {@link ShownState} of the forms for a user. */
    public static String stateOf(UserInfo user) {
        return ShownState.of(
                user.createdAt(),
                user.accessKeyId(),
                user.clusterRole(),
                user.grants(),
                user.subjects(),
                user.suspended(),
                user.rateLimits(),
                user.policy(),
                user.permissionsBoundary(),
                user.expirationTime());
    }

    /** Returns the name of the user, who must have the state that the form showed. */
    private static String findUnchanged(Visit visit) throws IOException {
        UserInfo user = find(visit, visit.api().items(PATH, UserInfo.class));
        ShownState.check(visit, "the user", stateOf(user));
        return user.name();
    }

    private static UserInfo find(Visit visit, List<UserInfo> users) {
        String name = visit.required("user");
        return users.stream()
                .filter(user -> user.name().equals(name))
                .findFirst()
                .orElseThrow(() -> Problem.notFound("there is no user '" + name + "'"));
    }

    private static ClusterState cluster(Visit visit) throws IOException {
        return visit.api().get("/storage/cluster", ClusterState.class);
    }

    private static List<String> volumeNames(Visit visit) throws IOException {
        return VolumeFacts.all(visit).stream().map(VolumeInfo::name).limit(1000).toList();
    }

    private static String kubectl(ClusterState cluster, String verb, String... arguments) {
        return ShellLine.of(ShellLine.of("kubectl --namespace", cluster.namespace(), verb, "storageuser"), arguments);
    }

    private static String path(String user) {
        return PATH + "/" + PercentCoding.encode(user);
    }

    /** A form has the field force if it has shown the warning. Without it, the API refuses a change that widens access. */
    private static String pathOfChange(Visit visit, String user) {
        return path(user) + "?force=" + visit.fields().has("force");
    }

    private static String page(String user) {
        return Href.to("user", "user", user);
    }
}
