package io.moorage.objectstore;

import com.google.api.client.http.ByteArrayContent;
import com.google.api.client.http.HttpBackOffIOExceptionHandler;
import com.google.api.client.http.HttpBackOffUnsuccessfulResponseHandler;
import com.google.api.client.http.HttpRequest;
import com.google.api.client.http.HttpRequestInitializer;
import com.google.api.client.http.HttpResponseException;
import com.google.api.client.http.HttpUnsuccessfulResponseHandler;
import com.google.api.client.json.gson.GsonFactory;
import com.google.api.client.util.DateTime;
import com.google.api.client.util.ExponentialBackOff;
import com.google.api.services.storage.Storage;
import com.google.api.services.storage.StorageScopes;
import com.google.api.services.storage.model.Bucket;
import com.google.api.services.storage.model.Objects;
import com.google.api.services.storage.model.StorageObject;
import com.google.auth.http.HttpCredentialsAdapter;
import com.google.auth.oauth2.GoogleCredentials;
import com.google.common.base.Strings;
import com.google.common.math.LongMath;
import com.google.common.primitives.Ints;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.v1.ObjectLock;
import java.io.IOException;
import java.io.InputStream;
import java.math.RoundingMode;
import java.net.HttpURLConnection;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/** A repository in a bucket of Google Cloud Storage, by its JSON API. */
final class GoogleTarget implements Target {
    private static final int RETRIES = 3;
    private static final int READ_TIMEOUT_MS = 60_000;
    /** The documented reasons of the JSON and XML APIs. The JSON API also refuses with the reason "forbidden" and these words. */
    private static final Pattern RETENTION = Pattern.compile(
            "retentionPolicyNotMet|objectUnderActiveHold|is subject to bucket|is under active",
            Pattern.CASE_INSENSITIVE);

    private final Function<String, Storage> clientWithScope;
    private final Storage.Objects objects;
    private final String url;
    private final String bucket;
    private final String prefix;
    private final boolean hasLentToken;

    /** @param prefix of all names; empty or ends with "/" */
    GoogleTarget(TargetLocation location, String bucket, String prefix)
            throws RepositoryException, GeneralSecurityException {
        this.url = location.url();
        this.bucket = bucket;
        this.prefix = prefix;
        GoogleTransport transport = GoogleTransport.forStore(location.httpClient());
        Optional<String> lent = location.find(Credential.LENT_ACCESS_TOKEN)
                .filter(token -> location.endpoint().isEmpty());
        this.hasLentToken = lent.isPresent();
        if (lent.isPresent()) {
            // The token cannot be refreshed here, so a refusal must not be retried.
            Authorizer fixed = new Authorizer(
                    request -> request.getHeaders().setAuthorization("Bearer " + lent.get()),
                    (request, response, mayRetry) -> false);
            this.clientWithScope = scope -> client(location, transport, fixed);
        } else {
            GoogleCredentials credentials = credentials(location);
            this.clientWithScope = scope -> {
                HttpCredentialsAdapter adapter = new HttpCredentialsAdapter(credentials.createScoped(scope));
                return client(location, transport, new Authorizer(adapter, adapter));
            };
        }
        this.objects =
                clientWithScope.apply(StorageScopes.DEVSTORAGE_READ_WRITE).objects();
    }

    /** Adds a token to each request, and may refresh it after a refusal. */
    private record Authorizer(HttpRequestInitializer signer, HttpUnsuccessfulResponseHandler refresher) {}

    private static Storage client(TargetLocation location, GoogleTransport transport, Authorizer credentials) {
        Storage.Builder storage = new Storage.Builder(
                        transport, GsonFactory.getDefaultInstance(), request -> prepare(request, credentials))
                .setApplicationName("moorage");
        endpoint(location).ifPresent(storage::setRootUrl);
        return storage.build();
    }

    private static Optional<String> endpoint(TargetLocation location) {
        // The variable by which Google's own tools are sent to an emulator.
        return location.endpoint().or(() -> Optional.ofNullable(System.getenv("STORAGE_EMULATOR_HOST")));
    }

    private static GoogleCredentials credentials(TargetLocation location) throws RepositoryException {
        if (location.needsIdentity()) {
            return location.requireIdentity(Credential.SERVICE_ACCOUNT_KEY, WorkloadIdentity::google);
        }
        String key = location.require(Credential.SERVICE_ACCOUNT_KEY);
        try {
            return GoogleKeys.credentials(key, endpoint(location), () -> GoogleTransport.FOR_TOKENS);
        } catch (IOException | IllegalArgumentException e) {
            throw new RepositoryException(
                    "the serviceAccountKey for " + location
                            + " is not the JSON key of a service account; create one with"
                            + " `gcloud iam service-accounts keys create`",
                    e);
        }
    }

    /** Retries as cloud.google.com/storage/docs/retry-strategy advises. All requests are idempotent. */
    private static void prepare(HttpRequest request, Authorizer credentials) throws IOException {
        credentials.signer().initialize(request);
        HttpBackOffUnsuccessfulResponseHandler backOff = new HttpBackOffUnsuccessfulResponseHandler(
                        new ExponentialBackOff())
                .setBackOffRequired(response -> response.getStatusCode() >= 500
                        || response.getStatusCode() == 429
                        || response.getStatusCode() == 408);
        request.setNumberOfRetries(RETRIES)
                .setReadTimeout(READ_TIMEOUT_MS)
                .setIOExceptionHandler(new HttpBackOffIOExceptionHandler(new ExponentialBackOff()))
                .setUnsuccessfulResponseHandler(
                        (sent, response, mayRetry) -> credentials.refresher().handleResponse(sent, response, mayRetry)
                                || backOff.handleResponse(sent, response, mayRetry));
    }

    @Override
    public Optional<byte[]> read(String name) throws IOException {
        return download(name, null, Integer.MAX_VALUE);
    }

    @Override
    public byte[] read(String name, long offset, int length) throws IOException {
        return download(name, "bytes=" + offset + "-" + (offset + length - 1), length)
                .orElseThrow(() -> new RepositoryException(name + " is missing in " + this));
    }

    /** @param range null: all bytes */
    private Optional<byte[]> download(String name, String range, int maxBytes) throws IOException {
        Storage.Objects.Get get = objects.get(bucket, prefix + name);
        get.getRequestHeaders().setRange(range);
        try (InputStream content = get.executeMediaAsInputStream()) {
            return Optional.of(content.readNBytes(maxBytes));
        } catch (IOException e) {
            return switch (status(e)) {
                case HttpURLConnection.HTTP_NOT_FOUND -> Optional.empty();
                case RANGE_NOT_SATISFIABLE -> Optional.of(new byte[0]);
                default -> throw failure("read " + name, e);
            };
        }
    }

    @Override
    public void write(String name, byte[] content, int length) throws IOException {
        StorageObject object = new StorageObject()
                .setName(prefix + name)
                .setCrc32c(Base64.getEncoder().encodeToString(Ints.toByteArray(Crc32c.of(content, 0, length))));
        try {
            Storage.Objects.Insert insert = objects.insert(
                    bucket, object, new ByteArrayContent("application/octet-stream", content, 0, length));
            insert.getMediaHttpUploader().setDirectUploadEnabled(true);
            insert.setDisableGZipContent(true).execute();
        } catch (IOException e) {
            throw failure("write " + name, e);
        }
    }

    @Override
    public void delete(String name) throws IOException {
        try {
            objects.delete(bucket, prefix + name).execute();
        } catch (IOException e) {
            if (status(e) != HttpURLConnection.HTTP_NOT_FOUND) {
                throw failure("delete " + name, e);
            }
        }
    }

    @Override
    public boolean keepsVersions(String name) throws IOException {
        Bucket.Versioning versioning = clientWithScope
                .apply(StorageScopes.DEVSTORAGE_READ_WRITE)
                .buckets()
                .get(bucket)
                .setFields("versioning")
                .execute()
                .getVersioning();
        return versioning != null && Boolean.TRUE.equals(versioning.getEnabled());
    }

    @Override
    public List<String> listPaths(String directory) throws IOException {
        List<String> paths = new ArrayList<>();
        ListingBudget budget = new ListingBudget(IllegalStateException::new);
        try {
            Storage.Objects.List list =
                    objects.list(bucket).setPrefix(prefix + directory + "/").setFields("items(name),nextPageToken");
            do {
                Objects page = list.execute();
                List<StorageObject> items = page.getItems() == null ? List.of() : page.getItems();
                items.stream().map(StorageObject::getName).peek(budget::keep).forEach(paths::add);
                String next = Strings.emptyToNull(page.getNextPageToken());
                if (next != null) {
                    budget.advance(next, items.isEmpty());
                }
                list.setPageToken(next);
            } while (list.getPageToken() != null);
        } catch (IOException e) {
            throw failure("list " + directory, e);
        } catch (IllegalStateException e) {
            throw failure("list " + directory, new IOException(e));
        }
        return paths;
    }

    @Override
    public Optional<ObjectLock> objectLock() throws IOException {
        Bucket settings;
        try {
            settings = clientWithScope
                    .apply(StorageScopes.DEVSTORAGE_READ_WRITE)
                    .buckets()
                    .get(bucket)
                    .setFields("retentionPolicy,objectRetention")
                    .execute();
        } catch (IOException e) {
            if (status(e) != HttpURLConnection.HTTP_FORBIDDEN) {
                throw failure("read the retention policy", e);
            }
            // roles/storage.objectUser cannot read the bucket. But a policy shows in every object, also in older ones.
            if (retentionOf(CONFIG).getRetentionExpirationTime() == null) {
                return Optional.empty();
            }
            throw forbidden("read the retention policy", e);
        }
        if (settings.getRetentionPolicy() == null) {
            return Optional.empty();
        }
        if (settings.getObjectRetention() == null
                || !"Enabled".equals(settings.getObjectRetention().getMode())) {
            throw new IOException(
                    "the retention policy of " + this + " protects only new files, and cannot be extended;"
                            + " enable object retention for the bucket in the Google Cloud console");
        }
        return Optional.of(new RetentionLock(settings.getRetentionPolicy()));
    }

    private StorageObject retentionOf(String name) throws IOException {
        try {
            return objects.get(bucket, prefix + name)
                    .setFields("retention,retentionExpirationTime")
                    .execute();
        } catch (IOException e) {
            throw failure("read the retention of " + name, e);
        }
    }

    /** Extends the bucket's retention policy by Object Retention Lock (cloud.google.com/storage/docs/object-lock). */
    private final class RetentionLock implements ObjectLock {
        private static final String LOCKED = "Locked";

        private final Bucket.RetentionPolicy policy;
        /** No narrower scope allows objects.patch. */
        private final Storage.Objects patches =
                clientWithScope.apply(StorageScopes.DEVSTORAGE_FULL_CONTROL).objects();

        RetentionLock(Bucket.RetentionPolicy policy) {
            this.policy = policy;
        }

        @Override
        public int days() {
            return (int) LongMath.divide(
                    policy.getRetentionPeriod(), Duration.ofDays(1).toSeconds(), RoundingMode.UP);
        }

        @Override
        public void extend(String name, Instant until) throws IOException {
            StorageObject.Retention present = retentionOf(name).getRetention();
            DateTime end = new DateTime(until.getEpochSecond() * 1000, 0);
            if (present != null && present.getRetainUntilTime().getValue() >= end.getValue()) {
                return;
            }
            boolean wasLocked = present != null && LOCKED.equals(present.getMode());
            boolean locks = wasLocked || Boolean.TRUE.equals(policy.getIsLocked());
            StorageObject change = new StorageObject()
                    .setRetention(new StorageObject.Retention()
                            .setMode(locks ? LOCKED : "Unlocked")
                            .setRetainUntilTime(end));
            try {
                Storage.Objects.Patch patch =
                        patches.patch(bucket, prefix + name, change).setFields("name");
                if (present != null && locks && !wasLocked) {
                    patch.setOverrideUnlockedRetention(true);
                }
                patch.execute();
            } catch (IOException e) {
                String action = "extend the retention of " + name;
                throw status(e) == HttpURLConnection.HTTP_FORBIDDEN ? forbidden(action, e) : failure(action, e);
            }
        }
    }

    private IOException forbidden(String action, IOException e) {
        return new IOException(
                "cannot " + action + " in " + this + ", so older files are not protected: status 403; grant"
                        + " roles/storage.objectAdmin and roles/storage.legacyBucketReader on the bucket",
                e);
    }

    /** Whether the text of an error says that a retention or a hold protects the object. @param error may be null */
    static boolean isRetention(String error) {
        return error != null && RETENTION.matcher(error).find();
    }

    static RetainedException retained(String action, Target target, Exception refusal) {
        return new RetainedException(
                "cannot " + action + " in " + target + ": a retention policy or a hold forbids it; enable"
                        + " Object Versioning for the bucket (gcloud storage buckets update --versioning), and use no holds",
                refusal);
    }

    /** Returns the HTTP status; 0 if there was no response. */
    private static int status(IOException e) {
        return e instanceof HttpResponseException refusal ? refusal.getStatusCode() : 0;
    }

    private IOException failure(String action, IOException e) {
        if (status(e) == HttpURLConnection.HTTP_FORBIDDEN && isRetention(e.getMessage())) {
            return retained(action, this, e);
        }
        String why = status(e) == 0
                ? StoreFailures.describe(e) + "; check the endpoint and the credentials"
                : "status " + status(e) + "; " + remedy(status(e));
        return new IOException("cannot " + action + " in " + this + ": " + why, e);
    }

    private String remedy(int status) {
        if (hasLentToken && status == HttpURLConnection.HTTP_UNAUTHORIZED) {
            return "the token that the operator lent has expired: check that the operator runs, or " + Loan.REMEDY;
        }
        if (hasLentToken && status == HttpURLConnection.HTTP_FORBIDDEN) {
            return "the token that the operator lent works only if the operator may use the bucket, and the bucket has uniform"
                    + " bucket-level access: enable that (gcloud storage buckets update --uniform-bucket-level-access), or "
                    + Loan.REMEDY;
        }
        return "check the bucket and the credentials";
    }

    @Override
    public void close() {
        // Idle connections close by themselves.
    }

    @Override
    public String toString() {
        return url;
    }
}
