package io.moorage.cli.serve;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Strings;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.cluster.S3Domains;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.crds.FormerUsers;
import io.moorage.crds.ImportedKeys;
import io.moorage.crds.Moorage;
import io.moorage.crds.PolicyText;
import io.moorage.localkubernetes.schema.ResourceType;
import io.moorage.localkubernetes.server.RequestOptions;
import io.moorage.localkubernetes.server.RequestOptions.Checks;
import io.moorage.localkubernetes.server.ResourceRef;
import io.moorage.localkubernetes.server.ResourceRegistry;
import io.moorage.localkubernetes.server.StatusException;
import io.moorage.protocol.errors.Reasons;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the settings into resources: the StorageCluster, the StorageUser admin, and a Volume for each bucket.
 *
 * <p>Each resource records the setting that it was made from, and is changed only if that setting has changed. So a restart keeps what
 * users did meanwhile, such as a rotated key or a new bucket policy. A setting that is left out changes nothing. All changes are checked
 * before the first is made, and a start after a crash completes them.
 */
final class DeclaredResources {
    static final String NAMESPACE = "default";
    static final String ADMIN = "admin";

    /** The Secret with the access key that the settings have named last. */
    private static final String GIVEN_KEY = "admin-given-key";

    /** Annotation of a Volume: {@link BucketSetting#options}. */
    private static final String BUCKET_OPTIONS = "moorage.io/serve-options";

    private static final String MANAGER = "moorage-serve";
    private static final String CLUSTERS = "storageclusters";
    private static final String USERS = "storageusers";
    private static final String VOLUMES = "volumes";
    private static final String SECRETS = "secrets";

    private final ResourceRegistry resources;
    private final ServeSettings settings;

    DeclaredResources(ResourceRegistry resources, ServeSettings settings) {
        this.resources = resources;
        this.settings = settings;
    }

    /** @throws Failure if a setting cannot take effect; then nothing is changed, except that a new directory has its StorageCluster */
    void apply() {
        if (find(CLUSTERS, LocalCluster.NAME).isEmpty()) {
            ObjectNode cluster = named(LocalCluster.NAME);
            ObjectNode api = cluster.withObject("/spec")
                    .put("nodes", 1)
                    .withObject("/api")
                    .put("replicas", 1);
            S3Domains.LOCAL.forEach(api.withArray("/s3/domains")::add);
            create(CLUSTERS, cluster);
        }
        settings.key().ifPresent(this::checkKeyIsFree);
        change(true);
        change(false);
        applyAdmin();
    }

    private void change(boolean dryRun) {
        if (!settings.s3Domains().isEmpty()) {
            ObjectNode patch = JsonNodeFactory.instance.objectNode();
            settings.s3Domains().forEach(patch.withArray("/spec/api/s3/domains")::add);
            patch(
                    "--s3-domain",
                    resources.ref(CLUSTERS, NAMESPACE, LocalCluster.NAME),
                    ResourceRegistry.MERGE_PATCH,
                    patch,
                    dryRun);
        }
        settings.buckets().forEach(bucket -> applyBucket(bucket, dryRun));
        for (ObjectNode document : settings.resources()) {
            String name = document.at("/metadata/name").asText();
            String kind = document.path("kind").asText();
            String version = document.path("apiVersion").asText();
            ResourceType type = resources
                    .catalog()
                    .ofKind(version, kind)
                    .filter(found ->
                            found.custom() || List.of(SECRETS, "configmaps").contains(found.plural()))
                    .orElseThrow(() -> Failure.usage("--resources: '" + name + "' has apiVersion '" + version
                            + "' and kind '" + kind + "'; apply only Secrets, ConfigMaps and resources of "
                            + Moorage.GROUP + "/" + Moorage.VERSION));
            patch(
                    "--resources",
                    ResourceRef.of(type, NAMESPACE, name),
                    ResourceRegistry.APPLY_PATCH,
                    document.deepCopy(),
                    dryRun);
        }
    }

    private void applyBucket(BucketSetting bucket, boolean dryRun) {
        Optional<ObjectNode> live = find(VOLUMES, bucket.name());
        Optional<String> declared = live.map(volume ->
                volume.at("/metadata/annotations").path(BUCKET_OPTIONS).textValue());
        if (declared.equals(Optional.of(bucket.options()))) {
            return;
        }
        BucketSetting former =
                BucketSetting.of(bucket.name(), List.of(declared.orElse("").split(":", -1)));
        if (former.hasLock() && !bucket.hasLock()) {
            throw Failure.usage("the bucket " + bucket.name()
                    + " has Object Lock, which cannot be turned off; name it as " + bucket.name() + ":lock");
        }
        ObjectNode volume = named(bucket.name());
        volume.withObject("/metadata/annotations").put(BUCKET_OPTIONS, bucket.options());
        ObjectNode spec = volume.withObject("/spec");
        String policy = live.map(found -> found.at("/spec/policy").asText()).orElse("");
        boolean hasOwnPolicy = !policy.isEmpty()
                && !policy.equals(withDenials(former, policy))
                && !policy.equals(withDenials(bucket, policy));
        if (!bucket.policy().isEmpty() && !bucket.policy().equals(former.policy())) {
            if (hasOwnPolicy) {
                String option = ":" + bucket.anonymous().get(0);
                throw Failure.usage("the bucket " + bucket.name() + " has a policy of its own, which " + option
                        + " would replace; leave " + option + " out, or delete that policy");
            }
            spec.put("policy", withDenials(bucket, policy));
        } else if (bucket.policy().isEmpty() && !policy.isEmpty() && !hasOwnPolicy) {
            spec.put("policy", withDenials(bucket, policy));
        }
        if (bucket.hasVersioning() != former.hasVersioning() || bucket.hasLock()) {
            spec.put("versioning", bucket.hasVersioning() ? "Enabled" : "Suspended");
        }
        if (bucket.hasLock()) {
            spec.withObject("/objectLock").put("enabled", true);
        }
        if (live.isPresent()) {
            patch(
                    "the bucket " + bucket.name(),
                    resources.ref(VOLUMES, NAMESPACE, bucket.name()),
                    ResourceRegistry.MERGE_PATCH,
                    volume,
                    dryRun);
        } else if (!dryRun) {
            spec.put("replicas", 1).putObject("clusterRef").put("name", LocalCluster.NAME);
            spec.putObject("s3").put("owner", ADMIN);
            create(VOLUMES, volume);
        }
    }

    /** Returns the policy of a setting with each Deny of the present one, which may stem from a deleted bucket; null for no policy. */
    private static @Nullable String withDenials(BucketSetting bucket, String present) {
        return PolicyText.withDenials(
                Strings.emptyToNull(bucket.policy()), bucket.name(), Strings.emptyToNull(present), bucket.name());
    }

    private void checkKeyIsFree(AccessKey key) {
        for (ObjectNode user : resources.list(USERS, NAMESPACE)) {
            String name = user.at("/metadata/name").asText();
            if (!name.equals(ADMIN)
                    && key.id().equals(user.at("/status/accessKeyId").asText())) {
                throw Failure.usage("the access key " + key.id() + " belongs to the user " + name
                        + "; name another one for " + ADMIN);
            }
        }
    }

    /** The operator imports a key only into a new user. So a changed key replaces the user by one with the same spec. */
    private void applyAdmin() {
        Optional<ObjectNode> live = find(USERS, ADMIN);
        Optional<AccessKey> given = find(SECRETS, GIVEN_KEY).map(SecretFiles::accessKey);
        if (live.isPresent() && (settings.key().isEmpty() || settings.key().equals(given))) {
            return;
        }
        ObjectNode user = named(ADMIN);
        user.withObject("/metadata/annotations").put(FormerUsers.TAKES_OVER, "true");
        ObjectNode spec =
                live.map(found -> found.withObject("/spec").deepCopy()).orElseGet(user::objectNode);
        user.set("spec", spec);
        spec.remove(
                List.of("suspended", "secretName", "importKeyFrom", "policy", "permissionsBoundary", "expirationTime"));
        spec.put("clusterRole", "Admin").putObject("clusterRef").put("name", LocalCluster.NAME);
        delete(USERS, ADMIN);
        delete(SECRETS, ADMIN);
        delete(SECRETS, GIVEN_KEY);
        settings.key().ifPresent(key -> {
            ObjectNode secret = named(GIVEN_KEY);
            secret.putObject("data")
                    .put(ImportedKeys.ID, encode(key.id()))
                    .put(ImportedKeys.SECRET, encode(key.secret()));
            create(SECRETS, secret);
            spec.putObject("importKeyFrom").put("name", GIVEN_KEY);
        });
        create(USERS, user);
    }

    /** Returns what the operator has yet to do for the user and the buckets; empty if it has done all. */
    Optional<String> findPending() {
        // A resource of --resources may wait for something for ever. The operator must only have seen it.
        Stream<Optional<String>> applied = settings.resources().stream()
                .filter(document -> List.of("StorageUser", "Volume")
                        .contains(document.path("kind").asText()))
                .map(document -> findPending(
                        document.path("kind").asText().toLowerCase(Locale.ROOT) + "s",
                        document.at("/metadata/name").asText(),
                        "conditions"));
        return Stream.concat(
                        Stream.concat(Stream.of(findPending(USERS, ADMIN, "accessKeyId")), applied),
                        settings.buckets().stream().map(bucket -> findPending(VOLUMES, bucket.name(), "volumeId")))
                .flatMap(Optional::stream)
                .findFirst();
    }

    private Optional<String> findPending(String plural, String name, String statusField) {
        return find(plural, name)
                .filter(resource -> !resource.path("status").has(statusField)
                        || (resource.at("/status/observedGeneration").asLong()
                                        < resource.at("/metadata/generation").asLong()
                                && !resource.at("/metadata/annotations")
                                        .path(Moorage.PAUSE_ANNOTATION)
                                        .asBoolean()))
                .map(resource -> resource.path("kind").asText() + " " + name + " is not ready: "
                        + LocalClusterClient.condition(resource, Moorage.READY)
                                .path("message")
                                .asText("the operator has not seen it"));
    }

    Optional<ObjectNode> find(String plural, String name) {
        return resources.find(plural, NAMESPACE, name);
    }

    private static ObjectNode named(String name) {
        ObjectNode resource = JsonNodeFactory.instance.objectNode();
        resource.putObject("metadata").put("name", name);
        return resource;
    }

    private static String encode(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private void create(String plural, ObjectNode resource) {
        resources.create(resources.ref(plural, NAMESPACE, ""), resource, options(false, Checks.NONE));
    }

    private void delete(String plural, String name) {
        try {
            resources.delete(resources.ref(plural, NAMESPACE, name), RequestOptions.Delete.NOW);
        } catch (StatusException e) {
            // The garbage collector may have been quicker.
            if (find(plural, name).isPresent()) {
                throw e;
            }
        }
    }

    private void patch(String setting, ResourceRef target, String type, ObjectNode patch, boolean dryRun) {
        try {
            resources.patch(target, type, patch, options(dryRun, Checks.ALL));
        } catch (StatusException e) {
            throw Failure.of(ExitCode.USAGE, setting + ": " + Reasons.of(e), e);
        }
    }

    private static RequestOptions.Write options(boolean dryRun, Checks checks) {
        return new RequestOptions.Write(MANAGER, dryRun, RequestOptions.FieldValidation.STRICT, true, checks);
    }
}
