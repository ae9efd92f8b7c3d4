package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.generator.annotation.Default;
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
import io.moorage.crds.VolumeSpec.RestoreSource;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** One restore of a backup into a volume that exists. */
@Group(Moorage.GROUP)
@Version(Moorage.VERSION)
@Plural("restores")
@Singular("restore")
@ShortNames("mres")
@Categories(Moorage.CATEGORY)
@JsonClassDescription(
        "Writes the files of a backup that differ into an existing Volume, once. Each file is replaced atomically; the restore as a whole is not atomic. The former state stays as the snapshot before-NAME. Deleting the Restore stops it, and undoes nothing.")
@ValidationRule(value = "size(self.metadata.name) <= 56", message = "metadata.name must have at most 56 characters")
@AdditionalPrinterColumn(name = "Volume", jsonPath = ".spec.volumeRef.name", type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(name = "Backup", jsonPath = ".status.backupTime", type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Ready",
        jsonPath = ".status.conditions[?(@.type==\"Ready\")].status",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Reason",
        jsonPath = ".status.conditions[?(@.type==\"Ready\")].reason",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(name = "Undo", jsonPath = ".status.undoSnapshot", type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Age",
        jsonPath = ".metadata.creationTimestamp",
        type = AdditionalPrinterColumn.Type.DATE)
public class Restore extends MoorageResource<Restore.RestoreSpec, Restore.RestoreStatus> implements Namespaced {
    private static final long serialVersionUID = 1L;

    /** Desired state of a Restore. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(value = ValidationRules.IMMUTABLE, message = "cannot be changed: make a new Restore")
    public record RestoreSpec(
            @JsonPropertyDescription("Volume to write to. It must exist already, and must not be a standby.") @Required
            Reference volumeRef,

            @JsonPropertyDescription("Which backup to restore, and which part of it.") @Required
            RestoreSource source,

            @JsonPropertyDescription(
                    "Whether to delete the files below source.prefix that the backup does not have. They are deleted last, and only if the backup has no damage and lacks no files.")
            @Default("false")
            Boolean delete,

            @JsonPropertyDescription("If true, the status lists what would change, and the volume stays as it is.")
            @Default("false")
            Boolean dryRun,

            @JsonPropertyDescription("Time after which an incomplete Restore is given up.")
            @Default("24h")
            @Size(max = 32)
            @ValidationRule(value = Backup.IS_DEADLINE, message = Backup.DEADLINE_MESSAGE)
            String deadline) {
        public RestoreSpec {
            delete = delete != null && delete;
            dryRun = dryRun != null && dryRun;
            deadline = deadline == null ? "24h" : deadline;
        }
    }

    /** The keys that a Restore treats in the same way. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record RestoredKeys(
            @JsonPropertyDescription("Number of keys.") Long count,

            @JsonPropertyDescription("Up to 1000 of the keys; fewer if they are long.")
            List<String> keys) {
        public RestoredKeys {
            keys = keys == null ? List.of() : List.copyOf(keys);
        }
    }

    /** Observed state of a Restore, written by the operator. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record RestoreStatus(
            @JsonPropertyDescription("metadata.generation of the spec that the operator processed last.")
            Long observedGeneration,

            @JsonPropertyDescription(
                    "Conditions of the types Ready (it ended without errors) and Progressing (it has not ended).")
            List<Condition> conditions,

            @JsonPropertyDescription("Id of the backup that was chosen.")
            String backupId,

            @JsonPropertyDescription("Time of the state in that backup.")
            String backupTime,

            @JsonPropertyDescription("UID of the Volume. A later Volume of the same name is not written to.")
            String volumeUid,

            @JsonPropertyDescription(
                    "Name of the snapshot that is created before the first write. It stays until you delete it. Absent in a dry run.")
            String undoSnapshot,

            @JsonPropertyDescription("Keys that the volume lacked.")
            RestoredKeys added,

            @JsonPropertyDescription("Keys whose content or properties differed from the backup.")
            RestoredKeys overwritten,

            @JsonPropertyDescription("Keys that the backup does not have, if spec.delete is true.")
            RestoredKeys deleted,

            @JsonPropertyDescription(
                    "Keys that were left alone, because they have a lease or a client changed them during the restore.")
            RestoredKeys skipped,

            @JsonPropertyDescription(
                    "Keys that are damaged in the backup, or protected by an object lock. A damaged directory is shown as DIRECTORY/*.")
            RestoredKeys failed,

            @JsonPropertyDescription("Number of keys that were equal to the backup already.")
            Long unchanged,

            @JsonPropertyDescription("When the restore started.")
            String startTime,

            @JsonPropertyDescription("When the restore ended, with or without success. It does not run again.")
            String completionTime) {
        public RestoreStatus {
            conditions = conditions == null ? List.of() : List.copyOf(conditions);
        }
    }
}
