package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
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
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.NullMarked;

/** A {@code moorage serve} with its user's own certificate, and the ways in which the person on call looks at it. */
@NullMarked
final class TroubledServer implements AutoCloseable {
    final ServeProcess process;
    final Path certificates;
    private final TestCertificates authority = new TestCertificates();
    private final KubernetesClient kubernetes;
    private final HttpClient http;

    TroubledServer(Path directory) throws Exception {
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
        try {
            process.start("--tls-directory", certificates.toString(), "--bucket", "bytes,entries,nearly,lonely,plain");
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
        return http.send(
                new RestClient("https://127.0.0.1:" + process.port)
                        .request(path)
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    String get(String path) throws Exception {
        HttpResponse<String> response = send("GET", path, "");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.body();
    }

    int put(String volume, String key, int bytes) throws Exception {
        return send("PUT", "/storage/volumes/" + volume + "/files/" + key, "x".repeat(bytes))
                .statusCode();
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

    void createPassword(String name) {
        kubernetes
                .resource(new SecretBuilder()
                        .withNewMetadata()
                        .withName(name)
                        .endMetadata()
                        .addToStringData("key", "a long password of the test's repository")
                        .build())
                .create();
    }

    /** Merges JSON into a resource. Single quotes stand for double ones. */
    void patch(String name, String json) {
        resource(name).patch(PatchContext.of(PatchType.JSON_MERGE), json.replace('\'', '"'));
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
