package io.moorage.backup.repository;

import com.google.api.client.http.ByteArrayContent;
import com.google.api.client.http.HttpBackOffIOExceptionHandler;
import com.google.api.client.http.HttpBackOffUnsuccessfulResponseHandler;
import com.google.api.client.http.HttpRequest;
import com.google.api.client.http.HttpResponseException;
import com.google.api.client.http.javanet.NetHttpTransport;
import com.google.api.client.json.gson.GsonFactory;
import com.google.api.client.util.ExponentialBackOff;
import com.google.api.services.storage.Storage;
import com.google.api.services.storage.StorageScopes;
import com.google.api.services.storage.model.Objects;
import com.google.api.services.storage.model.StorageObject;
import com.google.auth.http.HttpCredentialsAdapter;
import com.google.auth.oauth2.GoogleCredentials;
import com.google.auth.oauth2.ServiceAccountCredentials;
import com.google.common.primitives.Ints;
import io.moorage.backup.repository.TargetLocation.Credential;
import io.moorage.protocol.Crc32c;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** A repository in a bucket of Google Cloud Storage, by its JSON API. */
final class GoogleTarget implements Target {
    private static final int RETRIES = 3;
    private static final int READ_TIMEOUT_MS = 60_000;

    private final Storage.Objects objects;
    private final String url;
    private final String bucket;
    private final String prefix;

    /** @param prefix of all names; empty or ends with "/" */
    GoogleTarget(TargetLocation location, String bucket, String prefix)
            throws RepositoryException, GeneralSecurityException {
        this.url = location.url();
        this.bucket = bucket;
        this.prefix = prefix;
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, location.trustManagers().orElse(null), null);
        HttpCredentialsAdapter credentials =
                new HttpCredentialsAdapter(credentials(location).createScoped(StorageScopes.DEVSTORAGE_READ_WRITE));
        Storage.Builder storage = new Storage.Builder(
                        new NetHttpTransport.Builder()
                                .setSslSocketFactory(tls.getSocketFactory())
                                .build(),
                        GsonFactory.getDefaultInstance(),
                        request -> prepare(request, credentials))
                .setApplicationName("moorage");
        // The variable by which Google's own tools are sent to an emulator.
        location.endpoint()
                .or(() -> Optional.ofNullable(System.getenv("STORAGE_EMULATOR_HOST")))
                .ifPresent(storage::setRootUrl);
        this.objects = storage.build().objects();
    }

    private static GoogleCredentials credentials(TargetLocation location) throws RepositoryException {
        // The token of this process must not go to an endpoint that a resource names.
        if (location.find(Credential.SERVICE_ACCOUNT_KEY).isEmpty()
                && location.endpoint().isEmpty()) {
            try {
                return GoogleCredentials.getApplicationDefault();
            } catch (IOException e) {
                throw new RepositoryException(
                        location + " needs credentials: add the entry 'serviceAccountKey' to the Secret of"
                                + " credentialsSecretRef, set up workload identity, or set GOOGLE_APPLICATION_CREDENTIALS for the command line",
                        e);
            }
        }
        byte[] key = location.require(Credential.SERVICE_ACCOUNT_KEY).getBytes(StandardCharsets.UTF_8);
        try {
            // No other type of credentials: those can name files and programs of this machine.
            return ServiceAccountCredentials.fromStream(new ByteArrayInputStream(key))
                    .createWithUseJwtAccessWithScope(true);
        } catch (IOException | IllegalArgumentException e) {
            throw new RepositoryException(
                    "the serviceAccountKey for " + location
                            + " is not the JSON key of a service account; create one with"
                            + " `gcloud iam service-accounts keys create`",
                    e);
        }
    }

    /** Retries as cloud.google.com/storage/docs/retry-strategy advises. All requests are idempotent. */
    private static void prepare(HttpRequest request, HttpCredentialsAdapter credentials) throws IOException {
        credentials.initialize(request);
        HttpBackOffUnsuccessfulResponseHandler backOff = new HttpBackOffUnsuccessfulResponseHandler(
                        new ExponentialBackOff())
                .setBackOffRequired(response -> response.getStatusCode() >= 500
                        || response.getStatusCode() == 429
                        || response.getStatusCode() == 408);
        request.setNumberOfRetries(RETRIES)
                .setReadTimeout(READ_TIMEOUT_MS)
                .setIOExceptionHandler(new HttpBackOffIOExceptionHandler(new ExponentialBackOff()))
                .setUnsuccessfulResponseHandler(
                        (sent, response, mayRetry) -> credentials.handleResponse(sent, response, mayRetry)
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
    public List<String> listPaths(String directory) throws IOException {
        List<String> paths = new ArrayList<>();
        try {
            Storage.Objects.List list =
                    objects.list(bucket).setPrefix(prefix + directory + "/").setFields("items(name),nextPageToken");
            do {
                Objects page = list.execute();
                if (page.getItems() != null) {
                    page.getItems().forEach(object -> paths.add(object.getName()));
                }
                list.setPageToken(page.getNextPageToken());
            } while (list.getPageToken() != null);
        } catch (IOException e) {
            throw failure("list " + directory, e);
        }
        return paths;
    }

    /** Returns the HTTP status; 0 if there was no response. */
    private static int status(IOException e) {
        return e instanceof HttpResponseException refusal ? refusal.getStatusCode() : 0;
    }

    private IOException failure(String action, IOException e) {
        String why = status(e) == 0
                ? e + "; check the endpoint"
                : "status " + status(e) + "; check the bucket and the credentials";
        return new IOException("cannot " + action + " in " + this + ": " + why, e);
    }

    @Override
    public void close() {
        // The JDK closes idle connections.
    }

    @Override
    public String toString() {
        return url;
    }
}
