package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.console.web.ShellLine;
import io.moorage.crds.Import;
import io.moorage.crds.Moorage;
import io.moorage.crds.ValidationRules;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.errors.Reason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code moorage import}: keeps an Import resource and its Secret in the local cluster, and waits for it. */
@NullMarked
@Command(
        name = "import",
        description = {
            "Copies the buckets of another S3 store into the local cluster, with their versions and settings, and the users of a MinIO.",
            "",
            "It never writes to that store, whose key it takes from $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY. Run it while your"
                    + " applications still work. Then stop them, and run it again with --finish. Until then the new volumes are read-only.",
            "",
            "The cluster remembers the options, and continues if this command is interrupted. On Kubernetes, create an Import instead."
        })
public final class ImportCommand extends CliCommand {
    private static final int MAX_NAME = 63;

    @Parameters(paramLabel = "URL", description = "endpoint of the store, such as https://minio.example.org:9000")
    private String url = "";

    @Option(names = "--plan", description = "only report what would be copied, and what is in the way")
    private boolean plans;

    @Option(
            names = "--finish",
            description = "compare everything, then open the volumes and turn on their rules and the users")
    private boolean finishes;

    @Option(
            names = "--cancel",
            description = "stop the import and forget its options and the store's key; the volumes stay, read-only")
    private boolean cancels;

    @Option(
            names = "--bucket",
            paramLabel = "NAME",
            description = "copy only this bucket; may be repeated (default: all)")
    private List<String> buckets = new ArrayList<>();

    @Option(
            names = "--rename",
            paramLabel = "OLD=NEW",
            description = "give a BUCKET, or the keys below BUCKET/PREFIX, another name; may be repeated")
    private List<String> renames = new ArrayList<>();

    @Option(
            names = "--skip",
            paramLabel = "ID",
            description = "accept an obstacle that the plan names; a final * stands for any text; may be repeated")
    private List<String> skips = new ArrayList<>();

    @Option(
            names = "--allow-mass-deletion",
            description = "follow a bucket that has lost nine tenths of its objects since they were copied")
    private boolean allowsMassDeletion;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "name of the import, to make another one from the same store (default: from the URL)")
    private @Nullable String name;

    @Override
    protected ExitCode run() throws IOException {
        checkOptions();
        url = url.replaceFirst("/+$", "");
        String chosen = name != null
                ? name
                : Ascii.truncate(
                                Ascii.toLowerCase(url).replaceFirst(".*?//", "").replaceAll("[^a-z0-9]+", "-"),
                                MAX_NAME,
                                "")
                        .replaceAll("^-|-$", "");
        LocalClusterClient cluster = session.clusterClient();
        ObjectNode resource = RestorePlan.resource("Import", chosen);
        ObjectNode secret =
                RestorePlan.resource("Secret", "import-" + chosen + "-source").put("apiVersion", "v1");
        ImportWait wait = new ImportWait(session, cluster, resource, secret, again());
        Optional<JsonNode> former = cluster.find(resource);
        String formerUrl =
                former.map(found -> found.at("/spec/source/endpoint").asText()).orElse(url);
        if (!formerUrl.equals(url)) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "the import " + chosen + " reads " + formerUrl + "; use that URL, or choose another --name");
        }
        JsonNode status = former.map(found -> found.path("status")).orElse(resource.path("status"));
        boolean isVerified = status.has("verificationTime");
        if (isVerified && (status.has("completionTime") || !(finishes || cancels))) {
            return wait.afterVerification(status, finishes);
        }
        if (cancels) {
            return wait.cancel(former);
        }
        if (addCredentials(secret)) {
            cluster.apply(secret);
        } else if (cluster.find(secret).isEmpty()) {
            throw Failure.usage("the key of " + url + " is missing; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        }
        fillSpec(
                resource.withObject("/spec"),
                former.map(found -> found.path("spec")).orElse(resource.path("spec")),
                secret);
        Reason reason = former.map(found -> LocalClusterClient.reason(found, Moorage.READY))
                .orElse(Reason.UNKNOWN);
        if (!isVerified
                && (reason == Reason.PLANNED
                        || (reason == Reason.CAUGHT_UP && !finishes)
                        || ImportWait.FAILURES.contains(reason))) {
            // A new resource tries at once, and reads the source anew.
            cluster.delete(resource);
        }
        cluster.apply(resource);
        return wait.await(former.isEmpty());
    }

    private void checkOptions() {
        if (!url.matches(Import.ENDPOINT)) {
            throw Failure.usage(
                    "the URL must be like https://minio.example.org:9000, without a bucket or a key; give the key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        }
        if ((plans ? 1 : 0) + (finishes ? 1 : 0) + (cancels ? 1 : 0) > 1) {
            throw Failure.usage("--plan, --finish and --cancel exclude each other; give one of them");
        }
        if (cancels && (allowsMassDeletion || buckets.size() + renames.size() + skips.size() > 0)) {
            throw Failure.usage(
                    "--cancel stops the whole import; omit --bucket, --rename, --skip and --allow-mass-deletion");
        }
        if (name != null && (name.length() > MAX_NAME || !name.matches(ValidationRules.DNS_SUBDOMAIN))) {
            throw Failure.usage("--name is '" + name + "'; use up to 63 lower case letters, digits and hyphens");
        }
        for (String skip : skips) {
            if (!skip.matches(Import.OBSTACLE_ID)) {
                throw Failure.usage("--skip is '" + skip
                        + "'; give an id as the plan prints it, such as bucket:NAME or 'object:BUCKET/PREFIX*'");
            }
        }
        for (String rename : renames) {
            if (!rename.matches("[^=/]+=[^=/]+") && !rename.matches("([^=/]+/).+=\\1.+")) {
                throw Failure.usage(
                        "--rename is '" + rename + "'; write BUCKET=NAME, or BUCKET/PREFIX=BUCKET/OTHER-PREFIX");
            }
        }
    }

    /** Returns the command that continues this import. */
    private String again() {
        return session.moorage() + " " + ShellLine.of("import", url)
                + (name == null ? "" : " " + ShellLine.of("--name", name));
    }

    /** Returns false if the environment has no key. */
    private boolean addCredentials(ObjectNode secret) throws IOException {
        ObjectNode data = secret.putObject("data");
        for (Credential credential :
                List.of(Credential.ACCESS_KEY_ID, Credential.SECRET_ACCESS_KEY, Credential.SESSION_TOKEN)) {
            session.variable(credential.variable())
                    .ifPresent(value -> data.put(credential.entry(), value.getBytes(StandardCharsets.UTF_8)));
        }
        if (data.has(Credential.ACCESS_KEY_ID.entry()) != data.has(Credential.SECRET_ACCESS_KEY.entry())) {
            throw Failure.usage("only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set both");
        }
        session.certificates(Credential.CA_CERTIFICATES.variable())
                .ifPresent(pem -> data.put(Credential.CA_CERTIFICATES.entry(), pem.getBytes(StandardCharsets.UTF_8)));
        return data.has(Credential.ACCESS_KEY_ID.entry());
    }

    /** Adds the skips and renames to those of earlier commands. A rename of a name to itself takes an earlier one back. */
    private void fillSpec(ObjectNode spec, JsonNode former, ObjectNode secret) {
        Map<String, String> names = new LinkedHashMap<>();
        former.path("rename")
                .forEach(rename -> names.put(
                        rename.path("from").asText(), rename.path("to").asText()));
        for (String rename : renames) {
            int at = rename.contains("/")
                    ? rename.lastIndexOf("=" + rename.substring(0, rename.indexOf('/') + 1))
                    : rename.indexOf('=');
            names.put(rename.substring(0, at), rename.substring(at + 1));
        }
        names.entrySet().removeIf(rename -> rename.getKey().equals(rename.getValue()));
        Set<String> allBuckets =
                buckets.isEmpty() ? union(former.path("buckets"), buckets) : new LinkedHashSet<>(buckets);
        Set<String> allSkips = union(former.path("skip"), skips);
        spec.putObject("clusterRef").put("name", LocalCluster.NAME);
        spec.putObject("source")
                .put("endpoint", url)
                .putObject("credentialsSecretRef")
                .set("name", secret.at("/metadata/name"));
        spec.put("stage", plans ? "Plan" : finishes ? "Finish" : "Copy").put("allowMassDeletion", allowsMassDeletion);
        allBuckets.forEach(spec.putArray("buckets")::add);
        allSkips.forEach(spec.putArray("skip")::add);
        ArrayNode list = spec.putArray("rename");
        names.forEach((from, to) -> list.addObject().put("from", from).put("to", to));
    }

    private static Set<String> union(JsonNode former, List<String> given) {
        Set<String> all = new LinkedHashSet<>();
        former.forEach(item -> all.add(item.asText()));
        all.addAll(given);
        return all;
    }
}
