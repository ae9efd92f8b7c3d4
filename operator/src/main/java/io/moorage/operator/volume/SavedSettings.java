package io.moorage.operator.volume;

import static io.moorage.protocol.text.Mappers.JSON;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.FormerUsers;
import io.moorage.crds.PolicyText;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.backup.VolumeRestores;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.OldResources;
import io.moorage.operator.common.StoredLabels;
import io.moorage.protocol.v1.VolumeSpec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings of a Volume as a label of its volume on the storage nodes, where they outlive the resource. {@link SettingsInheritance}
 * gives them to the Volume that adopts the data.
 *
 * <p>The label is a JSON object with the components of this record. A long one is deflated and encoded in Base64. If it still exceeds
 * the room that the storage nodes have for labels, the largest fields are left out and named in {@code omitted}.
 *
 * @param uid of the Volume that had these settings; "" if they were derived from the volume
 * @param spec fields of the Volume's spec
 * @param labels of the Volume, without those of tools
 * @param source the {@link VolumeSource#fingerprint} with which the volume began; empty if an earlier release has saved the settings
 * @param clusterUid of the StorageCluster in which a Volume with a source was last seen; otherwise ""
 * @param aclsSince the Volume's {@link VolumeMarks#ACLS_SINCE}; the epoch if it had none
 * @param changedAt when these settings were first saved, which tells whom their user names mean; the epoch if unknown
 */
@NullMarked
record SavedSettings(
        String uid,
        ObjectNode spec,
        Map<String, String> labels,
        List<String> omitted,
        Optional<String> source,
        String clusterUid,
        Instant aclsSince,
        Instant changedAt) {
    private static final Logger LOG = LoggerFactory.getLogger(SavedSettings.class);
    private static final String LABEL = "moorage.io/settings";

    /** All labels of a volume together may have 8 KiB. */
    private static final int MAX_BYTES = 6 * 1024;

    private static final int MAX_PLAIN_BYTES = 1024;
    private static final int MAX_INFLATED_BYTES = 4 << 20;

    /** These say where the data is or came from, or work only once. */
    private static final List<String> NOT_SETTINGS = List.of("clusterRef", "cloneFrom", "restoreFrom", "promotion");

    /** Returns the stored spec with the present settings of its Volume in the label. The source stays, once the volume is complete. */
    static VolumeSpec save(VolumeSpec stored, Volume resource, StorageCluster cluster) {
        Optional<Instant> before = read(stored).map(SavedSettings::changedAt);
        // Each attempt to create a volume must send the same spec.
        Instant created = Optional.ofNullable(resource.getMetadata().getCreationTimestamp())
                .map(Instant::parse)
                .orElse(Instant.EPOCH);
        VolumeSpec saved = save(stored, resource, cluster, before.orElse(created));
        return before.isEmpty() || StoredLabels.get(saved, LABEL).equals(StoredLabels.get(stored, LABEL))
                ? saved
                : save(stored, resource, cluster, Instant.now());
    }

    private static VolumeSpec save(VolumeSpec stored, Volume resource, StorageCluster cluster, Instant changedAt) {
        String wanted = VolumeSource.fingerprint(resource);
        String source = read(stored)
                .flatMap(SavedSettings::source)
                .filter(any -> wanted.isEmpty() || !VolumeRestores.isUnfinished(stored))
                .orElse(wanted);
        ObjectNode spec = JSON.valueToTree(FormerUsers.spec(resource));
        spec.remove(NOT_SETTINGS);
        ObjectNode document = JSON.createObjectNode();
        document.put("uid", resource.getMetadata().getUid())
                .put("source", source)
                .set("spec", spec);
        if (spec.has("policy") || spec.has("s3")) {
            document.put("changedAtMs", changedAt.toEpochMilli());
        }
        if (!source.isEmpty()) {
            document.put("clusterUid", cluster.getMetadata().getUid());
        }
        VolumeMarks.time(resource, VolumeMarks.ACLS_SINCE)
                .ifPresent(time -> document.put("aclsSinceMs", time.toEpochMilli()));
        userLabels(resource)
                .forEach((name, value) -> document.withObjectProperty("labels").put(name, value));
        String text = encode(document);
        while (text.length() > MAX_BYTES) {
            Map.Entry<String, JsonNode> largest = spec.properties().stream()
                    .max(Comparator.comparingInt(
                            field -> field.getValue().toString().length()))
                    .orElseThrow();
            if (document.path("labels").toString().length()
                    > largest.getValue().toString().length()) {
                document.remove("labels");
                document.withArrayProperty("omitted").add("metadata.labels");
            } else {
                document.withArrayProperty("omitted").add("spec." + largest.getKey());
                spec.remove(largest.getKey());
            }
            text = encode(document);
        }
        return StoredLabels.set(stored, LABEL, Optional.of(text));
    }

    /** Returns a spec that has only the {@link #policy} and the S3 settings. */
    io.moorage.crds.VolumeSpec rules(String volume) {
        return VolumeSpecBuilder.builder().policy(policy(volume)).s3(s3In(spec)).build();
    }

    /** Reads the field s3 of a spec, without the fields of a later release. */
    static @Nullable S3Settings s3In(JsonNode spec) {
        try {
            return spec.has("s3")
                    ? JSON.reader()
                            .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                            .treeToValue(spec.get("s3"), S3Settings.class)
                    : null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the policy that the Volume had, or one that denies everything if it was too large to be saved. */
    @Nullable
    String policy(String volume) {
        return omitted.contains("spec.policy")
                ? PolicyText.denyingAll(volume)
                : spec.path("policy").textValue();
    }

    /** Whether the Volume had ACLs on, or that is not known. */
    boolean mayHaveAcls() {
        return spec.at("/s3/acls").isObject() || uid.isEmpty() || omitted.contains("spec.s3");
    }

    /** Labels with a prefix, such as example.org/name, belong to tools by Kubernetes' convention. */
    static Map<String, String> userLabels(Volume resource) {
        Map<String, String> labels = new TreeMap<>(CustomResources.labels(resource));
        labels.keySet().removeIf(name -> name.contains("/"));
        return labels;
    }

    /** Whether two stored specs differ in more than this label. */
    static boolean differBesidesLabel(VolumeSpec one, VolumeSpec other) {
        return !StoredLabels.set(one, LABEL, Optional.empty()).equals(StoredLabels.set(other, LABEL, Optional.empty()));
    }

    /** Reads the label; empty if there is none or it is unreadable. */
    static Optional<SavedSettings> read(VolumeSpec stored) {
        return StoredLabels.get(stored, LABEL).flatMap(text -> {
            try {
                JsonNode document = decode(text);
                Map<String, String> labels = new TreeMap<>();
                document.path("labels")
                        .properties()
                        .forEach(label ->
                                labels.put(label.getKey(), label.getValue().asText()));
                return Optional.of(new SavedSettings(
                        document.path("uid").asText(),
                        document.withObjectProperty("spec"),
                        labels,
                        document.path("omitted")
                                .valueStream()
                                .map(JsonNode::asText)
                                .toList(),
                        Optional.ofNullable(document.path("source").textValue()),
                        document.path("clusterUid").asText(),
                        Instant.ofEpochMilli(document.path("aclsSinceMs").asLong()),
                        Instant.ofEpochMilli(document.path("changedAtMs").asLong())));
            } catch (IOException | IllegalArgumentException | UnsupportedOperationException e) {
                LOG.warn("volume {}: cannot read its label {}", stored.getName(), LABEL, e);
                return Optional.empty();
            }
        });
    }

    /** Returns what the storage nodes know about a volume without the label, which earlier releases did not write. */
    static SavedSettings derive(io.moorage.protocol.v1.Volume volume) {
        ObjectNode spec = OldResources.specOf(volume);
        return new SavedSettings("", spec, Map.of(), List.of(), Optional.empty(), "", Instant.EPOCH, Instant.EPOCH);
    }

    private static String encode(JsonNode document) {
        String text = document.toString();
        byte[] plain = text.getBytes(UTF_8);
        if (plain.length <= MAX_PLAIN_BYTES) {
            return text;
        }
        ByteArrayOutputStream deflated = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(deflated)) {
            out.write(plain);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Base64.getEncoder().encodeToString(deflated.toByteArray());
    }

    private static JsonNode decode(String text) throws IOException {
        if (text.startsWith("{")) {
            return JSON.readTree(text);
        }
        try (InputStream in = new InflaterInputStream(
                new ByteArrayInputStream(Base64.getDecoder().decode(text)))) {
            return JSON.readTree(in.readNBytes(MAX_INFLATED_BYTES));
        }
    }
}
