package io.moorage.it.s3;

import static io.moorage.it.s3.S3Clients.error;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.moorage.api.http.HttpDates;
import io.moorage.it.S3Fixture;
import io.moorage.it.s3.SignedHttp.Answer;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.Event;
import software.amazon.awssdk.services.s3.model.FilterRule;
import software.amazon.awssdk.services.s3.model.ObjectCannedACL;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Options in links and forms, Signature Version 2, and what must come back as it was sent. */
@ExtendWith(S3Fixture.class)
class S3OptionsTest {
    private static final String BUCKET = "options";

    private final S3Client s3 = S3Clients.alice();
    private final SignedHttp http = new SignedHttp(S3Fixture.alice(), Duration.ZERO);

    @BeforeAll
    static void createBucket() {
        S3Clients.alice().createBucket(b -> b.bucket(BUCKET).objectLockEnabledForBucket(true));
    }

    private static String signV2(String text) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(S3Fixture.alice().secret().getBytes(StandardCharsets.UTF_8), "HmacSHA1"));
        return Base64.getEncoder().encodeToString(mac.doFinal(text.getBytes(StandardCharsets.UTF_8)));
    }

    private static String linkV2(String method, String options, String path, long seconds)
            throws GeneralSecurityException {
        long expires = Instant.now().getEpochSecond() + seconds;
        return path + "?AWSAccessKeyId=" + S3Fixture.alice().id() + "&Expires=" + expires + "&Signature="
                + PercentCoding.encode(signV2(method + "\n\n\n" + expires + "\n" + options + path));
    }

    @Test
    void optionsInTheQueryAreObeyed() throws IOException {
        assertThat(http.send(
                                "PUT",
                                "/options/query?x-amz-meta-Owner=u1&x-amz-tagging=a%3Db&x-amz-storage-class=GLACIER&x-amz-object-lock-legal-hold=ON&x-amz-checksum-crc32=AAAAAA%3D%3D&x-amz-sdk-checksum-algorithm=CRC32",
                                "data")
                        .status())
                .isEqualTo(200);
        Answer head = http.send("HEAD", "/options/query", "");
        assertThat(List.of(
                        "x-amz-meta-owner",
                        "x-amz-tagging-count",
                        "x-amz-storage-class",
                        "x-amz-object-lock-legal-hold"))
                .map(head::header)
                .containsExactly("u1", "1", "GLACIER", "ON");

        assertThat(http.send("PUT", "/options/no?x-amz-checksum-crc32=AAAAAQ%3D%3D", "data")
                        .code())
                .isEqualTo("BadDigest");
        assertThat(http.send("PUT", "/options/no?x-amz-meta-a=1", "", "x-amz-meta-a", "2")
                        .code())
                .isEqualTo("InvalidArgument");
        assertThat(http.send("PUT", "/options/no?x-amz-meta-a=1%0D%0AX-Injected%3A1", "")
                        .code())
                .isEqualTo("InvalidArgument");
        assertThat(http.send("PUT", "/options/no", "", "x-amz-checksum-blake3", "AAAA")
                        .code())
                .isEqualTo("InvalidRequest");
        assertThat(http.send("HEAD", "/options/no", "").status()).isEqualTo(404);
    }

    /** The values are those of the reference implementations for "123456789". */
    @ParameterizedTest
    @CsvSource({
        "md5, 25f9e794323b453885f5181f1b624d0b",
        "xxhash64, 8cb841db40e6ae83",
        "xxhash3, 72dcb18b67a17dff",
        "xxhash128, 33119477ede5dcd5e9716427681d5860",
        "sha512, d9e6762dd1c8eaf6d61b3c6192fc408d4d6d5f1176d0c29169bc24e71c3f274ad27fcd5811b313d681f7e55ec02d73d499c95455b6b5bb503acf574fba8ffe85"
    })
    void checksumsAreVerifiedAndReturned(String algorithm, String hex) throws IOException {
        String header = "x-amz-checksum-" + algorithm;
        String value = Base64.getEncoder().encodeToString(HexFormat.of().parseHex(hex));
        assertThat(http.send("PUT", "/options/sum", "other", header, value).code())
                .isEqualTo("BadDigest");
        assertThat(http.send("PUT", "/options/sum", "123456789", header, value).status())
                .isEqualTo(200);
        assertThat(http.send("HEAD", "/options/sum", "", "x-amz-checksum-mode", "ENABLED")
                        .header(header))
                .isEqualTo(value);
    }

    @Test
    void headersAreReturnedByteForByte() throws IOException {
        Map<String, String> headers = Map.of(
                "Content-Type",
                "Text/HTML; Charset=UTF-8",
                "Content-Disposition",
                "attachment; filename=\"résumé 日本.pdf\"",
                "Content-Encoding",
                "deflate, gzip");
        http.send("PUT", "/options/headers", new byte[] {1}, headers);
        Answer stored = http.send("HEAD", "/options/headers", "");
        headers.forEach((name, value) -> assertThat(stored.header(name)).isEqualTo(value));

        Answer overridden = http.send(
                "GET",
                "/options/headers?response-content-type=text%2Fplain%3B%20charset%3DUTF-8&response-content-disposition=%C3%A9",
                "");
        assertThat(List.of("Content-Type", "Content-Disposition"))
                .map(overridden::header)
                .containsExactly("text/plain; charset=UTF-8", "é");
    }

    @Test
    void linkOfVersion2AllowsOnlyWhatWasSigned() throws Exception {
        String link = linkV2("PUT", "x-amz-meta-a:1\n", "/options/v2", 60) + "&x-amz-meta-a=1";
        assertThat(SignedHttp.unsigned("PUT", link, "data").status()).isEqualTo(200);
        assertThat(s3.headObject(b -> b.bucket(BUCKET).key("v2")).metadata()).containsEntry("a", "1");
        for (String added : List.of("&x-amz-acl=public-read", "&legal-hold", "&retention", "&acl", "&renameObject")) {
            assertThat(SignedHttp.unsigned("PUT", link + added, "data").code())
                    .as(added)
                    .isEqualTo("SignatureDoesNotMatch");
        }
        assertThat(SignedHttp.unsigned("GET", linkV2("GET", "", "/options/v2", -5), "")
                        .code())
                .isEqualTo("AccessDenied");

        String date = HttpDates.toHeader(Instant.now());
        assertThat(SignedHttp.unsigned(
                                "GET",
                                "/v2",
                                "",
                                "Host: options.s3.localhost",
                                "Date: " + date,
                                "Authorization: AWS " + S3Fixture.alice().id() + ":"
                                        + signV2("GET\n\n\n" + date + "\n/options/v2"))
                        .body())
                .isEqualTo("data");
    }

    private static Answer post(String conditions, String content, String... fields) throws Exception {
        String policy = Base64.getEncoder()
                .encodeToString(("{\"expiration\": \"" + Instant.now().plusSeconds(60)
                                + "\", \"conditions\": [{\"bucket\": \"options\"}, " + conditions + "]}")
                        .getBytes(StandardCharsets.UTF_8));
        List<String> all = new ArrayList<>(List.of(fields));
        all.addAll(List.of(
                "AWSAccessKeyId",
                S3Fixture.alice().id(),
                "policy",
                policy,
                "signature",
                signV2(policy),
                "file\"; filename=\"a.txt",
                content));
        StringBuilder body = new StringBuilder();
        for (int i = 0; i < all.size(); i += 2) {
            body.append("--b\r\nContent-Disposition: form-data; name=\"")
                    .append(all.get(i))
                    .append("\"\r\n\r\n")
                    .append(all.get(i + 1))
                    .append("\r\n");
        }
        return SignedHttp.unsigned(
                "POST", "/options", body + "--b--\r\n", "Content-Type: multipart/form-data; boundary=b");
    }

    @Test
    void formHasTheOptionsOfAnUpload() throws Exception {
        String conditions =
                "{\"key\": \"form/a.txt\", \"acl\": \"public-read\", \"x-amz-object-lock-legal-hold\": \"ON\"}, [\"starts-with\", \"$tagging\", \"\"], [\"content-length-range\", 1, 4]";
        String[] fields = {
            "key",
            "form/${filename}",
            "acl",
            "public-read",
            "x-amz-object-lock-legal-hold",
            "ON",
            "tagging",
            "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
        };
        assertThat(post(conditions, "large", fields).code()).isEqualTo("EntityTooLarge");
        assertThat(post(conditions, "data", fields).status()).isEqualTo(204);

        Answer read = SignedHttp.unsigned("GET", "/options/form/a.txt", "");
        assertThat(List.of(
                        read.body(), read.header("x-amz-tagging-count"), read.header("x-amz-object-lock-legal-hold")))
                .containsExactly("data", "1", "ON");
    }

    @Test
    void bodiesNeedNoLength() throws Exception {
        assertThat(SignedHttp.unsigned(
                                "PUT",
                                linkV2("PUT", "", "/options/chunked", 60),
                                "2\r\nda\r\n2\r\nta\r\n0\r\n\r\n",
                                "Transfer-Encoding: chunked")
                        .status())
                .isEqualTo(200);
        assertThat(http.send("GET", "/options/chunked", "").body()).isEqualTo("data");
    }

    @Test
    void conditionsApplyToEveryWrite() throws IOException {
        String etag = http.send("PUT", "/options/if", "one").header("ETag");
        assertThat(http.send("PUT", "/options/if", "two", "If-None-Match", etag).status())
                .isEqualTo(412);
        assertThat(http.send("PUT", "/options/missing", "two", "If-Match", etag).status())
                .isEqualTo(404);
        String version = http.send(
                        "PUT", "/options/if", "two", "If-Match", "\"other\", " + etag, "If-None-Match", "\"other\"")
                .header("x-amz-version-id");
        assertThat(http.send("DELETE", "/options/if?versionId=" + version, "", "If-Match", etag)
                        .status())
                .isEqualTo(412);
        assertThat(http.send("DELETE", "/options/if", "", "x-amz-if-match-size", "4")
                        .status())
                .isEqualTo(412);
        assertThat(http.send("DELETE", "/options/if", "", "x-amz-if-match-size", "3", "If-Match", "*")
                        .status())
                .isEqualTo(204);
        assertThat(http.send("DELETE", "/options/if", "", "If-Match", "*").status())
                .isEqualTo(412);
    }

    @Test
    void keysThatEndWithASlashAreLikeAnyOther() {
        Random random = new Random(1);
        TreeMap<String, String> model = new TreeMap<>();
        List<String> keys = List.of("d/", "d/a", "d/e/", "d/e/f");
        s3.createBucket(b -> b.bucket("options-slash"));
        for (int step = 0; step < 40; step++) {
            String key = keys.get(random.nextInt(keys.size()));
            String source = keys.get(random.nextInt(keys.size()));
            String content = "x".repeat(random.nextInt(2) * (1 + step));
            int operation = random.nextInt(4);
            if (operation == 0) {
                s3.deleteObject(b -> b.bucket("options-slash").key(key));
                model.remove(key);
            } else if (operation == 1 && model.containsKey(source) && !source.equals(key)) {
                s3.copyObject(b -> b.sourceBucket("options-slash")
                        .sourceKey(source)
                        .destinationBucket("options-slash")
                        .destinationKey(key));
                model.put(key, model.get(source));
            } else {
                s3.putObject(
                        b -> b.bucket("options-slash").key(key).ifNoneMatch(model.containsKey(key) ? null : "*"),
                        RequestBody.fromString(content));
                model.put(key, content);
                assertThatThrownBy(() -> s3.putObject(
                                b -> b.bucket("options-slash").key(key).ifNoneMatch("*"), RequestBody.fromString("y")))
                        .matches(error("PreconditionFailed", 412));
            }
            assertThat(s3.listObjectsV2Paginator(b -> b.bucket("options-slash").maxKeys(2))
                            .contents())
                    .map(S3Object::key)
                    .containsExactlyElementsOf(model.keySet());
            assertThat(s3.listObjects(b -> b.bucket("options-slash").marker(key))
                            .contents())
                    .map(S3Object::key)
                    .containsExactlyElementsOf(model.tailMap(key, false).keySet());
            if (model.containsKey(key)) {
                assertThat(s3.getObjectAsBytes(b -> b.bucket("options-slash").key(key))
                                .asUtf8String())
                        .isEqualTo(model.get(key));
            }
        }
    }

    @Test
    void copyOfPartsHasTheMd5AsItsEtag() {
        String upload =
                s3.createMultipartUpload(b -> b.bucket(BUCKET).key("parts/")).uploadId();
        String etag = s3.uploadPart(
                        b -> b.bucket(BUCKET).key("parts/").uploadId(upload).partNumber(1),
                        RequestBody.fromString("data"))
                .eTag();
        assertThat(s3.completeMultipartUpload(b -> b.bucket(BUCKET)
                                .key("parts/")
                                .uploadId(upload)
                                .multipartUpload(m -> m.parts(CompletedPart.builder()
                                        .partNumber(1)
                                        .eTag(etag)
                                        .build())))
                        .eTag())
                .endsWith("-1\"");

        assertThat(s3.copyObject(b -> b.sourceBucket(BUCKET)
                                .sourceKey("parts/")
                                .destinationBucket(BUCKET)
                                .destinationKey("whole"))
                        .copyObjectResult()
                        .eTag())
                .isEqualTo(etag);
        assertThat(s3.listObjectVersions(b -> b.bucket(BUCKET).prefix("parts")).versions())
                .map(ObjectVersion::key)
                .containsExactly("parts/");
    }

    @Test
    void websiteServesPublicObjectsOnly() throws IOException {
        s3.createBucket(b -> b.bucket("options-site"));
        String host = "Host: options-site.s3-website.localhost";
        assertThat(SignedHttp.unsigned("GET", "/", "", host).status()).isEqualTo(404);
        s3.putBucketWebsite(b -> b.bucket("options-site")
                .websiteConfiguration(
                        w -> w.indexDocument(i -> i.suffix("index.html")).errorDocument(e -> e.key("error.html"))));
        for (String key : List.of("index.html", "docs/index.html", "error.html")) {
            s3.putObject(
                    b -> b.bucket("options-site").key(key).acl(ObjectCannedACL.PUBLIC_READ),
                    RequestBody.fromString(key));
        }
        s3.putObject(
                b -> b.bucket("options-site")
                        .key("old")
                        .acl(ObjectCannedACL.PUBLIC_READ)
                        .websiteRedirectLocation("/docs/"),
                RequestBody.empty());
        s3.putObject(b -> b.bucket("options-site").key("private"), RequestBody.fromString("secret"));

        assertThat(List.of("/?acl", "/docs/", "/docs", "/old", "/private"))
                .map(path -> SignedHttp.unsigned("GET", path, "", host))
                .map(answer -> answer.status() + " " + answer.header("Location") + answer.body())
                .containsExactly("200 index.html", "200 docs/index.html", "302 /docs/", "301 /docs/", "403 error.html");
        assertThat(SignedHttp.unsigned("PUT", "/index.html", "x", host).status())
                .isEqualTo(405);
    }

    @Test
    void errorsHaveNoHeaderOfTheObject() throws IOException {
        s3.putObject(
                b -> b.bucket(BUCKET)
                        .key("described")
                        .contentType("image/svg+xml")
                        .contentDisposition("attachment")
                        .contentLanguage("de")
                        .metadata(Map.of("owner", "alice")),
                RequestBody.fromString("content"));

        // Both requests fail after the object's headers are set.
        for (String method : List.of("GET", "HEAD")) {
            SignedHttp.Answer ofS3 =
                    http.send(method, "/options/described?response-expires=%01", new byte[0], Map.of());
            assertThat(ofS3.status()).isEqualTo(400);
            assertThat(ofS3.head().toLowerCase(Locale.ROOT))
                    .contains("x-amz-request-id", "date:")
                    .doesNotContain(
                            "svg", "disposition", "language", "-meta-", "etag", "modified", "version", "ranges");
        }
        HttpURLConnection ofRest = (HttpURLConnection) S3Fixture.api()
                .resolve("/storage/volumes/options/files/described")
                .toURL()
                .openConnection();
        String key = S3Fixture.alice().id() + ":" + S3Fixture.alice().secret();
        ofRest.setRequestProperty(
                "Authorization", "Basic " + Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8)));
        ofRest.setRequestProperty("Range", "bytes=100-");
        assertThat(ofRest.getResponseCode()).isEqualTo(416);
        assertThat(ofRest.getHeaderFields())
                .containsKeys("Content-Range", "X-Request-Id", "Content-Security-Policy")
                .doesNotContainKeys("ETag", "Last-Modified", "Content-Disposition", "X-Moorage-Meta-owner");
    }

    @Test
    void probesOfMinioAnswerWithoutCredentials() {
        assertThat(List.of("live", "ready?t=1", "cluster/read", "cluster?maintenance=true", "other"))
                .map(probe ->
                        SignedHttp.unsigned("GET", "/minio/health/" + probe, "").status())
                .containsExactly(200, 200, 200, 412, 403);
    }

    @Test
    void browsersAndPrometheusLearnOfTheRestPort() throws Exception {
        for (Map.Entry<String, String> each : Map.of(
                        "/", "the console is at", "/minio/v2/metrics/cluster", "/storage/metrics")
                .entrySet()) {
            HttpResponse<String> answer = HttpClient.newHttpClient()
                    .send(
                            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + S3Fixture.port() + each.getKey()))
                                    .header("Accept", "text/html,*/*")
                                    .build(),
                            HttpResponse.BodyHandlers.ofString());

            assertThat(answer.statusCode()).isEqualTo(403);
            assertThat(answer.body()).contains(each.getValue());
        }
    }

    @Test
    void minioAdministrationIsRefusedWithOurCommand() throws IOException {
        SignedHttp.Answer answer = http.send("PUT", "/minio/admin/v3/add-user?accessKey=app", new byte[9], Map.of());

        assertThat(answer.status()).isEqualTo(501);
        assertThat(new ObjectMapper().readTree(answer.body()).path("Message").asText())
                .contains("`moorage user`");
    }

    @Test
    void notificationsNameTheOperationOfSelectedKeys() throws Exception {
        List<String> events = new CopyOnWriteArrayList<>();
        List<String> removed = new CopyOnWriteArrayList<>();
        HttpServer receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", exchange -> {
            for (JsonNode event :
                    new ObjectMapper().readTree(exchange.getRequestBody()).path("Records")) {
                if (event.path("eventName").asText().equals("ObjectRemoved:Delete")) {
                    removed.add(event.at("/s3/object/versionId").asText());
                }
                events.add(String.join(
                        " ",
                        event.path("eventSource").asText(),
                        event.path("eventName").asText(),
                        event.at("/s3/configurationId").asText(),
                        event.at("/s3/object/key").asText()));
            }
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        receiver.start();
        try {
            QueueConfiguration queue = QueueConfiguration.builder()
                    .id("pictures")
                    .queueArn("arn:aws:sqs:us-east-1:000000000000:thumbs")
                    .events(Event.S3_OBJECT_CREATED, Event.S3_OBJECT_REMOVED)
                    .filter(f -> f.key(k -> k.filterRules(
                            FilterRule.builder().name("suffix").value(".txt").build())))
                    .build();
            assertThatThrownBy(() -> s3.putBucketNotificationConfiguration(
                            b -> b.bucket(BUCKET).notificationConfiguration(c -> c.queueConfigurations(queue))))
                    .matches(error("InvalidArgument", 400));
            String target = "{\"url\": \"http://127.0.0.1:"
                    + receiver.getAddress().getPort() + "/\", \"secret\": \"a secret of some length\"}";
            assertThat(HttpClient.newHttpClient()
                            .send(
                                    S3Fixture.apiRequest("/storage/notification-targets/thumbs")
                                            .PUT(HttpRequest.BodyPublishers.ofString(target))
                                            .build(),
                                    HttpResponse.BodyHandlers.ofString())
                            .body())
                    .contains(queue.queueArn())
                    .doesNotContain("some length");
            s3.putBucketNotificationConfiguration(
                    b -> b.bucket(BUCKET).notificationConfiguration(c -> c.queueConfigurations(queue)));
            assertThat(s3.getBucketNotificationConfiguration(b -> b.bucket(BUCKET))
                            .queueConfigurations())
                    .containsExactly(queue);

            http.send("PUT", "/options/in/a%20b.txt", "x");
            http.send("PUT", "/options/in/other.png", "x");
            post("{\"key\": \"in/a.txt\"}", "x", "key", "in/a.txt");
            http.send("PUT", "/options/in/c.txt", "", "x-amz-copy-source", "options/in/a.txt");
            http.send("DELETE", "/options/in/c.txt", "");

            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(events.stream().distinct())
                            .containsExactly(
                                    "aws:s3 ObjectCreated:Put pictures in/a+b.txt",
                                    "aws:s3 ObjectCreated:Post pictures in/a.txt",
                                    "aws:s3 ObjectCreated:Copy pictures in/c.txt",
                                    "aws:s3 ObjectRemoved:DeleteMarkerCreated pictures in/c.txt"));

            List<String> versions = new ArrayList<>();
            for (String method : List.of("PUT", "PUT", "PUT", "DELETE")) {
                versions.add(http.send(method, "/options/in/v.txt", method.equals("PUT") ? "x" : "")
                        .header("x-amz-version-id"));
            }
            // A noncurrent version, the delete marker, the newest version, and the last one.
            List<String> order = Stream.of(0, 3, 2, 1).map(versions::get).toList();
            for (String version : order) {
                http.send("DELETE", "/options/in/v.txt?versionId=" + version, "");
            }
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(removed.stream().distinct()).containsExactlyElementsOf(order));
        } finally {
            s3.putBucketNotificationConfiguration(b -> b.bucket(BUCKET).notificationConfiguration(c -> {}));
            receiver.stop(0);
        }
        assertThat(s3.getBucketNotificationConfiguration(b -> b.bucket(BUCKET)).queueConfigurations())
                .isEmpty();
    }
}
