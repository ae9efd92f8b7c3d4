package io.moorage.api.s3.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.lifecycle.LifecycleDocument;
import io.moorage.it.fuzz.FuzzTarget;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.platform.commons.support.ReflectionSupport;

/** The XML documents of S3's requests. Only an S3Exception refuses one. A setting that was accepted can be written and read back. */
@NullMarked
public final class XmlTarget implements FuzzTarget {

    private interface Reader<T> {
        T read(InputStream body) throws IOException;
    }

    /** @param content of the root element in the seed */
    private record Schema<T>(
            String root, Reader<T> reader, @Nullable Function<T, XmlDocument> writer, String content) {

        boolean check(byte[] input) throws IOException {
            T value;
            try {
                value = reader.read(new ByteArrayInputStream(input));
            } catch (S3Exception e) {
                return false;
            }
            if (writer != null) {
                byte[] written = writer.apply(value).bytes();
                assertThat(reader.read(new ByteArrayInputStream(written))).isEqualTo(value);
            }
            return true;
        }
    }

    private static final AclParser ACLS = new AclParser(Acl.BUCKET_OWNER, "o", () -> List.of("o", "x"));
    private static final String TAG = "<Tag><Key>k</Key><Value>v &#x41;<![CDATA[b]]></Value></Tag>";
    private static final String NOTIFICATIONS = "notification.BucketNotifications";

    private static final List<Schema<?>> SCHEMAS = List.of(
            new Schema<>("AccessControlPolicy", ACLS::ofDocument, null, """
                    <Owner><ID>o</ID></Owner><AccessControlList><Grant><Grantee><ID>x</ID></Grantee><Permission>READ</Permission></Grant>
                    <Grant><Grantee><URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee><Permission>WRITE</Permission></Grant>
                    </AccessControlList>"""),
            new Schema<>(
                    "CreateBucketConfiguration",
                    BucketDocuments::createBucket,
                    null,
                    "<LocationConstraint>eu</LocationConstraint><Tags>" + TAG + "</Tags>"),
            new Schema<>(
                    "VersioningConfiguration",
                    BucketDocuments::versioningEnabled,
                    null,
                    "<Status>Enabled</Status><MfaDelete>Disabled</MfaDelete>"),
            new Schema<>(
                    "PublicAccessBlockConfiguration",
                    body -> BucketDocuments.publicAccessBlock(body),
                    block -> BucketDocuments.publicAccessBlock(block),
                    "<BlockPublicAcls>true</BlockPublicAcls><RestrictPublicBuckets>false</RestrictPublicBuckets>"),
            new Schema<>(
                    "ServerSideEncryptionConfiguration",
                    body -> BucketDocuments.encryption(body),
                    setting -> BucketDocuments.encryption(setting),
                    """
                    <Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>k</KMSMasterKeyID>
                    </ApplyServerSideEncryptionByDefault><BucketKeyEnabled>false</BucketKeyEnabled></Rule>"""),
            new Schema<String>(
                    "OwnershipControls",
                    BucketDocuments::ownership,
                    BucketDocuments::ownership,
                    "<Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule>"),
            new Schema<>("CORSConfiguration", CorsConfiguration::read, CorsConfiguration::document, """
                    <CORSRule><ID>a</ID><AllowedMethod>GET</AllowedMethod><AllowedOrigin>https://*.example.com</AllowedOrigin>
                    <AllowedHeader>x-*</AllowedHeader><ExposeHeader>ETag</ExposeHeader><MaxAgeSeconds>3</MaxAgeSeconds></CORSRule>"""),
            new Schema<>(
                    "ObjectLockConfiguration", ObjectLockConfiguration::read, ObjectLockConfiguration::document, """
                    <ObjectLockEnabled>Enabled</ObjectLockEnabled>
                    <Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Years>1</Years></DefaultRetention></Rule>"""),
            new Schema<Optional<ObjectRetention>>(
                    "Retention",
                    ObjectRetention::read,
                    retention -> retention.map(ObjectRetention::document).orElse(BucketDocuments.empty("Retention")),
                    "<Mode>COMPLIANCE</Mode><RetainUntilDate>2030-01-02T03:04:05.678Z</RetainUntilDate>"),
            new Schema<>(
                    "ReplicationConfiguration",
                    ReplicationDocument::read,
                    target -> ReplicationDocument.of(target, "source"),
                    """
                    <Role>arn:aws:iam:::role/site</Role><Rule><Status>Enabled</Status><Filter><Prefix/></Filter>
                    <Destination><Bucket>arn:aws:s3:::copy</Bucket></Destination></Rule>"""),
            new Schema<>(
                    "Tagging",
                    body -> Tags.read(body, Tags.MAX_OF_OBJECT),
                    Tags::document,
                    "<TagSet>" + TAG + "</TagSet>"),
            new Schema<>(
                    "WebsiteConfiguration",
                    WebsiteDocument::read,
                    WebsiteDocument::of,
                    "<IndexDocument><Suffix>index.html</Suffix></IndexDocument><ErrorDocument><Key>e</Key></ErrorDocument>"),
            new Schema<>(
                    "WebsiteConfiguration",
                    WebsiteDocument::read,
                    WebsiteDocument::of,
                    "<RedirectAllRequestsTo><HostName>example.com</HostName><Protocol>https</Protocol></RedirectAllRequestsTo>"),
            new Schema<>("LifecycleConfiguration", LifecycleDocument::read, LifecycleDocument::of, """
                    <Rule><ID>a</ID><Status>Enabled</Status><Filter><And><Prefix>p</Prefix>%s<ObjectSizeGreaterThan>1</ObjectSizeGreaterThan>
                    </And></Filter><Expiration><Date>2030-01-01T00:00:00Z</Date></Expiration><NoncurrentVersionExpiration>
                    <NoncurrentDays>2</NoncurrentDays><NewerNoncurrentVersions>3</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule>
                    <Rule><ID>b</ID><Status>Disabled</Status><Prefix/><Transition><Days>3</Days><StorageClass>GLACIER</StorageClass></Transition>
                    <AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>
                    """.formatted(TAG)),
            new Schema<>(
                    "NotificationConfiguration",
                    reader(NOTIFICATIONS, "read"),
                    rules -> (XmlDocument)
                            ReflectionSupport.invokeMethod(method(NOTIFICATIONS, "document", List.class), null, rules),
                    """
                    <QueueConfiguration><Id>a</Id><Queue>arn:aws:sqs:::hook</Queue><Event>s3:ObjectCreated:*</Event>
                    <Filter><S3Key><FilterRule><Name>prefix</Name><Value>p</Value></FilterRule></S3Key></Filter></QueueConfiguration>"""),
            new Schema<>(
                    "CompleteMultipartUpload",
                    reader("multipart.UploadCompletion", "read"),
                    null,
                    "<Part><PartNumber>1</PartNumber><ETag>\"a\"</ETag><ChecksumCRC32>NhCmhg==</ChecksumCRC32></Part>"),
            new Schema<>(
                    "Delete",
                    reader("object.ObjectDeletes", "read"),
                    null,
                    "<Object><Key>a</Key><VersionId>1</VersionId><ETag>e</ETag><Size>1</Size></Object><Quiet>true</Quiet>"),
            new Schema<>("LegalHold", reader("object.ObjectSettings", "legalHold"), null, "<Status>ON</Status>"),
            new Schema<>("RestoreRequest", reader("object.ObjectSettings", "restoreDays"), null, "<Days>2</Days>"));

    /** Returns a reader that is private to another package of the S3 front end. */
    private static Reader<Object> reader(String type, String name) {
        Method method = method(type, name, InputStream.class);
        return body -> ReflectionSupport.invokeMethod(method, null, body);
    }

    private static Method method(String type, String name, Class<?> parameter) {
        Class<?> loaded =
                ReflectionSupport.tryToLoadClass("io.moorage.api.s3." + type).getOrThrow(IllegalStateException::new);
        return ReflectionSupport.findMethod(loaded, name, parameter).orElseThrow();
    }

    @Override
    public List<byte[]> seeds() {
        return FuzzTarget.utf8(SCHEMAS.stream()
                .map(schema -> "<?xml version=\"1.0\"?><" + schema.root() + ">" + schema.content() + "</"
                        + schema.root() + ">")
                .toArray(String[]::new));
    }

    @Override
    public boolean check(byte[] input) throws IOException {
        String text = new String(input, StandardCharsets.ISO_8859_1);
        return SCHEMAS.stream()
                .filter(schema -> text.contains("<" + schema.root()))
                .findFirst()
                .orElse(SCHEMAS.get(0))
                .check(input);
    }
}
