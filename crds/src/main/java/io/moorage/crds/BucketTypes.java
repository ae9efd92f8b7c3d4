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
import io.moorage.crds.BucketAccessTypes.BucketAcls;
import io.moorage.crds.BucketAccessTypes.BucketWebsite;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Types of the fields of {@link VolumeSpec} that S3 clients read and write as settings of a bucket. Their limits are those
 * of Amazon S3.
 */
public final class BucketTypes {
    private static final String ONE_WILDCARD = "^[^*]*[*]?[^*]*$";

    private BucketTypes() {}

    /** What happens to versions that are replaced or deleted. */
    public enum Versioning {
        /** They are discarded. */
        @JsonProperty("Disabled")
        DISABLED,
        /** They are kept. */
        @JsonProperty("Enabled")
        ENABLED,
        /** Those written while versioning was enabled are kept. */
        @JsonProperty("Suspended")
        SUSPENDED
    }

    /** Protection of versions from deletion. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value = "self.enabled || !has(self.defaultRetention)",
            message = "needs enabled: true",
            fieldPath = ".defaultRetention")
    public record ObjectLocking(
            @JsonPropertyDescription(
                    "Whether versions can be locked. Needs versioning Enabled. Cannot be disabled again.")
            @Default("false")
            Boolean enabled,

            @JsonPropertyDescription(
                    "Locks each new version of a file whose request does not choose another retention, for every API and mount. If omitted, only requests lock versions.")
            DefaultRetention defaultRetention) {
        public ObjectLocking {
            enabled = enabled == null ? false : enabled;
        }
    }

    /** Lock of new versions. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(value = "has(self.days) != has(self.years)", message = "must have either days or years")
    public record DefaultRetention(
            @JsonPropertyDescription(
                    "Governance: users with a special permission can shorten or remove the lock. Compliance: no user can.")
            @Required
            LockMode mode,

            @JsonPropertyDescription("Length of the lock in days.") @Min(1) @Max(36_500)
            Integer days,

            @JsonPropertyDescription("Length of the lock in years of 365 days.") @Min(1) @Max(100)
            Integer years) {}

    /** Strength of a lock. */
    public enum LockMode {
        /** Users with a special permission can shorten or remove it. */
        @JsonProperty("Governance")
        GOVERNANCE,
        /** No user can shorten or remove it. */
        @JsonProperty("Compliance")
        COMPLIANCE
    }

    /** Deletes objects, versions and incomplete uploads by their age. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value =
                    "has(self.expirationDays) || has(self.expirationDate) || self.expiredObjectDeleteMarker || has(self.noncurrentDays) || has(self.newerNoncurrentVersions) || has(self.abortUploadDays) || has(self.transitions)",
            message =
                    "must delete or move something: set expirationDays, expirationDate, expiredObjectDeleteMarker, noncurrentDays, newerNoncurrentVersions, abortUploadDays or transitions")
    @ValidationRule(
            value =
                    "(has(self.expirationDays) ? 1 : 0) + (has(self.expirationDate) ? 1 : 0) + (self.expiredObjectDeleteMarker ? 1 : 0) <= 1",
            message = "must have at most one of expirationDays, expirationDate and expiredObjectDeleteMarker")
    @ValidationRule(
            value =
                    "!has(self.abortUploadDays) || !(has(self.tags) || has(self.sizeGreaterThan) || has(self.sizeLessThan))",
            message = "cannot be combined with tags, sizeGreaterThan or sizeLessThan, which uploads do not have",
            fieldPath = ".abortUploadDays")
    @ValidationRule(
            value = "!self.expiredObjectDeleteMarker || !has(self.tags)",
            message = "cannot be combined with tags, which delete markers do not have",
            fieldPath = ".expiredObjectDeleteMarker")
    public record LifecycleRule(
            @JsonPropertyDescription("Name of the rule, unique in the volume.") @Required @Size(min = 1, max = 255)
            String id,

            @JsonPropertyDescription("Whether the rule is applied.") @Default("true")
            Boolean enabled,

            @JsonPropertyDescription("Selects keys that begin with this prefix. If omitted, all keys.")
            @Size(max = 1024)
            String prefix,

            @JsonPropertyDescription("Selects objects that have all of these tags.")
            Map<String, String> tags,

            @JsonPropertyDescription("Selects objects of more than this many bytes.") @Min(0)
            Long sizeGreaterThan,

            @JsonPropertyDescription("Selects objects of less than this many bytes.") @Min(1)
            Long sizeLessThan,

            @JsonPropertyDescription("Deletes current objects that are this many days old.") @Min(1)
            Integer expirationDays,

            @JsonPropertyDescription("Deletes current objects from this date on (UTC).")
            @ValidationRule(
                    value =
                            "self.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}$') && timestamp(self + 'T00:00:00Z').getFullYear() >= 1970",
                    message = "must be a date, such as 2030-12-31")
            @Size(max = 10)
            String expirationDate,

            @JsonPropertyDescription("Removes delete markers that are the only version of their key.") @Default("false")
            Boolean expiredObjectDeleteMarker,

            @JsonPropertyDescription("Deletes versions this many days after they were replaced or deleted.") @Min(1)
            Integer noncurrentDays,

            @JsonPropertyDescription(
                    "Number of the newest noncurrent versions of each key that are spared. Without noncurrentDays, the others are deleted whatever their age.")
            @Min(1)
            @Max(100)
            Integer newerNoncurrentVersions,

            @JsonPropertyDescription(
                    "Aborts multipart uploads that are incomplete after this many days. Without such a rule, 30 days.")
            @Min(1)
            Integer abortUploadDays,

            @JsonPropertyDescription(
                    "Changes the storage class of objects by their age. With spec.tiering, that moves them to the cold store.")
            @Size(max = 10)
            List<ClassTransition> transitions,

            @JsonPropertyDescription(
                    "XML element in which S3 returns the conditions of the rule, if it is not the usual one. Some clients compare the answer with what they sent.")
            FilterElement s3Filter,

            @JsonPropertyDescription(
                    "Exempts objects below 128 KiB from transitions, unless the rule selects by size. all_storage_classes_128K: from all. varies_by_storage_class: except from those to GLACIER and DEEP_ARCHIVE. If omitted, size does not matter.")
            @Pattern("^(all_storage_classes_128K|varies_by_storage_class)$")
            String transitionMinimumSize) {
        public LifecycleRule {
            enabled = enabled == null ? true : enabled;
            transitions = transitions == null ? List.of() : List.copyOf(transitions);
            tags = tags == null ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(tags));
            expiredObjectDeleteMarker = expiredObjectDeleteMarker == null ? false : expiredObjectDeleteMarker;
        }
    }

    /** A change to a colder storage class. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value = "(has(self.days) ? 1 : 0) + (has(self.date) ? 1 : 0) + (has(self.noncurrentDays) ? 1 : 0) == 1",
            message = "must have exactly one of days, date and noncurrentDays")
    @ValidationRule(
            value = "!has(self.newerNoncurrentVersions) || has(self.noncurrentDays)",
            message = "needs noncurrentDays",
            fieldPath = ".newerNoncurrentVersions")
    public record ClassTransition(
            @JsonPropertyDescription("The new storage class.")
            @Required
            @Pattern("^(STANDARD_IA|ONEZONE_IA|GLACIER_IR|GLACIER|DEEP_ARCHIVE)$")
            String storageClass,

            @JsonPropertyDescription("Applies to current objects that are this many days old.") @Min(0)
            Integer days,

            @JsonPropertyDescription("Applies to current objects from this date on (UTC), such as 2030-12-31.")
            @Pattern("^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$")
            String date,

            @JsonPropertyDescription("Applies to versions this many days after they were replaced or deleted.") @Min(0)
            Integer noncurrentDays,

            @JsonPropertyDescription("Number of the newest noncurrent versions of each key that noncurrentDays spares.")
            @Min(1)
            @Max(100)
            Integer newerNoncurrentVersions) {
        public ClassTransition(String storageClass, Integer days, String date, Integer noncurrentDays) {
            this(storageClass, days, date, noncurrentDays, null);
        }
    }

    /** How the XML of a lifecycle rule has its conditions. Usual are Filter for at most one, and And for several. */
    public enum FilterElement {
        /** Directly in Rule, which is deprecated and possible for a prefix only. */
        @JsonProperty("Prefix")
        PREFIX,
        /** In And within Filter, although there is at most one. */
        @JsonProperty("And")
        AND
    }

    /** Allows scripts of other web sites to access the volume over S3. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record CorsRule(
            @JsonPropertyDescription("Name of the rule.") @Size(max = 255)
            String id,

            @JsonPropertyDescription("Methods that the rule allows.") @Required @Size(min = 1, max = 5)
            List<CorsMethod> allowedMethods,

            @JsonPropertyDescription(
                    "Origins that the rule allows, such as https://*.example.org. Each may contain one *.")
            @Required
            @Size(min = 1, max = 100)
            List<@Pattern(ONE_WILDCARD) @Size(max = 1024) String> allowedOrigins,

            @JsonPropertyDescription("Request headers that the rule allows. Each may contain one *.") @Size(max = 100)
            List<@Pattern(ONE_WILDCARD) @Size(max = 1024) String> allowedHeaders,

            @JsonPropertyDescription("Response headers that scripts may read.") @Size(max = 100)
            List<@Pattern("^[^*]*$") @Size(max = 1024) String> exposeHeaders,

            @JsonPropertyDescription("How long browsers may cache the answer to a preflight request.") @Min(0)
            Long maxAgeSeconds) {
        public CorsRule {
            allowedMethods = allowedMethods == null ? List.of() : List.copyOf(allowedMethods);
            allowedOrigins = allowedOrigins == null ? List.of() : List.copyOf(allowedOrigins);
            allowedHeaders = allowedHeaders == null ? List.of() : List.copyOf(allowedHeaders);
            exposeHeaders = exposeHeaders == null ? List.of() : List.copyOf(exposeHeaders);
        }
    }

    /** Methods that a {@link CorsRule} can allow. */
    public enum CorsMethod {
        GET,
        PUT,
        POST,
        DELETE,
        HEAD
    }

    /** What only the S3 API knows about a volume. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value = "!has(self.acls) || !has(self.objectOwnership)",
            message = "cannot be combined with objectOwnership: BucketOwnerEnforced; remove one",
            fieldPath = ".acls")
    public record S3Settings(
            @JsonPropertyDescription(
                    "StorageUser who created the volume. It sees the volume and can always read and change spec.policy, so that a wrong policy cannot lock it out.")
            @Size(min = 1, max = 253)
            @Pattern(ValidationRules.DNS_SUBDOMAIN)
            String owner,

            @JsonPropertyDescription("LocationConstraint of the request that created the volume.") @Size(max = 63)
            String locationConstraint,

            @JsonPropertyDescription("Tags of the bucket. Unlike labels, Kubernetes does not know them.")
            Map<String, String> tags,

            @JsonPropertyDescription(
                    "Encrypts new content whose request does not ask for it (SSE-S3, SSE-KMS), for every API and mount. Values of keys are refused.")
            DefaultEncryption encryption,

            @JsonPropertyDescription("Restricts what spec.policy and ACLs can allow to everybody.")
            PublicAccessBlock publicAccessBlock,

            @JsonPropertyDescription(
                    "Refuses uploads of users without a grant that ask for the ACL private. ACLs are off with or without it, unless there is the field acls.")
            ObjectOwnership objectOwnership,

            @JsonPropertyDescription(
                    "Turns access control lists on. If omitted, the owner of the bucket owns all objects, and their ACLs have no effect (BucketOwnerEnforced).")
            BucketAcls acls,

            @JsonPropertyDescription(
                    "Serves the public objects as a website, at hosts that begin with VOLUME.s3-website.")
            BucketWebsite website) {
        public S3Settings {
            tags = tags == null ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(tags));
        }
    }

    /** Server-side encryption of objects by default. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record DefaultEncryption(
            @JsonPropertyDescription("Algorithm.") @Required EncryptionAlgorithm algorithm,

            @JsonPropertyDescription(
                    "For aws:kms: name of a key of the cluster. If omitted, the key of an encrypted volume, or else the first key of the cluster.")
            @Size(min = 1, max = 2048)
            String keyId,

            @JsonPropertyDescription("Returned to S3 clients. Has no effect, because no request calls a key service.")
            @Default("false")
            Boolean bucketKeyEnabled) {
        public DefaultEncryption {
            bucketKeyEnabled = bucketKeyEnabled == null ? false : bucketKeyEnabled;
        }
    }

    /** Algorithm of {@link DefaultEncryption}. */
    public enum EncryptionAlgorithm {
        AES256,
        @JsonProperty("aws:kms")
        KMS
    }

    /** Switches against public access. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record PublicAccessBlock(
            @JsonPropertyDescription("Refuses requests that set a public ACL.") @Default("false")
            Boolean blockPublicAcls,

            @JsonPropertyDescription("Ignores what ACLs give to AllUsers and AuthenticatedUsers.") @Default("false")
            Boolean ignorePublicAcls,

            @JsonPropertyDescription("Refuses PutBucketPolicy with a policy that allows something to everybody.")
            @Default("false")
            Boolean blockPublicPolicy,

            @JsonPropertyDescription(
                    "Ignores what spec.policy allows to everybody, and all that it allows to requests without credentials.")
            @Default("false")
            Boolean restrictPublicBuckets) {
        public PublicAccessBlock {
            blockPublicAcls = blockPublicAcls == null ? false : blockPublicAcls;
            ignorePublicAcls = ignorePublicAcls == null ? false : ignorePublicAcls;
            blockPublicPolicy = blockPublicPolicy == null ? false : blockPublicPolicy;
            restrictPublicBuckets = restrictPublicBuckets == null ? false : restrictPublicBuckets;
        }
    }

    /** Who owns uploaded objects. */
    public enum ObjectOwnership {
        /** The owner of the bucket. */
        @JsonProperty("BucketOwnerEnforced")
        BUCKET_OWNER_ENFORCED
    }
}
