package io.moorage.console.volumes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.http.InternalRequest;
import io.moorage.console.web.Href;
import io.moorage.console.web.Outcome;
import io.moorage.console.web.ShellLine;
import io.moorage.console.web.ShownState;
import io.moorage.console.web.Visit;
import io.moorage.console.web.Words;
import io.moorage.crds.Moorage;
import io.moorage.crds.VolumeSpec;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.errors.Reasons;
import io.moorage.sdk.internal.wire.Wire;
import io.moorage.sdk.model.CheckReport;
import io.moorage.sdk.model.Protection;
import io.moorage.sdk.model.VolumeChanges;
import io.moorage.sdk.model.VolumeChangesBuilder;
import io.moorage.sdk.model.VolumeInfo;
import io.moorage.sdk.model.VolumeResource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Four tabs of a volume: summary, settings, policy and manifest. */
@NullMarked
public final class VolumePage {
    private static final int MAX_UNREADABLE = 20;
    private static final YAMLMapper YAML = YAMLMapper.builder()
            .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
            .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES, YAMLGenerator.Feature.ALWAYS_QUOTE_NUMBERS_AS_STRINGS)
            .build();

    /** The protection is null if the user may not see it here. `unreadable` has the first files that cannot be read. */
    public record Summary(VolumeInfo volume, @Nullable Protection protection, List<String> unreadable) {}

    /** The JSON has the values of the {@link VolumeSetting}s. */
    public record Settings(VolumeInfo volume, JsonNode json) {}

    /** A document to edit. Only a manifest has a generation. */
    public record Editor(VolumeInfo volume, String text, long generation) {}

    private VolumePage() {}

    public static void summary(Visit visit) throws IOException {
        String name = visit.required("volume");
        VolumeInfo volume = VolumeFacts.get(visit, name);
        boolean seesProtection = visit.manages(name) || visit.offers("GET /storage/health");
        visit.render(
                "volume",
                new Summary(
                        volume,
                        seesProtection ? visit.api().get(Href.volume(name) + "/protection", Protection.class) : null,
                        unreadable(visit, volume)));
    }

    /** Searches only the first part of a volume that reports a loss, because the page refreshes itself. */
    private static List<String> unreadable(Visit visit, VolumeInfo volume) throws IOException {
        if (!volume.status().mayHaveUnreadableFiles()) {
            return List.of();
        }
        try {
            CheckReport.Unreadable page =
                    visit.api().get(Href.volume(volume.name()) + "/unreadable", CheckReport.Unreadable.class);
            return Stream.concat(
                            page.items().stream().map(CheckReport.DamagedFile::key),
                            Stream.ofNullable(page.kept())
                                    .flatMap(List::stream)
                                    .map(kept -> kept.file().key() + " in " + kept.where()))
                    .limit(MAX_UNREADABLE)
                    .toList();
        } catch (Problem e) {
            // The user may not list the files, or no replica answers. The banner still names the command.
            return List.of();
        }
    }

    public static void settings(Visit visit) throws IOException {
        String name = visit.required("volume");
        VolumeInfo volume = VolumeFacts.get(visit, name);
        visit.render("settings", new Settings(volume, Wire.JSON.valueToTree(volume)));
    }

    public static Outcome saveSettings(Visit visit) throws IOException {
        String name = visit.required("volume");
        VolumeSetting.Changes changes = VolumeSetting.changes(visit.fields());
        if (changes.body().isEmpty()) {
            throw Problem.invalid("no setting was changed");
        }
        InternalRequest patch = visit.api()
                .request("PATCH", Href.volume(name))
                .onlyIf(
                        VolumeInfo.class,
                        volume -> !VolumeSetting.conflicts(visit.fields(), Wire.JSON.valueToTree(volume)));
        String reason = ShownState.write(
                        "a setting that you edited", () -> visit.api().send(patch, changes.body(), VolumeInfo.class))
                .status()
                .reason();
        return Outcome.done(
                Href.to("settings", "volume", name),
                "The settings are saved. " + Words.sentence(reason),
                ShellLine.of(ShellLine.of("moorage volume set", name), changes.options()));
    }

    public static Outcome encrypt(Visit visit) throws IOException {
        String name = visit.required("volume");
        String secret = visit.required("keySecret").strip();
        InternalRequest patch = visit.api()
                .request("PATCH", Href.volume(name) + "?wait=1s")
                .onlyIf(VolumeInfo.class, volume -> ShownState.matches(visit, VolumeFacts.keyState(volume)));
        VolumeChanges changes = VolumeChangesBuilder.builder()
                .encryption(new VolumeChanges.KeyChoice(secret, null))
                .build();
        ShownState.write("the key", () -> visit.api().send(patch, changes, VolumeInfo.class));
        return Outcome.done(
                Href.to("volume", "volume", name),
                "The volume gets the key in Secret " + secret + ". Keep a copy of it: without it, the data is lost.",
                patchCommand(name, Map.of("encryption", Map.of("keySecretRef", Map.of("name", secret)))));
    }

    private static String patchCommand(String name, Map<String, Object> spec) {
        return ShellLine.of(
                "kubectl patch volume",
                name,
                "--type",
                "merge",
                "--patch",
                HttpExchange.JSON.valueToTree(Map.of("spec", spec)).toString());
    }

    public static void policy(Visit visit) throws IOException {
        VolumeInfo volume = VolumeFacts.get(visit, visit.required("volume"));
        String text = visit.api()
                .callIfExists(visit.api().request("GET", Href.bucket(volume.name()) + "?policy"))
                .map(response -> new String(response.body(), StandardCharsets.UTF_8))
                .orElse("");
        visit.render("policy", new Editor(volume, text, 0));
    }

    public static Outcome savePolicy(Visit visit) throws IOException {
        String name = visit.required("volume");
        String policy = visit.param("text").strip().replace("\r\n", "\n");
        String next = Href.to("policy", "volume", name);
        InternalRequest write = visit.api()
                .request(policy.isEmpty() ? "DELETE" : "PUT", Href.bucket(name) + "?policy")
                .body(policy.getBytes(StandardCharsets.UTF_8))
                .onlyIf(
                        VolumeSpec.class,
                        spec -> ShownState.matches(
                                visit, ShownState.of(Objects.requireNonNullElse(spec.policy(), ""))));
        ShownState.write("the policy", () -> visit.api().call(write));
        return policy.isEmpty()
                ? Outcome.done(
                        next,
                        "The volume has no policy.",
                        ShellLine.of("aws s3api delete-bucket-policy --bucket", name))
                : Outcome.done(
                        next,
                        "The policy is saved.",
                        ShellLine.of("aws s3api put-bucket-policy --bucket", name, "--policy", "file://policy.json"));
    }

    public static void manifest(Visit visit) throws IOException {
        String name = visit.required("volume");
        VolumeResource resource = visit.api().get(Href.volume(name) + "/resource", VolumeResource.class);
        visit.render(
                "manifest",
                new Editor(
                        VolumeFacts.get(visit, name), YAML.writeValueAsString(resource.spec()), resource.generation()));
    }

    public static Outcome saveManifest(Visit visit) throws IOException {
        String name = visit.required("volume");
        JsonNode spec;
        try {
            spec = Documents.readYaml(visit.required("text"), "the spec");
        } catch (Documents.InvalidException e) {
            throw Problem.invalid(Reasons.of(e));
        }
        if (!spec.isObject()) {
            throw Problem.invalid("the spec must be a mapping of fields, such as 'replicas: 3'");
        }
        VolumeResource saved = visit.api()
                .send(
                        "PUT",
                        Href.volume(name) + "/resource",
                        new VolumeResource.Replacement(
                                HttpExchange.number("generation", visit.required("generation"), 0, Long.MAX_VALUE),
                                spec),
                        VolumeResource.class);
        return Outcome.done(
                Href.to("manifest", "volume", name),
                "The spec is saved. The operator carries it out.",
                applyCommand("Volume", saved.namespace(), name, saved.spec()));
    }

    /** Returns the command that applies a resource. */
    public static String applyCommand(String kind, String namespace, String name, JsonNode spec) throws IOException {
        ObjectNode manifest = YAML.createObjectNode()
                .put("apiVersion", Moorage.GROUP + "/" + Moorage.VERSION)
                .put("kind", kind);
        manifest.putObject("metadata").put("name", name).put("namespace", namespace);
        return "kubectl apply --filename - <<'YAML'\n" + YAML.writeValueAsString(manifest.set("spec", spec)) + "YAML";
    }
}
