package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Singular;
import io.fabric8.kubernetes.model.annotation.Version;
import io.moorage.crds.CommonTypes.Reference;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One move of buckets and users from another S3 store. */
@NullMarked
@Group(Moorage.GROUP)
@Version(Moorage.VERSION)
@Plural("imports")
@Singular("import")
@ShortNames("mimp")
@Categories(Moorage.CATEGORY)
@JsonClassDescription(
        "Copies the buckets of another S3 store with their versions and settings, and the users of a MinIO. It never writes to that store. It creates Volumes and StorageUsers, so only administrators should be allowed to create it. Deleting it stops it, and a new Import of the same name continues.")
@ValidationRule(value = "size(self.metadata.name) <= 63", message = "metadata.name must have at most 63 characters")
@AdditionalPrinterColumn(
        name = "Source",
        jsonPath = ".spec.source.endpoint",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(name = "Stage", jsonPath = ".spec.stage", type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Ready",
        jsonPath = ".status.conditions[?(@.type==\"Ready\")].status",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Reason",
        jsonPath = ".status.conditions[?(@.type==\"Ready\")].reason",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Age",
        jsonPath = ".metadata.creationTimestamp",
        type = AdditionalPrinterColumn.Type.DATE)
public class Import extends MoorageResource<Import.ImportSpec, Import.ImportStatus> implements Namespaced {
    private static final long serialVersionUID = 1L;

    /** The form of the URL of a source. */
    public static final String ENDPOINT = "^https?://[^/?#@ ]+(/[^?# ]*)?$";

    /** The kinds with which the id of an {@link ImportObstacle} begins. */
    public static final String OBSTACLE_ID = "^(bucket|volume|setting|object|etag|unreadable|user|rights|space):.+$";

    /** Desired state of an Import. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ImportSpec(
            @JsonPropertyDescription("StorageCluster that gets the buckets and users. Cannot be changed.")
            @Required
            @ValidationRule(
                    value = ValidationRules.IMMUTABLE,
                    message = "cannot be changed: make an Import for the other cluster")
            Reference clusterRef,

            @JsonPropertyDescription("The store to read.") @Required
            ImportSource source,

            @JsonPropertyDescription(
                    "How far the import may go. Plan: it only reports what it would copy. Copy: it copies, and follows the changes of the source, while the volumes are read-only. Finish: it compares everything, and then opens the volumes and turns on their rules and the users. Stop all applications that write to the source before you set Finish.")
            @Default("Copy")
            ImportStage stage,

            @JsonPropertyDescription("Names of the buckets to copy. If omitted, all that the credentials can list.")
            @Size(max = 1000)
            List<@Size(min = 1, max = 255) String> buckets,

            @JsonPropertyDescription("Other names for buckets, or for the beginning of some keys.") @Size(max = 1000)
            List<ImportRename> rename,

            @JsonPropertyDescription(
                    "Ids of the obstacles that you accept, as status.obstacles lists them. A final * stands for any text. bucket:NAME and user:KEY also leave out a bucket or a key that could be imported.")
            @Size(max = 1000)
            List<@Pattern(OBSTACLE_ID) @Size(max = 2048) String> skip,

            @JsonPropertyDescription(
                    "Whether the import follows a bucket that has lost nine tenths of its objects since they were copied. Otherwise it deletes none of them, and waits.")
            @Default("false")
            Boolean allowMassDeletion) {

        public ImportSpec {
            stage = stage == null ? ImportStage.COPY : stage;
            buckets = buckets == null ? List.of() : List.copyOf(buckets);
            rename = rename == null ? List.of() : List.copyOf(rename);
            skip = skip == null ? List.of() : List.copyOf(skip);
            allowMassDeletion = allowMassDeletion != null && allowMassDeletion;
        }
    }

    /** A store with the S3 API. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ImportSource(
            @JsonPropertyDescription(
                    "URL of the store, without a bucket, such as https://minio.example.org:9000. Cannot be changed.")
            @Required
            @Size(min = 1, max = 512)
            @Pattern(ENDPOINT)
            @ValidationRule(
                    value = ValidationRules.IMMUTABLE,
                    message = "cannot be changed: make an Import for the other store")
            String endpoint,

            @JsonPropertyDescription(
                    "Secret with the entries accessKeyId and secretAccessKey, and sessionToken if they are temporary. An entry ca.crt has the CA certificates of the store. The users of a MinIO need the key of its administrator.")
            @Required
            Reference credentialsSecretRef) {}

    /** How far an import may go. */
    public enum ImportStage {
        @JsonProperty("Plan")
        PLAN,
        @JsonProperty("Copy")
        COPY,
        @JsonProperty("Finish")
        FINISH
    }

    /** Another name for a bucket or a prefix. */
    @ValidationRule(
            value = "self.from.contains('/') == self.to.contains('/')",
            message = "from and to must both be BUCKET, or both BUCKET/PREFIX")
    public record ImportRename(
            @JsonPropertyDescription("BUCKET or BUCKET/PREFIX in the source.") @Required @Size(min = 1, max = 1024)
            String from,

            @JsonPropertyDescription(
                    "Name of the Volume, or BUCKET/PREFIX with the same bucket and the prefix that the keys get instead.")
            @Required
            @Size(min = 1, max = 1024)
            String to) {}

    /** What the source has, as of the plan or the last pass. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ImportContents(
            @JsonPropertyDescription("Number of buckets.") long buckets,

            @JsonPropertyDescription("Number of current objects.")
            long objects,

            @JsonPropertyDescription("Number of all versions and delete markers.")
            long versions,

            @JsonPropertyDescription("Sum of the sizes of all versions.")
            long bytes,

            @JsonPropertyDescription("Number of access keys.")
            long users,

            @JsonPropertyDescription(
                    "Number of versions that the lifecycle rules expire as soon as the import is finished.")
            long expiringVersions,

            @JsonPropertyDescription("Sum of the sizes of these versions.")
            long expiringBytes) {}

    /** Observed state of an Import, written by the operator. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ImportStatus(
            @JsonPropertyDescription("metadata.generation of the spec that the operator processed last.") @Nullable
            Long observedGeneration,

            @JsonPropertyDescription(
                    "Conditions of the types Ready (it has reached spec.stage) and Progressing (it is working towards that).")
            List<Condition> conditions,

            @JsonPropertyDescription("What the source has, as of the plan or the last pass.") @Nullable
            ImportContents contents,

            @JsonPropertyDescription("Names of the first 1000 Volumes that the import fills.")
            List<String> volumes,

            @JsonPropertyDescription("The first 100 obstacles for which the import waits, and none that is skipped.")
            List<ImportObstacle> obstacles,

            @JsonPropertyDescription("Number of all these obstacles.") @Nullable
            Long obstacleCount,

            @JsonPropertyDescription("The first 100 obstacles that spec.skip accepts.")
            List<ImportObstacle> skipped,

            @JsonPropertyDescription("Number of all skipped obstacles.") @Nullable
            Long skippedCount,

            @JsonPropertyDescription("Up to 100 sentences about what behaves differently after the import.")
            List<String> notes,

            @JsonPropertyDescription(
                    "When the last pass found the volumes equal to the buckets. No object changes afterwards.")
            @Nullable
            String verificationTime,

            @JsonPropertyDescription("When the import ended. It does not run again.") @Nullable
            String completionTime) {

        public ImportStatus {
            conditions = conditions == null ? List.of() : List.copyOf(conditions);
            volumes = volumes == null ? List.of() : List.copyOf(volumes);
            obstacles = obstacles == null ? List.of() : List.copyOf(obstacles);
            skipped = skipped == null ? List.of() : List.copyOf(skipped);
            notes = notes == null ? List.of() : List.copyOf(notes);
        }
    }
}
