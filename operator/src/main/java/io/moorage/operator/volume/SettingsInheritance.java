package io.moorage.operator.volume;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Comparators;
import io.fabric8.kubernetes.api.model.ManagedFieldsEntry;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.crds.AddedDenials;
import io.moorage.crds.PolicyText;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.backup.VolumeRestores;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Origin;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.v1.KeyRing;
import io.moorage.protocol.v1.VolumeUsage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Gives a new Volume that adopts data the {@link SavedSettings} of the deleted one, by patching its spec. That happens before the status
 * names the volume, so no client sees the data without its policy or its locks.
 *
 * <p>The {@link LeftOutSettings} are inherited only on request. A field that the new Volume sets wins, except that Object Lock and mountable
 * cannot be turned off, and that its policy gets each former Deny. Kubernetes fills in defaults, so a field at
 * its default counts as set only if the API server's annotation or the records of {@code kubectl apply} name it. The patch is
 * idempotent: a Volume that has received it inherits nothing more.
 *
 * @param spec fields to add to the spec
 * @param labels to add to the Volume
 * @param lost names of settings that cannot be inherited
 * @param leftOut the former values of the {@link LeftOutSettings} that the Volume does not get
 * @param aclsSince the time for {@link VolumeMarks#ACLS_SINCE}; empty if the Volume needs none, or has it
 */
@NullMarked
record SettingsInheritance(
        ObjectNode spec,
        Map<String, String> labels,
        List<String> lost,
        ObjectNode leftOut,
        Optional<Instant> aclsSince) {
    private static final String LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";
    private static final JsonNode DEFAULTS =
            JSON.valueToTree(VolumeSpecBuilder.builder().build());

    /** Objects whose fields are separate settings. */
    private static final Set<String> COMPOSITE = Set.of("objectLock", "s3");

    /** Without these fields, adopted data would be rewritten, decrypted or discarded. None of them opens or expires anything. */
    private static final Set<String> OF_STORAGE = Set.of(
            "replicas",
            "consistency",
            "isolation",
            "compression",
            "compressionOptions",
            "deduplication",
            "erasureCoding",
            "encryption",
            "tiering",
            "historyWindow",
            "snapshots");

    /**
     * Returns what a Volume that has no volume yet inherits from the stored one of its name.
     *
     * @param keys of the volume's group
     * @return empty if it has created that volume itself, or the volume holds nothing and would be deleted any moment
     */
    static Optional<SettingsInheritance> of(Volume resource, io.moorage.protocol.v1.Volume stored, KeyRing keys) {
        VolumeUsage usage = stored.getUsage();
        SavedSettings saved = SavedSettings.read(stored.getSpec()).orElseGet(() -> SavedSettings.derive(stored));
        boolean isEmpty = usage.getEntries() + usage.getKeptVersions() + usage.getHistoryEntries() == 0;
        if (stored.hasCloning()
                || (isEmpty && !VolumeRestores.isUnfinished(stored.getSpec()))
                || saved.uid().equals(resource.getMetadata().getUid())) {
            return Optional.empty();
        }
        ObjectNode present = JSON.valueToTree(resource.getSpec());
        ObjectNode former = saved.spec().deepCopy();
        List<String> lost = new ArrayList<>(saved.omitted());
        lost.removeIf(field -> present.has(field.substring(field.indexOf('.') + 1))
                && !(field.equals("spec.policy")
                        && present.get("policy").asText().contains(PolicyText.UNKNOWN_SID)));
        JsonNode isolation = former.remove("isolation");
        if (isolation != null
                && isolation.asText().equals("Dedicated")
                && !isolation.equals(present.get("isolation"))) {
            lost.add("spec.isolation");
        }
        // A clone may have no key of its own, and another volume of the group may have changed the key since.
        if (present.has("cloneFrom") || !isPresentKey(former.path("encryption"), keys)) {
            former.remove("encryption");
        }
        String choice = CustomResources.annotations(resource).get(VolumeMarks.INHERIT_SETTINGS);
        boolean isWanted = !"false".equals(choice);
        boolean takesAll = "true".equals(choice);
        // A restored bucket still has the annotation with which CreateBucket made it, but the data and its ACLs are its
        // own.
        boolean isRestored = Origin.isRestored(resource);
        boolean isNewBucket = VolumeMarks.STORAGE_ONLY.equals(choice) && !isRestored;
        if (!takesAll) {
            LeftOutSettings.removeFrom(former);
        }
        ObjectNode added = isWanted ? missing(present, former, chosenFields(resource)) : JSON.createObjectNode();
        if (isNewBucket) {
            added.retain(OF_STORAGE);
            lost.removeIf(field ->
                    !field.equals("spec.policy") && !OF_STORAGE.contains(field.substring(field.indexOf('.') + 1)));
            // Versioning cannot be disabled while the volume keeps versions.
            if (usage.getKeptVersions() > 0
                    && present.path("versioning").asText("Disabled").equals("Disabled")) {
                added.put("versioning", "Suspended");
            }
        }
        String name = resource.getMetadata().getName();
        String own = added.has("policy") ? added.get("policy").textValue() : AddedDenials.policy(resource);
        // A policy of its own replaces one that was too large to be saved.
        String formerPolicy =
                own == null ? saved.policy(name) : saved.spec().path("policy").textValue();
        String policy = PolicyText.withDenials(own, name, formerPolicy, name);
        if (isWanted && !Objects.equals(policy, own)) {
            added.put("policy", policy);
        }
        if (former.at("/objectLock/enabled").asBoolean()) {
            if (!present.at("/objectLock/enabled").asBoolean()) {
                added.withObjectProperty("objectLock").put("enabled", true);
            }
            if (!present.path("versioning").asText().equals("Enabled")) {
                added.put("versioning", "Enabled");
            }
        } else if (present.at("/objectLock/enabled").asBoolean()) {
            added.remove("versioning");
        }
        if (stored.getSpec().getMountable() && !present.path("mountable").asBoolean()) {
            added.put("mountable", true);
        }
        boolean takesLabels = isWanted && SavedSettings.userLabels(resource).isEmpty();
        ObjectNode leftOut =
                takesAll ? JSON.createObjectNode() : LeftOutSettings.find(saved.spec(), present, isNewBucket);
        // Objects keep their ACLs while a volume has ACLs off, and the new Volume may turn them on later.
        boolean takesAcls = leftOut.at("/s3/acls").isMissingNode()
                && (takesAll
                        || isRestored
                        || (saved.mayHaveAcls()
                                && !isNewBucket
                                && present.at("/s3/acls").isObject()));
        return Optional.of(new SettingsInheritance(
                added,
                takesLabels ? saved.labels() : Map.of(),
                isWanted ? lost : List.of(),
                leftOut,
                findAclsSince(resource, saved.aclsSince(), takesAcls)));
    }

    /** A Volume that takes the former ACLs needs the former time, and any other one needs a later time. */
    private static Optional<Instant> findAclsSince(Volume resource, Instant former, boolean takesAcls) {
        Instant least = takesAcls ? former : former.plusMillis(1);
        return VolumeMarks.time(resource, VolumeMarks.ACLS_SINCE)
                        .orElse(Instant.EPOCH)
                        .isBefore(least)
                ? Optional.of(takesAcls ? former : Comparators.max(least, Instant.now()))
                : Optional.empty();
    }

    private static boolean isPresentKey(JsonNode encryption, KeyRing keys) {
        if (keys.getSource().isEmpty()) {
            return true;
        }
        JsonNode source = parse(keys.getSource());
        return source.path("keySecretRef").equals(encryption.path("keySecretRef"))
                && source.path("vault").equals(encryption.path("vault"));
    }

    private static ObjectNode missing(ObjectNode present, ObjectNode former, Set<String> chosen) {
        ObjectNode added = JSON.createObjectNode();
        for (Map.Entry<String, JsonNode> field : former.properties()) {
            String name = field.getKey();
            JsonNode own = present.get(name);
            if (own != null && COMPOSITE.contains(name)) {
                for (Map.Entry<String, JsonNode> part : field.getValue().properties()) {
                    // API servers name the creator of the Volume as owner, but the data has one already.
                    boolean isOwner = part.getKey().equals("owner") && !chosen.contains(name);
                    if (!own.has(part.getKey()) || (isOwner && !part.getValue().equals(own.get("owner")))) {
                        added.withObjectProperty(name).set(part.getKey(), part.getValue());
                    }
                }
            } else if (!chosen.contains(name)
                    && (own == null || (own.equals(DEFAULTS.get(name)) && !own.equals(field.getValue())))) {
                added.set(name, field.getValue());
            }
        }
        return added;
    }

    /** The fields of the spec that the creator of a Volume is known to have named. */
    private static Set<String> chosenFields(Volume resource) {
        Map<String, String> annotations = CustomResources.annotations(resource);
        Set<String> chosen = new HashSet<>(List.of(
                annotations.getOrDefault(VolumeMarks.CHOSEN_SETTINGS, "").split(",", -1)));
        parse(annotations.getOrDefault(LAST_APPLIED, "{}"))
                .path("spec")
                .properties()
                .forEach(field -> chosen.add(field.getKey()));
        List<ManagedFieldsEntry> managers = resource.getMetadata().getManagedFields();
        for (ManagedFieldsEntry manager : managers == null ? List.<ManagedFieldsEntry>of() : managers) {
            // Only a server-side apply owns no defaults.
            if ("Apply".equals(manager.getOperation()) && manager.getFieldsV1() != null) {
                JsonNode owned = JSON.valueToTree(manager.getFieldsV1().getAdditionalProperties());
                owned.path("f:spec")
                        .properties()
                        .forEach(field -> chosen.add(field.getKey().replaceFirst("^f:", "")));
            }
        }
        return chosen;
    }

    private static JsonNode parse(String text) {
        try {
            return JSON.readTree(text);
        } catch (JsonProcessingException e) {
            return JSON.missingNode();
        }
    }

    /**
     * Patches the Volume, and records events.
     *
     * @return whether the Volume has changed, so that this round is out of date
     * @throws KubernetesClientException with code 409 if another client has changed it
     */
    boolean apply(KubernetesClient kubernetes, Volume resource, EventRecorder events) {
        String left = leftOut.isEmpty()
                ? null
                : JSON.createObjectNode().set("spec", leftOut).toString();
        boolean isNoted =
                Objects.equals(left, CustomResources.annotations(resource).get(VolumeMarks.LEFT_OUT_SETTINGS));
        if (spec.isEmpty() && labels.isEmpty() && isNoted && aclsSince.isEmpty()) {
            if (!lost.isEmpty()) {
                events.warning(
                        resource,
                        Reason.SETTINGS_LOST,
                        "cannot inherit " + String.join(", ", lost) + " of the deleted Volume, because large settings"
                                + " are not saved and spec.isolation cannot change; set them in a new Volume");
            }
            return false;
        }
        List<String> names = new ArrayList<>();
        spec.properties().forEach(field -> names.add(field.getKey()));
        ObjectNode patch = JSON.createObjectNode();
        patch.set("spec", spec);
        ObjectNode metadata = patch.putObject("metadata")
                .put("resourceVersion", resource.getMetadata().getResourceVersion());
        if (!labels.isEmpty()) {
            metadata.set("labels", JSON.valueToTree(labels));
            names.add("labels");
        }
        ObjectNode annotations = metadata.putObject("annotations")
                .put(VolumeMarks.INHERITED_SETTINGS, String.join(",", names))
                .put(VolumeMarks.LEFT_OUT_SETTINGS, left);
        if (spec.has("policy")) {
            annotations.put(
                    AddedDenials.ANNOTATION,
                    AddedDenials.afterAddition(resource, spec.get("policy").asText()));
        }
        aclsSince.ifPresent(time -> annotations.put(VolumeMarks.ACLS_SINCE, time.toString()));
        Volume patched = kubernetes.resource(resource).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
        if (patched.getMetadata()
                .getResourceVersion()
                .equals(resource.getMetadata().getResourceVersion())) {
            // Kubernetes drops the fields of a later release.
            return false;
        }
        if (!names.isEmpty()) {
            events.normal(
                    resource,
                    Reason.SETTINGS_INHERITED,
                    "got these settings of the deleted Volume whose data it adopts: " + String.join(", ", names));
        }
        if (left != null) {
            events.normal(
                    resource,
                    Reason.SETTINGS_LEFT_OUT,
                    "adopts the data of a deleted Volume without "
                            + String.join(", ", VolumeMarks.describeLeftOut(left)) + "; the annotation "
                            + VolumeMarks.LEFT_OUT_SETTINGS + " has the former values");
        }
        return true;
    }
}
