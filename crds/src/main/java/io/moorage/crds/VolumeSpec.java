package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Quantity;
import io.moorage.crds.BucketTypes.CorsRule;
import io.moorage.crds.BucketTypes.LifecycleRule;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.CommonTypes.BackupRepository;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.CommonTypes.RateLimitSpec;
import io.moorage.crds.CommonTypes.Reference;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** Desired state of a Volume. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(
        value =
                "!has(oldSelf.objectLock) || !oldSelf.objectLock.enabled || has(self.objectLock) && self.objectLock.enabled",
        message = "cannot be disabled: versions may be locked",
        fieldPath = ".objectLock",
        reason = "FieldValueForbidden")
@ValidationRule(
        value = "!has(self.objectLock) || !self.objectLock.enabled || self.versioning == 'Enabled'",
        message = "must be Enabled while objectLock is enabled",
        fieldPath = ".versioning")
@ValidationRule(
        value = "!has(self.cloneFrom) || !has(self.restoreFrom)",
        message = "cannot be combined with restoreFrom: remove one of them",
        fieldPath = ".cloneFrom")
@ValidationRule(
        value = "!has(self.cloneFrom) || self.isolation == 'Shared'",
        message = "must be Shared for a clone, which is in the Raft group of its source",
        fieldPath = ".isolation")
@ValidationRule(
        value = "!has(self.role) || self.role != 'Standby' || has(self.replicateTo)",
        message = "must name the other site while role is Standby",
        fieldPath = ".replicateTo")
@ValidationRule(
        value = "!has(oldSelf.mountable) || !oldSelf.mountable || has(self.mountable) && self.mountable",
        message = "cannot be turned off: clone the volume into one that is not mountable",
        fieldPath = ".mountable",
        reason = "FieldValueForbidden")
public record VolumeSpec(
        @JsonPropertyDescription("StorageCluster that stores the volume. Cannot be changed.")
        @Required
        @ValidationRule(
                value = ValidationRules.IMMUTABLE,
                message = "cannot be changed: make a Volume in the other cluster and copy the data")
        Reference clusterRef,

        @JsonPropertyDescription(
                "Quota for the sum of the sizes of all entries. Writes above it fail with status 507. If omitted, only the disks limit the volume. Can be raised but not lowered.")
        @ValidationRule(
                value = "isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('1Mi')) >= 0",
                message = "must be a quantity of at least 1Mi, such as 100Gi")
        @ValidationRule(
                value = ValidationRules.GROWS,
                message = "cannot shrink: sizes only grow",
                messageExpression =
                        "'cannot shrink from ' + string(oldSelf) + ' to ' + string(self) + ': sizes only grow'")
        Quantity size,

        @JsonPropertyDescription(
                "Quota for the number of files, objects, keys, directories, kept versions and delete markers; and apart from them, of unfinished uploads. Writes above it fail with status 507. If omitted, there is no limit.")
        @Min(1)
        Long maxEntries,

        @JsonPropertyDescription(
                "Rate limits for all clients of the volume together, over REST, S3 and keys. Each API server allows the whole rate. If omitted, there are none.")
        RateLimitSpec rateLimits,

        @JsonPropertyDescription(
                "Number of storage nodes that store the data. 3 tolerate the loss of 1 node, 5 of 2. An even number would tolerate no more than the odd number below it. Can change while the volume is in use.")
        @Default("3")
        @Min(1)
        @Max(7)
        @ValidationRule(value = "self % 2 == 1", message = "must be odd: 1, 3, 5 or 7")
        Integer replicas,

        @JsonPropertyDescription(
                "Consistency of requests that do not choose another one. Writes always wait for a majority. Quorum: reads are linearizable, and the leader answers them at once while its lease lasts. Strong: reads are linearizable without relying on a clock, because the leader asks a majority each time. Eventual: any replica answers, and may be behind.")
        @Default("Quorum")
        Consistency consistency,

        @JsonPropertyDescription(
                "Shared: the volume shares a Raft group with others, which costs almost nothing. Dedicated: it has a Raft group of its own, so that the load of others does not slow it down. Cannot be changed.")
        @Default("Shared")
        @ValidationRule(
                value = ValidationRules.IMMUTABLE,
                message = "cannot be changed: make a new Volume with the other isolation and copy the data")
        Isolation isolation,

        @JsonPropertyDescription(
                "Compression of files above 64 KiB. Data that does not shrink is stored as it is. After a change, existing data is rewritten at the pace of spec.rebalancing of the StorageCluster. Smaller files and keys are always compressed.")
        @Default("Lz4")
        Compression compression,

        @JsonPropertyDescription("Level of the compression, and files that it leaves out.")
        CompressionOptions compressionOptions,

        @JsonPropertyDescription(
                "Whether equal pieces of data are stored only once. When it is turned on, existing files above 64 KiB are rewritten.")
        @Default("false")
        Boolean deduplication,

        @JsonPropertyDescription(
                "Replaces the copies of older data by shards, each on another storage node. k+m, such as 4+2, takes (k+m)/k times the size, needs k+m nodes, and survives m lost disks. Auto chooses 2+2, 3+2 or 4+2 by the nodes and zones. Names, and data below 256 KiB, keep their copies. Can change while the volume is in use; Off restores the copies. If omitted, Off.")
        @Size(max = 16)
        @ValidationRule(
                value = "self.matches(r'^(Auto|Off|[2-8][+][12])$')",
                message = "must be Auto, Off in quotes, or k+m with k from 2 to 8 and m 1 or 2, such as 4+2")
        String erasureCoding,

        @JsonPropertyDescription(
                "Encrypts contents, names and metadata on the disks (AES-256-GCM). The volume gets a Raft group of its own, and its clones share its key. Can be added while the volume is in use. A volume that leaves a shared group for it gets its own copy of the data that it shares with a source or with clones. A clone of an encrypted volume keeps the key of its source while that Volume exists. Removing it decrypts the volume and its clones.")
        Encryption encryption,

        @JsonPropertyDescription(
                "Moves data that is seldom used to an object store; it stays readable. If omitted, all data is on the storage nodes: removing the field recalls it.")
        TierTypes.Tiering tiering,

        @JsonPropertyDescription(
                "How long every earlier state of the volume can be read and restored. Replaced and deleted data keeps its space for that long, and does not count towards size. The data of a deleted Volume also stays at least that long. If omitted, the volume keeps the window that it has; a new volume has none. 0s closes the window and discards its history.")
        @Size(max = 32)
        @ValidationRule(
                value = ValidationRules.IS_DURATION
                        + " && duration(self) >= duration('0s') && duration(self) <= duration('8760h')",
                message = "must be a duration from 0s to 8760h, such as 24h")
        String historyWindow,

        @JsonPropertyDescription("How much of the change feed is kept for clients that watch the volume.")
        ChangeFeed changes,

        @JsonPropertyDescription(
                "What happens to versions of files, objects and keys that are replaced or deleted. Disabled: they are discarded. Enabled: they are kept, and S3 clients can list, read and restore them. Suspended: those that were written while versioning was enabled are kept. Cannot become Disabled again while versions are kept.")
        @Default("Disabled")
        Versioning versioning,

        @JsonPropertyDescription(
                "Whether the volume can be mounted. Its keys then form a tree: directories have entries, and a name is either a file or a directory. Can be turned on while the volume is in use, but not off again. If omitted, false.")
        Boolean mountable,

        @JsonPropertyDescription(
                "Protects versions from being deleted or replaced before a date (S3 Object Lock). If omitted, versions cannot be locked.")
        ObjectLocking objectLock,

        @JsonPropertyDescription("Deletes objects, versions and incomplete uploads by their age.") @Size(max = 1000)
        List<LifecycleRule> lifecycle,

        @JsonPropertyDescription(
                "Which web sites may access the volume over S3 from their scripts (CORS). The first rule that matches applies. If omitted, none.")
        @Size(max = 100)
        List<CorsRule> cors,

        @JsonPropertyDescription(
                "Bucket policy of S3: a JSON document that allows or denies actions to users, for every API. It takes precedence over the grants of StorageUsers. While it is not valid, it denies everything.")
        @Size(max = 20_480)
        @ValidationRule(value = "self.startsWith('{')", message = "must be a JSON document that begins with {")
        String policy,

        @JsonPropertyDescription("Settings of the volume as an S3 bucket.")
        S3Settings s3,

        @JsonPropertyDescription(
                "Second site to which the volume sends its changes, asynchronously, while it is the primary. Removing the field leaves the target as it is; adding it again copies everything.")
        SiteTypes.ReplicateTo replicateTo,

        @JsonPropertyDescription(
                "Primary: clients can write. Standby: the volume is read-only and follows the other site. Changing to Standby demotes the volume; changing to Primary also needs promotion. If omitted, Primary.")
        SiteTypes.VolumeRole role,

        @JsonPropertyDescription(
                "Permits a standby to become the primary. Each value works once, and may stay in the resource.")
        SiteTypes.Promotion promotion,

        @JsonPropertyDescription(
                "Creates and deletes snapshots by a schedule. If omitted, spec.snapshots of the StorageCluster applies.")
        SnapshotSchedule snapshots,

        @JsonPropertyDescription(
                "Backup from which the volume is filled when it is created. It serves requests when the restore is complete. Its policy gets each Deny of the saved volume, and it gets the versioning and Object Lock that the saved versions need. If the cluster has other data of this name, nothing is restored, and the Volume is not Ready.")
        RestoreSource restoreFrom,

        @JsonPropertyDescription(
                "State of another volume with which this one begins. Both share the bytes of files above 64 KiB, and are independent otherwise. The clone serves requests at once, while its records are copied. Its policy gets each Deny of the source. If the cluster has other data of this name, nothing is cloned, and the Volume is not Ready. Can be removed but not changed.")
        @ValidationRule(
                value = ValidationRules.IMMUTABLE,
                message = "cannot be changed: make a new Volume for another clone")
        CloneSource cloneFrom,

        @JsonPropertyDescription(
                "What happens to the data when the Volume is deleted. Retain: the data stays in the cluster, and a new Volume of the same name adopts it. Delete: the storage nodes delete the data after spec.keepDeletedFor of the StorageCluster; until then a new Volume of the same name adopts it, too. A Volume does not inherit Delete. An empty volume is deleted at once.")
        @Default("Retain")
        DeletionPolicy deletionPolicy) {
    public VolumeSpec {
        replicas = replicas == null ? 3 : replicas;
        consistency = consistency == null ? Consistency.QUORUM : consistency;
        isolation = isolation == null ? Isolation.SHARED : isolation;
        compression = compression == null ? Compression.LZ4 : compression;
        deduplication = deduplication == null ? false : deduplication;
        versioning = versioning == null ? Versioning.DISABLED : versioning;
        lifecycle = lifecycle == null ? List.of() : List.copyOf(lifecycle);
        cors = cors == null ? List.of() : List.copyOf(cors);
        deletionPolicy = deletionPolicy == null ? DeletionPolicy.RETAIN : deletionPolicy;
    }

    /** Default consistency of requests. */
    public enum Consistency {
        /** Linearizable reads. */
        @JsonProperty("Strong")
        STRONG,
        /** Linearizable reads that rely on the leader's lease. */
        @JsonProperty("Quorum")
        QUORUM,
        /** Reads come from any replica and may be out of date. */
        @JsonProperty("Eventual")
        EVENTUAL
    }

    /** Whether a volume shares its Raft group. */
    public enum Isolation {
        /** Shares a group with other volumes. */
        @JsonProperty("Shared")
        SHARED,
        /** Has a group of its own. */
        @JsonProperty("Dedicated")
        DEDICATED
    }

    /** Details of the compression. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record CompressionOptions(
            @JsonPropertyDescription(
                    "Level of Zstd. Higher levels save more space, and make writes much slower. If omitted, 1.")
            @Min(1)
            @Max(19)
            Integer level,

            @JsonPropertyDescription("Files that are smaller are not compressed.")
            @ValidationRule(
                    value =
                            "isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('64Ki')) >= 0 && quantity(string(self)).compareTo(quantity('4Mi')) <= 0",
                    message = "must be a quantity from 64Ki to 4Mi, such as 1Mi")
            Quantity minSize,

            @JsonPropertyDescription(
                    "New files of these media types are not compressed, such as application/zip or video/*.")
            @Size(max = 32)
            List<String> excludedMediaTypes) {
        public CompressionOptions {
            excludedMediaTypes = excludedMediaTypes == null ? List.of() : List.copyOf(excludedMediaTypes);
        }
    }

    /** Compression of data, before it is replicated. */
    public enum Compression {
        /** No compression. */
        @JsonProperty("None")
        NONE,
        /** Fast compression. */
        @JsonProperty("Lz4")
        LZ4,
        /** Better but slower compression. */
        @JsonProperty("Zstd")
        ZSTD
    }

    /** Encryption at rest. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value = "has(self.keySecretRef) != has(self.vault)",
            message = "must have exactly one of keySecretRef and vault")
    public record Encryption(
            @JsonPropertyDescription(
                    "Secret whose entry masterKey holds 32 random bytes. They wrap the volume's data key. Without this key the data is lost. An entry previousMasterKey is tried too.")
            Reference keySecretRef,

            @JsonPropertyDescription(
                    "Key of HashiCorp Vault's transit engine that wraps the volume's data key. Without this key the data is lost.")
            VaultTransit vault,

            @JsonPropertyDescription(
                    "Raising this number replaces the data key, and rewrites all data. Lowering it has no effect. If omitted, 1.")
            @Min(1)
            @Max(1_000_000)
            Integer keyGeneration) {}

    /** Limits of a volume's change feed. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ChangeFeed(
            @JsonPropertyDescription(
                    "Maximal number of changes; the oldest ones are dropped. 0 disables the change feed. If omitted, 100000.")
            @Min(0)
            @Max(100_000_000)
            Long maxCount,

            @JsonPropertyDescription(
                    "Maximal size of the overwritten and deleted values that the change feed keeps. Above it, the oldest changes lose their values. If omitted, 64Mi.")
            @ValidationRule(
                    value = "isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('1Ki')) >= 0",
                    message = "must be a quantity of at least 1Ki, such as 64Mi")
            Quantity maxValueSize) {}

    /** Which backup to restore. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record RestoreSource(
            @JsonPropertyDescription("Where the backup is.") @Required
            BackupRepository repository,

            @JsonPropertyDescription(
                    "Name of the volume that was saved. If omitted, the name of the Volume that is restored.")
            @Size(min = 1, max = 63)
            String volume,

            @JsonPropertyDescription(
                    "Time of the wanted state in RFC 3339, such as 2026-12-24T18:00:00Z. The latest backup that is not newer is restored. If omitted, the latest.")
            @Size(min = 1, max = 40)
            @Pattern(ValidationRules.RFC_3339)
            @ValidationRule(value = ValidationRules.TIME_EXISTS, message = ValidationRules.TIME_MESSAGE)
            String at,

            @JsonPropertyDescription(
                    "Restores only a part of the volume. As in a grant, docs covers the key docs and all keys below docs/, and docs* covers all keys that begin with docs. If omitted, all keys.")
            @Size(max = 1024)
            String prefix) {}

    /** Which state of which volume to clone. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(value = "!has(self.snapshot) || !has(self.at)", message = "must not have both snapshot and at")
    public record CloneSource(
            @JsonPropertyDescription("Name of a volume of the same StorageCluster.")
            @Required
            @Size(min = 1, max = 63)
            @ValidationRule(
                    value = "self != 'system'",
                    message = "must not be system, which is the cluster's own volume")
            String volume,

            @JsonPropertyDescription(
                    "Name of a snapshot of that volume, with or without a Snapshot resource. If snapshot and at are omitted, the present state is cloned.")
            @Size(min = 1, max = 253)
            String snapshot,

            @JsonPropertyDescription(
                    "Time within the history window of that volume in RFC 3339, such as 2026-12-24T18:00:00Z.")
            @Size(min = 1, max = 40)
            @Pattern(ValidationRules.RFC_3339)
            @ValidationRule(value = ValidationRules.TIME_EXISTS, message = ValidationRules.TIME_MESSAGE)
            String at) {}

    /** Schedule that creates snapshots. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record SnapshotSchedule(
            @JsonPropertyDescription("When to create a snapshot, as a cron schedule.")
            @Required
            @Size(min = 1, max = 128)
            @ValidationRule(value = ValidationRules.IS_CRON, message = ValidationRules.CRON_MESSAGE)
            String schedule,

            @JsonPropertyDescription("Time zone of the schedule: a name of the IANA database, such as Europe/Berlin.")
            @Default("Etc/UTC")
            @Size(min = 1, max = 64)
            @Pattern("^[A-Za-z0-9_+/-]+$")
            String timeZone,

            @JsonPropertyDescription("If true, no snapshots are created. Existing ones stay until they expire.")
            @Default("false")
            Boolean suspend,

            @JsonPropertyDescription(
                    "Which snapshots of this schedule are kept; the others are deleted. Snapshots that were created by hand are never deleted.")
            @Required
            Retention keep) {
        public SnapshotSchedule {
            timeZone = timeZone == null ? "Etc/UTC" : timeZone;
            suspend = suspend == null ? false : suspend;
        }
    }

    /** Which scheduled snapshots or backups are kept: those that at least one of the fields selects. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value =
                    "(has(self.last) && self.last > 0) || (has(self.hourly) && self.hourly > 0) || (has(self.daily) && self.daily > 0) || (has(self.weekly) && self.weekly > 0) || (has(self.monthly) && self.monthly > 0) || (has(self.yearly) && self.yearly > 0)",
            message = "must keep at least one: set last, hourly, daily, weekly, monthly or yearly above 0")
    public record Retention(
            @JsonPropertyDescription("Number of latest ones to keep.") @Min(0) @Max(1000)
            Integer last,

            @JsonPropertyDescription("Number of hours for which to keep the latest one.") @Min(0) @Max(1000)
            Integer hourly,

            @JsonPropertyDescription("Number of days for which to keep the latest one.") @Min(0) @Max(1000)
            Integer daily,

            @JsonPropertyDescription("Number of weeks for which to keep the latest one.") @Min(0) @Max(520)
            Integer weekly,

            @JsonPropertyDescription("Number of months for which to keep the latest one.") @Min(0) @Max(240)
            Integer monthly,

            @JsonPropertyDescription("Number of years for which to keep the latest one.") @Min(0) @Max(100)
            Integer yearly) {}
}
