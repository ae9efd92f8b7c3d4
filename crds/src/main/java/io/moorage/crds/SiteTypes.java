package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.moorage.crds.CommonTypes.Reference;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** The fields of StorageClusters and Volumes for the replication to a second site. */
public final class SiteTypes {
    private SiteTypes() {}

    /** Another cluster or an object store. Only a StorageCluster names endpoints and Secrets, because API servers can edit Volumes. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value = "has(self.credentialsSecretRef) || has(self.type) && self.type == 'S3'",
            message = "is needed for a site of type Moorage",
            fieldPath = ".credentialsSecretRef")
    @ValidationRule(
            value = "!has(self.addressingStyle) || has(self.type) && self.type == 'S3'",
            message = "is only for a site of type S3",
            fieldPath = ".addressingStyle")
    public record Site(
            @JsonPropertyDescription("Name by which Volumes refer to the site.")
            @Required
            @Size(min = 1, max = 63)
            @Pattern(ValidationRules.DNS_LABEL)
            String name,

            @JsonPropertyDescription(
                    "Moorage: another cluster, whose standby volumes can be promoted. S3: any object store with the S3 API.")
            @Default("Moorage")
            SiteType type,

            @JsonPropertyDescription(
                    "URL of the other cluster's REST API, or of the object store. With http://, data and credentials are not encrypted.")
            @Required
            @Size(min = 1, max = 512)
            @Pattern("^https?://[!-~]+$")
            String endpoint,

            @JsonPropertyDescription("Region of the buckets. Required by some object stores.") @Size(min = 1, max = 64)
            String region,

            @JsonPropertyDescription(
                    "Secret with the entries accessKeyId and secretAccessKey, and ca.crt if no public authority has issued the site's certificate. In another cluster, the user needs an Admin grant for each target volume. Not needed for type S3 with workload identity.")
            Reference credentialsSecretRef,

            @JsonPropertyDescription(CommonTypes.ADDRESSING_STYLE)
            CommonTypes.AddressingStyle addressingStyle) {
        public Site {
            type = type == null ? SiteType.MOORAGE : type;
        }
    }

    /** What runs at a site. */
    public enum SiteType {
        @JsonProperty("Moorage")
        MOORAGE,
        @JsonProperty("S3")
        S3
    }

    /** The declared role of a volume. */
    public enum VolumeRole {
        @JsonProperty("Primary")
        PRIMARY,
        @JsonProperty("Standby")
        STANDBY
    }

    /** Where a primary sends its changes. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ReplicateTo(
            @JsonPropertyDescription("Name of a site in spec.sites of the StorageCluster.")
            @Required
            @Size(min = 1, max = 63)
            @Pattern(ValidationRules.DNS_LABEL)
            String site,

            @JsonPropertyDescription(
                    "Name of the standby volume or of the bucket at that site. It must exist, and be empty at first. If omitted, the name of this Volume.")
            @Size(min = 1, max = 63)
            @Pattern(ValidationRules.DNS_SUBDOMAIN)
            String volume,

            @JsonPropertyDescription(
                    "If false, replication pauses while this volume has less than a tenth of the entries of the target, so that emptying it by mistake does not empty the target. That applies if the target has 1,000 entries or more, or would lose ten files that are older than a week.")
            @Default("false")
            Boolean allowMassDeletion,

            @JsonPropertyDescription(
                    "Refuse writes while the target's latest checkpoint is older than this, such as 30m. A forced promotion waits for as long, so that two sites never both accept writes. Set it at both sites. If omitted, writes never depend on the target.")
            @Size(max = 32)
            @ValidationRule(
                    value = ValidationRules.IS_DURATION
                            + " && duration(self) >= duration('30s') && duration(self) <= duration('24h')",
                    message = "must be a duration from 30s to 24h, such as 30m")
            String maxLag) {
        public ReplicateTo {
            allowMassDeletion = allowMassDeletion != null && allowMassDeletion;
        }
    }

    /** What permits a standby to become the primary. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record Promotion(
            @JsonPropertyDescription(
                    "status.replication.demotionToken of the former primary. It proves that that volume is read-only and that this one has all its writes.")
            @Size(min = 1, max = 64)
            String token,

            @JsonPropertyDescription(
                    "Promotes without a token if it is status.replication.epoch plus 1. Writes after status.replication.checkpointTime are missing then. With replicateTo.maxLag, the promotion waits until the former primary is read-only. Without it, that site accepts writes until one site reaches the other.")
            @Min(1)
            Long forceEpoch,

            @JsonPropertyDescription(
                    "If true, forceEpoch does not wait for replicateTo.maxLag. Set it only if the former primary cannot accept writes, and remove it afterwards.")
            @Default("false")
            Boolean otherSiteIsStopped) {
        public Promotion {
            otherSiteIsStopped = otherSiteIsStopped != null && otherSiteIsStopped;
        }
    }

    /** Observed state of a volume's replication. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ReplicationStatus(
            @JsonPropertyDescription(
                    "Primary, Demoting, Standby, Resyncing, Promoting or Fenced. Only a Primary accepts writes.")
            String role,

            @JsonPropertyDescription("1 for the first primary, and 1 more for each promotion that this site knows of.")
            Long epoch,

            @JsonPropertyDescription(
                    "The target has every write that was acknowledged before this time, by the primary's clock, except for unsentKeys. Absent until the first copy is complete.")
            String checkpointTime,

            @JsonPropertyDescription(
                    "On a primary: upper bound for the age of the oldest write that the target lacks; 0 if it lacks none.")
            Long lagSeconds,

            @JsonPropertyDescription(
                    "On a primary: sum of the sizes of the entries that have changed since checkpointTime.")
            Long lagBytes,

            @JsonPropertyDescription(
                    "On a primary: number of keys that were written or deleted since checkpointTime, or are unsent.")
            Long lagEntries,

            @JsonPropertyDescription(
                    "While replicateTo.maxLag is in force: the primary refuses writes from this time on, unless a later checkpoint arrives.")
            String writableUntil,

            @JsonPropertyDescription("After a demotion: the value for spec.promotion.token at the other site.")
            String demotionToken,

            @JsonPropertyDescription(
                    "Snapshot with the writes that the other site never got, from the latest failback or full copy. It stays until you delete it.")
            String divergedSnapshot,

            @JsonPropertyDescription(
                    "Keys that are missing or outdated at the target, each with its reason: damaged, skipped or refused. At most 100 are named.")
            List<String> unsentKeys,

            @JsonPropertyDescription("On a promoted standby: the keys that were unsent when it took over.")
            List<String> lackedAtPromotion,

            @JsonPropertyDescription("When the latest complete comparison of the replica bucket with the volume began.")
            String comparisonTime,

            @JsonPropertyDescription(
                    "Number of objects that that comparison found missing or different, and had sent again.")
            Long differingObjects) {}
}
