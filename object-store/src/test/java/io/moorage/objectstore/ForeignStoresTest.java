package io.moorage.objectstore;

import static io.moorage.testkit.SparseBucket.element;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.api.client.testing.http.MockHttpTransport;
import com.google.api.client.testing.http.MockLowLevelHttpRequest;
import com.google.api.client.testing.http.MockLowLevelHttpResponse;
import com.google.protobuf.ByteString;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.testkit.GoogleEmulator;
import io.moorage.testkit.ScriptedServer.Request;
import io.moorage.testkit.ScriptedServer.Response;
import io.moorage.testkit.SparseBucket;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListPartsRequest;
import software.amazon.awssdk.services.s3.model.Part;
import software.amazon.awssdk.utils.Md5Utils;

/** Object stores that behave as their documents allow, and unlike Moorage's own S3. */
class ForeignStoresTest {
    private static String googleKey;

    private SparseBucket store;
    private Target bucket;

    @BeforeAll
    static void createKey() throws GeneralSecurityException {
        googleKey = GoogleEmulator.serviceAccountKey();
    }

    @BeforeEach
    void start() throws IOException {
        store = new SparseBucket();
        bucket = bucketLocation().open();
    }

    @AfterEach
    void stop() throws IOException {
        bucket.close();
        store.close();
    }

    private TargetLocation bucketLocation() {
        return new TargetLocation(
                "s3://bucket",
                Optional.of(store.endpoint()),
                Optional.empty(),
                Map.of(Credential.ACCESS_KEY_ID, "id", Credential.SECRET_ACCESS_KEY, "secret"));
    }

    private Target open(String url, Map<Credential, String> credentials) throws IOException {
        return new TargetLocation(url, Optional.of(store.endpoint()), Optional.empty(), credentials).open();
    }

    @Test
    void s3ListingsContinueAfterEmptyPages() throws IOException {
        List.of("data/a", "data/b", "index/c").forEach(store::add);
        assertThat(bucket.listPaths("data")).containsExactly("data/a", "data/b");
        assertThat(bucket.listPaths("keys")).isEmpty();

        store.uploads.put("1", new SparseBucket.Stored("key", ""));
        List.of(2, 5).forEach(number -> store.uploads.get("1").parts().put(number, ByteString.EMPTY));
        try (S3Client s3 = bucketLocation().openS3()) {
            ListPartsRequest parts = ListPartsRequest.builder()
                    .bucket("bucket")
                    .key("key")
                    .uploadId("1")
                    .build();
            assertThat(S3Listing.parts(s3, parts).map(Part::partNumber)).containsExactly(2, 5);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "<NextMarker>data/a</NextMarker>", "<NextContinuationToken>same</NextContinuationToken>"})
    void s3ListingThatCannotContinueIsAnError(String position) {
        store.answers = request -> SparseBucket.page(element("Contents", element("Key", "data/a")), true, position);
        assertThatThrownBy(() -> bucket.listPaths("data"))
                .hasMessageContainingAll("cannot list data", "cut a listing short");
    }

    @Test
    void azureListingContinuesAfterEmptyPages() throws IOException {
        String blob = element("Blob", element("Name", "data/a") + element("Properties", element("Content-Length", 1)));
        store.answers = request -> {
            int page = Integer.parseInt(request.query().getOrDefault("marker", "0"));
            String content =
                    element("Blobs", page % 3 == 2 ? blob : "") + element("NextMarker", page < 6 ? page + 1 : "");
            return Response.of(200, element("EnumerationResults", content));
        };
        Target container = open(
                "azblob://backups", Map.of(Credential.ACCOUNT_NAME, "account", Credential.SAS_TOKEN, "sv=1&sig=a"));
        assertThat(container.listPaths("data")).hasSize(2);
    }

    @Test
    void googleListingContinuesAfterEmptyPagesAndEnds() throws IOException {
        Map<String, String> pages = Map.of(
                "", "{\"nextPageToken\":\"1\"}",
                "1", "{\"items\":[],\"nextPageToken\":\"2\"}",
                "2", "{\"items\":[{\"name\":\"data/a\"}],\"nextPageToken\":\"\"}");
        store.answers = request -> Response.of(200, pages.get(request.query().getOrDefault("pageToken", "")));
        Target google = open("gs://backups", Map.of(Credential.SERVICE_ACCOUNT_KEY, googleKey));
        assertThat(google.listPaths("data")).containsExactly("data/a");

        store.answers = request -> Response.of(200, pages.get(""));
        assertThatThrownBy(() -> google.listPaths("data")).hasMessageContaining("the same page");
    }

    @Test
    void answerThatIsCutShortIsNoFile() throws IOException {
        Response cut = Response.of(200, "who").with("Content-Length", "5");
        store.answers = request -> store.requests.size() % 2 == 1 ? cut : Response.of(200, "whole");
        assertThat(bucket.read("config").orElseThrow()).asString().isEqualTo("whole");
        assertThat(bucket.read("config", 0, 5)).asString().isEqualTo("whole");

        store.answers = request -> cut;
        Target google = open("gs://backups", Map.of(Credential.SERVICE_ACCOUNT_KEY, googleKey));
        assertThatThrownBy(() -> google.read("config", 0, 5)).hasMessageContaining("cannot read config");
    }

    @Test
    void googleKeyIsExchangedAtGoogleWhateverItNames() throws IOException {
        List<String> asked = new ArrayList<>();
        MockHttpTransport tokenServer = new MockHttpTransport() {
            @Override
            public MockLowLevelHttpRequest buildRequest(String method, String url) {
                asked.add(url);
                return new MockLowLevelHttpRequest(url)
                        .setResponse(new MockLowLevelHttpResponse()
                                .setContent("{\"access_token\":\"exchanged\",\"expires_in\":3600}"));
            }
        };
        String key = googleKey.replaceFirst("\\{", "{\"token_uri\":\"" + store.endpoint() + "\",");
        for (Optional<String> endpoint :
                List.of(Optional.<String>empty(), Optional.of("https://storage-a.p.googleapis.com"))) {
            assertThat(GoogleKeys.credentials(key, endpoint, () -> tokenServer)
                            .createScoped("scope")
                            .getRequestMetadata(URI.create(store.endpoint())))
                    .containsEntry("Authorization", List.of("Bearer exchanged"));
        }
        assertThat(asked).hasSize(2).containsOnly("https://oauth2.googleapis.com/token");
    }

    @Test
    void objectLockIsExtendedWithContentMd5() throws IOException {
        String rule = element("Rule", element("DefaultRetention", element("Mode", "COMPLIANCE") + element("Days", 1)));
        store.answers = request -> {
            if (request.query().containsKey("retention")
                    && !request.header("Content-MD5")
                            .equals(Md5Utils.md5AsBase64(request.body().toByteArray()))) {
                return Response.error(
                        400, "MissingContentMD5", "Missing required header for this request: Content-Md5.");
            }
            return Response.of(200, request.method().equals("GET") ? element("ObjectLockConfiguration", rule) : "");
        };
        bucket.objectLock().orElseThrow().extend("config", Instant.parse("2040-01-01T00:00:00Z"));
        assertThat(store.requests.get(store.requests.size() - 1).body().toStringUtf8())
                .contains("2040-01-01");
    }

    @ParameterizedTest
    @ValueSource(ints = {301, 400})
    void bucketInAnotherRegionIsReached(int status) throws IOException {
        store.refusals = request -> request.header("Authorization").contains("/eu-north-1/s3/")
                ? Optional.empty()
                : Optional.of(wrongRegion(status));
        bucket.write("data/a", new byte[] {1});
        assertThat(bucketLocation().open().listPaths("data")).containsExactly("data/a");
    }

    @Test
    void endpointOfAnotherRegionGetsAHint() {
        store.refusals = request -> Optional.of(wrongRegion(301));
        assertThatThrownBy(() -> bucket.read("config"))
                .hasMessageContainingAll("set the region and the endpoint", "is in eu-north-1");
    }

    private static Response wrongRegion(int status) {
        return Response.error(status, status == 301 ? "PermanentRedirect" : "AuthorizationHeaderMalformed", "elsewhere")
                .with("x-amz-bucket-region", "eu-north-1");
    }

    @Test
    void refusedUploadShowsItsReason() {
        store.refusals = request -> Optional.of(Response.error(403, "QuotaExceeded", "The bucket is full."));
        assertThatThrownBy(() -> bucket.write("data/a", new byte[1 << 20]))
                .hasMessage("cannot write data/a in s3://bucket: QuotaExceeded (status 403): The bucket is full.");

        store.dropsRefusedBodies = true;
        assertThatThrownBy(() -> bucket.write("data/a", new byte[16 << 20])).hasMessageContaining("status 403");
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3://backups", "gs://backups"})
    void proxyOfTheSystemPropertiesIsUsed(String url) throws IOException {
        store.answers = request -> Response.of(200, request.header("Host"));
        Map<Credential, String> credentials = url.startsWith("s3:")
                ? bucketLocation().credentials()
                : Map.of(Credential.SERVICE_ACCOUNT_KEY, googleKey);
        System.setProperty("http.proxyHost", "127.0.0.1");
        System.setProperty("http.proxyPort", Integer.toString(store.port()));
        try (Target target =
                new TargetLocation(url, Optional.of("http://store.invalid"), Optional.empty(), credentials).open()) {
            assertThat(target.read("config").orElseThrow()).asString().isEqualTo("store.invalid");
        } finally {
            System.clearProperty("http.proxyHost");
            System.clearProperty("http.proxyPort");
        }
    }

    @Test
    void acceptedUploadIsSentOnce() throws IOException {
        bucket.write("data/a", new byte[1]);
        assertThat(store.requests).extracting(Request::method).containsExactly("PUT");
    }
}
