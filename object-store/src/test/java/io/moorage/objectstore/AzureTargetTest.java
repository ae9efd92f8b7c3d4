package io.moorage.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.blob.sas.BlobContainerSasPermission;
import com.azure.storage.blob.sas.BlobServiceSasSignatureValues;
import com.azure.storage.common.StorageSharedKeyCredential;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.http.BoundedClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs against Azurite, Microsoft's emulator: {@code npm install --global azurite}. */
class AzureTargetTest {
    private static final String ACCOUNT = "moorage";
    private static final String KEY = "a2V5IG9mIHRoZSB0ZXN0";
    private static final String NAME = "ab".repeat(32);

    private static Process azurite;
    private static String endpoint;
    private static BlobContainerClient container;

    @BeforeAll
    static void start(@TempDir Path directory) {
        Path log = directory.resolve("azurite.log");
        ProcessBuilder command = new ProcessBuilder(
                        "azurite-blob",
                        "--disableTelemetry",
                        "--inMemoryPersistence",
                        "--blobHost=127.0.0.1",
                        "--blobPort=0")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        command.environment().put("AZURITE_ACCOUNTS", ACCOUNT + ":" + KEY);
        try {
            azurite = command.start();
        } catch (IOException e) {
            Assumptions.abort("azurite-blob is not on the PATH");
        }
        Pattern listening = Pattern.compile("listens on (http://\\S+)\\s");
        MatchResult address = await().atMost(Duration.ofMinutes(1))
                .until(() -> listening.matcher(Files.readString(log)).results().findFirst(), Optional::isPresent)
                .orElseThrow();
        endpoint = address.group(1) + "/" + ACCOUNT;
        container = new BlobServiceClientBuilder()
                .httpClient(AzureTransport.forStore(BoundedClient.create()))
                .endpoint(endpoint)
                .serviceVersion(BlobServiceVersion.V2021_12_02)
                .credential(new StorageSharedKeyCredential(ACCOUNT, KEY))
                .buildClient()
                .createBlobContainer("backups");
    }

    @AfterAll
    static void stop() throws InterruptedException {
        if (azurite != null) {
            azurite.destroyForcibly().waitFor();
        }
    }

    private static Target open(String path, Credential credential, String value) throws IOException {
        return new TargetLocation(
                        "azblob://" + path,
                        Optional.of(endpoint),
                        Optional.empty(),
                        Map.of(Credential.ACCOUNT_NAME, ACCOUNT, credential, value))
                .open();
    }

    @Test
    void filesAreWrittenReadListedAndDeleted() throws IOException {
        try (Target target = open("backups/a/prefix", Credential.ACCOUNT_KEY, KEY)) {
            String path = "data/ab/" + NAME;
            target.write(path, new byte[] {1, 2, 3, 4}, 3);
            assertThat(target.read(path).orElseThrow()).containsExactly(1, 2, 3);
            assertThat(target.read(path, 1, 1)).containsExactly(2);
            assertThat(target.read(path, 1, 100)).containsExactly(2, 3);
            assertThat(target.read(path, 4, 100)).isEmpty();
            assertThat(target.list("data")).containsExactly(NAME);
            target.delete(path);
            target.delete(path);
            assertThat(target.read(path)).isEmpty();
            assertThatThrownBy(() -> target.read(path, 0, 1)).isInstanceOf(RepositoryException.class);
        }
    }

    @Test
    void refusalsAreNotTakenForMissingFiles() {
        assertThatThrownBy(() -> open("missing", Credential.ACCOUNT_KEY, KEY).read("config"))
                .hasMessageContainingAll("azblob://missing", "ContainerNotFound");
        assertThatThrownBy(() ->
                        open("backups", Credential.ACCOUNT_KEY, "d3Jvbmc=").read("config"))
                .hasMessageContaining("status 403");
        assertThatThrownBy(() -> open("backups", Credential.ACCESS_KEY_ID, "id"))
                .hasMessageContainingAll("accountKey", "AZURE_STORAGE_KEY");
    }

    @Test
    void sharedAccessSignatureWorksUntilItExpires() throws IOException {
        String expired = container.generateSas(new BlobServiceSasSignatureValues(
                OffsetDateTime.now().minusHours(1), BlobContainerSasPermission.parse("r")));
        assertThatThrownBy(() -> open("backups", Credential.SAS_TOKEN, expired).read("config"))
                .hasMessageContaining("status 403")
                .hasMessageNotContaining("sig=");
        String valid = container.generateSas(new BlobServiceSasSignatureValues(
                OffsetDateTime.now().plusHours(1), BlobContainerSasPermission.parse("r")));
        assertThat(open("backups", Credential.SAS_TOKEN, valid).read("config")).isEmpty();
    }

    @Test
    void plainContainerHasNoObjectLockAndKeepsNoProbe() throws IOException {
        String token = container.generateSas(new BlobServiceSasSignatureValues(
                OffsetDateTime.now().plusHours(1), BlobContainerSasPermission.parse("rwdl")));
        assertThat(open("backups/probed", Credential.SAS_TOKEN, token).objectLock())
                .isEmpty();
        assertThat(open("backups/probed", Credential.ACCOUNT_KEY, KEY).objectLock())
                .isEmpty();
        assertThat(container.listBlobs()).noneMatch(blob -> blob.getName().startsWith("probed/"));
    }

    @Test
    void containerHoldsColdExtents() throws IOException {
        ColdObjectsTest.check(open("backups/cold", Credential.ACCOUNT_KEY, KEY));
    }
}
