package io.moorage.operator.importing;

import com.google.common.base.Ascii;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Import;
import io.moorage.crds.ImportedKeys;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUserSpecBuilder;
import io.moorage.crds.UserImportRules.ImportedUser;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.DerivedNames;
import io.moorage.operator.common.StatusConditions;
import io.moorage.protocol.errors.Reason;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Creates the StorageUsers of an import. The secret of each key passes through a Secret, which is deleted when the user has the key. */
@NullMarked
record UserImporter(KubernetesClient kubernetes, Import task) {
    /** Annotation of a user and of that Secret: the UID of the Import, a slash, and the id of the access key. */
    private static final String IMPORTED_KEY = "moorage.io/imported-key";

    private static final String SECRET_SUFFIX = "-imported-key";

    /** Returns the access key for which an import has created a user; empty if it has not. */
    static Optional<String> keyOf(Import task, StorageUser user) {
        String prefix = task.getMetadata().getUid() + "/";
        return Optional.ofNullable(CustomResources.annotations(user).get(IMPORTED_KEY))
                .filter(mark -> mark.startsWith(prefix))
                .map(mark -> mark.substring(prefix.length()));
    }

    /** Does the next step for each user, and returns what the first unfinished one waits for. */
    Optional<String> create(List<ImportedUser> wanted, List<StorageUser> present) {
        Map<String, StorageUser> byKey = new HashMap<>();
        Set<String> taken = new HashSet<>();
        for (StorageUser user : present) {
            keyOf(task, user).ifPresent(key -> byKey.put(key, user));
            taken.add(user.getMetadata().getName());
        }
        Optional<String> first = Optional.empty();
        for (ImportedUser user : wanted) {
            StorageUser made = byKey.get(user.accessKeyId());
            Optional<String> pending = made == null ? begin(user, taken) : complete(made);
            first = first.or(() -> pending);
        }
        return first;
    }

    private Optional<String> begin(ImportedUser user, Set<String> taken) {
        String name = chooseName(user.accessKeyId(), taken);
        taken.add(name);
        if (secret(name + SECRET_SUFFIX).get() == null) {
            kubernetes
                    .resource(new SecretBuilder()
                            .withMetadata(metadata(name + SECRET_SUFFIX, user.accessKeyId()))
                            .addToData(ImportedKeys.ID, base64(user.accessKeyId()))
                            .addToData(ImportedKeys.SECRET, base64(user.secretAccessKey()))
                            .build())
                    .create();
        }
        StorageUser resource = new StorageUser();
        resource.setMetadata(metadata(name, user.accessKeyId()));
        resource.setSpec(StorageUserSpecBuilder.builder(user.spec())
                .importKeyFrom(new Reference(name + SECRET_SUFFIX))
                .build());
        kubernetes.resource(resource).create();
        return Optional.of("user " + name + " is being created");
    }

    /** A user is named like its key, unless Kubernetes forbids that name or it is taken. */
    private String chooseName(String key, Set<String> taken) {
        String plain = Ascii.toLowerCase(key).replaceAll("[^a-z0-9]+", "-").replaceAll("^-|-$", "");
        for (int attempt = plain.isEmpty() ? 1 : 0; ; attempt++) {
            String name = attempt == 0
                    ? plain
                    : (plain.isEmpty() ? "key" : plain) + "-"
                            + DerivedNames.hash(key + " " + attempt).substring(0, 6);
            if (!taken.contains(name) && secret(name).get() == null) {
                Secret begun = secret(name + SECRET_SUFFIX).get();
                if (begun == null
                        || mark(key).equals(CustomResources.annotations(begun).get(IMPORTED_KEY))) {
                    return name;
                }
            }
        }
    }

    private Optional<String> complete(StorageUser user) {
        if (user.getSpec().importKeyFrom() == null) {
            return Optional.empty();
        }
        var ready = StatusConditions.find(
                user.getStatus() == null ? List.of() : user.getStatus().conditions(), Moorage.READY);
        if (ready.filter(condition ->
                        "True".equals(condition.getStatus()) || Reason.of(condition.getReason()) == Reason.SUSPENDED)
                .isEmpty()) {
            return Optional.of("user " + user.getMetadata().getName() + " is not ready"
                    + ready.map(condition -> ": " + condition.getMessage()).orElse(""));
        }
        secret(user.getSpec().importKeyFrom().name()).delete();
        kubernetes.resource(user).patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\":{\"importKeyFrom\":null}}");
        return Optional.empty();
    }

    private Resource<Secret> secret(String name) {
        return kubernetes
                .secrets()
                .inNamespace(task.getMetadata().getNamespace())
                .withName(name);
    }

    private ObjectMeta metadata(String name, String key) {
        return new ObjectMetaBuilder()
                .withName(name)
                .withNamespace(task.getMetadata().getNamespace())
                .addToAnnotations(IMPORTED_KEY, mark(key))
                .build();
    }

    private String mark(String key) {
        return task.getMetadata().getUid() + "/" + key;
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
