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
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Singular;
import io.fabric8.kubernetes.model.annotation.Version;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.CommonTypes.Reference;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A team's request, in its own namespace, for a bucket or for access to one of its buckets. */
@Group(Moorage.GROUP)
@Version(Moorage.VERSION)
@Plural("bucketclaims")
@Singular("bucketclaim")
@ShortNames("mbc")
@Categories(Moorage.CATEGORY)
@JsonClassDescription(
        "A request from an application's namespace for a bucket, or for access to a bucket of that namespace. The operator writes the key and the addresses to a Secret of the same name.")
@AdditionalPrinterColumn(name = "Bucket", jsonPath = ".status.bucket", type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(name = "Size", jsonPath = ".status.size", type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(name = "Used", jsonPath = ".status.used", type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Ready",
        jsonPath = ".status.conditions[?(@.type==\"Ready\")].status",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Reason",
        jsonPath = ".status.conditions[?(@.type==\"Reconciling\")].reason",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Claimed",
        jsonPath = ".status.share.size",
        type = AdditionalPrinterColumn.Type.STRING,
        priority = 1)
@AdditionalPrinterColumn(
        name = "Limit",
        jsonPath = ".status.share.maxSize",
        type = AdditionalPrinterColumn.Type.STRING,
        priority = 1)
@AdditionalPrinterColumn(
        name = "Age",
        jsonPath = ".metadata.creationTimestamp",
        type = AdditionalPrinterColumn.Type.DATE)
@ValidationRule(
        value = "self.metadata.name.matches(r'^[^.]{1,63}$')",
        message = "metadata.name must have at most 63 characters, and no dot")
@NullMarked
public class BucketClaim extends MoorageResource<BucketClaim.BucketClaimSpec, BucketClaim.BucketClaimStatus>
        implements Namespaced {
    private static final long serialVersionUID = 1L;

    /** Desired state of a BucketClaim. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value = "has(self.size) != has(self.source)",
            message = "must be set for a new bucket, and be left out with source",
            fieldPath = ".size")
    @ValidationRule(
            value = "has(self.source) == has(oldSelf.source)",
            message = "cannot be added or removed: make a new BucketClaim",
            fieldPath = ".source",
            reason = "FieldValueForbidden")
    @ValidationRule(
            value = "!has(self.source) || !self.publicRead && self.deletionPolicy == 'Retain'",
            message =
                    "cannot be combined with publicRead or deletionPolicy Delete, which only the bucket's own claim sets",
            fieldPath = ".source")
    @ValidationRule(
            value = "!has(self.source) || !has(self.cors) && !has(self.lifecycle) && !has(self.versioning)",
            message = "cannot be combined with cors, lifecycle or versioning, which only the bucket's own claim sets",
            fieldPath = ".source")
    public record BucketClaimSpec(
            @JsonPropertyDescription(
                    "StorageCluster that stores the bucket. Its spec.bucketClaims must admit this namespace. Cannot be changed.")
            @Required
            @ValidationRule(
                    value = ValidationRules.IMMUTABLE,
                    message = "cannot be changed: make a BucketClaim for the other cluster")
            ClusterReference clusterRef,

            @JsonPropertyDescription(
                    "Quota of the bucket, whose name is in status.bucket. It counts towards the limit of the namespace. A bucket can grow, but not shrink.")
            // The operator could not compute with a number such as 1e999999999.
            @ValidationRule(
                    value =
                            "string(self).matches(r'^[0-9]{1,18}([.][0-9]{1,3})?([KMGTP]i|[kMGTP])?$') && quantity(string(self)).compareTo(quantity('1Mi')) >= 0",
                    message = "must be a quantity of at least 1Mi without an exponent, such as 10Gi")
            @Nullable
            Quantity size,

            @JsonPropertyDescription("Existing bucket to which this claim gives access, in place of a new bucket.")
            @Nullable
            ClaimSource source,

            @JsonPropertyDescription(
                    "ServiceAccounts of this namespace that sign in with tokens for the audience moorage. If there are any, the Secret has no key.")
            @Size(max = 16)
            List<Reference> serviceAccounts,

            @JsonPropertyDescription(
                    "If true, the objects can be read without credentials, but not listed. The StorageCluster must allow it.")
            @Default("false")
            Boolean publicRead,

            @JsonPropertyDescription(
                    "Which web sites may access the bucket from their scripts (CORS). The first rule that matches applies. If omitted, the key can set these rules over S3.")
            @Size(max = 100)
            @JsonInclude(JsonInclude.Include.NON_NULL)
            @Nullable
            List<BucketTypes.CorsRule> cors,

            @JsonPropertyDescription(
                    "Deletes objects, versions and incomplete uploads by their age. If omitted, the key can set these rules over S3.")
            @Size(max = 100)
            @JsonInclude(JsonInclude.Include.NON_NULL)
            @Nullable
            List<BucketTypes.LifecycleRule> lifecycle,

            @JsonPropertyDescription(
                    "Whether the bucket keeps the versions that are replaced or deleted, as in a Volume. They count towards the size. If omitted, the key can set this over S3.")
            BucketTypes.@Nullable Versioning versioning,

            @JsonPropertyDescription(
                    "What happens to the bucket when the claim is deleted. Retain: the bucket stays and counts towards the limit, and a new claim of the same name gets it. Delete: the same holds for its data until spec.keepDeletedFor of the StorageCluster has passed; an empty bucket is deleted at once.")
            @Default("Retain")
            DeletionPolicy deletionPolicy) {
        public BucketClaimSpec {
            serviceAccounts = serviceAccounts == null ? List.of() : List.copyOf(serviceAccounts);
            publicRead = publicRead != null && publicRead;
            deletionPolicy = deletionPolicy == null ? DeletionPolicy.RETAIN : deletionPolicy;
        }
    }

    /** Reference to a StorageCluster in any namespace. */
    public record ClusterReference(
            @JsonPropertyDescription("Name of the StorageCluster.")
            @Required
            @Size(min = 1, max = 63)
            @Pattern(ValidationRules.DNS_LABEL)
            String name,

            @JsonPropertyDescription("Namespace of the StorageCluster.")
            @Required
            @Size(min = 1, max = 63)
            @Pattern(ValidationRules.DNS_LABEL)
            String namespace) {}

    /** Another claim of the same namespace, and the access to its bucket. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ClaimSource(
            @JsonPropertyDescription(
                    "BucketClaim: one that has a size. PersistentVolumeClaim: one that Moorage's CSI driver has provisioned in the same StorageCluster.")
            @Required
            SourceKind kind,

            @JsonPropertyDescription("Name of that claim. It is in the same namespace.")
            @Required
            @Size(min = 1, max = 253)
            @Pattern(ValidationRules.DNS_SUBDOMAIN)
            String name,

            @JsonPropertyDescription("ReadOnly: read and list. ReadWrite: also write and delete.") @Required
            SourceAccess access,

            @JsonPropertyDescription(
                    "Restricts the access to a part of the bucket, as the prefix of a StorageUser's grant does. If omitted, the access covers all keys.")
            @Size(min = 1, max = 1024)
            @Pattern("^[^\\x00-\\x1f]*$")
            @Nullable
            String prefix) {}

    /** Kind of a {@link ClaimSource}. */
    public enum SourceKind {
        @JsonProperty("BucketClaim")
        BUCKET_CLAIM,
        @JsonProperty("PersistentVolumeClaim")
        PERSISTENT_VOLUME_CLAIM
    }

    /** The levels of {@link StorageUser.Access} that cannot change the settings of a volume. */
    public enum SourceAccess {
        @JsonProperty("ReadOnly")
        READ_ONLY,
        @JsonProperty("ReadWrite")
        READ_WRITE
    }

    /** Observed state of a BucketClaim, written by the operator. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record BucketClaimStatus(
            @JsonPropertyDescription("metadata.generation of the spec that the operator processed last.")
            Long observedGeneration,

            @JsonPropertyDescription("Conditions of the type Ready (the Secret gives access to the bucket).")
            List<Condition> conditions,

            @JsonPropertyDescription("Name of the bucket.") @Nullable
            String bucket,

            @JsonPropertyDescription("The quota that is in effect, such as 10Gi.") @Nullable
            String size,

            @JsonPropertyDescription("Sum of the sizes of the bucket's entries, such as 1.5Gi.") @Nullable
            String used,

            @JsonPropertyDescription("UID of the Secret that the operator has written.") @Nullable
            String secretUid,

            @JsonPropertyDescription("What the whole namespace has of the StorageCluster, and its limits.") @Nullable
            NamespaceShare share) {
        public BucketClaimStatus {
            conditions = conditions == null ? List.of() : List.copyOf(conditions);
        }
    }

    /** What a namespace has claimed of one StorageCluster. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record NamespaceShare(
            @JsonPropertyDescription("Sum of the sizes of all buckets, including the kept ones.")
            String size,

            @JsonPropertyDescription("Limit of size.") String maxSize,

            @JsonPropertyDescription("Number of admitted claims and kept buckets.")
            Integer claims,

            @JsonPropertyDescription("Limit of claims.") Integer maxClaims,

            @JsonPropertyDescription("Buckets whose claims were deleted. Lists the first 100 by name.")
            List<KeptBucket> kept) {
        public NamespaceShare {
            kept = kept == null ? List.of() : List.copyOf(kept);
        }
    }

    /** A bucket without a claim. */
    public record KeptBucket(
            @JsonPropertyDescription("Name of the deleted claim. A new claim of this name gets the bucket.")
            String claim,

            @JsonPropertyDescription("What the bucket counts towards the limit.")
            String size,

            @JsonPropertyDescription(
                    "Whether the data will be deleted after spec.keepDeletedFor of the StorageCluster.")
            Boolean expires) {}
}
