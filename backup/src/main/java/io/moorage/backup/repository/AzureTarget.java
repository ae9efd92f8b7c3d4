package io.moorage.backup.repository;

import com.azure.core.http.jdk.httpclient.JdkHttpClientBuilder;
import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import com.azure.storage.blob.BlobClient;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.blob.models.BlobErrorCode;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobRange;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.blob.models.ListBlobsOptions;
import com.azure.storage.common.StorageSharedKeyCredential;
import io.moorage.backup.repository.TargetLocation.Credential;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** A repository in a container of Azure Blob Storage. */
final class AzureTarget implements Target {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final BlobContainerClient container;
    private final String url;
    private final String prefix;

    /** @param prefix of all names; empty or ends with "/" */
    AzureTarget(TargetLocation location, String containerName, String prefix)
            throws RepositoryException, GeneralSecurityException {
        this.url = location.url();
        this.prefix = prefix;
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, location.trustManagers().orElse(null), null);
        String account = location.require(Credential.ACCOUNT_NAME);
        BlobServiceClientBuilder service = new BlobServiceClientBuilder()
                .endpoint(location.endpoint().orElse("https://" + account + ".blob.core.windows.net"))
                // The library defaults to the newest version, which not every region and emulator has yet.
                .serviceVersion(BlobServiceVersion.V2021_12_02)
                .httpClient(new JdkHttpClientBuilder(HttpClient.newBuilder()
                                .version(HttpClient.Version.HTTP_1_1)
                                .sslContext(tls))
                        .responseTimeout(TIMEOUT)
                        .build());
        Optional<String> token = location.find(Credential.SAS_TOKEN);
        if (token.isPresent()) {
            service.sasToken(token.get());
        } else {
            service.credential(new StorageSharedKeyCredential(account, location.require(Credential.ACCOUNT_KEY)));
        }
        this.container = service.buildClient().getBlobContainerClient(containerName);
    }

    private BlobClient blob(String name) {
        return container.getBlobClient(prefix + name);
    }

    @Override
    public Optional<byte[]> read(String name) throws IOException {
        return download(name, new BlobRange(0));
    }

    @Override
    public byte[] read(String name, long offset, int length) throws IOException {
        return download(name, new BlobRange(offset, (long) length))
                .orElseThrow(() -> new RepositoryException(name + " is missing in " + this));
    }

    private Optional<byte[]> download(String name, BlobRange range) throws IOException {
        return call("read " + name, () -> {
            ByteArrayOutputStream content = new ByteArrayOutputStream();
            try {
                blob(name).downloadStreamWithResponse(content, range, null, null, false, TIMEOUT, Context.NONE);
            } catch (BlobStorageException e) {
                if (BlobErrorCode.BLOB_NOT_FOUND.equals(e.getErrorCode())) {
                    return Optional.empty();
                }
                if (e.getStatusCode() != RANGE_NOT_SATISFIABLE) {
                    throw e;
                }
            }
            return Optional.of(content.toByteArray());
        });
    }

    @Override
    public void write(String name, byte[] content, int length) throws IOException {
        BinaryData body = BinaryData.fromBytes(Arrays.copyOf(content, length));
        call("write " + name, () -> blob(name).getBlockBlobClient().upload(body, true));
    }

    @Override
    public void delete(String name) throws IOException {
        call("delete " + name, () -> blob(name).deleteIfExists());
    }

    @Override
    public List<String> listPaths(String directory) throws IOException {
        ListBlobsOptions below = new ListBlobsOptions().setPrefix(prefix + directory + "/");
        return call(
                "list " + directory,
                () -> container.listBlobs(below, TIMEOUT).stream()
                        .map(BlobItem::getName)
                        .toList());
    }

    private <T> T call(String action, Supplier<T> request) throws IOException {
        try {
            return request.get();
        } catch (RuntimeException e) {
            // The library has no common exception type for errors of the network.
            String why = e instanceof BlobStorageException refusal
                    ? refusal.getErrorCode() + " (status " + refusal.getStatusCode()
                            + "); check the container and the credentials"
                    : e + "; check the account and the endpoint";
            throw new IOException("cannot " + action + " in " + this + ": " + why, e);
        }
    }

    @Override
    public void close() {
        // The HTTP client of Java 17 cannot be closed; its thread ends when it is garbage collected.
    }

    @Override
    public String toString() {
        return url;
    }
}
