package io.moorage.objectstore;

import com.google.common.net.InetAddresses;
import io.moorage.objectstore.TargetLocation.Addressing;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.v1.ObjectLock;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.DefaultRetention;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectLockConfiguration;
import software.amazon.awssdk.services.s3.model.ObjectLockRule;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * A repository in a bucket of an object store with the S3 API. Google Cloud Storage offers that API with HMAC keys
 * (cloud.google.com/storage/docs/interoperability).
 */
final class BucketTarget implements Target {
    private static final Logger LOG = LoggerFactory.getLogger(BucketTarget.class);
    private static final String GOOGLE = "https://storage.googleapis.com";
    /** Statuses by which object stores say that a bucket has no object lock, or that they do not know the request. */
    private static final Set<Integer> NO_OBJECT_LOCK = Set.of(400, 404, 405, 501);

    private final S3Client client;
    private final String url;
    private final boolean isGoogle;
    private final String bucket;
    private final String prefix;

    /** @param prefix of all keys; empty or ends with "/" */
    BucketTarget(TargetLocation location, String bucket, String prefix)
            throws RepositoryException, GeneralSecurityException {
        this.url = location.url();
        this.isGoogle = url.startsWith("gs:");
        this.bucket = bucket;
        this.prefix = prefix;
        Optional<URI> endpoint = location.endpoint()
                .or(() -> isGoogle ? Optional.of(GOOGLE) : Optional.empty())
                .map(URI::create);
        if (location.addressing().equals(Optional.of(Addressing.VIRTUAL_HOST))) {
            checkVirtualHost(endpoint);
        }
        S3ClientBuilder builder = S3Client.builder()
                .httpClient(AwsTransport.forStore(location.httpClient()))
                .region(Region.of(location.region().orElseGet(() -> defaultRegion(location))))
                // Follows a store that names another region for the bucket.
                .crossRegionAccessEnabled(!isGoogle)
                // MinIO before 2025 and Storj extend an object lock only with Content-MD5.
                .addPlugin(LegacyMd5Plugin.create())
                .credentialsProvider(credentials(location))
                .forcePathStyle(
                        location.addressing().map(Addressing.PATH::equals).orElse(endpoint.isPresent()))
                // Google and many other stores know neither aws-chunked bodies nor the newer checksums.
                .serviceConfiguration(settings -> settings.chunkedEncodingEnabled(false))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED);
        endpoint.ifPresent(builder::endpointOverride);
        this.client = builder.build();
    }

    /** Refuses what the SDK would silently send in path style. */
    private void checkVirtualHost(Optional<URI> endpoint) throws RepositoryException {
        boolean isPlain = endpoint.filter(uri -> "http".equals(uri.getScheme())).isPresent();
        if (endpoint.map(URI::getHost).filter(InetAddresses::isUriInetAddress).isPresent()
                || !bucket.matches(isPlain ? "[a-z0-9.-]{3,63}" : "[a-z0-9-]{3,63}")) {
            throw new RepositoryException(
                    url + " cannot have the addressing style VirtualHost, which needs an endpoint with"
                            + " a host name, and a bucket name of letters, digits and hyphens; use Path");
        }
    }

    private String defaultRegion(TargetLocation location) {
        if (isGoogle) {
            return "auto";
        }
        return location.endpoint().isEmpty() ? WorkloadIdentity.awsRegion() : "us-east-1";
    }

    static AwsCredentialsProvider credentials(TargetLocation location) throws RepositoryException {
        if (location.find(Credential.ACCESS_KEY_ID).isEmpty()
                && location.find(Credential.SECRET_ACCESS_KEY).isEmpty()) {
            return location.requireIdentity(Credential.ACCESS_KEY_ID, WorkloadIdentity::aws);
        }
        String id = location.require(Credential.ACCESS_KEY_ID);
        String secret = location.require(Credential.SECRET_ACCESS_KEY);
        return StaticCredentialsProvider.create(location.find(Credential.SESSION_TOKEN)
                .<AwsCredentials>map(token -> AwsSessionCredentials.create(id, secret, token))
                .orElseGet(() -> AwsBasicCredentials.create(id, secret)));
    }

    @Override
    public Optional<byte[]> read(String name) throws IOException {
        return call("read " + name, () -> {
            try {
                return Optional.of(client.getObjectAsBytes(
                                request -> request.bucket(bucket).key(prefix + name))
                        .asByteArrayUnsafe());
            } catch (NoSuchKeyException e) {
                return Optional.empty();
            }
        });
    }

    @Override
    public byte[] read(String name, long offset, int length) throws IOException {
        try {
            return client.getObjectAsBytes(request -> request.bucket(bucket)
                            .key(prefix + name)
                            .range("bytes=" + offset + "-" + (offset + length - 1)))
                    .asByteArrayUnsafe();
        } catch (NoSuchKeyException e) {
            throw new RepositoryException(name + " is missing in " + this, e);
        } catch (S3Exception e) {
            if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
                return new byte[0];
            }
            throw failure("read " + name, e);
        } catch (SdkException e) {
            throw failure("read " + name, e);
        }
    }

    @Override
    public void write(String name, byte[] content, int length) throws IOException {
        RequestBody body = RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(content, 0, length), length, "application/octet-stream");
        // A bucket with a default retention refuses uploads without a checksum.
        String md5 = Md5Utils.md5AsBase64(new ByteArrayInputStream(content, 0, length));
        call(
                "write " + name,
                () -> client.putObject(
                        request -> request.bucket(bucket).key(prefix + name).contentMD5(md5), body));
    }

    @Override
    public void delete(String name) throws IOException {
        try {
            client.deleteObject(request -> request.bucket(bucket).key(prefix + name));
        } catch (NoSuchKeyException e) {
            // Google answers 404 for a missing object, where Amazon answers 204.
        } catch (SdkException e) {
            throw failure("delete " + name, e);
        }
    }

    @Override
    public boolean keepsVersions(String name) throws IOException {
        return call("read the versioning", () -> {
            try {
                return client.getBucketVersioning(request -> request.bucket(bucket))
                                .status()
                        == BucketVersioningStatus.ENABLED;
            } catch (S3Exception e) {
                // The credentials may be for objects only.
                String version = client.headObject(
                                request -> request.bucket(bucket).key(prefix + name))
                        .versionId();
                return version != null && !version.equals("null");
            }
        });
    }

    @Override
    public List<String> listPaths(String directory) throws IOException {
        ListObjectsV2Request below = ListObjectsV2Request.builder()
                .bucket(bucket)
                .prefix(prefix + directory + "/")
                .build();
        ListingBudget budget = new ListingBudget(SdkClientException::create);
        return call(
                "list " + directory,
                () -> S3Listing.keys(client, below).peek(budget::keep).toList());
    }

    @Override
    public Optional<ObjectLock> objectLock() throws IOException {
        // The S3 API does not show Google's retention policy.
        return isGoogle
                ? Optional.empty()
                : call("read the object lock configuration", this::defaultRetention)
                        .map(BucketLock::new);
    }

    private Optional<DefaultRetention> defaultRetention() {
        try {
            return Optional.ofNullable(client.getObjectLockConfiguration(request -> request.bucket(bucket))
                            .objectLockConfiguration())
                    .map(ObjectLockConfiguration::rule)
                    .map(ObjectLockRule::defaultRetention);
        } catch (S3Exception e) {
            if (e.statusCode() == HttpURLConnection.HTTP_FORBIDDEN) {
                LOG.warn(
                        "object locks in {} are not extended; if it has any, allow s3:GetBucketObjectLockConfiguration",
                        url);
            } else if (!NO_OBJECT_LOCK.contains(e.statusCode())) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** S3 Object Lock (docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html). */
    private final class BucketLock implements ObjectLock {
        private final DefaultRetention retention;

        BucketLock(DefaultRetention retention) {
            this.retention = retention;
        }

        @Override
        public int days() {
            return retention.days() == null ? 365 * retention.years() : retention.days();
        }

        @Override
        public void extend(String name, Instant until) throws IOException {
            try {
                // S3 refuses to shorten a retention, or to weaken its mode.
                HeadObjectResponse present =
                        client.headObject(request -> request.bucket(bucket).key(prefix + name));
                Instant end = present.objectLockRetainUntilDate();
                if (end == null || end.isBefore(until)) {
                    String mode = end == null ? retention.modeAsString() : present.objectLockModeAsString();
                    client.putObjectRetention(request -> request.bucket(bucket)
                            .key(prefix + name)
                            .retention(extended -> extended.mode(mode).retainUntilDate(until)));
                }
            } catch (SdkException e) {
                throw failure("extend the object lock of " + name, e);
            }
        }
    }

    private <T> T call(String what, Supplier<T> call) throws IOException {
        try {
            return call.get();
        } catch (SdkException e) {
            throw failure(what, e);
        }
    }

    private IOException failure(String what, SdkException e) {
        if (isGoogle
                && e instanceof S3Exception refusal
                && refusal.awsErrorDetails() != null
                && GoogleTarget.isRetention(refusal.awsErrorDetails().errorCode())) {
            return GoogleTarget.retained(what, this, e);
        }
        return new IOException("cannot " + what + " in " + this + ": " + StoreFailures.describe(e), e);
    }

    S3Client client() {
        return client;
    }

    @Override
    public void close() {
        client.close();
    }

    @Override
    public String toString() {
        return url;
    }
}
