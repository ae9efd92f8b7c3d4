package io.moorage.it.troubles;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.NonDeletingOperation;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.admin.findings.FindingKind;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.it.RestClient;
import io.moorage.it.TestUsers;
import io.moorage.it.serve.ServeProcess;
import io.moorage.protocol.PercentCoding;
import io.moorage.sdk.model.Finding;
import io.moorage.testkit.TestCertificates;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.CookieManager;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.NullMarked;

/** A {@code moorage serve} with its user's own certificate, and the ways in which the person on call looks at it. */
@NullMarked
final class TroubledServer implements AutoCloseable {
    final ServeProcess process;
    final Path certificates;
    private final TestCertificates authority = new TestCertificates();
    private KubernetesClient kubernetes;
    private final HttpClient http;

    TroubledServer(Path directory, String volumes) throws Exception {
        certificates = Files.createDirectory(directory.resolve("own"));
        TestCertificates.trust(certificates, authority);
        issueCertificate(Duration.ofDays(1));
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        trusted.setCertificateEntry(
                "ca",
                CertificateFactory.getInstance("X.509")
                        .generateCertificate(
                                new ByteArrayInputStream(authority.pem().getBytes(StandardCharsets.UTF_8))));
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        http = HttpClient.newBuilder()
                .sslContext(tls)
                .cookieHandler(new CookieManager())
                .build();
        process = new ServeProcess(directory).withKey(TestUsers.ADMIN.id(), TestUsers.ADMIN.secret());
        process.environment.put("JAVA_TOOL_OPTIONS", "-Dmoorage.test.speedUp=5");
        process.environment.put("MOORAGE_WEBHOOKS_ALLOW", "127.0.0.1/32");
        process.environment.put("MOORAGE_BUCKETS", volumes);
        start();
    }

    /** Stops the server, and starts it with more variables. */
    void restart(Map<String, String> variables) throws Exception {
        kubernetes.close();
        process.stop();
        process.environment.putAll(variables);
        start();
    }

    private void start() throws IOException {
        try {
            process.start("--tls-directory", certificates.toString());
            kubernetes = process.kubernetes();
        } catch (Exception | AssertionError e) {
            process.close();
            throw e;
        }
    }

    /** Replaces the certificate by one that is valid for two days in all. */
    void issueCertificate(Duration left) throws IOException {
        authority.issue(certificates, "test://server", left);
    }

    HttpResponse<String> send(String method, String path, String body) throws Exception {
        return send(method, path, body.getBytes(StandardCharsets.UTF_8));
    }

    private HttpResponse<String> send(String method, String path, byte[] body) throws Exception {
        return http.send(
                new RestClient("https://127.0.0.1:" + process.port)
                        .request(path)
                        .method(method, HttpRequest.BodyPublishers.ofByteArray(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    String get(String path) throws Exception {
        HttpResponse<String> response = send("GET", path, "");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.body();
    }

    int put(String volume, String key, int bytes) throws Exception {
        return send("PUT", "/storage/volumes/" + volume + "/files/" + key, content(key, bytes))
                .statusCode();
    }

    /** Returns the first bytes of the file with a key. They cannot be compressed. */
    static byte[] content(String key, int bytes) {
        byte[] content = new byte[bytes];
        new Random(key.hashCode()).nextBytes(content);
        return content;
    }

    List<Finding> findings() throws Exception {
        ObjectMapper json = new ObjectMapper();
        return List.of(json.treeToValue(json.readTree(get("/storage/health")).required("findings"), Finding[].class));
    }

    String overview() throws Exception {
        send(
                "POST",
                "/console/sign-in",
                "key=" + TestUsers.ADMIN.id() + "&secret=" + PercentCoding.encode(TestUsers.ADMIN.secret()));
        return get("/console/");
    }

    /** Checks that the health route, the commands, the console and the metric show a finding now. */
    void assertShows(FindingKind kind, String resource, String reason) throws Exception {
        String remedy = kind.remedy(true);
        assertThat(findings())
                .extracting(Finding::resource, Finding::reason, Finding::severity, Finding::remedy)
                .contains(tuple(resource, reason, kind.severity(), remedy));
        String title = resource + ", " + reason;
        boolean isAvailable = !new ObjectMapper()
                .readTree(get("/storage/health"))
                .path("status")
                .asText()
                .equals("Unavailable");
        assertThat(process.moorage(isAvailable ? 0 : 5, "status")).contains(title, remedy);
        assertThat(overview()).contains(title);
        if (!kind.severity().equals("info")) {
            assertThat(overview()).doesNotContain("All is well");
        }
        assertThat(get("/storage/metrics")).contains("reason=\"" + reason + "\",resource=\"" + resource);
        if (isOwnVolume(resource, reason)) {
            assertThat(process.moorage(0, "volume", "show", resource.substring("Volume/".length())))
                    .contains(title, remedy);
        }
    }

    static boolean isOwnVolume(String resource, String reason) {
        return resource.startsWith("Volume/") && !reason.equals(Moorage.CLUSTER_NOT_FOUND);
    }

    static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofMinutes(4))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(assertion);
    }

    /** Returns the resource KIND/NAME. */
    Resource<? extends HasMetadata> resource(String name) {
        return kubernetes.resources(type(name)).withName(name.substring(name.indexOf('/') + 1));
    }

    private static Class<? extends HasMetadata> type(String name) {
        return Moorage.resources().stream()
                .filter(type -> name.startsWith(type.getSimpleName() + "/"))
                .findFirst()
                .orElseThrow();
    }

    void create(String name, String spec) {
        HasMetadata object = kubernetes
                .getKubernetesSerialization()
                .unmarshal(
                        "metadata: {name: " + name.substring(name.indexOf('/') + 1) + "}\nspec: {" + spec + "}",
                        type(name));
        kubernetes.resource(object).create();
    }

    void deleteSecret(String name) {
        kubernetes.secrets().withName(name).delete();
    }

    void putSecret(String name, Map<String, String> entries) {
        kubernetes
                .resource(new SecretBuilder()
                        .withNewMetadata()
                        .withName(name)
                        .endMetadata()
                        .withStringData(entries)
                        .build())
                .createOr(NonDeletingOperation::update);
    }

    /** Merges JSON into a resource. Single quotes stand for double ones. */
    void patch(String name, String json) {
        patch(resource(name), json);
    }

    static void patch(Resource<?> resource, String json) {
        resource.patch(PatchContext.of(PatchType.JSON_MERGE), json.replace('\'', '"'));
    }

    /** Starts a round, which would otherwise follow within 30 s, and returns the status from before it. */
    JsonNode status(String name) {
        HasMetadata object = resource(name).get();
        if (object == null) {
            return MissingNode.getInstance();
        }
        patch(
                name,
                object instanceof StorageCluster
                        ? "{'spec':{'keepDeletedFor':'" + object.getMetadata().getGeneration() + "h'}}"
                        : "{'metadata':{'annotations':{'touched':'"
                                + object.getMetadata().getResourceVersion() + "'}}}");
        return statusOf(object);
    }

    JsonNode statusOf(HasMetadata object) {
        return kubernetes
                .getKubernetesSerialization()
                .convertValue(object, JsonNode.class)
                .path("status");
    }

    @Override
    public void close() {
        kubernetes.close();
        process.close();
    }
}
