package io.moorage.api.s3.importing;

import io.moorage.api.s3.bucket.BucketDocuments;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.http.XmlTree;
import io.moorage.crds.BucketTypes.DefaultEncryption;
import io.moorage.crds.BucketTypes.EncryptionAlgorithm;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.PublicAccessBlock;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.BucketTypes.Versioning;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Translates the settings that protect objects. If a document cannot be read, the result is the state that protects most. */
@NullMarked
final class ProtectiveSettings {
    private static final String VERSIONING = "versioning";
    private static final String OBJECT_LOCK = "object-lock";
    private static final String ENCRYPTION = "encryption";
    private static final String PUBLIC_ACCESS_BLOCK = "publicAccessBlock";

    private ProtectiveSettings() {}

    static Optional<ObjectLocking> objectLock(SourceSettings source) {
        Optional<ObjectLocking> lock = source.read(
                OBJECT_LOCK,
                "ObjectLockConfiguration",
                "the volume gets Object Lock, which cannot be turned off, and versions keep their locks, but there is no default retention",
                document -> {
                    boolean isOff =
                            document.without("ObjectLockEnabled").children().isEmpty()
                                    && document.textOf("ObjectLockEnabled").matches("(Disabled)?");
                    return isOff ? Optional.empty() : Optional.of(ObjectLockConfiguration.read(document.open()));
                });
        return source.isObstacle(OBJECT_LOCK) ? Optional.of(new ObjectLocking(true, null)) : lock;
    }

    static Versioning versioning(SourceSettings source, boolean hasObjectLock) {
        Versioning state = source.read(
                        VERSIONING,
                        "VersioningConfiguration",
                        "versioning is enabled",
                        document -> Optional.of(versioning(source, document)))
                .orElseGet(() -> source.isObstacle(VERSIONING) ? Versioning.ENABLED : Versioning.DISABLED);
        if (hasObjectLock && state != Versioning.ENABLED) {
            source.note("versioning is enabled, because Object Lock needs it");
            return Versioning.ENABLED;
        }
        return state;
    }

    private static Versioning versioning(SourceSettings source, XmlTree document) throws IOException {
        if (document.find("ExcludedPrefixes").isPresent()
                || document.textOf("ExcludeFolders").equals("true")) {
            source.obstruct(
                    VERSIONING,
                    "Moorage cannot exclude prefixes or folders from versioning",
                    "the bucket keeps the versions of all keys, which takes more space");
        }
        if (!document.textOf("MfaDelete").matches("(Disabled)?")) {
            source.obstruct(
                    VERSIONING, "Moorage has no MFA delete", "the right to delete a version needs no second factor");
        }
        XmlTree plain =
                document.without("ExcludedPrefixes").without("ExcludeFolders").without("MfaDelete");
        if (plain.without("Status").children().isEmpty()
                && plain.textOf("Status").isEmpty()) {
            return Versioning.DISABLED;
        }
        return BucketDocuments.versioningEnabled(plain.open()) ? Versioning.ENABLED : Versioning.SUSPENDED;
    }

    static Optional<DefaultEncryption> encryption(SourceSettings source) {
        boolean hasKey = !source.destination().keyNames().isEmpty();
        String skipping = hasKey
                ? "new objects are encrypted once, with the cluster's default key"
                : "the bucket does not encrypt new objects by default";
        Optional<DefaultEncryption> setting = source.read(
                ENCRYPTION, "ServerSideEncryptionConfiguration", skipping, document -> encryption(source, document));
        if (source.isObstacle(ENCRYPTION)) {
            return hasKey
                    ? Optional.of(new DefaultEncryption(EncryptionAlgorithm.AES256, null, false))
                    : Optional.empty();
        }
        if (setting.isPresent() && !hasKey) {
            source.obstruct(
                    ENCRYPTION,
                    "The bucket encrypts by default, but the cluster has no key for server-side encryption",
                    skipping);
            return Optional.empty();
        }
        return setting.map(found -> withKeyOfCluster(source, found));
    }

    private static Optional<DefaultEncryption> encryption(SourceSettings source, XmlTree document) throws IOException {
        // Amazon sets this in new buckets by itself (API reference, "BlockedEncryptionTypes").
        if (document.textOf("Rule", "BlockedEncryptionTypes", "EncryptionType").equals("SSE-C")) {
            source.note("uploads with a key of the client (SSE-C) are no longer refused");
        }
        XmlTree plain = document.changing("Rule", rule -> rule.without("BlockedEncryptionTypes"));
        boolean isUnset = plain.children().stream()
                .allMatch(rule -> rule.name().equals("Rule")
                        && rule.without("BucketKeyEnabled").children().isEmpty());
        return isUnset ? Optional.empty() : Optional.of(BucketDocuments.encryption(plain.open()));
    }

    /** Amazon's ARN of a key ends with key/NAME, which a request may use here too. MinIO's is arn:aws:kms:NAME. */
    private static DefaultEncryption withKeyOfCluster(SourceSettings source, DefaultEncryption setting) {
        String id = setting.keyId();
        if (id == null) {
            return setting;
        }
        String name = id.substring(Math.max(id.lastIndexOf('/'), id.lastIndexOf(':')) + 1);
        boolean isKnown = source.destination().keyNames().contains(name);
        if (!isKnown) {
            source.note("the default encryption uses the cluster's default key, because the cluster has no key '" + name
                    + "'");
        }
        return new DefaultEncryption(setting.algorithm(), isKnown ? name : null, setting.bucketKeyEnabled());
    }

    /** Keeps each switch that a new bucket of the cluster has. */
    static Optional<PublicAccessBlock> publicAccessBlock(SourceSettings source) {
        Optional<PublicAccessBlock> block = source.read(
                PUBLIC_ACCESS_BLOCK,
                "PublicAccessBlockConfiguration",
                "the bucket blocks all public access",
                document -> Optional.of(BucketDocuments.publicAccessBlock(document.open())));
        if (source.isObstacle(PUBLIC_ACCESS_BLOCK)) {
            return Optional.of(new PublicAccessBlock(true, true, true, true));
        }
        PublicAccessBlock usual = Optional.ofNullable(
                        source.destination().defaults().s3())
                .map(S3Settings::publicAccessBlock)
                .orElseGet(() -> new PublicAccessBlock(false, false, false, false));
        return block.map(own -> new PublicAccessBlock(
                own.blockPublicAcls() || usual.blockPublicAcls(),
                own.ignorePublicAcls() || usual.ignorePublicAcls(),
                own.blockPublicPolicy() || usual.blockPublicPolicy(),
                own.restrictPublicBuckets() || usual.restrictPublicBuckets()));
    }
}
