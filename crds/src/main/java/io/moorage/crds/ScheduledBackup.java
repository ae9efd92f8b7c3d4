package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Singular;
import io.fabric8.kubernetes.model.annotation.Version;
import io.moorage.crds.CommonTypes.BackupRepository;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.VolumeSpec.Retention;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** Backups at certain times. */
@Group(Moorage.GROUP)
@Version(Moorage.VERSION)
@Plural("scheduledbackups")
@Singular("scheduledbackup")
@ShortNames("msbak")
@Categories(Moorage.CATEGORY)
@JsonClassDescription(
        "Creates a Backup of each of some Volumes by a schedule, and deletes old ones from the repository. After missed times, only the latest one is run.")
@AdditionalPrinterColumn(name = "Schedule", jsonPath = ".spec.schedule", type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Ready",
        jsonPath = ".status.conditions[?(@.type==\"Ready\")].status",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Last good",
        jsonPath = ".status.lastSuccessfulTime",
        type = AdditionalPrinterColumn.Type.DATE)
@AdditionalPrinterColumn(
        name = "Repository",
        jsonPath = ".spec.repository.url",
        type = AdditionalPrinterColumn.Type.STRING,
        priority = 1)
@AdditionalPrinterColumn(
        name = "Age",
        jsonPath = ".metadata.creationTimestamp",
        type = AdditionalPrinterColumn.Type.DATE)
public class ScheduledBackup
        extends MoorageResource<ScheduledBackup.ScheduledBackupSpec, ScheduledBackup.ScheduledBackupStatus>
        implements Namespaced {
    private static final long serialVersionUID = 1L;

    /** Desired state of a ScheduledBackup. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ScheduledBackupSpec(
            @JsonPropertyDescription("Volumes to copy. If omitted, all in the namespace.") @Size(max = 1000)
            List<Reference> volumes,

            @JsonPropertyDescription("When to make backups, as a cron schedule.")
            @Required
            @Size(min = 1, max = 128)
            @ValidationRule(value = ValidationRules.IS_CRON, message = ValidationRules.CRON_MESSAGE)
            String schedule,

            @JsonPropertyDescription("Time zone of the schedule: a name of the IANA database, such as Europe/Berlin.")
            @Default("Etc/UTC")
            @Size(min = 1, max = 64)
            @Pattern("^[A-Za-z0-9_+/-]+$")
            String timeZone,

            @JsonPropertyDescription("If true, no backups are made. Existing ones stay.") @Default("false")
            Boolean suspend,

            @JsonPropertyDescription(
                    "Which backups of this schedule are kept for each volume. The others are deleted from the repository once a day, except for data that kept backups share.")
            @Required
            Retention keep,

            @JsonPropertyDescription("Where to copy the volumes.") @Required
            BackupRepository repository,

            @JsonPropertyDescription(
                    "Time after which an incomplete Backup fails. The next Backup reuses the data that it has copied.")
            @Default("24h")
            @Size(max = 32)
            @ValidationRule(value = Backup.IS_DEADLINE, message = Backup.DEADLINE_MESSAGE)
            String deadline,

            @JsonPropertyDescription("Largest average rate at which a Backup reads its volume, in bytes per second.")
            @Default("200Mi")
            @ValidationRule(value = Backup.IS_RATE, message = Backup.RATE_MESSAGE)
            Quantity bytesPerSecond,

            @JsonPropertyDescription(
                    "Number of days within which all data of the repository is read back and verified, an equal part each day.")
            @Default("30")
            @Min(1)
            @Max(365)
            Integer verifyDays) {
        public ScheduledBackupSpec {
            volumes = volumes == null ? List.of() : List.copyOf(volumes);
            timeZone = timeZone == null ? "Etc/UTC" : timeZone;
            suspend = suspend == null ? false : suspend;
            deadline = deadline == null ? "24h" : deadline;
            bytesPerSecond = bytesPerSecond == null ? new Quantity("200Mi") : bytesPerSecond;
            verifyDays = verifyDays == null ? 30 : verifyDays;
        }
    }

    /** Observed state of a ScheduledBackup, written by the operator. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ScheduledBackupStatus(
            @JsonPropertyDescription("metadata.generation of the spec that the operator processed last.")
            Long observedGeneration,

            @JsonPropertyDescription(
                    "Conditions of the types Ready (the latest backups of all volumes are complete; absent while a spec from Helm or Flux has no result), Progressing (backups are being made) and Degraded (a backup has failed or lacks files, or the repository has damaged data).")
            List<Condition> conditions,

            @JsonPropertyDescription("When the latest backups were due.")
            String lastScheduleTime,

            @JsonPropertyDescription("When the next backups are due.")
            String nextScheduleTime,

            @JsonPropertyDescription("Scheduled time of the latest run whose backups are all complete.")
            String lastSuccessfulTime,

            @JsonPropertyDescription(
                    "When old backups were last deleted, and a part of the repository was read and verified.")
            String lastMaintenanceTime,

            @JsonPropertyDescription(
                    "Why the latest maintenance has failed, such as which files are damaged. Absent if it has succeeded.")
            String maintenanceFailure,

            @JsonPropertyDescription("Whether maintenanceFailure comes from a run that only extends object locks.")
            Boolean lockExtensionFailed) {
        public ScheduledBackupStatus {
            conditions = conditions == null ? List.of() : List.copyOf(conditions);
        }
    }
}
