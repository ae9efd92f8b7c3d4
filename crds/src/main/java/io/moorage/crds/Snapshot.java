package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.crd.generator.annotation.AdditionalSelectableField;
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
import io.moorage.crds.CommonTypes.Reference;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** A read-only copy of a volume at one moment, or of each volume of a cluster. */
@Group(Moorage.GROUP)
@Version(Moorage.VERSION)
@Plural("snapshots")
@Singular("snapshot")
@ShortNames("msnap")
@Categories(Moorage.CATEGORY)
@JsonClassDescription(
        "A read-only copy of a Volume at one moment, or of each Volume of a StorageCluster. Creating it is instant, and it takes no space until the Volume changes.")
@AdditionalPrinterColumn(name = "Volume", jsonPath = ".spec.volumeRef.name", type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(name = "Cluster", jsonPath = ".status.cluster", type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "ReadyToUse",
        jsonPath = ".status.readyToUse",
        type = AdditionalPrinterColumn.Type.BOOLEAN)
@AdditionalPrinterColumn(
        name = "RestoreSize",
        jsonPath = ".status.restoreSize",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Expires",
        jsonPath = ".status.expirationTime",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Version",
        jsonPath = ".status.version",
        type = AdditionalPrinterColumn.Type.INTEGER,
        priority = 1)
@AdditionalPrinterColumn(
        name = "Age",
        jsonPath = ".metadata.creationTimestamp",
        type = AdditionalPrinterColumn.Type.DATE)
@AdditionalSelectableField(jsonPath = ".spec.volumeRef.name")
public class Snapshot extends MoorageResource<Snapshot.SnapshotSpec, Snapshot.SnapshotStatus> implements Namespaced {
    private static final long serialVersionUID = 1L;

    /** Desired state of a Snapshot. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value = "has(self.volumeRef) != has(self.clusterRef)",
            message = "must have exactly one of volumeRef and clusterRef")
    @ValidationRule(
            value = "has(self.clusterRef) == has(oldSelf.clusterRef)",
            message = "cannot change between volumeRef and clusterRef: make a new Snapshot")
    public record SnapshotSpec(
            @JsonPropertyDescription("Volume of which to take the snapshot. Cannot be changed.")
            @ValidationRule(value = ValidationRules.IMMUTABLE, message = "cannot be changed: make a new Snapshot")
            Reference volumeRef,

            @JsonPropertyDescription(
                    "StorageCluster of whose Volumes to take the snapshot, one after the other. It covers the Volumes that exist when it becomes Ready. Cannot be changed.")
            @ValidationRule(value = ValidationRules.IMMUTABLE, message = "cannot be changed: make a new Snapshot")
            Reference clusterRef,

            @JsonPropertyDescription(
                    "Time after which the Snapshot is deleted. If omitted, it is kept until it is deleted by hand.")
            @Size(max = 32)
            @ValidationRule(
                    value = ValidationRules.IS_DURATION
                            + " && duration(self) >= duration('1m') && duration(self) <= duration('87600h')",
                    message = "must be a duration from 1m to 87600h, such as 720h")
            String expireAfter) {}

    /** Observed state of a Snapshot, written by the operator. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record SnapshotStatus(
            @JsonPropertyDescription("metadata.generation of the spec that the operator processed last.")
            Long observedGeneration,

            @JsonPropertyDescription(
                    "Conditions of the types Ready, Progressing (the operator is changing something) and Degraded (it works, but differs from the spec).")
            List<Condition> conditions,

            @JsonPropertyDescription("Whether the snapshot exists and can be read.")
            Boolean readyToUse,

            @JsonPropertyDescription(
                    "Version of the volume in the snapshot: the position in the Raft log at which it was taken. Absent with spec.clusterRef, as are group and volumeId.")
            Long version,

            @JsonPropertyDescription("Name of the StorageCluster that stores the snapshot.")
            String cluster,

            @JsonPropertyDescription("Id of the Raft group that holds the snapshot, a UUID.")
            String group,

            @JsonPropertyDescription("Id of the volume in that group.")
            Long volumeId,

            @JsonPropertyDescription("Sum of the sizes of all entries in the snapshot.")
            Quantity restoreSize,

            @JsonPropertyDescription("Number of files, objects, keys and directories in the snapshot.")
            Long entries,

            @JsonPropertyDescription("When the snapshot was taken; with spec.clusterRef, that of the first Volume.")
            String creationTime,

            @JsonPropertyDescription("When the Snapshot will be deleted. Absent if it does not expire.")
            String expirationTime) {
        public SnapshotStatus {
            conditions = conditions == null ? List.of() : List.copyOf(conditions);
        }
    }
}
