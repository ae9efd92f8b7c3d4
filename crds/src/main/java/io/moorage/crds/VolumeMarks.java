package io.moorage.crds;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Annotations and reasons of conditions by which API servers and the operator tell each other about the settings of a Volume. */
@NullMarked
public final class VolumeMarks {
    /** Reason of the condition Degraded: spec.versioning is Disabled, but the volume keeps versions. */
    public static final String VERSIONS_KEPT = "VersionsKept";

    /** Reason of the condition Degraded: the storage nodes refuse the settings. */
    public static final String SETTINGS_REFUSED = "SettingsRefused";

    /**
     * Annotation that an API server writes: the fields of the spec that the request named, separated by commas. The spec cannot tell a
     * default that was chosen from one that was filled in.
     */
    public static final String CHOSEN_SETTINGS = "moorage.io/chosen-settings";

    /** Annotation that the operator writes: the fields that come from the deleted Volume whose data this one adopted. */
    public static final String INHERITED_SETTINGS = "moorage.io/inherited-settings";

    /** Annotation that the operator writes: a JSON merge patch with the settings of that deleted Volume that open or delete data. */
    public static final String LEFT_OUT_SETTINGS = "moorage.io/left-out-settings";

    /** Annotation that the operator writes: the ACLs that objects got before this time, in a deleted Volume, have no effect. */
    public static final String ACLS_SINCE = "moorage.io/acls-since";

    /** Annotation that the operator writes: when the storage nodes created the volume, which may be long before this resource. */
    public static final String DATA_SINCE = "moorage.io/data-since";

    /**
     * Annotation: if "true", a new Volume that adopts the data of a deleted one gets all its settings. If "false", it gets none except
     * Object Lock, and a clone or restore gets no Deny, default encryption or Block Public Access of its source.
     */
    public static final String INHERIT_SETTINGS = "moorage.io/inherit-settings";

    /** Value of {@link #INHERIT_SETTINGS}: the Volume inherits how the data is stored and kept, but no rule besides Object Lock and each Deny. */
    public static final String STORAGE_ONLY = "storage";

    /** Annotation: the name of the Import that fills the Volume. While it is there, nothing else can write to the volume. */
    public static final String IMPORT = "moorage.io/import";

    /** Annotation that the operator writes: ENDPOINT/BUCKET from which an Import fills the Volume, or has filled it. */
    public static final String IMPORTED_FROM = "moorage.io/imported-from";

    /** Label of the resources of a claim: the name of the CSI driver that manages them. */
    public static final String CSI_DRIVER = "moorage.io/csi-driver";

    /** Annotation that the operator writes: NAMESPACE/NAME of a PersistentVolumeClaim that is bound to the Volume. It prevents deletion. */
    public static final String BOUND_CLAIM = "moorage.io/bound-claim";

    /** Annotation that the operator writes: a Snapshot of the Volume that stands for a VolumeSnapshot. It prevents deletion. */
    public static final String BOUND_SNAPSHOT = "moorage.io/bound-snapshot";

    /** Annotation of a Volume that the CSI driver has created: NAMESPACE/NAME of its present claim, or else of its last one. */
    public static final String CLAIM = "moorage.io/claim";

    /** Annotation of the Volume and the StorageUser of a BucketClaim, and label of its stored volume: NAMESPACE/NAME/UID-OF-THE-NAMESPACE. */
    public static final String CLAIMED_BY = "moorage.io/claimed-by";

    /** Annotation: if "true", the Volume can be deleted although a claim or a VolumeSnapshot needs it. */
    public static final String ALLOW_DELETION = "moorage.io/allow-deletion";

    /** Annotation that the operator writes: the PersistentVolume for whose reclaim policy it has changed spec.deletionPolicy to Retain. */
    public static final String RETAINED_FOR = "moorage.io/retained-for";

    /** Reason of the condition Degraded: the cluster cannot hold the code that spec.erasureCoding asks for. */
    public static final String CODE_REFUSED = "ErasureCodeRefused";

    /** The settings that {@link #LEFT_OUT_SETTINGS} may have, as JSON pointers, with their names in messages. */
    private static final List<Map.Entry<String, String>> LEFT_OUT = List.of(
            Map.entry("/spec/policy", "the Allow statements of its policy"),
            Map.entry("/spec/s3/acls", "its ACLs"),
            Map.entry("/spec/s3/owner", "its owner"),
            Map.entry("/spec/lifecycle", "its expiry rules"),
            Map.entry("/spec/deletionPolicy", "its deletionPolicy Delete"));

    private static final ObjectMapper JSON = new ObjectMapper();

    private VolumeMarks() {}

    /** Returns the time in an annotation; empty if there is none. A time that cannot be read is taken for the creation of the Volume. */
    public static Optional<Instant> time(Volume volume, String annotation) {
        return Optional.ofNullable(volume.getMetadata().getAnnotations())
                .map(annotations -> annotations.get(annotation))
                .flatMap(text -> parseTime(text)
                        .or(() -> Optional.ofNullable(volume.getMetadata().getCreationTimestamp())
                                .map(Instant::parse)));
    }

    /** Returns empty if the text of an annotation is no time. */
    public static Optional<Instant> parseTime(String text) {
        try {
            return Optional.of(Instant.parse(text));
        } catch (DateTimeParseException _) {
            return Optional.empty();
        }
    }

    /** Names the settings in a value of {@link #LEFT_OUT_SETTINGS} for people; none if it is malformed. */
    public static List<String> describeLeftOut(String annotation) {
        try {
            JsonNode patch = JSON.readTree(annotation);
            return LEFT_OUT.stream()
                    .filter(setting -> !patch.at(setting.getKey()).isMissingNode())
                    .map(Map.Entry::getValue)
                    .toList();
        } catch (JsonProcessingException e) {
            return List.of();
        }
    }
}
