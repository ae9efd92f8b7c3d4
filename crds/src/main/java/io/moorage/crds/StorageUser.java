package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.crd.generator.annotation.AdditionalSelectableField;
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
import io.moorage.crds.CommonTypes.RateLimitSpec;
import io.moorage.crds.CommonTypes.Reference;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** An account with access keys for a cluster's volumes. */
@Group(Moorage.GROUP)
@Version(Moorage.VERSION)
@Plural("storageusers")
@Singular("storageuser")
@ShortNames("msu")
@Categories(Moorage.CATEGORY)
@JsonClassDescription(
        "An account with access keys and permissions for the volumes of a StorageCluster. The operator writes the keys to a Secret. It works only in the namespace of its StorageCluster; in other namespaces, use a BucketClaim.")
@AdditionalPrinterColumn(
        name = "Cluster",
        jsonPath = ".spec.clusterRef.name",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Secret",
        jsonPath = ".status.secretRef.name",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(name = "Suspended", jsonPath = ".spec.suspended", type = AdditionalPrinterColumn.Type.BOOLEAN)
@AdditionalPrinterColumn(
        name = "Ready",
        jsonPath = ".status.conditions[?(@.type==\"Ready\")].status",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "Reason",
        jsonPath = ".status.conditions[?(@.type==\"Ready\")].reason",
        type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
        name = "AccessKey",
        jsonPath = ".status.accessKeyId",
        type = AdditionalPrinterColumn.Type.STRING,
        priority = 1)
@AdditionalPrinterColumn(
        name = "Age",
        jsonPath = ".metadata.creationTimestamp",
        type = AdditionalPrinterColumn.Type.DATE)
@AdditionalSelectableField(jsonPath = ".spec.clusterRef.name")
public class StorageUser extends MoorageResource<StorageUser.StorageUserSpec, StorageUser.StorageUserStatus>
        implements Namespaced {
    private static final long serialVersionUID = 1L;

    /** How many replaced access keys of a user can be in their grace periods at once. A further rotation waits. */
    public static final int MAX_FORMER_KEYS = 32;

    /** The size of a user's policy, and that of its permissions boundary. */
    public static final int MAX_POLICY_BYTES = 65_536;

    /** Desired state of a StorageUser. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value =
                    "has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) || self.secretName == oldSelf.secretName)",
            message = "cannot be changed: make a new StorageUser",
            fieldPath = ".secretName",
            reason = "FieldValueForbidden")
    @ValidationRule(
            value =
                    "!has(self.importKeyFrom) || has(oldSelf.importKeyFrom) && self.importKeyFrom == oldSelf.importKeyFrom",
            message = "can only be removed: make a new StorageUser",
            fieldPath = ".importKeyFrom",
            reason = "FieldValueForbidden")
    @ValidationRule(
            value = "!has(self.clusterRole) || !has(self.policy) && !has(self.permissionsBoundary)",
            message = "must be left out with policy or permissionsBoundary, which cannot restrict a role",
            fieldPath = ".clusterRole")
    @ValidationRule(
            value =
                    "!has(oldSelf.grants) || size(oldSelf.grants) == 0 || has(self.grants) && size(self.grants) > 0 || !has(self.policy) || !has(oldSelf.policy) || self.policy != oldSelf.policy",
            message =
                    "must keep a grant, because a user without one may do all that its policy allows: suspend the user, or grant it Admin for *",
            fieldPath = ".grants",
            reason = "FieldValueForbidden")
    public record StorageUserSpec(
            @JsonPropertyDescription("StorageCluster that the user may access. Cannot be changed.")
            @Required
            @ValidationRule(
                    value = ValidationRules.IMMUTABLE,
                    message = "cannot be changed: make a StorageUser for the other cluster")
            Reference clusterRef,

            @JsonPropertyDescription(
                    "Name of the Secret into which the operator writes accessKeyId, secretAccessKey, endpoint, restEndpoint and ca.crt. If omitted, the name of the StorageUser. Cannot be changed.")
            @Size(min = 1, max = 253)
            @Pattern(ValidationRules.DNS_SUBDOMAIN)
            String secretName,

            @JsonPropertyDescription("Permissions of the user. If omitted, the user has those of its policy, or none.")
            @Size(max = 64)
            List<Grant> grants,

            @JsonPropertyDescription(
                    "Permissions for the cluster as a whole. Admin: everything, including all data and users. Operator: nodes, groups, volumes and configuration, but neither data nor users. Viewer: read the state of the cluster. Metrics: read metrics. If omitted, none.")
            ClusterRole clusterRole,

            @JsonPropertyDescription(
                    "ServiceAccounts of Kubernetes, and users and groups of the issuers in spec.api.oidc of the StorageCluster, whose tokens sign in as this user. Tokens of ServiceAccounts need the audience moorage.")
            @Size(max = 64)
            List<Subject> subjects,

            @JsonPropertyDescription(
                    "Rate limits for all requests of the user together, over REST, S3 and keys. Each API server allows the whole rate. If omitted, there are none.")
            RateLimitSpec rateLimits,

            @JsonPropertyDescription(
                    "If true, all requests of the user are rejected, and so are all requests of the people that subjects lists with the kind User. The access keys are kept.")
            @Default("false")
            Boolean suspended,

            @JsonPropertyDescription(
                    "How long the former access keys still work after a rotation. Later rotations do not change that time. To rotate the keys, set the annotation moorage.io/rotate to a new value. With a value that begins with revoke-, all former keys end at once.")
            @Default("24h")
            @Size(max = 32)
            @ValidationRule(
                    value = ValidationRules.IS_DURATION
                            + " && duration(self) >= duration('0s') && duration(self) <= duration('720h')",
                    message = "must be a duration from 0s to 720h, such as 24h")
            String rotationGrace,

            @JsonPropertyDescription(
                    "Secret in the same namespace whose entries accessKeyId and secretAccessKey become the first access key, for a user who moves here from another store. It can be deleted when the user is Ready. If omitted, the key is random. Can be removed, but not changed.")
            Reference importKeyFrom,

            @JsonPropertyDescription(
                    "The user's own policy: a JSON document in the language of bucket policies, without Principal. The user may do only what it allows, whatever grants, bucket policies and ACLs say. If the user has no grants, the policy alone gives the rights. While it is not valid, it denies everything.")
            @Size(max = MAX_POLICY_BYTES)
            @ValidationRule(value = "self.startsWith('{')", message = "must be a JSON document that begins with {")
            String policy,

            @JsonPropertyDescription(
                    "A second policy, which must also allow each request of the user. It gives no rights. While it is not valid, it denies everything.")
            @Size(max = MAX_POLICY_BYTES)
            @ValidationRule(value = "self.startsWith('{')", message = "must be a JSON document that begins with {")
            String permissionsBoundary,

            @JsonPropertyDescription(
                    "Time in RFC 3339, such as 2030-12-31T23:00:00Z, from which the user counts as suspended. If omitted, the user does not expire.")
            @Size(min = 1, max = 40)
            @Pattern(ValidationRules.RFC_3339)
            @ValidationRule(value = ValidationRules.TIME_EXISTS, message = ValidationRules.TIME_MESSAGE)
            String expirationTime) {
        public StorageUserSpec {
            suspended = suspended == null ? false : suspended;
            rotationGrace = rotationGrace == null ? "24h" : rotationGrace;
            grants = grants == null ? List.of() : List.copyOf(grants);
            subjects = subjects == null ? List.of() : List.copyOf(subjects);
        }

        /** Returns the time from which the user counts as suspended. A time that cannot be read has passed. */
        public Optional<Instant> expiration() {
            try {
                return Optional.ofNullable(expirationTime).map(Instant::parse);
            } catch (DateTimeParseException e) {
                return Optional.of(Instant.EPOCH);
            }
        }

        /** Whether the user has expired by some time. */
        public boolean hasExpiredAt(Instant time) {
            return expiration().filter(end -> !time.isBefore(end)).isPresent();
        }
    }

    /** A permission for a volume or a part of it. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value = "self.access != 'Owner' || !has(self.prefix)",
            message = "must be left out with the access Owner, which is about whole volumes",
            fieldPath = ".prefix")
    public record Grant(
            @JsonPropertyDescription(
                    "Name of a Volume of the cluster. photo-* covers all Volumes whose names begin with photo-, also future ones, and * covers all.")
            @Required
            @Size(min = 1, max = 63)
            @Pattern(ValidationRules.GRANTED_VOLUMES)
            String volume,

            @JsonPropertyDescription(
                    "Restricts the grant to a part of the volume. photos covers the key photos and all keys below photos/. photos/ covers only the keys below photos/. photos* covers all keys that begin with photos. If omitted, the grant covers all keys.")
            @Size(max = 1024)
            String prefix,

            @JsonPropertyDescription(
                    "ReadOnly: read and list. ReadWrite: also write and delete. Admin: also create and delete the Volume, and change its settings. Owner: create Volumes, and administer each Volume that names this user in spec.s3.owner.")
            @Required
            Access access) {}

    /** Level of access. */
    public enum Access {
        /** Read and list. */
        @JsonProperty("ReadOnly")
        READ_ONLY,
        /** Also write and delete. */
        @JsonProperty("ReadWrite")
        READ_WRITE,
        /** Also create and delete the volume, and change its settings. */
        @JsonProperty("Admin")
        ADMIN,
        /** Create volumes, and administer one's own. */
        @JsonProperty("Owner")
        OWNER
    }

    /** Permissions for a cluster as a whole. */
    public enum ClusterRole {
        /** Everything, including all data and users. */
        @JsonProperty("Admin")
        ADMIN,
        /** Nodes, groups, volumes and configuration, but neither data nor users. */
        @JsonProperty("Operator")
        OPERATOR,
        /** Read the state of the cluster. */
        @JsonProperty("Viewer")
        VIEWER,
        /** Read metrics. */
        @JsonProperty("Metrics")
        METRICS
    }

    /** Whose tokens sign in as a user. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @ValidationRule(
            value = "self.kind == 'ServiceAccount' || !has(self.namespace)",
            message = "must be left out unless kind is ServiceAccount",
            fieldPath = ".namespace")
    public record Subject(
            @JsonPropertyDescription(
                    "ServiceAccount: of this Kubernetes cluster. User: the name that a token of an OIDC issuer has in the claim usernameClaim. Group: an entry of the claim groupsClaim.")
            @Required
            SubjectKind kind,

            @JsonPropertyDescription("Name of the ServiceAccount, user or group.") @Required @Size(min = 1, max = 253)
            String name,

            @JsonPropertyDescription("Namespace of the ServiceAccount. If omitted, the namespace of the StorageUser.")
            @Size(min = 1, max = 63)
            @Pattern(ValidationRules.DNS_LABEL)
            String namespace) {}

    /** Kind of a {@link Subject}. */
    public enum SubjectKind {
        @JsonProperty("ServiceAccount")
        SERVICE_ACCOUNT,
        /** The value of an OIDC token's username claim. */
        @JsonProperty("User")
        USER,
        /** An entry of an OIDC token's groups claim. */
        @JsonProperty("Group")
        GROUP
    }

    /** Observed state of a StorageUser, written by the operator. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record StorageUserStatus(
            @JsonPropertyDescription("metadata.generation of the spec that the operator processed last.")
            Long observedGeneration,

            @JsonPropertyDescription(
                    "Conditions of the types Ready (the API servers accept the key; absent while a user from Helm or Flux is suspended), Progressing (the operator is changing something) and Degraded (it works, but differs from the spec).")
            List<Condition> conditions,

            @JsonPropertyDescription("Id of the access key in the Secret, unless restrictedKeys has it.")
            String accessKeyId,

            @JsonPropertyDescription("Secret with the access keys.")
            Reference secretRef,

            @JsonPropertyDescription("Value of the annotation moorage.io/rotate for which the keys were created.")
            String rotation,

            @JsonPropertyDescription("When the access keys were created.")
            String rotationTime,

            @JsonPropertyDescription("Id of the former access key. Absent when it no longer works.")
            String formerAccessKeyId,

            @JsonPropertyDescription("When the former access keys stop working.")
            String formerExpirationTime,

            @JsonPropertyDescription(
                    "Access keys that were replaced before the former one and still work, the newest first.")
            List<FormerKey> earlierKeys,

            @JsonPropertyDescription(
                    "When access keys were last revoked. Webhooks that were created with them have stopped.")
            String revocationTime,

            @JsonPropertyDescription(
                    "When the user took the name of a deleted one. The ACLs that objects got before that time give it nothing. Absent for the first user of a name.")
            String nameReuseTime,

            @JsonPropertyDescription(
                    "The time at which the user got each grant. The change feed and the log hide from the user what was deleted or replaced before that time. The cluster role Admin counts as a grant for all volumes, and so does the policy of a user without grants.")
            List<GrantTime> grantTimes,

            @JsonPropertyDescription(
                    "The access keys of a user with a policy, a permissionsBoundary or an expirationTime. They are in no other field, so that an API server that would ignore these restrictions refuses the keys.")
            RestrictedKeys restrictedKeys) {
        public StorageUserStatus {
            conditions = conditions == null ? List.of() : List.copyOf(conditions);
            earlierKeys = earlierKeys == null ? List.of() : List.copyOf(earlierKeys);
            grantTimes = grantTimes == null ? List.of() : List.copyOf(grantTimes);
        }

        /** Returns the id of the access key in the Secret; null while the user has none. */
        public String currentKeyId() {
            return restrictedKeys == null ? accessKeyId : restrictedKeys.accessKeyId();
        }

        /** Returns the former access key and the earlier ones, the newest first. The operator removes each soon after its end. */
        public List<FormerKey> formerKeys() {
            if (restrictedKeys != null) {
                return restrictedKeys.formerKeys();
            }
            return formerAccessKeyId == null || formerExpirationTime == null
                    ? earlierKeys
                    : Stream.concat(
                                    Stream.of(new FormerKey(formerAccessKeyId, formerExpirationTime)),
                                    earlierKeys.stream())
                            .toList();
        }
    }

    /** The access keys of a user that only API servers which know its restrictions may accept. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record RestrictedKeys(
            @JsonPropertyDescription("Id of the access key in the Secret.") @Required
            String accessKeyId,

            @JsonPropertyDescription("Access keys that were replaced and still work, the newest first.")
            List<FormerKey> formerKeys) {
        public RestrictedKeys {
            formerKeys = formerKeys == null ? List.of() : List.copyOf(formerKeys);
        }
    }

    /** When a user got access to the keys of a {@link Grant}. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record GrantTime(
            @JsonPropertyDescription("Volume of the grant.") @Required
            String volume,

            @JsonPropertyDescription("Prefix of the grant.") String prefix,

            @JsonPropertyDescription("Access of the grant.") @Required
            Access access,

            @JsonPropertyDescription("Since when this grant or a wider one has covered these keys without a break.")
            @Required
            String startTime,

            @JsonPropertyDescription(
                    "Checksum of the policy and the permissionsBoundary that have restricted the grant since then. Absent if the user has neither.")
            String policyDigest) {}

    /** An access key that a rotation has replaced. */
    public record FormerKey(
            @JsonPropertyDescription("Id of the access key.") @Required
            String accessKeyId,

            @JsonPropertyDescription("When the access key stops working.") @Required
            String expirationTime) {}
}
