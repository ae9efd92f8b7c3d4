package io.moorage.api.s3.bucket;

import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.http.Owner;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.http.XmlReader.Fields;
import io.moorage.crds.BucketTypes.DefaultEncryption;
import io.moorage.crds.BucketTypes.EncryptionAlgorithm;
import io.moorage.crds.BucketTypes.PublicAccessBlock;
import io.moorage.crds.BucketTypes.Versioning;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/** The smaller XML documents about buckets. Reading one throws {@link S3Exception} with MalformedXML unless noted. */
public final class BucketDocuments {
    private BucketDocuments() {}

    /** @param location empty: the request names none */
    record CreateBucket(String location, Tags tags) {
        static final CreateBucket DEFAULT = new CreateBucket("", Tags.NONE);
    }

    /** Reads CreateBucketConfiguration. Refuses Location and Bucket, which only directory buckets have. */
    static CreateBucket createBucket(InputStream body) throws IOException {
        return XmlReader.read(body, "CreateBucketConfiguration", xml -> {
            String[] location = {""};
            Tags[] tags = {Tags.NONE};
            xml.children(name -> {
                switch (name) {
                    case "LocationConstraint" -> location[0] = xml.text().trim();
                    case "Tags" -> tags[0] = Tags.readSet(xml, Tags.MAX_OF_BUCKET);
                    case "Location", "Bucket" ->
                        throw S3Exception.notImplemented("CreateBucketConfiguration with " + name
                                + " is for directory buckets, which are not implemented.");
                    default -> throw XmlReader.unexpected(name);
                }
            });
            return new CreateBucket(location[0], tags[0]);
        });
    }

    /** @param region empty for us-east-1, as with AWS */
    static XmlDocument location(String region) {
        return xml -> xml.root("LocationConstraint", () -> xml.characterData(region));
    }

    /** @param continuationToken of the next page, if there is one */
    static XmlDocument buckets(Owner owner, List<Bucket> buckets, String prefix, Optional<String> continuationToken) {
        return xml -> xml.root("ListAllMyBucketsResult", () -> {
            owner.write(xml, "Owner");
            xml.element(
                    "Buckets",
                    () -> buckets.forEach(bucket -> xml.element("Bucket", () -> {
                        xml.text("Name", bucket.name());
                        xml.text("CreationDate", HttpDates.toXml(bucket.created()));
                    })));
            if (!prefix.isEmpty()) {
                xml.text("Prefix", prefix);
            }
            xml.optional("ContinuationToken", continuationToken);
        });
    }

    /** Stored and sent by name. */
    private enum VersioningStatus {
        Enabled,
        Suspended
    }

    /** Reads VersioningConfiguration. @return whether versioning becomes enabled or suspended */
    public static boolean versioningEnabled(InputStream body) throws IOException {
        Fields fields = XmlReader.read(body, "VersioningConfiguration", xml -> xml.fields("Status", "MfaDelete"));
        if (fields.text("MfaDelete").isPresent() && !fields.trimmed("MfaDelete").equals("Disabled")) {
            throw S3Exception.notImplemented("MfaDelete is not implemented; omit it.");
        }
        return fields.constant("Status", VersioningStatus.class)
                        .orElseThrow(() -> new S3Exception(S3ErrorCode.ILLEGAL_VERSIONING_CONFIGURATION))
                == VersioningStatus.Enabled;
    }

    /** Has no Status if versioning was never enabled. */
    static XmlDocument versioning(Versioning versioning) {
        return xml -> xml.root("VersioningConfiguration", () -> {
            if (versioning != Versioning.DISABLED) {
                xml.text("Status", versioning == Versioning.ENABLED ? "Enabled" : "Suspended");
            }
        });
    }

    static XmlDocument publicAccessBlock(PublicAccessBlock block) {
        return xml -> xml.root("PublicAccessBlockConfiguration", () -> {
            xml.text("BlockPublicAcls", block.blockPublicAcls());
            xml.text("IgnorePublicAcls", block.ignorePublicAcls());
            xml.text("BlockPublicPolicy", block.blockPublicPolicy());
            xml.text("RestrictPublicBuckets", block.restrictPublicBuckets());
        });
    }

    public static PublicAccessBlock publicAccessBlock(InputStream body) throws IOException {
        Fields fields = XmlReader.read(
                body,
                "PublicAccessBlockConfiguration",
                xml -> xml.fields("BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"));
        return new PublicAccessBlock(
                fields.isTrue("BlockPublicAcls"),
                fields.isTrue("IgnorePublicAcls"),
                fields.isTrue("BlockPublicPolicy"),
                fields.isTrue("RestrictPublicBuckets"));
    }

    /**
     * Reads ServerSideEncryptionConfiguration.
     *
     * @throws S3Exception NotImplemented for two layers of encryption (DSSE)
     */
    public static DefaultEncryption encryption(InputStream body) throws IOException {
        return XmlReader.read(body, "ServerSideEncryptionConfiguration", xml -> {
            boolean[] bucketKey = {false};
            String[] algorithm = {""};
            String[] keyId = {null};
            xml.children(rule -> {
                if (!rule.equals("Rule")) {
                    throw XmlReader.unexpected(rule);
                }
                xml.children(name -> {
                    switch (name) {
                        case "BucketKeyEnabled" -> bucketKey[0] = xml.isTrue(name);
                        case "ApplyServerSideEncryptionByDefault" -> {
                            Fields fields = xml.fields("SSEAlgorithm", "KMSMasterKeyID");
                            keyId[0] = fields.text("KMSMasterKeyID")
                                    .map(String::strip)
                                    .filter(id -> !id.isEmpty())
                                    .orElse(null);
                            algorithm[0] = fields.trimmed("SSEAlgorithm");
                        }
                        case "BlockedEncryptionTypes" ->
                            throw S3Exception.notImplemented("BlockedEncryptionTypes is not implemented; omit it.");
                        default -> throw XmlReader.unexpected(name);
                    }
                });
            });
            if (algorithm[0].equals("aws:kms")) {
                return new DefaultEncryption(EncryptionAlgorithm.KMS, keyId[0], bucketKey[0]);
            }
            if (algorithm[0].startsWith("aws:")) {
                throw S3Exception.notImplemented(
                        "SSEAlgorithm '" + algorithm[0] + "' is not implemented; use AES256 or aws:kms.");
            }
            if (!algorithm[0].equals("AES256")) {
                throw XmlReader.malformed("SSEAlgorithm '" + algorithm[0] + "' must be AES256 or aws:kms");
            }
            if (keyId[0] != null) {
                throw S3Exception.invalidArgument(
                        "A key id needs the SSEAlgorithm aws:kms", "KMSMasterKeyID", keyId[0]);
            }
            return new DefaultEncryption(EncryptionAlgorithm.AES256, null, bucketKey[0]);
        });
    }

    static XmlDocument encryption(DefaultEncryption setting) {
        return xml -> xml.root(
                "ServerSideEncryptionConfiguration",
                () -> xml.element("Rule", () -> {
                    xml.element("ApplyServerSideEncryptionByDefault", () -> {
                        xml.text("SSEAlgorithm", ObjectEncryption.name(setting.algorithm()));
                        if (setting.keyId() != null) {
                            xml.text("KMSMasterKeyID", setting.keyId());
                        }
                    });
                    xml.text("BucketKeyEnabled", setting.bucketKeyEnabled());
                }));
    }

    /** Reads OwnershipControls. @return ObjectOwnership */
    static String ownership(InputStream body) throws IOException {
        String[] ownership = {""};
        XmlReader.read(body, "OwnershipControls", xml -> {
            xml.children(rule -> {
                if (!rule.equals("Rule")) {
                    throw XmlReader.unexpected(rule);
                }
                ownership[0] = xml.fields("ObjectOwnership").trimmed("ObjectOwnership");
            });
            return ownership;
        });
        if (!List.of("BucketOwnerEnforced", "BucketOwnerPreferred", "ObjectWriter")
                .contains(ownership[0])) {
            throw XmlReader.malformed("ObjectOwnership '" + ownership[0]
                    + "' must be BucketOwnerEnforced, BucketOwnerPreferred or ObjectWriter");
        }
        return ownership[0];
    }

    static XmlDocument ownership(String ownership) {
        return xml ->
                xml.root("OwnershipControls", () -> xml.element("Rule", () -> xml.text("ObjectOwnership", ownership)));
    }

    static XmlDocument policyStatus(boolean isPublic) {
        return xml -> xml.root("PolicyStatus", () -> xml.text("IsPublic", isPublic));
    }

    static XmlDocument requestPayment() {
        return xml -> xml.root("RequestPaymentConfiguration", () -> xml.text("Payer", "BucketOwner"));
    }

    /** A configuration in which nothing is set, such as BucketLoggingStatus. */
    static XmlDocument empty(String root) {
        return xml -> xml.root(root, () -> {});
    }
}
