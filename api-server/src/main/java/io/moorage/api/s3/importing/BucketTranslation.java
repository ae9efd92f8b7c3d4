package io.moorage.api.s3.importing;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.api.s3.bucket.Tags;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.http.XmlTree;
import io.moorage.crds.BucketImportRules;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Turns the settings of another store's bucket into those of a Volume.
 *
 * <p>Each document is split into its rules, freed of what only its vendor writes, and then read by the parser that reads the same S3
 * request. What that parser or the Volume's schema would refuse is an obstacle. The specs lack it in a way that neither opens nor deletes
 * more than the source did. Thread-safe.
 */
@NullMarked
public final class BucketTranslation implements BucketImportRules {
    private static final JsonMapper JSON = new JsonMapper();

    /** The smallest spec.size. */
    private static final long MIN_QUOTA_BYTES = 1 << 20;

    @Override
    public ImportedBucket translate(SourceBucket bucket, Destination destination) {
        SourceSettings source = new SourceSettings(bucket, destination);
        VolumeSpec defaults = destination.defaults();
        Optional<ObjectLocking> lock = ProtectiveSettings.objectLock(source);
        Versioning versioning = ProtectiveSettings.versioning(source, lock.isPresent());
        BucketPolicyTranslation.Texts policy = BucketPolicyTranslation.of(source, versioning != Versioning.DISABLED);

        S3SettingsBuilder s3 =
                defaults.s3() == null ? S3SettingsBuilder.builder() : S3SettingsBuilder.builder(defaults.s3());
        s3.website(null);
        ProtectiveSettings.encryption(source).ifPresent(s3::encryption);
        ProtectiveSettings.publicAccessBlock(source).ifPresent(s3::publicAccessBlock);
        tags(source).ifPresent(s3::tags);
        VolumeSpec whileCopying = VolumeSpecBuilder.builder(defaults)
                .size(null)
                .maxEntries(null)
                .versioning(versioning)
                .objectLock(lock.orElse(null))
                .policy(policy.denials())
                .lifecycle(List.of())
                .cors(List.of())
                .s3(s3.build())
                .build();

        WebSettings.website(source, policy.isPublic()).ifPresent(s3::website);
        VolumeSpec finished = VolumeSpecBuilder.builder(whileCopying)
                .size(defaults.size())
                .maxEntries(defaults.maxEntries())
                .policy(policy.whole())
                .lifecycle(LifecycleTranslation.rules(source))
                .cors(WebSettings.cors(source))
                .s3(s3.build())
                .build();
        Optional<Long> quotaBytes = source.text("quota")
                .flatMap(text ->
                        source.attempt("quota", "the bucket lacks this quota", text, json -> quotaBytes(source, json)));
        Map<String, String> annotations = NotificationTranslation.annotations(source);
        checkAcl(source);
        checkIsUnset(
                source,
                "logging",
                "BucketLoggingStatus",
                "Moorage writes no access logs into buckets",
                "only the cluster's audit log records requests");
        checkIsUnset(
                source,
                "replication",
                "ReplicationConfiguration",
                "An import does not carry over replication",
                "the bucket sends no changes until you set spec.replicateTo");
        return new ImportedBucket(
                whileCopying,
                quotaBytes.map(bytes -> withSize(finished, bytes)).orElse(finished),
                annotations,
                source.obstacles(),
                source.notes());
    }

    /** Goes through JSON, because the field has a type of the Kubernetes client, which this package must not use. */
    private static VolumeSpec withSize(VolumeSpec spec, long bytes) {
        ObjectNode fields = JSON.valueToTree(spec);
        return JSON.convertValue(fields.put("size", Long.toString(bytes)), VolumeSpec.class);
    }

    /** MinIO enforces only a quota of the type hard. It takes the field size, and otherwise the older field quota. */
    private static Optional<Long> quotaBytes(SourceSettings source, String json) {
        JsonNode quota;
        try {
            quota = JSON.readTree(json);
        } catch (JsonProcessingException _) {
            throw S3Exception.notImplemented("The quota is no JSON document");
        }
        if (!quota.isObject()) {
            throw S3Exception.notImplemented("The quota is no JSON object");
        }
        if (amount(quota, "rate") > 0 || amount(quota, "requests") > 0) {
            source.obstruct(
                    "quota",
                    "The quota limits the bandwidth or the requests",
                    "the bucket has no such limit until you set spec.rateLimits");
        }
        long bytes = amount(quota, "size") > 0 ? amount(quota, "size") : amount(quota, "quota");
        if (bytes == 0) {
            return Optional.empty();
        }
        String type = quota.path("quotatype").asText();
        if (!type.equals("hard")) {
            throw S3Exception.notImplemented("The quota has the type '" + type + "', and Moorage has only hard quotas");
        }
        if (bytes < MIN_QUOTA_BYTES) {
            source.note("the quota of " + bytes + " bytes becomes 1Mi, the smallest that a volume can have");
        }
        return Optional.of(Math.max(bytes, MIN_QUOTA_BYTES));
    }

    private static long amount(JsonNode quota, String field) {
        JsonNode value = quota.path(field);
        if (value.isMissingNode()) {
            return 0;
        }
        if (!value.isIntegralNumber() || value.bigIntegerValue().signum() < 0) {
            throw S3Exception.notImplemented("The field " + field + " of the quota is no whole number");
        }
        return value.canConvertToLong() ? value.asLong() : Long.MAX_VALUE;
    }

    private static Optional<Map<String, String>> tags(SourceSettings source) {
        return source.read("tagging", "Tagging", "the bucket has no tags", document -> {
            if (!document.without("TagSet").children().isEmpty()) {
                throw XmlReader.malformed("Tagging has only a TagSet");
            }
            List<XmlTree> written =
                    document.find("TagSet").map(XmlTree::children).orElse(List.of());
            if (written.size() > 2 * Tags.MAX_OF_BUCKET) {
                throw XmlReader.malformed("a bucket has at most " + Tags.MAX_OF_BUCKET + " tags");
            }
            XmlTree kept = XmlTree.of("TagSet");
            for (XmlTree tag : written) {
                String key = tag.textOf("Key");
                if (key.startsWith("aws:")) {
                    source.note("the tags that begin with aws: are left out, because only Amazon can set them");
                } else {
                    kept = source.attempt("tagging", "the bucket lacks the tag '" + key + "'", kept.with(tag), set -> {
                                Tags _ = Tags.read(XmlTree.of("Tagging", set).open(), Tags.MAX_OF_BUCKET);
                                return Optional.of(set);
                            })
                            .orElse(kept);
                }
            }
            return Optional.of(Tags.read(XmlTree.of("Tagging", kept).open(), Tags.MAX_OF_BUCKET)
                    .tags());
        });
    }

    /** MinIO's list is a dummy without ids. Garage's has no owner, and names only the key that has asked. */
    private static void checkAcl(SourceSettings source) {
        String skipping = "only the bucket's policy and the rights of StorageUsers give access";
        source.read("acl", "AccessControlPolicy", skipping, document -> {
                    String owner = document.textOf("Owner", "ID");
                    List<XmlTree> grants = document.find("AccessControlList")
                            .map(XmlTree::children)
                            .orElse(List.of());
                    return grants.stream()
                            .map(grant -> grant.textOf("Grantee", "URI")
                                    + grant.textOf("Grantee", "EmailAddress")
                                    + (owner.isEmpty() && grants.size() == 1 ? "" : grant.textOf("Grantee", "ID")))
                            .filter(grantee -> !grantee.isEmpty() && !grantee.equals(owner))
                            .findFirst();
                })
                .ifPresent(grantee -> source.obstruct(
                        "acl",
                        "The ACL gives rights to " + grantee + ", and an import carries over no ACLs",
                        skipping));
    }

    private static void checkIsUnset(
            SourceSettings source, String setting, String root, String cause, String skipping) {
        source.read(
                        setting,
                        root,
                        skipping,
                        document -> document.children().stream()
                                .filter(child -> !child.children().isEmpty())
                                .findFirst())
                .ifPresent(_ -> source.obstruct(setting, cause, skipping));
    }
}
